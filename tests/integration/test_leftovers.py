"""A test's grid leaves nothing behind."""

import unittest

from support.grid import wait_until
from support.nodes import is_alive
from support.run_test import RunTest


class LeftoversTest(RunTest):
    def check_that_a_program_ends_with_the_grid(self, *options):
        self.start_server()
        self.muster("run", "worker", "--check", "none", *options, "--", "tail", "-f", "/dev/null")
        pid = self.servers("pid")["worker-1"]
        self.grid.close()
        wait_until(lambda: not is_alive(pid), "the program has ended")

    def test_a_deployed_program_does_not_outlast_its_test(self):
        self.check_that_a_program_ends_with_the_grid()

    def test_a_program_that_runs_in_another_directory_does_not_outlast_its_test(self):
        self.check_that_a_program_ends_with_the_grid("--dir", "/")


if __name__ == "__main__":
    unittest.main()
