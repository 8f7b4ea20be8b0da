"""Clients and slaves without a configured locator. They find the locator with Ice's plug-in IceLocatorDiscovery, or
by asking `Ice/LocatorFinder` at the address of any replica."""

import os
import subprocess
import unittest

import Ice
from support.grid import INSTANCE, Grid, wait_until
from support.ice_client import IceGrid, communicator, locator_of
from support.objects import add, wait_active_slaves
from support.ports import free_port
from test_locate import hello_server, ping

ADDRESS = "239.255.0.1"


class DiscoveryTest(unittest.TestCase):
    def setUp(self):
        self.port = free_port()
        self.grid = self.enterContext(Grid(properties={
            "IceGrid.Registry.Discovery.Enabled": "1",
            "IceGrid.Registry.Discovery.Address": ADDRESS,
            "IceGrid.Registry.Discovery.Port": str(self.port),
            "IceGrid.Registry.Discovery.Interface": "127.0.0.1",
        }))

    def plug_in_properties(self, **overrides):
        """Properties that make a process search for its locator by multicast, on loopback and at this test's port."""
        return {
            "Ice.Plugin.IceLocatorDiscovery": "1",
            "IceLocatorDiscovery.Address": ADDRESS,
            "IceLocatorDiscovery.Port": str(self.port),
            "IceLocatorDiscovery.Interface": "127.0.0.1",
            **{name.replace("__", "."): value for name, value in overrides.items()},
        }

    def discovery_client(self, **overrides):
        return communicator(**{name.replace(".", "__"): value
                               for name, value in self.plug_in_properties(**overrides).items()})

    def query(self, client):
        return IceGrid.QueryPrx.checkedCast(client.stringToProxy(f"{INSTANCE}/Query").ice_locatorCacheTimeout(0))

    def test_a_discovered_stranger_does_not_keep_a_master_from_starting(self):
        master = self.grid.add("Master").start()
        add(master, "own")
        master.stop()
        add(self.enterContext(Grid(properties=self.grid.properties)).add("Master").start(), "strange")
        master.start(**self.plug_in_properties(Ice__Default__Locator=""))
        self.assertEqual(master.health()["phase"], "serving")

    def test_a_stock_client_finds_the_grid_and_keeps_working_without_the_master(self):
        master, slave = self.grid.add("Master").start(), self.grid.add("slave1").start()
        wait_active_slaves(master, 1)
        with hello_server(self.grid.locator), self.discovery_client() as client:
            self.assertTrue(ping(client, "hello@HelloAdapter"))
            self.assertTrue(self.query(client))
            master.kill()
            self.assertTrue(ping(client, "hello@HelloAdapter"))
        with self.discovery_client() as client:
            self.assertTrue(ping(client, f"{INSTANCE}/Registry-{slave.name}"))

    def test_a_client_that_names_its_instance_ignores_other_instances(self):
        self.grid.add("Master").start()
        with self.discovery_client(IceLocatorDiscovery__InstanceName=INSTANCE) as client:
            self.assertTrue(self.query(client))
        with self.discovery_client(IceLocatorDiscovery__InstanceName="Other", IceLocatorDiscovery__Timeout="50",
                                   IceLocatorDiscovery__RetryCount="1") as client:
            with self.assertRaises(Ice.LocalException):
                client.stringToProxy("Other/Query").ice_ping()

    def test_icegridadmin_finds_the_grid(self):
        add(self.grid.add("Master").start(), "found")
        # icegridadmin has IceLocatorDiscovery built in, and configures it from IceGridAdmin.Discovery.*.
        result = subprocess.run(
            ["icegridadmin", f"--IceGridAdmin.Discovery.Address={ADDRESS}",
             f"--IceGridAdmin.Discovery.Port={self.port}", "--IceGridAdmin.Discovery.Interface=127.0.0.1",
             "-u", "x", "-p", "x", "-e", "object list"],
            capture_output=True, text=True, timeout=60, check=False, env={**os.environ, "ICE_CONFIG": ""})
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("found", result.stdout.split())

    def check_slave_finds_its_master(self, **overrides):
        master = self.grid.add("Master").start()
        add(master, "before")
        slave = self.grid.add("slave1")
        slave.start(**{"Ice.Default.Locator": None, **self.plug_in_properties(**overrides)})
        wait_active_slaves(master, 1)
        with communicator(self.grid.locator_of(slave)) as client:
            self.assertTrue(locator_of(client).findObjectById(Ice.Identity(name="before")))

        # The slave finds the master again after the master has restarted.
        master.kill()
        slave.wait_phase("searching")
        master.start()
        wait_active_slaves(master, 1)

    def test_a_slave_finds_its_master_by_the_name_of_its_instance(self):
        self.check_slave_finds_its_master()

    def test_a_slave_finds_its_master_by_the_instance_name_of_the_discovery_plug_in(self):
        self.check_slave_finds_its_master(IceLocatorDiscovery__InstanceName=INSTANCE, IceGrid__InstanceName=None)

    def test_a_slave_with_an_empty_database_ignores_another_grid_and_waits_for_its_own(self):
        other_grid = self.enterContext(Grid(instance="Other", properties=self.grid.properties))
        other_grid.add("Master").start()
        slave = self.grid.add("slave1")
        slave.start(wait=False, **{"Ice.Default.Locator": None, **self.plug_in_properties()})
        slave.wait_log("no master answers")
        master = self.grid.add("Master").start()
        wait_active_slaves(master, 1)

    def test_a_slave_finds_a_master_that_restarted_with_another_internal_port(self):
        self.grid.properties["IceGrid.Registry.Internal.Endpoints"] = "tcp -h 127.0.0.1"
        self.check_slave_finds_its_master()

    def test_a_running_slave_finds_a_master_that_restarted_with_other_ports(self):
        self.grid.properties["IceGrid.Registry.Internal.Endpoints"] = "tcp -h 127.0.0.1"
        master, slave = self.grid.add("Master").start(), self.grid.add("slave1")
        slave.start(**{"Ice.Default.Locator": None, **self.plug_in_properties()})
        wait_active_slaves(master, 1)
        master.kill()
        slave.wait_phase("searching")
        # While the master is down, the slave's plug-in finds the slave's own locator, and then keeps using it. So the
        # slave learns the new ports only when the restarted master contacts it.
        master.client_port = free_port()
        master.start()
        wait_active_slaves(master, 1)

    def test_discovery_can_be_off(self):
        master = self.grid.add("Master")
        master.start(**{"IceGrid.Registry.Discovery.Enabled": "0"})
        with self.discovery_client(IceLocatorDiscovery__Timeout="50", IceLocatorDiscovery__RetryCount="1") as client:
            with self.assertRaises(Ice.LocalException):
                client.stringToProxy(f"{INSTANCE}/Query").ice_ping()


class FinderTest(unittest.TestCase):
    def test_the_finder_of_each_replica_gives_a_locator_with_all_replicas(self):
        with Grid() as grid, communicator() as client:
            replicas = [grid.add("Master").start(), grid.add("slave1").start()]
            for replica in replicas:
                finder = Ice.LocatorFinderPrx.uncheckedCast(
                    client.stringToProxy(f"Ice/LocatorFinder:{replica.client_endpoint}"))

                def locator_if_complete(finder=finder):
                    locator = finder.getLocator()
                    return len(locator.ice_getEndpoints()) == 2 and locator
                locator = wait_until(locator_if_complete, "the locator has both replicas")
                self.assertEqual(locator.ice_getIdentity(), Ice.stringToIdentity(f"{INSTANCE}/Locator"))
                # Each replica puts its own endpoint first.
                self.assertEqual(locator.ice_getEndpoints()[0].getInfo().port, replica.client_port)

    def test_icegridadmin_needs_only_host_and_port(self):
        with Grid() as grid:
            master = grid.add("Master").start()
            add(master, "found")
            result = subprocess.run(
                ["icegridadmin", "-H", "127.0.0.1", "-P", str(master.client_port), "-u", "x", "-p", "x",
                 "-e", "object list"], capture_output=True, text=True, timeout=60, check=False,
                env={**os.environ, "ICE_CONFIG": ""})
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertIn("found", result.stdout.split())


if __name__ == "__main__":
    unittest.main()
