"""Faults of a replica, and their effect on the other replicas.

A replica is suspended, is killed, runs out of space, loses its master, or has the same name as another.
"""

import os
import shutil
import signal
import subprocess
import time
import unittest

import Ice
from support.forgetful_firewall import ForgetfulFirewall
from support.grid import MUSTER, WAIT_MAX_S, Grid, suspend, wait_until
from support.ice_client import IceGrid, communicator, locator_of
from support.objects import (TYPE, ObjectAdder, add, administration, dummy_proxy, duration_s, locate, object_names,
                             wait_active_slaves)
from support.privileges import IS_ROOT, also_as_root
from test_stock_cpp import Pinger

# The master waits for a silent slave until Muster.Registry.ReplicationTimeout expires, by default after 2 s.
ONE_WAIT_S = 4  # the time limit for a call during which that timeout expires once
NO_WAIT_S = 1  # the time limit for a call that waits for no silent slave


class SuspendedSlaveTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.suspended = self.grid.add("slave1").start()
        self.other = self.grid.add("slave2").start()
        wait_active_slaves(self.master, 2)
        add(self.master, "before")

    def test_a_suspended_slave_delays_only_one_change_and_no_locate_request(self):
        with administration(self.master) as (client, admin):
            self.suspended.suspend()
            start_time = time.monotonic()
            waited_s = []
            first = admin.addObjectWithTypeAsync(dummy_proxy(client, "first"), TYPE)
            first.add_done_callback(lambda _: waited_s.append(time.monotonic() - start_time))
            for replica in (self.master, self.other):
                self.assertLess(duration_s(lambda replica=replica: locate(replica, "before")), NO_WAIT_S, replica.name)
            first.result()
            wait_until(lambda: waited_s, "the change is answered")
            self.assertGreater(waited_s[0], 1, "the change did not wait for an active slave")
            self.assertLess(waited_s[0], ONE_WAIT_S)

            second_s = duration_s(lambda: admin.addObjectWithType(dummy_proxy(client, "second"), TYPE))
            self.assertLess(second_s, NO_WAIT_S)
            metrics = self.master.metrics()
            self.assertEqual(metrics["muster_active_slaves"], 1)
            self.assertEqual(metrics['muster_slaves_dropped_total{reason="timed_out"}'], 1)
            self.assertEqual(object_names(self.other), {"before", "first", "second"})
        self.assertIn("slave1", self.master.log())

    def test_two_suspended_slaves_delay_many_changes_by_only_one_timeout(self):
        # The test suspends `self.suspended` and a third slave. The slave `self.other` keeps answering.
        third = self.grid.add("slave3").start()
        wait_active_slaves(self.master, 3)
        with administration(self.master) as (client, admin):
            for slave in (self.suspended, third):
                slave.suspend()
            start_time = time.monotonic()
            for change in [admin.addObjectWithTypeAsync(dummy_proxy(client, f"at-once-{n}"), TYPE) for n in range(12)]:
                change.result()
            waited_s = time.monotonic() - start_time
            self.assertGreater(waited_s, 1, "the changes did not wait for active slaves")
            self.assertLess(waited_s, ONE_WAIT_S)
            self.assertLess(duration_s(lambda: admin.addObjectWithType(dummy_proxy(client, "later"), TYPE)), NO_WAIT_S)
        self.assertEqual(self.master.metrics()['muster_slaves_dropped_total{reason="timed_out"}'], 2)
        for slave in (self.suspended, third):
            slave.resume()
        wait_active_slaves(self.master, 3)
        for slave in (self.suspended, self.other, third):
            self.assertEqual(len(object_names(slave)), 14)

    def test_a_suspended_slave_catches_up_when_it_resumes(self):
        self.suspended.suspend()
        add(self.master, "missed")
        wait_active_slaves(self.master, 1)
        self.suspended.resume()
        wait_active_slaves(self.master, 2)
        self.assertEqual(object_names(self.suspended), {"before", "missed"})
        add(self.master, "after")
        self.assertEqual(object_names(self.suspended), {"before", "missed", "after"})


class KilledSlaveTest(unittest.TestCase):
    def test_a_killed_slave_is_dropped_when_its_connection_closes_and_delays_no_change(self):
        # The timeout is longer than ONE_WAIT_S, so the test fails if the master waits for the timeout.
        with Grid(properties={"Muster.Registry.ReplicationTimeout": "30000"}) as grid:
            master, slave = grid.add("Master").start(), grid.add("slave1").start()
            wait_active_slaves(master, 1)
            slave.kill()
            self.assertLess(duration_s(lambda: add(master, "alone")), ONE_WAIT_S)
            wait_active_slaves(master, 0)
            self.assertEqual(master.metrics()['muster_slaves_dropped_total{reason="disconnected"}'], 1)
            slave.start()
            wait_active_slaves(master, 1)
            self.assertEqual(object_names(slave), {"alone"})

    def test_a_new_slave_becomes_active_and_stays_active(self):
        with Grid() as grid:
            master = grid.add("Master").start()
            slave = grid.add("slave1").start()
            wait_active_slaves(master, 1)
            with communicator(grid.locator_of(master)) as client:
                well_known = Ice.Identity("Query", grid.instance)
                wait_until(lambda: f"-p {slave.client_port}" in str(locator_of(client).findObjectById(well_known)),
                           "the proxy of the Query object includes the slave's endpoint")
            self.assertNotIn("slave_dropped", master.log())
            self.assertEqual(master.metrics()["muster_snapshots_sent_total"], 1)


class SilentConnectionTest(unittest.TestCase):
    def test_a_slave_whose_connection_is_silently_dropped_returns_on_a_new_one(self):
        with Grid() as grid:
            master = grid.add("Master")
            with ForgetfulFirewall(master.internal_port) as firewall:
                master.properties["IceGrid.Registry.Internal.PublishedEndpoints"] = master.endpoint(firewall.port)
                master.start()
                slave = grid.add("slave1").start()
                wait_active_slaves(master, 1)
                firewall.forget()
                wait_active_slaves(master, 0)
                add(master, "missed")
                wait_active_slaves(master, 1)
                self.assertEqual(object_names(slave), {"missed"})

    def test_a_slave_searches_for_its_master_on_a_new_connection_if_the_old_one_is_silent(self):
        with Grid() as grid:
            master, slave1 = grid.add("Master").start(), grid.add("slave1").start()
            wait_active_slaves(master, 1)
            master.kill()
            with ForgetfulFirewall(slave1.client_port) as firewall:
                slave2 = grid.add("slave2")
                slave2.start(wait=False,
                             **{"Ice.Default.Locator": f"{grid.instance}/Locator:{slave1.endpoint(firewall.port)}"})
                slave2.wait_log("no master answers")
                firewall.forget()
                master.start()
                slave2.wait_serving()


class SilentPeersTest(unittest.TestCase):
    # By default Ice waits a minute for a silent peer to close its connection. The master must stop much sooner.
    SHUTDOWN_LIMIT_S = 20

    def test_a_master_ends_despite_a_suspended_slave_and_client_and_answers_waiting_callers(self):
        with Grid(properties={"Muster.Registry.ReplicationTimeout": "60000"}) as grid:
            master, slave = grid.add("Master").start(), grid.add("slave1").start()
            wait_active_slaves(master, 1)
            with Pinger(grid.locator_of(master), f"{grid.instance}/Query") as pinger, \
                    administration(master) as (admin_client, admin):
                self.assertEqual(pinger.ping(1), (1, 0))  # one success, no failure
                slave.suspend()
                suspend(pinger.program.process)
                try:
                    change = admin.addObjectWithTypeAsync(dummy_proxy(admin_client, "waiting"), TYPE)
                    wait_until(lambda: locate(master, "waiting"), "the change waits only for the slave")
                    self.assertLess(duration_s(master.stop), self.SHUTDOWN_LIMIT_S)
                finally:
                    pinger.program.process.send_signal(signal.SIGCONT)
                with self.assertRaises(IceGrid.DeploymentException) as raised:
                    change.result(WAIT_MAX_S)
                self.assertIn("may be lost if another replica becomes the master", raised.exception.reason)


class KilledMasterTest(unittest.TestCase):
    ROUNDS = 4

    def test_every_acsnapshotd_object_is_there_after_each_kill_9(self):
        with Grid() as grid:
            master, slave = grid.add("Master").start(), grid.add("slave1").start()
            acknowledged, attempted = set(), set()
            for round_number in range(self.ROUNDS):
                wait_active_slaves(master, 1)
                with ObjectAdder(master, f"round{round_number}") as adder:
                    adder.wait_acknowledged(100 + 70 * round_number)
                    master.kill()
                acknowledged |= adder.acknowledged
                attempted |= adder.attempted
                self.assertEqual(acknowledged - object_names(slave), set(), "the slave has lost these objects")
                master.start()
                stored = object_names(master)
                self.assertEqual(acknowledged - stored, set(), "the master has lost these objects")
                self.assertEqual(stored - attempted, set(), "no client has added these objects")


class FullMapTest(unittest.TestCase):
    """The database fills LMDB's memory map."""

    SETTINGS = {
        "IceGrid.Registry.LMDB.MapSize": "1",
        "Muster.Registry.LMDB.MapSizeMax": "4",
        # Of the 4 MiB, about 1 MiB is reserved for deletions. The warning comes at 50% of the other 3 MiB.
        "Muster.Registry.LMDB.MapWarnPercent": "50",
        "Ice.MessageSizeMax": "0",
        "Muster.Registry.Log.MaxBytes": "65536",
    }
    OBJECTS_MAX = 400

    @staticmethod
    def big_proxy(client, number):
        """A proxy whose adapter has a very long id."""
        return client.stringToProxy(f"big{number}@" + "a" * 20000)

    def fill(self, client, admin):
        """Adds objects until one is refused. Returns the number of added objects and the reason for the refusal."""
        for number in range(self.OBJECTS_MAX):
            try:
                admin.addObjectWithType(self.big_proxy(client, number), TYPE)
            except IceGrid.DeploymentException as error:
                return number, error.reason
        return self.fail("the map never got full")

    def test_adding_is_refused_and_everything_else_works(self):
        with Grid(properties=self.SETTINGS) as grid:
            master, slave = grid.add("Master").start(), grid.add("slave1").start()
            wait_active_slaves(master, 1)
            with administration(master) as (client, admin):
                count, reason = self.fill(client, admin)
                self.assertGreater(count, 50)
                self.assertIn("full", reason)
                self.assertIn("4 MiB", reason)
                refusals = {name: value for name, value in master.metrics().items() if "changes_refused" in name}
                self.assertGreaterEqual(refusals['muster_changes_refused_total{reason="storage_full"}'], 1)

                for replica in (master, slave):
                    self.assertEqual(locate(replica, "big0").ice_getIdentity().name, "big0")
                for number in range(count):
                    admin.removeObject(Ice.Identity(name=f"big{number}"))
                self.assertEqual(object_names(slave), set())
                for number in range(count // 2):
                    admin.addObjectWithType(self.big_proxy(client, number), TYPE)
                self.assertEqual(len(object_names(slave)), count // 2)

    def test_a_log_line_and_a_metric_warn_in_advance(self):
        with Grid(properties=self.SETTINGS) as grid:
            master = grid.add("Master").start()

            def used_fraction():
                metrics = master.metrics()
                return metrics["muster_database_used_bytes"] / metrics["muster_database_map_limit_bytes"]

            with administration(master) as (client, admin):
                number = 0
                while used_fraction() < 0.6:
                    admin.addObjectWithType(self.big_proxy(client, number), TYPE)
                    number += 1

                def change_and_look_for_warning():
                    for adapter in ("A", "B"):
                        admin.updateObject(client.stringToProxy(f"big0@{adapter}"))
                    return "storage_filling" in master.log()

                wait_until(change_and_look_for_warning, "the log warns")
                admin.addObjectWithType(self.big_proxy(client, number), TYPE)

    def test_a_full_map_is_still_full_and_intact_after_a_restart(self):
        with Grid(properties=self.SETTINGS) as grid:
            master = grid.add("Master").start()
            with administration(master) as (client, admin):
                count, _ = self.fill(client, admin)
            master.kill()
            master.start()
            self.assertEqual(len(object_names(master)), count)
            with administration(master) as (client, admin):
                with self.assertRaises(IceGrid.DeploymentException):
                    admin.addObjectWithType(self.big_proxy(client, count), TYPE)
                admin.removeObject(Ice.Identity(name="big0"))
            self.assertEqual(len(object_names(master)), count - 1)

    def test_a_slave_with_too_small_a_map_reports_it_and_delays_no_change(self):
        with Grid() as grid:
            master = grid.add("Master").start()
            slave = grid.add("slave1", **{"IceGrid__Registry__LMDB__MapSize": "1",
                                          "Muster__Registry__LMDB__MapSizeMax": "2"})
            with administration(master) as (client, admin):
                for number in range(200):
                    admin.addObjectWithType(self.big_proxy(client, number), TYPE)
                slave.start(wait=False)
                slave.wait_log("full")
                slave.wait_log("2 MiB")
                wait_until(lambda: slave.metrics()['muster_problems{kind="replica_in_trouble"}'] == 1, "it says why")
                self.assertEqual(slave.metrics()['muster_problems{kind="no_master"}'], 0)
                self.assertLess(duration_s(lambda: admin.addObjectWithType(dummy_proxy(client, "more"), TYPE)),
                                NO_WAIT_S)
                self.assertEqual(master.metrics()["muster_active_slaves"], 0)
            self.assertFalse(slave.accepts_clients(), "the slave has no copy, but serves clients")


class FullDiskTest(unittest.TestCase):
    # A limit on the size of files has the same effect as a full disk, and needs no privilege to mount a file system.
    FULL_AT_6_MIB = ("prlimit", "--fsize=6291456", "env", "--ignore-signal=XFSZ")

    def test_changes_are_refused_and_everything_else_works(self):
        with Grid(properties={"Ice.MessageSizeMax": "0"}) as grid:
            master = grid.add("Master").start(prefix=self.FULL_AT_6_MIB)
            slave = grid.add("slave1").start()
            wait_active_slaves(master, 1)
            with administration(master) as (client, admin):
                count, reason = FullMapTest().fill(client, admin)
                self.assertGreater(count, 50)
                self.assertIn("full", reason)
                self.assertEqual(master.health()["phase"], "serving")
                self.assertIn("storage_refused", master.log())
                for replica in (master, slave):
                    self.assertEqual(locate(replica, "big0").ice_getIdentity().name, "big0")
                for number in range(count):
                    admin.removeObject(Ice.Identity(name=f"big{number}"))
                admin.addObjectWithType(dummy_proxy(client, "small"), TYPE)
                self.assertEqual((object_names(master), object_names(slave)), ({"small"}, {"small"}))
            master.kill()
            master.start(prefix=self.FULL_AT_6_MIB)
            self.assertEqual(object_names(master), {"small"})


class SlaveWithoutMasterTest(unittest.TestCase):
    def test_a_slave_without_data_and_without_a_master_accepts_no_clients_and_logs_why(self):
        with Grid() as grid:
            master, slave = grid.add("Master"), grid.add("slave1")
            slave.start(wait=False)
            slave.wait_log("no data yet")
            self.assertFalse(slave.accepts_clients())
            self.assertTrue(slave.is_running())

            master.start()
            add(master, "first")
            slave.wait_serving()
            self.assertEqual(object_names(slave), {"first"})

    def test_a_client_of_an_empty_slave_fails_over_to_the_next_replica(self):
        with Grid() as grid:
            master, empty, with_data = grid.add("Master").start(), grid.add("empty"), grid.add("full").start()
            wait_active_slaves(master, 1)
            add(master, "hello")
            master.kill()
            empty.start(wait=False)
            empty.wait_log("no data yet")
            with communicator(grid.locator_of(empty, with_data)) as client:
                proxy = locator_of(client).ice_endpointSelection(Ice.EndpointSelectionType.Ordered).findObjectById(
                    Ice.Identity(name="hello"))
            self.assertEqual(proxy.ice_getIdentity().name, "hello")


class DuplicateNameTest(unittest.TestCase):
    def test_a_second_slave_of_the_same_name_is_refused_with_a_reason_and_delays_no_change(self):
        with Grid() as grid:
            master, first, second = grid.add("Master").start(), grid.add("slave1").start(), grid.add("twin")
            wait_active_slaves(master, 1)
            second.replica_name = "slave1"
            second.start(wait=False)
            second.wait_phase("refused")
            second.wait_log("slave1")
            self.assertIn("name", second.health()["trouble"])
            self.assertLess(duration_s(lambda: add(master, "undisturbed")), NO_WAIT_S)
            self.assertEqual(object_names(first), {"undisturbed"})
            self.assertFalse(second.accepts_clients())

            first.kill()
            second.wait_serving()
            self.assertEqual(object_names(second), {"undisturbed"})


class BackupTest(unittest.TestCase):
    def db(self, *arguments):
        return subprocess.run([MUSTER, "db", *arguments], capture_output=True, text=True, timeout=60, check=True).stdout

    def test_a_backup_of_a_running_master_has_every_change_acsnapshotd_before_it(self):
        with Grid() as grid:
            master = grid.add("Master").start()
            copy = os.path.join(grid.directory, "copy")
            with ObjectAdder(master, "live") as adder:
                adder.wait_acknowledged(200)
                before = adder.acknowledged_now()
                self.db("backup", master.database, copy)
                adder.wait_acknowledged(len(before) + 200)
            for path in (master.database, copy):
                self.db("check", path)
                self.assertTrue(self.db("stat", path))
            master.kill()

            restored = grid.add("restored")
            restored.replica_name = "Master"
            self.db("restore", copy, restored.database)
            restored.start()
            stored = object_names(restored)
            self.assertEqual(before - stored, set(), "these objects are missing from the backup")
            self.assertEqual(stored - adder.attempted, set())
            add(restored, "after")
            self.assertIn("after", object_names(restored))

    def test_a_master_restored_with_cp_begins_a_new_term_and_refuses_a_slave_with_later_changes(self):
        with Grid() as grid:
            master, slave = grid.add("Master").start(), grid.add("slave1").start()
            wait_active_slaves(master, 1)
            add(master, "common")
            slave.stop()
            master.stop()
            copy = os.path.join(grid.directory, "copy")
            shutil.copytree(master.database, copy)
            master.start()
            slave.start()
            wait_active_slaves(master, 1)
            add(master, "after-the-copy")
            wait_until(lambda: slave.metrics()["muster_acknowledged_serial"] == 2, "both changes are acknowledged")
            slave.stop()
            master.stop()

            shutil.rmtree(master.database)
            shutil.copytree(copy, master.database)
            master.start()
            self.assertEqual(master.health()["term"], 2)
            master.wait_log("database_copied")
            for name in ("other", "another"):
                add(master, name)
            slave.start(wait=False)
            slave.wait_phase("refused").wait_accepting()
            self.assertEqual(object_names(slave), {"common", "after-the-copy"})
            slave.stop()
            master.stop()
            master.start()
            self.assertEqual(master.health()["term"], 2, "an ordinary restart after the restore began another term")

    def test_a_restored_master_refuses_a_slave_that_has_changes_made_after_the_backup(self):
        with Grid() as grid:
            master, slave = grid.add("Master").start(), grid.add("slave1").start()
            wait_active_slaves(master, 1)
            copy = os.path.join(grid.directory, "copy")
            self.db("backup", master.database, copy)
            # Make two changes. The second tells the slave that the master has reported the first as successful.
            for name in ("lost", "lost as well"):
                add(master, name)
            master.kill()
            slave.stop()
            shutil.rmtree(master.database)
            self.db("restore", copy, master.database)
            master.start()
            # Give the restored master as many changes as the slave has, so that their serial numbers are equal. Only
            # the term, which the restore has raised, then shows that their histories differ.
            for name in ("instead", "instead as well"):
                add(master, name)
            slave.start(wait=False)
            slave.wait_phase("refused").wait_accepting()
            for replica in (master, slave):
                replica.wait_log("muster replicas rejoin")
            self.assertEqual(object_names(slave), {"lost", "lost as well"})

    def test_backup_and_restore_overwrite_nothing(self):
        with Grid() as grid:
            master = grid.add("Master").start()
            add(master, "kept")
            copy = os.path.join(grid.directory, "copy")
            self.db("backup", master.database, copy)
            for verb, source, destination in (("backup", master.database, copy), ("restore", copy, master.database)):
                with self.assertRaises(subprocess.CalledProcessError) as raised:
                    self.db(verb, source, destination)
                self.assertEqual(len(raised.exception.stderr.strip().splitlines()), 1)
                self.assertIn(destination, raised.exception.stderr)
            self.assertEqual(object_names(master), {"kept"})

    @also_as_root
    def test_a_restored_database_gets_the_owner_of_its_directory_or_of_the_parent(self):
        with Grid() as grid:
            master = grid.add("Master").start()
            copy, parent = (os.path.join(grid.directory, name) for name in ("copy", "service"))
            self.db("backup", master.database, copy)
            os.mkdir(parent)
            owner, other_owner = (12345, 23456) if IS_ROOT else (os.geteuid(), os.geteuid())
            os.chown(parent, owner, -1)
            new, existing = (os.path.join(parent, name) for name in ("made", "there"))
            os.mkdir(existing)
            os.chown(existing, other_owner, -1)
            for restored, expected in ((new, owner), (existing, other_owner)):
                self.db("restore", copy, restored)
                files = os.listdir(restored)
                self.assertIn("data.mdb", files)
                for path in (restored, *(os.path.join(restored, name) for name in files)):
                    self.assertEqual(os.stat(path).st_uid, expected, path)


if __name__ == "__main__":
    unittest.main()
