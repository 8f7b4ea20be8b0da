"""A replica starts on a snapshot of its whole disk, which is older than the arbiter's record."""

import unittest
from pathlib import Path

from support.grid import wait_until
from support.takeover import KEY, RENEWING, PartitionedTakeoverTest


class DiskSnapshotTest(PartitionedTakeoverTest):
    def setUp(self):
        super().setUp()
        self.found(RENEWING, "ab")
        self.command("pause")  # so that a master keeps its role while it cannot renew the record
        self.master, self.slave = self.settle()
        self.file = Path(self.slave.database, "data.mdb")
        self.slave.suspend()
        self.snapshot = self.file.read_bytes()
        self.slave.resume()

    def start_on_snapshot(self):
        self.file.write_bytes(self.snapshot)  # in place, because the replica would detect a new file as a copy
        self.slave.start(wait=False, **{"Muster.Registry.DiscoveryTimeout": 30_000})

    def change_and_renew(self, master):
        """Returns the serial that the record now requires."""
        wait_until(lambda: self.try_change(master), "a change is acknowledged")
        serial = master.health()["serial"]
        wait_until(lambda: f"acknowledged {serial}\n" in self.etcd.get(KEY), "the record has the change's serial")
        return serial

    def test_a_restored_slave_that_has_caught_up_partly_does_not_take_over_and_lose_changes(self):
        master, slave = self.master, self.slave
        serial = self.change_and_renew(master)
        self.arbiter.cut(master.host)
        # These changes need several messages, and the restored slave does not get the last one.
        for number, filler in enumerate("x" * 29 + "z"):
            master.agent.register(f"large-{number}", Name="changes", Meta={f"k{i}": filler * 500 for i in range(60)})
            self.acknowledged.add(f"large-{number}")
        slave.kill()
        self.peers.stall_at(b"z" * 100)
        self.start_on_snapshot()
        wait_until(lambda: slave.health()["serial"] >= serial, "the slave reaches the record's serial")
        self.assertLess(slave.health()["serial"], master.health()["serial"])

        slave.kill()  # it forgets that the master has more changes
        master.kill()
        self.peers.reset()
        self.arbiter.reset()
        slave.start(wait=False)
        self.command("resume")
        wait_until(lambda: self.try_change(slave) or "bring back" in slave.health()["trouble"], "the slave decides")
        self.assertEqual(slave.health()["role"], "slave")
        self.start_all()

    def test_a_restored_successor_does_not_let_the_replaced_master_answer_again(self):
        old, successor = self.master, self.slave
        self.command("resume")
        self.arbiter.cut(old.host)
        self.peers.cut(old.host)
        old.suspend()
        successor.wait_phase("serving")
        self.change_and_renew(successor)
        successor.kill()
        self.peers.reset()  # the old master must not learn of the new term
        old.resume()
        self.start_on_snapshot()
        successor.wait_phase("active")
        self.assertEqual(old.health()["role"], "master")
        self.assertGreaterEqual(old.agent.receive(old.agent.send("GET", "health/service/changes?consistent"))[0], 500)
        self.assertIsNone(self.try_change(old))


if __name__ == "__main__":
    unittest.main()
