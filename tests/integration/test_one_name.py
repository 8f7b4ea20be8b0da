"""Grids in which one DNS name stands for all servers."""

import select
import socket
import unittest

from support.certificates import Authority
from support.hosts import ALL_SERVERS, HostsTest
from support.namespaces import DEAD_ADDRESSES
from support.privileges import needs_namespaces


@needs_namespaces
class AgentsTest(HostsTest):
    def add_servers(self, names, *options):
        servers = [self.add_agent(name, "--server", *options) for name in names]
        self.publish(servers)
        return servers

    def publish(self, servers, *further):
        self.network.set_name(ALL_SERVERS, *further, *(server.machine.host for server in servers))

    def start(self, *agents):
        for agent in agents:
            agent.start()
        for agent in agents:
            agent.wait_log("event=serving")

    def wait_grid(self, servers):
        """Returns the master, once each of these servers lists all of them."""
        for server in servers:
            self.wait(lambda: sorted(server.roles().values()) == ["master"] + ["slave"] * (len(servers) - 1),
                      f"{server.name} lists all servers")
        return next(server for server in servers if server.roles()[server.machine.name] == "master")

    def test_bootstrap_leaves_no_server_out(self):
        servers = self.add_servers("abcde")
        for server in servers:
            self.publish([server])
            self.start(server)
        self.publish(servers)
        servers[0].muster("bootstrap")
        self.assertEqual(len(servers[0].roles()), 5)
        for server in servers[1:]:
            self.assertIn("already bootstrapped", server.muster("bootstrap", "--force", status=1))

    def test_bootstrap_does_not_wait_for_port_4061_of_servers_that_have_another_port(self):
        servers = [self.add_agent(name, "--server", "--IceGrid.Registry.Client.Endpoints=tcp -p 14060:ssl -p 14061",
                                  join=f"{ALL_SERVERS}:14061") for name in "ab"]
        self.publish(servers)
        self.bootstrap(*servers)

    def test_bootstrap_names_the_address_of_a_server_that_is_down(self):
        a, b, c = self.add_servers("abc")
        self.start(a, b)
        refusal = a.muster("bootstrap", status=1)
        self.assertIn(f"({c.machine.host})", refusal)
        self.assertNotIn(b.machine.host, refusal)
        a.muster("bootstrap", "--force")
        self.start(c)
        self.wait_grid([a, b, c])

    def test_bootstrap_does_not_take_a_server_of_another_ca_for_one_that_is_down(self):
        servers = [self.add_agent("a", "--server"), self.add_agent("b", "--server", authority="other")]
        self.publish(servers)
        self.start(*servers)
        self.assertIn("the connection to it was rejected", servers[0].muster("bootstrap", status=1))

    def test_a_name_that_leads_only_to_127_0_1_1_does_not_give_each_server_its_own_grid(self):
        server = self.add_agent("a", "--server")
        self.publish([], "127.0.1.1")
        self.start(server)
        self.assertIn("(127.0.1.1)", server.muster("bootstrap", status=1))

    def test_a_name_with_ipv4_and_ipv6_addresses_needs_no_force(self):
        servers = self.add_servers("abc")
        agent = self.add_agent("n")
        self.publish(servers, *(self.network.add_ipv6_address(server.machine) for server in servers))
        self.start(*servers, agent)
        servers[1].muster("bootstrap")
        self.wait_grid(servers)
        self.wait(lambda: len(agent.roles()) == 3, "the agent without IPv6 has joined")

    def test_with_an_arbiter_the_grid_waits_for_each_address_and_fails_over(self):
        servers = self.add_servers("abc", "--etcd", self.start_etcd())
        self.publish(servers, *(self.network.add_ipv6_address(server.machine) for server in servers))
        self.start(*servers[:2])
        self.wait(lambda: any("bootstraps a grid only when" in line and f"({servers[2].machine.host})" in line
                              for line in servers[0].log().splitlines()), "a waits for c")
        self.start(servers[2])
        master = self.wait_grid(servers)
        master.kill()
        self.wait_grid([server for server in servers if server is not master])

    def test_an_agent_stops_dialling_a_forgotten_server(self):
        a, b, c = self.add_servers("abc")
        agent = self.add_agent("n")
        self.start(a, b, c, agent)
        a.muster("bootstrap")
        agent.wait_log("event=session_opened replica=c")
        self.publish([a, b])
        c.stop()
        self.wait(lambda: a.muster("replicas", "forget", "c") is not None, "c is forgotten")

        def restart_b():
            """The agent searches several times meanwhile."""
            sessions = agent.log().count("event=session_opened replica=b")
            b.stop()
            b.start()
            self.wait(lambda: agent.log().count("event=session_opened replica=b") > sessions, "the agent finds b")
        restart_b()
        with c.machine.inside():
            listener = self.enterContext(socket.create_server((c.machine.host, 4061)))
        restart_b()
        agent.stop()
        agent.start()
        self.wait(lambda: len(agent.roles()) == 2, "the agent is back")
        restart_b()
        while select.select([listener], [], [], 0)[0]:
            connection, (caller, _) = listener.accept()
            connection.close()
            self.assertNotEqual(caller, agent.machine.host)


@needs_namespaces
class RegistriesTest(HostsTest):
    def test_a_slave_and_a_node_join_when_the_masters_name_appears(self):
        master, slave = self.add_replicas("Master", "slave")
        self.use_locator("late.test")
        master.start()
        node = self.add_node(self.add_machine("n")).start()
        slave.start(wait=False)
        for daemon in (node, slave):
            daemon.wait_log("the host name cannot be resolved")
        self.network.set_name("late.test", *DEAD_ADDRESSES, master.machine.host)
        slave.wait_serving()
        node.wait_log("event=session_opened replica=slave")
        self.assertIn("IceGrid/Registry", slave.muster("ping"))

    def test_an_outage_of_dns_does_not_separate_running_replicas(self):
        master, slave = self.add_replicas("Master", "slave")
        master.properties = {f"IceGrid.Registry.{role}.PublishedHost": "master.test" for role in ("Client", "Internal")}
        master.start()
        slave.start()
        self.network.set_name("master.test")
        master.stop()
        slave.wait_phase("searching")
        master.start()
        slave.wait_serving()

    def test_with_an_arbiter_a_name_that_does_not_resolve_yet_creates_no_grid(self):
        a, b = self.add_replicas("a", "b")
        self.use_locator("late.test")
        self.grid.properties |= {"Muster.Registry.Arbiter": "etcd",
                                 "Muster.Registry.Arbiter.Endpoints": self.start_etcd()}
        a.start(wait=False)
        self.wait(lambda: "late.test" in a.health()["trouble"], "a waits for the name")
        self.network.set_name("late.test", a.machine.host, b.machine.host)
        self.wait(lambda: b.machine.host in a.health()["trouble"], "a waits for b")
        b.start()
        a.wait_serving()

    def test_an_arbiter_replaces_a_master_that_is_killed_and_one_that_is_partitioned(self):
        replicas = self.add_replicas("a", "b", "c")
        self.use_locator(ALL_SERVERS)
        self.grid.properties |= {"Muster.Registry.Arbiter": "etcd",
                                 "Muster.Registry.Arbiter.Endpoints": self.start_etcd()}

        def master_among(some):
            phases = ["active"] * (len(some) - 1) + ["serving"]
            self.wait(lambda: sorted(one.health()["phase"] for one in some) == phases, "all follow one master")
            return next(one for one in some if one.wait_serving().health()["role"] == "master")
        for replica in replicas:
            replica.start(wait=False)
        for name, fail, repair in (
                ("first", lambda one: one.kill(), lambda one: one.start()),
                ("second", lambda one: self.network.cut(one.machine.name), lambda _: self.network.heal())):
            old = master_among(replicas)
            self.add_application(old, name)
            fail(old)
            self.assertIn(name, master_among([one for one in replicas if one is not old]).muster("app", "list"))
            repair(old)

    def test_tls_checks_the_configured_name_at_each_of_its_addresses(self):
        self.grid.protocol = "ssl"
        authority = Authority(self.grid.directory, "grid")

        def tls_for(name, *hosts):
            certificate, key = authority.issue_for_hosts(name, *hosts)
            return {**authority.trust(), "IceSSL.CertFile": certificate, "IceSSL.KeyFile": key,
                    "IceSSL.CheckCertName": 2}
        master, slave = self.add_replicas("Master", "slave")
        self.network.set_name(ALL_SERVERS, *DEAD_ADDRESSES, master.machine.host, slave.machine.host)
        self.use_locator(ALL_SERVERS)
        for replica in (master, slave):
            name = f"{replica.machine.name}.test"
            address = [f"IP:{slave.machine.host}"] if replica is slave else []
            replica.properties = tls_for(name, f"DNS:{name}", f"DNS:{ALL_SERVERS}", *address) | {
                f"IceGrid.Registry.{role}.PublishedHost": name for role in ("Client", "Internal")}
            replica.start()
        self.add_node(self.add_machine("n"), **tls_for("n", "DNS:n.test")).start().wait_log("replica=Master")
        self.assertIn("slave", slave.muster("replicas", "list"))
        # The slave's certificate has its address but not this name, and the master's lacks its address.
        self.network.set_name("wrong.test", slave.machine.host)
        for host in ("wrong.test", master.machine.host):
            self.use_locator(host)
            self.assertIn("TLS failed", slave.muster("replicas", "list", status=1))


if __name__ == "__main__":
    unittest.main()
