"""What releases 0.1.0 to 0.6.0 stored opens whole. Their README.md in tests/released says what the files hold."""

import contextlib
import json
import os
import shutil
import time
import unittest
from pathlib import Path
from unittest import mock

import Ice
from support import objects
from support.api import Api
from support.commands import muster
from support.descriptors import XML, application, server
from support.grid import wait_until
from support.ice_client import IceGrid
from support.move import LOCATOR_PROPERTY, MovingGrid
from support.node_test import State
from support.operator_test import OperatorTest
from support.ports import free_port
from support.privileges import needs_namespaces
from support.run_test import PLAIN_WEB, ask
from support.services import Agent, ttl, wait_equal
from support.stored import RELEASES, make_original, restore, restore_directory, restore_folder

DESCRIBE = ("object describe one", "object describe three", "object describe shop", "adapter endpoints dynamic",
            "application describe Shop", "application describe app", "server describe a")


def with_new_fields(entries):
    """The entries of health/service that a release has given, as this version writes them."""
    return [entry | {"Node": entry["Node"] | {"CreateIndex": 0, "ModifyIndex": 0}} for entry in entries]


class EachRelease:
    """The tests of the files that every release has."""

    release = ""

    def setUp(self):
        super().setUp()
        self.stored = RELEASES / self.release
        self.master = restore(self.grid, self.release, "Master")

    def text(self, name):
        return (self.stored / name).read_text("utf-8")

    def check_export(self, replica):
        file = self.grid.scratch / "export.json"
        muster("db", "export", replica.database, file)
        self.assertEqual(json.loads(file.read_text("utf-8")), json.loads(self.text("export.json")))

    def test_the_master_shows_what_it_showed_then_and_accepts_changes(self):
        muster("db", "check", self.master.database)
        self.check_export(self.master)
        self.master.start()
        self.assertEqual(self.grid.icegridadmin(*DESCRIBE), self.text("described.txt"))
        self.assertRaises(IceGrid.ObjectNotRegisteredException, self.admin.getObjectInfo, Ice.Identity("two"))
        objects.add(self.master, "four")
        self.assertEqual(objects.object_names(self.master), {"four"})

    def test_the_slave_applies_the_changes_that_the_master_has_logged_and_replaces_it(self):
        self.master.start()
        slave = restore(self.grid, self.release, "slave1").start()
        objects.wait_active_slaves(self.master, 1)
        self.assertNotIn("snapshot", slave.log())
        self.muster("replicas", "promote", "slave1")
        slave.wait_phase("serving")
        self.assertEqual(self.grid.icegridadmin(*DESCRIBE), self.text("described.txt"))

    def test_the_export_is_imported_whole(self):
        self.master.database += "-imported"
        muster("db", "import", self.stored / "export.json", self.master.database)
        self.check_export(self.master)
        self.master.start()
        self.assertEqual(self.grid.icegridadmin(*DESCRIBE), self.text("described.txt"))

    def test_the_event_log_reads_as_it_did_then_and_is_continued(self):
        shutil.copyfile(self.stored / "events-1.log", Path(self.master.database, "events-1.log"))
        self.assertEqual(muster("events", self.master.database), self.text("events.txt"))
        objects.add(self.master.start(), "four")
        wait_until(lambda: "event=add_object subject=four" in muster("events", self.master.database), "it is recorded")
        self.assertTrue(muster("events", self.master.database).startswith(self.text("events.txt")))

    def test_the_master_keeps_the_instance_name_of_its_default_locator(self):
        """Without IceGrid.InstanceName, the master must take the name "TestGrid" from Ice.Default.Locator, which is
        "TestGrid/Locator:...". `objects.add` connects to that locator, so it fails if the master has another name."""
        self.master.start(**{"IceGrid.InstanceName": None, "Ice.Default.Locator": self.grid.locator,
                             "IceGrid.Registry.AdminPermissionsVerifier": "IceGrid/NullPermissionsVerifier"})
        objects.add(self.master, "hello")

    def start_node_without_a_master(self):
        self.slave = restore(self.grid, self.release, "slave1").start(wait=False)
        wait_until(self.slave.accepts_clients, "the slave serves its copy")
        self.node = restore_directory(self.grid.add_node("node1"), self.release).start()

    def check_servers(self):
        self.assertEqual(self.ask("a.Hello", self.slave, property_name="Colour"), "red")
        self.assertFalse(self.admin.isServerEnabled("off"))
        self.assertEqual((self.node.server_directory("a") / "data/precious").read_text(), "kept\n")


class Release010Test(EachRelease, OperatorTest):
    release = "0.1.0"

    def test_a_node_opens_its_directory_without_a_master(self):
        self.start_node_without_a_master()
        self.check_servers()

    def test_the_stored_version_of_an_absent_slave_blocks_neither_a_change_nor_its_return(self):
        self.master.start()
        self.grid.add_node("node1").start()
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        self.wait_state("a", State.Inactive)
        self.muster("services", "register", "web", "--port", "80")
        self.muster("app", "sync", file, "loud", "--rolling", "--allow-data-loss")
        self.assertEqual(self.ask("a.Hello", property_name="Volume"), "11")
        restore(self.grid, self.release, "slave1").start()
        objects.wait_active_slaves(self.master, 1)
        self.assertIn("web", self.muster("services", "list", "--replica", "slave1"))


class Release020Test(EachRelease, OperatorTest):
    release = "0.2.0"

    def test_a_node_opens_its_directory_without_a_master_and_is_still_drained(self):
        self.start_node_without_a_master()
        self.assertFalse(self.admin.isServerEnabled("a"))
        Api(self.slave).post("/nodes/node1/resume")
        self.check_servers()

    def start_with_tokens(self):
        """Returns the token of each right."""
        self.master.start(**{"Muster.Registry.Http.Tokens": self.stored / "tokens.txt"})
        return dict(line.split() for line in self.text("secrets.txt").splitlines())

    def test_each_token_has_its_right_and_no_more(self):
        for right, token in self.start_with_tokens().items():
            api, agent = Api(self.master, f"Bearer {token}"), Agent(self.master.http_port)
            agent.headers = api.headers
            api.get("/status")
            agent.register(f"by-{right}", status=403 if right == "read" else 200)
            api.post("/applications/sync", '<icegrid><application name="empty"/></icegrid>',
                     status=200 if right == "admin" else 403)
        Api(self.master, f"Bearer {token[:-1]}").get("/status", status=401)

    def test_the_services_are_listed_as_they_were_and_their_checks_go_on(self):
        agent = Agent(self.master.http_port, headers={"X-Consul-Token": self.start_with_tokens()["register"]})
        for name, entries in json.loads(self.text("services.json")).items():
            self.assertEqual(agent.get(f"health/service/{name}"), with_new_fields(entries))
        self.assertEqual([check["CheckID"] for check in agent.get("health/checks/db")], ["db-http", "db-tcp"])
        agent.put("check/fail/service:web-1")
        agent.put("check/pass/service:web-2")
        agent.put("service/maintenance/web-3?enable=false")
        agent.register("web-4", Check=ttl())
        agent.wait_health({"web-1": "critical", "web-2": "passing", "web-3": "passing", "web-4": "passing"})

    def start_with_the_interrupted_rollout(self):
        self.master.start()
        self.grid.open_gate("r2")
        self.grid.add_node("node2").start()
        wait_until(lambda: "2 of 3" in self.problems()["rollout_interrupted rolled"], "the rollout is a problem")
        for name in ("r1", "r2", "r3"):
            self.wait_state(name, State.Active)
        self.assertEqual(self.versions(), ["2", "2", "1"])

    def versions(self):
        return [self.ask(f"r{number}.Hello", property_name="Version") for number in (1, 2, 3)]

    def test_the_rollout_is_resumed(self):
        self.start_with_the_interrupted_rollout()
        self.muster("app", "resume", "rolled")
        self.assertEqual(self.versions(), ["2"] * 3)
        self.assertNotIn("rollout_interrupted rolled", self.problems())

    def test_the_rollout_is_undone(self):
        self.start_with_the_interrupted_rollout()
        self.muster("app", "undo", "rolled")
        self.assertEqual(self.versions(), ["1"] * 3)
        self.assertNotIn("rollout_interrupted rolled", self.problems())


class Release030Test(EachRelease, OperatorTest):
    release = "0.3.0"
    further_run_options = ()

    def setUp(self):
        super().setUp()
        os.chmod(shutil.copy(PLAIN_WEB, self.grid.scratch / "web"), 0o755)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.grid.scratch}:{os.environ['PATH']}"))
        self.tokens = dict(line.split() for line in self.text("secrets.txt").splitlines())

    def client_of(self, replica, token="register"):
        return Agent(replica.http_port, headers={"X-Consul-Token": self.tokens[token]})

    def start_both(self):
        """The slave gets the later tokens and services from the master's log."""
        self.master.start()
        slave = restore(self.grid, self.release, "slave1").start()
        objects.wait_active_slaves(self.master, 1)
        self.assertNotIn("snapshot", slave.log())
        return self.master, slave

    def test_a_node_opens_its_directory_without_a_master(self):
        self.start_node_without_a_master()
        self.check_servers()

    def test_each_token_has_its_right_and_no_more_and_the_removed_one_has_none(self):
        for replica in self.start_both():
            for right in ("read", "register", "admin"):
                api = Api(replica, f"Bearer {self.tokens[right]}")
                api.get("/status")
                self.client_of(replica, right).register(f"by-{right}", status=403 if right == "read" else 200)
                api.get("/tokens", status=200 if right == "admin" else 403)
            Api(replica, f"Bearer {self.tokens['removed']}").get("/status", status=401)

    def test_the_services_and_the_external_host_are_listed_as_they_were_and_take_changes(self):
        for replica in self.start_both():
            for name, entries in json.loads(self.text("services.json")).items():
                self.assertEqual(self.client_of(replica).get(f"health/service/{name}"), with_new_fields(entries))
        agent = self.client_of(self.master)
        agent.put("check/fail/service:web-1")
        agent.put("check/pass/service:web-2")
        agent.put("service/maintenance/web-3?enable=false")
        agent.call("PUT", "catalog/deregister", {"Node": "ext", "CheckID": "lag"})
        agent.wait_health({"web-1": "critical", "web-2": "passing", "web-3": "passing"})
        agent.wait_health({"db-1": "passing"}, "db")

    def test_the_program_of_muster_run_starts_again_and_the_same_command_changes_nothing(self):
        agent = self.client_of(self.master.start())
        restore_directory(self.grid.add_node("node1"), self.release).start()
        wait_equal(lambda: agent.health("site"), {"site-1": "passing"})
        [entry] = agent.get("health/service/site?tag=blue")
        copy = ask(port := entry["Service"]["Port"])
        self.assertEqual((copy["arguments"], copy["environment"]["COLOUR"]), ([f"port={port}"], "red"))
        command = ("run", "site", "--locator", self.grid.locator, "--dir", "/", "--check", "/health", "--tag", "blue",
                   "--env", "COLOUR=red", *self.further_run_options, "--", "web", "port={port}")
        if "--start-first" in command:  # These releases have not stored the update strategy.
            self.assertIn("site changes:\n  ~ update order: stop-first -> start-first\nsite: 1 of 1", muster(*command))
        self.assertIn("Nothing has changed", muster(*command))
        self.assertEqual(ask(port)["pid"], copy["pid"])


class Release040Test(Release030Test):
    release = "0.4.0"
    further_run_options = ("--restart-failing", "--start-first", "--stop-signal", "INT", "--stop-timeout", "7s")

    def test_the_program_without_copies_is_not_changed_by_the_same_command(self):
        self.master.start()
        before = self.admin.getApplicationInfo("parked").descriptor
        muster("run", "parked", "--locator", self.grid.locator, "--dir", "/", "--port", "10090", "--copies", "0",
               "--", "web")
        self.assertEqual(str(self.admin.getApplicationInfo("parked").descriptor), str(before))

    def test_a_node_does_not_deploy_its_unchanged_file_over_a_later_change(self):
        self.master.start()
        node = restore_directory(self.grid.add_node("node1"), self.release)
        node.start("--deploy", str(self.stored / "flags.xml"), IceGridAdmin__Username="test",
                   IceGridAdmin__Password="any")
        node.wait_log("not deployed again")
        self.assertEqual(self.admin.getApplicationInfo("flags").descriptor.variables, {"colour": "blue"})

    @needs_namespaces
    def test_a_node_does_not_follow_an_empty_master_at_the_address_of_its_own(self):
        self.master.client_port = 10002  # the node's stored grid has this port
        self.master.database += "-empty"
        self.master.start()
        node = restore_directory(self.grid.add_node("node1"), self.release).start(wait=False)
        node.wait_log("event=other_grid")
        self.assertEqual(self.admin.getAllNodeNames(), [])

    def test_a_server_that_was_disabled_at_the_import_from_icegrid_stays_so(self):
        self.master.database += "-imported"
        restore_folder(Path(self.master.database), self.release, "imported")
        make_original(self.master.database, self.release)
        self.master.start()
        self.grid.add_node("node1").start()
        wait_equal(lambda: [self.admin.isServerEnabled(name) for name in ("a", "off")], [True, False])
        self.assertEqual(objects.object_names(self.master), {"one"})

    def test_the_diverged_change_of_a_former_master_is_shown_and_applied(self):
        restore_folder(self.grid.scratch, self.release, "diverged")
        [tail] = self.grid.scratch.glob("diverged-*.tail")
        with contextlib.chdir(tail.parent):
            self.assertEqual(muster("db", "diverged", tail.name), self.text("diverged.txt"))
        self.master.start()
        muster("db", "diverged", tail, "--apply", f"--Ice.Default.Locator={self.grid.locator}")
        self.assertEqual(objects.object_names(self.master), {"lost"})


class Release050Test(Release040Test):
    release = "0.5.0"

    def test_both_replicas_list_the_versions_as_they_were(self):
        for replica in self.start_both():
            for name, versions in json.loads(self.text("versions.json")).items():
                self.assertEqual(Api(replica).get(f"/applications/{name}/versions"),
                                 [version | {"rollback_to": None} for version in versions])

    def test_a_rollback_brings_back_each_earlier_version(self):
        self.master.start()
        for name, version, colour in (("kept", "1", "red"), ("kept", "2", "green"), ("logged", "1", "red")):
            self.muster("app", "rollback", name, version)
            self.assertEqual(self.admin.getApplicationInfo(name).descriptor.variables, {"colour": colour})

    def test_the_rollout_is_resumed_with_its_stable_time_and_makes_a_version(self):
        self.master.start()
        self.grid.open_gate("r1")
        self.grid.add_node("node2").start()
        for name in ("r1", "r2"):
            self.wait_state(name, State.Active)
        self.assertEqual(self.ask("r2.Hello", property_name="Version"), "1")
        began_at = time.monotonic()
        self.muster("app", "resume", "rolled")
        self.assertGreaterEqual(time.monotonic() - began_at, 2)
        self.assertEqual(self.ask("r2.Hello", property_name="Version"), "2")
        self.assertEqual(len(Api(self.master).get("/applications/rolled/versions")), 2)

    def test_the_imported_master_takes_no_client_before_it_has_reached_icegrid(self):
        self.master.database += "-imported"
        restore_folder(Path(self.master.database), self.release, "imported")
        self.master.start(wait=False, **{LOCATOR_PROPERTY: f"TestGrid/Locator:tcp -h 127.0.0.1 -p {free_port()}"})
        self.master.wait_log("takes no clients until")
        self.assertFalse(self.master.accepts_clients())

    def test_the_master_disables_the_stock_server_whose_node_has_forgotten_that(self):
        grid = self.enterContext(MovingGrid())
        grid.start_icegrid(application(node1=[server("off")]))
        grid.import_data()
        restore_folder(Path(grid.master.database), self.release, "repairs")
        grid.give_stock_master_another_port()
        grid.start_master()
        wait_equal(lambda: grid.admin(grid.stock_master).isServerEnabled("off"), False)


class Release060Test(EachRelease, OperatorTest):
    release = "0.6.0"

    def rollouts(self, replica, name):
        return [one for one in Api(replica).get("/rollouts") if one["application"] == name]

    def test_both_replicas_list_the_ended_rollouts_as_they_were(self):
        self.master.start()
        restore(self.grid, self.release, "slave1").start()
        stored = json.loads(self.text("rollouts.json"))
        for replica in self.grid.replicas:
            # A later version may add fields.
            self.assertEqual([{field: one[field] for field in stored[0]} for one in self.rollouts(replica, "ended")],
                             stored)

    def wait_rollout(self, name, kind, state):
        wait_equal(lambda: [(one["kind"], one["state"]) for one in self.rollouts(self.master, name)], [(kind, state)])

    def start_with_the_rollouts(self):
        """The servers `r2` and `s1` wait at their gates. A restarted master resumes rollouts once it has a slave."""
        self.master.start()
        restore(self.grid, self.release, "slave1").start()
        self.grid.add_node("node2").start()

    def versions(self):
        return [self.ask(f"r{number}.Hello", property_name="Version") for number in (1, 2, 3)]

    def test_the_update_and_the_restart_go_on_by_themselves(self):
        self.start_with_the_rollouts()
        for name, version in (("r1", "2"), ("r3", "1")):
            self.assertEqual(self.ask(f"{name}.Hello", property_name="Version"), version)
        self.wait_state("s2", State.Active)
        for name in ("r2", "s1"):
            self.grid.open_gate(name)
        self.wait_rollout("rolled", "update", "complete")
        self.wait_rollout("restarted", "restart", "complete")
        self.assertEqual(self.versions(), ["2"] * 3)
        self.assertEqual([self.grid.journal(name).count("started") for name in ("r1", "r3", "s2")], [1, 2, 2])
        self.assertEqual(len(Api(self.master).get("/applications/rolled/versions")), 2)

    def test_the_update_is_undone(self):
        self.start_with_the_rollouts()
        self.grid.open_gate("r2")
        self.wait_rollout("rolled", "update", "complete")
        self.muster("app", "undo", "rolled")
        self.assertEqual(self.versions(), ["1"] * 3)

    @needs_namespaces
    def test_a_node_starts_only_the_servers_whose_last_version_the_stale_slave_has(self):
        self.master.client_port = 10002  # the node's stored grid has this port
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.grid.programs}:{os.environ['PATH']}"))
        self.start_node_without_a_master()
        self.check_servers()
        self.assertEqual(self.ask("reverted.Hello", self.slave, property_name="Version"), "1")
        self.node.wait_log("event=server_awaits_replica server=changed ")
        self.assertRaises(Ice.NoEndpointException, self.ask, "changed.Hello", self.slave)
        self.master.start()
        wait_equal(lambda: self.ask("changed.Hello", self.master, property_name="Version"), "2")

    def test_the_changes_that_were_set_aside_are_a_problem_and_the_applied_one_is_not_repeated(self):
        restore_folder(Path(self.master.database), self.release, "diverged")
        [tail] = Path(self.master.database).glob("diverged-*.tail")
        self.master.start()
        wait_until(lambda: "changes_set_aside Master" in self.problems(), "the changes are a problem")
        muster("db", "diverged", tail, "--apply", f"--Ice.Default.Locator={self.grid.locator}")
        self.assertEqual(objects.object_names(self.master), {"lost"})
        wait_until(lambda: "changes_set_aside Master" not in self.problems(), "the problem has ended")


if __name__ == "__main__":
    unittest.main()
