"""Promoting a slave to replace a lost master, and what happens when the old master returns."""

import glob
import json
import os
import signal
import subprocess
import unittest

import Ice
from support.commands import muster
from support.grid import INSTANCE, MUSTER, Grid, wait_until
from support.ice_client import IceGrid, admin_session, communicator, locator_of
from support.objects import administration, wait_active_slaves
from support.ports import free_port


def add(replica, name, master="Master"):
    with communicator(replica.grid.locator_of(replica)) as client, admin_session(client, INSTANCE, master) as admin:
        admin.addObjectWithType(client.stringToProxy(f"{name}:tcp -h 127.0.0.1 -p 10000"), "::Test::Object")


def object_names(replica):
    """The names of all objects of type `::Test::Object` on this replica."""
    with communicator(replica.grid.locator_of(replica)) as client, \
            admin_session(client, INSTANCE, replica.replica_name) as admin:
        return sorted(info.proxy.ice_getIdentity().name for info in admin.getObjectInfosByType("::Test::Object"))


def content(replica):
    """The objects, adapters and applications on this replica."""
    with administration(replica) as (_, admin):
        return {
            "objects": {str(info.proxy) for info in admin.getObjectInfosByType("::Test::Object")},
            "adapters": {(info.id, info.replicaGroupId, str(info.proxy))
                         for adapter in admin.getAllAdapterIds() for info in admin.getAdapterInfo(adapter)},
            "applications": {(name, admin.getApplicationInfo(name).descriptor.description)
                             for name in admin.getAllApplicationNames()},
        }


class PromotionTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.old = self.grid.add("Master")  # the old master, which the tests replace
        self.new = self.grid.add("slave1")  # becomes the new master
        self.old.start()
        self.new.start()
        wait_active_slaves(self.old, 1)
        add(self.old, "acknowledged")

    def promote(self):
        """Restarts the slave as the master."""
        self.new.stop()
        self.new.replica_name = "Master"
        self.new.start(**{"Ice.Default.Locator": self.grid.locator})

    def lose_a_tail_and_promote(self, make_changes=lambda old: add(old, "tail"), disable_master=lambda old: old.kill()):
        """Makes changes on the master while the slave is down, kills or suspends the master, and promotes the slave.

        Only the old master has these changes. They are the *tail* of its log.
        """
        self.new.stop()
        wait_until(lambda: self.old.metrics()["muster_active_slaves"] == 0, "the slave is inactive")
        make_changes(self.old)
        disable_master(self.old)
        self.new.replica_name = "Master"
        self.new.start(**{"Ice.Default.Locator": self.grid.locator})

    def test_the_promoted_slave_accepts_changes_in_a_new_term(self):
        term = self.old.health()["term"]
        self.old.kill()
        self.promote()
        self.assertEqual(self.new.health()["term"], term + 1)
        add(self.new, "after")
        self.assertEqual(object_names(self.new), ["acknowledged", "after"])

    def test_a_plain_restart_of_the_master_begins_no_term(self):
        term = self.old.health()["term"]
        self.old.kill()
        self.old.start()
        self.assertEqual(self.old.health()["term"], term)

    def test_the_old_master_refuses_to_start_as_master_and_says_what_to_do(self):
        self.old.kill()
        self.promote()
        self.old.start(wait=False, **{"Ice.Default.Locator": self.grid.locator_of(self.new)})
        self.assertEqual(self.old.wait_end(), 1)
        self.assertIn("term", self.old.log())
        self.assertIn("--force", self.old.log())
        add(self.new, "undisturbed")

    def test_the_old_master_refuses_to_start_as_master_even_without_fixed_internal_ports(self):
        any_port = "tcp -h 127.0.0.1"
        for has_locator in (True, False):
            with self.subTest(promoted_with_a_locator=has_locator), \
                    Grid(properties={"IceGrid.Registry.Internal.Endpoints": any_port}) as grid:
                old, new = grid.add("Master").start(), grid.add("slave1").start()
                wait_active_slaves(old, 1)
                add(old, "acknowledged")
                old.kill()
                new.stop()
                new.replica_name = "Master"
                new.start(**{"Ice.Default.Locator": grid.locator if has_locator else None})
                old.start(wait=False)
                self.assertEqual(old.wait_end(), 1)
                self.assertIn("another master has taken over", old.log())

    def test_the_old_master_comes_back_as_a_slave_and_its_tail_is_saved(self):
        self.lose_a_tail_and_promote()
        add(self.new, "after")
        self.old.replica_name = "slave9"
        self.old.start(**{"Ice.Default.Locator": self.grid.locator_of(self.new)})
        self.assertEqual(object_names(self.old), ["acknowledged", "after"])
        tails = glob.glob(os.path.join(self.old.database, "diverged-*"))
        self.assertEqual(len(tails), 1)
        self.assertIn(os.path.basename(tails[0]), self.old.log())

        listing = subprocess.run([MUSTER, "db", "diverged", tails[0]], capture_output=True, text=True, check=True)
        self.assertIn("tail", listing.stdout)
        absent_locator = f"TestGrid/Locator:tcp -h 127.0.0.1 -p {free_port()}"
        no_master = subprocess.run([MUSTER, "db", "diverged", tails[0], "--apply",
                                    f"--Ice.Default.Locator={absent_locator}"],
                                   capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(no_master.returncode, 1)
        self.assertRegex(no_master.stderr, r"\Amuster db diverged: error: the master cannot be reached at .*\n\Z")
        no_match = subprocess.run([MUSTER, "db", "diverged", tails[0], "--apply", "--only", "900,901"],
                                  capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((no_match.returncode, no_match.stdout), (1, ""))
        self.assertIn("--only 900,901: no such change; the file has changes", no_match.stderr)
        subprocess.run([MUSTER, "db", "diverged", tails[0], "--apply",
                        f"--Ice.Default.Locator={self.grid.locator_of(self.new)}"], check=True, timeout=60)
        self.assertEqual(object_names(self.new), ["acknowledged", "after", "tail"])
        wait_until(lambda: object_names(self.old) == ["acknowledged", "after", "tail"], "the slave has the change")

    def test_a_tail_is_listed_and_applied_with_a_report_in_json(self):
        self.lose_a_tail_and_promote()
        self.old.replica_name = "slave9"
        locator = self.grid.locator_of(self.new)
        self.old.start(**{"Ice.Default.Locator": locator})
        tail, = glob.glob(os.path.join(self.old.database, "diverged-*"))
        for options in ([], ["--apply", f"--Ice.Default.Locator={locator}"]):
            report = json.loads(muster("db", "diverged", tail, "--json", *options))
            self.assertEqual((report["replica"], report["master_term"], report["total"]), ("slave9", 2, 1))
            change, = report["changes"]
            self.assertIn("tail", change["change"])
            self.assertEqual((change["applied"], change["error"]), (bool(options), None))
        self.assertEqual(object_names(self.new), ["acknowledged", "tail"])

    def test_a_tail_with_changes_of_every_kind_can_be_applied_again(self):
        self.check_tail_of_every_kind(f"--Ice.Default.Locator={self.grid.locator_of(self.new)}")

    def test_a_tail_can_be_applied_over_http(self):
        self.check_tail_of_every_kind("--agent", f"127.0.0.1:{self.new.http_port}", "--IceGridAdmin.Password=any")

    def check_tail_of_every_kind(self, *options):
        for name in ("moved", "removed"):
            add(self.old, name)
        old_content = {}

        def change(old):
            with administration(old) as (client, admin):
                registry = locator_of(client).getRegistry()
                for adapter in ("kept", "unregistered", "removed"):
                    registry.setReplicatedAdapterDirectProxy(adapter, "group", client.stringToProxy("x:tcp -p 1"))
                registry.setAdapterDirectProxy("unregistered", None)
                admin.removeAdapter("removed")
                admin.addObjectWithType(client.stringToProxy("added@kept"), "::Test::Object")
                admin.updateObject(client.stringToProxy("moved@kept"))
                admin.removeObject(Ice.Identity(name="removed"))
                for name in ("updated", "synced", "removed"):
                    admin.addApplication(IceGrid.ApplicationDescriptor(name=name))
                admin.updateApplication(IceGrid.ApplicationUpdateDescriptor(
                    name="updated", description=IceGrid.BoxedString("new words")))
                admin.syncApplication(IceGrid.ApplicationDescriptor(name="synced", description="other words"))
                admin.removeApplication("removed")
            old_content.update(content(old))

        self.lose_a_tail_and_promote(change)
        self.assertNotEqual(content(self.new), old_content)
        self.old.replica_name = "slave9"
        self.old.start(**{"Ice.Default.Locator": self.grid.locator_of(self.new)})
        tail, = glob.glob(os.path.join(self.old.database, "diverged-*"))
        result = subprocess.run([MUSTER, "db", "diverged", tail, "--apply", *options],
                                capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((result.returncode, result.stderr), (0, ""), result.stdout)
        self.assertRegex(result.stdout, r"(?m)^ +\d+  done, in place of moved\b.*tcp -h",
                         "the output shows the proxy that the object `moved` had before its update")
        for replica in (self.new, self.old):
            self.assertEqual(content(replica), old_content)

    def test_a_tail_is_applied_completely_even_if_that_takes_long(self):
        def change(old):
            for name in ("one", "two"):
                add(old, name)

        self.new.properties["IceGrid.Registry.SessionTimeout"] = "2"
        self.new.properties["Muster.Registry.ReplicationTimeout"] = "5000"
        self.lose_a_tail_and_promote(change)
        self.old.replica_name = "slave9"
        self.old.start(**{"Ice.Default.Locator": self.grid.locator_of(self.new)})
        tail, = glob.glob(os.path.join(self.old.database, "diverged-*"))
        # Suspend the old master, which is now a slave. The new master then waits 5 s for it to acknowledge the first
        # change. The admin session of `muster db diverged` must outlast that wait, although its timeout is only 2 s.
        self.old.suspend()
        result = subprocess.run([MUSTER, "db", "diverged", tail, "--apply",
                                 f"--Ice.Default.Locator={self.grid.locator_of(self.new)}"],
                                capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((result.returncode, result.stderr), (0, ""), result.stdout)
        self.assertEqual(object_names(self.new), ["acknowledged", "one", "two"])

    def test_a_master_that_resumes_after_a_promotion_accepts_no_changes(self):
        # Restart the master, because a starting master opens its own connection to the slave. The promotion closes that
        # connection while the master is suspended. When the master resumes, it must reconnect to learn of the new term.
        self.old.stop()
        self.old.start(**{"Muster.Registry.MasterSilenceTimeout": "1000"})
        wait_active_slaves(self.old, 1)
        with administration(self.old) as (client, admin):
            serial = self.old.health()["serial"]
            self.old.suspend()
            self.promote()
            self.old.resume()
            with self.assertRaises(IceGrid.DeploymentException) as raised:
                admin.addObjectWithType(client.stringToProxy("late:tcp -h 127.0.0.1 -p 10000"), "::Test::Object")
            self.assertIn("another master has taken over", raised.exception.reason)
        self.assertEqual(self.old.health()["serial"], serial)

    def test_a_running_master_that_meets_a_higher_term_accepts_no_more_changes(self):
        self.old.suspend()
        self.promote()
        self.old.resume()
        self.old.wait_phase("stepped_down")
        self.old.wait_log("restart it as a slave")
        serial = self.old.health()["serial"]
        add(self.old, "sent-on")
        self.assertEqual((object_names(self.new), self.old.health()["serial"]), (["acknowledged", "sent-on"], serial))

    def test_the_promoted_master_can_restart_and_new_slaves_copy_it_while_the_old_master_still_runs(self):
        self.lose_a_tail_and_promote(disable_master=lambda old: old.suspend())
        add(self.new, "after")
        self.old.resume()
        self.old.wait_phase("stepped_down")
        self.new.stop()
        self.new.start(**{"Ice.Default.Locator": self.grid.locator})
        add(self.new, "again")
        for name in ("copy1", "copy2"):
            copy = self.grid.add(name)
            locator = self.grid.locator_of(self.old, self.new)
            copy.start("--initdb-from-replica", "Master", **{"Ice.Default.Locator": locator})
            self.assertEqual(object_names(copy), ["acknowledged", "after", "again"])

    def test_a_slave_of_another_database_is_refused_and_keeps_its_data(self):
        with Grid() as other_grid:
            foreign_master = other_grid.add("Master").start()
            foreign_slave = other_grid.add("slave2").start()
            add(foreign_master, "of-another-grid")
            foreign_master.stop()
            foreign_slave.stop()
            foreign_slave.start(wait=False, **{"Ice.Default.Locator": self.grid.locator_of(self.old)})
            foreign_slave.wait_phase("refused").wait_accepting()
            foreign_slave.wait_log("muster replicas rejoin")
            wait_until(lambda: "slave2" in self.old.log(), "the master's log names the refused slave")
            self.assertEqual(object_names(foreign_slave), ["of-another-grid"])

            # Follow the advice in the refused slave's log: replace its database with a copy of the master's.
            foreign_slave.stop()
            foreign_slave.start("--initdb-from-replica", "Master",
                                **{"Ice.Default.Locator": self.grid.locator_of(self.old)})
            self.assertEqual(object_names(foreign_slave), ["acknowledged"])

    def test_sigterm_or_sigint_ends_a_replica_with_exit_code_0(self):
        self.assertEqual(self.new.stop(), 0)  # `stop` sends SIGTERM
        self.old.signal(signal.SIGINT)
        self.assertEqual(self.old.wait_end(), 0)


if __name__ == "__main__":
    unittest.main()
