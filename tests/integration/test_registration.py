"""Dynamic registration: what a server may register, how refusals are reported, and when a commit is needed."""

import unittest

import Ice
from support.grid import WAIT_MAX_S, Grid, wait_until
from support.ice_client import IceGrid, communicator, locator_of
from support.objects import administration, duration_s, wait_active_slaves
from test_locate import hello_server, ping


def proxy(client, port=10000):
    return client.stringToProxy(f"dummy:tcp -h 127.0.0.1 -p {port}")


def registry_at(client, replica):
    """A proxy of the locator registry with only this replica's endpoint, so that Ice cannot pick another replica."""
    registry = locator_of(client).getRegistry()
    return registry.ice_endpoints([endpoint for endpoint in registry.ice_getEndpoints()
                                   if endpoint.getInfo().port == replica.server_port])


def commit_count(replica):
    return replica.metrics()["muster_changes_committed_total"]


class RulesTest(unittest.TestCase):
    """The rules are the same on the master and on a slave, which forwards registrations to the master."""

    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)
        self.client = self.enterContext(communicator())
        self.registries = {}
        for replica in (self.master, self.slave):
            client = self.enterContext(communicator(self.grid.locator_of(replica)))
            self.registries[replica.name] = registry_at(client, replica)

    def find(self, replica, adapter_id):
        with communicator(self.grid.locator_of(replica)) as client:
            return locator_of(client).findAdapterById(adapter_id)

    def test_a_registered_adapter_is_found_immediately_on_every_replica_and_a_null_proxy_removes_it(self):
        for name, registry in self.registries.items():
            for port in (10000, 10001):
                registry.setAdapterDirectProxy(f"by-{name}", proxy(self.client, port))
                for replica in (self.master, self.slave):
                    self.assertEqual(str(self.find(replica, f"by-{name}")), str(proxy(self.client, port)))
            registry.setAdapterDirectProxy(f"by-{name}", None)
            for replica in (self.master, self.slave):
                with self.assertRaises(Ice.AdapterNotFoundException):
                    self.find(replica, f"by-{name}")
            registry.setAdapterDirectProxy(f"by-{name}", None)

    def test_repeating_a_registration_causes_no_commit(self):
        for name, registry in self.registries.items():
            registry.setReplicatedAdapterDirectProxy(f"by-{name}", "group", proxy(self.client))
            before = commit_count(self.master), commit_count(self.slave)
            for _ in range(20):
                registry.setReplicatedAdapterDirectProxy(f"by-{name}", "group", proxy(self.client))
            self.assertEqual((commit_count(self.master), commit_count(self.slave)), before)
            registry.setReplicatedAdapterDirectProxy(f"by-{name}", "group", proxy(self.client, 10001))
            self.assertEqual(commit_count(self.master), before[0] + 1)

    def test_the_last_of_several_concurrent_registrations_wins(self):
        for name, registry in self.registries.items():
            for number in range(50):
                registry.setAdapterDirectProxy(f"by-{name}", proxy(self.client))
                for request in [registry.setAdapterDirectProxyAsync(f"by-{name}", value)
                                for value in (None, proxy(self.client))]:
                    request.result()
                self.assertTrue(self.find(self.master, f"by-{name}"), f"through {name}, attempt {number}")

    def test_a_dynamic_group_exists_while_it_has_members(self):
        registry = self.registries["slave1"]
        for number in (1, 2):
            registry.setReplicatedAdapterDirectProxy(f"member{number}", "group", proxy(self.client, 10000 + number))
        for replica in (self.master, self.slave):
            ports = {endpoint.getInfo().port for endpoint in self.find(replica, "group").ice_getEndpoints()}
            self.assertEqual(ports, {10001, 10002})
        registry.setReplicatedAdapterDirectProxy("member1", "other", proxy(self.client, 10001))
        self.assertEqual(len(self.find(self.slave, "group").ice_getEndpoints()), 1)
        registry.setReplicatedAdapterDirectProxy("member2", "group", None)
        with self.assertRaises(Ice.AdapterNotFoundException):
            self.find(self.master, "group")

    def test_an_adapter_without_endpoints_is_accepted(self):
        for name, registry in self.registries.items():
            registry.setAdapterDirectProxy(f"by-{name}", self.client.stringToProxy("dummy"))
            self.assertEqual(self.find(self.slave, f"by-{name}").ice_getEndpoints(), ())

    def test_a_deployed_group_refuses_dynamic_members(self):
        with administration(self.master) as (_, admin):
            admin.addApplication(IceGrid.ApplicationDescriptor(
                name="app", replicaGroups=[IceGrid.ReplicaGroupDescriptor(
                    id="Deployed", loadBalancing=IceGrid.RandomLoadBalancingPolicy(nReplicas="0"))]))
        for name, registry in self.registries.items():
            with self.assertRaises(Ice.InvalidReplicaGroupIdException):
                registry.setReplicatedAdapterDirectProxy(f"by-{name}", "Deployed", proxy(self.client))
            with self.assertRaises(Ice.AdapterNotFoundException):
                self.find(self.slave, f"by-{name}")
        # For a known group without members, the locator returns a null proxy instead of an exception.
        self.assertIsNone(self.find(self.slave, "Deployed"))
        with administration(self.master) as (_, admin):
            admin.removeApplication("app")
        self.registries["slave1"].setReplicatedAdapterDirectProxy("now", "Deployed", proxy(self.client))
        self.assertEqual(len(self.find(self.master, "Deployed").ice_getEndpoints()), 1)

    def test_registering_the_process_of_a_server_that_is_in_no_application_is_refused(self):
        for _, registry in self.registries.items():
            with self.assertRaises(Ice.ServerNotFoundException):
                registry.setServerProcessProxy("nobody", Ice.ProcessPrx.uncheckedCast(proxy(self.client)))


class RegistrationOffTest(unittest.TestCase):
    def test_a_server_learns_that_its_adapter_is_unknown_and_the_log_says_why(self):
        with Grid(properties={"IceGrid.Registry.DynamicRegistration": "0"}) as grid:
            master, slave = grid.add("Master").start(), grid.add("slave1").start()
            for replica in (master, slave):
                with self.subTest(replica.name), communicator(grid.locator_of(replica)) as client:
                    with self.assertRaises(Ice.AdapterNotFoundException):
                        registry_at(client, replica).setAdapterDirectProxy(f"at-{replica.name}", proxy(client))
                    replica.wait_log(f"at-{replica.name}")
                    replica.wait_log("IceGrid.Registry.DynamicRegistration")
                    with self.assertRaises(Ice.NotRegisteredException):
                        with hello_server(grid.locator_of(replica)):
                            self.fail("the adapter was activated")
            self.assertEqual(commit_count(master), 0)

    def test_a_slave_with_registration_off_forwards_none_to_its_master(self):
        with Grid() as grid:
            grid.add("Master").start()
            slave = grid.add("slave1", **{"IceGrid.Registry.DynamicRegistration": "0"}).start()
            with communicator(grid.locator_of(slave)) as client:
                with self.assertRaises(Ice.AdapterNotFoundException):
                    registry_at(client, slave).setAdapterDirectProxy("new", proxy(client))
            slave.wait_log("on the master and on the replica that the server uses")


class MasterAwayTest(unittest.TestCase):
    SETTINGS = {
        "Muster.Registry.ForwardTimeout": "1000",
        # This is long, so that only `ForwardTimeout` can end the slave's wait for a suspended master.
        "Muster.Registry.MasterSilenceTimeout": "60000",
    }
    # An Ice client retries a failed registration once, because the operation is idempotent. So the call fails after
    # twice the `ForwardTimeout`, 2 s. The other 3 s are a margin for a slow machine.
    TIME_LIMIT_S = 5

    def setUp(self):
        self.grid = self.enterContext(Grid(properties=self.SETTINGS))
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)

    def refusal_reason(self, client, adapter_id):
        with self.assertRaises(Ice.UnknownException) as raised:
            registry_at(client, self.slave).setAdapterDirectProxy(adapter_id, proxy(client))
        return raised.exception.unknown

    def test_with_a_suspended_master_registration_fails_in_bounded_time_and_locating_still_works(self):
        with hello_server(self.grid.locator_of(self.slave)), communicator(self.grid.locator_of(self.slave)) as client:
            registry = registry_at(client, self.slave)
            self.master.suspend()
            pending_call = registry.setAdapterDirectProxyAsync("late", proxy(client))
            self.assertTrue(ping(client, "hello@HelloAdapter"))
            self.assertFalse(pending_call.done())

            def wait_refused():
                with self.assertRaises(Ice.UnknownException) as raised:
                    pending_call.result(WAIT_MAX_S)
                self.assertIn("master", raised.exception.unknown.lower())
            self.assertLess(duration_s(wait_refused), self.TIME_LIMIT_S)
            self.slave.wait_log("late")

            self.master.resume()
            wait_active_slaves(self.master, 1)

            def register():
                registry_at(client, self.slave).setAdapterDirectProxy("afterwards", proxy(client))
                return True
            wait_until(register, "the slave forwards registrations again")

    def test_with_a_dead_master_registration_fails_immediately(self):
        with communicator(self.grid.locator_of(self.slave)) as client:
            self.master.kill()
            self.assertIn("master", self.refusal_reason(client, "orphan").lower())
            self.slave.wait_log("orphan")
            self.assertLess(duration_s(lambda: self.refusal_reason(client, "again")), self.TIME_LIMIT_S)
            self.master.start()
            wait_active_slaves(self.master, 1)
            registry_at(client, self.slave).setAdapterDirectProxy("orphan", proxy(client))
            self.assertTrue(locator_of(client).findAdapterById("orphan"))


if __name__ == "__main__":
    unittest.main()
