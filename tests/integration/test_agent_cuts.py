"""Broken links between agents and servers hide no healthy machine."""

import contextlib
import signal
import unittest

from support.agents import health_of
from support.commands import run
from support.grid import MUSTER, wait_until
from support.machines import MachineAgent, MachinesTest
from support.privileges import needs_namespaces
from support.services import wait_equal


@needs_namespaces
class CutsTest(MachinesTest):
    def setUp(self):
        super().setUp()
        self.agents = []
        self.grid.members = lambda: self.agents

    def start(self, name, *options):
        agent = MachineAgent(self.grid, self.add_machine(name), name, ["--insecure", *options])
        self.agents.append(agent)
        return agent.start()

    def health(self, agent):
        return health_of(agent.client.get("health/service/web"))

    def is_stale(self, agent):
        with contextlib.closing(agent.client.send("GET", "health/service/web")) as connection:
            return "X-Muster-Stale" in connection.getresponse().headers

    def test_two_broken_links_do_not_hide_a_healthy_machine(self):
        first = self.start("a", "--server", "--Muster.Registry.Agents.RemoveAfter=5")
        join = ("--join", first.machine.host)
        second = self.start("b", "--server", "--Muster.Registry.Agents.RemoveAfter=5", *join)
        left, right, reader = (self.start(name, *join) for name in "def")
        for agent in (left, right):
            agent.client.register("w")
            wait_until(lambda agent=agent: "event=session_opened replica=b" in agent.log(), "it reports to both")
        both = {"d/w": "passing", "e/w": "passing"}
        wait_equal(lambda: self.health(reader), both)
        first.machine.part_from(left.machine)
        second.machine.part_from(right.machine)

        def has_removed(server):
            self.assertEqual(self.health(reader), both)
            return "event=agent_removed" in server.log()
        for server in (first, second):
            wait_until(lambda server=server: has_removed(server), "the server has given up on the machine")
        latecomer = self.start("g", *join)
        wait_equal(lambda: self.health(latecomer), both)
        left.client.put("service/deregister/w")
        right.kill()
        for agent in (reader, latecomer):
            wait_equal(lambda agent=agent: self.health(agent), {})

    def test_a_server_that_is_partitioned_does_not_say_that_services_are_empty(self):
        server = self.start("a", "--server")
        others = [self.start(name, "--join", server.machine.host) for name in "de"]
        for agent in others:
            agent.client.register("w")
        both = {"d/w": "passing", "e/w": "passing"}
        wait_equal(lambda: self.health(server), both)
        self.network.cut("a")

        def has_noticed():
            self.assertEqual(self.health(server), both)
            return self.is_stale(server)
        wait_until(has_noticed, "the server says that it is stale")
        server.signal(signal.SIGUSR2)
        wait_until(lambda: server.log().count("event=serving") == 2, "the server has reloaded")
        # This request waits until the replica serves.
        self.assertEqual(run(*server.machine.prefix, "env", "MUSTER_ADDR=", MUSTER, "services", "list").stderr, "")
        self.assertTrue(has_noticed())
        others[0].kill()
        self.network.heal()
        wait_equal(lambda: self.health(server), {"e/w": "passing"})
        self.assertFalse(self.is_stale(server))

    def test_a_server_that_starts_partitioned_does_not_deny_services_and_lists_its_own(self):
        server = self.start("a", "--server")
        for name in "de":
            self.start(name, "--join", server.machine.host).client.register("w")
        both = {"d/w": "passing", "e/w": "passing"}
        wait_equal(lambda: self.health(server), both)
        self.network.cut("a")
        server.signal(signal.SIGUSR2)  # before it has noticed the cut
        wait_until(lambda: server.log().count("event=problem_found kind=agent_missing") == 2, "it has waited in vain")
        server.client.register("w")
        self.assertEqual((self.health(server), self.is_stale(server)), ({**both, "a/w": "passing"}, True))
        self.network.heal()
        wait_until(lambda: not self.is_stale(server), "it hears the others")


if __name__ == "__main__":
    unittest.main()
