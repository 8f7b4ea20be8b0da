"""./dev bench scale. docs/internals/performance.md has the method.

This package runs the trials and prints the table. The measuring programs are in `library` (C++) and `grid` (Python).
"""
