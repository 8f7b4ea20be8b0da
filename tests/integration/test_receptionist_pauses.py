"""Ten nodes with default timings, some of which are paused with SIGSTOP.

A pause of 2 s changes no listing. During a pause of 5 s or 30 s, all other nodes drop the paused node's actors from
`refs`, the reachable actors of a listing. The paused node is not removed from the cluster and keeps its incarnation.
"""

import os
import threading
import time
import unittest

from support.receptionists import QUICK, Cluster, ref_names, wait_same_listing, wait_all_reachable

# Sanitizers and a busy machine slow everything down.
DROPPED_WITHIN_S = 30 if os.environ.get("MUSTER_SANITIZED") else 5


def lacks_actors_of(node):
    """Returns a predicate that matches a listing whose `refs` contain no actor of this node."""
    # The field "answers" names the command that caused the listing: "find" or "subscribe".
    return lambda event: event["answers"] == "subscribe" and all(ref["node"] != node.name for ref in event["refs"])


class PausesTest(unittest.TestCase):
    def setUp(self):
        # `Cluster` normally sets the short timings in `QUICK`. Setting each to None restores the node's default.
        self.cluster = self.enterContext(Cluster(properties=dict.fromkeys(QUICK)))
        self.nodes = self.cluster.start("A", "Short", "Long", *"DEFGHIJ")
        self.a, self.short_paused, self.long_paused, self.d, self.e, *rest = self.nodes
        self.never_paused = (self.a, self.d, self.e, *rest)
        for node in self.nodes:
            node.register("work", f"of-{node.name}")
        self.actors = [f"{node.name}/user/of-{node.name}" for node in self.nodes]
        wait_same_listing("work", self.nodes, self.actors)
        for node in self.nodes:
            node.subscribe("work")

    def pause(self, node, pause_s, during_pause):
        """Suspends the node for `pause_s`. Checks that the running nodes drop its actors and later reach it again."""
        event_counts = {other.name: other.mark() for other in self.never_paused}
        start_s = time.monotonic()
        node.suspend()
        try:
            for other in self.never_paused:
                other.wait_event("listing", lacks_actors_of(node), since=event_counts[other.name])
            drop_s = time.monotonic() - start_s
            during_pause()
            # This fixed wait is intended: the test is about the length of the pause.
            threading.Event().wait(max(0.0, start_s + pause_s - time.monotonic()))
        finally:
            node.resume()
        for other in self.never_paused:
            other.wait_member(node.name, "reachable", since=event_counts[other.name])
        print(f"{node.name}: gone after {drop_s:.2f} s, back {time.monotonic() - start_s - pause_s:.2f} s after its "
              f"pause of {pause_s} s;", end=" ", flush=True)
        self.assertLess(drop_s, DROPPED_WITHIN_S)

    def test_a_pause_of_2_seconds_changes_no_listing(self):
        event_counts = {node.name: node.mark() for node in self.nodes}
        self.short_paused.suspend()
        threading.Event().wait(2)  # This fixed wait is intended: the test is about the length of the pause.
        self.short_paused.resume()
        # Register one more actor. If the pause caused a listing, it arrives before the listing with the new actor.
        self.short_paused.register("work", "afterwards")
        wait_same_listing("work", self.nodes, [*self.actors, "Short/user/afterwards"])
        for node in self.nodes:
            node.wait_listing("work", [*self.actors, "Short/user/afterwards"])
            listings = [ref_names(event["refs"]) for event in node.events()[event_counts[node.name]:]
                        if event["event"] == "listing" and event["answers"] == "subscribe"]
            self.assertEqual(listings, [sorted([*self.actors, "Short/user/afterwards"])], node.name)

    def test_pauses_of_5_and_of_30_seconds_remove_no_node_and_end_in_equal_listings(self):
        old_refs = {node.name: node.listing("work")["refs"] for node in self.nodes}
        failures = []

        def try_pause(*arguments):
            try:
                self.pause(*arguments)
            except BaseException as failure:  # pylint: disable=broad-except
                failures.append(failure)

        def change_registrations():
            self.d.register("work", "meanwhile")
            self.e.ask("deregister work of-E", "deregistered")

        long_pause = threading.Thread(target=try_pause, args=(self.long_paused, 30, change_registrations))
        long_pause.start()
        try_pause(self.short_paused, 5, lambda: None)
        listing = self.a.wait_listing("work", [ref for ref in self.actors if not ref.startswith(("Long", "E"))]
                                      + ["D/user/meanwhile"])
        self.assertIn("Long/user/of-Long", [ref["node"] + ref["path"] for ref in listing["all_refs"]], "still a member")
        long_pause.join()
        self.assertEqual(failures, [])

        wait_all_reachable(*self.nodes)
        wait_same_listing("work", self.nodes,
                          [ref for ref in self.actors if not ref.startswith("E")] + ["D/user/meanwhile"])
        for node in self.nodes:
            self.assertEqual([event for event in node.events("member") if event["status"] == "removed"], [])
            self.assertEqual(node.events("renamed"), [], "no node needed a new incarnation")
        incarnations = {ref["node"]: ref["node_incarnation"] for ref in old_refs["A"]}
        for ref in self.a.listing("work")["refs"]:
            self.assertEqual(ref["node_incarnation"], incarnations[ref["node"]])


if __name__ == "__main__":
    unittest.main()
