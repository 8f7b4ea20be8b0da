"""Replicas with an arbiter, of which some run the released version."""

import signal
import unittest
from pathlib import Path

from support import objects
from support.descriptors import application, server
from support.grid import MUSTER, wait_until
from support.takeover import HASTY, KEY, PATIENT, TakeoverTest
from test_idle_etcd import revision_of, wait_idle
from test_local_locator import repeating
from test_upgrade import RELEASED, wait_same_digest


class MixedReplicasTest(TakeoverTest):
    def test_a_rolling_upgrade_under_load_loses_no_change(self):
        for replica in self.add_replicas(PATIENT):
            replica.program = RELEASED
        master, *slaves = self.start_all()
        self.start_load()
        for replica in (*slaves, master):
            self.assertEqual(replica.stop(), 0)
            replica.program = MUSTER
            self.start_all()
            self.wait_progress()
        self.settle()

    def test_each_version_takes_over_from_a_killed_master_of_the_other_and_loses_no_change(self):
        old, _ = self.add_replicas(PATIENT, ("old", "new"))
        old.program = RELEASED
        master, slave = self.start_all()
        self.start_load()
        for _ in range(2):
            self.assertTrue(slave.agent.get("health/service/changes?consistent"))
            master.kill()
            self.assertEqual(self.settle(), [slave])
            self.wait_progress()
            master, slave = self.start_all()

    def test_the_master_renews_the_record_while_a_downgraded_slave_is_known_but_not_for_an_old_node(self):
        self.found(HASTY, "ab")
        self.command("pause")
        master, slave = self.settle()
        wait_idle(self.etcd)
        slave.stop()
        slave.program = RELEASED
        self.start_all()
        self.command("resume")
        revision = revision_of(self.etcd)
        wait_until(lambda: revision_of(self.etcd) > revision + 10, "the master renews the record")
        self.assertNotIn("idle", self.etcd.get(KEY))
        self.assertEqual(self.listed()[0], master.name)
        node = self.grid.add_node("node1")
        node.command = [RELEASED, "node"]
        node.start()
        slave.stop()
        slave.program = MUSTER
        self.start_all()
        wait_idle(self.etcd)


class CallersTest(TakeoverTest):
    """Two replicas and a node start with the released version. A client locates a server for each call."""

    def setUp(self):
        super().setUp()
        for replica in self.add_replicas(PATIENT, "ab"):
            replica.program = RELEASED
        self.start_all()
        self.installed = Path(self.grid.directory, "muster")
        self.installed.symlink_to(RELEASED)
        self.node = self.grid.add_node("node1")
        self.node.command = [self.installed, "node"]
        self.node.start()
        self.deploy(server("s", activation="always"))
        self.pid = self.wait_new_process("s")
        self.answers = []

    def call(self):
        self.answers.append(self.ask("s.Hello"))

    def wait_calls(self):
        count = len(self.answers) + 20
        wait_until(lambda: len(self.answers) >= count, "further calls are answered")

    def recover(self):
        """Starts the replica that is down. Returns both, the master first."""
        replicas = self.start_all()
        self.node.wait_up()
        wait_same_digest(*(replica.database for replica in replicas))
        self.wait_calls()
        return replicas

    def upgrade_replica(self, replica):
        self.assertEqual(replica.stop(), 0)
        replica.program = MUSTER
        self.recover()

    def upgrade_node(self):
        self.installed.unlink()
        self.installed.symlink_to(MUSTER)
        self.node.signal(signal.SIGUSR2)
        self.node.wait_log("event=server_adopted")
        self.recover()

    def upgrade_replicas_with_a_failover_in_each_direction(self):
        first_master, first_slave = self.recover()
        self.upgrade_replica(first_slave)
        for master, slave in ((first_master, first_slave), (first_slave, first_master)):
            self.assertEqual(self.settle(), [master, slave])
            master.kill()
            self.assertEqual(self.settle(), [slave])
            self.wait_calls()
            self.recover()
        self.upgrade_replica(first_master)

    def assert_no_call_fails(self, *steps):
        with repeating(self.call):
            for step in steps:
                step()
        self.assertEqual((set(self.answers), self.admin.getServerPid("s")), ({"s"}, self.pid))

    def test_no_call_fails_during_a_rolling_upgrade_with_failovers_if_the_node_is_upgraded_last(self):
        self.assert_no_call_fails(self.upgrade_replicas_with_a_failover_in_each_direction, self.upgrade_node)

    def test_no_call_fails_during_a_rolling_upgrade_with_failovers_if_the_node_is_upgraded_first(self):
        self.assert_no_call_fails(self.upgrade_node, self.upgrade_replicas_with_a_failover_in_each_direction)


class ReleasedMembersTest(TakeoverTest):
    def wait_master(self, *replicas):
        wait_until(lambda: set(self.listed()) == {replica.name for replica in replicas}, "just these are in sync")
        master = next(replica for replica in replicas if replica.name == self.listed()[0]).wait_phase("serving")
        objects.wait_active_slaves(master, len(replicas))
        return master

    def test_a_released_slave_without_arbiter_and_a_node_follow_each_new_master_and_the_slave_is_never_listed(self):
        *current, old = self.add_replicas(PATIENT, ("a", "b", "c", "old"))
        for replica in current:
            replica.start(wait=False, **{"Muster.Registry.FoundAlone": 1})
        old.program = RELEASED
        old.start(**{name: None for name in self.grid.properties if name.startswith("Muster.")})
        node = self.grid.add_node("node1")
        node.command = [RELEASED, "node"]
        node.start()
        master = self.wait_master(*current)
        for end in ("kill", "stop"):
            getattr(master, end)()
            current.remove(master)
            master = self.wait_master(*current)
            self.grid.admin(master).addApplication(application(end, node1=[server(end)]))
            self.assertEqual(self.ask(f"{end}.Hello", master), end)
            self.assertIn(end, self.grid.admin(old).getAllApplicationNames())
            self.assertEqual(self.takeover_column(master)["old"], "not_in_sync")


if __name__ == "__main__":
    unittest.main()
