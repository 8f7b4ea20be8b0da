"""How a node finds its replicas and keeps its sessions, and which nodes a replica refuses."""

import os
import unittest

import Ice
from support.certificates import Authority
from support.descriptors import icebox, server, service
from support.forgetful_firewall import ForgetfulFirewall
from support.grid import wait_until
from support.node_test import NodeTest, State
from support.ports import free_port


class FindingTest(NodeTest):
    def test_a_node_finds_all_replicas_if_its_locator_proxy_names_only_one(self) -> None:
        replicas = [self.grid.add(name).start() for name in ("Master", "slave1", "slave2")]
        for name, replica in (("node1", replicas[0]), ("node2", replicas[1])):
            self.grid.add_node(name).start(Ice__Default__Locator=self.grid.locator_of(replica))
        self.deploy(server("a"), node2=[server("b")])
        self.assertEqual([self.ask(f"{name}.Hello", replicas[2]) for name in "ab"], ["a", "b"])

    def test_without_a_master_a_node_finds_the_second_slave_through_the_first(self) -> None:
        master, first, second = (self.grid.add(name).start() for name in ("Master", "slave1", "slave2"))
        self.deploy(server("a"))
        master.kill()
        first.wait_phase("searching")
        self.grid.add_node("node1").start(Ice__Default__Locator=self.grid.locator_of(master, first))
        self.assertEqual(self.ask("a.Hello", second), "a")

    def test_a_node_may_start_before_its_registry(self) -> None:
        master = self.grid.add("Master")
        node = self.grid.add_node("node1").start(wait=False)
        wait_until(node.log, "the node has started")
        master.start()
        node.wait_up()

    def test_refused_connections_do_not_abort_the_node(self) -> None:
        master = self.grid.add("Master").start()
        for number in range(20):
            self.grid.add(f"absent{number}")  # never started, but named in the node's locator proxy
        node = self.grid.add_node("node1").start()
        for _ in range(3):
            master.kill()
            master.start()
            node.wait_up()

    def test_a_new_slave_activates_a_server_for_its_first_locate_request(self) -> None:
        self.start_grid()
        self.deploy(server("a"))
        slave = self.grid.add("slave1").start()
        with self.assert_duration():
            self.assertEqual(self.ask("a.Hello", slave), "a")

    def test_replicas_are_found_again_at_new_internal_ports(self) -> None:
        self.grid.properties["IceGrid.Registry.Internal.Endpoints"] = "tcp -h 127.0.0.1"
        self.start_grid(has_slave=True)
        self.deploy(server("a"))
        for replica in self.grid.replicas:
            replica.kill()
        for replica in self.grid.replicas:
            replica.start()
            self.assertEqual(self.ask("a.Hello", replica), "a")

    def test_nodes_and_their_servers_discover_the_locator(self) -> None:
        multicast = {"Address": "239.255.0.1", "Port": free_port(), "Interface": "127.0.0.1"}
        self.grid.properties = {f"IceGrid.Registry.Discovery.{name}": value
                                for name, value in {**multicast, "Enabled": 1}.items()}
        master, slave = self.grid.add("Master").start(), self.grid.add("slave1").start()
        plugin = {"Ice.Default.Locator": None,
                  "Ice.Plugin.IceLocatorDiscovery": "IceLocatorDiscovery:createIceLocatorDiscovery",
                  **{f"IceLocatorDiscovery.{name}": value for name, value in multicast.items()}}
        node = self.grid.add_node("node1", **plugin).start(IceLocatorDiscovery__InstanceName=self.grid.instance)
        self.grid.add_node("node2", **plugin).start(IceGrid__InstanceName=self.grid.instance)
        self.deploy(server("a"), node2=[icebox("box", [service("One")])])
        self.assertEqual(node.server_properties("a").get("IceLocatorDiscovery.Interface"), "127.0.0.1")
        master.kill()
        for adapter in ("a.Hello", "box.One"):
            self.assertEqual(self.ask(adapter, slave, property_name="IceLocatorDiscovery.InstanceName"),
                             self.grid.instance)
        for name in ("a", "box"):
            self.wait_state(name, State.Active, slave)
        self.assertNotIn("server_ended", node.log())


class SessionTest(NodeTest):
    def test_a_node_suspended_beyond_its_session_timeout_reconnects_and_keeps_its_servers(self) -> None:
        self.grid.properties["IceGrid.Registry.NodeSessionTimeout"] = "2"
        self.start_grid(has_slave=True)
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        self.wait_registered("a")
        self.node.suspend()
        with self.assert_duration(at_least_s=1):
            wait_until(lambda: self.locator(self.master).findAdapterById("a.Hello") is None, "the session has ended")
        self.node.resume()
        self.node.wait_up()
        self.assertEqual((self.ask("a.Hello"), self.admin.getServerPid("a")), ("a", pid))

    def start_behind_firewall(self, **properties: object) -> ForgetfulFirewall:
        master = self.grid.add("Master", **properties)
        firewall = self.enterContext(ForgetfulFirewall(master.internal_port))
        master.start(**{"IceGrid.Registry.Internal.PublishedEndpoints": master.endpoint(firewall.port)})
        self.node = self.grid.add_node("node1").start()
        return firewall

    def test_a_node_whose_connection_went_silent_returns_and_gets_the_missed_update(self) -> None:
        self.start_behind_firewall(IceGrid__Registry__NodeSessionTimeout=2).forget()
        with self.assert_duration(at_least_s=1, at_most_s=20):
            self.deploy(server("a", activation="always"))
            self.wait_new_process("a")

    def test_the_session_of_a_dead_node_is_replaced_long_before_its_timeout(self) -> None:
        self.start_behind_firewall().forget()
        self.node.kill()
        with self.assert_duration(at_most_s=15):
            self.node.start()

    def test_a_second_node_of_the_same_name_is_refused_with_the_address_of_the_first(self) -> None:
        self.start_grid(has_slave=True)
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        twin = self.grid.add_node("twin").start(wait=False, IceGrid__Node__Name="node1")
        self.assertEqual(twin.wait_end(), 1)
        self.assertRegex(twin.log(), r"node1.*already.*127\.0\.0\.1")
        self.assertEqual((self.admin.getServerPid("a"), self.grid.journal("a")), (pid, ["started"]))

    def test_a_stock_node_is_told_to_use_muster_node(self) -> None:
        self.grid.add("Master").start()
        stock_node = self.grid.add_node("node1")
        stock_node.command = ["icegridnode"]
        stock_node.start(wait=False).wait_log("muster node")
        self.assertEqual(self.admin.getAllNodeNames(), [])


class TlsTest(NodeTest):
    protocol = "ssl"

    def setUp(self) -> None:
        super().setUp()
        self.authority = Authority(self.grid.directory, "ours")
        self.grid.client_properties = self.authority.issue("client")
        self.master = self.grid.add("Master", **self.authority.issue("Master"))

    def check_refused(self, certificate: dict[str, str], reason: str) -> None:
        node = self.grid.add_node("node1", **certificate).start(wait=False)
        node.wait_log(reason)
        self.assertEqual(self.admin.getAllNodeNames(), [])

    def test_a_slave_activates_a_secure_server(self) -> None:
        self.grid.properties["IceGrid.Registry.RequireNodeCertCN"] = "1"
        self.master.start()
        slave = self.grid.add("slave1", **self.authority.issue("slave1")).start()
        self.grid.add_node("node1", **self.authority.issue("node1")).start()
        certificate = self.authority.issue("server")
        os.chmod(certificate["IceSSL.KeyFile"], 0o644)
        self.deploy(server("a", {**certificate, "Hello.Endpoints": "ssl -h 127.0.0.1",
                                 "Ice.Admin.Endpoints": "ssl -h 127.0.0.1"}), server("plain", certificate))
        self.master.kill()
        client = self.grid.client(slave)
        client.stringToProxy("any -s @ a.Hello").ice_ping()
        self.assertRaises(Ice.NoEndpointException, client.stringToProxy("any -s @ plain.Hello").ice_ping)
        self.admin.stopServer("a")
        self.assertEqual(self.grid.journal("a"), ["started", "shutdown", "ended"])

    def test_the_common_name_matters_only_where_it_is_required(self) -> None:
        self.master.start()
        self.grid.add_node("node2", **self.authority.issue("other")).start().stop()
        self.master.stop()
        self.master.start(**{"IceGrid.Registry.RequireNodeCertCN": "1"})
        self.check_refused(self.authority.issue("impostor"), "RequireNodeCertCN")

    def test_refusal_of_a_node_without_a_common_name_cites_require_node_cert_cn(self) -> None:
        self.master.start(**{"IceGrid.Registry.RequireNodeCertCN": "1"})
        node = self.grid.add_node("node1", **self.authority.issue("")).start(wait=False)
        node.wait_log("certificate has no CN")
        self.assertIn("RequireNodeCertCN", node.log())
        self.assertNotIn("RequireReplicaCertCN", node.log())

    def test_a_node_needs_a_certificate_though_clients_do_not(self) -> None:
        self.master.start(**{"IceSSL.VerifyPeer": "1"})
        self.check_refused(self.authority.trust(), "certificate")

    def test_a_node_rejects_a_replica_with_a_certificate_of_an_untrusted_authority(self) -> None:
        self.master.start()
        other_authority = Authority(self.grid.directory, "theirs")
        self.check_refused({**self.authority.issue("node1"), **other_authority.trust()}, "certificate")


if __name__ == "__main__":
    unittest.main()
