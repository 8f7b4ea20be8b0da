"""When a call on the master returns, its change is visible on every active (caught-up) slave, even under load."""

import concurrent.futures
import unittest

import Ice
from support.grid import Grid, wait_until
from support.ice_client import IceGrid, communicator, locator_of
from support.objects import ObjectAdder, administration, dummy_proxy, object_names, wait_active_slaves
from test_registration import proxy, registry_at

ROUNDS = 150
TYPE = "::Test::Visible"


class VisibilityTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.slaves = [self.grid.add(f"slave{number}").start() for number in (1, 2)]
        wait_active_slaves(self.master, 2)
        self.locators = [locator_of(self.enterContext(communicator(self.grid.locator_of(slave))))
                         for slave in self.slaves]

    def test_a_new_slave_copies_all_data_and_then_gets_each_change(self):
        def add_one_of_each_kind(name):
            with administration(self.master) as (client, admin):
                admin.addApplication(IceGrid.ApplicationDescriptor(name=name))
                registry_at(client, self.master).setAdapterDirectProxy(name, proxy(client))
                admin.addObjectWithType(dummy_proxy(client, name), TYPE)

        add_one_of_each_kind("before")
        slave = self.grid.add("slave3").start()
        wait_active_slaves(self.master, 3)
        add_one_of_each_kind("after")
        self.master.kill()
        with administration(slave) as (_, copy):
            objects = [info.proxy.ice_getIdentity().name for info in copy.getObjectInfosByType(TYPE)]
            for names in (copy.getAllApplicationNames(), copy.getAllAdapterIds(), objects):
                self.assertCountEqual(names, ["before", "after"])

    def test_an_added_object_is_found_and_a_removed_one_is_not(self):
        with ObjectAdder(self.master, "noise"), administration(self.master) as (client, admin):
            for number in range(ROUNDS):
                identity = Ice.Identity(name=f"object{number}")
                admin.addObjectWithType(dummy_proxy(client, identity.name), TYPE)
                for locator in self.locators:
                    self.assertTrue(locator.findObjectById(identity))
                admin.removeObject(identity)
                for locator in self.locators:
                    with self.assertRaises(Ice.ObjectNotFoundException):
                        locator.findObjectById(identity)

    def test_an_adapter_registered_through_one_slave_is_found_through_the_other(self):
        with ObjectAdder(self.master, "noise"), communicator(self.grid.locator_of(self.slaves[0])) as client:
            registry = registry_at(client, self.slaves[0])
            for number in range(ROUNDS):
                registry.setAdapterDirectProxy("moving", proxy(client, 10000 + number))
                for locator in self.locators:
                    endpoint, = locator.findAdapterById("moving").ice_getEndpoints()
                    self.assertEqual(endpoint.getInfo().port, 10000 + number)

    def test_repeating_a_pending_registration_also_waits_for_every_slave(self):
        with communicator(self.grid.locator_of(self.master)) as client:
            registry = registry_at(client, self.master)
            self.slaves[0].suspend()
            first_call = registry.setAdapterDirectProxyAsync("adapter", proxy(client))
            wait_until(lambda: locator_of(client).findAdapterById("adapter"), "the master has the adapter")
            registry.setAdapterDirectProxy("adapter", proxy(client))
            self.assertTrue(first_call.done(), "the repeated registration was answered before the first one")

    def test_slaves_that_come_and_go_under_load_end_with_the_same_objects(self):
        adders = [ObjectAdder(self.master, f"adder{number}") for number in range(3)]
        with adders[0], adders[1], adders[2]:
            for count, slave in ((200, self.slaves[0]), (400, self.slaves[1]), (600, self.slaves[0])):
                adders[0].wait_acknowledged(count)
                slave.kill()
                adders[0].wait_acknowledged(count + 100)
                slave.start()
                self.assertFalse(adders[0].is_stopped.is_set(), "a call has failed")
            wait_active_slaves(self.master, 2)
        expected = object_names(self.master)
        for adder in adders:
            self.assertEqual(adder.acknowledged - expected, set())
        for slave in self.slaves:
            wait_until(lambda replica=slave: object_names(replica) == expected, f"{slave.name} has all objects")

    def test_a_restarted_slave_denies_nothing_that_its_master_has_acsnapshotd(self):
        slave = self.grid.replicas[1]
        slave.stop()
        with administration(self.master) as (client, admin):
            for call in [admin.addObjectWithTypeAsync(dummy_proxy(client, f"o{n}"), TYPE) for n in range(3000)]:
                call.result()
        slave.start(wait=False)
        with communicator(self.grid.locator_of(slave), Ice__RetryIntervals=" ".join(["5"] * 10000)) as client:
            self.assertIsNotNone(locator_of(client).findObjectById(Ice.Identity("o2999")))

    def test_many_clients_change_the_same_object_and_all_replicas_agree(self):
        with administration(self.master) as (client, admin):
            admin.addObjectWithType(dummy_proxy(client, "contended"), TYPE)

        def update(first_port):
            with administration(self.master) as (client, admin):
                for port in range(first_port, first_port + 50):
                    admin.updateObject(client.stringToProxy(f"contended:tcp -h 127.0.0.1 -p {port}"))

        with concurrent.futures.ThreadPoolExecutor(6) as clients:
            for result in clients.map(update, range(10000, 10600, 100)):
                self.assertIsNone(result)
        with communicator(self.grid.locator_of(self.master)) as client:
            expected = str(locator_of(client).findObjectById(Ice.Identity(name="contended")))
        for locator in self.locators:
            self.assertEqual(str(locator.findObjectById(Ice.Identity(name="contended"))), expected)


if __name__ == "__main__":
    unittest.main()
