"""Which addresses a machine has, and at which of them Muster's own servers listen."""

import os
import signal
import unittest

from support.grid import wait_until
from support.privileges import needs_namespaces
from support.program import Program
from test_own_addresses import WAITING, DaemonTest, change_address, wait_log

TRACED = os.path.join(os.environ["MUSTER_CLIENTS"], "example-traced")
AT_NAME = "--Muster.Registry.Http.Endpoint=a.test:8500", "--Muster.Registry.Dns.Endpoint=a.test:8600"


def in_brackets(host):
    return f"[{host}]" if ":" in host else host


def set_kernel_option(machine, name, value):
    result = machine.run("sh", "-c", f"echo {value} >/proc/sys/net/{name}")
    assert result.returncode == 0, result.stderr


def allow_nonlocal_bind(machine):
    for family in ("ipv4", "ipv6"):
        set_kernel_option(machine, f"{family}/ip_nonlocal_bind", 1)


def sockets_at(machine, port):
    """The inode of each listening socket, by protocol and address."""
    rows = [line.split() for line in machine.run("ss", "-Hltune", f"sport = {port}").stdout.splitlines()]
    return {(row[0], row[4].rpartition(":")[0].strip("[]")): [word for word in row if word.startswith("ino:")]
            for row in rows}


@needs_namespaces
class ListenerTest(DaemonTest):
    def name_with_both_families(self):
        """Returns the addresses of `a.test` that the machine has. The name also has one of another machine."""
        own = self.network.add_ipv6_address(self.a), self.a.host
        self.network.set_name("a.test", self.b.host, *own)
        allow_nonlocal_bind(self.a)
        return own

    def assert_answers_at(self, *hosts):
        for host in hosts:
            wait_until(lambda host=host: self.b.run("curl", "-sf", f"http://{in_brackets(host)}:8500/health").stdout,
                       f"HTTP answers at {host}")
            for carrier in ("+notcp", "+tcp"):
                wait_until(lambda words=(carrier, f"@{host}"): "ns.consul." in self.b.run(
                    "dig", *words, "-p", "8600", "+short", "consul", "NS").stdout, f"DNS answers at {host} {carrier}")

    def test_http_and_dns_do_not_listen_only_at_the_first_address_of_their_name(self):
        own = self.name_with_both_families()
        self.network.add_ipv6_address(self.b)
        wait_log(self.start_registry(self.a, self.a.host, *AT_NAME), "event=serving")
        self.assert_answers_at(*own)
        self.assertEqual(set(sockets_at(self.a, 8600)), {(kind, host) for kind in ("tcp", "udp") for host in own})

    def test_a_reload_keeps_the_sockets_of_all_addresses(self):
        own = self.name_with_both_families()
        self.network.add_ipv6_address(self.b)
        agent = self.start_agent(self.a, "--server", "--bind", self.a.host,
                                 "--Muster.Node.Locator.Endpoint=localhost:4060",
                                 *(option.replace("Registry", "Agent") for option in AT_NAME))
        wait_log(agent, "event=serving")
        self.assert_answers_at(*own)
        before = [sockets_at(self.a, port) for port in (8500, 8600, 4060)]
        self.assertEqual([len(sockets) for sockets in before[:2]], [2, 4])
        self.assertIn(("tcp", "127.0.0.1"), before[2])
        agent.process.send_signal(signal.SIGUSR2)
        wait_until(lambda: "event=serving" in "".join(agent.errors).partition("event=reloading")[2], "it has reloaded")
        self.assert_answers_at(*own)
        self.assertEqual([sockets_at(self.a, port) for port in (8500, 8600, 4060)], before)

    def test_a_cluster_node_and_its_pages_listen_at_each_own_address_of_their_name(self):
        own = self.name_with_both_families()
        node = self.enterContext(Program(*self.a.prefix, TRACED, "stock", "--name", "stock",
                                         "--listen", "tcp -h a.test", "--cluster.http=a.test:9090"))
        port = node.wait_line(r"^stock listens: .* (\d+)$", in_errors=True)[1]
        for one in (port, 9090):
            self.assertEqual(set(sockets_at(self.a, one)), {("tcp", host) for host in own})
        for host in own:
            wait_until(lambda host=host: self.a.run("curl", "-sf", f"http://{in_brackets(host)}:9090/metrics").stdout,
                       f"the pages answer at {host}")

    def test_a_tentative_address_is_bound_but_a_duplicate_one_is_not(self):
        duplicate, tentative = self.network.add_ipv6_address(self.b), "fd00:99::1"
        self.a.run("ip", "address", "add", f"{duplicate}/64", "dev", "eth0")
        wait_until(lambda: "dadfailed" in self.a.run("ip", "address").stdout, "the duplicate is detected")
        set_kernel_option(self.a, "ipv6/conf/eth0/dad_transmits", 10000)
        self.a.run("ip", "address", "add", f"{tentative}/64", "dev", "eth0")
        self.network.set_name("a.test", self.a.host, duplicate, tentative)
        wait_log(self.start_registry(self.a, self.a.host, *AT_NAME), "event=serving")
        self.assert_answers_at(self.a.host)
        self.assertEqual(set(sockets_at(self.a, 8500)), {("tcp", self.a.host), ("tcp", tentative)})


@needs_namespaces
class NonlocalBindTest(DaemonTest):
    def setUp(self):
        super().setUp()
        allow_nonlocal_bind(self.a)

    def test_a_lost_address_does_not_go_unnoticed(self):
        agent = self.a.start("--server", "--bind", self.a.host, "--insecure")
        change_address(self.a, "delete", self.a.host)
        agent.wait_log("event=address_lost")
        agent.wait_log("problem_found kind=address_lost")

    def test_a_registry_does_not_start_at_an_address_before_its_machine_has_it(self):
        change_address(self.a, "delete", self.a.host)
        master = self.start_registry(self.a, self.a.host)
        wait_log(master, WAITING)
        change_address(self.a, "add", self.a.host)
        wait_log(master, "event=serving")

    def test_the_addresses_of_an_interface_that_is_down_and_of_a_network_on_loopback_are_own_ones(self):
        change_address(self.a, "add", "10.99.0.1", "lo")
        self.a.run("ip", "link", "set", "eth0", "down")
        master = self.start_registry(self.a, self.a.host, "--Muster.Registry.Http.Endpoint=10.99.0.7:8500")
        wait_log(master, "event=serving")
        self.assertNotIn(WAITING, "".join(master.errors))


if __name__ == "__main__":
    unittest.main()
