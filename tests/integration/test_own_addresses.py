"""A daemon's own address or name comes late, changes, or leads to loopback."""

import itertools
import re
import signal
import unittest

from support.agents import AgentGrid
from support.commands import run
from support.grid import MUSTER, wait_until
from support.namespaces import DEAD_ADDRESSES, Namespaces
from support.privileges import needs_namespaces
from support.program import Program
from test_agent_network import Machine

WAITING = "waiting up to 2 minutes"
WITHOUT_ROUTE = "192.0.2.1"


def change_address(machine, verb, address, device="eth0"):
    result = run(*machine.prefix, "ip", "address", verb, f"{address}/24", "dev", device)
    assert result.returncode == 0, result.stderr


def wait_log(daemon, pattern):
    daemon.wait_line(pattern, in_errors=True)


class DaemonTest(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Namespaces())
        self.grid = self.enterContext(AgentGrid())
        self.a, self.b = self.add_machine("a"), self.add_machine("b")

    def add_machine(self, name):
        machine = Machine(self.grid, name)
        self.network.add(machine)
        return machine

    def start(self, machine, *words):
        return self.enterContext(Program(*machine.prefix, MUSTER, *words, cwd=self.grid.directory))

    def registry_options(self, machine, host):
        return [f"--IceGrid.Registry.{setting}" for setting in (
            "Client.Endpoints=tcp -p 4061", "Server.Endpoints=tcp -p 4071", f"Internal.Endpoints=tcp -h {host} -p 4072",
            f"LMDB.Path=db-{machine.name}", "Discovery.Enabled=0")]

    def start_registry(self, machine, host, *options):
        return self.start(machine, "registry", *self.registry_options(machine, host), *options)

    def start_node(self, machine, *options):
        return self.start(machine, "node", "--IceGrid.Node.Name=n", "--IceGrid.Node.Data=node", *options)

    def start_agent(self, machine, *options):
        return self.start(machine, "agent", "--insecure", "--name", machine.name, "--data", machine.name, *options)

    @property
    def locator(self):
        return f"--Ice.Default.Locator=IceGrid/Locator:tcp -h {self.a.host} -p 4061"

    def assert_slave_joins(self):
        wait_log(self.start_registry(self.b, self.b.host, "--IceGrid.Registry.ReplicaName=b", self.locator),
                 "event=serving")


@needs_namespaces
class LateNetworkTest(DaemonTest):
    def test_a_signal_for_a_reload_does_not_kill_a_daemon_that_waits_for_its_address(self):
        for machine in (self.a, self.b):
            change_address(machine, "delete", machine.host)
        daemons = self.start_agent(self.a, "--server", "--bind", self.a.host), self.start_registry(self.b, self.b.host)
        for daemon, machine in zip(daemons, (self.a, self.b)):
            wait_log(daemon, WAITING)
            for number in (signal.SIGHUP, signal.SIGUSR2):
                daemon.process.send_signal(number)
            change_address(machine, "add", machine.host)
            wait_log(daemon, "event=serving")
            self.assertIsNone(daemon.process.poll())

    def test_a_registry_does_not_give_up_if_its_name_and_then_its_address_are_late(self):
        change_address(self.a, "delete", self.a.host)
        master = self.start_registry(self.a, "a.test")
        wait_log(master, f"'a.test' cannot be resolved.*{WAITING}")
        self.network.set_name("a.test", self.a.host)
        wait_log(master, f"{self.a.host}; {WAITING}")
        change_address(self.a, "add", self.a.host)
        self.assert_slave_joins()
        master.process.terminate()
        wait_log(master, "event=stopped")

    def test_a_registry_does_not_give_up_if_one_address_of_its_name_is_late(self):
        self.network.set_name("a.test", self.a.host, self.a.host + "0")
        master = self.start_registry(self.a, "a.test")
        wait_log(master, WAITING)
        change_address(self.a, "add", self.a.host + "0")
        wait_log(master, "event=serving")

    def test_a_registry_does_not_wait_for_a_disabled_address_family(self):
        self.network.set_name("a.test", self.a.host, "fd00::1")
        wait_log(self.start_registry(self.a, "a.test", "--Ice.IPv6=0"), "event=serving")

    def test_a_registry_without_a_host_does_not_publish_only_its_bridges(self):
        change_address(self.a, "delete", self.a.host)
        wait_until(lambda: "state UP" in self.a.run("ip", "link", "show", "eth0").stdout, "the link has a carrier")
        wait_log(self.start_registry(self.a, "*"), WAITING)
        change_address(self.a, "add", self.a.host)
        self.assert_slave_joins()

    def test_a_master_that_starts_before_its_link_is_up_does_not_stay_unreachable(self):
        change_address(self.a, "delete", self.a.host)
        self.a.run("ip", "link", "set", "eth0", "down")
        wait_log(self.start_registry(self.a, "*"), "event=serving")
        self.a.run("ip", "link", "set", "eth0", "up")
        change_address(self.a, "add", self.a.host)
        self.assert_slave_joins()
        wait_log(self.start_node(self.b, self.locator), "event=session_opened replica=Master")

    def test_nodes_and_agents_do_not_give_up_if_their_name_is_late(self):
        third = self.add_machine("c")
        daemons = {
            self.a: self.start_node(self.a, "--IceGrid.Node.CollocateRegistry=1", "--Muster.Registry.Agents=1",
                                    *self.registry_options(self.a, "a.test")),
            self.b: self.start(self.b, "node", "--IceGrid.Node.Name=b", "--IceGrid.Node.Data=b", self.locator,
                               "--Ice.Admin.Endpoints=tcp -p 4080", "--Ice.Default.Host=b.test"),
            third: self.start_agent(third, "--join", self.a.host, "--Muster.Agent.Dns.Endpoint=c.test:8600")}
        for machine, daemon in daemons.items():
            wait_log(daemon, WAITING)
            self.network.set_name(f"{machine.name}.test", machine.host)
            wait_log(daemon, "event=serving")
        for name in "nbc":
            wait_log(daemons[self.a], f"kind=machine_joined name={name}")

    def test_sigterm_ends_the_wait(self):
        for daemon in (self.start_registry(self.a, "a.test"), self.start_agent(self.b, "--join", "a.test")):
            wait_log(daemon, WAITING)
            daemon.process.terminate()
            self.assertEqual(daemon.wait_end(), 0)

    def test_a_malformed_name_fails_at_once(self):
        for host in ("a..test", "10.0.0.300"):
            for daemon in (self.start_registry(self.a, host), self.start_agent(self.b, "--join", host)):
                self.assertEqual(daemon.wait_end(), 1)
                self.assertEqual([host in line for line in daemon.errors], [True])

    def test_a_reload_does_not_wait(self):
        self.network.set_name("a.test", self.a.host)
        node = self.start_node(self.a, "--IceGrid.Node.CollocateRegistry=1", *self.registry_options(self.a, "a.test"))
        wait_log(node, "event=serving")
        self.network.set_name("a.test", self.b.host)
        node.process.send_signal(signal.SIGUSR2)
        wait_log(node, "event=reload_refused.*a.test:4072 cannot be opened")


@needs_namespaces
class WrongAddressTest(DaemonTest):
    def test_a_name_that_leads_to_127_0_1_1_does_not_go_unmentioned(self):
        for name in ("a.test", "public.test"):
            self.network.set_name(name, "127.0.1.1")
        master = self.start_registry(self.a, "a.test", "--Ice.Default.Host=localhost",
                                     "--IceGrid.Registry.Server.PublishedHost=public.test")
        wait_log(master, "configuration_warning.*Internal.Endpoints.*'a.test'.*127.0.1.1")
        wait_log(master, "configuration_warning.*PublishedHost.*'public.test'.*127.0.1.1")
        self.assertNotIn("'localhost'", "".join(master.errors))
        wait_log(self.start_agent(self.b, "--join", "a.test"), "configuration_warning.*--join.*'a.test'.*127.0.1.1")

    def test_a_master_without_its_address_does_not_advise_forgetting_the_others(self):
        def wait_status(condition):
            def check():
                status = self.a.run(MUSTER, "status").stdout
                assert condition(status), status
                return status
            return wait_until(check, "the status has changed")
        self.a.start("--server", "--bind", self.a.host, "--insecure")
        self.b.start("--server", "--join", self.a.host, "--insecure")
        self.add_machine("c").start("--join", self.a.host, "--insecure").kill()
        wait_status(lambda status: "nodes forget c" in status)
        change_address(self.a, "delete", self.a.host)
        status = wait_status(lambda status: "slave_missing" in status and "agent 'a'" in status)
        self.assertIn(f"replica 'a' no longer has the address {self.a.host}", status)
        self.assertNotIn("forget", status)
        change_address(self.a, "add", self.a.host)
        wait_status(lambda status: "nodes forget c" in status and not re.search("address_lost|slave_missing", status))

    def test_a_master_with_a_new_address_does_not_stay_unreachable_under_its_name(self):
        master = self.start_registry(self.a, "*")
        self.assert_slave_joins()
        change_address(self.a, "delete", self.a.host)
        change_address(self.a, "add", self.a.host + "0")
        self.network.set_name("a.test", self.a.host + "0")
        node = self.start_node(self.b, self.locator.replace(self.a.host, "a.test"))
        wait_log(node, "event=session_opened replica=Master")
        wait_log(master, "problem_found kind=address_lost")

    def test_an_agent_that_loses_ipv4_for_a_while_does_not_move_to_ipv6(self):
        self.network.set_name("a.test", self.a.host, self.network.add_ipv6_address(self.a))
        self.network.add_ipv6_address(self.b)
        server = self.a.start("--server", "--bind", self.a.host, "--insecure")
        self.b.start("--join", "a.test", "--insecure")
        change_address(self.b, "delete", self.b.host)
        server.wait_log("event=node_down")
        change_address(self.b, "add", self.b.host + "0")
        wait_until(lambda: self.b.host + "0" in self.a.call("127.0.0.1", "catalog/nodes")[1], "b has its new address")

    def test_a_registry_without_a_host_reports_its_lost_address_and_not_a_bridge(self):
        master = self.start_registry(self.a, "*")
        self.assert_slave_joins()
        self.a.run("ip", "link", "delete", "docker0")
        change_address(self.a, "delete", self.a.host)
        wait_log(master, f"problem_found kind=address_lost.*{self.a.host}")
        change_address(self.a, "add", self.a.host)
        wait_log(master, "problem_ended kind=address_lost")


@needs_namespaces
class DefaultBindTest(DaemonTest):
    def assert_binds(self, expected, *addresses, join="grid.test"):
        for order in itertools.permutations(addresses):
            self.network.set_name("grid.test", *order)
            result = self.a.run(MUSTER, "agent", "--insecure", "--data", "unused", "--join", join, "--print-config")
            self.assertIn(f"Muster.Agent.Address={expected}\n", result.stdout, (order, result.stderr))

    def test_a_server_does_not_overlook_its_own_address_in_the_name(self):
        second = self.a.host + "0"
        change_address(self.a, "add", second)
        self.assert_binds(second, self.b.host, second, WITHOUT_ROUTE)

    def test_a_dead_address_does_not_select_another_network(self):
        change_address(self.a, "add", "10.99.0.1")
        self.assert_binds("10.99.0.1", DEAD_ADDRESSES[0], WITHOUT_ROUTE, "10.99.0.2")

    def test_the_family_does_not_depend_on_the_resolvers_order(self):
        own, other = self.network.add_ipv6_address(self.a), self.network.add_ipv6_address(self.b)
        self.assert_binds(self.a.host, own, self.a.host, other)
        self.assert_binds(self.a.host, other, self.b.host)
        self.assert_binds(own, other, WITHOUT_ROUTE)

    def test_a_docker_bridge_is_chosen_only_if_nothing_else_leads_to_a_server(self):
        self.assert_binds(self.a.host, "172.17.0.1", "172.17.0.2", self.b.host)
        self.assert_binds("172.17.0.1", "172.17.0.2")

    def test_its_own_name_at_127_0_1_1_does_not_keep_it_on_loopback(self):
        self.assert_binds(self.a.host, "127.0.1.1", join=f"grid.test,{self.b.host}")
        self.assert_binds("127.0.0.1", "127.0.1.1")

    def test_loopback_and_bridges_are_not_chosen_while_the_network_is_late(self):
        self.network.set_name("grid.test", "127.0.1.1", "172.17.0.1", self.b.host)
        change_address(self.a, "delete", self.a.host)
        agent = self.start_agent(self.a, "--server", "--join", "grid.test")
        wait_log(agent, WAITING)
        change_address(self.a, "add", self.a.host)
        wait_until(lambda: f"{self.a.host}:4063" in self.a.ports(), "it listens on its real address")


if __name__ == "__main__":
    unittest.main()
