"""Traefik follows programs that have the same id and a check of localhost, on machines that each have an agent."""

import contextlib
import http.client
import os
import unittest

from support.machines import LOCALHOST_CHECK, WEB_PORT, MachineAgent, MachinesTest
from support.privileges import needs_namespaces
from support.program import Program
from support.services import wait_equal


@needs_namespaces
class ProxyTest(MachinesTest):
    def start_agent(self, machine, *options, name=None):
        agent = MachineAgent(self.grid, machine, name or machine.name, ["--insecure", *options])
        self.agents.append(agent)
        return agent.start()

    def start_program(self, agent):
        """The program answers with the name of its node."""
        agent.web = self.start_web(agent.machine, agent.name)
        agent.client.register("web", Port=WEB_PORT, Check=LOCALHOST_CHECK)

    def start_machines(self, servers, others=""):
        """Starts an agent and a program on each, and Traefik with `self.edge` on one more. Returns those agents."""
        self.agents = []
        self.grid.members = lambda: self.agents
        first_server = self.start_agent(self.add_machine(servers[0]), "--server")
        self.join = ("--join", first_server.machine.host)
        agents = [first_server,
                  *(self.start_agent(self.add_machine(name), *self.join, *["--server"] * (name in servers))
                    for name in servers[1:] + others)]
        self.edge = self.start_agent(self.add_machine("edge"), *self.join)
        # Traefik neither checks nor retries, so only Muster can take a program out.
        self.enterContext(Program(
            *self.edge.machine.prefix, f"{os.environ['MUSTER_PEERS']}/traefik", "--global.checknewversion=false",
            "--global.sendanonymoususage=false", "--entrypoints.web.address=127.0.0.1:80",
            "--providers.providersthrottleduration=100ms", "--providers.consulcatalog.watch=true"))
        for agent in agents:
            self.start_program(agent)
        self.wait_reached(*servers, *others)
        return agents

    def fetch(self):
        with self.edge.machine.inside(), contextlib.closing(http.client.HTTPConnection("127.0.0.1", 80, 1)) as proxy:
            proxy.request("GET", "/", headers={"Host": "web"})
            return proxy.getresponse().read().decode()

    def wait_reached(self, *names):
        """Waits until several rounds of requests reach each of these programs, and none fails."""
        wait_equal(lambda: {self.fetch() for _ in names * 4}, set(names))

    def passing(self, agent):
        return sorted(entry["Node"]["Node"] for entry in agent.client.get("health/service/web?passing"))

    def test_the_proxy_follows_a_killed_program_a_partition_and_the_loss_of_all_replicas_but_one(self):
        a, b, c = self.start_machines("abc")
        b.web.kill()
        self.wait_reached("a", "c")
        b.web = self.start_web(b.machine, "b")
        self.wait_reached("a", "b", "c")

        self.network.cut("c")
        self.wait_reached("a", "b")
        c.wait_log("services_stale")  # it has lost all others at once, so it answers from what it last knew
        self.assertIn("c", self.passing(c))
        self.network.heal()
        self.wait_reached("a", "b", "c")
        wait_equal(lambda: self.passing(c), ["a", "b", "c"])

        a.kill()
        b.kill()
        self.wait_reached("c")
        late = self.start_agent(self.add_machine("late"), "--join", c.machine.host)
        self.start_program(late)
        self.wait_reached("c", "late")
        c.client.put("service/deregister/web")
        self.wait_reached("late")

    def test_a_machine_that_vanishes_and_returns_under_a_new_name_is_reached_once(self):
        a, b = self.start_machines("a", "b")
        self.network.cut("b")
        b.kill()
        b.web.kill()
        self.wait_reached("a")
        self.network.heal()
        self.start_program(self.start_agent(b.machine, *self.join, name="renamed"))
        self.wait_reached("a", "renamed")
        self.assertEqual(self.passing(self.edge), ["a", "renamed"])
        alive, failed = 1, 4
        wait_equal(lambda: {member["Name"]: member["Status"] for member in a.client.get("agent/members")},
                   {"a": alive, "b": failed, "edge": alive, "renamed": alive})
        # The operator cannot ask the agent that has gone, so a refusal must say when its node goes by itself.
        status, sentence = a.client.receive(a.client.send("PUT", "catalog/deregister", {"Node": "b"}))
        if status == 200:
            wait_equal(lambda: len(self.edge.client.get("health/service/web")), 2)
        else:
            self.assertIn("Muster.Registry.Agents.RemoveAfter", sentence)

    def test_an_agent_that_reaches_both_sides_of_a_partition_shows_both(self):
        a, b, c = self.start_machines("ab", "c")
        # A change that arrives while only the master is in reach shows that the proxy's agent reads from the master.
        self.edge.machine.part_from(b.machine)
        c.client.put("service/maintenance/web?enable=true")
        wait_equal(lambda: self.passing(self.edge), ["a", "b"])
        self.edge.machine.rejoin(b.machine)
        c.client.put("service/maintenance/web?enable=false")
        self.wait_reached("a", "b", "c")

        for other in (b, c):
            a.machine.part_from(other.machine)
        wait_equal(lambda: self.passing(a), ["a"])
        self.wait_reached("a", "b", "c")
        c.client.put("service/maintenance/web?enable=true")
        self.wait_reached("a", "b")
        c.client.put("service/maintenance/web?enable=false")
        for other in (b, c):
            a.machine.rejoin(other.machine)
        self.wait_reached("a", "b", "c")


if __name__ == "__main__":
    unittest.main()
