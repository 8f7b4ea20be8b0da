"""Replicas and cluster members go on with the records that releases 0.2.0 and 0.3.0 left in etcd."""

import unittest

from support.arbiters import Etcd, cluster_properties
from support.members import MemberTest
from support.placement_test import start_serving, wait_served
from support.services import Agent
from support.stored import RELEASES, restore
from support.takeover import HASTY, KEY, PATIENT, TakeoverTest, changes_on, last_takeover

ROSTER_KEY = "cluster-muster"


class RecordTest(TakeoverTest):
    release = "0.2.0"

    def setUp(self):
        super().setUp()
        self.etcd.put(KEY, (RELEASES / self.release / "record.txt").read_text("ascii"))
        self.holder, self.listed_slave, self.unlisted = (restore(self.grid, self.release, name) for name in "abc")
        for replica in self.grid.replicas:
            replica.agent = Agent(replica.http_port)
        self.add_replicas(PATIENT, names="")
        self.acknowledged = {"early", "late"}

    def test_the_holder_is_master_again_and_all_replicas_have_all_changes(self):
        self.holder.start()
        self.assertEqual(self.start_all()[0], self.holder)

    def test_without_the_holder_only_the_listed_slave_takes_over_and_no_change_is_lost(self):
        self.unlisted.start(wait=False, **HASTY)
        self.wait_trouble(self.unlisted, "only a replica in sync")
        self.assertNotIn("late", changes_on(self.unlisted))
        self.listed_slave.start(wait=False, **HASTY)
        self.settle(self.listed_slave, self.unlisted)
        last_takeover(self.listed_slave)  # With short timeouts, the role may have moved on since.
        self.start_all()


class RecordOf030Test(RecordTest):
    release = "0.3.0"


class RosterTest(MemberTest):
    def test_new_members_remove_the_entries_of_the_roster_and_then_run_the_singleton(self):
        etcd = self.enterContext(Etcd())
        etcd.put(ROSTER_KEY, (RELEASES / "0.2.0/roster.txt").read_text("ascii"))
        members = self.start_members("DEF", cluster_properties(etcd))
        start_serving(members, timeout_ms=200)
        wait_served(members)
        entries = [line.split() for line in etcd.get(ROSTER_KEY).splitlines()]
        self.assertEqual({entry[1] for entry in entries if entry[0] in ("active", "evicted")}, set("DEF"))


if __name__ == "__main__":
    unittest.main()
