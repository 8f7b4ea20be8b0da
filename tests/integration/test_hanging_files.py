"""The files of a program hang. Its callers get an answer in time, and the node keeps working."""

import contextlib
import json
import shutil
import signal
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.bad_disk import hang_disk, hang_exec, hang_mount, hang_user_database, with_bad_disk
from support.descriptors import server
from support.grid import wait_until
from support.node_test import IMMEDIATE_S, NodeTest, State
from support.nodes import is_alive
from support.run_test import RunTest

# A server that works must start within this timeout, too.
TIMEOUT_S = IMMEDIATE_S


class HangingStartTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.node = self.grid.add_node("node1")
        self.node.start(env=with_bad_disk(self.node))
        self.mount = Path(self.grid.directory, "bad-mount")
        self.mount.mkdir()
        self.mount.chmod(0o777)

    def on_mount(self, name, timeout_s=TIMEOUT_S):
        return server(name, {"Ice.StdErr": f"{self.mount}/{name}.err"}, activationTimeout=str(timeout_s))

    def test_a_start_on_a_hung_mount_fails_at_the_activation_timeout_and_does_not_happen_later(self):
        self.deploy(self.on_mount("a"))
        with hang_mount(self.node):
            with self.assert_duration(TIMEOUT_S):
                self.assertIsNone(self.locator().findAdapterById("a.Hello"))
            self.assertIn("network mounts", self.start_failure("a"))
        self.wait_state("a", State.Inactive)
        self.assertEqual(self.ask("a.Hello"), "a")
        self.assertEqual(self.grid.journal("a"), ["started"])

    def test_an_exec_that_hangs_is_killed_at_the_activation_timeout(self):
        program = Path(shutil.copy(Path(self.grid.directory, "programs/test_server"), self.mount))
        self.deploy(server("a", exe=str(program), activationTimeout=str(TIMEOUT_S)))
        with hang_exec(program), self.assert_duration(TIMEOUT_S):
            self.assertIn("network mounts", self.start_failure("a"))
            self.wait_state("a", State.Inactive)
        self.assertEqual(self.ask("a.Hello"), "a")
        self.assertEqual(self.grid.journal("a"), ["started"])

    def test_servers_on_a_hung_mount_do_not_block_the_start_of_another(self):
        names = [f"hung{number}" for number in range(10)]
        self.deploy(server("a"), *(self.on_mount(name, timeout_s=600) for name in names))
        with hang_mount(self.node):
            for name in names:
                self.admin.startServerAsync(name)
                self.wait_state(name, State.Activating)
            with self.assert_duration(at_most_s=2 + IMMEDIATE_S):
                self.assertEqual(self.ask("a.Hello"), "a")

    def test_a_hung_mount_does_not_block_the_shutdown(self):
        self.deploy(server("a"), self.on_mount("hung", timeout_s=1))
        self.wait_registered("a")
        pid = self.admin.getServerPid("a")
        with hang_mount(self.node):
            self.start_failure("hung")
            self.assertEqual(self.node.stop(), 0)
        self.assertIn("event=shutdown_step_abandoned", self.node.log())
        self.assertFalse(is_alive(pid))

    def test_a_hung_mount_does_not_block_a_reload_which_lets_a_corrected_server_start(self):
        self.deploy(server("a"), self.on_mount("hung", timeout_s=1))
        self.wait_registered("a")
        pid = self.admin.getServerPid("a")
        with hang_mount(self.node):
            self.start_failure("hung")
            self.node.signal(signal.SIGUSR2)
            wait_until(lambda: self.node.log().count("event=serving") == 2, "the node serves again")
            self.node.wait_up()
            self.sync(server("a"), server("hung"))
            self.assertEqual(self.ask("hung.Hello"), "hung")
        self.assertEqual(self.admin.getServerPid("a"), pid)


class HangingAgentTest(RunTest):
    def start_agent(self, *options):
        self.grid.add_server("server").start()
        self.agent = self.grid.add_agent("a", *options, self.grid.members()[0])
        self.agent.start(env=with_bad_disk(self.agent))

    def test_a_hanging_disk_blocks_neither_a_registration_nor_a_reload_nor_the_shutdown(self):
        self.start_agent()
        with hang_disk(self.agent), ThreadPoolExecutor() as pool:
            registration = pool.submit(self.agent.request, "PUT", "/v1/agent/service/register", '{"Name": "web"}')
            wait_until(lambda: "web" in self.agent.consul.get("agent/services"), "the write has begun")
            for status, _, text in (self.agent.request("PUT", "/v1/agent/reload"), registration.result()):
                self.assertGreaterEqual(status, 500)
                self.assertIn("disk hangs", text)
            self.assertEqual(self.agent.stop(), 0)

    def start_with_script(self):
        script = Path(shutil.copy("/bin/true", self.folder))
        definitions = Path(self.grid.directory, "services")
        definitions.mkdir()
        (definitions / "check.json").write_text(json.dumps(
            {"check": {"name": "c", "args": [str(script)], "interval": "200ms", "timeout": "2s"}}))
        self.start_agent("--script-checks", "--services", str(definitions))
        self.wait_check("passing")
        return script

    def wait_check(self, status):
        """Returns the check's output."""
        check = wait_until(lambda: (one := self.agent.consul.get("agent/checks")["c"])["Status"] == status and one,
                           f"the check is {status}")
        return check["Output"]

    def test_a_script_whose_exec_hangs_does_not_keep_its_check_passing(self):
        script = self.start_with_script()
        with contextlib.ExitStack() as stack:
            # The kernel refuses the lease while the script runs.
            wait_until(lambda: [stack.enter_context(hang_exec(script))], "the script is not running")
            self.assertIn("in time", self.wait_check("critical"))
        self.wait_check("passing")

    def test_a_script_whose_thread_hangs_does_not_keep_its_check_passing(self):
        self.start_with_script()
        with hang_user_database(self.agent):
            self.assertIn("hangs in its start", self.wait_check("critical"))
        self.wait_check("passing")

    def test_a_hanging_check_before_an_update_does_not_block_a_corrected_update(self):
        self.agent = self.grid.add_server("a", "--run-programs")
        self.agent.start(env=with_bad_disk(self.agent))
        mount = self.folder / "bad-mount"
        mount.mkdir()
        update = ("run", "web", "--delay", "0s", "--")
        self.muster(*update, "./web", "port={port}")
        with hang_mount(self.agent):
            self.muster(*update, shutil.copy(self.web, mount), "port={port}", status=1)
            self.muster(*update, "./web", "port={port}", "version=2")
        self.assertEqual(len(self.starts()), 2)


if __name__ == "__main__":
    unittest.main()
