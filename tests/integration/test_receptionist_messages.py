"""Ten nodes with default timings. An actor receives messages from the moment it is listed until its node has left."""

import os
import signal
import unittest

from support.conversations import KEY, Talker, wait_all_arrived
from support.receptionists import QUICK, Cluster, wait_equal, wait_met

# Arrival takes milliseconds on an idle machine. Sanitizers and a busy machine slow everything down.
ARRIVES_WITHIN_S = 60 if os.environ.get("MUSTER_SANITIZED") else 10
JOINS = 5
VISITS = 10


class TenNodesTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(properties=dict.fromkeys(QUICK)))
        self.talkers = []

    def start(self, name, port=None):
        """Starts a node that sends messages immediately, even before it has joined the cluster."""
        node = self.cluster.add(name, port)
        node.start(wait=False)
        self.talkers.append(Talker(node))
        return self.talkers[-1]

    def wait_all_listed(self, *nodes):
        wait_met(*nodes)
        wait_equal(KEY, nodes, [f"{node.name}/user/of-{node.name}" for node in nodes])

    def test_a_new_node_and_the_nine_others_receive_each_others_first_messages_at_every_join(self):
        nine = [self.start(name).node for name in "ABCDEFGHI"]
        self.wait_all_listed(*nine)
        wait_all_arrived(self.talkers, ARRIVES_WITHIN_S)
        for join in range(JOINS):
            newcomer = self.start(f"newcomer-{join}")
            self.wait_all_listed(*nine, newcomer.node)
            wait_all_arrived(self.talkers, ARRIVES_WITHIN_S)
            heard = {event["from"] for event in newcomer.node.events("received")}
            self.assertEqual(heard, {node.name for node in [*nine, newcomer.node]})
            for node in nine:
                self.assertIn(newcomer.node.name, {event["from"] for event in node.events("received")})
            newcomer.end()
            self.assertEqual(newcomer.node.quit(), 0)

    def test_no_message_is_lost_when_nodes_leave_one_after_another_under_load(self):
        first, second, *others = [self.start(name) for name in "ABCDEFGHIJ"]
        self.wait_all_listed(*(talker.node for talker in self.talkers))
        for talker in (first, second):
            talker.busy.set()
        for talker in others:
            since = first.node.mark()
            talker.end()
            talker.node.process.send_signal(signal.SIGTERM)
            self.assertEqual(talker.node.wait_end(), 0)
            first.node.wait_member(talker.node.name, "left", since=since)
        for talker in (first, second):
            talker.end()
        wait_all_arrived(self.talkers, ARRIVES_WITHIN_S)
        for talker in self.talkers:
            self.assertEqual(talker.node.events("dead_letter"), [])

    def test_the_last_message_of_a_node_without_registrations_arrives(self):
        nodes = self.cluster.start(*"ABCDE")
        for node in nodes:
            node.register(KEY, f"of-{node.name}")
        for visit in range(VISITS):
            visitor = self.cluster.add(f"visitor-{visit}").start()
            visitor.follow(KEY)
            visitor.wait_listing(KEY, [f"{node.name}/user/of-{node.name}" for node in nodes])
            visitor.tell(f"send {KEY} word-{visit}", "quit")
            self.assertEqual(visitor.wait_end(), 0)
            for node in nodes:
                node.wait_event("received", lambda event, visit=visit: event["text"] == f"word-{visit}",
                                timeout_s=ARRIVES_WITHIN_S)


if __name__ == "__main__":
    unittest.main()
