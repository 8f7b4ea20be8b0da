"""Client and administrative sessions: which users get one, what they may do with it, and when it ends."""

import os
import subprocess
import unittest

import Ice
from support.grid import INSTANCE, Grid, wait_until
from support.ice_client import IceGrid, communicator
from support.objects import TYPE, dummy_proxy, duration_s, wait_active_slaves

SESSION_COUNT = 100000
BATCH_SIZE = 64


def registry_of(client, replica):
    suffix = "" if replica.replica_name == "Master" else f"-{replica.replica_name}"
    return IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Registry{suffix}"))


def session_count(replica):
    metrics = replica.metrics()
    return sum(value for name, value in metrics.items() if name.startswith("muster_sessions{"))


class SessionsTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.communicator = self.enterContext(self.client())

    def client(self, replica=None):
        return communicator(self.grid.locator_of(replica or self.master), Ice__RetryIntervals="-1")

    def add_slave(self):
        slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)
        return slave

    def session(self, client, user="alice", replica=None):
        return registry_of(client, replica or self.master).createAdminSession(user, "any")

    def test_destroying_a_session_also_destroys_its_objects(self):
        session = self.session(self.communicator)
        admin = session.getAdmin()
        self.assertEqual(session.getReplicaName(), "Master")
        session.keepAlive()
        self.assertEqual(admin.getAllRegistryNames(), ["Master"])
        session.destroy()
        for call in (session.keepAlive, session.destroy, admin.getAllRegistryNames):
            with self.assertRaises(Ice.ObjectNotExistException):
                call()

    def test_a_session_ends_with_its_connection(self):
        with self.client() as other_client:
            self.session(other_client)
            self.assertEqual(session_count(self.master), 1)
        wait_until(lambda: session_count(self.master) == 0, "the session has ended with its connection")

    def test_a_session_ends_when_its_client_is_silent(self):
        self.master.stop()
        self.master.start(**{"IceGrid.Registry.SessionTimeout": "1"})
        silent = registry_of(self.communicator, self.master).createAdminSession("silent", "any")
        silent.ice_getConnection().setACM(60, Ice.ACMClose.CloseOff, Ice.ACMHeartbeat.HeartbeatOff)
        with self.client() as other_client:
            active = self.session(other_client)
            active.ice_getConnection().setACM(1, Ice.ACMClose.CloseOff, Ice.ACMHeartbeat.HeartbeatAlways)
            wait_until(lambda: session_count(self.master) == 1, "the silent session has ended")
            active.keepAlive()
        with self.assertRaises((Ice.ObjectNotExistException, Ice.ConnectionLostException, Ice.CloseConnectionException,
                                Ice.ConnectionTimeoutException)):
            silent.keepAlive()

    def test_session_and_admin_answer_only_on_their_own_connection(self):
        session = self.session(self.communicator)
        admin = session.getAdmin()
        with self.client() as other_client:
            for proxy in (session, admin):
                copied_proxy = other_client.stringToProxy(self.communicator.proxyToString(proxy))
                with self.assertRaises(Ice.ObjectNotExistException):
                    copied_proxy.ice_ping()
            IceGrid.RegistryPrx.uncheckedCast(registry_of(other_client, self.master)).createAdminSession(
                "mallory", "any")
            with self.assertRaises(Ice.ObjectNotExistException):
                IceGrid.AdminPrx.uncheckedCast(
                    other_client.stringToProxy(self.communicator.proxyToString(admin))).removeObject(
                        Ice.Identity(name="x"))
        admin.getAllRegistryNames()

    def test_only_one_session_has_the_update_lock_and_refusals_name_its_user(self):
        holder = self.session(self.communicator, "alice")
        application = IceGrid.ApplicationDescriptor(name="app")
        holder.startUpdate()
        holder.startUpdate()
        with self.client() as client:
            other = self.session(client, "bob")
            for call in (other.startUpdate, other.finishUpdate,
                         lambda: other.getAdmin().addApplication(application)):
                with self.assertRaises(IceGrid.AccessDeniedException) as raised:
                    call()
                self.assertEqual(raised.exception.lockUserId, "alice")
            # The lock protects only applications.
            other.getAdmin().addObjectWithType(dummy_proxy(client, "free"), TYPE)
            holder.getAdmin().addApplication(application)
            holder.finishUpdate()
            other.startUpdate()
            with self.assertRaises(IceGrid.AccessDeniedException) as raised:
                holder.startUpdate()
            self.assertEqual(raised.exception.lockUserId, "bob")
        # Bob's connection has closed, which ends his session and releases its lock.

        def try_lock():
            holder.startUpdate()
            return True
        wait_until(try_lock, "the lock is free again")
        holder.finishUpdate()

    def test_the_timeouts_are_those_of_the_configuration(self):
        registry = registry_of(self.communicator, self.master)
        self.assertEqual((registry.getSessionTimeout(), registry.getACMTimeout()), (30, 30))
        slave = self.grid.add("slave1").start(**{"IceGrid.Registry.SessionTimeout": "7"})
        with self.client(slave) as client:
            registry = registry_of(client, slave)
            self.assertEqual((registry.getSessionTimeout(), registry.getACMTimeout()), (7, 7))
        other_slave = self.grid.add("slave2").start(**{"IceGrid.Registry.Client.ACM.Timeout": "11"})
        with self.client(other_slave) as client:
            registry = registry_of(client, other_slave)
            self.assertEqual((registry.getSessionTimeout(), registry.getACMTimeout()), (30, 11))

    def test_a_slave_gives_administrative_sessions_and_denies_client_sessions(self):
        slave = self.add_slave()
        with self.client(slave) as client:
            self.assertEqual(self.session(client, replica=slave).getReplicaName(), "slave1")
            with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
                registry_of(client, slave).createSession("alice", "any")
            self.assertIn("master", raised.exception.reason)
            self.assertIn("Master", raised.exception.reason)
        client_session = registry_of(self.communicator, self.master).createSession("alice", "any")
        client_session.keepAlive()
        client_session.destroy()

    def test_a_secure_session_is_refused_on_a_plain_connection(self):
        with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
            registry_of(self.communicator, self.master).createAdminSessionFromSecureConnection()
        self.assertTrue(raised.exception.reason)

    def test_memory_stays_flat_when_sessions_come_and_go(self):
        registry = registry_of(self.communicator, self.master)

        def create_and_destroy_sessions(count):
            for _ in range(count // BATCH_SIZE):
                sessions = [call.result() for call in
                            [registry.createAdminSessionAsync("alice", "any") for _ in range(BATCH_SIZE)]]
                for call in [session.destroyAsync() for session in sessions]:
                    call.result()

        if os.environ.get("MUSTER_SANITIZED"):
            # A sanitizer delays the reuse of freed memory, so the process grows even without a leak. Rely on the
            # sanitizer's own leak check at exit instead.
            create_and_destroy_sessions(SESSION_COUNT // 5)
            self.assertEqual(session_count(self.master), 0)
            self.assertEqual(self.master.stop(), 0)
            return
        create_and_destroy_sessions(SESSION_COUNT // 20)
        before = self.master.anonymous_kb()
        create_and_destroy_sessions(SESSION_COUNT)
        self.assertEqual(session_count(self.master), 0)
        # Memory must grow by less than 50 bytes per session. The division converts bytes to kB.
        self.assertLess(self.master.anonymous_kb() - before, SESSION_COUNT * 50 // 1000)

    def test_sessions_over_the_limit_are_denied_and_the_reason_names_the_limit(self):
        self.master.stop()
        self.master.start(**{"Muster.Registry.SessionsMax": "3"})
        with self.client() as client:
            sessions = [self.session(client) for _ in range(3)]
            with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
                self.session(client)
            self.assertIn("3", raised.exception.reason)
            sessions[0].destroy()
            self.session(client)


class PasswordTest(unittest.TestCase):
    def hash_password(self, password, method):
        return subprocess.run(["openssl", "passwd", method, password], capture_output=True, text=True,
                              check=True).stdout.strip()

    def setUp(self):
        self.grid = self.enterContext(Grid(properties={"IceGrid.Registry.AdminPermissionsVerifier": None,
                                                       "IceGrid.Registry.PermissionsVerifier": None}))
        self.master = self.grid.add("Master")

    def create_session(self, operation, user, password):
        with communicator(self.grid.locator) as client:
            return getattr(registry_of(client, self.master), operation)(user, password)

    def denial_reason(self, operation, user, password):
        with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
            self.create_session(operation, user, password)
        return raised.exception.reason

    def test_a_password_file_accepts_only_the_right_passwords(self):
        path = os.path.join(self.grid.directory, "passwords")
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"alice {self.hash_password('wonderland', '-6')}\nbob {self.hash_password('builder', '-5')}\n")
        # Configure the file for administrative sessions only. Client sessions have no verifier.
        self.master.start(**{"IceGrid.Registry.AdminCryptPasswords": path})
        for user, password in (("alice", "wonderland"), ("bob", "builder")):
            self.assertTrue(self.create_session("createAdminSession", user, password))
        for user, password in (("alice", "builder"), ("alice", ""), ("bob", "wonderland"), ("carol", "x"), ("", "x")):
            self.denial_reason("createAdminSession", user, password)
        self.assertIn("IceGrid.Registry.PermissionsVerifier",
                      self.denial_reason("createSession", "alice", "wonderland"))

    def test_without_a_verifier_sessions_are_refused_and_the_reason_names_the_property(self):
        self.master.start()
        for operation, name in (("createAdminSession", "IceGrid.Registry.AdminPermissionsVerifier"),
                                ("createSession", "IceGrid.Registry.PermissionsVerifier")):
            self.assertIn(name, self.denial_reason(operation, "alice", "any"))

    def test_a_verifier_that_does_not_answer_times_out_and_delays_no_others(self):
        with communicator() as host:
            adapter = host.createObjectAdapterWithEndpoints("Held", "tcp -h 127.0.0.1")
            # The adapter is never activated, so requests arrive but are not dispatched.
            verifier = adapter.createDirectProxy(Ice.stringToIdentity("verifier"))
            self.master.start(**{
                "IceGrid.Registry.AdminPermissionsVerifier": host.proxyToString(verifier),
                "IceGrid.Registry.PermissionsVerifier": f"{INSTANCE}/NullPermissionsVerifier",
                "Muster.Registry.VerifierTimeout": "1500",
            })
            with communicator(self.grid.locator) as client:
                pending_call = registry_of(client, self.master).createAdminSessionAsync("alice", "any")
                self.assertLess(duration_s(lambda: self.create_session("createSession", "bob", "any")), 1)
                self.assertFalse(pending_call.done())
                with self.assertRaises(IceGrid.PermissionDeniedException):
                    pending_call.result(10)


if __name__ == "__main__":
    unittest.main()
