"""Streams of messages between real processes: with many senders, a slow receiver, and networks that misbehave."""

import contextlib
import os
import socket
import time
import unittest

from support.bad_network import BadNetwork
from support.forgetful_firewall import ForgetfulFirewall
from support.grid import wait_until
from support.members import PATIENT, Member, MemberTest
from support.receptionists import Cluster

COUNT = 10_000 if os.environ.get("MUSTER_SANITIZED") else 300_000


class SlowLine(ForgetfulFirewall):
    """Forwards 25 KB a second on each connection, until `is_fast` is set."""

    is_fast = False

    def _forward(self, source, target, _):
        with contextlib.suppress(OSError):
            while data := source.recv(65536 if self.is_fast else 2500):
                target.sendall(data)
                if not self.is_fast:
                    time.sleep(len(data) / 25_000)  # the time that these bytes take on the line
            target.shutdown(socket.SHUT_RDWR)


class LinkTest(MemberTest):
    sender_properties = {}

    def start_nodes(self, names, network=None):
        """Starts the receiver, which has the first name, and the senders."""
        return self.start_members(names, PATIENT, network)

    def start_sink(self, receiver, senders):
        receiver.do("sink")
        for sender in senders:
            sender.wait_value("sinks", 1)

    def start_pair_behind(self, proxy_class, properties=None):
        """Returns a receiver, a sender, and the proxy through which the sender reaches the receiver."""
        cluster = self.enterContext(Cluster(properties={**PATIENT, **(properties or {})}))
        receiver, sender = Member(cluster, "A"), Member(cluster, "B")
        proxy = self.enterContext(proxy_class(receiver.port))
        receiver.properties["cluster.published"] = f"tcp -h 127.0.0.1 -p {proxy.port}"
        sender.properties.update(self.sender_properties)
        for member in (receiver, sender):
            member.join()
        self.start_sink(receiver, [sender])
        receiver.do("release")
        return receiver, sender, proxy

    def assert_all_arrive(self, receiver, senders, count):
        # The timeout applies to each part of a long stream, so that a stall fails the test but a busy machine does not.
        while (handled := receiver.do("streamed")["handled"]) < count:
            goal = min(handled + COUNT, count)
            wait_until(lambda: receiver.do("streamed")["handled"] >= goal, f"{goal} of {count} messages are handled")
        self.assertEqual(receiver.do("streamed"), {"accepted": 0, "handled": count, "out_of_order": 0, "waits": 0})
        self.assertEqual([sender.do("dead-letters") for sender in senders], [0] * len(senders))

    def test_eight_senders_that_wait_for_room_lose_no_message(self):
        receiver, *senders = self.start_nodes("ABCDEFGHI")
        self.start_sink(receiver, senders)
        receiver.do("release")
        for sender in senders:
            sender.do(f"stream {COUNT}")
        self.assert_all_arrive(receiver, senders, 8 * COUNT)

    def test_a_stuck_actor_stops_its_sender_and_delays_no_other_actor(self):
        receiver, sender = self.start_nodes("AB")
        self.start_sink(receiver, [sender])
        sender.do(f"stream {COUNT}")
        wait_until(lambda: sender.do("streamed")["waits"], "the sender finds no room")
        self.assertLessEqual(sender.do("streamed")["accepted"], 4096)
        self.assertTrue(sender.do("echo"))
        receiver.do("release")
        self.assert_all_arrive(receiver, [sender], COUNT)

    def test_a_connection_that_a_firewall_forgets_loses_no_message(self):
        receiver, sender, firewall = self.start_pair_behind(ForgetfulFirewall, {"cluster.silence-timeout": "2s"})
        sender.do("stream 1000")
        self.assert_all_arrive(receiver, [sender], 1000)
        firewall.forget()
        sender.do("stream 5000")
        self.assert_all_arrive(receiver, [sender], 6000)

    def test_a_network_that_drops_frames_loses_no_message(self):
        network = self.enterContext(BadNetwork())
        receiver, sender = self.start_nodes("AB", network)
        self.start_sink(receiver, [sender])
        receiver.do("release")
        network.loss = 0.1
        sent = 0
        while network.lost_count < 20:
            sender.do("stream 5000")
            sent += 5000
            self.assert_all_arrive(receiver, [sender], sent)

    def test_small_asks_do_not_wait_for_a_large_message_on_a_slow_line(self):
        receiver, sender, line = self.start_pair_behind(SlowLine)
        sender.do("large 1000000")  # 40 s on the line
        for _ in range(3):
            self.assertTrue(sender.do("echo"))
        self.assertEqual(receiver.do("streamed")["handled"], 0)
        line.is_fast = True
        self.assert_all_arrive(receiver, [sender], 1)


class GuestLinkTest(LinkTest):
    sender_properties = {"cluster.guest": "true"}

    def start_nodes(self, names, network=None):
        nodes = self.start_members(names[0], PATIENT, network)
        for name in names[1:]:
            nodes.append(Member(self.cluster, name))
            nodes[-1].properties.update(self.sender_properties)
            nodes[-1].join()
        return nodes


if __name__ == "__main__":
    unittest.main()
