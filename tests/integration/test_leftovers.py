"""A test's grid leaves nothing behind."""

import unittest

from support.grid import wait_until
from support.nodes import is_alive
from support.run_test import RunTest


class LeftoversTest(RunTest):
    def test_a_deployed_program_does_not_outlast_its_test(self):
        self.start_server()
        self.muster("run", "worker", "--check", "none", "--", "tail", "-f", "/dev/null")
        pid = self.servers("pid")["worker-1"]
        self.grid.close()
        wait_until(lambda: not is_alive(pid), "the program has ended")


if __name__ == "__main__":
    unittest.main()
