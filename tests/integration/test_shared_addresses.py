"""Clusters with keep-majority on machines that all have Docker, and so all publish 172.17.0.1 after their own address.

If this process cannot create network namespaces, the tests print a note and run on loopback, without a shared address.
If the environment has MUSTER_NAMESPACES=required, they fail instead.
"""

import os
import sys
import unittest

from support.bad_network import BadNetwork
from support.grid import free_port, wait_until
from support.members import Member, once_each
from support.namespaces import Namespaces
from support.receptionists import Cluster


class DockerBridgeTest(unittest.TestCase):
    # A dial to a silent node must give up on its first endpoint well before the minority has to leave.
    properties = {"cluster.keep-majority": "true", "cluster.majority-delay": "6s", "cluster.connect-timeout": "500ms",
                  "cluster.suspicion-time": "1s", "cluster.removal-timeout": "8s"}

    @classmethod
    def setUpClass(cls) -> None:
        cls.unavailable_reason = Namespaces.unavailable_reason()
        if cls.unavailable_reason and os.environ.get("MUSTER_NAMESPACES") == "required":
            raise AssertionError(f"network namespaces cannot be made here: {cls.unavailable_reason}")
        if cls.unavailable_reason:
            print(f"{cls.__name__}: without a shared address, because network namespaces cannot be made here:",
                  cls.unavailable_reason, file=sys.stderr)

    def start_three(self, can_be_cut: bool) -> list[Member]:
        self.network = self.enterContext(BadNetwork() if self.unavailable_reason else Namespaces())
        cluster = self.enterContext(Cluster(properties=self.properties))
        members = [Member(cluster, name) for name in "ABC"]
        port = free_port()
        for member in members:
            if not self.unavailable_reason:
                member.port = port
                member.properties["cluster.listen"] = f"0.0.0.0:{port}"
                self.network.add(member)
                self.network.add_docker_bridge(member)
            elif can_be_cut:  # a proxy would accept connections even for a killed node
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

    def test_a_node_that_is_cut_off_does_not_take_the_others_for_dead(self) -> None:
        a, b, c = self.start_three(can_be_cut=True)
        self.network.cut("A")
        wait_until(lambda: "cluster_left" in a.errors(), "A finds itself in the minority and leaves")
        self.assertFalse(a.do("serves"))
        for member in (b, c):
            member.wait_value("reachable", once_each([b, c]))
            member.wait_value("serves", True)

    def test_the_last_node_serves_when_the_others_are_killed(self) -> None:
        a, b, c = self.start_three(can_be_cut=False)
        a.kill()
        b.kill()
        c.wait_value("reachable", once_each([c]))
        # One of three has no majority, unless it knows that the others have ended.
        c.wait_value("serves", True)


if __name__ == "__main__":
    unittest.main()
