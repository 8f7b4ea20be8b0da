"""Clients and administrators that connect through Ice's glacier2router."""

import contextlib
import os
import socket
import subprocess
import unittest
from collections.abc import Iterator

import Ice
from support.certificates import Authority
from support.grid import INSTANCE, WAIT_MAX_S, Grid, wait_until
from support.ice_client import IceGrid, communicator
from support.objects import TYPE, dummy_proxy, object_names, wait_active_slaves
from support.ports import free_port
from test_sessions import session_count

# support.ice_client loads only a part of Glacier2's Slice files. Add the interface Glacier2::Router.
Ice.loadSlice(f"-I{Ice.getSliceDir()} --all {Ice.getSliceDir()}/Glacier2/Router.ice")
import Glacier2  # noqa: E402  pylint: disable=wrong-import-position

ADMIN_SESSIONS = {"IceGrid.Registry.AdminSessionManager.Endpoints": "tcp -h 127.0.0.1"}
CLIENT_SESSIONS = {"IceGrid.Registry.SessionManager.Endpoints": "tcp -h 127.0.0.1"}


class Router:
    """A glacier2router process. `manager` names the registry's session manager that creates the sessions."""

    def __init__(self, grid, manager, protocol="tcp", **overrides):
        self.port = free_port()
        self.endpoint = f"{protocol} -h 127.0.0.1 -p {self.port}"
        properties = {
            "Glacier2.Client.Endpoints": self.endpoint,
            "Glacier2.Server.Endpoints": "tcp -h 127.0.0.1",
            "Glacier2.PermissionsVerifier": "Glacier2/NullPermissionsVerifier",
            "Glacier2.SessionManager": f"{grid.instance}/{manager}",
            "Ice.Default.Locator": grid.locator,
            **overrides,
        }
        with open(os.path.join(grid.directory, f"router-{self.port}"), "wb") as log:
            self.process = subprocess.Popen(
                ["glacier2router", "--nowarn", *(f"--{name}={value}" for name, value in properties.items())],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    @property
    def proxy(self):
        return f"Glacier2/router:{self.endpoint}"

    @contextlib.contextmanager
    def session(self, session_type: type[Ice.ObjectPrx]) -> Iterator[Ice.ObjectPrx]:
        """Connects a new client through this router, and yields the client's session."""
        with communicator(Ice__Default__Router=self.proxy, Ice__Override__CloseTimeout=100) as client:
            router_prx = Glacier2.RouterPrx.uncheckedCast(client.getDefaultRouter())
            yield session_type.uncheckedCast(router_prx.createSession("alice", "any"))

    def __enter__(self):
        def answers():
            with socket.create_connection(("127.0.0.1", self.port), timeout=1):
                return True
        wait_until(answers, "the router answers")
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait(WAIT_MAX_S)


class RoutedTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid(properties={**ADMIN_SESSIONS, **CLIENT_SESSIONS}))
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)

    def routed_client(self, router):
        """A client that has no locator and sends all requests through the router."""
        return communicator(Ice__Default__Router=router.proxy)

    def session(self, client, session_type):
        router = Glacier2.RouterPrx.checkedCast(client.getDefaultRouter())
        return router, session_type.uncheckedCast(router.createSession("alice", "any"))

    def test_an_administrator_changes_the_master_through_a_router(self):
        with Router(self.grid, "AdminSessionManager") as router, self.routed_client(router) as client:
            router_prx, session = self.session(client, IceGrid.AdminSessionPrx)
            self.assertEqual(session.getReplicaName(), "Master")
            admin = session.getAdmin()
            admin.addObjectWithType(dummy_proxy(client, "routed"), TYPE)
            self.assertEqual(sorted(admin.getAllRegistryNames()), ["Master", "slave1"])
            self.assertEqual(object_names(self.slave), {"routed"})
            self.assertEqual(session_count(self.master), 1)
            router_prx.destroySession()
            wait_until(lambda: session_count(self.master) == 0, "the session has ended with the router's session")

    def test_a_session_ends_with_the_connection_to_the_router(self):
        with Router(self.grid, "AdminSessionManager") as router:
            with self.routed_client(router) as client:
                self.session(client, IceGrid.AdminSessionPrx)
                self.assertEqual(session_count(self.master), 1)
            wait_until(lambda: session_count(self.master) == 0, "the session has ended with its client")

    def test_the_objects_of_a_routed_session_are_not_reachable_at_the_client_endpoint(self):
        with Router(self.grid, "AdminSessionManager") as router, self.routed_client(router) as client:
            _, session = self.session(client, IceGrid.AdminSessionPrx)
            for proxy in (session, session.getAdmin()):
                with communicator() as direct_client:
                    direct_proxy = direct_client.stringToProxy(f"x:{self.master.client_endpoint}").ice_identity(
                        proxy.ice_getIdentity())
                    with self.assertRaises(Ice.ObjectNotExistException):
                        direct_proxy.ice_ping()
            session.keepAlive()

    def test_the_master_has_four_managers_and_a_slave_two(self):
        with communicator(self.grid.locator_of(self.master)) as client:
            query = IceGrid.QueryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Query"))
            wait_until(lambda: query.findObjectById(Ice.Identity("Registry-slave1", INSTANCE)), "the slave is listed")
            for kind in ("SessionManager", "SSLSessionManager"):
                managers = query.findAllObjectsByType(f"::Glacier2::{kind}")
                self.assertCountEqual([manager.ice_getIdentity().name for manager in managers],
                                      [kind, f"Admin{kind}", f"Admin{kind}-slave1"])
                for manager in managers:
                    self.assertTrue(manager.ice_isA(f"::Glacier2::{kind}"))

    def test_each_slave_has_a_manager_of_its_own(self):
        with Router(self.grid, "AdminSessionManager-slave1") as router, self.routed_client(router) as client:
            _, session = self.session(client, IceGrid.AdminSessionPrx)
            self.assertEqual(session.getReplicaName(), "slave1")
            with self.assertRaises(IceGrid.DeploymentException):
                session.getAdmin().addObjectWithType(dummy_proxy(client, "refused"), TYPE)

    def test_a_client_queries_the_registry_through_a_router(self):
        with Router(self.grid, "SessionManager") as router, self.routed_client(router) as client:
            _, session = self.session(client, IceGrid.SessionPrx)
            session.keepAlive()
            query = IceGrid.QueryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Query"))
            self.assertTrue(query.findObjectById(Ice.stringToIdentity(f"{INSTANCE}/Locator")))

    def test_stock_icegridadmin_works_through_a_router(self):
        with Router(self.grid, "AdminSessionManager") as router:
            result = subprocess.run(
                ["icegridadmin", f"--Ice.Default.Router={router.proxy}", "-u", "alice", "-p", "any",
                 "-e", f'object add "added:tcp -h 127.0.0.1 -p 1" {TYPE}', "-e", "registry list"],
                capture_output=True, text=True, timeout=60, check=False, env={**os.environ, "ICE_CONFIG": ""})
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
            self.assertEqual(sorted(result.stdout.split()), ["Master", "slave1"])
        self.assertEqual(object_names(self.slave), {"added"})


class SecureRouterTest(unittest.TestCase):
    def test_a_session_answers_only_the_router_with_the_same_certificate(self):
        grid = self.enterContext(Grid(protocol="ssl", properties={
            "IceGrid.Registry.AdminSessionManager.Endpoints": "tcp -h 127.0.0.1:ssl -h 127.0.0.1"}))
        authority = Authority(grid.directory, "ours")
        master = grid.add("Master").start(**authority.issue("Master"))
        # The proxy option -s makes the router use only secure endpoints.
        with Router(grid, "AdminSessionManager -s", **authority.issue("router")) as router, \
                communicator(Ice__Default__Router=router.proxy) as client:
            session = IceGrid.AdminSessionPrx.uncheckedCast(
                Glacier2.RouterPrx.checkedCast(client.getDefaultRouter()).createSession("alice", "any"))
            admin = session.getAdmin()
            self.assertEqual(admin.getAllRegistryNames(), ["Master"])
            certificate = {name.replace(".", "__"): value for name, value in authority.issue("mallory").items()}
            with communicator(**certificate) as direct_client:
                for proxy in (session, admin):
                    direct_proxy = direct_client.stringToProxy(str(proxy))
                    self.assertEqual([endpoint.getInfo().secure() for endpoint in direct_proxy.ice_getEndpoints()],
                                     [True], "without TLS the registry could not recognise the router")
                    with self.assertRaises(Ice.ObjectNotExistException):
                        direct_proxy.ice_ping()
            session.keepAlive()
        self.assertTrue(master.is_running())


if __name__ == "__main__":
    unittest.main()
