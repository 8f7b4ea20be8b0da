"""Replicas that publish the addresses of their Docker bridges: three dead ones, and one that leads to the caller."""

import re
import unittest

from support.certificates import Authority
from support.hosts import HostsTest, run_on
from support.namespaces import DEAD_ADDRESSES
from support.privileges import needs_namespaces


class ThreeReplicasTest(HostsTest):
    def start_three(self):
        self.master, self.stale, self.newer = self.grid.replicas or self.add_replicas("Master", "stale", "newer")
        for replica in self.grid.replicas:
            replica.start()
        self.stale.stop()
        self.stale.start()  # it has now stored the list of all replicas

    def lose_master_after_a_change(self):
        self.start_three()
        self.stale.stop()
        self.add_application(self.newer, "kept")
        self.master.kill()

    def promote(self, replica, *options, status=0):
        """Asks that replica's own locator. Without a master, the others list it only after their next search."""
        return self.stale.muster("replicas", "promote", replica.name, *options, status=status, at=replica)

    def assert_start_as_master_is_refused(self, words):
        self.stale.replica_name = "Master"
        log_size = len(self.stale.log())
        self.assertNotEqual(self.stale.start(wait=False).wait_end(), 0)
        self.assertIn(words, self.stale.log()[log_size:])
        self.stale.replica_name = "stale"


@needs_namespaces
class BridgesTest(ThreeReplicasTest):
    def test_a_stale_slave_does_not_become_master_because_the_newer_one_has_dead_addresses(self):
        self.lose_master_after_a_change()
        for _ in range(3):
            self.assert_start_as_master_is_refused("slave 'newer' holds")
        self.stale.start(wait=False).wait_accepting()
        self.assertIn("slave 'newer' holds", self.promote(self.stale, status=1))
        self.promote(self.newer)
        self.stale.wait_serving()
        self.master.start().wait_phase("active")
        self.assertIn("kept", self.master.muster("app", "list"))

    def test_a_newer_slave_is_asked_although_it_has_gained_a_bridge(self):
        self.lose_master_after_a_change()
        self.newer.stop()
        run_on(self.newer.machine, "ip", "address", "add", "172.21.0.1/24", "dev", "docker0")
        self.newer.client_port = 4071  # so that only its internal endpoints lead to it
        self.newer.start(wait=False).wait_accepting()
        self.assert_start_as_master_is_refused("slave 'newer' holds")

    def test_a_node_beside_a_replica_does_not_take_that_one_for_the_others(self):
        self.start_three()
        node = self.add_node(self.stale.machine).start()
        for replica in self.grid.replicas:
            node.wait_log(f"event=session_opened replica={replica.name}")
        self.master.kill()
        node.wait_log("172.17.0.1 -p 4063 -t 10000: this address leads to another replica")
        self.master.start()
        self.wait(lambda: node.log().count("event=session_opened replica=Master") == 2, "the node is back")
        self.assertEqual(node.log().count("event=session_opened replica=stale"), 1)

    def test_a_machine_that_reaches_no_master_logs_each_address_with_its_cause(self):
        master, slave = self.add_replicas("Master", "slave")
        self.network.set_name("master.test", DEAD_ADDRESSES[0], master.machine.host)
        master.start(**{"IceGrid.Registry.Internal.Endpoints": "tcp -h 127.0.1.1 -p 4072",
                        "IceGrid.Registry.Internal.PublishedHost": "master.test"})
        for daemon in (slave.start(wait=False), self.add_node(self.add_machine("n")).start()):
            for host, cause in ((master.machine.host, "ConnectionRefused"), (DEAD_ADDRESSES[0], "ConnectTimeout")):
                self.wait(lambda: re.search(rf"-p 4072 -t \d+ \({host}\): ::Ice::{cause}", daemon.log()),
                          f"{daemon.name} names {host}")


@needs_namespaces
class RejectionTest(ThreeReplicasTest):
    def setUp(self):
        super().setUp()
        self.grid.protocol = "ssl"
        # On a busy machine, the handshakes of a sanitized build take longer than the default.
        self.grid.properties["Muster.Registry.DiscoveryTimeout"] = 6000
        self.authority = Authority(self.grid.directory, "grid")
        for replica in self.add_replicas("Master", "stale", "newer"):
            replica.properties = self.authority.issue(replica.name)

    def test_a_newer_slave_whose_certificate_has_expired_does_not_pass_for_one_that_is_down(self):
        self.lose_master_after_a_change()
        self.newer.stop()
        self.newer.properties = self.authority.issue("newer", days=-1)
        self.newer.start(wait=False).wait_accepting()
        self.assert_start_as_master_is_refused("replica 'newer' runs and may have newer data")
        self.master.start().kill()  # a restart needs no --force
        self.stale.start(wait=False).wait_accepting()
        self.assertIn("replica 'newer' runs", self.promote(self.stale, status=1))
        self.promote(self.stale, "--force")

    def test_a_stale_slave_whose_own_certificate_is_rejected_does_not_become_master(self):
        self.lose_master_after_a_change()
        self.stale.properties = self.authority.issue("stale", days=-1)
        for _ in range(3):
            self.assert_start_as_master_is_refused("replica 'newer' runs and may have newer data")


if __name__ == "__main__":
    unittest.main()
