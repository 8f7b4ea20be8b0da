"""Master and slaves keep unusual names and large data intact, also after a restart and on a new slave."""

import itertools
import os
import shutil
import unittest

import Ice
from support.grid import INSTANCE, Grid
from support.ice_client import IceGrid, communicator, locator_of
from support.objects import TYPE, administration, object_names, wait_active_slaves

NAMES = (
    "with spaces",
    " leading and trailing ",
    "quotes'\"`",
    "back\\slash",
    "a/b",
    "/",
    "at@sign",
    "@",
    "colon:tcp -h x",
    "per%cent",
    "line\nbreak\ttab",
    "Grüße, 世界, Ωmega, 😀",
    "Ã",
    "-t -e 1.0",
    "*",
    "x" * 511,
    "x" * 512,
    "ü" * 2000,
)

# With this setting the replication log keeps too few changes for a new slave, which therefore needs a snapshot.
SHORT_LOG = {"Muster.Registry.Log.MaxChanges": "1"}

# More objects than fit into one message of the default size. Sanitizer builds are slow, so they use the smaller count.
LARGE_COUNT = 20000 if os.environ.get("MUSTER_SANITIZED") else 100000
MESSAGE_SIZE = {"Ice.MessageSizeMax": "1024"}  # in KB: Ice's default, set here because LargeStateTest depends on it


class NamesTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid(properties=SHORT_LOG))
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)

    def check_everywhere(self, check):
        """Runs `check` on master and slave, before and after a restart, and on a new slave that gets a snapshot."""
        for replica in (self.master, self.slave):
            check(replica)
        self.slave.kill()
        self.master.kill()
        self.master.start()
        self.slave.start()
        new_slave = self.grid.add("fresh").start()
        for replica in (self.master, self.slave, new_slave):
            check(replica)
        self.assertEqual(new_slave.metrics()["muster_snapshots_installed_total"], 1)
        self.assertGreaterEqual(self.master.metrics()["muster_snapshots_sent_total"], 1)

    def test_object_identities(self):
        identities = [Ice.Identity(name=name) for name in NAMES]
        identities += [Ice.Identity(name="n", category=name) for name in NAMES]
        identities += [Ice.Identity(name=name, category=name) for name in NAMES]
        with administration(self.master) as (client, admin):
            proxy = client.stringToProxy("x:tcp -h 127.0.0.1 -p 10000")
            for identity in identities:
                admin.addObjectWithType(proxy.ice_identity(identity), TYPE)
            with self.assertRaises(IceGrid.ObjectExistsException):
                admin.addObjectWithType(proxy.ice_identity(identities[-1]), TYPE)

        def check(replica):
            with administration(replica) as (client, admin):
                locator = locator_of(client)
                for identity in identities:
                    self.assertEqual(locator.findObjectById(identity), expected_proxy(client, identity))
                    self.assertEqual(admin.getObjectInfo(identity).proxy, expected_proxy(client, identity))
                stored = [info.proxy.ice_getIdentity() for info in admin.getObjectInfosByType(TYPE)]
                self.assertEqual(sorted(stored, key=as_pair), sorted(identities, key=as_pair))

        def expected_proxy(client, identity):
            return client.stringToProxy("x:tcp -h 127.0.0.1 -p 10000").ice_identity(identity)

        def as_pair(identity):
            return identity.category, identity.name

        self.check_everywhere(check)
        with administration(self.master) as (_, admin):
            for identity in identities:
                admin.removeObject(identity)
        self.assertEqual(object_names(self.slave), set())

    def test_types(self):
        with administration(self.master) as (client, admin):
            for number, name in enumerate(NAMES):
                admin.addObjectWithType(client.stringToProxy(f"object{number}:tcp -h 127.0.0.1 -p 10000"), name)

        def check(replica):
            with communicator(self.grid.locator_of(replica)) as client:
                query = IceGrid.QueryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Query"))
                for number, name in enumerate(NAMES):
                    found_names = [proxy.ice_getIdentity().name for proxy in query.findAllObjectsByType(name)]
                    self.assertEqual(found_names, [f"object{number}"], name)

        self.check_everywhere(check)

    def test_adapter_and_replica_group_ids(self):
        groups = {name: f"group of {name}" for name in NAMES}
        with communicator(self.grid.locator_of(self.slave)) as client:
            registry = locator_of(client).getRegistry()
            for number, name in enumerate(NAMES):
                proxy = client.stringToProxy(f"dummy:tcp -h 127.0.0.1 -p {10000 + number}")
                registry.setReplicatedAdapterDirectProxy(name, groups[name], proxy)

        def check(replica):
            with administration(replica) as (client, admin):
                for number, name in enumerate(NAMES):
                    proxy = client.stringToProxy(f"dummy:tcp -h 127.0.0.1 -p {10000 + number}")
                    self.assertEqual(locator_of(client).findAdapterById(name), proxy)
                    self.assertEqual(locator_of(client).findAdapterById(groups[name]).ice_getEndpoints(),
                                     proxy.ice_getEndpoints())
                    info, = admin.getAdapterInfo(name)
                    self.assertEqual((info.id, info.replicaGroupId), (name, groups[name]))
                self.assertEqual(sorted(admin.getAllAdapterIds()), sorted([*NAMES, *groups.values()]))

        self.check_everywhere(check)
        with administration(self.master) as (_, admin):
            for name in NAMES:
                admin.removeAdapter(name)
        with administration(self.slave) as (_, admin):
            self.assertEqual(admin.getAllAdapterIds(), [])

    def test_empty_names_are_refused_with_the_right_exception(self):
        with administration(self.master) as (client, admin):
            proxy = client.stringToProxy("x:tcp -h 127.0.0.1 -p 1").ice_identity(Ice.Identity(name="x"))
            with self.assertRaises(Ice.ObjectNotFoundException):
                locator_of(client).findObjectById(Ice.Identity())
            with self.assertRaises(Ice.AdapterNotFoundException):
                locator_of(client).findAdapterById("")
            with self.assertRaises(IceGrid.AdapterNotExistException):
                admin.getAdapterInfo("")
            with self.assertRaises(IceGrid.DeploymentException) as raised:
                admin.addObjectWithType(None, TYPE)
            self.assertTrue(raised.exception.reason)
            # An empty type is allowed.
            admin.addObjectWithType(proxy, "")
            self.assertEqual(admin.getObjectInfo(Ice.Identity(name="x")).type, "")

    def test_an_application_of_a_megabyte(self):
        descriptor = IceGrid.ApplicationDescriptor(
            name="large", description="d" * 900000,
            variables={f"variable {number} ü": "v" * 1000 for number in range(100)})

        def check(replica):
            with administration(replica) as (_, admin):
                stored = admin.getApplicationInfo("large").descriptor
                self.assertEqual((stored.description, stored.variables), (descriptor.description, descriptor.variables))

        with administration(self.master) as (client, admin):
            admin.addApplication(descriptor)
            for number in range(3):
                admin.addObjectWithType(client.stringToProxy(f"later{number}:tcp -h 127.0.0.1 -p 1"), TYPE)
        self.check_everywhere(check)


class MuchTrafficTest(unittest.TestCase):
    LIMIT_BYTES = 16 * 1024 * 1024  # the smallest value that InFlightBytesMax allows
    # The timeouts are long, because this test is not about speed and sanitizers are slow.
    PROPERTIES = {"Muster.Registry.InFlightBytesMax": str(LIMIT_BYTES), "Muster.Registry.ReplicationTimeout": "30000",
                  "Muster.Registry.MasterSilenceTimeout": "30000"}

    def test_a_slave_keeps_its_session_when_its_total_traffic_exceeds_in_flight_bytes_max(self):
        with Grid(properties=self.PROPERTIES) as grid:
            master = grid.add("Master").start()
            slave = grid.add("slave1").start()
            wait_active_slaves(master, 1)
            with administration(master) as (_, admin):
                admin.addApplication(IceGrid.ApplicationDescriptor(name="large"))
                for number in range(self.LIMIT_BYTES // 900000 + 2):
                    admin.syncApplication(IceGrid.ApplicationDescriptor(name="large", description=f"{number:900000}"))
                descriptor = admin.getApplicationInfo("large").descriptor
            with administration(slave) as (_, admin):
                self.assertEqual(admin.getApplicationInfo("large").descriptor, descriptor)
            self.assertNotIn("slave_dropped", master.log())

    def test_a_single_change_may_be_larger_than_in_flight_bytes_max(self):
        with Grid(properties=self.PROPERTIES | {"Ice.MessageSizeMax": "0"}) as grid:
            master = grid.add("Master").start()
            slave = grid.add("slave1").start()
            wait_active_slaves(master, 1)
            with administration(master) as (_, admin):
                description = "x" * (self.LIMIT_BYTES + 1)
                admin.addApplication(IceGrid.ApplicationDescriptor(name="large", description=description))
            with administration(slave) as (_, admin):
                self.assertEqual(len(admin.getApplicationInfo("large").descriptor.description), self.LIMIT_BYTES + 1)
            self.assertNotIn("slave_dropped", master.log())


class LargeStateTest(unittest.TestCase):
    """The registry's data exceeds the message size limit, so copying it to another replica takes several messages."""

    @classmethod
    def setUpClass(cls):
        cls.grid = cls.enterClassContext(Grid(properties=MESSAGE_SIZE))
        cls.master = cls.grid.add("Master").start()
        with administration(cls.master) as (client, admin):
            proxy = client.stringToProxy("x:tcp -h 127.0.0.1 -p 10000")
            numbers = iter(range(LARGE_COUNT))
            while calls := [
                    admin.addObjectWithTypeAsync(proxy.ice_identity(Ice.Identity(name=cls.object_name(number))), TYPE)
                    for number in itertools.islice(numbers, 500)]:
                for call in calls:
                    call.result()

    @staticmethod
    def object_name(number):
        return f"one of very many objects, with a name of some length: {number:06}"

    def add_slave(self, name, *options):
        slave = self.grid.add(name).start(*options)
        self.addCleanup(slave.kill)
        self.check_has_all_objects(slave)
        return slave

    def check_has_all_objects(self, replica):
        self.assertEqual(replica.metrics()["muster_objects"], LARGE_COUNT)
        with communicator(self.grid.locator_of(replica)) as client:
            for number in (0, 1, LARGE_COUNT // 2, LARGE_COUNT - 1):
                self.assertTrue(locator_of(client).findObjectById(Ice.Identity(name=self.object_name(number))))

    def test_a_new_slave_gets_all_objects_from_the_master_or_from_another_slave(self):
        slave = self.add_slave("slave1")
        self.assertEqual(slave.metrics()["muster_snapshots_installed_total"], 1)
        self.add_slave("copy", "--initdb-from-replica", "slave1")
        wait_active_slaves(self.master, 2)

    def test_a_master_that_lost_its_database_copies_it_from_a_slave(self):
        self.add_slave("slave2")
        self.master.kill()
        shutil.rmtree(self.master.database)
        self.master.start("--initdb-from-replica", "slave2", **{"Ice.Default.Locator": self.grid.locator})
        self.check_has_all_objects(self.master)
        wait_active_slaves(self.master, 1)


if __name__ == "__main__":
    unittest.main()
