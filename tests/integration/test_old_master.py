"""A grid after a promotion: the old master returns, or the new one lacks a deployment."""

import json
import os
import re
import signal
import unittest

import Ice
from support.commands import muster, run
from support.descriptors import adapter, application, group, member, server, well_known
from support.bootstrapped_grid import APPLICATION, BootstrappedGridTest
from support.grid import MUSTER, wait_until
from support.ice_client import IceGrid, communicator
from support.node_test import NodeTest
from support.objects import wait_active_slaves
from test_promotion import add, object_names


class ReplacedTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.grid.properties["IceGrid.Registry.Internal.Endpoints"] = "tcp -h 127.0.0.1"
        self.start_grid(has_slave=True)
        wait_active_slaves(self.master, 1)

    def login(self, replica):
        return "--locator", self.grid.locator_of(replica), "-u", "test", "-p", "any"

    def problems(self, replica):
        status = json.loads(run(MUSTER, "status", "--json", *self.login(replica)).stdout)
        return {one["kind"]: one["message"] for one in status["problems"]}

    def promote(self, *options):
        wait_until(lambda: muster("replicas", "promote", "slave1", *options, *self.login(self.slave)), "it is promoted")

    def restart_slave_as_master(self):
        self.slave.replica_name = "Master"
        self.slave.start(**{"Ice.Default.Locator": self.grid.locator})


class ReturnTest(ReplacedTest):
    def set_a_change_aside(self, change=None):
        """The old master boots first. Returns the file that the problem names."""
        self.master.kill()
        self.promote("--force")
        self.slave.stop()
        self.master.start()
        add(self.master, "own")
        if change:
            change(self.grid.admin(self.master))
        self.slave.start(wait=False)
        self.master.wait_phase("active")
        wait_until(lambda: "changes_set_aside" in self.problems(self.slave), "the successor has the problem")
        return re.search(r"db diverged (\S+)`", self.problems(self.slave)["changes_set_aside"])[1]

    def test_an_old_master_that_boots_first_follows_and_its_changes_are_a_problem_until_they_are_applied(self):
        tail = self.set_a_change_aside()
        muster("db", "diverged", tail, "--apply", f"--Ice.Default.Locator={self.grid.locator}")
        wait_until(lambda: "changes_set_aside" not in self.problems(self.slave), "the problem has ended")
        self.assertEqual(object_names(self.slave), ["own"])

    def test_a_saved_descriptor_does_not_erase_a_newer_server_and_no_change_is_applied_twice(self):
        self.deploy(server("s"))
        tail = self.set_a_change_aside(lambda old: old.syncApplication(application(node1=[server("s", {"V": "2"})])))
        admin = self.grid.admin(self.slave)
        admin.syncApplication(application(node1=[server("s"), server("store")]))
        apply = ("db", "diverged", tail, "--apply", f"--Ice.Default.Locator={self.grid.locator}")
        refused = run(MUSTER, *apply)
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stdout, "(?s)would remove 'store' with its data.*1 of 2 changes applied")
        self.assertEqual(admin.getAllServerIds(), ["s", "store"])
        admin.removeObject(Ice.Identity("own"))
        self.assertIn("was applied before", muster(*apply, "--force"))
        self.assertEqual((admin.getAllServerIds(), object_names(self.slave)), (["s"], []))
        wait_until(lambda: "changes_set_aside" not in self.problems(self.slave), "the problem has ended")

    def test_an_old_master_that_copies_its_successors_data_does_not_hide_its_own_changes(self):
        self.slave.stop()
        add(self.master, "own")
        self.master.kill()
        self.restart_slave_as_master()
        add(self.slave, "new")
        self.slave.stop()
        self.slave.replica_name = "slave1"
        self.slave.start(wait=False).wait_accepting()
        self.master.start("--initdb-from-replica", "slave1", **{"Ice.Default.Locator": self.grid.locator})
        self.assertEqual(object_names(self.master), ["new"])
        wait_until(lambda: "changes_set_aside" in self.problems(self.master), "a problem names the saved change")

    def test_the_problem_outlasts_a_restart_and_ends_when_the_changes_are_discarded(self):
        tail = self.set_a_change_aside()
        self.master.stop()
        self.master.start(wait=False).wait_phase("active")
        wait_until(lambda: "changes_set_aside" in self.problems(self.slave), "the problem is back")
        muster("db", "diverged", tail, "--discard")
        wait_until(lambda: "changes_set_aside" not in self.problems(self.slave), "the problem has ended")
        self.assertTrue(os.path.exists(tail))
        self.assertIn("no pending changes to discard", muster("db", "diverged", tail, "--discard", status=1))

    def test_two_masters_that_start_together_lose_no_change(self):
        self.master.kill()
        self.promote("--force")
        self.slave.stop()
        for replica in (self.master, self.slave):
            replica.start(wait=False)
        for replica in (self.master, self.slave):
            replica.wait_accepting()
        wait_until(lambda: add(self.master, "new") is None, "the grid takes a change")
        self.master.wait_phase("active")
        self.assertEqual(object_names(self.slave), ["new"])

    def test_a_deposed_master_with_its_successors_name_does_not_deny_new_objects(self):
        add(self.master, "old")
        self.master.suspend()
        self.slave.stop()
        self.restart_slave_as_master()
        add(self.slave, "new")
        self.master.resume()
        self.master.wait_phase("stepped_down")
        locator = self.enterContext(communicator(self.grid.locator_of(self.master))).getDefaultLocator()
        query = IceGrid.LocatorPrx.uncheckedCast(locator).getLocalQuery()
        self.assertIsNotNone(locator.findObjectById(Ice.Identity("new")))
        self.assertEqual(len(query.findAllObjectsByType("::Test::Object")), 2)
        self.assertRaises(Ice.ObjectNotFoundException, locator.findObjectById, Ice.Identity("nowhere"))
        wait_until(lambda: f"-p {self.master.client_port}" in self.problems(self.master)["data_differs"],
                   "the command finds the successor, whose problem names the old master")
        run("icegridadmin", f"--Ice.Default.Locator={self.grid.locator_of(self.master)}", "-u", "test", "-p", "any",
            "-e", "object add 'more:tcp -p 1' ::Test::Object").check_returncode()
        self.assertEqual(object_names(self.slave), ["more", "new", "old"])

        self.slave.kill()
        self.assertIsNotNone(locator.findObjectById(Ice.Identity("old")))
        for finder in (locator, query):
            self.assertRaises(Ice.UnknownException, finder.findObjectById, Ice.Identity("new"))

    def test_a_master_that_hears_of_its_successor_from_a_node_has_a_problem_and_stops_no_program(self):
        # A term without a change leaves no trace, so the node would take its master for a newly promoted one.
        add(self.master, "old")
        self.master.kill()
        self.slave.stop()
        self.restart_slave_as_master()
        self.node.wait_up(self.slave)
        self.grid.admin(self.slave).addApplication(application(node1=[server("s")]))
        self.assertEqual(self.ask("s.Hello", self.slave), "s")
        self.slave.kill()
        self.master.start()
        wait_until(lambda: "later term 2" in self.problems(self.master)["replica_in_trouble"], "it has a problem")
        self.assertEqual(self.master.health()["phase"], "serving")
        self.assertRaises(Ice.UnknownException, self.locator(self.master).findAdapterById, "unknown")
        wait_until(lambda: self.ask("s.Hello", self.master) == "s", "the node has told it of the newer server")
        self.restart_slave_as_master()
        self.master.wait_phase("stepped_down")
        self.assertEqual(self.ask("s.Hello", self.master), "s")
        self.assertEqual(self.grid.journal("s").count("started"), 1)


class ReturningAgentTest(BootstrappedGridTest):
    def test_an_old_master_that_returns_alone_makes_no_running_service_vanish(self):
        old = self.first_server
        old.kill()
        self.slave.muster("replicas", "promote", "b", token=self.token)
        (self.folder / "app.xml").write_text(APPLICATION.format(name="new", node="n", pid=os.getpid()))
        self.slave.muster("app", "add", self.folder / "app.xml", "--wait", token=self.token)
        self.slave.kill()
        old.start(wait=False).wait_health({"n/new-1": "passing"}, "new")
        for machine in (old, self.agent):
            wait_until(lambda: "SERVFAIL" in machine.dig("unknown.service.consul"), "it denies nothing")
            self.assertIn("X-Muster-Stale", machine.request("GET", "/v1/health/service/unknown")[1])
        self.slave.start(wait=False)
        self.wait_roles(old, a="slave", b="master")
        self.wait_problems(old)
        wait_until(lambda: "NXDOMAIN" in old.dig("unknown.service.consul"), "it is sure again")

    def test_an_old_master_that_has_become_a_slave_is_not_advised_to_use_force(self):
        third = self.add("c", "--server", self.first_server).start()
        self.first_server.suspend()  # The first attempt of the command goes to this master.
        self.slave.muster("replicas", "promote", "b", token=self.token)
        self.first_server.kill()
        (self.folder / "app.xml").write_text(APPLICATION.format(name="new", node="n", pid=os.getpid()))
        self.slave.muster("app", "add", self.folder / "app.xml", "--wait", token=self.token)
        third.wait_health({"n/new-1": "passing"}, "new")
        self.slave.kill()
        third.kill()
        self.first_server.start(wait=False).wait_log("event=problem_found kind=other_grid")
        third.start(wait=False)
        self.wait_problems(self.first_server, "no_master")


class MissedDeploymentTest(ReplacedTest):
    def test_a_restarted_node_runs_no_old_version_from_a_stale_slave(self):
        self.deploy(server("s", {"Version": "1"}), server("same"))
        self.slave.stop()
        self.sync(server("s", {"Version": "2"}), server("same"))
        self.node.stop()
        self.master.stop()
        self.slave.start(wait=False).wait_accepting()
        self.node.start().wait_log("event=server_awaits_replica server=s ")
        self.assertEqual(self.ask("same.Hello", self.slave), "same")
        self.assertRaises(Ice.NoEndpointException, self.ask, "s.Hello", self.slave)
        self.master.start()
        wait_until(lambda: self.ask("s.Hello", self.master, property_name="Version") == "2", "the new version runs")
        self.assertEqual(self.grid.journal("s").count("started"), 1)

    def keep_a_server(self):
        """Returns the id of its process."""
        self.slave.stop()
        adapters = [adapter(replicaGroupId="group", objects=[well_known("hello")])]
        self.deploy(server("kept", adapters=adapters, activation="always"), groups=[group()])
        self.wait_registered("kept")
        pid = self.admin.getServerPid("kept")
        self.master.kill()
        self.restart_slave_as_master()
        wait_until(lambda: self.ask("kept.Hello", self.slave) == "kept", "clients find the kept server")
        return pid

    def test_clients_find_a_kept_server_by_all_its_names_also_after_it_has_crashed(self):
        os.kill(self.keep_a_server(), signal.SIGKILL)
        self.wait_event("kept", "started", 2)
        wait_until(lambda: self.ask("group", self.slave) == "kept", "the new process is found")
        self.grid.client(self.slave).stringToProxy("hello").ice_ping()
        self.assertEqual(self.grid.admin(self.slave).getAllServerIds(), [])

    def test_a_kept_server_neither_joins_nor_displaces_the_names_of_another_application(self):
        self.keep_a_server()
        other_group = group(IceGrid.RandomLoadBalancingPolicy("0"), objects=[well_known("hello")])
        self.grid.admin(self.slave).addApplication(application("other", [other_group], node1=[member("other")]))
        locator = self.locator(self.slave)
        self.assertEqual(locator.findAdapterById("group"), locator.findAdapterById("other.Hello"))
        self.assertEqual(locator.findObjectById(Ice.Identity("hello")).ice_getAdapterId(), "group")
        self.assertEqual(self.ask("kept.Hello", self.slave), "kept")


if __name__ == "__main__":
    unittest.main()
