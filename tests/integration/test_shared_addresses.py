"""Clusters with keep-majority on machines that all have Docker, so each publishes 172.17.0.1 after its own address."""

import unittest

from support.grid import free_port, wait_until
from support.members import Member, once_each
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.receptionists import Cluster


@needs_namespaces
class DockerBridgeTest(unittest.TestCase):
    # A dial to a silent node must give up on its first endpoint well before the minority has to leave.
    properties = {"cluster.keep-majority": "true", "cluster.majority-delay": "6s", "cluster.connect-timeout": "500ms",
                  "cluster.suspicion-time": "1s", "cluster.removal-timeout": "8s"}

    def start_three(self) -> list[Member]:
        self.network = self.enterContext(Namespaces())
        cluster = self.enterContext(Cluster(properties=self.properties))
        members = [Member(cluster, name) for name in "ABC"]
        port = free_port()
        for member in members:
            member.port = port
            member.properties["cluster.listen"] = f"0.0.0.0:{port}"
            self.network.add(member)
        for member in members:
            member.join()
            member.do("host 5000")
        # A node runs entities only after both others have answered it.
        members[0].do("load placed")
        for member in members:
            members[0].wait_answers(f"entity on {member.name}", 1)
        members[0].do("rest")
        return members

    def test_a_node_that_is_partitioned_does_not_take_the_others_for_dead(self) -> None:
        a, b, c = self.start_three()
        self.network.cut("A")
        wait_until(lambda: "cluster_left" in a.errors(), "A finds itself in the minority and leaves")
        self.assertFalse(a.do("serves"))
        for member in (b, c):
            member.wait_value("reachable", once_each([b, c]))
            member.wait_value("serves", True)

    def test_the_last_node_serves_when_the_others_are_killed(self) -> None:
        a, b, c = self.start_three()
        a.kill()
        b.kill()
        c.wait_value("reachable", once_each([c]))
        # One of three has no majority, unless it knows that the others have ended.
        c.wait_value("serves", True)


if __name__ == "__main__":
    unittest.main()
