"""What muster::client does at any server of Consul's interface. The program is examples/follow.cpp."""

import os

from support.grid import wait_until
from support.program import Program
from support.services import Agent, ttl, wait_equal


class ClientScenarios:
    """A subclass is also a test case, and sets `consul` to a client of the agent."""

    consul: Agent

    def follow(self, *words: str, consul: Agent | None = None, **variables: str) -> Program:
        environment = {**os.environ, "MUSTER_ADDR": f"127.0.0.1:{(consul or self.consul).port}", **variables}
        return self.enterContext(Program(f"{os.environ['MUSTER_CLIENTS']}/example-follow", *words, env=environment))

    def wait_ports(self, expected: list[int]) -> None:
        wait_equal(lambda: [entry["Service"]["Port"] for entry in self.consul.get("health/service/web?passing")],
                   expected)

    def test_a_program_is_listed_until_it_ends(self) -> None:
        watcher = self.follow("watcher", "1", "web")
        watcher.wait_line("web has 0:$")
        web = self.follow("web", "8080", "watcher")
        watcher.wait_line(r"web has 1: 127.0.0.1:8080$")
        web.end_input()
        self.assertEqual((web.wait_end(), web.errors), (0, []))
        self.assertEqual([entry["Service"] for entry in self.consul.get("agent/services").values()], ["watcher"])
        watcher.wait_line("web has 0:$", after=2)

    def test_an_ending_program_does_not_unlist_its_successor_at_the_same_port(self) -> None:
        def notes() -> list[str]:
            return [check["Notes"] for check in self.consul.get("agent/checks").values()]
        old = self.follow("web", "8080", "web")
        first = wait_until(notes, "the old program is listed")
        self.follow("web", "8080", "web")
        wait_until(lambda: notes() != first, "the new program is listed")
        old.end_input()
        old.wait_end()
        self.assertEqual(len(self.consul.get("health/service/web?passing")), 1)

    def test_only_passing_instances_are_shown(self) -> None:
        watcher = self.follow("watcher", "1", "db")
        self.consul.register("db-1", Name="db", Port=5432, Address="10.0.0.7", Check=ttl(Status="passing"))
        watcher.wait_line("db has 1: 10.0.0.7:5432$")
        seen = len(watcher.lines)
        self.consul.put("check/fail/service:db-1")
        watcher.wait_line("db has 0:$", after=seen)

    def test_an_instance_that_the_agent_has_lost_returns(self) -> None:
        self.follow("web", "8080", "web")
        self.wait_ports([8080])
        [instance] = self.consul.get("agent/services")
        self.consul.put("service/deregister/" + instance)
        wait_equal(lambda: list(self.consul.get("agent/services")), [instance])

    def test_only_the_instance_of_a_killed_program_runs_out(self) -> None:
        self.follow("web", "8080", "web")
        self.wait_ports([8080])
        killed = self.follow("web", "8081", "web")
        self.wait_ports([8080, 8081])
        killed.kill()
        self.wait_ports([8080])
