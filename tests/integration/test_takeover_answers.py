"""What a replica answers while it is partitioned: nothing that a takeover or the master could prove wrong."""

import contextlib
import http.client
import unittest

from support.grid import wait_until
from support.services import ttl
from support.takeover import HASTY, ONE_SLAVE, PATIENT, PartitionedTakeoverTest, TakeoverTest


def get(replica, target):
    """Returns the response, with its status and headers."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", replica.http_port, timeout=30)) as connection:
        connection.request("GET", target)
        return connection.getresponse()


def status_of(replica, method, target):
    return replica.agent.receive(replica.agent.send(method, target))[0]


def last_contact_ms(replica):
    return int(get(replica, "/v1/health/service/web?stale").getheader("X-Consul-LastContact"))


class CutOffMasterTest(PartitionedTakeoverTest):
    def partition(self, master):
        for network in (self.arbiter, self.peers):
            network.cut(master.host)

    def test_a_repeated_deregistration_got_200_and_the_instance_came_back(self):
        master, *slaves = self.found(ONE_SLAVE)
        master.agent.register("web-1", Check=ttl())
        self.partition(master)
        first = master.agent.send("PUT", "agent/service/deregister/web-1")
        wait_until(lambda: not master.agent.health(), "the master's own copy lacks the instance")
        requests = [master.agent.send("PUT", target)
                    for target in ("agent/service/deregister/web-1", "agent/check/pass/service:web-1")]
        self.assertEqual([master.agent.receive(sent)[0] for sent in (first, *requests)], [504, 503, 503])
        self.assertIn("web-1", self.settle(*slaves)[0].agent.health())

    def test_a_master_that_may_be_replaced_confirmed_what_its_copy_showed(self):
        master, *_ = self.found(ONE_SLAVE)
        master.agent.register("web-1")
        self.partition(master)
        requests = [master.agent.send("PUT", "agent/service/deregister/unknown"),
                    master.agent.send("PUT", "agent/service/register", {"ID": "web-1", "Name": "web", "Port": 80}),
                    master.agent.send("GET", "health/service/web?consistent")]
        self.assertEqual([master.agent.receive(sent)[0] for sent in requests], [503] * 3)
        wait_until(lambda: last_contact_ms(master) > 0, "the master admits its doubt")
        self.assertEqual([get(master, target).status for target in ("/health", "/health?writable")], [200, 503])


class CutOffSlaveTest(PartitionedTakeoverTest):
    def test_a_consistent_read_lacked_an_acsnapshotd_change(self):
        # The master gives the slave up long before the slave misses the master.
        master, slave, _ = self.found(PATIENT | {"Muster.Registry.ReplicationTimeout": 2000})
        master.agent.register("web-1")
        self.assertEqual(len(slave.agent.get("health/service/web?consistent")), 1)
        self.assertEqual(last_contact_ms(master), 0)
        self.peers.cut(master.host)
        master.agent.register("web-2")
        read = slave.agent.send("GET", "health/service/web?consistent")
        wait_until(lambda: last_contact_ms(slave) > 2000, "the slave tells the age of its copy")
        self.peers.heal()
        status, instances = slave.agent.receive(read)
        self.assertTrue(status >= 500 or len(instances) == 2, (status, instances))
        wait_until(lambda: last_contact_ms(slave) < 2000, "the slave hears its master again")

    def test_renewals_were_confirmed_while_the_master_let_the_check_expire(self):
        self.found(HASTY)
        self.command("pause")
        master, slave, _ = self.settle()
        wait_until(lambda: [slave.agent.register("web-1", Check=ttl())], "the slave passes a change on")
        renewal = "agent/check/pass/service:web-1"
        wait_until(lambda: get(slave, "/health?writable").status == 200, "the slave is writable")
        self.peers.cut(master.host)
        wait_until(lambda: status_of(slave, "PUT", renewal) == 503, "the slave refuses renewals")
        wait_until(lambda: get(slave, "/health?writable").status == 503, "the slave is not writable")
        self.assertEqual(get(slave, "/health").status, 200)
        master.kill()
        wait_until(lambda: status_of(slave, "PUT", renewal) == 200, "renewals succeed without a master")


class TooFewSlavesTest(TakeoverTest):
    NEEDS_BOTH = PATIENT | {"Muster.Registry.MinActiveSlaves": 2}

    def lose_slave_during(self, slave, begin_change, is_stored):
        """Leaves a change unacknowledged."""
        slave.suspend()
        pending = begin_change()
        wait_until(is_stored, "the change is stored")
        slave.kill()
        return pending

    def test_a_slave_confirmed_a_repeated_report_that_was_not_acsnapshotd(self):
        master, slave, lost = self.found(self.NEEDS_BOTH)
        master.agent.register("web-1", Check=ttl())
        report = "agent/check/fail/service:web-1"
        first = self.lose_slave_during(lost, lambda: master.agent.send("PUT", report),
                                       lambda: slave.agent.health() == {"web-1": "critical"})
        self.assertEqual(master.agent.receive(first)[0], 504)
        self.assertEqual(status_of(master, "PUT", report), 503)
        wait_until(lambda: status_of(slave, "PUT", report) == 503, "the slave passes the master's answer on")

    def test_a_repeated_removal_of_an_application_was_refused_as_needless(self):
        master, _, lost = self.found(self.NEEDS_BOTH)
        self.deploy()
        admin = self.admin
        self.assertNotIn("try again", self.muster("app", "remove", "other", status=1))
        first = self.lose_slave_during(lost, lambda: admin.removeApplicationAsync("app"),
                                       lambda: not admin.getAllApplicationNames())
        self.assertIsNotNone(first.exception())
        self.assertIn("try again", self.muster("app", "remove", "app", status=1))

    def test_no_replica_is_writable_while_the_master_lacks_a_slave_that_it_needs(self):
        *others, last = self.found(self.NEEDS_BOTH)

        def wait_all(status):
            wait_until(lambda: all(get(one, "/health?writable=1").status == status for one in others), f"all {status}")
        wait_all(200)
        last.kill()
        wait_all(503)
        last.start()
        wait_all(200)


if __name__ == "__main__":
    unittest.main()
