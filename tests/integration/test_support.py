"""The code that supports the other tests."""

import os
import pathlib
import subprocess
import unittest

from support.grid import PATIENCE_S, Grid


class GridTest(unittest.TestCase):
    def test_a_crash_early_in_a_long_log_is_not_missed(self):
        with self.assertRaisesRegex(AssertionError, "Master has crashed:\ninvariant broken"), Grid() as grid:
            log = pathlib.Path(grid.add("Master").log_file)
            log.write_text("invariant broken\n" + "a line after the restart\n" * 1000, encoding="utf-8")


class SanitizedTest(unittest.TestCase):
    def test_sanitized_hpp_detects_the_thread_sanitizer_with_the_compiler_of_this_build(self):
        header = pathlib.Path(__file__).resolve().parents[1] / "support" / "sanitized.hpp"
        result = subprocess.run(
            [os.environ["MUSTER_CXX"], "-std=c++20", "-fsanitize=thread", "-fsyntax-only", "-x", "c++", "-"],
            input=f'#include "{header}"\nstatic_assert(muster::tests::threads_sanitized);\n',
            capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(result.returncode, 0, result.stderr)


if __name__ == "__main__":
    unittest.main()
