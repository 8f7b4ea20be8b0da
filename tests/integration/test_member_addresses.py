"""The own address of a cluster's member comes late, changes, or leads to loopback."""

import re
import unittest

from support.commands import run
from support.grid import wait_until
from support.namespaces import DEAD_ADDRESSES, Namespaces
from support.privileges import needs_namespaces
from support.receptionists import Cluster, wait_all_reachable
from test_own_addresses import WITHOUT_ROUTE, change_address


@needs_namespaces
class MemberTest(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Namespaces())
        self.cluster = self.enterContext(Cluster(properties={"cluster.rejoin": "true"}))
        self.a, self.b = self.cluster.add("a", 4070), self.cluster.add("b", 4070)
        for node in (self.a, self.b):
            self.network.add(node)

    def start(self, node, *options, listen="*", seed=None):
        node.run(["--json", "--name", node.name, "--listen", f"{listen}:4070", "--seed", f"{seed or self.a.host}:4070",
                  *(f"--{name}={value}" for name, value in self.cluster.properties.items()), *options])
        node.ask("members", "members")

    def start_both(self, *options, seed=None):
        for node in (self.a, self.b):
            self.start(node, *options, seed=seed)
        wait_all_reachable(self.a, self.b)

    def assert_follows(self, old, new):
        change_address(self.b, "delete", old)
        change_address(self.b, "add", new)
        wait_until(lambda: f"-h {new} " in str(self.a.ask("members", "members")), "the new address is known")
        wait_all_reachable(self.a, self.b)

    def test_a_member_with_a_new_address_does_not_stay_alone(self):
        self.start_both()
        self.assert_follows(self.b.host, self.b.host + "0")
        self.assert_follows(self.b.host + "0", self.b.host)
        self.assertEqual(self.b.errors().count("address_changed"), 2)

    def test_a_member_with_ices_transport_and_a_new_address_does_not_stay_alone(self):
        self.start_both("--Ice.IPv6=0")
        self.assert_follows(self.b.host, self.b.host + "0")

    def test_a_member_does_not_rejoin_when_other_addresses_change(self):
        change_address(self.a, "add", "10.99.0.1")
        self.start_both()
        self.assertEqual(run(*self.a.prefix, "ip", "address", "flush", "dev", "docker0").returncode, 0)
        change_address(self.a, "add", "172.21.0.1", "docker0")
        change_address(self.a, "delete", "10.99.0.1")
        change_address(self.a, "add", "10.99.0.2")
        # These take longer than the interval at which both members look at their addresses.
        self.assert_follows(self.b.host, self.b.host + "0")
        self.assert_follows(self.b.host + "0", self.b.host)
        self.assertNotIn("address_changed", self.a.errors())

    def test_a_member_whose_address_is_late_does_not_stay_alone(self):
        change_address(self.b, "delete", self.b.host)
        self.start(self.a)
        self.start(self.b)
        change_address(self.b, "add", self.b.host)
        wait_all_reachable(self.a, self.b)

    def test_members_join_through_a_name_with_dead_addresses(self):
        self.network.set_name("seeds.test", *DEAD_ADDRESSES, WITHOUT_ROUTE, self.a.host, self.b.host)
        self.start_both(seed="seeds.test")

    def test_members_join_although_their_first_address_is_unreachable(self):
        for node, dead in zip((self.a, self.b), DEAD_ADDRESSES):
            self.start(node, f"--cluster.published=tcp -h {dead}:tcp -h {node.host}")
        wait_all_reachable(self.a, self.b)

    def test_a_name_that_leads_to_127_0_1_1_does_not_go_unmentioned(self):
        self.network.set_name("own.test", "127.0.1.1")
        self.start(self.a, listen="own.test")
        self.start(self.b, "--cluster.published=own.test:4070")
        for node in (self.a, self.b):
            wait_until(lambda: re.search("name_is_loopback.*'own.test'.*127.0.1.1", node.errors()), "it warns")


if __name__ == "__main__":
    unittest.main()
