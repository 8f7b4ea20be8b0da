"""An agent that cannot join its grid says so at its start, and says why."""

import shutil
import unittest

from support.agents import AgentGrid


class JoiningTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.tls = self.grid.certificate("a", "--server")
        self.founder = self.grid.add_server("a", "--tls", self.tls).start()

    def assert_refused(self, agent, reason):
        agent.start(wait=False)
        agent.wait_for(lambda: "Muster agent '" in agent.log() and reason in agent.log(), f"says '{reason}'")
        self.assertNotIn("' runs", agent.log())

    def test_an_agent_with_the_certificate_of_another_authority_does_not_say_that_it_runs(self):
        for name, role in (("b", []), ("c", ["--server"])):
            folder = self.grid.certificate(name, *role, authority="other")
            self.assert_refused(self.grid.add_agent(name, *role, self.founder, "--tls", folder),
                                "certificate is from another authority")

    def test_an_agent_that_trusts_the_grid_learns_that_its_own_certificate_is_refused(self):
        folder = self.grid.certificate("b", authority="other")
        shutil.copy(self.tls / "ca.pem", folder)
        self.assert_refused(self.grid.add_agent("b", self.founder, "--tls", folder), "another authority")

    def test_an_agent_without_tls_does_not_say_that_it_runs(self):
        self.assert_refused(self.grid.add_agent("b", self.founder), "has not joined its grid")


if __name__ == "__main__":
    unittest.main()
