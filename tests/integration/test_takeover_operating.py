"""Takeover as clients and operators see it: following the master, pausing, and adopting or dropping an arbiter."""

import unittest

import Ice
from support import objects
from support.api import Api
from support.commands import muster
from support.descriptors import GATE, XML, application, server
from support.grid import INSTANCE, Grid, wait_until
from support.ice_client import IceGrid
from support.ports import free_port
from support.services import ttl, wait_equal
from support.takeover import (HASTY, KEY, PATIENT, PATIENT_WITH_PEERS, TakeoverTest, arbiter_properties, changes_on,
                              last_takeover)
from test_glacier2 import ADMIN_SESSIONS, CLIENT_SESSIONS, Router
from test_rolling import server_xml


class FollowingTest(TakeoverTest):
    def test_a_replaced_master_leaves_its_rollout_to_its_successor(self):
        def file(**properties):
            path = self.grid.scratch / "app.xml"
            path.write_text(f"""<icegrid><application name="app"><replica-group id="group"/><node name="node1">
              {server_xml("a", properties, "test_server", "always")}</node></application></icegrid>""")
            return str(path)

        self.found(HASTY | {"Muster.Registry.ReplicationTimeout": 5000})
        self.command("pause")
        master, successor, _ = self.settle()
        self.start_node()
        self.muster("app", "sync", file(), "--wait")
        update = self.in_background("app", "sync", file(**{"Test.StartGate": GATE}), "--rolling", "--delay", "1ms")
        wait_equal(lambda: Api(master).get("/servers/a")["state"], "activating")
        master.suspend()
        wait_equal(lambda: successor.health()["master"], None)
        Api(successor).post(f"/replicas/{successor.name}/promote")
        master.resume()
        self.settle()
        wait_until(lambda: "rollout_taken_over" in successor.log(), "the successor goes on")
        self.command("promote", master.name)
        self.grid.open_gate("a")
        self.assertEqual(update.process.wait(), 0)

    def test_nodes_ice_clients_routers_and_http_clients_follow_the_new_master(self):
        master, *slaves = self.found(PATIENT | ADMIN_SESSIONS | CLIENT_SESSIONS)
        node = self.start_node()
        self.deploy(server("kept"))
        self.assertEqual(self.ask("kept.Hello"), "kept")
        client = self.grid.client()
        registry = IceGrid.RegistryPrx.checkedCast(
            client.stringToProxy(f"{INSTANCE}/Registry").ice_locatorCacheTimeout(-1))
        routers = [self.enterContext(Router(self.grid, name)) for name in ("SessionManager", "AdminSessionManager")]

        def use_grid(name):
            registry.createSession("ann", "").destroy()
            registry.createAdminSession("ann", "").getAdmin().addApplication(application(name, node1=[server(name)]))
            self.assertEqual(self.ask(f"{name}.Hello"), name)
            self.grid.icegridadmin(f"application remove {name}")
            with routers[0].session(IceGrid.SessionPrx) as session:
                self.assertRaises(IceGrid.ObjectNotRegisteredException, session.allocateObjectById, Ice.Identity("x"))
            with routers[1].session(IceGrid.AdminSessionPrx) as session:
                session.getAdmin().addObjectWithType(objects.dummy_proxy(client, name), objects.TYPE)
        use_grid("before")
        watches = [slave.agent.send("GET", f"health/service/web?index={slave.agent.index}")
                   for slave in slaves if slave.agent.health() == {}]
        master.kill()
        _, slave = self.settle()
        self.start_all()  # a slave now answers at the endpoints that the clients have cached
        node.wait_up()
        use_grid("after")
        self.assertEqual(self.grid.journal("kept").count("started"), 1)
        slave.agent.register("web", Check=ttl("200ms"))
        self.assertEqual([slave.agent.receive(watch)[0] for watch in watches], [200, 200])
        master.agent.wait_health({"web": "critical"})

    def test_a_rolling_update_goes_on_after_a_takeover(self):
        master, *_ = self.found(PATIENT)
        self.start_node()
        file, gate = self.grid.scratch / "app.xml", self.grid.scratch / "gate"
        file.write_text(XML.replace("</server>", f'<property name="Test.StartGate" value="{gate}"/></server>'))
        gate.touch()
        self.muster("app", "sync", file)
        self.assertEqual(self.ask("a.Hello"), "a")
        gate.unlink()
        update = self.in_background("app", "sync", str(file), "loud", "--rolling")
        self.wait_state("a", IceGrid.ServerState.Activating)
        master.kill()
        self.settle()
        gate.touch()
        self.assertEqual(update.process.wait(), 0)
        self.muster("app", "resume", "app")
        self.assertEqual(self.ask("a.Hello", property_name="Volume"), "11")


class MaintenanceTest(TakeoverTest):
    def test_a_pause_keeps_the_role_where_it_is_until_an_operator_moves_it_or_resumes(self):
        self.found(PATIENT_WITH_PEERS)
        self.command("pause")
        master, *slaves = self.settle()
        wait_equal(lambda: self.column("takeover", "replicas", "list"), ["paused"] * 3)
        self.assertEqual(master.stop(), 0)
        self.wait_trouble(slaves[0], "automatic failover is paused")
        self.assert_nobody_takes_over(*slaves)
        self.assertIs(self.start_all()[0], master)
        self.command("promote", slaves[0].name)
        self.assertIs(self.settle()[0], slaves[0])
        slaves[0].kill()
        self.wait_trouble(master, "automatic failover is paused")
        self.command("resume")
        self.settle()

    def test_each_replica_pauses_and_resumes_through_the_api(self):
        master, slave = self.found(PATIENT, "ab")
        for replica in (slave, master):
            for verb, state in (("pause", "paused"), ("resume", "in_sync")):
                Api(replica, authorization=None).post(f"/takeover/{verb}", status=401)
                self.assertEqual([row["takeover"] for row in Api(replica).post(f"/takeover/{verb}")], [state] * 2)
                self.assertEqual("paused" in self.etcd.get(KEY), verb == "pause")
                wait_until(lambda: f"{verb}_takeover" in muster("events", master.database), "it is an event")

    def restart_each(self, replicas, properties):
        for replica in replicas:
            self.assertEqual(replica.stop(), 0)
            replica.properties = properties
            replica.start()
            wait_until(lambda: self.try_change(replica), f"changes go on after the restart of {replica.name}")

    def test_a_grid_adopts_an_arbiter_drops_it_and_adopts_it_again(self):
        arbiter = arbiter_properties(self.etcd)
        master, *slaves = self.add_replicas(PATIENT | dict.fromkeys(arbiter), ("Master", "a", "b"))
        for replica in self.grid.replicas:
            replica.start()
        for _ in range(2):
            self.assertIn("has no arbiter", self.muster("replicas", "pause", status=1))
            self.restart_each([*slaves, master], arbiter)
            self.assertIs(self.settle()[0], master)
            self.assertIn("starts to use the arbiter", last_takeover(master))
            master.kill()
            self.settle()
            master, *slaves = self.start_all()
            self.command("pause")
            master.stop()
            self.etcd.delete(KEY)
            master.properties = {}
            master.start()
            self.restart_each(slaves, {})
            self.assertIsNone(self.etcd.get(KEY))
            self.assertEqual([one.health()["role"] for one in (master, *slaves)], ["master", "slave", "slave"])
            self.assertEqual(set(self.takeover_column(master).values()), {"manual"})

    def test_an_import_into_the_paused_master_reaches_all_and_ends_the_pause(self):
        self.found(PATIENT)
        self.command("pause")
        master, *_ = self.settle()
        file = self.grid.scratch / "export.json"
        muster("db", "export", master.database, file)
        late = wait_until(lambda: self.try_change(master), "a change follows the export")
        self.acknowledged.remove(late)
        master.stop()
        self.etcd.delete(KEY)
        muster("db", "import", "--replace", file, master.database)
        for replica in self.start_all():
            self.assertNotIn(late, changes_on(replica))
        self.assertNotIn("paused", self.etcd.get(KEY))


class SettingsTest(unittest.TestCase):
    def test_a_bad_setting_gets_one_sentence(self):
        arbiter, address = "Muster.Registry.Arbiter", f"127.0.0.1:{free_port()}"
        replica = self.enterContext(Grid()).add("a", **{arbiter: "etcd", f"{arbiter}.Endpoints": f"https://{address}"})
        file = replica.write_configuration(replica.configuration())
        for option, advice in (
                (f"{arbiter}=consul", "expected etcd or kubernetes"),
                (f"{arbiter}=", "or remove the endpoints"),
                (f"{arbiter}.Endpoints=", f"set {arbiter}.Endpoints"),
                (f"{arbiter}.Endpoints={address}", "http://"),
                (f"{arbiter}.CAs=absent.pem", "absent.pem"),
                (f"{arbiter}.User=ann", "password"),
                ("Muster.Registry.TakeoverTimeout=5", "500"),
                ("Ice.Default.Locator=", "Ice.Default.Locator is not set"),
                ("force", "replicas promote --force a")):
            with self.subTest(option):
                [sentence] = muster("registry", f"--Ice.Config={file}", f"--{option}", status=1).splitlines()
                self.assertIn(advice, sentence)


if __name__ == "__main__":
    unittest.main()
