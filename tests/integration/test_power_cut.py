"""Real replicas on a disk that loses power. The power cut loses all unsynced writes, or a random part of them. Every
acknowledged change must survive, on the master and on every active (caught-up) slave.

A preloaded library simulates the disk (tests/support/power_cut.cpp). A test cuts the power by creating a trigger file.
The library then kills the replica at its next write, and saves the data that survives in a separate directory.
"""

import os
import shutil
import threading
import time
import unittest

import Ice
from support.environment import preloading
from support.grid import INSTANCE, WAIT_MAX_S, Grid, wait_until
from support.ice_client import admin_session, communicator
from support.objects import wait_active_slaves

CALLS_IN_FLIGHT = 16
ACKNOWLEDGED_BEFORE_THE_CUT = 60
TYPE = "::Test::Object"


class SimulatedDisk:
    """The disk of one replica. The seed decides which unsynced writes survive a power cut. Seed 0 loses them all."""

    def __init__(self, replica, seed):
        self.replica = replica
        self.seed = seed
        self.surviving_database = os.path.join(replica.directory, "survivors")
        self.trigger = os.path.join(replica.directory, "cut")

    def environment(self):
        return {
            **preloading("libmuster_power_cut.so"),
            "POWER_CUT_DIR": os.path.realpath(self.replica.database),
            "POWER_CUT_SHADOW": self.surviving_database,
            "POWER_CUT_TRIGGER": self.trigger,
            "POWER_CUT_SEED": str(self.seed),
            # By default AddressSanitizer refuses to start if another library is loaded before its own.
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0:detect_leaks=0",
        }

    def cut(self):
        with open(self.trigger, "w", encoding="utf-8"):
            pass

    def use_surviving_database(self):
        """Ends the replica if it still runs, and gives it the database that survived the power cut."""
        self.cut()
        process = self.replica.process
        process.terminate()
        process.wait(WAIT_MAX_S)
        self.replica.process = None
        shutil.rmtree(self.replica.database)
        os.rename(self.surviving_database, self.replica.database)
        os.remove(self.trigger)


class Adder:
    """Adds objects through a master, many at a time, until a call fails. Records which calls succeeded."""

    def __init__(self, admin, client, prefix):
        self.admin = admin
        self.client = client
        self.prefix = prefix
        self.lock = threading.Lock()
        self.attempted = set()
        self.acknowledged = set()
        self.has_failed = threading.Event()
        self.free_slots = threading.Semaphore(CALLS_IN_FLIGHT)

    def start_add(self):
        name = f"{self.prefix}-{len(self.attempted)}"
        self.attempted.add(name)
        proxy = self.client.stringToProxy(f"{name}:tcp -h 127.0.0.1 -p 10000")

        def on_done(future):
            with self.lock:
                if future.exception(0) is None:
                    self.acknowledged.add(name)
                else:
                    self.has_failed.set()
            self.free_slots.release()

        self.admin.addObjectWithTypeAsync(proxy, TYPE).add_done_callback(on_done)

    def run(self, count, on_count_reached):
        """Adds objects until a call fails. Calls `on_count_reached` once, as soon as `count` calls have succeeded."""
        is_called = False
        deadline = time.monotonic() + WAIT_MAX_S
        while not self.has_failed.is_set():
            assert time.monotonic() < deadline, "no call has failed"
            if not is_called and len(self.acknowledged) >= count:
                is_called = True
                on_count_reached()
            self.free_slots.acquire()
            try:
                self.start_add()
            except Ice.Exception:
                break
        # The other pending calls fail as well, because the connection is closed.
        for _ in range(CALLS_IN_FLIGHT - 1):
            self.free_slots.acquire(timeout=WAIT_MAX_S)


def object_names(replica):
    with communicator(replica.grid.locator_of(replica)) as client, \
            admin_session(client, INSTANCE, replica.replica_name) as admin:
        return {info.proxy.ice_getIdentity().name for info in admin.getObjectInfosByType(TYPE)}


def add_until_the_cut(replica, prefix, disk):
    with communicator(replica.grid.locator_of(replica), Ice__RetryIntervals="-1") as client, \
            admin_session(client, INSTANCE) as admin:
        adder = Adder(admin, client, prefix)
        adder.run(ACKNOWLEDGED_BEFORE_THE_CUT, disk.cut)
        return adder


class FailingDiskTest(unittest.TestCase):
    def test_a_master_whose_disk_fails_ends_and_loses_nothing(self):
        # The test makes one disk operation fail, and that must be an operation on the database. So it turns off the
        # event log: the master would survive a failed write to that log.
        with Grid(properties={"Muster.Registry.EventLogSizeMax": "0"}) as grid:
            master, slave = grid.add("Master"), grid.add("slave1")
            # The 400th write or sync fails. Starting the master takes fewer, so the failure hits a change.
            master.start(env={**SimulatedDisk(master, seed=0).environment(), "POWER_CUT_FAIL_AT": "400"})
            slave.start()
            wait_active_slaves(master, 1)
            with communicator(grid.locator_of(master), Ice__RetryIntervals="-1") as client, \
                    admin_session(client, INSTANCE) as admin:
                adder = Adder(admin, client, "failing")
                adder.run(count=1, on_count_reached=lambda: None)
            self.assertEqual(master.wait_end(), 1)
            self.assertIn("event=storage_failed", master.log())
            self.assertEqual(adder.acknowledged - object_names(slave), set())
            master.start()
            self.assertEqual(adder.acknowledged - object_names(master), set())


class PowerCutTest(unittest.TestCase):
    def check_objects(self, replica, adder, earlier_names):
        names = object_names(replica)
        self.assertEqual(adder.acknowledged - names, set(), "acknowledged objects are lost")
        self.assertEqual(earlier_names - names, set(), "objects of earlier rounds are lost")
        self.assertEqual(names - earlier_names - adder.attempted, set(), "objects that no client has added")
        return names

    def test_a_master_keeps_every_acsnapshotd_change(self):
        with Grid() as grid:
            master = grid.add("Master")
            earlier_names = set()
            for seed in (0, 1, 2):
                disk = SimulatedDisk(master, seed)
                master.start(env=disk.environment())
                adder = add_until_the_cut(master, f"round{seed}", disk)
                disk.use_surviving_database()
                master.start()
                earlier_names = self.check_objects(master, adder, earlier_names)
                master.stop()

    def test_a_promoted_slave_has_every_acsnapshotd_change(self):
        for seed in (0, 3):
            with self.subTest(seed=seed), Grid() as grid:
                master, slave = grid.add("Master"), grid.add("slave1")
                disks = [SimulatedDisk(replica, seed) for replica in (master, slave)]
                master.start(env=disks[0].environment())
                slave.start(env=disks[1].environment())
                wait_until(lambda: master.metrics()["muster_active_slaves"] == 1, "the slave is active")
                # The master's power is cut first. If the slave died first, the master could acknowledge changes alone.
                adder = add_until_the_cut(master, "both", disks[0])
                for disk in disks:
                    disk.use_surviving_database()
                slave.replica_name = "Master"  # promotes the slave
                slave.start(**{"Ice.Default.Locator": grid.locator})
                self.check_objects(slave, adder, earlier_names=set())


if __name__ == "__main__":
    unittest.main()
