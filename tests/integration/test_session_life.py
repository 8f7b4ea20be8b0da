"""The traffic that keeps a session alive, for each version of Ice, and how the sessions of a Glacier2 router end.

All clients use Ice 3.7. They imitate other versions with those versions' settings and call patterns.
"""

import itertools
import socket
import threading
import unittest
from collections.abc import Callable

import Ice
from support.grid import WAIT_MAX_S, Grid, suspend, wait_until
from support.ice_client import IceGrid, communicator
from support.nodes import NodeGrid
from support.objects import TYPE, dummy_proxy
from support.observers import observe
from test_glacier2 import ADMIN_SESSIONS, Glacier2, Router
from test_sessions import registry_of, session_count

TIMEOUT_S = 2
# A router without server endpoints gives the registry no `Glacier2::SessionControl`, so the registry cannot ping it.
NO_SESSION_CONTROL = {"Glacier2.Server.Endpoints": ""}
Heartbeat = Ice.ACMHeartbeat


class LifeTest(unittest.TestCase):
    def start(self, timeout_s: int = TIMEOUT_S, **properties: str) -> None:
        self.grid = self.enterContext(Grid(properties={
            **ADMIN_SESSIONS, "IceGrid.Registry.SessionTimeout": timeout_s, "IceGrid.Registry.Trace.Session": "1"}))
        self.master = self.grid.add("Master").start(**properties)

    def open_session(self, user: str, heartbeat: Heartbeat = Heartbeat.HeartbeatOff,
                     acm_timeout_s: int = TIMEOUT_S) -> IceGrid.AdminSessionPrx:
        """A session without a router. If heartbeats are on, Ice sends two per `acm_timeout_s`."""
        client = self.enterContext(communicator(self.grid.locator))
        session = registry_of(client, self.master).createAdminSession(user, "any")
        session.ice_getConnection().setACM(acm_timeout_s, Ice.ACMClose.CloseOff, heartbeat)
        return session

    def start_router(self, **properties: str) -> Router:
        return self.enterContext(Router(self.grid, "AdminSessionManager", **properties))

    def open_routed_session(self, router: Router) -> IceGrid.AdminSessionPrx:
        return self.enterContext(router.session(IceGrid.AdminSessionPrx))

    def outlive_silent_sessions(self, *calls: Callable[[], object]) -> None:
        """Opens a session that sends nothing, and repeats `calls` until it has timed out. Does this twice, and checks
        that no other session has ended meanwhile."""
        def ended_users() -> list[str]:
            for call in calls:
                call()
            return [line.split("user=")[1] for line in self.master.log().splitlines() if "session_ended" in line]

        for count in (1, 2):
            self.open_session("silent")
            wait_until(lambda: len(ended_users()) >= count, "the silent session has ended")
        self.assertEqual(ended_users(), ["silent"] * 2)

    def test_clients_of_each_ice_version_keep_their_session(self) -> None:
        self.start(**{"Ice.StdOut": "output", "Ice.Admin.Enabled": "1"})
        self.open_session("3.6-on-idle", Heartbeat.HeartbeatOnIdle)
        self.open_session("3.7-always", Heartbeat.HeartbeatAlways)
        # With the defaults of client and registry, an idle client of Ice 3.8 sends one heartbeat per session timeout.
        self.open_session("3.8-idle", Heartbeat.HeartbeatAlways, 2 * TIMEOUT_S)
        observe(self.open_session("3.8-observing"))
        # `log_follower` imitates a client that follows a remote log. It sends no requests, and only answers callbacks.
        log_follower = self.open_session("3.8-following")
        busy, numbers = self.open_session("3.8-busy").getAdmin(), itertools.count()
        callback_adapter = log_follower.ice_getCommunicator().createObjectAdapter("")
        callback_adapter.addDefaultServant(Ice.RemoteLogger(), "")
        log_follower.ice_getConnection().setAdapter(callback_adapter)
        self.outlive_silent_sessions(
            log_follower.getAdminCallbackTemplate().ice_ping,
            lambda: busy.addObjectWithType(dummy_proxy(busy.ice_getCommunicator(), f"o{next(numbers)}"), TYPE),
            self.open_session("3.6-keep-alive").keepAlive,
            self.open_session("3.8-calling-unknown-object").ice_identity(Ice.Identity("nobody")).ice_pingAsync,
            self.open_session("3.8-reading").openRegistryStdOut("Master", 0).ice_ping,
            self.open_session("3.8-inspecting").getAdmin().getRegistryAdmin("Master").ice_facet("Properties").ice_ping,
            self.open_session("3.8-locating").ice_getCommunicator().getDefaultLocator().getRegistry)

    def test_the_stock_registry_keeps_the_sessions_of_older_clients_but_not_of_a_busy_ice_3_8_client(self) -> None:
        self.grid = self.enterContext(NodeGrid(is_stock=True))
        self.master = self.grid.add("Master", IceGrid__Registry__SessionTimeout=TIMEOUT_S).start()
        ice_36, ice_37 = self.open_session("3.6"), self.open_session("3.7", Heartbeat.HeartbeatAlways)
        busy = self.open_session("3.8").getAdmin()
        # Each poll calls `keepAlive` on the 3.6 session and then pings `busy`. (`keepAlive` returns None.)
        wait_until(lambda: ice_36.keepAlive() or busy.ice_pingAsync().exception(), "the busy session has ended")
        ice_37.keepAlive()

    def test_the_registry_answers_a_heartbeat_or_a_oneway_call_with_a_heartbeat(self) -> None:
        self.start(timeout_s=600)
        locator = self.enterContext(communicator(self.grid.locator)).getDefaultLocator()
        locator.ice_ping()
        idle, oneway = self.open_session("idle"), self.open_session("oneway").ice_oneway()
        for proxy, send in ((locator, None), (idle, None), (oneway, oneway.keepAlive)):
            answered = threading.Event()
            connection = proxy.ice_getConnection()
            connection.setHeartbeatCallback(lambda _, event=answered: event.set())
            (send or connection.heartbeat)()
            self.assertTrue(answered.wait(WAIT_MAX_S))

    def test_the_registry_sends_no_heartbeats_while_a_request_is_pending(self) -> None:
        # If the registry sent heartbeats, a client with HeartbeatOnIdle would never be idle, and so would send none.
        self.start(**{"Muster.Registry.ProbeTimeout": "600000"})
        silent_socket = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        admin = self.open_session("waiting").getAdmin()
        pending_call = admin.addObjectAsync(
            admin.ice_getCommunicator().stringToProxy(f"o:tcp -h 127.0.0.1 -p {silent_socket.getsockname()[1]}"))
        admin.ice_ping()
        heartbeats = []
        admin.ice_getConnection().setHeartbeatCallback(lambda _: heartbeats.append(1))
        self.master.wait_log("session_ended")
        self.assertEqual((pending_call.done(), heartbeats), (False, []))

    def test_a_session_lives_as_long_as_its_router_keeps_it(self) -> None:
        self.start()
        idle_sessions = [self.open_routed_session(self.start_router(**properties)) for properties in (
            {}, NO_SESSION_CONTROL, {**NO_SESSION_CONTROL, "Ice.ACM.Client.Timeout": "1"})]
        # Like a router of Ice 3.8, this router reports a session timeout and never pings the session. Its client never
        # calls the session either; it calls only the locator.
        client = self.open_routed_session(
            self.start_router(**{"Glacier2.SessionTimeout": str(TIMEOUT_S)})).ice_getCommunicator()
        self.outlive_silent_sessions(client.stringToProxy(self.grid.locator).ice_ping)
        for session in idle_sessions:
            session.keepAlive()

    def test_a_routed_session_that_only_reads_a_file_survives_a_broken_connection(self) -> None:
        self.start(**{"Ice.StdOut": "output"})
        # The test plays the router: it calls the session manager itself, with None as the `Glacier2::SessionControl`.
        locator = self.enterContext(communicator(self.grid.locator)).getDefaultLocator()
        manager = locator.findObjectById(Ice.Identity("AdminSessionManager", locator.ice_getIdentity().category))
        session = Glacier2.SessionManagerPrx.uncheckedCast(manager).create("reader", None)
        file_iterator = IceGrid.AdminSessionPrx.uncheckedCast(session).openRegistryStdOut("Master", 0)
        file_iterator.ice_getConnection().close(Ice.ConnectionClose.Forcefully)
        self.outlive_silent_sessions(file_iterator.ice_ping)

    def test_the_sessions_of_a_killed_router_make_room_for_others(self) -> None:
        self.start(timeout_s=600, **{"Muster.Registry.SessionsMax": "2"})
        router = self.start_router()
        for _ in range(2):
            self.open_routed_session(router)
        self.assertRaises(IceGrid.PermissionDeniedException, self.open_session, "third")
        router.process.kill()
        wait_until(lambda: session_count(self.master) == 0, "the router's sessions have ended")
        self.open_session("third")
        self.master.wait_log("router_lost")

    def test_sessions_end_when_their_router_is_suspended_or_is_killed_without_a_session_control(self) -> None:
        self.start(timeout_s=1)
        suspended, killed = self.start_router(), self.start_router(**NO_SESSION_CONTROL)
        for router in (suspended, killed):
            self.open_routed_session(router)
        self.assertEqual(session_count(self.master), 2)
        suspend(suspended.process)
        killed.process.kill()
        wait_until(lambda: session_count(self.master) == 0, "the sessions of both routers have ended")


if __name__ == "__main__":
    unittest.main()
