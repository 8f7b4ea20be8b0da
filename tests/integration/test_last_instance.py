"""Drains, updates, restarts, rollbacks and restores leave each service an instance, also when they overlap."""

import os
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support.commands import run
from support.grid import MUSTER, wait_until
from support.run_test import PLAIN, RunTest, ask
from support.services import wait_equal

UPDATE = ("run", "web", "--keep", "--", "./web", "blue")


class LastInstanceTest(RunTest):
    """`web-1` runs on the slave `b`, and `web-2` on the plain agent `c`."""

    def setUp(self):
        super().setUp()
        self.agent = self.grid.add_server("a").start()
        token = self.muster("token", "create", "operator", "--right", "admin").split()[0]
        self.enterContext(mock.patch.dict(os.environ, MUSTER_TOKEN=token))
        self.slave = self.grid.add_server("b", self.agent, "--run-programs").start()
        self.plain = self.grid.add_agent("c", "--run-programs", self.agent).start()
        self.muster("run", "web", "--copies", 2, "--on", "b,c", "--check", "/health", "--delay", "0s", "--", "./web",
                    "red")

    def drain(self, name, *options, status=0):
        return self.muster("nodes", "drain", name, "--delay", "0s", *options, status=status)

    def arguments(self, copies):
        return [ask(port)["arguments"][0] for port in self.wait_ports(copies)]

    def test_no_command_stops_the_last_copy_while_the_other_machine_is_drained(self):
        self.muster("run", "web", "--keep", "--", "./web", "green")
        self.drain("b")
        pid = self.servers("pid")["web-2"]
        for words in (UPDATE, ("app", "rollback", "web"), ("servers", "restart", "web-2")):
            self.assertRegex(self.muster(*words, status=1), "'web-1' is on node 'b', which is drained.* --allow-down")
        self.assertIn("--force", self.drain("c", status=1))
        self.assertEqual(self.servers("pid")["web-2"], pid)
        self.muster("run", "web", "--start-first", *UPDATE[2:])
        self.assertEqual(self.arguments(1), ["blue"])
        self.muster("run", "web", "--copies", 0)
        self.wait_ports(0)

    def test_a_restore_does_not_stop_the_last_copy_while_the_other_is_disabled(self):
        self.muster("backup", "save", "saved")
        self.muster(*UPDATE)
        self.muster("servers", "disable", "web-1")
        self.assertIn("'web-1' is disabled", self.muster("backup", "restore", "saved", status=1))
        self.assertEqual(self.arguments(1), ["blue"])
        self.muster("backup", "restore", "saved", "--allow-down")
        self.assertEqual(self.arguments(1), ["red"])

    def test_a_restore_does_not_remove_the_last_copy(self):
        self.muster("run", "web", "--copies", 1, "--on", "b")
        self.muster("backup", "save", "saved")
        self.muster("run", "web", "--copies", 2, "--on", "b,c")
        self.muster("servers", "disable", "web-1")
        self.assertIn("'web-1' is disabled", self.muster("backup", "restore", "saved", "--force", status=1))
        self.assertEqual(self.arguments(1), ["red"])

    def test_an_update_does_not_loop_while_all_machines_are_in_maintenance(self):
        for machine in (self.slave, self.plain):
            machine.consul.put("maintenance?enable=true&token=" + self.agent.token)
        self.wait_ports(0)
        run(*self.command("run", "web", "--delay", "1s", *UPDATE[2:]))
        self.assertIn("complete", self.muster("app", "rollouts", "web"))

    def test_two_drains_at_different_replicas_do_not_stop_all_copies(self):
        def drain_at(replica, name):
            return run("env", f"MUSTER_ADDR={replica.address}", MUSTER, "nodes", "drain", name, "--delay", "0s")
        for _ in range(5):
            with ThreadPoolExecutor() as pool:
                results = list(pool.map(drain_at, (self.agent, self.slave), "bc"))
            self.assertEqual(sorted(one.returncode for one in results), [0, 1], results)
            self.assertIn("without an available instance", results[0].stderr + results[1].stderr)
            self.assertEqual(self.arguments(1), ["red"])
            for name in "bc":
                self.muster("nodes", "resume", name)
            self.wait_ports(2)

    def test_allow_down_does_not_move_the_last_copy_to_a_machine_that_cannot_run_it(self):
        def deploy(node, server, status):
            xml = self.server_xml(PLAIN).replace("web-1", server)
            (self.folder / "app.xml").write_text(
                f'<icegrid><application name="app"><node name="{node}">{xml}</node></application></icegrid>')
            return self.muster("app", "sync", "app.xml", "--rolling", "--allow-down", "--allow-data-loss",
                               status=status)
        self.muster("remove", "web")
        deploy("b", "first", status=0)
        pids = self.servers("pid")
        for make_unfit in (lambda: self.drain("c"), self.plain.kill):
            make_unfit()
            for server in ("first", "second"):
                self.assertIn("node 'c' cannot take over", deploy("c", server, status=1))
        self.assertEqual(self.servers("pid"), pids)

    def test_a_waiting_rollout_says_why_at_every_replica_and_goes_on_when_the_copy_is_back(self):
        words = ("run", "web", "--delay", "4s", *UPDATE[2:])
        update = self.enterContext(subprocess.Popen(self.command(*words), stdout=subprocess.DEVNULL,
                                                    stderr=subprocess.PIPE, text=True))
        self.addCleanup(update.kill)
        self.wait_ports(1)
        self.drain("b")
        self.assertIn("the rollout is waiting", update.stderr.readline())
        for replica in (self.agent, self.slave):
            wait_until(lambda: "`muster app undo web`" in replica.muster("status", "--json"), "the status says why")
        wait_equal(lambda: self.arguments(1), ["red"])
        retry = self.enterContext(subprocess.Popen(self.command(*words), stdout=subprocess.DEVNULL,
                                                   stderr=subprocess.PIPE, text=True))
        self.addCleanup(retry.kill)
        self.assertIn("following that rollout", retry.stderr.readline())
        self.assertIn("the rollout is waiting", retry.stderr.readline())
        self.muster("nodes", "resume", "b")
        self.assertEqual((update.wait(), retry.wait()), (0, 0))
        self.assertEqual(self.arguments(2), ["blue"] * 2)

    def test_a_drain_does_not_rely_on_a_copy_whose_new_version_is_still_being_observed(self):
        words = ("run", "web", "--stable", "60s", *UPDATE[2:])
        update = self.enterContext(subprocess.Popen(self.command(*words), stdout=subprocess.DEVNULL,
                                                    stderr=subprocess.DEVNULL))
        self.addCleanup(update.kill)
        self.wait_ports(1)
        wait_equal(lambda: sorted(self.arguments(2)), ["blue", "red"])
        self.assertIn("'web-1' is being restarted", self.drain("c", status=1))

    def test_a_slave_without_a_master_protects_the_last_copy(self):
        self.wait_ports(2, self.slave)
        self.agent.kill()
        self.agent = self.slave
        wait_until(lambda: any(kind.startswith("no_master") for kind in self.problems()), "the slave has no master")
        self.drain("c")
        self.assertIn("--force", self.drain("b", status=1))
        self.assertIn("--allow-down", self.muster("servers", "restart", "web-1", status=1))
        self.muster("servers", "restart", "web-1", "--allow-down")


if __name__ == "__main__":
    unittest.main()
