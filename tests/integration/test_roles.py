"""Requests that a replica refuses because of its role. Each refusal names the master, or says what to do."""

import glob
import time
import unittest

import Ice
from support.grid import INSTANCE, Grid, wait_until
from support.ice_client import IceGrid, communicator
from support.objects import TYPE, add, administration, dummy_proxy, object_names, wait_active_slaves

# The operations of `IceGrid::Admin` that change data. Each lambda takes a communicator and returns the arguments.
CHANGES = {
    "addApplication": lambda _: (IceGrid.ApplicationDescriptor(name="app"),),
    "syncApplication": lambda _: (IceGrid.ApplicationDescriptor(name="app"),),
    "syncApplicationWithoutRestart": lambda _: (IceGrid.ApplicationDescriptor(name="app"),),
    "updateApplication": lambda _: (IceGrid.ApplicationUpdateDescriptor(name="app"),),
    "updateApplicationWithoutRestart": lambda _: (IceGrid.ApplicationUpdateDescriptor(name="app"),),
    "removeApplication": lambda _: ("app",),
    "instantiateServer": lambda _: ("app", "node", IceGrid.ServerInstanceDescriptor()),
    "removeAdapter": lambda _: ("adapter",),
    "addObject": lambda client: (dummy_proxy(client, "new"),),
    "addObjectWithType": lambda client: (dummy_proxy(client, "new"), TYPE),
    "updateObject": lambda client: (dummy_proxy(client, "kept"),),
    "removeObject": lambda _: (Ice.Identity(name="kept"),),
}
REFUSED_WITHIN_S = 5


class SlaveTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)
        add(self.master, "kept")

    def check_refuses_changes(self, message):
        with administration(self.slave) as (client, admin):
            for name, arguments in CHANGES.items():
                with self.subTest(operation=name):
                    start_time = time.monotonic()
                    with self.assertRaises(IceGrid.DeploymentException) as raised:
                        getattr(admin, name)(*arguments(client))
                    self.assertIn(message, raised.exception.reason)
                    self.assertLess(time.monotonic() - start_time, REFUSED_WITHIN_S)
            self.assertEqual(admin.getAllApplicationNames(), [])
        self.assertEqual(object_names(self.slave), {"kept"})

    def check_refuses_client_session(self):
        with communicator(self.grid.locator_of(self.slave)) as client:
            registry = IceGrid.RegistryPrx.uncheckedCast(
                client.stringToProxy(f"{INSTANCE}/Registry-slave1").ice_locatorCacheTimeout(0))
            with self.assertRaises(IceGrid.PermissionDeniedException) as raised:
                registry.createSession("user", "any")
            self.assertIn("'Master'", raised.exception.reason)

    def test_the_unnamed_replica_is_the_master(self):
        self.assertNotIn("IceGrid.Registry.ReplicaName", self.master.configuration())
        self.assertEqual([replica.health()["role"] for replica in self.grid.replicas], ["master", "slave"])
        with communicator(self.grid.locator_of(self.slave)) as client:
            for identity, name in (("Registry", "Master"), ("Registry-slave1", "slave1")):
                registry = IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/{identity}"))
                wait_until(registry.ice_id, f"the slave locates {identity}")
                self.assertEqual(registry.createAdminSession("user", "any").getReplicaName(), name)

    def test_a_slave_refuses_every_change_and_names_the_master(self):
        self.check_refuses_changes("'slave1' is a slave, and the master is replica 'Master'")
        self.check_refuses_client_session()

    def test_a_slave_names_the_last_known_master_if_none_runs(self):
        message = "the master, last known as replica 'Master', cannot be reached now"
        self.master.kill()
        wait_until(lambda: self.slave.health()["master"] is None, "the slave has lost its master")
        self.check_refuses_changes(message)
        # The slave remembers the master's name after a restart.
        self.slave.kill()
        self.slave.start(wait=False)
        wait_until(self.slave.accepts_clients, "the slave serves its own copy")
        self.check_refuses_changes(message)
        self.check_refuses_client_session()

    def test_a_locator_that_names_only_a_slave_leads_to_the_master(self):
        second = self.grid.add("slave2")
        second.start(**{"Ice.Default.Locator": self.grid.locator_of(self.slave)})
        wait_active_slaves(self.master, 2)
        add(self.master, "new")
        self.assertEqual(object_names(second), {"kept", "new"})


class TwoMastersTest(unittest.TestCase):
    def start_three(self, **properties):
        grid = self.enterContext(Grid(properties={key.replace("__", "."): value for key, value in properties.items()}))
        master, first, second = (grid.add(name).start() for name in ("Master", "slave1", "slave2"))
        wait_active_slaves(master, 2)
        add(master, "kept")
        return grid, master, first, second

    def test_two_slaves_promoted_independently_both_step_down_and_force_resolves_the_conflict(self):
        # Without `-p`, the internal endpoints get new ports at each start. So the two masters must find each other
        # through their client endpoints, whose ports are fixed.
        grid, master, first, second = self.start_three(IceGrid__Registry__Internal__Endpoints="tcp -h 127.0.0.1")
        master.kill()
        # Promote each slave while the other is suspended.
        for promoted, other in ((first, second), (second, first)):
            other.suspend()
            if other is first:
                promoted.resume()
            promoted.stop()
            promoted.replica_name = "Master"
            promoted.start(**{"Ice.Default.Locator": grid.locator})
            add(promoted, f"of-{promoted.name}")
        self.assertEqual(second.health()["term"], 2)
        first.resume()
        for replica, other in ((first, second), (second, first)):
            replica.wait_phase("stepped_down")
            replica.wait_log("promoted to master independently")
            with self.assertRaises(IceGrid.DeploymentException) as raised:
                add(replica, "more")
            self.assertIn("--force", raised.exception.reason)

        # These are the steps that the error message recommends.
        second.stop()
        first.stop()
        first.start("--force", **{"Ice.Default.Locator": grid.locator})
        self.assertEqual(first.health()["term"], 3)
        second.replica_name = "slave2"
        second.start()
        self.assertEqual(object_names(second), {"kept", "of-slave1"})
        self.assertEqual(len(glob.glob(f"{second.database}/diverged-*")), 1)

    def test_a_slave_that_lacks_acsnapshotd_changes_becomes_master_only_by_force(self):
        grid, master, up_to_date, stale = self.start_three()
        stale.stop()
        wait_active_slaves(master, 1)
        # Make two changes. The second carries the news to `up_to_date` that the first was acknowledged to its caller.
        for name in ("acknowledged", "after"):
            add(master, name)
        master.kill()
        stale.replica_name = "Master"
        stale.start(wait=False, **{"Ice.Default.Locator": grid.locator})
        self.assertEqual(stale.wait_end(), 1)
        self.assertRegex(stale.log(),
                         r"event=start_refused .*Start 'slave1' as the master, or this one with --force")

        # With --force the stale slave becomes the master. It then refuses the slave that has more changes.
        stale.start("--force", **{"Ice.Default.Locator": grid.locator})
        add(stale, "forced")
        up_to_date.wait_phase("refused")
        self.assertIn("muster replicas rejoin", up_to_date.health()["trouble"])
        for replica in (up_to_date, stale):
            replica.wait_log("muster replicas rejoin")
        self.assertIn("event=slave_refused replica=slave1", stale.log())
        self.assertEqual(object_names(up_to_date), {"kept", "acknowledged", "after"})
        self.assertEqual(glob.glob(f"{up_to_date.database}/diverged-*"), [])


if __name__ == "__main__":
    unittest.main()
