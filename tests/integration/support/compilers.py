"""The compilers with which tests build users' programs."""

import subprocess
from pathlib import Path

_TOOLS = Path(__file__).resolve().parents[3] / "tools"
# With this option, clang and clang-tidy use GCC's standard library.
CLANG_LIBRARY = subprocess.check_output([_TOOLS / "clang-library-option"], text=True).strip()
CLANG = ("clang++-22", CLANG_LIBRARY)
