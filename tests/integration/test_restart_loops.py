"""A server that is restarted many times a minute is a problem, unless an operator has asked for the restarts."""

import unittest

from support.descriptors import SCRATCH, script, server
from support.operator_test import OperatorTest


class RestartLoopTest(OperatorTest):
    def test_a_server_that_keeps_exiting_with_0_is_a_problem_until_it_stays_up(self):
        self.start_grid()
        give_up = f'[ -e {SCRATCH}/queue ] || exec "$0" "$@" --Ice.ServerIdleTime=2'
        self.deploy(script("a", give_up, activation="always"))
        message = self.wait_problems("server_crashing a", possible=["service_unavailable a.Hello"])["server_crashing a"]
        self.assertIn("many times a minute, most recently with exit code 0", message)
        (self.grid.scratch / "queue").touch()
        self.wait_problems()

    def test_an_operators_restarts_are_no_problem(self):
        self.start_grid()
        self.deploy(server("a", activation="always"))
        for _ in range(6):
            self.muster("servers", "restart", "a", "--delay", "0s")
            self.assertNotIn("server_crashing a", self.problems())
        self.assertNotIn("kind=server_crashing", self.master.log())


if __name__ == "__main__":
    unittest.main()
