"""Muster makes the same calls to observers as the stock registry (ZeroC's icegridregistry). The calls arrive in order,
even under load. Muster drops observers that fail.
"""

import contextlib
import unittest
from typing import Any

import Ice
from support.descriptors import GATE, application, group, server
from support.grid import Replica, wait_until
from support.ice_client import IceGrid, communicator
from support.node_test import NodeTest, State
from support.nodes import NodeGrid
from support.observers import Observers, admin_of, observe, open_session
from test_glacier2 import ADMIN_SESSIONS, Glacier2, Router

# These fields differ from run to run, so the test compares only whether they are set.
VARYING_FIELDS = {"uuid", "createTime", "updateTime", "pid", "dataDir"}


def comparable(value: Any) -> Any:
    if isinstance(value, (list, tuple)):
        return [comparable(item) for item in value]
    if isinstance(value, Ice.ObjectPrx):
        return Ice.identityToString(value.ice_getIdentity())
    if isinstance(value, Ice.EnumBase) or not hasattr(value, "__dict__"):
        return str(value)
    return {name: bool(field) if name in VARYING_FIELDS else comparable(field) for name, field in vars(value).items()}


def proxy(grid: NodeGrid, name: str, port: int = 1) -> Ice.ObjectPrx:
    return grid.client().stringToProxy(f"{name}:tcp -h 127.0.0.1 -p {port}")


def server_states(observers: Observers) -> list[State]:
    return [call[2].state for call in observers.calls["Node"] if call[0] == "updateServer"]


class LikeStockTest(unittest.TestCase):
    maxDiff = None

    def change_objects_and_adapters(self, grid: NodeGrid) -> None:
        admin, registry = grid.admin(), grid.client().getDefaultLocator().getRegistry()
        for name in ("kept", "brief"):
            admin.addObjectWithType(proxy(grid, name), "::T")
            registry.setReplicatedAdapterDirectProxy(name, f"{name}-group", proxy(grid, "dummy"))
        admin.updateObject(proxy(grid, "brief", port=2))
        admin.removeObject(Ice.Identity("brief"))
        admin.removeAdapter("brief-group")
        registry.setAdapterDirectProxy("brief", proxy(grid, "dummy", port=2))
        registry.setAdapterDirectProxy("brief", None)

    def change_applications(self, session: IceGrid.AdminSessionPrx) -> None:
        session.startUpdate()  # takes the update lock; without it, the stock registry records no user for a sync
        admin = admin_of(session)
        gated_server = server("a", {"Test.StartGate": GATE})  # its start pauses until `open_gate` is called
        admin.addApplication(application(node1=[gated_server, server("b")]))
        descriptor = application(groups=[group()], node1=[server("b", {"Volume": "11"}), server("c"), gated_server])
        descriptor.variables = {"port": "1"}
        admin.syncApplication(descriptor)
        admin.updateApplication(IceGrid.ApplicationUpdateDescriptor(name="app", removeVariables=["port"]))
        admin.addApplication(application("brief"))
        admin.removeApplication("brief")

    def start_server(self, grid: NodeGrid, observers: Observers) -> None:
        grid.admin().enableServer("b", False)
        grid.admin().startServerAsync("a")
        observers.wait("Node", "updateServer", count=2)
        grid.open_gate("a")
        observers.wait("Node", "updateServer", count=3)

    def record_calls(self, is_stock: bool) -> dict[str, Any]:
        with NodeGrid(is_stock) as grid:
            master = grid.add("Master").start()
            early_observers = observe(open_session(grid.client(), master))
            self.change_objects_and_adapters(grid)
            node = grid.add_node("node1").start()
            early_observers.wait("Node", "nodeUp")
            self.change_applications(open_session(grid.client(), master))
            self.start_server(grid, early_observers)
            late_observers = observe(open_session(grid.client(), master))
            # Sort the servers of node1 in the first call, nodeInit, so that their order does not affect the comparison.
            late_observers.calls["Node"][0][1][0].servers.sort(key=lambda info: info.id)
            grid.admin().stopServer("a")
            early_observers.wait("Node", "updateServer", count=5)
            node.stop()
            early_observers.wait("Node", "nodeDown")
            grid.add("slave1").start().stop()
            early_observers.wait("Registry", "registryDown")
            early_observers.wait("Adapter", "adapterRemoved")
            early_observers.wait("Application", "applicationRemoved")
            early_observers.wait("Object", "objectRemoved", count=3)
            calls = {kind: comparable(recorded) for kind, recorded in early_observers.calls.items()}
            # The object observer's calls after the fifth concern the registry's own objects. Their order varies, and
            # the stock registry also reports unchanged objects. So sort these calls and drop the duplicates.
            calls["Object"][5:] = sorted({str(call) for call in calls["Object"][5:]})
            return calls | {f"late {kind}": comparable(recorded[0]) for kind, recorded in late_observers.calls.items()}

    def test_observers_get_the_calls_that_the_stock_registry_makes(self) -> None:
        stock, ours = self.record_calls(is_stock=True), self.record_calls(is_stock=False)
        for kind, expected in stock.items():
            with self.subTest(kind):
                self.assertEqual(ours[kind], expected)


class ObserverTest(NodeTest):
    def new_session(self, replica: Replica, user: str = "test") -> IceGrid.AdminSessionPrx:
        return open_session(self.grid.client(), replica, user)

    def add_object(self, name: str) -> None:
        self.admin.addObjectWithType(proxy(self.grid, name), "::T")

    def wait_observers(self, replica: Replica, count: int) -> None:
        wait_until(lambda: replica.metrics()["muster_observers"] == count, f"{replica.name} has {count} observers")

    def test_changes_that_share_a_commit_arrive_once_and_in_order_after_the_initial_state(self) -> None:
        replicas = [self.grid.add(name).start() for name in ("Master", "slave1")]
        self.add_object("counter")
        observer_sets = []
        for port in range(2, 601):
            self.admin.updateObjectAsync(proxy(self.grid, "counter", port))
            if port % 100 == 2:
                observer_sets.append(observe(self.new_session(replicas[len(observer_sets) % 2])))
        self.admin.removeObject(Ice.Identity("counter"))
        for observers in observer_sets:
            observers.wait("Object", "objectRemoved")
            init_call, *changes, _ = observers.calls["Object"]
            infos = [*init_call[1], *(call[1] for call in changes)]
            ports = [info.proxy.ice_getEndpoints()[0].getInfo().port for info in infos if info.type == "::T"]
            self.assertEqual(ports, list(range(ports[0], 601)))

    def test_an_observer_that_falls_behind_is_dropped_and_delays_no_other(self) -> None:
        master = self.grid.add("Master", Muster__Registry__ObserverQueueMax=5).start()
        session = self.new_session(master, "sloth")
        slow, fast = observe(session), observe(self.new_session(master))
        slow.answer = Ice.Future()  # calls of these observers return only when this future completes
        self.addCleanup(slow.answer.set_result, None)
        for count in range(1, 11):
            self.add_object(f"o{count}")
            fast.wait("Object", "objectAdded", count)
        master.wait_log("event=observer_dropped topic=objects user=sloth")
        self.assertIn("ObserverQueueMax", master.log())
        # Each of the two sessions had five observers. Only the slow object observer has been dropped.
        self.assertEqual([master.metrics()[f"muster_observers{suffix}"] for suffix in ("", "_dropped_total")], [9, 1])
        (objects,) = observe(session).wait("Object", "objectInit")
        self.assertEqual([info.type for info in objects].count("::T"), 10)

    def test_a_silent_observer_and_a_missing_one_are_dropped(self) -> None:
        master = self.grid.add("Master", Muster__Registry__ObserverTimeout=2000).start()
        silent = observe(self.new_session(master))
        silent.answer = Ice.Future()
        self.addCleanup(silent.answer.set_result, None)
        self.add_object("o")
        self.new_session(master).setObserversByIdentity(Ice.Identity("missing"), *[Ice.Identity()] * 4)
        master.wait_log("ObjectNotExistException")
        master.wait_log("InvocationTimeoutException")
        self.wait_observers(master, 4)
        self.admin.addApplication(application())
        silent.wait("Application", "applicationAdded")
        self.assertEqual(master.stop(), 0)

    def test_observers_are_replaced_and_end_with_their_session(self) -> None:
        master = self.grid.add("Master").start()
        session = self.new_session(master)
        old_observers = observe(session)
        client = self.enterContext(communicator(self.grid.locator, A__AdapterId="A", A__Endpoints="tcp -h 127.0.0.1"))
        new_observers = Observers(client.createObjectAdapter("A"))
        # The fifth proxy is the object observer.
        session.setObservers(None, None, None, None, new_observers.proxies[4].ice_encodingVersion(Ice.Encoding_1_0))
        self.add_object("o")
        new_observers.wait("Object", "objectAdded")
        self.assertEqual(len(old_observers.calls["Object"]), 1)
        self.wait_observers(master, 1)
        session.ice_getConnection().close(Ice.ConnectionClose.Forcefully)
        self.wait_observers(master, 0)

    def test_the_initial_objects_and_adapters_arrive_whole_and_sorted_in_both_encodings(self) -> None:
        master = self.grid.add("Master").start()
        registry = self.grid.client().getDefaultLocator().getRegistry()
        names = sorted(f"o{number}" for number in range(300))  # Ice encodes a size above 254 differently
        proxies = [proxy(self.grid, name, port) for port, name in enumerate(names, 1)]
        for name, each in zip(names, proxies):
            self.admin.addObjectWithType(each, "::T")
            registry.setReplicatedAdapterDirectProxy(name, f"{name}-group", each)
        client = self.enterContext(communicator(self.grid.locator, A__Endpoints="tcp -h 127.0.0.1"))
        adapter = client.createObjectAdapter("A")
        for encoding in (Ice.Encoding_1_0, Ice.Encoding_1_1):
            observers = Observers(adapter)
            self.new_session(master).setObservers(*(each.ice_encodingVersion(encoding) for each in observers.proxies))
            expected = [str(each.ice_encodingVersion(encoding)) for each in proxies]
            (objects,) = observers.wait("Object", "objectInit")
            self.assertEqual([str(info.proxy) for info in objects if info.type == "::T"], expected)
            (adapters,) = observers.wait("Adapter", "adapterInit")
            self.assertEqual([(info.id, str(info.proxy), info.replicaGroupId) for info in adapters],
                             [(name, text, f"{name}-group") for name, text in zip(names, expected)])

    def test_observers_are_called_through_glacier2(self) -> None:
        master = self.grid.add("Master", **ADMIN_SESSIONS).start()
        router_process = self.enterContext(Router(self.grid, "AdminSessionManager"))
        with communicator(Ice__Default__Router=router_process.proxy) as client:
            router = Glacier2.RouterPrx.uncheckedCast(client.getDefaultRouter())
            session = IceGrid.AdminSessionPrx.uncheckedCast(router.createSession("alice", "any"))
            observers = Observers(client.createObjectAdapterWithRouter("", router), router.getCategoryForClient())
            session.setObservers(*observers.proxies)
            observers.wait_initial_states()
            self.add_object("o")
            observers.wait("Object", "objectAdded")
            router.destroySession()
            self.wait_observers(master, 0)

    def test_a_slave_reports_a_lost_master_then_a_lost_node_and_then_the_return_of_the_master(self) -> None:
        self.start_grid(has_slave=True)
        observers = observe(self.new_session(self.slave))
        self.master.kill()
        self.assertEqual(observers.wait("Registry", "registryDown"), ("Master",))
        self.node.kill()
        self.assertEqual(observers.wait("Node", "nodeDown"), ("node1",))
        self.master.start()
        self.assertEqual(observers.wait("Registry", "registryUp")[0].name, "Master")
        self.add_object("o")
        wait_until(lambda: "::T" in str(observers.calls["Object"]), "the slave reports changes again")

    def test_a_removed_server_is_reported_as_destroyed_only_when_its_process_has_ended(self) -> None:
        self.start_grid()
        self.deploy(server("a", {"Test.StopGate": GATE}))
        self.admin.startServer("a")
        observers = observe(self.new_session(self.master))
        self.admin.removeApplicationAsync("app")
        self.assertNotEqual(observers.wait("Node", "updateServer")[1].pid, 0)
        self.assertNotIn(State.Destroyed, server_states(observers))
        self.grid.open_gate("a")
        wait_until(lambda: server_states(observers)[-1] == State.Destroyed, "the server is destroyed")

    def test_a_removed_inactive_server_is_reported_as_destroying_and_then_as_destroyed(self) -> None:
        self.start_grid()
        self.deploy(server("a"))
        observers = observe(self.new_session(self.master))
        self.admin.removeApplication("app")
        self.node.stop()
        observers.wait("Node", "nodeDown")
        self.assertEqual(server_states(observers), [State.Destroying, State.Destroyed])

    def test_reports_that_reach_a_replica_together_are_not_merged(self) -> None:
        self.start_grid(has_slave=True)
        self.deploy(server("a"))
        observers = observe(self.new_session(self.slave))
        enabled_states = [False, True] * 20
        self.slave.suspend()
        for is_enabled in enabled_states:
            self.admin.enableServer("a", is_enabled)
        self.slave.resume()
        observers.wait("Node", "updateServer", len(enabled_states))
        self.assertEqual([call[2].enabled for call in observers.calls["Node"][1:]], enabled_states)

    def test_the_graphical_tool_can_log_in_show_a_node_and_start_a_server_on_each_replica(self) -> None:
        self.start_grid(has_slave=True)
        self.deploy(server("Master"), server("slave1"))
        for replica in (self.master, self.slave):
            registry = IceGrid.LocatorPrx.checkedCast(self.locator(replica)).getLocalRegistry()
            self.assertGreater(registry.getACMTimeout(), 0)
            session = self.new_session(replica)
            admin = admin_of(session)
            self.assertEqual(session.getReplicaName(), replica.name)
            self.assertEqual(admin.ice_getIdentity().category, self.grid.instance, "the tool's name for the grid")
            self.assertTrue(session.getAdminCallbackTemplate().ice_getEndpoints())
            observers = observe(session)
            (registries,) = observers.wait("Registry", "registryInit")
            self.assertEqual([info.name for info in registries], ["Master", "slave1"])
            self.assertEqual(observers.wait("Application", "applicationInit")[1][0].descriptor.name, "app")
            self.assertEqual(observers.wait("Node", "nodeInit")[0][0].info, admin.getNodeInfo("node1"))
            self.assertGreaterEqual(admin.getNodeLoad("node1").avg1, 0)
            admin.startServer(replica.name)
            expected = IceGrid.ServerDynamicInfo(replica.name, State.Active, admin.getServerPid(replica.name), True)
            wait_until(lambda: observers.calls["Node"][-1] == ("updateServer", "node1", expected), "the server runs")
            # Build the proxy of the server's admin object by hand, as the graphical tool (IceGrid GUI) does.
            server_admin = admin.ice_identity(Ice.Identity(replica.name, admin.getServerAdminCategory()))
            properties = Ice.PropertiesAdminPrx.uncheckedCast(server_admin, "Properties").getPropertiesForPrefix("")
            self.assertEqual(properties["Ice.ProgramName"], replica.name)
            # The tool shows an error for any exception except the two that are suppressed below.
            for admin_object in filter(None, [admin.getNodeAdmin("node1"),
                                              *map(admin.getRegistryAdmin, ("Master", "slave1"))]):
                with contextlib.suppress(Ice.ObjectNotExistException, Ice.FacetNotExistException):
                    admin_object.ice_fixed(session.ice_getConnection()).ice_facet("Metrics").ice_ping()

    def test_start_update_returns_the_last_serial_that_application_observers_got(self) -> None:
        # IceGrid GUI calls startUpdate, and then waits until its observer has received the returned serial number.
        session = self.new_session(self.grid.add("Master").start())
        self.admin.addApplication(application("first"))
        observers = observe(session)
        serial, _ = observers.wait("Application", "applicationInit")
        self.add_object("o")
        self.admin.addApplication(application("second"))
        self.assertEqual(observers.wait("Application", "applicationAdded")[0], serial + 1)
        self.assertEqual(session.startUpdate(), serial + 1)


if __name__ == "__main__":
    unittest.main()
