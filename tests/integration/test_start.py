"""A replica's interrupted starts, its notifications to systemd, its `Ice.Admin` object, and a read-only master."""

import os
import signal
import socket
import subprocess
import unittest

import Ice
from support.grid import MUSTER, WAIT_MAX_S, Grid, free_port, wait_until
from support.ice_client import IceGrid, communicator, locator_of
from support.objects import TYPE, ObjectAdder, add, administration, dummy_proxy, object_names, wait_active_slaves


class InterruptedStartTest(unittest.TestCase):
    def start_moments(self, replica):
        """Maps the name of each moment in the replica's start to a function that tells whether it has been reached."""
        return {
            "immediately": lambda: True,
            "when /proc shows its command line": lambda: b"registry" in command_line(replica.process.pid),
            "when its directory is locked": lambda: os.path.exists(os.path.join(replica.database, "muster.lock")),
            "when it writes to its log": replica.log,
            "when it accepts connections": replica.accepts_clients,
        }

    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master")
        self.master.start()
        add(self.master, "kept")
        self.master.stop()

    def test_sigterm_ends_a_start_at_any_moment(self):
        for moment, is_reached in self.start_moments(self.master).items():
            with self.subTest(moment):
                if os.path.exists(self.master.log_file):
                    os.remove(self.master.log_file)
                self.master.start(wait=False)
                wait_until(is_reached, moment)
                self.master.signal(signal.SIGTERM)
                # If the program has not installed its signal handler yet, the signal kills it.
                self.assertIn(self.master.wait_end(), (0, -signal.SIGTERM))
        self.master.start()
        self.assertEqual(object_names(self.master), {"kept"})

    def test_kill_9_at_any_moment_of_a_start_leaves_a_database_that_opens(self):
        for moment, is_reached in self.start_moments(self.master).items():
            with self.subTest(moment):
                self.master.start(wait=False)
                wait_until(is_reached, moment)
                self.master.kill()
                subprocess.run([MUSTER, "db", "check", self.master.database], check=True, capture_output=True)
        self.master.start()
        self.assertEqual(object_names(self.master), {"kept"})

    def test_a_new_slave_gets_a_complete_copy_despite_kill_9_at_any_moment_of_its_start(self):
        self.master.start(**{"Muster.Registry.Log.MaxChanges": "1"})
        with ObjectAdder(self.master, "many") as adder:
            adder.wait_acknowledged(2000)
        expected = object_names(self.master)
        slave = self.grid.add("slave1")
        for moment, is_reached in self.start_moments(slave).items():
            with self.subTest(moment):
                slave.start(wait=False)
                wait_until(is_reached, moment)
                slave.kill()
        slave.start()
        self.assertEqual(object_names(slave), expected)


def command_line(pid):
    with open(f"/proc/{pid}/cmdline", "rb") as file:
        return file.read()


class ServiceTest(unittest.TestCase):
    """The notifications to systemd (sd_notify)."""

    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.socket = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.path = os.path.join(self.grid.directory, "notify")
        self.socket.bind(self.path)

    def notification(self, timeout_s):
        self.socket.settimeout(timeout_s)
        return self.socket.recv(4096).decode().splitlines()

    def test_a_replica_reports_ready_when_it_serves_and_reports_stopping_when_it_ends(self):
        master, slave = self.grid.add("Master"), self.grid.add("slave1")
        slave.start(wait=False, env={"NOTIFY_SOCKET": self.path})
        slave.wait_log("no data yet")
        with self.assertRaises(TimeoutError):
            self.notification(0.01)
        master.start()
        self.assertIn("READY=1", self.notification(WAIT_MAX_S))
        self.assertTrue(slave.accepts_clients())
        slave.stop()
        self.assertIn("STOPPING=1", self.notification(WAIT_MAX_S))

    def test_a_slave_that_waits_for_its_master_does_not_hold_up_the_boot(self):
        master, slave = self.grid.add("Master"), self.grid.add("slave1")
        slave.start(wait=False, env={"NOTIFY_SOCKET": self.path})
        ready, status = self.notification(WAIT_MAX_S)
        self.assertEqual(ready, "READY=1")
        self.assertRegex(status, "^STATUS=waiting: .*master")
        master.start()
        self.assertIn("STATUS=replica slave1 serves", self.notification(WAIT_MAX_S))

    def test_a_replaced_master_that_restarts_never_reports_ready_and_accepts_no_connections(self):
        master, slave = self.grid.add("Master").start(), self.grid.add("slave1").start()
        wait_active_slaves(master, 1)
        add(master, "both have it")
        master.kill()
        slave.stop()
        slave.replica_name = "Master"  # Restarting a slave under this name promotes it to master.
        slave.start(**{"Ice.Default.Locator": self.grid.locator})
        os.remove(master.log_file)
        # Start the old master several times. If it wrongly opens its port for a moment, a single try could miss that.
        for attempt in range(6):
            master.start(wait=False, env={"NOTIFY_SOCKET": self.path})
            has_accepted = False
            while master.is_running():
                has_accepted = has_accepted or master.accepts_clients()
            self.assertEqual(master.wait_end(), 1)
            self.assertFalse(has_accepted)
            self.assertEqual(self.notification(WAIT_MAX_S), ["STOPPING=1"], f"attempt {attempt}")
        self.assertNotIn("event=serving", master.log())

        daemon = subprocess.run(
            [MUSTER, "registry", f"--Ice.Config={master.write_configuration(master.configuration())}", "--daemon"],
            capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(daemon.returncode, 1)
        self.assertIn("another master has taken over", daemon.stderr)


class IceAdminTest(unittest.TestCase):
    """The `Process` facet of a replica's `Ice.Admin` object, called by an ordinary Ice client."""

    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.client = self.enterContext(communicator())

    def start(self, name, **properties):
        port = free_port()
        replica = self.grid.add(name)
        replica.start(wait=False, **{"Ice.Admin.Endpoints": f"tcp -h 127.0.0.1 -p {port}",
                                     "Ice.Admin.InstanceName": name, **properties})
        facet = self.client.stringToProxy(f"{name}/admin -f Process:tcp -h 127.0.0.1 -p {port}")
        return replica, wait_until(lambda: Ice.ProcessPrx.checkedCast(facet), "the facet answers")

    def check_ended(self, replica):
        self.assertEqual(replica.wait_end(), 0)
        self.assertIn("event=stopped", replica.log())

    def test_shutdown_ends_a_replica_cleanly(self):
        master, master_process = self.start("Master")
        slave, slave_process = self.start("slave1")
        wait_active_slaves(master, 1)
        master_process.writeMessage("written by ice", 2)  # 2 is standard error
        master.wait_log("written by ice")
        slave_process.shutdown()
        self.check_ended(slave)
        # The slave has told the master that it is leaving, so the master logs no broken connection.
        wait_active_slaves(master, 0)
        self.assertNotIn("broke", master.log())
        master_process.shutdown()
        self.check_ended(master)

    def test_shutdown_ends_a_slave_that_has_no_copy_yet(self):
        slave, process = self.start("slave1", **{"Ice.Default.Locator": f"TestGrid/Locator:tcp -p {free_port()}"})
        process.shutdown()
        self.check_ended(slave)

    def test_the_facet_exists_only_if_it_is_configured(self):
        master = self.grid.add("Master").start()
        facet = self.client.stringToProxy(f"Master/admin -f Process:{master.client_endpoint}")
        with self.assertRaises(Ice.ObjectNotExistException):
            facet.ice_ping()


class ReadOnlyTest(unittest.TestCase):
    def test_a_read_only_master_answers_and_refuses_changes(self):
        with Grid() as grid:
            master = grid.add("Master").start()
            add(master, "kept")
            master.stop()
            master.start("--readonly", wait=False)
            wait_until(lambda: object_names(master) == {"kept"}, "the master answers")
            with administration(master) as (client, admin):
                for change in (lambda: admin.addObjectWithType(dummy_proxy(client, "new"), TYPE),
                               lambda: admin.removeObject(Ice.Identity(name="kept")),
                               lambda: admin.addApplication(IceGrid.ApplicationDescriptor(name="app"))):
                    with self.assertRaises(IceGrid.DeploymentException) as raised:
                        change()
                    self.assertIn("read", raised.exception.reason)
                with self.assertRaises((Ice.UnknownException, Ice.AdapterNotFoundException)):
                    locator_of(client).getRegistry().setAdapterDirectProxy("adapter", dummy_proxy(client, "dummy"))
            # A read-only master gives no slave a copy, so that the operator can inspect the data before it spreads.
            slave = grid.add("slave1").start(wait=False)
            slave.wait_phase("refused")
            slave.wait_log("--readonly")
            self.assertFalse(slave.accepts_clients())
            master.stop()
            master.start()
            slave.wait_serving()
            add(master, "new")
            self.assertEqual(object_names(slave), {"kept", "new"})


if __name__ == "__main__":
    unittest.main()
