"""Message delivery in a cluster of up to ten nodes. An actor must receive messages from the moment that the
receptionist lists it until its node has left the cluster."""

import os
import signal
import unittest

from support.conversations import KEY, Sender, wait_all_arrived
from support.grid import wait_until
from support.receptionists import QUICK, Cluster, wait_same_listing, wait_all_reachable

IS_SANITIZED = bool(os.environ.get("MUSTER_SANITIZED"))
# A message arrives within milliseconds on an idle machine. Sanitizers and a busy machine slow everything down.
ARRIVES_WITHIN_S = 60 if IS_SANITIZED else 10
# Under load, a sanitizer build may need longer than the default `drain-quiet` between finding an actor and using it.
DRAIN_UNDER_LOAD = {"cluster.drain-quiet": "1s", "cluster.drain-timeout": "8s"} if IS_SANITIZED else {}
NEWCOMER_COUNT = 5
VISITOR_COUNT = 10


def wait_received(receiver, sender):
    receiver.wait_event("received", lambda event: event["from"] == sender.name, timeout_s=ARRIVES_WITHIN_S)


class TenNodesTest(unittest.TestCase):
    def setUp(self):
        # Unset the short timeouts that other tests use (QUICK), so that the nodes run with the default timings.
        self.cluster = self.enterContext(Cluster(properties=dict.fromkeys(QUICK)))
        self.senders = []

    def start(self, name, port=None):
        """Starts a node that sends messages immediately, even before it has joined the cluster."""
        node = self.cluster.add(name, port)
        node.start(wait=False)
        self.senders.append(Sender(node))
        return self.senders[-1]

    def wait_all_listed(self, *nodes):
        wait_all_reachable(*nodes)
        wait_same_listing(KEY, nodes, [f"{node.name}/user/of-{node.name}" for node in nodes])

    def test_a_new_node_and_the_nine_others_receive_each_others_first_messages_at_every_join(self):
        nodes = [self.start(name).node for name in "ABCDEFGHI"]
        self.wait_all_listed(*nodes)
        wait_all_arrived(self.senders, ARRIVES_WITHIN_S)
        for join in range(NEWCOMER_COUNT):
            newcomer = self.start(f"newcomer-{join}")
            self.wait_all_listed(*nodes, newcomer.node)
            for node in [*nodes, newcomer.node]:
                wait_received(newcomer.node, node)
                wait_received(node, newcomer.node)
            wait_all_arrived(self.senders, ARRIVES_WITHIN_S)
            sources = {event["from"] for event in newcomer.node.events("received")}
            self.assertEqual(sources, {node.name for node in [*nodes, newcomer.node]})
            newcomer.stop()
            self.assertEqual(newcomer.node.quit(), 0)

    def test_no_message_is_lost_when_nodes_leave_one_after_another_under_load(self):
        self.cluster.properties.update(DRAIN_UNDER_LOAD)
        first, second, *others = [self.start(name) for name in "ABCDEFGHIJ"]
        self.wait_all_listed(*(sender.node for sender in self.senders))
        for sender in (first, second):
            sender.is_busy.set()  # makes it send continuously
        for sender in others:
            since = first.node.mark()
            sender.stop()
            sender.node.process.send_signal(signal.SIGTERM)
            self.assertEqual(sender.node.wait_end(), 0)
            first.node.wait_member(sender.node.name, "left", since=since)
        for sender in (first, second):
            sender.stop()
        wait_all_arrived(self.senders, ARRIVES_WITHIN_S)
        wait_until(lambda: not first.unanswered and not second.unanswered, "all answers have arrived", ARRIVES_WITHIN_S)
        for sender in self.senders:
            self.assertEqual(sender.node.events("dead_letter"), [])

    def test_the_last_message_of_a_node_without_registrations_arrives(self):
        nodes = self.cluster.start(*"ABCDE")
        for node in nodes:
            node.register(KEY, f"of-{node.name}")
        for visit in range(VISITOR_COUNT):
            visitor = self.cluster.add(f"visitor-{visit}").start()
            visitor.subscribe(KEY)
            visitor.wait_listing(KEY, [f"{node.name}/user/of-{node.name}" for node in nodes])
            visitor.tell(f"send {KEY} word-{visit}", "quit")
            self.assertEqual(visitor.wait_end(), 0)
            for node in nodes:
                node.wait_event("received", lambda event, visit=visit: event["text"] == f"word-{visit}",
                                timeout_s=ARRIVES_WITHIN_S)


if __name__ == "__main__":
    unittest.main()
