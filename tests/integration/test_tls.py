"""A grid that uses only TLS: replicas, clients, servers and administrators, each with a certificate."""

import glob
import os
import shutil
import ssl
import subprocess
import unittest
from pathlib import Path

import Ice
from support.api import Api
from support.certificates import Authority
from support.grid import INSTANCE, MUSTER, Grid, wait_until
from support.ice_client import IceGrid, admin_session, communicator, locator_of
from support.objects import TYPE, wait_active_slaves
from test_glacier2 import Glacier2
from test_locate import Hello, ping

REFUSALS = (Ice.SecurityException, Ice.ProtocolException, Ice.ConnectionLostException, Ice.ConnectTimeoutException,
            Ice.ConnectFailedException, Ice.PluginInitializationException)


class TlsTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid(protocol="ssl", properties={"IceGrid.Registry.RequireReplicaCertCN": "1"}))
        self.authority = Authority(self.grid.directory, "ours")
        self.master = self.grid.add("Master")
        self.slave = self.grid.add("slave1")
        self.alice = self.authority.issue("alice")

    def start_both(self, **properties):
        for replica in (self.master, self.slave):
            replica.start(**self.authority.issue(replica.name), **properties)
        wait_active_slaves(self.master, 1)

    def client(self, certificate, *replicas, **properties):
        return communicator(self.grid.locator_of(*(replicas or self.grid.replicas)), Ice__RetryIntervals="-1",
                            **{name.replace(".", "__"): value for name, value in {**certificate, **properties}.items()})

    def test_servers_clients_and_changes_need_no_plain_text_endpoint(self):
        self.start_both()
        with self.client(self.alice, self.slave, **{"Hello.Endpoints": "ssl -h 127.0.0.1",
                                                    "Hello.AdapterId": "HelloAdapter"}) as server:
            adapter = server.createObjectAdapter("Hello")
            adapter.add(Hello(), Ice.stringToIdentity("hello"))
            adapter.activate()
            for replica in (self.master, self.slave):
                with self.client(self.alice, replica) as client:
                    self.assertTrue(ping(client, "hello@HelloAdapter"))
                    for endpoint in locator_of(client).getRegistry().ice_getEndpoints():
                        self.assertIn("ssl", str(endpoint))
            with self.client(self.alice) as client, admin_session(client, INSTANCE) as admin:
                admin.addObjectWithType(client.stringToProxy("added:ssl -h 127.0.0.1 -p 1"), TYPE)
            self.master.kill()
            with self.client(self.alice) as client:
                self.assertTrue(ping(client, "hello@HelloAdapter"))
                self.assertTrue(locator_of(client).findObjectById(Ice.stringToIdentity("added")))

    def test_only_a_listed_certificate_may_take_the_role_of_master(self):
        self.start_both()
        self.assertIn("MasterNames", Api(self.master).post("/replicas/slave1/promote", status=409))
        self.slave.stop()
        self.master.stop()
        self.start_both(**{"Muster.Registry.MasterNames": "Master, slave1"})
        Api(self.master).post("/replicas/slave1/promote")
        wait_active_slaves(self.slave, 1)

    def test_the_user_of_a_secure_connection_is_the_subject_of_its_certificate(self):
        self.start_both(**{"IceGrid.Registry.AdminSSLPermissionsVerifier": f"{INSTANCE}/NullSSLPermissionsVerifier"})
        with self.client(self.alice) as client:
            registry = IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Registry"))
            admin = registry.createAdminSessionFromSecureConnection().getAdmin()
            admin.addApplication(IceGrid.ApplicationDescriptor(name="app"))
            self.assertIn("CN=alice", admin.getApplicationInfo("app").createUser)

    def test_a_client_opens_a_session_with_its_certificate(self):
        self.master.start(**self.authority.issue("Master"),
                          **{"IceGrid.Registry.SSLPermissionsVerifier": f"{INSTANCE}/NullSSLPermissionsVerifier"})

        def client_sessions():
            return self.master.metrics()['muster_sessions{kind="client"}']
        with self.client(self.alice) as client:
            registry = IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Registry"))
            session = registry.createSessionFromSecureConnection()
            session.keepAlive()
            self.assertEqual(client_sessions(), 1)
            session.destroy()
            self.assertEqual(client_sessions(), 0)
            with self.assertRaises(IceGrid.PermissionDeniedException):
                registry.createAdminSessionFromSecureConnection()  # No AdminSSLPermissionsVerifier is set.

    def test_a_verifier_gets_the_certificate_and_only_its_consent_opens_a_session(self):
        seen = set()

        class Verifier(Glacier2.SSLPermissionsVerifier):
            def authorize(self, info, current):
                seen.add((ssl.PEM_cert_to_DER_cert(info.certs[0]), info.remoteHost, info.localPort))
                verdict = current.ctx["verdict"]
                if verdict == "raise":
                    raise Glacier2.PermissionDeniedException("raised")
                if verdict == "fail":
                    raise Ice.ObjectNotExistException()
                return verdict == "allow", "returned"
        adapter = self.enterContext(communicator()).createObjectAdapterWithEndpoints("Verifier", "tcp -h 127.0.0.1")
        adapter.activate()
        self.master.start(**self.authority.issue("Master"),
                          **{"IceGrid.Registry.AdminSSLPermissionsVerifier": str(adapter.addWithUUID(Verifier()))})
        with self.client(self.alice, self.master) as client:
            registry = IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Registry"))
            for verdict, reason in (("deny", "returned"), ("raise", "raised"), ("fail", "internal server error")):
                with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
                    registry.createAdminSessionFromSecureConnection({"verdict": verdict})
                self.assertEqual(raised.exception.reason, reason)
            session = registry.createAdminSessionFromSecureConnection({"verdict": "allow"})
            self.assertEqual(session.getReplicaName(), "Master")
        certificate = ssl.PEM_cert_to_DER_cert(Path(self.alice["IceSSL.CertFile"]).read_text())
        self.assertEqual(seen, {(certificate, "127.0.0.1", self.master.client_port)})

    def test_a_client_without_a_certificate_gets_no_session_from_its_connection(self):
        self.master.start(**self.authority.issue("Master"), **{
            "IceSSL.VerifyPeer": "1",
            "IceGrid.Registry.SSLPermissionsVerifier": f"{INSTANCE}/NullSSLPermissionsVerifier"})
        with self.client(self.authority.trust(), self.master) as client:
            registry = IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Registry"))
            with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
                registry.createSessionFromSecureConnection()
        self.assertEqual(raised.exception.reason, "empty user DN")

    def test_a_slave_with_tls_follows_a_master_without_tls_only_if_its_default_locator_lists_that_master(self):
        # The master's client endpoint uses TLS, but its internal endpoint is plain tcp. A slave with TLS follows such a
        # master only if its configured or discovered locator lists the master. That holds for slave1, but not slave2.
        plain_endpoint = f"tcp -h 127.0.0.1 -p {self.master.internal_port}"
        no_name_check = {"IceGrid.Registry.RequireReplicaCertCN": "0"}
        self.master.start(**self.authority.issue("Master"), **no_name_check,
                          **{"IceGrid.Registry.Internal.Endpoints": plain_endpoint})
        self.slave.start(**self.authority.issue("slave1"), **no_name_check)
        wait_active_slaves(self.master, 1)
        new_slave = self.grid.add("slave2")
        new_slave.start(wait=False, **self.authority.issue("slave2"), **no_name_check,
                        **{"Ice.Default.Locator": self.grid.locator_of(self.slave)})
        new_slave.wait_log("no data yet")
        self.assertFalse(new_slave.accepts_clients(), "the slave got a copy")
        self.assertEqual(self.master.metrics()["muster_active_slaves"], 1)
        # When the master restarts with TLS on its internal endpoint, slave2 follows it too.
        self.master.stop()
        self.master.start(**self.authority.issue("Master"), **no_name_check)
        new_slave.wait_serving()

    def test_stock_icegridadmin_works_with_its_certificate(self):
        self.start_both(**{"IceGrid.Registry.AdminSSLPermissionsVerifier": f"{INSTANCE}/NullSSLPermissionsVerifier"})
        tls_options = [f"--{name}={value}" for name, value in self.alice.items()]
        for login in (["--ssl"], ["-u", "alice", "-p", "any"], ["--ssl", "--replica", "slave1"]):
            result = subprocess.run(
                ["icegridadmin", f"--Ice.Default.Locator={self.grid.locator}", *tls_options, *login, "-e",
                 "registry list"], capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
            self.assertEqual(sorted(result.stdout.split()), ["Master", "slave1"])

    def test_muster_ping_uses_the_given_tls_properties(self):
        self.master.start(**self.authority.issue("Master"))

        def ping(*properties):
            return subprocess.run([MUSTER, "ping", "--locator", self.grid.locator_of(self.master), *properties],
                                  capture_output=True, text=True, timeout=60, check=False)
        # The properties may also come from the replica's own configuration file. `muster ping` does not open the
        # endpoints that this file configures.
        for properties in ([f"--{name}={value}" for name, value in self.alice.items()],
                           [f"--Ice.Config={os.path.join(self.master.directory, 'registry.conf')}"]):
            result = ping(*properties)
            self.assertEqual((result.returncode, result.stderr), (0, ""), result.stdout)
            self.assertIn(f": up, {INSTANCE}/Registry ", result.stdout)
        result = ping(f"--IceSSL.CAs={self.authority.path('ca.pem')}")
        self.assertEqual((result.returncode, result.stderr), (1, ""), result.stdout)
        self.assertIn("no answer", result.stdout)

    def test_changes_lost_when_a_slave_was_promoted_can_be_applied_again_over_tls(self):
        self.start_both()
        self.slave.stop()
        wait_active_slaves(self.master, 0)
        with self.client(self.alice, self.master) as client, admin_session(client, INSTANCE) as admin:
            admin.addObjectWithType(client.stringToProxy("lost:ssl -h 127.0.0.1 -p 1"), TYPE)
        self.master.kill()
        self.slave.replica_name = "Master"
        self.slave.start(**self.authority.issue("Master"), **{"Ice.Default.Locator": self.grid.locator})
        self.master.replica_name = "slave9"
        self.master.start(**self.authority.issue("slave9"),
                          **{"Ice.Default.Locator": self.grid.locator_of(self.slave)})
        diverged_file, = glob.glob(os.path.join(self.master.database, "diverged-*"))
        result = subprocess.run(
            [MUSTER, "db", "diverged", "--apply", diverged_file,
             f"--Ice.Default.Locator={self.grid.locator_of(self.slave)}",
             *(f"--{name}={value}" for name, value in self.alice.items())],
            capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((result.returncode, result.stderr), (0, ""), result.stdout)
        with self.client(self.alice, self.slave) as client:
            self.assertTrue(locator_of(client).findObjectById(Ice.stringToIdentity("lost")))

    def test_connections_without_a_certificate_of_the_authority_are_refused(self):
        self.start_both()
        untrusted = Authority(self.grid.directory, "theirs").issue("stranger")
        untrusted["IceSSL.CAs"] = self.authority.path("ca.pem")
        for certificate in (self.authority.trust(), untrusted):
            with self.client(certificate) as client:
                for replica in (self.master, self.slave):
                    for port in (replica.client_port, replica.server_port, replica.internal_port):
                        proxy = client.stringToProxy(f"{INSTANCE}/MusterReplica:ssl -h 127.0.0.1 -p {port}")
                        with self.assertRaises(REFUSALS, msg=f"{replica.name} {port}"):
                            proxy.ice_ping()
                    # The port expects TLS, so a plain-text request is never answered.
                    plain_proxy = client.stringToProxy(
                        f"{INSTANCE}/MusterReplica:tcp -h 127.0.0.1 -p {replica.internal_port}")
                    with self.assertRaises((*REFUSALS, Ice.InvocationTimeoutException)):
                        plain_proxy.ice_invocationTimeout(500).ice_ping()
        # Connections with a valid certificate still work.
        with self.client(self.alice) as client, admin_session(client, INSTANCE) as admin:
            admin.addObjectWithType(client.stringToProxy("added:ssl -h 127.0.0.1 -p 1"), TYPE)
        wait_active_slaves(self.master, 1)

    def test_a_slave_with_another_name_in_its_certificate_is_refused(self):
        self.master.start(**self.authority.issue("Master"))
        self.slave.start(wait=False, **self.authority.issue("somebody"))
        self.slave.wait_log("RequireReplicaCertCN")
        self.master.wait_log("somebody")
        self.assertFalse(self.slave.accepts_clients(), "the slave got a copy")
        self.assertEqual(self.master.metrics()["muster_active_slaves"], 0)

        self.slave.kill()
        self.slave.start(**self.authority.issue("slave1"))
        wait_active_slaves(self.master, 1)

    def test_a_master_with_another_name_in_its_certificate_is_refused(self):
        self.start_both()
        with self.client(self.alice) as client, admin_session(client, INSTANCE) as admin:
            admin.addObjectWithType(client.stringToProxy("kept:ssl -h 127.0.0.1 -p 1"), TYPE)
        self.master.kill()
        self.slave.kill()
        self.master.start(**self.authority.issue("impostor"))
        self.slave.start(wait=False, **self.authority.issue("slave1"))
        self.slave.wait_log("impostor")
        self.master.wait_log("question_refused")
        # The slave serves its own copy of the database. It may begin to do so before or after it refuses the master.
        wait_until(self.slave.accepts_clients, "the slave answers")
        with self.client(self.alice, self.slave) as client:
            self.assertTrue(locator_of(client).findObjectById(Ice.stringToIdentity("kept")))
        self.assertEqual(self.master.metrics()["muster_active_slaves"], 0)

    def test_a_slave_without_a_certificate_gets_no_copy_and_logs_why(self):
        self.master.start(**self.authority.issue("Master"))
        self.slave.protocol = "tcp"  # With ssl, the slave's own endpoints would need a certificate.
        self.slave.start(wait=False, **{"IceGrid.Registry.RequireReplicaCertCN": "0"}, **self.authority.trust())
        self.slave.wait_log("no_master")
        self.assertFalse(self.slave.accepts_clients(), "the slave got a copy")
        self.assertEqual(self.master.metrics()["muster_active_slaves"], 0)

    def test_replicas_need_a_certificate_even_if_clients_do_not(self):
        lenient = {"IceSSL.VerifyPeer": "1", "IceGrid.Registry.RequireReplicaCertCN": "0"}
        self.master.start(**self.authority.issue("Master"), **lenient)
        with self.client(self.authority.trust(), self.master) as client:
            locator_of(client).ice_ping()
        self.slave.protocol = "tcp"
        self.slave.start(wait=False, **self.authority.trust(), **lenient)
        for replica in (self.master, self.slave):
            replica.wait_log("sent no certificate")
        self.assertFalse(self.slave.accepts_clients(), "the slave got a copy")
        self.slave.stop()
        self.slave.protocol = "ssl"
        self.slave.start(**self.authority.issue("slave1"), **lenient)
        wait_active_slaves(self.master, 1)

    def test_an_expired_certificate_is_reported_on_both_sides(self):
        self.master.start(**self.authority.issue("Master"))
        self.slave.start(wait=False, **self.authority.issue("slave1", days=-1))
        self.slave.wait_log("certificate_lapsed")
        self.slave.wait_log("replica_passed_over")
        self.slave.stop()
        self.master.stop()
        self.master.start(wait=False, **self.authority.issue("Master", days=-1))
        self.master.wait_log("certificate_lapsed")
        self.slave.start(wait=False, **self.authority.issue("slave1"))
        self.slave.wait_log("certificate has expired")
        self.master.wait_log("event=serving")
        self.assertEqual(self.master.health()["status"], "not serving")
        self.assertIn("IceSSL.CertFile", self.master.health()["trouble"])


class MixedTest(unittest.TestCase):
    """The replicas use TLS among themselves, and the clients use plain TCP."""

    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.authority = Authority(self.grid.directory, "ours")
        self.master = self.grid.add("Master")

    def tls_properties(self, replica):
        return {**self.authority.issue(replica.name),
                "IceGrid.Registry.Internal.Endpoints": f"ssl -h 127.0.0.1 -p {replica.internal_port}"}

    def add_false_master(self, **ports):
        """Adds an impostor that calls itself Master but has no certificate.

        `ports` makes it listen where the real master did, for example `client_port=self.master.client_port`.
        """
        false_master = self.grid.add("forger")
        false_master.replica_name = "Master"
        for name, port in ports.items():
            setattr(false_master, name, port)
        return false_master

    def test_a_slave_with_tls_takes_no_copy_from_a_false_master_at_the_client_port(self):
        slave = self.grid.add("slave1")
        self.master.start(**self.tls_properties(self.master))
        slave.start(**self.tls_properties(slave))
        wait_active_slaves(self.master, 1)
        self.master.kill()
        self.add_false_master(client_port=self.master.client_port).start()
        new_slave = self.grid.add("slave2")
        new_slave.start(wait=False, **self.tls_properties(new_slave),
                        **{"Ice.Default.Locator": self.grid.locator_of(self.master)})
        new_slave.wait_log("no internal endpoint with TLS")
        new_slave.wait_log("no data yet")
        self.assertFalse(new_slave.accepts_clients(), "the slave got a copy")

    def test_a_slave_restarted_with_tls_does_not_follow_a_false_master_at_the_old_plain_internal_port(self):
        slave = self.grid.add("slave1")
        self.master.start()
        slave.start()
        wait_active_slaves(self.master, 1)
        self.master.stop()
        slave.stop()
        false_master = self.add_false_master(internal_port=self.master.internal_port)
        shutil.copytree(self.master.database, false_master.database)
        false_master.start()
        slave.start(wait=False, **self.tls_properties(slave),
                    **{"Ice.Default.Locator": self.grid.locator_of(self.master)})
        slave.wait_log("no internal endpoint with TLS")
        slave.wait_log("no master answers")
        self.assertEqual(false_master.metrics()["muster_active_slaves"], 0)


if __name__ == "__main__":
    unittest.main()
