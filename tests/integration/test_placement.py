"""A singleton and entities (sharded actors) on real processes that are killed, suspended, partitioned and restarted."""

import time
import unittest

from support.bad_network import BadNetwork
from support.grid import wait_until
from support.members import PATIENT, Member, once_each
from support.placement_test import PlacementTest, start_serving, wait_served

MAJORITY_DELAY_S = 3
FAST_FAILOVER = {"cluster.keep-majority": "true", "cluster.majority-delay": f"{MAJORITY_DELAY_S}s",
                 "cluster.probe-timeout": "300ms", "cluster.suspicion-time": "1s", "cluster.removal-timeout": "15s"}


class FaultTest(PlacementTest):
    def start(self, network: BadNetwork | None = None) -> list[Member]:
        members = self.start_members(properties=FAST_FAILOVER, network=network)
        start_serving(members, timeout_ms=200)
        reachable_since = time.monotonic()

        # Wait until all members have been reachable for `cluster.majority-delay`. Before that, a new cluster may not
        # survive the loss of a member.
        def has_been_stable() -> bool:
            nonlocal reachable_since
            if any(member.do("reachable") != once_each(members) for member in members):
                reachable_since = time.monotonic()
            return time.monotonic() > reachable_since + MAJORITY_DELAY_S + 1

        wait_until(has_been_stable, "the cluster is established")
        wait_served(members)
        members[-1].wait_answers("singleton on A", count=1)
        return members

    def test_the_actors_of_a_killed_and_of_a_suspended_node_start_elsewhere(self) -> None:
        killed, suspended, *others = self.start()
        killed.kill()
        others[0].wait_answers("singleton on B", count=3)
        suspended.suspend()
        wait_served(others)
        suspended.resume()
        wait_served([*others, suspended])
        self.assert_exclusive(max_late=1)

    def test_the_majority_of_a_partition_takes_over_after_the_minority_has_stopped(self) -> None:
        network = self.enterContext(BadNetwork())
        members = self.start(network)
        network.cut("A", "B")
        wait_served(members[2:])
        self.assert_exclusive()


class LosslessTest(PlacementTest):
    def test_a_rolling_restart_under_load_loses_no_request(self) -> None:
        members = self.start_members(properties={**PATIENT, "cluster.keep-majority": "true",
                                                 "cluster.majority-delay": "30s"})
        start_serving(members, timeout_ms=25_000)
        for _ in range(len(members)):
            wait_served(members)
            oldest = members.pop(0)
            members[0].wait_answers(f"singleton on {oldest.name}", count=3)
            oldest.do("rest")  # the member stops sending requests
            oldest.tally()  # fetches the outcomes of the member's requests before its process ends
            self.assertEqual(oldest.quit(), 0, oldest.errors())
            oldest.join()
            start_serving([oldest], timeout_ms=25_000)
            members.append(oldest)
        wait_served(members)
        for member in members:
            member.do("rest")
            self.assertEqual(member.failures(), [], member.errors())
        self.assert_exclusive()


if __name__ == "__main__":
    unittest.main()
