"""`muster replicas promote`: the role of master moves between running replicas."""

import shutil
import unittest

import Glacier2
import Ice
import IceGrid
from support import objects
from support.api import Api
from support.descriptors import application, server
from support.grid import wait_until
from support.services import ServiceTest, ttl, wait_equal


class HandoverTest(ServiceTest):
    def setUp(self):
        super().setUp()
        self.start_replicas("a", "b", IceGrid__Registry__SessionManager__Endpoints="tcp -h 127.0.0.1")
        _, self.a, self.b = self.grid.replicas

    def promote(self, *words, **options):
        return self.muster("replicas", "promote", *words, **options)

    def wait_master(self, master, slaves=2):
        wait_equal(lambda: master.health()["phase"], "serving")
        objects.wait_active_slaves(master, slaves)

    def test_no_acsnapshotd_change_is_lost_as_the_role_goes_round_under_load(self):
        acknowledged = set()
        for old, new in ((self.master, self.a), (self.a, self.b), (self.b, self.master)):
            with objects.ObjectAdder(old, old.name) as adder:
                adder.wait_acknowledged(50)
                self.assertEqual(self.promote(new.name), f"{new.name}: master\n")
            acknowledged.update(adder.acknowledged_now())
            self.wait_master(new)
            self.assertLessEqual(acknowledged, set(objects.object_names(new)))
            self.assertNotIn("tail_saved", old.log())
        self.wait_problems()

    def test_nodes_clients_tools_and_checks_follow_the_new_master(self):
        self.start_node()
        self.deploy(server("first"))
        client = self.grid.client()
        registry, sessions = (client.stringToProxy(f"{self.grid.instance}/{name}").ice_locatorCacheTimeout(-1)
                              for name in ("Registry", "SessionManager"))
        registry, sessions = IceGrid.RegistryPrx.checkedCast(registry), Glacier2.SessionManagerPrx.checkedCast(sessions)
        old_session = registry.createSession("ann", "")
        self.assertEqual(Api(self.a).post("/replicas/a/promote")[0]["name"], "a")
        self.wait_master(self.a)
        self.assertRaises(Ice.ObjectNotExistException, old_session.keepAlive)
        sessions.create("ann", None).ice_ping()
        admin = registry.createAdminSession("ann", "").getAdmin()
        self.assertEqual(admin.getRegistryInfo("Master").name, "a")
        for name in ("a", "Master"):
            named = IceGrid.RegistryPrx.checkedCast(client.stringToProxy(f"{self.grid.instance}/Registry-{name}"))
            self.assertEqual(named.createAdminSession("ann", "").getReplicaName(), name)
        self.assertEqual(self.json("status", "--replica", "Master")["replica"], "a")
        self.grid.icegridadmin("application remove app")
        admin.addApplication(application(node1=[server("second")]))
        self.assertEqual(self.ask("second.Hello"), "second")
        self.agent.register("web", Check=ttl("200ms"))
        self.agent.wait_health({"web": "critical"})

    def test_the_roles_survive_restarts_and_a_rename_still_promotes(self):
        self.promote("a")
        for replica in self.grid.replicas:
            replica.kill()
        for replica in (self.master, self.a):
            replica.start(wait=False)
        self.wait_master(self.a, slaves=1)
        self.b.start("--initdb-from-replica", "Master")
        self.assertIn("has begun to copy this replica's database", self.a.log())
        for replica in self.grid.replicas:
            replica.stop()
        self.b.replica_name = "Master"
        self.b.start()
        self.a.start(wait=False)
        self.wait_master(self.b, slaves=1)

    def test_an_emptied_former_master_rejoins_and_does_not_promote_itself_later(self):
        self.promote("a")
        self.master.kill()
        shutil.rmtree(self.master.database)
        self.master.start("--initdb-from-replica", "a", f"--Ice.Default.Locator={self.grid.locator}", wait=False)
        self.wait_master(self.a)
        self.a.kill()
        self.master.kill()
        self.master.start(wait=False)
        wait_equal(lambda: self.master.health()["status"], "serving")
        self.assertEqual(self.master.health()["role"], "slave")

    def test_a_dead_master_is_replaced_only_by_a_slave_that_has_all_and_returns_as_a_slave(self):
        self.assertIn("not an active slave", self.promote("c", status=1))
        self.b.stop()
        objects.add(self.master, "late")
        self.master.kill()
        self.b.start(wait=False)
        wait_until(lambda: "'a' holds" in self.promote("b", status=1), "b is refused")
        self.assertEqual(self.b.health()["role"], "slave")
        self.promote("a")
        self.master.start(wait=False)
        self.wait_master(self.a)
        self.a.kill()
        wait_until(lambda: self.promote("Master"), "the replica of that name takes the role back")
        self.wait_master(self.master, slaves=1)
        self.assertIn("late", objects.object_names(self.b))


if __name__ == "__main__":
    unittest.main()
