"""A slave takes over when the master or the arbiter fails, and no acknowledged change is lost."""

import unittest
from pathlib import Path

from support.bad_disk import hang_disk, with_bad_disk
from support.commands import muster
from support.descriptors import server
from support.grid import wait_until
from support.ice_client import IceGrid, communicator
from support.takeover import (HASTY, ONE_SLAVE, PATIENT, PATIENT_WITH_PEERS, PartitionedTakeoverTest, TakeoverTest,
                              changes_on, last_takeover)


class LostMasterTest(TakeoverTest):
    def test_empty_replicas_found_one_grid_whose_master_may_be_killed_or_stopped_under_load(self):
        master, *slaves = self.found(PATIENT | ONE_SLAVE)
        self.assertIn("the grid is new", last_takeover(master))
        self.assertEqual([slave.name for slave in slaves if "took_over" in slave.log()], [])
        self.start_load()
        for end, reason in (("kill", "has closed its connection"), ("stop", "has handed over")) * 3:
            self.assertFalse(getattr(master, end)())
            successor, _ = self.settle()
            self.assertIn(f"master '{master.name}' {reason}", last_takeover(successor))
            self.wait_progress()
            master, *_ = self.start_all()
            self.assertIs(master, successor)
        self.wait_problems()

    def test_all_replicas_may_be_stopped_or_killed_at_once(self):
        replicas = self.found(HASTY | ONE_SLAVE)
        self.start_load()
        for end, status in (("terminate", 0), ("kill", -9)):
            for replica in replicas:
                getattr(replica.process, end)()
            self.assertEqual([replica.wait_end() for replica in replicas], [status] * 3)
            self.start_all()

    def test_a_suspended_master_is_replaced_and_follows_when_it_wakes(self):
        master, *slaves = self.found(HASTY | ONE_SLAVE)
        self.start_load()
        master.suspend()
        self.settle(*slaves)
        self.assertIn(f"'{master.name}' has stopped renewing", "".join(slave.log() for slave in slaves))
        master.resume()
        self.wait_progress()
        self.settle()

    def test_a_stopped_master_hands_over_although_its_first_choice_is_silent(self):
        master, first, second = self.found(PATIENT | {"Muster.Registry.ReplicationTimeout": 2000})
        first.suspend()
        master.stop()
        self.assertIn("has handed over", last_takeover(second))
        first.resume()

    def test_a_master_whose_disk_hangs_loses_its_role(self):
        for replica in self.add_replicas(HASTY | ONE_SLAVE):
            replica.start(wait=False, env=with_bad_disk(replica))
        self.start_load()
        master, *slaves = self.settle()
        trigger = self.enterContext(hang_disk(master))
        self.settle(*slaves)
        self.assertTrue(changes_on(master), "it still answers lookups")
        wait_until(lambda: master.health()["status"] == "not serving", "its health tells")
        self.assertIsNone(self.try_change(master))
        with communicator(self.grid.locator_of(master)) as client:
            registry = IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{self.grid.instance}/Registry"))
            wait_until(lambda: registry.createAdminSession("ann", "").getReplicaName() == self.listed()[0],
                       "its locator leads to the new master")
        trigger.close()
        self.wait_progress()
        self.settle()

    def test_an_idle_master_whose_disk_hangs_does_not_keep_its_role(self):
        for replica in self.add_replicas(HASTY):
            replica.start(wait=False, env=with_bad_disk(replica))
        master, *_ = self.settle()
        with hang_disk(master):
            wait_until(lambda: self.listed()[0] != master.name, "a slave has taken over")


class PartitionTest(PartitionedTakeoverTest):
    def test_a_master_that_loses_the_arbiter_or_its_needed_slaves_or_both_under_load_is_replaced(self):
        self.found(HASTY | ONE_SLAVE)
        self.start_load()
        for networks in ([self.arbiter], [self.peers], [self.arbiter, self.peers]):
            master, *_ = self.settle()
            for network in networks:
                network.cut(master.host)
            wait_until(lambda: self.listed()[0] != master.name, "a slave has taken over")
            self.wait_progress()
            for network in networks:
                network.heal()
        self.settle()

    def test_a_master_that_loses_only_its_slaves_goes_on_alone(self):
        self.found(HASTY)
        self.start_load()
        self.command("pause")
        master, *_ = self.settle()
        self.peers.cut(master.host)
        self.settle(master)
        self.peers.heal()
        self.settle()

    def test_a_master_that_is_partitioned_acsnapshots_nothing_and_later_saves_its_tail(self):
        master, *slaves = self.found({})
        for network in (self.arbiter, self.peers):
            network.cut(master.host)
        master.agent.register("unacknowledged", Name="changes", status=504)
        self.settle(*slaves)
        self.assertIsNone(self.try_change(master))
        for network in (self.arbiter, self.peers):
            network.heal()
        for replica in self.settle():
            self.assertNotIn("unacknowledged", changes_on(replica))
        [tail] = Path(master.database).glob("diverged-*.tail")
        self.assertIn("unacknowledged", muster("db", "diverged", tail))


class LostArbiterTest(TakeoverTest):
    def test_changes_go_on_without_the_arbiter_while_all_listed_slaves_answer(self):
        self.found(PATIENT_WITH_PEERS | {"Muster.Registry.Arbiter.Timeout": 1000})
        self.command("pause")  # a takeover that the loss of the arbiter interrupts would leave no master
        self.start_load()
        for lose, bring_back in ((self.etcd.pause, self.etcd.resume), (self.etcd.kill, self.etcd.start)):
            master, slave, _ = self.settle()
            lose()
            self.wait_trouble(master, "automatic failover is not possible: ")
            self.wait_progress()
            slave.kill()
            self.assertIsNone(self.try_change(master))
            slave.start()
            self.wait_progress()
            bring_back()
        self.settle()
        self.wait_problems()

    def test_lookups_and_starts_on_demand_need_no_arbiter_even_after_a_restart_of_all_replicas(self):
        replicas = self.found(PATIENT_WITH_PEERS)
        node = self.start_node()
        self.command("pause")
        self.deploy(*map(server, ("first", "a", "b", "c")))
        self.command("resume")
        self.settle()
        self.etcd.kill()
        self.assertEqual(self.ask("first.Hello"), "first")
        for replica in replicas:
            replica.kill()
        for replica in replicas:
            replica.start(wait=False)
        node.wait_up()
        for replica in replicas:
            self.assertEqual(self.ask(f"{replica.name}.Hello", replica), replica.name)
            self.assertLessEqual(self.acknowledged, changes_on(replica))
            self.wait_trouble(replica, "automatic failover is not possible: ")
            self.assertIsNone(self.try_change(replica))
        self.etcd.start()
        self.settle()


class SecuredClusterTest(TakeoverTest):
    etcd_options = {"members": 3, "tls": True, "auth": True}

    def test_takeover_works_with_tls_and_a_password_and_without_one_member_of_etcd(self):
        names = {"CAs": "ca-file", "CertFile": "cert-file", "KeyFile": "key-file", "User": "user",
                 "PasswordFile": "password-file"}
        master, *_ = self.found(ONE_SLAVE | {f"Muster.Registry.Arbiter.{name}": self.etcd.settings[setting]
                                             for name, setting in names.items()})
        self.etcd.members[0].kill()
        master.kill()
        self.settle()
        wrong = self.grid.scratch / "password"
        wrong.write_text("open barley")
        master.start(**{"Muster.Registry.Arbiter.PasswordFile": wrong})
        self.wait_trouble(master, "password")
        for replica in self.grid.replicas:
            self.assertNotRegex(replica.log(), f"{self.etcd.PASSWORD}|open barley")


if __name__ == "__main__":
    unittest.main()
