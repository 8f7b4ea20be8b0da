"""Moving from Debian's IceGrid to Muster one machine at a time, as docs/guide/from-icegrid.md describes it."""

import contextlib
import re
import sys
import time
import unittest
from collections.abc import Iterator

import Ice
from support import objects
from support.descriptors import GATE, adapter, application, group, server, well_known
from support.grid import WAIT_MAX_S, Replica, wait_until
from support.ice_client import IceGrid
from support.move import LOCATOR_PROPERTY, PASSWORD_PROPERTY, Call, Callers, MovingGrid
from support.node_test import NodeTest, State
from support.nodes import Node

# A lookup of "all" returns every member, and one of "turns" returns the next member.
GROUPS = ("all", "turns")
SWITCH_OFF = "all nodes have moved, so stop IceGrid"


def shop(*others: IceGrid.ServerDescriptor) -> IceGrid.ApplicationDescriptor:
    """Each of two nodes has a member of both groups and a single server. The other servers are on `node1`."""
    def servers_of(node: str) -> list[IceGrid.ServerDescriptor]:
        adapters = [adapter(replicaGroupId="all"), adapter("Turns", replicaGroupId="turns")]
        return [server(f"member-{node}", adapters=adapters, activation="always"),
                server(f"single-{node}", activation="always")]

    return application(groups=[group(id="all"), group(IceGrid.RoundRobinLoadBalancingPolicy("1"), id="turns")],
                       node1=[*servers_of("node1"), *others], node2=servers_of("node2"))


class MoveTest(NodeTest):
    def setUp(self) -> None:
        self.grid = self.enterContext(MovingGrid())
        self.addCleanup(self._keep_logs)

    def start_icegrid(self, *others: IceGrid.ServerDescriptor, has_slave: bool = False,
                      collocated: str | None = None) -> None:
        self.grid.start_icegrid(shop(*others), has_slave, collocated)
        self.stock, self.master = self.grid.stock_master, self.grid.master
        self.node1, self.node2 = self.grid.nodes
        for node in self.grid.nodes:
            self.wait_servers(node, self.stock)
        # A server that is still starting would fail when the stock master stops.
        for other in others:
            if other.activation == "always":
                self.wait_state(other.id, State.Active, self.stock)

    def begin_move(self, *others: IceGrid.ServerDescriptor, **overrides: str) -> None:
        """Steps 1 to 3, in a grid without a slave."""
        self.start_icegrid(*others)
        self.grid.import_data()
        self.grid.give_stock_master_another_port()
        self.grid.start_master(**overrides)

    def move(self, node: Node) -> None:
        self.grid.move(node)
        self.wait_servers(node, self.master)

    def wait_servers(self, node: Node, replica: Replica) -> None:
        for name in (f"member-{node.name}", f"single-{node.name}"):
            self.wait_state(name, State.Active, replica)

    def wait_status(self, text: str, replica: Replica | None = None) -> str:
        def status_with_text() -> str:
            status = self.grid.status(replica)
            self.assertIn(text, status)
            return status
        return wait_until(status_with_text, "the status has the text")

    def wait_remaining(self, *nodes: str) -> None:
        """Waits until the status names exactly these nodes as IceGrid's."""
        def has_these_nodes() -> bool:
            status = self.grid.status()
            self.assertEqual(re.findall(r"'(node\d)'", status.partition("have not moved")[2]), list(nodes), status)
            self.assertNotIn(SWITCH_OFF, status)
            return True
        wait_until(has_these_nodes, f"{nodes} remain")


class CalledMoveTest(MoveTest):
    def setUp(self) -> None:
        super().setUp()
        self.steps: list[tuple[float, str]] = []
        self.restarts: list[tuple[str, float, float]] = []

    @contextlib.contextmanager
    def step(self, name: str, restarted: Node | None = None) -> Iterator[None]:
        """The single server of the `restarted` node may be away during the block. All clients call after it."""
        began_at = time.monotonic()
        self.steps.append((began_at, name))
        yield
        if restarted:
            self.restarts.append((f"single-{restarted.name}.Hello", began_at, time.monotonic()))
        self.callers.wait_calls()

    def is_during_own_restart(self, call: Call) -> bool:
        return any(call.target == target and call.began_at <= ended_at and call.ended_at >= began_at
                   for target, began_at, ended_at in self.restarts)

    def describe(self, call: Call) -> str:
        began_at, step = max(step for step in self.steps if step[0] <= call.ended_at)
        return (f"{call.ended_at - began_at:.3f} s into '{step}', the {call.client} client of {call.target} "
                f"after {call.ended_at - call.began_at:.3f} s: {call.failure}")

    def assert_no_other_call_has_failed(self) -> None:
        failed = [call for call in self.callers.calls() if call.failure]
        unexpected = [self.describe(call) for call in failed if not self.is_during_own_restart(call)]
        self.assertFalse(len(unexpected), "\n".join(unexpected[:30]))


class GuideTest(CalledMoveTest):
    def follow_guide(self) -> None:
        grid = self.grid
        with self.step("import"):
            grid.import_data()
        with self.step("restart the stock master"):
            grid.give_stock_master_another_port()
        with self.step("start the master"):
            grid.start_master()
        with self.step("replace the slave"):
            grid.replace_slave()
        self.wait_remaining("node1", "node2")
        with self.step("move node1", restarted=self.node1):
            self.move(self.node1)
        self.wait_remaining("node2")
        with self.step("move node1 back", restarted=self.node1):
            grid.move_back(self.node1)
            self.wait_servers(self.node1, self.stock)
        self.wait_remaining("node1", "node2")
        with self.step("move node1 again", restarted=self.node1):
            self.move(self.node1)
        self.wait_remaining("node2")
        with self.step("move node2", restarted=self.node2):
            self.move(self.node2)
        self.wait_status(SWITCH_OFF)
        with self.step("stop IceGrid"):
            self.stock.stop()
        for replica in (grid.master, grid.slave):
            with self.step(f"restart {replica.name}"):
                self.assertEqual(replica.stop(), 0)
                replica.start()
        for replica in (grid.master, grid.slave):
            self.wait_status("No problems", replica)

    def test_no_call_to_a_group_fails_and_a_single_server_is_away_only_for_its_own_restart(self) -> None:
        self.start_icegrid(has_slave=True)
        self.callers = Callers(self.grid.locator, [*GROUPS, "single-node1.Hello", "single-node2.Hello"])
        self.steps.append((time.monotonic(), "start the clients"))
        with self.callers:
            self.callers.wait_calls()
            self.follow_guide()
        calls = self.callers.calls()
        failed = [call for call in calls if call.failure]
        for kind, is_group in (("groups", True), ("single servers", False)):
            made, lost = (sum((call.target in GROUPS) == is_group for call in some) for some in (calls, failed))
            print(f"{lost} of {made} calls to {kind} have failed", file=sys.stderr)
        self.assert_no_other_call_has_failed()
        # A server has started once in IceGrid, and once for each move of its node.
        for name, starts in (("member-node1", 4), ("single-node1", 4), ("member-node2", 2), ("single-node2", 2)):
            self.assertEqual(self.grid.journal(name).count("started"), starts, name)
        self.grid.admin(self.master).syncApplication(shop(server("added")))
        self.assertEqual(self.ask("added.Hello", self.master), "added")


class BothGridsTest(MoveTest):
    def test_a_group_has_its_members_from_both_grids(self) -> None:
        self.begin_move()
        self.move(self.node1)
        locator = self.locator(self.master)
        members = [str(endpoint) for node in ("node1", "node2")
                   for endpoint in locator.findAdapterById(f"member-{node}.Hello").ice_getEndpoints()]
        self.assertEqual(len(set(members)), 2)
        self.assertCountEqual(map(str, locator.findAdapterById("all").ice_getEndpoints()), members)
        self.assertCountEqual([self.ask("turns", self.master) for _ in range(6)], ["member-node1", "member-node2"] * 3)

    def test_servers_of_a_stock_node_start_on_demand_and_restart_through_muster(self) -> None:
        self.begin_move(server("lazy", adapters=[adapter(objects=[well_known("hello")])]))
        stock_admin = self.grid.admin(self.stock)
        self.assertEqual(self.grid.journal("lazy"), [])
        self.grid.client(self.master).stringToProxy("hello").ice_ping()
        self.wait_state("lazy", State.Active, self.stock)
        stock_admin.stopServer("lazy")
        # A node sends a signal only to a server whose `Ice::Process` object it does not know.
        self.assertEqual(self.grid.journal("lazy"), ["started", "shutdown", "ended"])
        stock_admin.startServer("lazy")
        self.assertEqual(self.ask("lazy.Hello", self.master), "lazy")
        self.assertEqual(self.grid.journal("lazy").count("started"), 2)

    def test_a_restarted_stock_node_finds_its_master_through_muster(self) -> None:
        self.begin_move()
        self.node1.stop()
        self.node1.wait_down(self.stock)
        self.node1.start(wait=False).wait_up(self.stock)
        self.wait_servers(self.node1, self.stock)
        self.assertEqual(self.ask("single-node1.Hello", self.master), "single-node1")
        self.wait_remaining("node1", "node2")

    def test_a_silent_icegrid_delays_only_the_requests_that_need_it(self) -> None:
        self.begin_move()
        self.move(self.node1)
        locator = self.locator(self.master)
        moved = locator.findAdapterById("member-node1.Hello").ice_getEndpoints()
        self.stock.suspend()
        unmoved = locator.findAdapterByIdAsync("single-node2.Hello")
        self.assertEqual(self.ask("single-node1.Hello", self.master), "single-node1")
        self.assertFalse(unmoved.done())
        with self.assert_duration():
            self.assertEqual(locator.findAdapterById("all").ice_getEndpoints(), moved)
        self.assertEqual({self.ask("turns", self.master) for _ in range(2)}, {"member-node1"})
        self.assertIsNone(unmoved.result(WAIT_MAX_S))
        self.wait_status("IceGrid does not answer")
        self.stock.resume()
        wait_until(lambda: self.ask("single-node2.Hello", self.master), "IceGrid is asked again")
        wait_until(lambda: "does not answer" not in self.grid.status(), "the status is as before")
        self.wait_remaining("node2")

    def test_running_servers_of_stock_nodes_do_not_vanish_with_the_stock_master(self) -> None:
        self.begin_move()
        self.assertEqual(self.ask("single-node2.Hello", self.master), "single-node2")
        self.stock.kill()
        self.assertEqual(self.ask("single-node2.Hello", self.master), "single-node2")

    def test_a_member_that_has_stopped_with_the_stock_master_does_not_take_the_turn_of_a_moved_one(self) -> None:
        self.begin_move()
        self.move(self.node1)
        locator = self.locator(self.master)
        moved = locator.findAdapterById("member-node1.Turns").ice_getEndpoints()
        self.assertEqual({self.ask("turns", self.master) for _ in range(2)}, {"member-node1", "member-node2"})
        members = locator.findAdapterById("all").ice_getEndpoints()
        self.node2.stop()
        self.stock.kill()
        self.assertEqual([locator.findAdapterById("turns").ice_getEndpoints() for _ in range(2)], [moved, moved])
        # The replica cannot know that the member has stopped, so it stays where it displaces none.
        self.assertCountEqual(map(str, locator.findAdapterById("all").ice_getEndpoints()), map(str, members))


class RefusalTest(MoveTest):
    def test_changes_of_applications_are_refused_with_the_reason(self) -> None:
        self.begin_move()
        admin = self.grid.admin(self.master)
        update = IceGrid.ApplicationUpdateDescriptor(name="app", variables={"changed": "yes"})
        for name, change in (("add", lambda: admin.addApplication(application("other"))),
                             ("sync", lambda: admin.syncApplication(shop(server("added")))),
                             ("update", lambda: admin.updateApplication(update)),
                             ("remove", lambda: admin.removeApplication("app"))):
            with self.subTest(name):
                with self.assertRaises(IceGrid.DeploymentException) as raised:
                    change()
                self.assertIn("during the migration from IceGrid", raised.exception.reason)
        self.assertEqual(admin.getAllApplicationNames(), ["app"])
        self.assertEqual(admin.getApplicationInfo("app").revision, 1)

    def test_a_server_of_a_stock_node_is_neither_administered_nor_started_for_a_session_until_it_moves(self) -> None:
        self.begin_move(server("own", activation="session", adapters=[adapter(allocatables=[well_known("seat")])]))
        admin = self.grid.admin(self.master)
        for name, command in (("start", admin.startServer), ("stop", admin.stopServer),
                              ("disable", lambda target: admin.enableServer(target, False))):
            with self.subTest(name):
                with self.assertRaises(IceGrid.NodeUnreachableException) as raised:
                    command("single-node1")
                self.assertIn("has not moved from IceGrid", raised.exception.reason)
        registry = IceGrid.LocatorPrx.uncheckedCast(self.locator(self.master)).getLocalRegistry()
        session = registry.createSession("user", "any")
        with self.assertRaises(IceGrid.AllocationException) as raised:
            session.allocateObjectById(Ice.Identity("seat"))
        self.assertIn("'node1' has been migrated from IceGrid", raised.exception.reason)
        self.move(self.node1)
        registry.createSession("user", "any").allocateObjectById(Ice.Identity("seat")).ice_ping()


class StatusTest(MoveTest):
    def test_a_wrong_password_shows_and_does_not_stop_lookups(self) -> None:
        self.begin_move(**{PASSWORD_PROPERTY: "mistyped"})
        self.assertNotIn("mistyped", self.wait_status(PASSWORD_PROPERTY))
        self.assertEqual(self.ask("single-node1.Hello", self.master), "single-node1")

    def test_a_property_that_leads_to_muster_itself_shows_and_causes_no_loop(self) -> None:
        self.begin_move()
        self.master.stop()
        self.grid.start_master(**{LOCATOR_PROPERTY: self.grid.locator})
        self.assertIsNone(self.locator(self.master).findAdapterById("single-node1.Hello"))
        self.wait_status(f"{LOCATOR_PROPERTY} leads to Muster")

    def test_an_application_that_has_changed_in_icegrid_shows(self) -> None:
        self.begin_move()
        self.grid.admin(self.stock).syncApplication(shop(server("added")))
        self.wait_status("application 'app' differs between IceGrid and Muster")


class ImportTest(MoveTest):
    def proxy(self, name: str, port: int) -> Ice.ObjectPrx:
        """Nothing calls this proxy. Its port tells one registration from another."""
        return self.grid.client(self.master).stringToProxy(f"{name}:tcp -h 127.0.0.1 -p {port}")

    def register(self, replica: Replica, name: str, port: int | None) -> None:
        """Registers a dynamic adapter, or removes it if the port is None."""
        self.locator(replica).getRegistry().setAdapterDirectProxy(name, port and self.proxy("dummy", port))

    def adapters(self, *names: str) -> dict[str, int]:
        """The port of each of these adapters that Muster knows."""
        known = set(names) & set(self.grid.admin(self.master).getAllAdapterIds())
        return {name: port_of(self.locator(self.master).findAdapterById(name)) for name in known}

    def objects(self) -> dict[str, int]:
        infos = self.grid.admin(self.master).getObjectInfosByType(objects.TYPE)
        return {info.proxy.ice_getIdentity().name: port_of(info.proxy) for info in infos}

    def wait_icegrid_read(self) -> None:
        """The second marker arrives only when the read that has found the first one is over."""
        for marker in ("marker1", "marker2"):
            self.register(self.stock, marker, 1)
            wait_until(lambda: self.adapters(marker), f"Muster has {marker}")

    def test_disabled_servers_stay_disabled_and_running_manual_servers_are_named(self) -> None:
        self.start_icegrid(server("before", activation="always"), server("after", activation="always"),
                           server("busy", activation="manual"), server("idle", activation="manual"))

        def disable(name: str) -> None:
            self.wait_state(name, State.Active, self.stock)
            self.grid.admin(self.stock).enableServer(name, False)
            self.grid.admin(self.stock).stopServer(name)

        disable("before")
        self.grid.admin(self.stock).startServer("busy")
        warnings = self.grid.import_data()
        self.assertRegex(warnings, r"(?m)are disabled.*: before$")
        self.assertRegex(warnings, r"(?m)manual activation are running.*: busy$")
        self.grid.give_stock_master_another_port()
        self.grid.start_master()
        disable("after")
        self.wait_icegrid_read()
        self.move(self.node1)
        admin = self.grid.admin(self.master)
        admin.startServer("busy")
        for name in ("before", "after"):
            self.assertFalse(admin.isServerEnabled(name), name)
            self.assertEqual(self.grid.journal(name).count("started"), 1, name)
        admin.enableServer("before", True)
        self.wait_state("before", State.Active, self.master)

    def test_always_servers_do_not_arrive_disabled_when_their_stock_node_is_slow_to_stop(self) -> None:
        self.begin_move(server("slow", {"Test.StopGate": GATE}, activation="always"))
        self.node1.process.terminate()
        # A stopping stock node tries to start an `always` server that has ended. That fails, so it disables the server.
        stock_admin = self.grid.admin(self.stock)
        wait_until(lambda: not stock_admin.isServerEnabled("single-node1"), "IceGrid has disabled the server")
        self.wait_icegrid_read()
        self.grid.open_gate("slow")
        self.grid.move(self.node1)
        for name in ("member-node1", "single-node1"):
            self.assertTrue(self.grid.admin(self.master).isServerEnabled(name), f"{name} is disabled")
        self.wait_servers(self.node1, self.master)

    def test_what_registers_in_icegrid_after_the_import_is_not_lost(self) -> None:
        self.start_icegrid()
        admin = self.grid.admin(self.stock)
        for name in ("kept", "changed", "removed"):
            self.register(self.stock, name, 1)
            admin.addObjectWithType(self.proxy(name, 1), objects.TYPE)
        self.grid.import_data()
        for name, port in (("changed", 2), ("removed", None), ("added", 2)):
            self.register(self.stock, name, port)
        admin.updateObject(self.proxy("changed", 2))
        admin.removeObject(Ice.Identity("removed"))
        admin.addObjectWithType(self.proxy("added", 2), objects.TYPE)
        self.grid.give_stock_master_another_port()
        self.grid.start_master()
        self.wait_icegrid_read()
        self.stock.stop()
        expected = {"kept": 1, "changed": 2, "added": 2}
        self.assertEqual(self.adapters(*expected, "removed"), expected)
        self.assertEqual(self.objects(), expected)

    def test_a_later_registration_at_muster_is_not_undone(self) -> None:
        self.start_icegrid()
        admin = self.grid.admin(self.stock)
        for name in ("changed", "restored", "removed"):
            self.register(self.stock, name, 1)
        admin.addObjectWithType(self.proxy("changed", 1), objects.TYPE)
        self.grid.import_data()
        for name in ("changed", "restored", "removed", "added"):
            self.register(self.stock, name, 2)
        admin.updateObject(self.proxy("changed", 2))
        self.grid.give_stock_master_another_port()
        # Muster must read these changes only after its own.
        self.grid.start_master(**{PASSWORD_PROPERTY: "mistyped"})  # it takes clients only once it has reached IceGrid
        self.master.stop()
        self.stock.suspend()
        self.grid.start_master()
        for name, port in (("changed", 3), ("restored", 1), ("removed", None), ("added", 3)):
            self.register(self.master, name, port)
        self.grid.admin(self.master).updateObject(self.proxy("changed", 3))
        self.stock.resume()
        self.wait_icegrid_read()
        expected = {"changed": 3, "restored": 1, "added": 3}
        self.assertEqual(self.adapters(*expected, "removed"), expected)
        self.assertEqual(self.objects(), {"changed": 3})


def port_of(proxy: Ice.ObjectPrx) -> int:
    return proxy.ice_getEndpoints()[0].getInfo().port


if __name__ == "__main__":
    unittest.main()
