"""Accidents of disks and of the arbiter, after which the grid heals without an operator."""

import re
import shutil
import time
import unittest
from pathlib import Path

from support.commands import muster
from support.grid import INSTANCE, WAIT_MAX_S, wait_until
from support.takeover import (KEY, ONE_SLAVE, PATIENT, PATIENT_WITH_PEERS, TIMEOUT_MS, TakeoverTest, changes_on,
                              last_takeover)

# A limit on the size of files has the same effect as a full disk.
FULL_AT_2_MIB = ("prlimit", "--fsize=2097152", "env", "--ignore-signal=XFSZ")


class DiskTest(TakeoverTest):
    def fill(self, replica):
        """Registers large instances until one is refused."""
        for number in range(10_000):
            body = {"ID": f"large-{number}", "Name": "large", "Meta": {f"key{i}": "x" * 500 for i in range(60)}}
            if replica.agent.receive(replica.agent.send("PUT", "agent/service/register", body))[0] != 200:
                return
        self.fail("the disk never got full")

    def test_a_master_with_a_full_disk_kept_the_role_beside_healthy_slaves(self):
        full, *others = self.add_replicas(PATIENT)
        full.start(prefix=FULL_AT_2_MIB, **{"Muster.Registry.FoundAlone": 1})
        self.start_all()
        self.command("pause")
        self.fill(full)
        self.fill(full)
        self.assertEqual(self.listed()[0], full.name)
        self.command("resume")
        wait_until(lambda: self.fill(full) or self.listed()[0] != full.name, "the role has moved")
        master = next(replica for replica in others if replica.name == self.listed()[0])
        self.assertIn("has handed over", last_takeover(master))
        full.kill()
        self.settle()

    def test_a_master_from_a_snapshot_of_its_disk_resumed_the_role_and_blocked_the_grid(self):
        self.found(PATIENT_WITH_PEERS)
        self.command("pause")
        master, *slaves = self.settle()
        file = Path(master.database, "data.mdb")
        master.stop()
        snapshot = file.read_bytes()
        self.start_all()
        serial = master.health()["serial"]
        wait_until(lambda: f"acknowledged {serial}\n" in self.etcd.get(KEY), "a renewal tells of the last change")
        for replica in (master, *slaves):
            replica.kill()
        self.etcd.put(KEY, self.etcd.get(KEY).replace("paused\n", ""))
        file.write_bytes(snapshot)  # the same inode, as on a restored disk
        master.start(wait=False)
        self.wait_trouble(master, "only a replica in sync")
        self.assertEqual(self.takeover_column(master)[master.name], "not_in_sync")
        self.start_all()


class RestoreTest(TakeoverTest):
    def test_a_restore_succeeded_and_restored_nothing(self):
        master, *slaves = self.found(PATIENT_WITH_PEERS)
        backup, kept = self.grid.scratch / "backup", set(self.acknowledged)
        muster("db", "backup", master.database, backup)
        unwanted = wait_until(lambda: self.try_change(master), "a later change is acknowledged")

        self.command("pause")
        master.stop()
        shutil.rmtree(master.database)
        muster("db", "restore", backup, master.database)
        master.start("--force", wait=False)
        self.assertEqual(master.wait_end(), 1)
        self.assertIn("muster replicas pause", master.log())
        master.start(wait=False)
        self.command("promote", "--force", master.name)
        for slave in slaves:
            slave.stop()
            slave.start("--initdb-from-replica", master.name, wait=False)
        self.command("resume")

        self.acknowledged = kept
        for replica in self.settle():
            self.assertNotIn(unwanted, changes_on(replica))


class EmptyReplicaTest(TakeoverTest):
    def test_an_empty_replica_that_started_first_bootstrapped_a_second_grid(self):
        master, slave, emptied = self.found(PATIENT_WITH_PEERS)
        for replica in (emptied, slave, master):
            replica.kill()
        self.etcd.wipe()
        shutil.rmtree(emptied.database)
        emptied.start(wait=False)
        others = {str(replica.client_port) for replica in (master, slave)}
        wait_until(lambda: set(re.findall(r"-p (\d+)", emptied.health()["trouble"])) == others, "it awaits the others")
        self.assertIn("Muster.Registry.FoundAlone=1", emptied.log())
        for replica in (master, slave):
            replica.start(wait=False)
        self.wait_trouble(master, "record is missing")
        self.assertIsNone(self.etcd.get(KEY))
        self.command("promote", master.name)
        self.settle()

    def test_empty_replicas_found_a_grid_when_the_last_one_comes(self):
        *early, late = self.add_replicas(PATIENT_WITH_PEERS)
        for replica in early:
            replica.start(wait=False)
        for replica in early:
            wait_until(lambda: f"-p {late.client_port}" in replica.health()["trouble"], "it awaits the last")
        self.start_all()

    def test_the_advice_after_a_reinstallation_did_not_work(self):
        self.found(PATIENT_WITH_PEERS, "ab")
        self.command("pause")
        master, slave = self.settle()
        master.kill()
        for replica in (master, slave):  # one by one, so that the first still meets the other's data
            if replica.is_running():
                replica.kill()
            shutil.rmtree(replica.database)
            replica.start(wait=False)
            wait_until(lambda: replica.health()["phase"] == "searching", "it searches")
        wait_until(lambda: f"etcdctl del /muster/{KEY}" in slave.log(), "the log names the remedy")
        self.etcd.delete(KEY)
        self.acknowledged.clear()
        self.settle()


class ArbiterTest(TakeoverTest):
    etcd_options = {"auth": True}

    def found(self, properties, names="abc"):
        login = {"Muster.Registry.Arbiter.User": self.etcd.USER, "Muster.Registry.Arbiter.Timeout": 1000,
                 "Muster.Registry.Arbiter.PasswordFile": self.etcd.settings["password-file"]}
        return super().found(properties | login, names)

    def assert_changes_succeed(self, master, until):
        deadline = time.monotonic() + WAIT_MAX_S
        while not until():
            self.assertIsNotNone(self.try_change(master))
            self.assertLess(time.monotonic(), deadline)

    def test_slaves_left_a_healthy_master_when_the_arbiter_refused_writes(self):
        # A slave that has not heard its master for two heartbeats may leave it, and a busy machine stalls for long.
        timeouts = {"Muster.Registry.TakeoverTimeout": 4000, "Muster.Registry.HeartbeatInterval": 5000}
        member = self.etcd.call("maintenance/status")["header"]["member_id"]
        master, *slaves = self.found(PATIENT | ONE_SLAVE | timeouts)
        drops = master.log().count("slave_dropped")
        self.etcd.call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=member)
        for replica in (master, *slaves):
            self.wait_trouble(replica, "automatic failover is not possible: ")
        self.assertIsNotNone(self.try_change(master))
        self.assertEqual(master.log().count("slave_dropped"), drops)
        self.etcd.call("maintenance/alarm", action="DEACTIVATE", alarm="NOSPACE", memberID=member)
        self.wait_problems()

    def test_a_missing_record_is_written_anew_with_its_pause_but_not_while_a_listed_slave_is_silent(self):
        self.found(PATIENT_WITH_PEERS)
        self.command("pause")
        master, slave, _ = self.settle()
        slave.suspend()
        self.etcd.delete(KEY)
        self.wait_trouble(master, "record is missing")
        end = time.monotonic() + 2 * TIMEOUT_MS / 1000
        wait_until(lambda: self.etcd.get(KEY) or time.monotonic() > end, "the master has had time")
        self.assertIsNone(self.etcd.get(KEY))
        slave.resume()
        self.assertIn("paused\n", wait_until(lambda: self.etcd.get(KEY), "the record is back"))
        self.assertEqual(self.settle()[0], master)

    def test_an_arbiter_that_had_forgotten_its_logins_was_never_used_again(self):
        for _ in range(300):  # a token tells how far etcd has come
            self.etcd.put("filler", "x")
        self.found(PATIENT_WITH_PEERS | ONE_SLAVE)
        self.command("pause")
        master, *_ = self.settle()
        self.etcd.wipe()
        self.assert_changes_succeed(master, until=lambda: self.etcd.get(KEY))
        self.command("resume")
        self.settle()[0].kill()
        self.settle()


class RefusedReplicaTest(TakeoverTest):
    def test_a_refused_replica_was_shown_as_in_sync(self):
        master, slave = self.found(PATIENT | ONE_SLAVE, "ab")
        slave.kill()
        shutil.rmtree(slave.database)
        master.suspend()
        slave.start(**{"Muster.Registry.Arbiter.Key": "another-grid",
                       "Ice.Default.Locator": f"{INSTANCE}/Locator:{slave.client_endpoint}"}).kill()
        master.resume()
        slave.start(wait=False)
        wait_until(lambda: slave.health()["phase"] == "refused", "the master refuses it")
        self.assertIn(slave.name, self.listed())
        for replica in (master, slave):
            wait_until(lambda: self.takeover_column(replica)[slave.name] == "not_in_sync", "it is not in sync")


if __name__ == "__main__":
    unittest.main()
