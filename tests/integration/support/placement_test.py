"""Members that host a singleton and entities, and the check that none of those runs twice."""

import os
from collections import Counter

from support.grid import wait_until
from support.members import Member, MemberTest


def start_serving(members: list[Member], timeout_ms: int) -> None:
    """Tells each member to host the singleton and entities, and to keep sending them requests with this timeout."""
    for member in members:
        member.do(f"host {timeout_ms}")
        member.do("load placed")  # keeps repeating the request named "placed", which the command "host" defines


def wait_served(members: list[Member]) -> None:
    """Waits until the last member gets answers from entities on all members, and from the singleton."""
    client = members[-1]
    before = client.tally().copy()

    def is_served() -> bool:
        answers = client.tally() - before
        return (all(answers[f"entity on {member.name}"] for member in members)
                and any(answers[f"singleton on {member.name}"] for member in members))

    wait_until(is_served, f"the singleton and entities on all nodes answer {client.name}")


class PlacementTest(MemberTest):
    def assert_exclusive(self, max_late: int = 0) -> None:
        """Checks that an instance of the singleton or of an entity handles no messages once its successor has begun.

        Each instance appends "KEY ACTOR" to a shared journal file for every message. A suspended process may finish a
        message after it resumes, so `max_late` allows each instance that many late messages.
        """
        latest_actor: dict[str, str] = {}
        actors: set[str] = set()
        late_counts: Counter[str] = Counter()
        with open(os.path.join(self.cluster.directory, "journal"), encoding="utf-8") as journal:
            for key, actor in (line.split() for line in journal.read().split("\n")[:-1]):
                if actor not in actors:
                    actors.add(actor)
                    latest_actor[key] = actor
                late_counts[actor] += actor != latest_actor[key]
        self.assertGreater(len(actors), len(latest_actor), "some actors have moved")
        self.assertLessEqual(max(late_counts.values()), max_late, +late_counts)  # the + drops the zero counts
