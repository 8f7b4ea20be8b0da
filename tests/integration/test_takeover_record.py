"""Who may not take over: replicas that are not in sync, and all while the arbiter's record is missing or wrong."""

import re
import shutil
import unittest
import uuid

from support.commands import muster
from support.grid import wait_until
from support.takeover import HASTY, KEY, ONE_SLAVE, PATIENT, PATIENT_WITH_PEERS, TakeoverTest, changes_on, last_takeover


class NotInSyncTest(TakeoverTest):
    def test_an_emptied_disk_a_restored_backup_and_a_copy_are_not_in_sync_until_they_have_caught_up(self):
        restored, emptied, copied, intact = self.found(PATIENT, "abcd")
        backup, copy = self.grid.scratch / "backup", self.grid.scratch / "copy"
        muster("db", "backup", restored.database, backup)
        copied.stop()
        shutil.copytree(copied.database, copy)
        for replica in self.start_all():
            replica.suspend()
        for replica in self.grid.replicas:
            replica.kill()
        self.assertCountEqual(self.listed(), "abcd")
        suspects = (restored, emptied, copied)
        for replica in suspects:
            shutil.rmtree(replica.database)
        muster("db", "restore", backup, restored.database)
        copy.rename(copied.database)
        self.grid.properties.update(HASTY | ONE_SLAVE)
        for replica in suspects:
            replica.start(wait=False)
        for replica in suspects:
            wait_until(lambda: "only a replica in sync" in replica.health()["trouble"], f"{replica.name} stands back")
        self.start_all()
        intact.kill()
        self.settle()

    def test_with_nobody_in_sync_only_force_makes_a_master(self):
        master, slave = self.found(PATIENT, "ab")
        slave.kill()
        late = self.try_change(master)
        self.assertEqual(self.takeover_column(master), {master.name: "in_sync", slave.name: "not_in_sync"})
        master.kill()
        slave.start(wait=False, **HASTY)
        self.wait_trouble(slave, f"bring back '{master.name}'")
        self.assertIn("--force", self.muster("replicas", "promote", slave.name, status=1))
        self.command("promote", "--force", slave.name)
        self.assertIn("an operator has promoted it", last_takeover(slave))
        self.acknowledged.remove(late)
        self.assertEqual(self.start_all(), [slave, master])
        self.assertNotIn(late, changes_on(master))
        master.wait_log("tail_saved")

    def test_the_last_slave_stays_in_sync_if_the_master_needs_one(self):
        master, slave = self.found(PATIENT_WITH_PEERS | ONE_SLAVE, "ab")
        slave.kill()
        self.assertIsNone(self.try_change(master))
        master.kill()
        slave.start()
        self.assertEqual(self.listed()[0], slave.name)
        self.start_all()


class WrongRecordTest(TakeoverTest):
    def test_a_running_master_overwrites_no_wrong_record_and_writes_a_missing_one_when_told(self):
        self.found(PATIENT_WITH_PEERS, "ab")
        self.command("pause")
        master, slave = self.settle()
        foreign = re.sub("database .*", f"database {uuid.uuid4()}", self.etcd.get(KEY))
        for record, advice in ((foreign, "give each grid its own"), ("garbage", "not a valid record")):
            self.etcd.put(KEY, record)
            for replica in (master, slave):
                self.wait_trouble(replica, advice)
            self.assertIn(advice, self.muster("replicas", "promote", "--force", master.name, status=1))
            self.assertEqual(self.etcd.get(KEY), record)
        slave.kill()
        self.etcd.delete(KEY)
        self.wait_trouble(master, "record is missing")
        self.assertIsNone(self.etcd.get(KEY))
        self.command("promote", master.name)
        self.start_all()
        self.wait_problems()

    def test_a_slave_that_looks_for_another_record_says_so_while_the_master_runs(self):
        master, slave = self.add_replicas(PATIENT_WITH_PEERS, "ab")
        master.start(**{"Muster.Registry.FoundAlone": 1})
        slave.start(**{"Muster.Registry.Arbiter.Key": "mistyped"})
        self.wait_trouble(slave, "record is missing")

    def test_a_missing_record_is_no_fresh_start_even_for_an_empty_replica(self):
        master, slave, emptied = self.found(PATIENT)
        for replica in (emptied, slave, master):
            replica.kill()
        self.etcd.wipe()
        shutil.rmtree(emptied.database)
        self.grid.properties.update(PATIENT_WITH_PEERS)
        for replica in (master, slave):
            replica.start(wait=False)
        for replica in (master, slave):
            self.wait_trouble(replica, "record is missing")
        emptied.start(wait=False)
        wait_until(emptied.health, "the empty replica runs")
        self.assert_nobody_takes_over(master, slave, emptied)
        self.assertIsNone(self.etcd.get(KEY))
        self.command("promote", master.name)
        self.settle()

    def test_a_grid_that_an_empty_replica_has_bootstrapped_alone_by_mistake_destroys_no_data(self):
        [keeper] = self.found(HASTY, "a")
        keeper.kill()
        self.etcd.delete(KEY)
        first_server = self.add_replicas(HASTY, "b")[-1].start(**{"Muster.Registry.FoundAlone": 1})
        keeper.start(wait=False)
        wait_until(lambda: "database" in keeper.health()["trouble"], "the keeper reports another database")
        first_server.stop()
        shutil.rmtree(first_server.database)
        self.etcd.delete(KEY)
        self.command("promote", keeper.name)
        self.start_all()


if __name__ == "__main__":
    unittest.main()
