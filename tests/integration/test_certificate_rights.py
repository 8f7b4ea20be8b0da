"""Each operation of a replica's Ice endpoints, with each kind of certificate."""

import shutil
import unittest

import Ice
from support.certificates import Authority
from support.commands import run
from support.descriptors import server
from support.grid import MUSTER
from support.ice_client import IceGrid, communicator
from support.raw_caller import Caller, Muster, counted
from test_local_locator import SSL_PLUGIN, LocatorTest, ask

# `node` is that of the machine which runs the server `s`. No machine has used `unused`, nor `server`.
ANYONE = {"none", "no role", "unused", "machine", "node", "server"}
KINDS = ANYONE | {"revoked", "foreign"}
WITH_ROLE = ANYONE - {"none", "no role"}
NOBODY = set()


def operations_of(servant):
    return {name.removeprefix("_op_") for name in dir(servant) if name.startswith("_op_") and "_op_ice_" not in name}


def passes_guard(answer):
    return bool(answer) and b"Muster.Tls.RequireRoles" not in answer


class RightsTest(LocatorTest):
    def setUp(self):
        super().setUp()
        self.deploy(server("s", activation="always"))
        self.wait_active("s")
        self.add_agent("m", self.master).start()

    def properties_of(self, kind):
        if kind == "none":
            return "", {}
        if kind in ("no role", "foreign"):
            issuer = Authority(self.folder, kind)
            if kind == "no role":
                shutil.copy(self.folder / "ca/ca.pem", issuer.path("ca.pem"))
                shutil.copy(self.folder / "ca/ca-key.pem", issuer.path("ca.key"))
            return "x", issuer.issue("x")
        name = {"machine": "m", "node": "n"}.get(kind, kind)
        folder = self.folder / f"ca-{name}"
        if not folder.exists():
            self.grid.certificate(name, *(["--server"] if kind in ("server", "revoked") else []))
        if kind == "revoked":
            self.master.muster("nodes", "revoke", name)
        return name, {"IceSSL.CertFile": folder / "cert.pem", "IceSSL.KeyFile": folder / "key.pem"}

    def caller(self, kind, source="127.0.0.9"):
        name, properties = self.properties_of(kind)
        client = self.enterContext(communicator(Ice__Default__SourceAddress=source, Ice__RetryIntervals=-1,
                                                Ice__Override__CloseTimeout=100, **{**properties, **self.trust}))
        return Caller(client, self.master, name)

    def table(self, caller):
        """For each servant and operation: who may call it, and the attempts. One that returns False is refused."""
        replica = self.master
        locator = caller.proxy(IceGrid.LocatorPrx, "Locator", replica.client_port)
        query = caller.proxy(IceGrid.QueryPrx, "Query", replica.client_port)
        finder = caller.proxy(Ice.LocatorFinderPrx, "LocatorFinder", replica.client_port, "Ice")
        login = caller.proxy(IceGrid.RegistryPrx, "Registry", replica.client_port)
        registry = caller.proxy(Ice.LocatorRegistryPrx, "LocatorRegistry", replica.server_port)
        own_id = Ice.stringToIdentity("IceGrid/Query")
        # The same endpoints again change nothing, so the server stays healthy for the next caller.
        current = caller.client.stringToProxy(str(self.locator.findAdapterById("s.Hello")))
        process = Ice.ProcessPrx.uncheckedCast(current)

        def peer():
            return caller.proxy(Muster.ReplicaPrx, "MusterReplica", replica.internal_port)

        def shuts_down():
            peer().shutdown()
            return not self.master.is_running()

        def inspects():
            return b"master" not in bytes(peer().inspect(b"\0" + counted("Process") + counted("ice_ping") + bytes(3)))

        return [
            (IceGrid.Locator, "findObjectById", ANYONE, lambda: locator.findObjectById(own_id)),
            (IceGrid.Locator, "findAdapterById", ANYONE, lambda: locator.findAdapterById("s.Hello")),
            *((IceGrid.Locator, name, ANYONE, getattr(locator, name))
              for name in ("getRegistry", "getLocalRegistry", "getLocalQuery")),
            (Ice.LocatorFinder, "getLocator", ANYONE, finder.getLocator),
            (IceGrid.Query, "findObjectById", ANYONE, lambda: query.findObjectById(own_id)),
            (IceGrid.Query, "findObjectByType", ANYONE, lambda: query.findObjectByType("::T")),
            (IceGrid.Query, "findAllObjectsByType", ANYONE, lambda: query.findAllObjectsByType("::T")),
            (IceGrid.Query, "findObjectByTypeOnLeastLoadedNode", ANYONE,
             lambda: query.findObjectByTypeOnLeastLoadedNode("::T", IceGrid.LoadSample.LoadSample1)),
            (IceGrid.Query, "findAllReplicas", ANYONE, lambda: query.findAllReplicas(current)),
            (IceGrid.Registry, "getSessionTimeout", ANYONE, login.getSessionTimeout),
            (IceGrid.Registry, "getACMTimeout", ANYONE, login.getACMTimeout),
            (IceGrid.Registry, "createSession", NOBODY, lambda: login.createSession("u", "guess")),
            (IceGrid.Registry, "createAdminSession", NOBODY, lambda: login.createAdminSession("u", "guess")),
            (IceGrid.Registry, "createAdminSession", ANYONE, lambda: login.createAdminSession("u", replica.token)),
            *((IceGrid.Registry, name, NOBODY, getattr(login, name))
              for name in ("createSessionFromSecureConnection", "createAdminSessionFromSecureConnection")),
            (Ice.LocatorRegistry, "setAdapterDirectProxy", WITH_ROLE,
             lambda: registry.setAdapterDirectProxy("dynamic", current)),
            (Ice.LocatorRegistry, "setAdapterDirectProxy", {"node"},
             lambda: registry.setAdapterDirectProxy("s.Hello", current)),
            (Ice.LocatorRegistry, "setReplicatedAdapterDirectProxy", {"node"},
             lambda: registry.setReplicatedAdapterDirectProxy("s.Hello", "", current)),
            (Ice.LocatorRegistry, "setServerProcessProxy", {"node"},
             lambda: registry.setServerProcessProxy("s", process)),
            (Muster.NodeLink, "deliver", WITH_ROLE, lambda: passes_guard(caller.greet_as_node(caller.name))),
            (Muster.NodeLink, "deliver", NOBODY, lambda: passes_guard(caller.greet_as_node("a"))),
            (Muster.Replica, "deliver", {"server"}, lambda: passes_guard(caller.greet_as_replica(caller.name))),
            (Muster.Replica, "deliver", NOBODY, lambda: passes_guard(caller.greet_as_replica("b"))),
            # These are for an active slave or the master, which no certificate alone makes of a caller.
            (Muster.Replica, "setAdapter", NOBODY, lambda: peer().setAdapter("s.Hello", "", bytes(2))),
            (Muster.Replica, "setServerProcess", NOBODY, lambda: peer().setServerProcess("s", bytes(2))),
            (Muster.Replica, "callRoute", NOBODY,
             lambda: peer().callRoute("Bearer " + replica.token, "", True, "GET", "/api/v1/tokens", "")[0] == 200),
            (Muster.Replica, "getProxy", ANYONE, lambda: peer().getProxy() is not None),
            (Muster.Replica, "getCallerAddress", ANYONE, lambda: peer().getCallerAddress().startswith("127.")),
            (Muster.Replica, "getAddresses", {"server"}, lambda: bool(peer().getAddresses())),
            (Muster.Replica, "inspect", NOBODY, inspects),
            (Muster.Replica, "shutdown", NOBODY, shuts_down),
        ]

    def test_each_operation_admits_only_its_kinds_of_certificate(self):
        for kind in sorted(KINDS):
            table = self.table(self.caller(kind))
            for number, (_, operation, admitted, attempt) in enumerate(table):
                with self.subTest(kind=kind, operation=operation, row=number):
                    try:
                        outcome = attempt()
                    except Ice.Exception as refusal:
                        outcome = refusal
                    self.assertEqual(outcome is not False and not isinstance(outcome, Ice.Exception), kind in admitted,
                                     outcome)
        for servant in {row[0] for row in table}:
            self.assertEqual({row[1] for row in table if row[0] is servant}, operations_of(servant))
        self.assertEqual(ask(self.client, "any@s.Hello"), "s")

    def test_another_machine_does_not_get_a_healthy_server_killed_and_the_log_names_it(self):
        slave = self.add_agent("b", "--server", self.master).start()
        pid = self.admin.getServerPid("s")
        caller = self.caller("machine", source="127.0.0.1")
        for caller.replica in (self.master, slave):
            registry = caller.proxy(Ice.LocatorRegistryPrx, "LocatorRegistry", caller.replica.server_port)
            self.assertRaises(Ice.UnknownException, registry.setAdapterDirectProxy, "s.Hello", None)
            caller.replica.wait_log("so 'm' at 127.0.0.1:")
        self.assertEqual(ask(self.client, "any@s.Hello"), "s")
        self.assertEqual(self.admin.getServerPid("s"), pid)

    def test_a_server_with_a_certificate_of_its_own_registers_also_from_a_container(self):
        folder = self.grid.certificate("own")
        (folder / "key.pem").chmod(0o644)
        tls = {**SSL_PLUGIN, "IceSSL.DefaultDir": str(folder), "IceSSL.CAs": "ca.pem", "IceSSL.CertFile": "cert.pem",
               "IceSSL.KeyFile": "key.pem"}
        container = {"Ice.Default.SourceAddress": "127.0.0.8", "Hello.Endpoints": "tcp -h 127.0.0.8"}
        self.deploy(server("near", tls), server("far", tls | container), name="own")
        intruder = self.caller("unused").proxy(Ice.LocatorRegistryPrx, "LocatorRegistry", self.master.server_port)
        for name in ("near", "far"):
            self.admin.startServer(name)
            self.assertRaises(Ice.UnknownException, intruder.setAdapterDirectProxy, f"{name}.Hello", None)
            self.assertEqual(ask(self.client, f"any@{name}.Hello"), name)
            self.admin.stopServer(name)
        self.assertEqual(self.master.log().count("event=registration_refused"), 2)


class Impostor(IceGrid.Registry):
    def __init__(self):
        self.passwords = []

    def createAdminSession(self, _user, password, _current):
        self.passwords.append(password)
        raise IceGrid.PermissionDeniedException()


class Decoy(Ice.Locator):
    def __init__(self, target):
        self.target = target

    def findObjectById(self, _identity, _current):
        return self.target


class LoginTest(LocatorTest):
    def test_a_command_sends_its_password_to_no_agents_certificate(self):
        folder = self.folder / "ca-n"
        thief = self.enterContext(communicator(
            IceSSL__CertFile=folder / "cert.pem", IceSSL__KeyFile=folder / "key.pem", IceSSL__VerifyPeer=0,
            **self.trust))
        impostor = Impostor()

        def offer(protocol, name, servant):
            adapter = thief.createObjectAdapterWithEndpoints(Ice.generateUUID(), f"{protocol} -h 127.0.0.1")
            adapter.activate()
            return adapter.add(servant, Ice.stringToIdentity(f"IceGrid/{name}"))

        def log_in(locator, *more):
            return run(MUSTER, "app", "list", "--locator", str(locator), "--password", self.master.token,
                       f"--IceSSL.CAs={folder}/ca.pem", *more)

        for first, second in (("ssl", "ssl"), ("ssl", "tcp"), ("tcp", "ssl")):
            locator = offer(first, "Locator", Decoy(offer(second, "Registry", impostor)))
            self.assertIn("the login credentials were not sent to 127.0.0.1", log_in(locator).stderr)
        self.assertEqual(impostor.passwords, [])
        log_in(locator, "--Muster.Tls.RequireRoles=0")
        self.assertEqual(impostor.passwords, [self.master.token])
        self.assertEqual(log_in(self.replica_locator).returncode, 0)


if __name__ == "__main__":
    unittest.main()
