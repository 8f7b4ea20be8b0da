"""Adding, updating, removing and finding well-known objects, through `IceGrid::Admin` and `IceGrid::Query`."""

import unittest

import Ice
from support.grid import INSTANCE, Grid
from support.ice_client import IceGrid, communicator
from support.objects import TYPE, add, administration, dummy_proxy, duration_s, locate, wait_active_slaves
from test_locate import Hello

PROBE_TIMEOUT_MS = 1500  # how long `addObject` waits for the new object to report its type


class ObjectsTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid(properties={"Muster.Registry.ProbeTimeout": str(PROBE_TIMEOUT_MS)}))
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)
        self.client, self.admin = self.enterContext(administration(self.master))

    def serve_object(self, is_active=True):
        client = self.enterContext(communicator())
        adapter = client.createObjectAdapterWithEndpoints("Server", "tcp -h 127.0.0.1")
        proxy = adapter.add(Hello(), Ice.stringToIdentity("asked"))
        if is_active:
            adapter.activate()
        return self.client.stringToProxy(client.proxyToString(proxy))

    def test_an_object_is_asked_for_its_type(self):
        self.admin.addObject(self.serve_object())
        self.assertEqual(self.admin.getObjectInfo(Ice.stringToIdentity("asked")).type, "::Demo::Hello")
        with administration(self.slave) as (_, admin):
            self.assertEqual(admin.getObjectInfo(Ice.stringToIdentity("asked")).type, "::Demo::Hello")

    def test_adding_objects_that_do_not_answer_times_out_and_delays_no_other_calls(self):
        # The server accepts connections, but never dispatches requests.
        silent_proxy = self.serve_object(is_active=False)
        pending_calls = [self.admin.addObjectAsync(silent_proxy.ice_identity(Ice.Identity(name=f"silent{number}")))
                         for number in range(50)]
        self.assertLess(duration_s(lambda: add(self.master, "undisturbed")), 1)
        self.assertLess(duration_s(lambda: locate(self.master, "undisturbed")), 1)
        self.assertFalse(any(call.done() for call in pending_calls))

        def wait_all_refused():
            for call in pending_calls:
                with self.assertRaises(IceGrid.DeploymentException) as raised:
                    call.result(10)
                self.assertIn("silent", raised.exception.reason)
        self.assertLess(duration_s(wait_all_refused), 2 * PROBE_TIMEOUT_MS / 1000)

    def test_adding_an_unreachable_object_fails_and_the_error_names_the_cause(self):
        with self.assertRaises(IceGrid.DeploymentException) as raised:
            self.admin.addObject(self.client.stringToProxy("nobody:tcp -h 127.0.0.1 -p 1"))
        self.assertIn("nobody", raised.exception.reason)
        self.assertIn("refused", raised.exception.reason.lower())

    def test_an_update_keeps_the_type_and_a_removed_object_is_unknown_everywhere(self):
        self.admin.addObjectWithType(dummy_proxy(self.client, "moved"), TYPE)
        self.admin.updateObject(self.client.stringToProxy("moved:tcp -h 127.0.0.1 -p 10001"))
        for replica in (self.master, self.slave):
            with administration(replica) as (_, admin):
                info = admin.getObjectInfo(Ice.stringToIdentity("moved"))
                self.assertEqual((info.type, info.proxy.ice_getEndpoints()[0].getInfo().port), (TYPE, 10001))
        self.admin.removeObject(Ice.stringToIdentity("moved"))
        for replica in (self.master, self.slave):
            with self.assertRaises(Ice.ObjectNotFoundException):
                locate(replica, "moved")
        for call in (lambda: self.admin.updateObject(dummy_proxy(self.client, "moved")),
                     lambda: self.admin.removeObject(Ice.stringToIdentity("moved")),
                     lambda: self.admin.getObjectInfo(Ice.stringToIdentity("moved"))):
            with self.assertRaises(IceGrid.ObjectNotRegisteredException):
                call()

    def test_only_the_first_star_of_a_pattern_is_a_wildcard(self):
        for name in ("a", "ab", "b", "cat/a", "cat/b"):
            self.admin.addObjectWithType(
                self.client.stringToProxy("x:tcp -h 127.0.0.1 -p 1").ice_identity(Ice.stringToIdentity(name)), TYPE)

        def matching(pattern):
            identities = {Ice.identityToString(info.proxy.ice_getIdentity())
                          for info in self.admin.getAllObjectInfos(pattern)}
            return {name for name in identities if not name.startswith(f"{INSTANCE}/")}

        for pattern, expected in (("a*", {"a", "ab"}), ("cat/*", {"cat/a", "cat/b"}), ("*b", {"ab", "b", "cat/b"}),
                                  ("a", {"a"}), ("a*b*", set()), ("", {"a", "ab", "b", "cat/a", "cat/b"})):
            self.assertEqual(matching(pattern), expected, pattern)

    def test_queries_by_type_answer_on_every_replica(self):
        for name in ("one", "two"):
            self.admin.addObjectWithType(dummy_proxy(self.client, name), TYPE)
        for replica in (self.master, self.slave):
            with communicator(self.grid.locator_of(replica)) as client:
                query = IceGrid.QueryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Query"))
                names = sorted(proxy.ice_getIdentity().name for proxy in query.findAllObjectsByType(TYPE))
                self.assertEqual(names, ["one", "two"])
                self.assertIn(query.findObjectByType(TYPE).ice_getIdentity().name, names)
                least_loaded = query.findObjectByTypeOnLeastLoadedNode(TYPE, IceGrid.LoadSample.LoadSample1)
                self.assertIn(least_loaded.ice_getIdentity().name, names)
                self.assertIsNone(query.findObjectByType("::No::Such"))
                self.assertIsNone(query.findObjectById(Ice.stringToIdentity("nobody")))
                self.assertEqual(query.findAllReplicas(None), [])


if __name__ == "__main__":
    unittest.main()
