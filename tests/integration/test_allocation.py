"""Client sessions allocate objects and servers.

`SEAT` and `DESK` are the identities of two allocatable objects. Both have the type `TYPE`.

`LikeStockTest` also passes with IceGrid's own ("stock") daemons. Set MUSTER_TEST_STOCK=1 to run it against them.
"""

import unittest

import Ice
from support.allocation_test import DESK, SEAT, TYPE, AllocationTest, granted, server_with
from support.descriptors import application
from support.grid import wait_until
from support.ice_client import IceGrid
from support.node_test import State
from support.nodes import is_alive

SESSION_SERVER = server_with("a", SEAT, DESK, activation="session", properties={"Owner": "${session.id}"})


def owner_of(proxy: Ice.ObjectPrx) -> str:
    return Ice.PropertiesAdminPrx.uncheckedCast(proxy).getProperty("Owner")


class LikeStockTest(AllocationTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid()
        self.ann, self.bob, self.eve = self.sessions("ann", "bob", "eve")

    def test_invalid_requests_raise_the_right_exceptions(self) -> None:
        self.deploy(server_with("a", SEAT))
        for call in (self.ann.allocateObjectById, self.ann.releaseObject):
            with self.assertRaises(IceGrid.ObjectNotRegisteredException) as raised:
                call(DESK)
            self.assertEqual(raised.exception.id, DESK)
        self.assert_refused(self.ann.allocateObjectByTypeAsync("::No"), "type `::No' registered")
        self.ann.allocateObjectById(SEAT).ice_ping()
        self.assert_refused(self.ann.allocateObjectByIdAsync(SEAT), "already allocated by the session")
        self.assert_refused(self.bob.releaseObjectAsync(SEAT), "can't release object which is not allocated")
        for timeout_ms in (0, 200):
            self.bob.setAllocationTimeout(timeout_ms)
            with self.assert_duration(timeout_ms / 1000), self.assertRaises(IceGrid.AllocationTimeoutException):
                self.bob.allocateObjectByType(TYPE)

    def test_an_object_goes_to_the_next_waiter_after_release_session_end_or_disconnect(self) -> None:
        self.deploy(server_with("a", SEAT))
        self.ann.allocateObjectById(SEAT)
        first, second = self.start_allocating(self.bob, SEAT), self.start_allocating(self.eve, TYPE)
        self.ann.releaseObject(SEAT)
        self.assertEqual(granted(first), SEAT)
        self.bob.destroy()
        self.assertEqual(granted(second), SEAT)
        third = self.start_allocating(self.ann, SEAT)
        self.eve.ice_getConnection().close(Ice.ConnectionClose.Forcefully)
        self.assertEqual(granted(third), SEAT)

    def test_an_allocatable_server_belongs_to_one_session(self) -> None:
        self.deploy(server_with("a", SEAT, DESK, allocatable=True))
        self.ann.allocateObjectById(SEAT)
        eve_request, bob_request = self.start_allocating(self.eve, DESK), self.start_allocating(self.bob, DESK)
        self.sync(server_with("a", SEAT, DESK))  # Ann keeps the server, although it is no longer allocatable.
        self.eve.destroy()
        self.assert_refused(eve_request, "session destroyed")
        self.ann.allocateObjectById(DESK)
        for identity in (DESK, SEAT):
            self.ann.releaseObject(identity)
        self.assertEqual(granted(bob_request), DESK)


class ChangeTest(AllocationTest):
    def test_after_an_update_each_waiting_request_still_waits_or_is_granted_or_fails(self) -> None:
        self.start_grid()
        self.ann, self.bob = self.sessions("ann", "bob")
        self.deploy(server_with("a", SEAT))
        self.ann.allocateObjectById(SEAT)
        by_id, first_by_type, second_by_type = (self.start_allocating(self.bob, target)
                                                for target in (SEAT, TYPE, TYPE))
        self.sync(server_with("a", SEAT, deactivationTimeout="9"), server_with("b", DESK))
        self.assertEqual(granted(first_by_type), DESK)
        self.admin.removeApplication("app")
        self.assertRaises(IceGrid.ObjectNotRegisteredException, granted, by_id)
        self.assert_refused(second_by_type, "registered")

    def test_allocation_by_type_skips_disabled_and_unreachable_servers(self) -> None:
        self.start_grid()
        node2_object = Ice.stringToIdentity("far")
        node1_servers = [server_with("a", SEAT), server_with("b", DESK)]
        self.admin.addApplication(application(node1=node1_servers, node2=[server_with("c", node2_object)]))
        self.admin.enableServer("b", False)
        ann, = self.sessions("ann")
        self.assertEqual(granted(ann.allocateObjectByTypeAsync(TYPE)), SEAT)
        first, second = self.start_allocating(ann, TYPE), self.start_allocating(ann, TYPE)
        self.admin.enableServer("b", True)
        self.assertEqual(granted(first), DESK)
        self.wait_metric("muster_allocations_waiting", 1)
        self.grid.add_node("node2").start()
        self.assertEqual(granted(second), node2_object)
        for name in "abc":
            self.admin.enableServer(name, False)
        self.assert_refused(ann.allocateObjectByTypeAsync(TYPE), "enabled")

    def test_a_silent_client_loses_its_objects(self) -> None:
        self.master = self.grid.add("Master", IceGrid__Registry__SessionTimeout=2, IceGrid__Registry__Trace__Object=2)
        self.master.start()
        self.deploy(server_with("a", SEAT))
        ann, bob = self.sessions("ann", "bob")
        ann.allocateObjectByType(TYPE)
        ann.ice_getConnection().setACM(0, Ice.ACMClose.CloseOff, Ice.ACMHeartbeat.HeartbeatOff)
        bob.allocateObjectById(SEAT)
        self.master.wait_log("object_allocated object=seat user=bob")


class SessionActivationTest(AllocationTest):
    def start_and_allocate(self, has_slave: bool = False) -> None:
        """Starts a grid. Ann allocates server "a" (process `self.pid`), and Bob waits for it (`self.bob_request`)."""
        self.start_grid(has_slave)
        self.deploy(SESSION_SERVER)
        self.ann, self.bob = self.sessions("ann", "bob")
        self.seat = self.ann.allocateObjectById(SEAT)
        self.assertEqual(self.admin.getServerState("a"), State.Active)
        self.pid = self.admin.getServerPid("a")
        self.wait_registered("a")
        self.bob_request = self.start_allocating(self.bob, DESK)

    def wait_stopped(self) -> None:
        wait_until(lambda: not is_alive(self.pid), "the server of the ended session has stopped")

    def test_each_allocation_gets_a_process_of_its_own(self) -> None:
        self.start_and_allocate(has_slave=True)
        self.wait_state("a", State.Active, self.slave)
        self.assertEqual(self.ask("a.Hello", self.slave, property_name="Owner"), "ann")
        self.assertEqual(self.admin.getServerInfo("a").sessionId, "ann")
        self.ann.releaseObject(SEAT)
        self.assertFalse(is_alive(self.pid))
        self.assertEqual(owner_of(self.bob_request.result()), "bob")
        second_bob, = self.sessions("bob")
        last_request = self.start_allocating(second_bob, SEAT)
        self.bob.destroy()
        self.assertEqual(owner_of(last_request.result()), "bob")
        second_bob.releaseObject(SEAT)
        # Each process of the server records its events in the same journal: one process for Ann, and two for Bob.
        self.assertEqual(self.grid.journal("a"), ["started", "shutdown", "ended"] * 3)
        self.assertRaises(Ice.NoEndpointException, self.seat.ice_ping)
        self.assertIn("no session owns", self.start_failure("a"))

    def test_the_server_has_stopped_when_a_call_that_ends_its_allocation_returns(self) -> None:
        self.start_grid()
        for end in (IceGrid.SessionPrx.destroy, lambda _: self.sync(server_with("a", DESK, activation="session"))):
            self.deploy(server_with("a", SEAT, DESK, activation="session"))
            ann, = self.sessions("ann")
            ann.allocateObjectById(SEAT)
            pid = self.admin.getServerPid("a")
            end(ann)
            self.assertEqual((is_alive(pid), self.admin.getServerState("a")), (False, State.Inactive))
            self.admin.removeApplication("app")

    def test_the_owner_keeps_its_server_through_an_update_a_stop_and_a_restart_of_the_node(self) -> None:
        self.start_and_allocate()
        self.ann.allocateObjectById(DESK)
        self.ann.releaseObject(DESK)
        self.admin.syncApplicationWithoutRestart(application(node1=[
            server_with("a", SEAT, DESK, activation="session", properties={"Owner": "dear ${session.id}"})]))
        self.assertEqual((owner_of(self.seat), self.admin.getServerPid("a")), ("dear ann", self.pid))
        self.admin.stopServer("a")
        self.assertEqual(owner_of(self.seat), "dear ann")
        self.node.kill_with_servers()
        self.node.start()
        self.assertEqual(owner_of(self.seat), "dear ann")
        self.bob.destroy()

    def test_the_next_session_never_gets_the_previous_process_from_a_suspended_node(self) -> None:
        self.start_and_allocate()
        self.node.suspend()
        self.ann.destroy()
        self.assert_refused(self.bob_request, "may still run for another session")
        self.wait_metric("muster_allocated_objects", 0)
        self.node.resume()
        self.wait_stopped()

    def test_a_restart_of_the_master_frees_everything(self) -> None:
        self.start_and_allocate()
        self.assertEqual(self.master.stop(), 0)
        self.assert_refused(self.bob_request, "shutting down")
        self.master.start()
        self.wait_stopped()
        self.assertEqual(owner_of(self.sessions("eve")[0].allocateObjectByType(TYPE)), "eve")

    def test_the_same_user_gets_a_new_process_after_the_master_was_killed(self) -> None:
        self.start_and_allocate()
        self.master.kill()
        self.master.start()
        self.assertEqual(owner_of(self.sessions("ann")[0].allocateObjectById(SEAT)), "ann")
        self.assertFalse(is_alive(self.pid))

    def promote_slave(self) -> None:
        self.master.suspend()
        self.slave.stop()
        self.slave.replica_name = "Master"
        self.slave.start()
        self.master.resume()

    def test_a_replaced_master_does_not_keep_a_session_that_never_allocated(self) -> None:
        self.grid.properties["IceGrid.Registry.SessionTimeout"] = "600"
        self.start_grid(has_slave=True)
        self.registry(self.master).createSession("eve", "")
        self.wait_metric('muster_sessions{kind="client"}', 1)
        self.promote_slave()
        self.wait_metric('muster_sessions{kind="client"}', 0)

    def test_a_replaced_master_refuses_sessions_with_a_reason(self) -> None:
        self.start_grid(has_slave=True)
        self.promote_slave()
        self.master.wait_phase("stepped_down")
        registry = self.grid.client().stringToProxy(f"{self.grid.instance}/Registry:{self.master.client_endpoint}")
        with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
            IceGrid.RegistryPrx.uncheckedCast(registry).createSession("eve", "")
        self.assertIn("another master has taken over", raised.exception.reason)

    def test_a_promotion_frees_everything_and_the_old_master_ends_its_sessions(self) -> None:
        self.start_and_allocate(has_slave=True)
        self.promote_slave()
        self.wait_stopped()
        self.assertEqual(owner_of(self.registry(self.slave).createSession("eve", "").allocateObjectById(SEAT)), "eve")
        self.assert_refused(self.bob_request, "not the master any more")
        self.wait_metric('muster_sessions{kind="client"}', 0)
        self.assertEqual(self.grid.journal("a"), ["started", "shutdown", "ended", "started"])


if __name__ == "__main__":
    unittest.main()
