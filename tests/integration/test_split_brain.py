"""With the default settings, a singleton and each entity run on at most one side of a partition."""

import unittest

from support.grid import wait_until
from support.members import Member
from support.namespaces import Namespaces
from support.placement_test import PlacementTest, wait_served
from support.privileges import needs_namespaces
from support.receptionists import Cluster


@needs_namespaces
class SplitBrainTest(PlacementTest):
    def start(self, names: str) -> list[Member]:
        self.network = self.enterContext(Namespaces())
        self.cluster = self.enterContext(Cluster(properties={"cluster.removal-timeout": "8s"}))
        members = [Member(self.cluster, name) for name in names]
        for member in members:
            self.network.add(member)
        for member in members:
            self.serve(member)
        wait_served(members)
        members[-1].wait_answers("singleton on A", count=3)
        return members

    @staticmethod
    def serve(member: Member) -> None:
        member.join()
        member.do("host_by_default 500")
        member.do("load placed")

    def wait_refused(self, member: Member, lost: str) -> None:
        """Waits until the member has removed the other side, and then fails all requests and says why."""
        wait_until(lambda: "member_removed" in member.errors(), f"{member.name} removes the other side")
        before = member.tally().copy()
        wait_until(lambda: (member.tally() - before).total() > 100, f"{member.name} makes more requests")
        for outcome in member.tally() - before:
            self.assertRegex(outcome, f"^failed: .*no majority of the hosts.*no answer from {lost}.*--name")

    def test_the_minority_of_a_partition_does_not_keep_its_singleton_and_entities(self) -> None:
        a, b, c = self.start("ABC")
        self.network.cut("A")
        c.wait_answers("singleton on B", count=3)
        self.wait_refused(a, lost="'B', 'C'")
        wait_served([b, c])
        self.network.heal()
        wait_served([b, c, a])
        self.assert_exclusive(max_late=1)

    def test_the_survivor_of_two_takes_over_from_a_killed_host(self) -> None:
        a, b = self.start("AB")
        a.kill()
        b.wait_answers("singleton on B", count=3)
        self.assertNotIn("not_hosting", b.errors())
        self.assert_exclusive()

    def test_the_survivor_of_two_waits_for_the_operator_if_the_older_host_vanishes(self) -> None:
        a, b = self.start("AB")
        self.network.cut("A")
        a.kill()
        self.wait_refused(b, lost="'A'")

        # The operator starts a node with the lost host's name, on the survivor's machine.
        stand_in = Member(self.cluster, "A")
        stand_in.host, stand_in.prefix = b.host, b.prefix
        stand_in.join()
        b.wait_answers("singleton on B", count=3)
        self.assert_exclusive()


if __name__ == "__main__":
    unittest.main()
