"""Commands keep working, or end and say why, when the master hangs or has stepped down."""

import contextlib
import json
import os
import re
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.agents import AgentGrid
from support.bad_disk import hang_disk, with_bad_disk
from support.commands import muster, run
from support.forgetful_firewall import ForgetfulFirewall
from support.bootstrapped_grid import APPLICATION
from support.grid import MUSTER, wait_until
from support.ice_client import IceGrid
from support.node_test import NodeTest
from support.objects import wait_active_slaves
from support.program import Program
from support.services import Agent
from test_promotion import add

TIMEOUT = "--Muster.Command.Timeout=6s"
ADVICE = r"outcome is unknown.*`muster (events|app rollouts)`"

# Commands that any replica can answer, and what they print. `{x}` is the name of the way to the grid.
ANY_REPLICA = {"status": "no_master", "app list": "web", "servers list": "web-1", "replicas list": "slave",
               "services list": "web", "events": "", "logs web": "", "servers enable web-1": "web-1: "}
# Commands that need the master.
MASTER_ONLY = ("token create {x}", "app remove web", "backup save {folder}/{x}", "replicas forget gone")
# Commands that are still waiting when the master fails: what they say meanwhile, and what they say afterwards.
RUNNING = {"servers restart {x}-1 --delay 1h --allow-down": ("muster: ", ADVICE),
           "app update {folder}/{x}.xml --rolling --delay 1h --allow-down": ("muster: ", ADVICE)}


class HangingMasterTest(unittest.TestCase):
    """The master `a`, the slave `b` and the agent `n`."""

    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory)
        self.folder.chmod(0o755)  # As root, a node runs programs as nobody.
        self.master = self.grid.add_server("a")
        self.master.start(env=with_bad_disk(self.master))
        self.slave = self.grid.add_server("b", self.master).start()
        self.agent = self.grid.add_agent("n", "--run-programs", self.master).start()
        self.token = self.master.token
        self.ways = {"ice-both": self.login(self.master, self.slave), "ice-slave": self.login(self.slave),
                     "ice-master": self.login(self.master), "http-master": ("--agent", self.master.address),
                     "http-slave": ("--agent", self.slave.address), "http-agent": ("--agent", self.agent.address)}
        self.deploy("web")

    def login(self, *replicas):
        endpoints = ":".join(one.endpoint(one.client_port) for one in replicas)
        return "--locator", f"IceGrid/Locator:{endpoints}", "-p", self.token

    def deploy(self, name):
        """Leaves a file with an update of the application."""
        file = self.folder / f"{name}.xml"
        file.write_text(APPLICATION.format(name=name, node="n", pid=os.getpid()))
        self.master.muster("app", "add", file, "--wait")
        file.write_text(file.read_text().replace("</server>", "<env>A=1</env></server>"))

    def command(self, line, way, name=None):
        words = line.format(x=name or way, folder=self.folder).split()
        return "env", f"MUSTER_TOKEN={self.token}", MUSTER, *words, *self.ways[way], TIMEOUT

    def is_master_done_writing(self):
        """A second after a change, the master stores that the change is acknowledged."""
        stored = json.loads(muster("db", "stat", self.master.data / "registry", "--json"))
        return stored["acknowledged"] == stored["last_change"]

    def start_running_commands(self):
        running = {}
        for way in self.ways:
            for number, line in enumerate(RUNNING):
                self.deploy(f"{way}{number}")
                running[line, way] = self.enterContext(Program(*self.command(line, way, f"{way}{number}")))
        for (line, _), program in running.items():
            program.wait_line(RUNNING[line][0], in_errors=True)
        return running

    def check_commands(self, fail_master, dead_ends=()):
        """`dead_ends` are the ways on which a command learns of no other replica."""
        running = self.start_running_commands()
        watchers = [self.enterContext(Program(*self.command("status --watch", way)))
                    for way in self.ways if way not in dead_ends]
        for watcher in watchers:
            watcher.wait_line("REPLICA")
        fail_master()
        self.slave.wait_log("event=master_lost")

        cases = [(line, way) for line in (*ANY_REPLICA, *MASTER_ONLY) for way in self.ways]
        with ThreadPoolExecutor(16) as pool:
            results = pool.map(lambda case: run(*self.command(*case)), cases)
        for (line, way), result in zip(cases, results):
            with self.subTest(line, way=way):
                if line in ANY_REPLICA and way not in dead_ends:
                    self.assertEqual(result.returncode, 3 if line == "status" else 0, result.stderr)
                    self.assertIn(ANY_REPLICA[line], result.stdout)
                else:
                    self.assertEqual(result.returncode, 1, result.stdout)
                    self.assertRegex(result.stderr, "cannot be reached|has not responded|no master|not the master")
        for (line, way), program in running.items():
            with self.subTest(line, way=way):
                self.assertEqual(program.wait_end(), 1)
                self.assertRegex(program.errors[-1], RUNNING[line][1])
        for watcher in watchers:
            watcher.wait_line("no_master")

        # Follow the problem's advice. The old master still hangs afterwards, and must not capture a change.
        advice = re.search(r"`muster (replicas promote b)`", run(*self.command("status", "ice-both")).stdout)[1]
        self.assertIn("b: master", run(*self.command(advice, "ice-both")).stdout)
        for way in set(self.ways) - set(dead_ends):
            with self.subTest("after the promotion", way=way):
                wait_until(lambda way=way: "master" in run(*self.command("replicas list", way)).stdout, "it is known")
                result = run(*self.command("token create new-{x}", way))
                self.assertEqual(result.returncode, 0, result.stderr)

    def test_a_frozen_master_captures_no_command(self):
        self.check_commands(self.master.suspend, dead_ends=("ice-master", "http-master"))

    def test_a_master_whose_disk_hangs_captures_no_command(self):
        def hang_in_a_commit():
            self.enterContext(hang_disk(self.master))
            client = Agent(self.master.http_port, headers={"X-Consul-Token": self.token})
            self.addCleanup(client.send("PUT", "catalog/register", {"Node": "x", "Address": "192.0.2.1"}).close)
        self.check_commands(hang_in_a_commit)

    def test_a_change_that_hangs_in_its_commit_ends_with_an_unknown_outcome(self):
        ways = ("ice-both", "http-master", "http-slave", "http-agent")
        for way in ways:
            with self.subTest(way):
                wait_until(lambda way=way: run(*self.command("token create first-{x}", way)).returncode == 0,
                           "it works")
                wait_until(self.is_master_done_writing, "no other write can hang before the change")
                with hang_disk(self.master):
                    result = run(*self.command("token create {x}", way))
                self.assertEqual(result.returncode, 1)
                self.assertRegex(result.stderr, ADVICE)
                wait_until(lambda way=way: re.search(f"add_token.* subject={way}", self.master.muster("events")),
                           "the event log has the change")

    def test_commands_for_a_node_that_has_just_frozen_report_no_false_success(self):
        self.deploy("other")
        self.addCleanup(self.agent.resume)
        self.agent.suspend()
        with Program(*self.command("servers stop other-1", "http-master")) as stop:
            self.assertIn("may keep running there", run(*self.command("app remove web", "http-slave")).stderr)
            self.assertEqual(stop.wait_end(), 1)
            self.assertNotIn("muster events", stop.errors[-1])

    def test_a_rejected_password_names_its_option(self):
        for way in ("ice-both", "http-agent"):
            result = run(MUSTER, "token", "list", *self.ways[way][:2], "-p", "4061")
            self.assertEqual(result.returncode, 1)
            self.assertIn("--password", result.stderr)

    def test_a_rollout_that_outlasts_the_timeout_is_not_cut_short(self):
        programs = []
        for way in ("ice-both", "http-master", "http-agent"):
            self.deploy(way)
            command = self.command("app update {folder}/{x}.xml --rolling --delay 8s --allow-down", way)
            programs.append(self.enterContext(Program(*command)))
        for program in programs:
            self.assertEqual(program.wait_end(), 0, program.errors)
            self.assertEqual(len(program.errors), 1, program.errors)
            self.assertRegex(program.errors[0], "^muster: (rolling: . of 1 servers|waiting for the servers)")


class ChoiceOfReplicaTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.master, self.slave = self.grid.add("Master"), self.grid.add("slave1")

    def start_replicas(self):
        self.master.start()
        self.slave.start()
        wait_active_slaves(self.master, 1)

    def at(self, *replicas):
        return "--locator", self.grid.locator_of(*replicas)

    def test_commands_work_through_a_tunnel(self):
        self.master.start(**{"IceGrid.Registry.Client.PublishedEndpoints": "tcp -h 127.0.0.1 -p 1"})
        with ForgetfulFirewall(self.master.client_port) as tunnel:
            login = "--locator", f"TestGrid/Locator:tcp -h 127.0.0.1 -p {tunnel.port}"
            muster("token", "create", "ann", *login)
            self.assertIn("ann", muster("token", "list", *login))
            self.assertIn("master", muster("replicas", "list", "--replica", "Master", *login))
            self.assertEqual(muster("app", "list", *login), "")

    def step_down(self):
        """The slave is the master for a while, and then both replicas return with their old names."""
        self.start_replicas()
        self.master.kill()
        self.slave.stop()
        self.slave.replica_name = "Master"
        add(self.slave.start(), "new")
        self.slave.stop()
        self.master.start()
        self.slave.replica_name = "slave1"
        self.slave.start(wait=False)
        self.master.wait_phase("stepped_down")
        wait_until(lambda: self.slave.health()["status"] == "serving" and self.slave.accepts_clients(), "it serves")

    def test_a_master_that_has_stepped_down_does_not_block_the_promotion_of_the_newer_slave(self):
        self.step_down()
        for replicas in ((self.slave,), (self.master, self.slave)):
            self.assertIn("`muster replicas promote slave1`", muster("status", *self.at(*replicas), status=3))
        login = "--agent", f"127.0.0.1:{self.master.http_port}", "-u", "ann", "-p", "any"
        at_old_master = muster("status", *login, status=3)
        self.assertIn("on the machine of the replica with the newer data", at_old_master)
        self.assertNotIn("promote Master", at_old_master)
        self.assertIn("slave1: master", muster("replicas", "promote", "slave1", *self.at(self.master, self.slave)))

    def test_shutting_down_the_old_master_by_its_name_does_not_stop_the_new_one(self):
        self.master.properties["Ice.Default.Locator"] = self.grid.locator
        self.start_replicas()
        muster("replicas", "promote", "slave1", *self.at(self.master))
        self.master.wait_phase("active")
        admin = self.grid.admin(self.slave)
        for old_master_step in (contextlib.nullcontext, self.master.stop):
            old_master_step()
            with self.assertRaises(IceGrid.RegistryUnreachableException) as refusal:
                admin.shutdownRegistry("Master")
            self.assertRegex(refusal.exception.reason, "`registry shutdown slave1`.*SIGTERM")
            self.assertTrue(admin.pingRegistry("Master"))
        admin.shutdownRegistry("slave1")
        self.assertEqual(self.slave.wait_end(), 0)


if __name__ == "__main__":
    unittest.main()
