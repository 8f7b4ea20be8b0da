"""The addresses that service discovery and the locator give to other machines answer there."""

import json
import os
import shutil
import signal
import unittest
from pathlib import Path

from support.hosts import ALL_SERVERS, HostsTest, run_on
from support.machines import LocalClient
from support.namespaces import CONTAINER_ADDRESS
from support.privileges import needs_namespaces
from support.program import Program
from support.run_test import PLAIN_WEB

LOCAL_LOCATOR = "--Ice.Default.Locator=IceGrid/Locator:tcp -h 127.0.0.1 -p 4060"
ICE_SERVER = """import sys, Ice
with Ice.initialize(sys.argv) as communicator:
    for name in communicator.getProperties().getPropertyAsListWithDefault("Adapters", ["A"]):
        adapter = communicator.createObjectAdapter(name)
        adapter.addDefaultServant(Ice.Object(), "")
        adapter.activate()
    print("ready", flush=True)
    communicator.waitForShutdown()
"""
ICE_CLIENT = """import sys, Ice
with Ice.initialize(sys.argv + ["--Ice.Override.ConnectTimeout=2000"]) as communicator:
    print(*{one.getInfo().host for one in communicator.getDefaultLocator().findAdapterById(sys.argv[1])
            .ice_getEndpoints()})
    if "call" in sys.argv:
        communicator.stringToProxy("any@" + sys.argv[1]).ice_ping()
"""


class ListingTest(HostsTest):
    has_bridges = False

    def setUp(self):
        super().setUp()
        os.chmod(self.grid.directory, 0o755)  # as root, a node runs programs as another user
        self.folder = Path(self.grid.directory, "home")
        self.folder.mkdir()
        self.folder.chmod(0o777)
        self.web = shutil.copy(PLAIN_WEB, self.folder / "web")
        self.ice_server = self.folder / "server.py"
        self.ice_server.write_text(ICE_SERVER)
        self.ice_server.chmod(0o644)

    def start_server(self, *options):
        self.server = self.add_agent("a", "--server", "--run-programs", *options)
        self.network.set_name(ALL_SERVERS, self.server.machine.host)
        self.bootstrap(self.server)
        self.wait(lambda: " up " in self.server.muster("nodes", "list"), "its node is up")
        return self.server

    def join(self, agent):
        agent.start()
        self.wait(lambda: LocalClient(agent.machine, 8500).get("health/service/consul"), "the agent has joined")
        return agent

    def application(self, node, servers):
        file = self.folder / "app.xml"
        file.write_text(f'<icegrid><application name="app"><replica-group id="group"/><node name="{node}">{servers}'
                        '</node></application></icegrid>')
        return file

    def ice_xml(self, content):
        return (f'<server id="ice" exe="/usr/bin/python3" pwd="{self.folder}" activation="always">'
                f'<option>{self.ice_server}</option>{content}</server>')

    def web_xml(self, name, port, host):
        properties = {"Ice": 0, "Service.Name": name, "Service.Port": port}
        return (f'<server id="{name}" exe="{self.web}" pwd="/" activation="always"><option>port={port}</option>'
                f'<option>host={host}</option>'
                + "".join(f'<property name="Muster.{key}" value="{value}"/>' for key, value in properties.items())
                + "</server>")

    def listed(self, client, service):
        """The status of each instance, by its address."""
        passing = {one["Service"]["ID"] for one in client.get(f"health/service/{service}?passing")}
        return {one["Service"]["Address"]: "passing" if one["Service"]["ID"] in passing else "critical"
                for one in client.get(f"health/service/{service}")}

    def expect(self, agent, service, expected):
        client = getattr(agent, "agent", None) or LocalClient(agent.machine, 8500)
        self.wait(lambda: self.listed(client, service) == expected, f"'{service}' is {expected}")

    def locate(self, agent, adapter, *more):
        return run_on(agent.machine, "/usr/bin/python3", "-c", ICE_CLIENT, adapter, *more, LOCAL_LOCATOR).split()

    def pids(self):
        return {one["id"]: one["pid"] for one in json.loads(self.server.muster("servers", "list", "--json"))}


@needs_namespaces
class LoopbackTest(ListingTest):
    def run_web(self, name, *options, arguments=(), status=0):
        return self.server.muster("run", name, "--dir", "/", *options, "--", self.web, *arguments, status=status)

    def test_a_program_on_loopback_is_not_listed_as_passing_for_other_machines(self):
        server, other = self.start_server(), self.join(self.add_agent("b"))
        self.assertIn("listens only on loopback", self.run_web("web", "--check", "/health", status=1))
        self.expect(other, "web", {"127.0.0.1": "critical"})
        self.assertEqual(run_on(other.machine, "dig", "+short", "@127.0.0.1", "-p", "8600", "web.service.consul"), "")
        self.run_web("web", "--check", "/health", "--delay", "0", arguments=["host=0.0.0.0"])
        self.expect(other, "web", {server.machine.host: "passing"})
        self.run_web("unchecked", "--check", "none")
        LocalClient(server.machine, 8500).put("service/register", {"Name": "own", "Address": "127.0.0.1", "Port": 80})
        self.expect(other, "unchecked", {server.machine.host: "passing"})
        self.expect(other, "own", {"127.0.0.1": "passing"})

    def test_a_single_machine_uses_its_programs_on_loopback_until_a_second_one_joins(self):
        server = self.start_server()
        self.assertIn("1 of 1 passing", self.run_web("web", "--check", "tcp", "--restart-failing"))
        server.muster("app", "add", self.application("a", self.web_xml("plain", 8080, "127.0.0.1") + self.ice_xml(
            '<adapter name="A" endpoints="tcp -h 127.0.0.1" replica-group="group"/>')))
        services = ("web", "plain", "group")
        for service in services:
            self.expect(server, service, {"127.0.0.1": "passing"})
        pids = self.pids()
        other = self.join(self.add_agent("b"))
        for service in services:
            self.expect(other, service, {"127.0.0.1": "critical"})
        self.assertEqual(self.locate(other, "group"), ["127.0.0.1"])
        self.assertEqual(self.locate(server, "group", "call"), ["127.0.0.1"])
        other.stop()
        for service in services:
            self.expect(server, service, {"127.0.0.1": "passing"})
        self.assertEqual(self.pids(), pids)

    def test_an_on_demand_program_that_starts_on_loopback_is_a_problem(self):
        server, other = self.start_server(), self.join(self.add_agent("b"))
        self.run_web("web", "--on-demand")
        run_on(other.machine, "dig", "@127.0.0.1", "-p", "8600", "web.service.consul")
        self.expect(other, "web", {"127.0.0.1": "critical"})
        self.wait(lambda: "service_unavailable" in server.muster("status", status=(0, 3)), "the status reports it")

    def test_a_single_agent_that_answers_other_machines_gives_them_no_program_on_loopback(self):
        self.start_server("--client", "0.0.0.0")
        self.assertIn("listens only on loopback", self.run_web("web", "--check", "tcp", status=1))

    def test_programs_and_dynamic_adapters_on_loopback_do_not_pass_without_agents(self):
        replica, = self.add_replicas("Master")
        replica.start()
        node = self.add_node(self.add_machine("n")).start()
        replica.muster("app", "add", self.application(
            "n", self.web_xml("open", 8080, "0.0.0.0") + self.web_xml("closed", 8081, "127.0.0.1")))
        config = self.folder / "dynamic.conf"
        config.write_text(f"A.AdapterId=dynamic\nA.Endpoints=tcp -h 127.0.0.1\nIce.Default.Locator={self.locator}\n")
        self.enterContext(Program(*node.machine.prefix, "/usr/bin/python3", "-c", ICE_SERVER, f"--Ice.Config={config}"))
        self.expect(replica, "closed", {"127.0.0.1": "critical"})
        self.expect(replica, "dynamic", {"127.0.0.1": "critical"})
        self.expect(replica, "open", {node.machine.host: "passing"})


@needs_namespaces
class AdvertiseTest(ListingTest):
    def test_an_ice_server_behind_nat_is_located_at_the_advertised_address(self):
        server, machine = self.start_server(), self.add_machine("b")
        self.network.put_behind_nat(machine)
        inside = self.join(self.add_agent("b", "--run-programs", "--advertise", machine.host, machine=machine))
        server.muster("app", "add", self.application("b", self.ice_xml(f"""
            <property name="Adapters" value="A B C"/><property name="Muster.Check" value="ice"/>
            <property name="C.PublishedEndpoints" value="tcp -h {CONTAINER_ADDRESS} -p 10001"/>
            <adapter name="A" endpoints="tcp:tcp -h {CONTAINER_ADDRESS} -p 10000" replica-group="group"/>
            <adapter name="B" endpoints="tcp -h 127.0.0.1"/><adapter name="C" endpoints="tcp -p 10001"/>""")))
        self.expect(server, "group", {machine.host: "passing"})
        for adapter in ("ice.A", "group"):
            self.assertEqual(self.locate(server, adapter, "call"), [machine.host])
            self.assertEqual(self.locate(inside, adapter, "call"), [CONTAINER_ADDRESS])
        self.assertEqual(self.locate(server, "ice.B") + self.locate(server, "ice.C"), ["127.0.0.1", CONTAINER_ADDRESS])

    def test_a_running_server_follows_a_new_advertised_address_without_a_restart(self):
        server, machine = self.start_server(), self.add_machine("b")
        self.network.put_behind_nat(machine)
        inside = self.join(self.add_agent("b", "--run-programs", machine=machine))
        server.muster("app", "add", self.application("b", self.ice_xml('<adapter name="A" endpoints="tcp"/>')))
        self.expect(server, "ice.A", {CONTAINER_ADDRESS: "passing"})
        pids = self.pids()
        # A reload keeps the command line, so set the properties for which --advertise stands.
        inside.write_configuration({"Muster.Agent.Address": machine.host,
                                    "Muster.Agent.BoundAddress": CONTAINER_ADDRESS})
        inside.signal(signal.SIGUSR2)
        self.expect(server, "ice.A", {machine.host: "passing"})
        self.assertEqual(self.locate(server, "ice.A", "call"), [machine.host])
        self.assertEqual(self.pids(), pids)


if __name__ == "__main__":
    unittest.main()
