"""An idle grid adds no revisions to etcd, and still fails over."""

import re
import time
import unittest

from support.grid import wait_until
from support.takeover import HASTY, KEY, TIMEOUT_MS, PartitionedTakeoverTest, last_takeover


def revision_of(etcd):
    return int(etcd.call("maintenance/status")["header"]["revision"])


def wait_idle(etcd):
    """Waits until etcd has got no revision for two takeover timeouts, in which a master renews ten times."""
    first_seen = {}

    def is_idle():
        revision, now = revision_of(etcd), time.monotonic()
        return now - first_seen.setdefault(revision, now) > 2 * TIMEOUT_MS / 1000
    wait_until(is_idle, "the grid adds no revisions")


class IdleGridTest(PartitionedTakeoverTest):
    def found_idle(self):
        self.found(HASTY, "ab")
        wait_idle(self.etcd)
        return sorted(self.grid.replicas, key=lambda replica: self.listed().index(replica.name))

    def test_an_idle_grid_does_not_fill_etcd_and_replaces_a_master_that_hangs(self):
        master, slave = self.found_idle()
        master.suspend()
        slave.wait_phase("serving")
        self.assertIn(f"'{master.name}' has stopped renewing", last_takeover(slave))
        wait_idle(self.etcd)
        master.resume()
        self.settle()

    def test_an_idle_master_that_loses_only_etcd_is_replaced(self):
        master, slave = self.found_idle()
        self.arbiter.cut(master.host)
        slave.wait_phase("serving")
        self.arbiter.heal()
        self.settle()

    def test_an_idle_grid_reports_an_etcd_that_is_full(self):
        master, _ = self.found_idle()
        member = self.etcd.call("maintenance/status")["header"]["member_id"]
        self.etcd.call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=member)
        self.wait_trouble(master, "database space exceeded")
        self.etcd.call("maintenance/alarm", action="DEACTIVATE", alarm="NOSPACE", memberID=member)
        self.wait_problems()
        wait_idle(self.etcd)

    def test_a_slave_of_an_idle_master_can_rejoin(self):
        _, slave = self.found_idle()
        disk = re.search(f"slave {slave.name} .*", self.etcd.get(KEY))[0]
        self.command("rejoin", slave.name)
        self.settle()
        self.assertNotIn(disk, self.etcd.get(KEY))


if __name__ == "__main__":
    unittest.main()
