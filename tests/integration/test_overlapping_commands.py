"""The commands of `muster replicas` overlap each other, and failures of the master, the arbiter or a disk."""

import http.client
import unittest
from concurrent.futures import ThreadPoolExecutor, as_completed

from support.api import Api, login
from support.bad_disk import set_disk_fails, with_bad_disk
from support.grid import WAIT_MAX_S, wait_until
from support.takeover import HASTY, KEY, PATIENT, PATIENT_WITH_PEERS, RENEWING, PartitionedTakeoverTest, TakeoverTest


class RejoinTest(PartitionedTakeoverTest):
    def begin_rejoin(self, slave):
        """Returns the future HTTP status of a rejoin. The rejection of a second rejoin proves that it has begun."""
        def rejoin():
            with Api(slave).open("POST", f"/replicas/{slave.name}/rejoin") as response:
                return response.status
        pool = self.enterContext(ThreadPoolExecutor())
        calls = {pool.submit(rejoin) for _ in range(2)}
        rejected = next(as_completed(calls))
        self.assertEqual(rejected.result(), 409)
        return (calls - {rejected}).pop()

    def test_a_rejoin_while_etcd_is_down_does_not_stop_changes(self):
        self.found(PATIENT_WITH_PEERS, "ab")
        self.command("pause")
        master, slave = self.settle()
        self.etcd.kill()
        self.assertIn("repair the arbiter first", self.muster("replicas", "rejoin", slave.name, status=1))
        self.assertTrue(self.try_change(master))

    def test_a_slave_does_not_abort_if_the_master_dies_during_its_rejoin(self):
        master, slave = self.found(PATIENT, "ab")
        # The arbiter's answer, which lets the slave take over, arrives only after the rejoin's search for a master.
        self.arbiter.cut(slave.host)
        rejoin = self.begin_rejoin(slave)
        self.assertTrue(self.try_change(master))
        master.kill()
        wait_until(lambda: rejoin.done() or "copies the database" in slave.log(), "the search has ended")
        self.arbiter.heal()
        self.assertNotEqual(rejoin.result(), 200)
        self.settle(slave)

    def test_a_rejoin_does_not_block_a_pause(self):
        _, slave = self.found(RENEWING, "ab")
        self.peers.stall_at(min(self.acknowledged).encode())
        rejoin = self.in_background("replicas", "rejoin", slave.name)
        wait_until(lambda: self.peers.has_stalled, "the copy has begun")
        Api(slave).post("/takeover/pause")
        self.assertEqual(slave.health()["phase"], "copying")
        self.peers.heal()
        self.assertEqual(rejoin.wait_end(), 0, rejoin.errors)
        self.settle()
        self.assertIn("paused", self.etcd.get(KEY))


class PauseTest(PartitionedTakeoverTest):
    def test_a_pause_that_waited_at_a_suspended_master_does_not_take_effect_after_the_failover(self):
        master, slave = self.found(HASTY | {"Muster.Registry.DiscoveryTimeout": 5000}, "ab")
        master.suspend()
        connection = http.client.HTTPConnection("127.0.0.1", master.http_port, timeout=WAIT_MAX_S)
        self.addCleanup(connection.close)
        connection.request("POST", "/api/v1/takeover/pause", headers={"Authorization": login()})
        self.peers.cut(master.host)
        self.settle(slave)
        master.resume()
        self.assertIn(b"may be outdated", connection.getresponse().read())
        self.assertNotIn("paused", self.etcd.get(KEY))


class PromotionTest(TakeoverTest):
    def test_a_forced_promotion_does_not_resume_paused_failover(self):
        master, slave = self.found(PATIENT, "ab")
        self.command("pause")
        slave.kill()
        wait_until(lambda: self.try_change(master) and self.listed() == [master.name], "the slave is unlisted")
        master.kill()
        slave.start(wait=False)
        self.command("promote", "--force", slave.name)
        self.assertEqual(self.listed(), [slave.name])
        self.assertIn("paused", self.etcd.get(KEY))


class IdleFailingDiskTest(TakeoverTest):
    def start_with_failing_slave(self):
        # The grid has no changes yet. A slave writes again a moment after each change, and exits if that write fails.
        replicas = {one.name: one.start(wait=False, env=with_bad_disk(one)) for one in self.add_replicas(PATIENT, "ab")}
        wait_until(lambda: len(self.listed()) == 2, "both replicas are in sync")
        master, slave = (replicas[name].wait_serving() for name in self.listed())
        slave.wait_log(f"the arbiter lists '{master.name}', '{slave.name}'")
        set_disk_fails(slave, True)
        return master, slave

    def test_a_switchover_to_a_failing_disk_does_not_leave_the_grid_without_a_master(self):
        master, slave = self.start_with_failing_slave()
        wait_until(lambda: f"disk_failing {slave.name}" in self.problems("--replica", master.name), "the master knows")
        self.assertIn("repair its disk", self.muster("replicas", "promote", slave.name, status=1))
        set_disk_fails(slave, False)
        self.assertEqual(self.settle(), [master, slave])

    def test_a_slave_does_not_exit_because_the_master_reports_its_failing_disk(self):
        master, slave = self.start_with_failing_slave()
        wait_until(lambda: any(one["kind"] == "disk_failing" and master.name in one["replicas"]
                               for one in Api(slave).get("/problems")), "the slave has the master's report")
        self.assertIn(f"disk_failing {slave.name}", self.problems("--replica", slave.name))
        set_disk_fails(slave, False)
        self.assertEqual(self.settle(), [master, slave])


if __name__ == "__main__":
    unittest.main()
