"""The program that measures one feature of the grid, or of its peer, at one size."""
