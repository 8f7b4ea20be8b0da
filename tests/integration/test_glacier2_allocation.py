"""Clients allocate objects through a glacier2router. The registry sets the router's filters, which limit the objects
that each client may call."""

import signal
import unittest

import Ice
from support.allocation_test import DESK, SEAT, TYPE, AllocationTest, granted, server_with
from support.certificates import Authority
from support.descriptors import adapter, server, well_known
from support.grid import INSTANCE, suspend
from support.ice_client import IceGrid, communicator
from test_glacier2 import ADMIN_SESSIONS, CLIENT_SESSIONS, Glacier2, Router

FILTERS = {"IceGrid.Registry.SessionFilters": "1", "IceGrid.Registry.AdminSessionFilters": "1"}
QUERY = f"{INSTANCE}/Query"
TARGETS = (QUERY, f"{INSTANCE}/Registry", "seat@a.Hello", "any@a.Hello", "desk@b.Hello", "other@b.Hello", "known")


def reachable(session: Ice.ObjectPrx) -> set[str]:
    """Pings each of TARGETS as the session's client. Returns those that the router lets through."""
    def is_reachable(target: str) -> bool:
        try:
            session.ice_getCommunicator().stringToProxy(target).ice_ping()
        except Ice.ObjectNotExistException:
            return False
        return True
    return set(filter(is_reachable, TARGETS))


class FilterTest(AllocationTest):
    def start_and_connect(self, properties: dict[str, str], **router_properties: str) -> IceGrid.SessionPrx:
        self.grid.properties = {**ADMIN_SESSIONS, **CLIENT_SESSIONS, **properties}
        self.start_grid()
        b_adapter = adapter(allocatables=[well_known("desk", "::Desk")], objects=[well_known("known")])
        self.server_b = server("b", adapters=[b_adapter], allocatable=True)
        self.deploy(server_with("a", SEAT), self.server_b)
        self.router = self.enterContext(Router(self.grid, "SessionManager", **router_properties))
        return self.enterContext(self.router.session(IceGrid.SessionPrx))

    def test_without_filters_clients_take_turns_and_reach_everything(self) -> None:
        session = self.start_and_connect({})
        with self.router.session(IceGrid.SessionPrx) as other_session:
            other_session.allocateObjectByType(TYPE).ice_ping()
            call = self.start_allocating(session, SEAT)
        self.assertEqual(granted(call), SEAT)
        session.releaseObject(SEAT)
        self.assertEqual(reachable(session), set(TARGETS))

    def test_clients_and_administrators_log_in_with_their_certificates(self) -> None:
        self.start_and_connect(FILTERS)
        self.sync(server_with("b", DESK, activation="session"))
        certificate = Authority(self.grid.directory, "ours").issue("ann")

        def log_in(manager: str) -> Glacier2.SessionPrx:
            router = self.enterContext(Router(self.grid, "SessionManager", "ssl", **certificate, **{
                "Glacier2.SSLPermissionsVerifier": "Glacier2/NullSSLPermissionsVerifier",
                "Glacier2.SSLSessionManager": f"{INSTANCE}/{manager}"}))
            client = self.enterContext(communicator(Ice__Default__Router=router.proxy, **certificate))
            return Glacier2.RouterPrx.uncheckedCast(client.getDefaultRouter()).createSessionFromSecureConnection()

        client = IceGrid.SessionPrx.uncheckedCast(log_in("SSLSessionManager"))
        admin = IceGrid.AdminSessionPrx.uncheckedCast(log_in("AdminSSLSessionManager")).getAdmin()
        client.allocateObjectById(DESK).ice_ping()
        self.assertIn("CN=ann", admin.getServerInfo("b").sessionId)
        client.releaseObject(DESK)
        self.assertEqual(reachable(client), {QUERY})

    def test_a_client_reaches_only_its_allocated_objects(self) -> None:
        session = self.start_and_connect(FILTERS)
        self.assertEqual(reachable(session), {QUERY})
        session.allocateObjectByType(TYPE)
        self.assertEqual(reachable(session), {QUERY, "seat@a.Hello"})
        session.allocateObjectById(DESK)
        session.releaseObject(SEAT)
        self.assertEqual(reachable(session), {QUERY, "desk@b.Hello", "other@b.Hello", "known"})
        session.releaseObject(DESK)
        self.assertEqual(reachable(session), {QUERY})

    def test_filters_follow_an_update_and_the_end_of_the_session(self) -> None:
        session = self.start_and_connect(FILTERS)
        for identity in (SEAT, DESK):
            session.allocateObjectById(identity)
        self.sync(server_with("a"), self.server_b)
        self.assertNotIn("seat@a.Hello", reachable(session))
        session.destroy()
        self.assertEqual(reachable(session), {QUERY})

    def test_an_administrator_reaches_only_administrative_objects(self) -> None:
        self.start_and_connect(FILTERS)
        with Router(self.grid, "AdminSessionManager") as router, router.session(IceGrid.AdminSessionPrx) as session:
            admin = session.getAdmin()
            admin.startServer("a")
            self.assertEqual(reachable(session), {QUERY})

    def test_a_router_that_cannot_filter_is_named_in_the_log(self) -> None:
        self.start_and_connect(FILTERS, **{"Glacier2.Server.Endpoints": ""}).allocateObjectById(SEAT).ice_ping()
        self.master.wait_log("set Glacier2.Server.Endpoints")

    def test_an_object_goes_to_the_next_client_if_a_suspended_router_cannot_update_its_filters(self) -> None:
        routed_session = self.start_and_connect({**FILTERS, "Muster.Registry.VerifierTimeout": "3000"})
        ann, = self.sessions("ann")
        ann.allocateObjectById(SEAT)
        self.start_allocating(routed_session, SEAT)
        suspend(self.router.process)
        self.addCleanup(self.router.process.send_signal, signal.SIGCONT)
        ann.releaseObject(SEAT)
        request = self.start_allocating(ann, SEAT)
        ann.allocateObjectById(DESK)
        self.assertFalse(request.done())
        self.assertEqual(granted(request), SEAT)
        self.master.wait_log("router_filter_failed")


if __name__ == "__main__":
    unittest.main()
