"""muster::client at real agents. test_peers_like_consul.py runs the shared scenarios at Consul."""

import os
import shutil
import unittest

from support.client_scenarios import ClientScenarios
from support.program import Program
from support.run_test import RunTest


class ClientTest(ClientScenarios, RunTest):
    def setUp(self):
        super().setUp()
        self.consul = self.start_server().consul

    def test_the_list_is_stale_while_the_agent_is_away_and_an_empty_agent_gets_the_instance_again(self):
        other = self.grid.add_agent("b", self.agent).start()
        self.consul.register("db-1", Name="db", Port=5432)
        program = self.follow("web", "8080", "db", consul=other.consul)
        program.wait_line("db has 1: ")
        self.wait_ports([8080])
        other.kill()
        program.wait_line(r"db has 1 \(stale\): 127.0.0.1:5432$")
        program.wait_line("service_list_stale.*no agent answers at", in_errors=True)
        seen = len(program.lines)
        shutil.rmtree(other.data)
        other.start()
        program.wait_line("db has 1: ", after=seen)
        self.consul.register("db-2", Name="db", Port=5433)
        program.wait_line("db has 2: ")
        self.assertNotIn("db has 0", "".join(program.lines))
        self.wait_ports([8080])

    def test_the_list_is_stale_while_the_agent_reaches_no_replica(self):
        other = self.grid.add_agent("b", self.agent).start()
        self.consul.register("db-1", Name="db", Port=5432)
        program = self.follow("web", "8080", "db", consul=other.consul)
        program.wait_line("db has 1: ")
        self.agent.kill()
        program.wait_line(r"db has 1 \(stale\): ")

    def test_a_token_comes_only_from_the_variable(self):
        token = self.agent.token
        self.agent.stop()
        self.agent.start("--require-token", wait=False)
        without = self.follow("web", "8080", "web", MUSTER_TOKEN="")
        without.wait_line("service_not_registered.*set MUSTER_TOKEN to an authorized token", in_errors=True)
        self.follow("web", "8081", "web", MUSTER_TOKEN=token).wait_line("web has 1: 127.0.0.1:8081$")

    def test_actors_offer_a_port_and_wake_a_service(self):
        self.muster("run", "reports", "--on-demand", "--", "./web", "{port}")
        program = self.enterContext(Program(f"{os.environ['MUSTER_CLIENTS']}/example-offer", "web", "reports",
                                            env={**os.environ, "MUSTER_ADDR": self.agent.address}))
        program.wait_line("reports has 1: ")
        [entry] = self.consul.get("health/service/web?passing")
        self.assertGreater(entry["Service"]["Port"], 0)
        program.write_line("stop")
        self.wait_ports([])


if __name__ == "__main__":
    unittest.main()
