"""The system fails a read of a sound file. Nothing is set aside, forgotten or overwritten for that."""

import itertools
import os
import re
import unittest
from pathlib import Path

import test_agent
from support.damage import failing_reads, spoil
from support.grid import wait_until
from support.nodes import NodeGrid, is_alive
from support.objects import add, object_names

REASON = "Input/output error"


class DatabaseTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(NodeGrid())
        self.master = self.grid.add("Master").start()
        self.file = Path(self.master.database, "data.mdb")

    def fail_each_read_in_turn(self, objects):
        """Starts the master on the same bytes again and again. Each time a later read fails."""
        master, content, trace = self.master, self.file.read_bytes(), Path(self.grid.directory, "trace")
        for number in itertools.count(1):
            self.file.write_bytes(content)
            Path(master.log_file).write_bytes(b"")
            # Only a replica that may find another one sets its database aside.
            master.start(wait=False, prefix=failing_reads(self.file, number, "pread64", trace),
                         **{"Ice.Default.Locator": self.grid.locator_of(master)})
            wait_until(lambda: not master.is_running() or re.search("event=(serving|database_damaged)", master.log()),
                       "the start has ended")
            self.assertNotIn("database_damaged", master.log(), number)
            if master.is_running():
                self.assertEqual(object_names(master), objects)
                master.stop()
            else:
                self.assertEqual(master.wait_end(), 1)
                self.assertIn(REASON, master.log(), number)
            if "INJECTED" not in trace.read_text("utf-8"):
                self.assertGreater(number, 10)
                return

    def test_a_failed_read_does_not_set_a_sound_database_aside(self):
        add(self.master, "precious")
        self.master.stop()
        self.fail_each_read_in_turn({"precious"})
        self.assertEqual(list(self.file.parent.glob("damaged-*")), [])

    def test_a_failed_read_during_a_repair_does_not_set_the_database_aside(self):
        add(self.master, "passing")
        self.grid.icegridadmin("object remove passing")
        add(self.master, "lasting")
        self.master.stop()
        spoil(self.master.database, "passing")
        self.fail_each_read_in_turn({"lasting"})


class AgentTest(test_agent.AgentTest):
    def setUp(self):
        super().setUp()
        self.server = self.grid.add_server("a").start()
        self.agent = self.grid.add_agent("n", self.server, "--run-programs").start()
        self.state = self.agent.data / "node/muster"

    def assert_start_fails(self, name, **failure):
        self.agent.start(wait=False, prefix=failing_reads(self.state / name, **failure))
        wait_until(lambda: not self.agent.is_running() or self.agent.request("GET", "/health"), "the start has ended")
        self.assertFalse(self.agent.is_running(), name)
        self.assertEqual(self.agent.wait_end(), 1)
        self.assertIn(f"{name}': {REASON}", self.agent.log())

    def test_a_failed_read_does_not_cost_the_registrations(self):
        self.agent.consul.register("w")
        self.agent.stop()
        self.assert_start_fails("services/data.mdb", call="pread64")
        self.agent.start().wait_health({"n/w": "passing"})

    def test_a_failed_read_stops_no_program_and_the_node_keeps_its_grid(self):
        self.server.muster("run", "web", "--on", "n", "--check", "none", "--dir", "/", "--",
                           "tail", "-f", f"--pid={os.getpid()}", "/dev/null", token=self.server.token)
        wait_until(lambda: (self.state / "adoption/web-1").stat().st_size, "the program is recorded")
        program = int((self.state / "processes/web-1").read_text().split()[2])
        self.agent.kill()
        (self.state / "locator-port").write_text("1 2\n")
        for name in ("grid", "locator-port", "processes/web-1", "adoption/web-1", "starts/web-1"):
            self.assert_start_fails(name)
        self.agent.start().wait_log("event=server_adopted")
        self.assertTrue(is_alive(program))

    def test_a_failed_read_does_not_delete_the_snapshot(self):
        self.server.consul.register("w")
        self.agent.wait_health({"a/w": "passing"})
        self.agent.stop()
        self.server.kill()
        self.agent.start(wait=False, prefix=failing_reads(self.state / "services/knowledge")).wait_listening().stop()
        self.assertIn(REASON, self.agent.log())
        self.agent.start(wait=False).wait_health({"a/w": "passing"})

    def test_plans_that_were_not_read_do_not_keep_a_removed_program(self):
        plans = self.state / "plans"
        self.server.muster("app", "add", self.application("n"), token=self.server.token)
        wait_until(lambda: b"web-1" in plans.read_bytes(), "the plan is stored")
        self.agent.stop()
        self.server.muster("app", "remove", "app", token=self.server.token)
        self.agent.start(prefix=failing_reads(plans))
        wait_until(lambda: b"web-1" not in plans.read_bytes(), "the plan is gone")

    def test_a_failed_read_does_not_overwrite_the_roster(self):
        roster = self.server.data / "registry/agents"
        wait_until(lambda: b"\x01n" in roster.read_bytes(), "the agent is remembered")
        self.agent.kill()
        self.server.stop()
        before = roster.read_bytes()
        self.server.start(prefix=failing_reads(roster))
        self.grid.add_agent("m", self.server).start()
        self.server.stop()
        self.assertEqual(roster.read_bytes(), before)
        self.assertIn(REASON, self.server.log())


if __name__ == "__main__":
    unittest.main()
