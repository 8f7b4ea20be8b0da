"""Cluster nodes on a network that delays messages, loses them, or is partitioned."""

import unittest

from support.bad_network import BadNetwork
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.receptionists import Cluster, wait_same_listing, wait_all_reachable


class NetworkTest(unittest.TestCase):
    def start(self, network, **properties):
        """Starts three nodes on this network."""
        self.network = self.enterContext(network)
        properties = {f"cluster.{name.replace('_', '-')}": value for name, value in properties.items()}
        cluster = self.enterContext(Cluster(properties={"cluster.silence-timeout": "2s", **properties}))
        nodes = [cluster.add(name) for name in "ABC"]
        # `network.add` returns the endpoint at which the other nodes reach the added node. All nodes join through A.
        seed = [self.network.add(node) for node in nodes][0]
        for node in nodes:
            node.start(seeds=[seed])
        wait_all_reachable(*nodes)
        return nodes


class LossTest(NetworkTest):
    def test_20_percent_loss_and_50_ms_of_delay_lose_no_registration(self):
        nodes = self.start(BadNetwork(loss=0.2, delay_s=0.05))
        expected = []
        for node in nodes:
            for number in range(10):
                node.tell(f"register work w{number}")
                if number % 2:
                    node.tell(f"deregister work w{number}")
                else:
                    expected.append(f"{node.name}/user/w{number}")
        wait_same_listing("work", nodes, expected)
        self.assertGreater(self.network.lost_count, 0)


class PartitionTest(NetworkTest):
    """Simulates partitions with `BadNetwork`, which puts TCP proxies between the nodes. This needs no root rights."""

    @staticmethod
    def make_network():
        return BadNetwork()

    def start_three(self, **properties):
        a, b, c = nodes = self.start(self.make_network(), **properties)
        for node in nodes:
            node.register("work", f"of-{node.name}")
        wait_same_listing("work", nodes, ["A/user/of-A", "B/user/of-B", "C/user/of-C"])
        return a, b, c

    def test_a_partition_makes_nodes_unreachable_and_the_cluster_recovers_automatically(self):
        a, b, c = self.start_three()
        a.subscribe("work")
        c.subscribe("work")
        self.network.cut("C")
        listing = a.wait_listing("work", ["A/user/of-A", "B/user/of-B"])
        self.assertEqual(len(listing["all_refs"]), 3)
        c.wait_listing("work", ["C/user/of-C"])
        c.register("work", "meanwhile")
        b.ask("deregister work of-B", "deregistered")
        self.network.heal()
        wait_all_reachable(a, b, c)
        wait_same_listing("work", (a, b, c), ["A/user/of-A", "C/user/meanwhile", "C/user/of-C"])

    def test_the_cluster_recovers_from_a_partition_longer_than_the_removal_timeout(self):
        a, b, c = self.start_three(removal_timeout="300ms")
        self.network.cut("C")
        for node, removed_name in ((a, "C"), (b, "C"), (c, "A"), (c, "B")):
            node.wait_member(removed_name, "removed")
        wait_same_listing("work", (a, b), ["A/user/of-A", "B/user/of-B"])
        wait_same_listing("work", (c,), ["C/user/of-C"])
        c.register("work", "meanwhile")
        b.ask("deregister work of-B", "deregistered")
        self.network.heal()
        wait_all_reachable(a, b, c)
        wait_same_listing("work", (a, b, c), ["A/user/of-A", "C/user/meanwhile", "C/user/of-C"])

    def test_with_keep_majority_the_minority_exits_and_says_why(self):
        a, b, c = self.start_three(keep_majority="true", majority_delay="3s")
        self.network.cut("C")
        self.assertEqual(c.wait_end(), 1)
        left_event = c.events("left")[-1]
        self.assertFalse(left_event["asked"], "C was forced out; nobody asked it to leave")
        self.assertIn(left_event["sentence"], c.errors(), "C also prints the reason on standard error")
        a.wait_member("C", "unreachable")
        wait_all_reachable(a, b)


@needs_namespaces
class PartitionOfNamespacesTest(PartitionTest):
    """The tests of `PartitionTest` with a real partition, made with network namespaces."""

    @staticmethod
    def make_network():
        return Namespaces()


if __name__ == "__main__":
    unittest.main()
