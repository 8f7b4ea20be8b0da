"""A singleton and entities on real processes, with etcd as arbiter."""

from support.arbiters import Etcd, cluster_properties
from support.bad_network import BadNetwork
from support.grid import wait_until
from support.placement_test import PlacementTest, start_serving, wait_served

KEY = "cluster-muster"


class ArbiterTest(PlacementTest):
    def start(self, names, etcd, network=None):
        self.etcd = self.enterContext(etcd)
        members = self.start_members(
            names, {**cluster_properties(etcd), "cluster.suspicion-time": "1s", "cluster.heal-interval": "500ms"},
            network)
        start_serving(members, timeout_ms=200)
        wait_served(members)
        return members

    def listed(self):
        return {line.split()[1] for line in self.etcd.get(KEY).splitlines() if line.startswith(("active", "evicted"))}

    def test_the_last_of_three_nodes_goes_on_while_etcd_loses_a_member_too(self):
        killed, suspended, last = self.start("ABC", Etcd(members=3, tls=True, auth=True))
        self.etcd.members[0].kill()
        killed.kill()
        suspended.suspend()
        last.wait_answers("singleton on C", count=1)
        suspended.resume()
        wait_served([last, suspended])
        self.assert_exclusive(max_late=1)

    def test_one_side_of_an_even_split_goes_on(self):
        network = self.enterContext(BadNetwork())
        members = self.start("ABCD", Etcd(), network)
        network.cut("A", "B")
        winners = wait_until(lambda: (names := self.listed()) in ({"A", "B"}, {"C", "D"}) and names, "one side is left")
        wait_served([member for member in members if member.name in winners])
        network.heal()
        wait_served(members)
        self.assert_exclusive()

    def test_hosting_stops_without_etcd_and_returns_with_an_empty_one(self):
        members = self.start("ABC", Etcd())
        self.etcd.pause()
        for member in members:
            member.wait_value("hosted", 0)
            wait_until(lambda: "roster_unavailable" in member.errors(), "the log names the cause")
        self.etcd.wipe()
        wait_served(members)
        self.assert_exclusive()
