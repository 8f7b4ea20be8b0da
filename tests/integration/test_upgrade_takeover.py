"""Replicas with an arbiter, of which some run the released version."""

import unittest

from support import objects
from support.descriptors import application, server
from support.grid import MUSTER, wait_until
from support.takeover import PATIENT, TakeoverTest
from test_upgrade import RELEASED, RELEASED_0_2, RELEASED_0_3, RELEASED_0_4, RELEASED_0_5, RELEASED_0_6, RELEASED_0_7


class MixedReplicasTest(TakeoverTest):
    released = RELEASED

    def test_a_rolling_upgrade_under_load_loses_no_change(self):
        for replica in self.add_replicas(PATIENT):
            replica.program = self.released
        master, *slaves = self.start_all()
        self.start_load()
        for replica in (*slaves, master):
            self.assertEqual(replica.stop(), 0)
            replica.program = MUSTER
            self.start_all()
            self.wait_progress()
        self.settle()

    def test_each_version_takes_over_from_a_killed_master_of_the_other_and_loses_no_change(self):
        old, _ = self.add_replicas(PATIENT, ("old", "new"))
        old.program = self.released
        master, slave = self.start_all()
        self.start_load()
        for _ in range(2):
            self.assertTrue(slave.agent.get("health/service/changes?consistent"))
            master.kill()
            self.assertEqual(self.settle(), [slave])
            self.wait_progress()
            master, slave = self.start_all()


class ReleasedMembersTest(TakeoverTest):
    released = RELEASED

    def wait_master(self, *replicas):
        wait_until(lambda: set(self.listed()) == {replica.name for replica in replicas}, "just these are in sync")
        master = next(replica for replica in replicas if replica.name == self.listed()[0]).wait_phase("serving")
        objects.wait_active_slaves(master, len(replicas))
        return master

    def test_a_released_slave_without_arbiter_and_a_node_follow_each_new_master_and_the_slave_is_never_listed(self):
        *current, old = self.add_replicas(PATIENT, ("a", "b", "c", "old"))
        for replica in current:
            replica.start(wait=False, **{"Muster.Registry.FoundAlone": 1})
        old.program = self.released
        old.start(**{name: None for name in self.grid.properties if name.startswith("Muster.")})
        node = self.grid.add_node("node1")
        node.command = [self.released, "node"]
        node.start()
        master = self.wait_master(*current)
        for end in ("kill", "stop"):
            getattr(master, end)()
            current.remove(master)
            master = self.wait_master(*current)
            self.grid.admin(master).addApplication(application(end, node1=[server(end)]))
            self.assertEqual(self.ask(f"{end}.Hello", master), end)
            self.assertIn(end, self.grid.admin(old).getAllApplicationNames())
            self.assertEqual(self.takeover_column(master)["old"], "not_in_sync")


class MixedReplicasWith070Test(MixedReplicasTest):
    released = RELEASED_0_7


class ReleasedMembersWith070Test(ReleasedMembersTest):
    released = RELEASED_0_7


class MixedReplicasWith060Test(MixedReplicasTest):
    released = RELEASED_0_6


class ReleasedMembersWith060Test(ReleasedMembersTest):
    released = RELEASED_0_6


class MixedReplicasWith050Test(MixedReplicasTest):
    released = RELEASED_0_5


class ReleasedMembersWith050Test(ReleasedMembersTest):
    released = RELEASED_0_5


class MixedReplicasWith040Test(MixedReplicasTest):
    released = RELEASED_0_4


class ReleasedMembersWith040Test(ReleasedMembersTest):
    released = RELEASED_0_4


class MixedReplicasWith030Test(MixedReplicasTest):
    released = RELEASED_0_3


class ReleasedMembersWith030Test(ReleasedMembersTest):
    released = RELEASED_0_3


class MixedReplicasWith020Test(MixedReplicasTest):
    released = RELEASED_0_2


class ReleasedMembersWith020Test(ReleasedMembersTest):
    released = RELEASED_0_2


if __name__ == "__main__":
    unittest.main()
