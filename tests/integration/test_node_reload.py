"""Servers outlive their node's process: after SIGUSR2, and after a kill."""

import concurrent.futures
import os
import shutil
import signal
import threading
import unittest
from pathlib import Path

from support.descriptors import GATE, application, server, started_by
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.node_test import State
from support.nodes import is_alive
from support.operator_test import OperatorTest


class ReloadTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.node = self.grid.add_node("node1")
        self.program = Path(self.grid.directory, "muster")
        self.program.symlink_to(MUSTER)
        self.node.command = [self.program, "node"]

    def start_with_server(self, *others):
        self.node.start()
        self.deploy(server("a"), *others)
        self.wait_registered("a")
        return self.admin.getServerPid("a")

    def reload(self):
        count = self.node.log().count("event=serving")
        self.node.signal(signal.SIGUSR2)
        wait_until(lambda: self.node.log().count("event=serving") > count, "the node serves again")
        self.node.wait_up()

    def test_a_reload_runs_the_installed_program_keeps_all_process_ids_and_fails_no_locate(self):
        pid = self.start_with_server()
        self.program.unlink()
        shutil.copy(MUSTER, self.program)
        is_done = threading.Event()

        def locate():
            answers = set()
            while not is_done.wait(0.002):
                answers.add(str(self.locator().findAdapterById("a.Hello")))
            return answers

        with concurrent.futures.ThreadPoolExecutor() as pool:
            answers = pool.submit(locate)
            try:
                for _ in range(5):
                    self.reload()
            finally:
                is_done.set()
        self.assertEqual(answers.result(), {str(self.locator().findAdapterById("a.Hello"))})
        self.assertEqual(Path(f"/proc/{self.node.process.pid}/exe").readlink(), self.program.resolve())
        self.assertEqual(self.admin.getServerPid("a"), pid)
        self.assertNotIn("kind=node_", self.master.log())
        os.kill(pid, signal.SIGKILL)
        self.node.wait_log('cause="signal SIGKILL"')

    def test_a_client_that_waits_for_a_starting_server_gets_it_after_the_reload(self):
        self.start_with_server(server("slow", {"Test.StartGate": GATE}))
        answer = self.locator().findAdapterByIdAsync("slow.Hello")
        self.wait_event("slow", "started")
        self.reload()
        self.grid.open_gate("slow")
        self.assertIsNotNone(answer.result(WAIT_MAX_S))
        self.assertEqual(self.grid.journal("slow"), ["started"])

    def test_a_helper_does_not_take_the_place_of_an_adopted_server_that_stops(self):
        self.start_with_server(server("b", **started_by('sleep 120 & exec "$0" "$@"')))
        self.wait_registered("b")
        self.reload()
        with self.assert_duration():
            self.admin.stopServer("b")

    def test_a_bad_configuration_or_program_refuses_the_reload_and_a_new_one_restarts_nothing(self):
        pid = self.start_with_server()
        self.node.write_configuration(self.node.configuration(IceGrid__Node__WaitTime="soon"))
        self.node.signal(signal.SIGUSR2)
        self.node.wait_log('event=reload_refused message="IceGrid.Node.WaitTime')
        self.node.write_configuration(self.node.configuration(IceGrid__Node__PropertiesOverride="Colour=red"))
        self.reload()
        self.program.unlink()
        self.node.signal(signal.SIGUSR2)
        self.node.wait_log('event=reload_refused message="cannot execute')
        self.assertEqual((self.ask("a.Hello", property_name="Colour"), self.admin.getServerPid("a")), ("red", pid))
        self.assertEqual(self.node.stop(), 0)
        self.assertFalse(is_alive(pid))

    def test_a_node_in_the_background_keeps_its_pid_file(self):
        pid_file = self.grid.scratch / "pid"
        self.node.start("--daemon", "--noclose", "--pidfile", pid_file, wait=False)
        self.assertEqual(self.node.wait_end(), 0)
        pid = int(pid_file.read_text())
        os.kill(pid, signal.SIGUSR2)
        wait_until(lambda: self.node.log().count("event=serving") == 2, "the node serves again")
        self.assertEqual((int(pid_file.read_text()), os.readlink(f"/proc/{pid}/cwd")), (pid, "/"))
        os.kill(pid, signal.SIGTERM)
        wait_until(lambda: not pid_file.exists(), "the node has removed its pid file")

    def test_a_killed_node_adopts_its_servers_while_no_registry_answers(self):
        pid = self.start_with_server(server("dead"))
        self.wait_registered("dead")
        dead_pid = self.admin.getServerPid("dead")
        self.node.kill()
        self.master.kill()
        os.kill(dead_pid, signal.SIGKILL)
        self.node.start().wait_log(f"event=server_adopted server=a pid={pid}")
        self.master.start()
        self.assertEqual((self.ask("a.Hello"), self.admin.getServerPid("a")), ("a", pid))
        self.wait_state("dead", State.Inactive)
        self.admin.stopServer("a")
        self.assertEqual(self.grid.journal("a"), ["started", "shutdown", "ended"])

    def test_only_the_updates_that_a_killed_node_has_missed_stop_adopted_servers(self):
        others = [server("changed"), server("removed")]
        self.start_with_server(*others)
        pids = self.column("pid", "servers", "start", "*")
        self.admin.syncApplicationWithoutRestart(application(node1=[server("a", {"A": "1"}), *others]))
        self.node.kill()
        self.sync(server("a", {"A": "1"}), server("changed", {"A": "1"}))
        self.node.start()
        wait_until(lambda: list(map(is_alive, pids)) == [True, False, False], "two servers have stopped")
        self.assertEqual((self.ask("a.Hello", property_name="A"), self.admin.getServerPid("a")), ("1", pids[0]))


if __name__ == "__main__":
    unittest.main()
