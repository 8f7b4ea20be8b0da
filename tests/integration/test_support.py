"""The code that supports the other tests."""

import pathlib
import unittest

from support.grid import Grid


class GridTest(unittest.TestCase):
    def test_a_crash_early_in_a_long_log_is_not_missed(self):
        with self.assertRaisesRegex(AssertionError, "Master has crashed:\ninvariant broken"), Grid() as grid:
            log = pathlib.Path(grid.add("Master").log_file)
            log.write_text("invariant broken\n" + "a line after the restart\n" * 1000, encoding="utf-8")


if __name__ == "__main__":
    unittest.main()
