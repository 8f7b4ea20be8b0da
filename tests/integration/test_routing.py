"""Path routers and topics in a cluster whose processes (members) are killed, suspended, partitioned and restarted."""

import itertools
import unittest

from support.bad_network import BadNetwork
from support.grid import wait_until
from support.members import PATIENT, Member, MemberTest, once_each

NEWS_NUMBERS = itertools.count()


def start_serving(*members: Member) -> None:
    """Gives each member a path router, a worker that answers routed jobs, and a subscriber of the topic "news"."""
    for member in members:
        for command in ("route", "work", "subscribe"):
            member.do(command)


def wait_connected(members: list[Member]) -> None:
    """Waits until each member routes jobs and publishes news to all of `members`, and to no other node."""
    for member in members:
        member.wait_value("routees", once_each(members))  # one routee per member: {"A": 1, "B": 1, ...}
        member.wait_value("audience", len(members))  # the number of nodes with a subscriber


def publish(member: Member) -> int:
    number = next(NEWS_NUMBERS)
    member.do(f"publish {number}")
    return number


def received_numbers(member: Member) -> list[int]:
    return [event["value"] for event in member.events("news")]


class FaultTest(MemberTest):
    def start(self, network: BadNetwork | None = None) -> list[Member]:
        members = self.start_members(network=network)
        start_serving(*members)
        members[0].do("load brief-jobs")  # keeps sending jobs with a short timeout
        self.check_delivery(members)
        return members

    def check_delivery(self, members: list[Member]) -> None:
        """Checks that the jobs and the published messages of the first member reach all of these members."""
        wait_connected(members)
        first_number = publish(members[0])

        def has_received(member: Member) -> bool:
            publish(members[0])  # Publish again: on a busy machine a node may seem unreachable and miss a message.
            return any(number >= first_number for number in received_numbers(member))

        for member in members:
            members[0].wait_answers(member.name, count=3)
            wait_until(lambda: has_received(member), f"{member.name} gets news")
            numbers = received_numbers(member)
            self.assertEqual(numbers, sorted(set(numbers)))

    def test_a_killed_and_a_suspended_member_are_skipped_until_they_return(self) -> None:
        *others, suspended, killed = members = self.start()
        killed.kill()
        self.check_delivery([*others, suspended])
        suspended.suspend()
        self.check_delivery(others)
        suspended.resume()
        killed.join()
        start_serving(killed)
        self.check_delivery(members)

    def test_each_side_of_a_partition_serves_itself_until_it_heals(self) -> None:
        network = self.enterContext(BadNetwork())
        members = self.start(network)
        network.cut("D", "E")
        self.check_delivery(members[:3])
        wait_connected(members[3:])
        network.heal()
        self.check_delivery(members)


class LosslessTest(MemberTest):
    """The `PATIENT` properties set long timeouts, so that a busy machine does not make a member seem unreachable."""

    def assert_received(self, members: list[Member], numbers: list[int]) -> None:
        for member in members:
            member.wait_event("news", lambda event: event["value"] == numbers[-1])
            self.assertEqual(received_numbers(member)[-len(numbers):], numbers)

    def test_a_rolling_restart_under_load_loses_no_request_and_no_news(self) -> None:
        members = self.start_members(properties=PATIENT)
        start_serving(*members)
        wait_connected(members)
        for restarted in members:
            others = [member for member in members if member is not restarted]
            clients = others[:2]
            for client in clients:
                client.do("load jobs")
                client.wait_answers(restarted.name)
            restarted.tell("quit")
            numbers = []
            # Each poll publishes once. `append` returns None, so only the end of the process ends the wait.
            wait_until(lambda: numbers.append(publish(others[0])) or restarted.process.poll() is not None,
                       f"{restarted.name} ends")
            self.assertEqual(restarted.wait_end(), 0, restarted.errors())
            restarted.join()
            restarted.wait_value("reachable", once_each(members))  # it has joined, but has no worker yet
            numbers.append(publish(others[0]))
            start_serving(restarted)
            wait_connected(members)
            self.assert_received(others, numbers)
            for client in clients:
                client.wait_answers(restarted.name)
                client.do("rest")  # stops the load
                self.assertEqual(client.failures(), [])

    def test_subscribers_that_block_delay_no_other_subscriber(self) -> None:
        members = self.start_members("AB", PATIENT)
        for member in members * 8:
            self.assertTrue(member.do("subscribe-stuck"))
        start_serving(*members)
        wait_connected(members)
        self.assert_received(members, [publish(members[0]) for _ in range(100)])


if __name__ == "__main__":
    unittest.main()
