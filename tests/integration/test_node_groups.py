"""Replica groups of deployed servers, IceGrid::Query, and how deployed adapters register their endpoints.

The first argument of a load balancing policy is how many members a locate request returns; "0" means all.
"""

import collections
import os
import subprocess
import unittest

import Ice
from support.descriptors import GATE, adapter, application, group, member, server, well_known
from support.grid import WAIT_MAX_S, wait_until
from support.ice_client import IceGrid
from support.node_test import IMMEDIATE_S, NodeTest, State
from support.ports import free_port


class GroupTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid()

    def start_all(self) -> None:
        for name in self.admin.getAllServerIds():
            self.admin.startServer(name)

    def locate_members(self) -> str:
        """Locates the group once. Returns the names of the servers in the answer, in order, as a string like "cba"."""
        proxy = Ice.PropertiesAdminPrx.uncheckedCast(self.locator().findAdapterById("group"))
        endpoints = proxy.ice_getEndpoints() if proxy else []
        return "".join(proxy.ice_endpoints([endpoint]).getProperty("Ice.ProgramName") for endpoint in endpoints)

    def query(self) -> IceGrid.QueryPrx:
        return IceGrid.QueryPrx.uncheckedCast(self.grid.client().stringToProxy(f"{self.grid.instance}/Query"))

    def test_round_robin_starts_all_members_and_returns_them_in_turn(self) -> None:
        self.deploy(*map(member, "abc"), groups=[group(IceGrid.RoundRobinLoadBalancingPolicy("1"))])
        for name in "abc":
            wait_until(lambda: self.locate_members() == name, f"{name} has its turn")
        answers = [self.locate_members() for _ in range(9)]
        self.assertEqual((sorted(answers[:3]), answers), (["a", "b", "c"], answers[:3] * 3))

    def test_clients_that_arrive_together_at_stopped_members_are_spread_and_get_n_replicas_endpoints(self) -> None:
        self.deploy(*map(member, "abc"), groups=[group(IceGrid.RoundRobinLoadBalancingPolicy("2"))])
        calls = [self.locator().findAdapterByIdAsync("group") for _ in range(30)]
        answers = collections.Counter(tuple(map(str, call.result().ice_getEndpoints())) for call in calls)
        self.assertEqual([(len(endpoints), count) for endpoints, count in answers.items()], [(2, 10)] * 3)

    def test_random_returns_every_pair_of_different_members(self) -> None:
        self.deploy(*map(member, "abc"), groups=[group(IceGrid.RandomLoadBalancingPolicy("2"))])
        self.start_all()
        self.assertEqual({self.locate_members() for _ in range(200)}, {"ab", "ac", "ba", "bc", "ca", "cb"})

    def test_ordered_returns_all_running_enabled_members_by_priority(self) -> None:
        members = [member(name, priority=priority, activation="manual") for name, priority in
                   (("a", "10"), ("b", "9"), ("c", "-1"))]
        self.deploy(*members, groups=[group(IceGrid.OrderedLoadBalancingPolicy("0"))])
        self.assertEqual(self.locate_members(), "")
        self.start_all()
        self.assertEqual(self.locate_members(), "cba")
        self.admin.sendSignal("b", "SIGKILL")
        self.wait_state("b", State.Inactive)
        self.assertEqual(self.locate_members(), "ca")
        self.admin.enableServer("c", False)
        self.assertEqual(self.locate_members(), "a")

    def test_adaptive_prefers_the_node_with_the_lower_load_factor(self) -> None:
        while os.getloadavg()[0] < 0.05:
            pass  # This busy loop creates some load: at load zero, the load factors would make no difference.
        self.node.stop()  # The restart makes the node report the new load.
        self.node.start()
        self.grid.add_node("node2").start()
        self.deploy()
        for light, heavy, expected in (("node1", "node2", "a"), ("node2", "node1", "b")):
            descriptor = application(groups=[group(IceGrid.AdaptiveLoadBalancingPolicy("1", "1"))],
                                     node1=[member("a", activation="always")], node2=[member("b", activation="always")])
            descriptor.nodes[light].loadFactor, descriptor.nodes[heavy].loadFactor = "0.001", "1000"
            self.admin.syncApplication(descriptor)
            for name in "ab":
                self.wait_state(name, State.Active)
            self.assertEqual({self.locate_members() for _ in range(20)}, {expected})

    def test_disabled_and_failing_members_are_skipped(self) -> None:
        self.deploy(member("a", priority="1"), member("b", {"Test.ExitCode": "1"}, priority="2"),
                    member("c", priority="3", exe="/no/such/program"), member("d", priority="4"),
                    groups=[group(IceGrid.OrderedLoadBalancingPolicy("1"))])
        self.admin.enableServer("a", False)
        with self.assert_duration():
            self.assertEqual(self.locate_members(), "d")
        self.assertEqual(self.grid.journal("a"), [])

    def test_an_active_member_answers_while_another_is_activated(self) -> None:
        self.deploy(member("a", {"Test.StartGate": GATE}, priority="1"), member("b", priority="2"),
                    groups=[group(IceGrid.OrderedLoadBalancingPolicy("0"))])
        self.admin.startServer("b")
        with self.assert_duration(at_most_s=2 + IMMEDIATE_S):
            self.assertEqual(self.locate_members(), "b")
        with self.assert_duration(at_most_s=2):  # the slow member is not awaited again
            self.assertEqual(self.locate_members(), "b")
        self.grid.open_gate("a")
        self.wait_state("a", State.Active)
        self.assertEqual(self.locate_members(), "ab")

    def test_a_client_of_encoding_1_1_gets_no_member_that_supports_only_1_0(self) -> None:
        self.deploy(member("a", {"Ice.Default.EncodingVersion": "1.0"}), member("b"), groups=[group()])
        self.start_all()
        self.assertEqual(self.locate_members(), "b")
        old_locator = self.locator().ice_encodingVersion(Ice.Encoding_1_0)
        self.assertEqual(len(old_locator.findAdapterById("group").ice_getEndpoints()), 2)

    def test_find_all_replicas_gives_a_proxy_for_each_member(self) -> None:
        self.deploy(*map(member, "ab"), groups=[group(objects=[well_known("hello")])])
        replicas = self.query().findAllReplicas(self.grid.client().stringToProxy("hello"))
        self.assertEqual(sorted(replica.ice_getAdapterId() for replica in replicas), ["a.Hello", "b.Hello"])

    def test_a_node_that_is_down_is_never_chosen_as_least_loaded(self) -> None:
        a, b = (server(name, adapters=[adapter(objects=[well_known(name)])]) for name in "ab")
        self.deploy(b, away=[a])  # Server a is on a node named "away", which never starts.
        for sample in [IceGrid.LoadSample.LoadSample1, IceGrid.LoadSample.LoadSample15] * 10:
            proxy = self.query().findObjectByTypeOnLeastLoadedNode("::Test::Hello", sample)
            self.assertEqual(proxy.ice_getIdentity().name, "b")


class RegistrationTest(NodeTest):
    def register_second_endpoint(self) -> Ice.ObjectPrx:
        """Starts a server, and registers its adapter once more with another endpoint."""
        self.deploy(server("a"))
        self.admin.startServer("a")
        other_proxy = self.grid.client().stringToProxy(f"dummy:tcp -h 127.0.0.1 -p {free_port()}")
        self.locator().getRegistry().setAdapterDirectProxy("a.Hello", other_proxy)
        return other_proxy

    def test_an_active_adapter_keeps_its_registration(self) -> None:
        self.start_grid()
        self.assertRaises(Ice.AdapterAlreadyActiveException, self.register_second_endpoint)
        self.assertEqual(self.ask("a.Hello"), "a")

    def test_a_manually_started_second_copy_does_not_get_the_active_server_killed(self) -> None:
        self.start_grid()
        self.deploy(server("a", adapters=[adapter(), adapter("Other")]))
        self.admin.startServer("a")
        pid = self.admin.getServerPid("a")
        configuration = self.node.server_directory("a") / "config/config"
        second_copy = subprocess.run([self.grid.programs / "test_server", f"--Ice.Config={configuration}"],
                                     capture_output=True, text=True, timeout=WAIT_MAX_S, check=False)
        self.assertIn("ObjectAdapterIdInUseException", second_copy.stderr)
        self.assertEqual(self.admin.getServerState("a"), IceGrid.ServerState.Active)
        self.assertEqual((self.ask("a.Hello"), self.ask("a.Other"), self.admin.getServerPid("a")), ("a", "a", pid))

    def test_allow_endpoints_override_lets_a_second_registration_replace_the_first(self) -> None:
        self.start_grid(IceGrid__Node__AllowEndpointsOverride=1)
        other_proxy = self.register_second_endpoint()
        self.assertEqual(self.locator().findAdapterById("a.Hello").ice_getEndpoints(), other_proxy.ice_getEndpoints())

    def test_deployed_servers_need_no_dynamic_registration(self) -> None:
        self.grid.properties["IceGrid.Registry.DynamicRegistration"] = "0"
        self.start_grid()
        self.deploy(member("a"), groups=[group()])
        self.assertEqual(self.ask("group"), "a")


if __name__ == "__main__":
    unittest.main()
