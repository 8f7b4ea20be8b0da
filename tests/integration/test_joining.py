"""An agent that cannot join its grid says so at its start, and says why."""

import os
import shutil
import socket
import unittest

from support.agents import AgentGrid
from support.commands import run


class JoiningTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.tls = self.grid.certificate("a", "--server")
        self.first_server = self.grid.add_server("a", "--tls", self.tls).start()

    def assert_refused(self, agent, reason):
        def greeting():
            return "".join(line for line in agent.log().splitlines() if not line.startswith("time="))
        agent.start(wait=False)
        agent.wait_for(lambda: "Try:" in greeting(), "has greeted")
        self.assertIn(reason, greeting())
        self.assertNotIn("' runs", greeting())

    def test_an_agent_with_the_certificate_of_another_authority_does_not_say_that_it_runs(self):
        for name, role in (("b", []), ("c", ["--server"])):
            folder = self.grid.certificate(name, *role, authority="other")
            self.assert_refused(self.grid.add_agent(name, *role, self.first_server, "--tls", folder),
                                "certificate is from another authority")

    def test_an_agent_that_trusts_the_grid_learns_that_its_own_certificate_is_refused(self):
        folder = self.grid.certificate("b", authority="other")
        shutil.copy(self.tls / "ca.pem", folder)
        self.assert_refused(self.grid.add_agent("b", self.first_server, "--tls", folder), "another authority")

    def test_an_agent_without_tls_does_not_say_that_it_runs(self):
        self.assert_refused(self.grid.add_agent("b", self.first_server), "has not joined its grid")

    def test_a_server_agent_that_the_master_refuses_does_not_say_that_it_runs(self):
        other_first_server = self.grid.add_server("b", "--tls", self.grid.certificate("b", "--server")).start()
        other_first_server.stop()
        os.remove(other_first_server.log_file)
        other_first_server.servers = [self.first_server]
        self.assert_refused(other_first_server, "muster replicas rejoin b")

    def test_a_failed_handshake_is_not_logged_at_each_attempt(self):
        without_tls = self.grid.add_server("c").start()
        agent = self.grid.add_agent("b", without_tls, "--tls", self.grid.certificate("b"))
        self.assert_refused(agent, "ProtocolException")
        self.assertNotIn("local address", agent.log())

    def test_a_reload_is_not_refused_for_a_port_that_the_starting_agent_has_opened_meanwhile(self):
        def trial(port):
            """Plays the agent that asks the installed program, and has not yet told it of any port."""
            return run("env", "MUSTER_IS_ON_TRIAL=1", "MUSTER_PARENT_PORTS=", *agent.command(),
                       f"--Muster.Agent.Http.Endpoint=127.0.0.1:{port}",
                       f"--Muster.Agent.Dns.Endpoint=127.0.0.1:{agent.dns_port}").stdout
        agent = self.grid.add_agent("b", self.first_server)
        self.assertIn("already in use", trial(self.first_server.http_port))
        with socket.create_server(("127.0.0.1", agent.http_port)):
            self.assertNotIn("already in use", trial(agent.http_port))


if __name__ == "__main__":
    unittest.main()
