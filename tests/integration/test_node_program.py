"""`muster node` as a program: its options, a collocated registry, and running as a daemon."""

import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from support.descriptors import XML, application, server
from support.damage import failing_reads
from support.grid import MUSTER, wait_until
from support.ice_client import IceGrid
from support.node_test import IMMEDIATE_S, NodeTest, State
from support.nodes import is_alive


class ProgramTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.node = self.grid.add_node("node1")

    def test_a_symbolic_link_named_icegridnode_runs_muster_as_a_node(self) -> None:
        link = self.grid.programs / "icegridnode"
        link.symlink_to(MUSTER)
        self.node.command = [str(link), "--nowarn"]
        self.node.start()
        self.deploy(server("a"))
        self.assertEqual(self.ask("a.Hello"), "a")

    def test_bad_options_and_properties_get_one_line_that_names_them(self) -> None:
        for option, expected in (("--wrong", "--wrong"), ("stray", "stray"), ("--deploy", "--deploy"),
                                 ("--IceGrid.Node.Name=", "IceGrid.Node.Name"),
                                 ("--IceGrid.Node.WaitTime=soon", "IceGrid.Node.WaitTime"),
                                 ("--IceGrid.Node.Data=/dev/null/data", "/dev/null/data"),
                                 ("--IceGrid.Node.UserAccounts=/no/such/file", "/no/such/file"),
                                 ("--IceGrid.Node.UserAccountMapper=a:b:c", "IceGrid.Node.UserAccountMapper"),
                                 ("--Ice.Default.Locator=", "Ice.Default.Locator")):
            with self.subTest(option):
                node = self.grid.add_node(f"bad{len(self.grid.nodes)}").start(option, wait=False)
                self.assertIn(node.wait_end(), (1, 2))
                self.assertEqual(len(node.log().splitlines()), 1, node.log())
                self.assertIn(expected, node.log())

    def test_a_second_node_in_one_directory_is_refused_and_touches_no_server(self) -> None:
        self.node.start()
        self.deploy(server("a"))
        self.admin.startServer("a")
        second_node = self.grid.add_node("node2").start(wait=False, IceGrid__Node__Data=self.node.data)
        self.assertEqual(second_node.wait_end(), 1)
        self.assertIn(str(self.node.data), second_node.log())
        self.assertEqual(self.grid.journal("a"), ["started"])

    def test_the_deploy_option_and_the_ready_message_wait_for_a_registry_that_starts_later(self) -> None:
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        self.master.stop()
        self.node.start("--deploy", str(file), wait=False, IceGrid__Node__PrintServersReady="all",
                        IceGridAdmin__Username="test", IceGridAdmin__Password="any")
        self.assertRaises(subprocess.TimeoutExpired, self.node.process.wait, IMMEDIATE_S)
        self.assertNotIn("all ready", self.node.log())
        self.master.start()
        self.node.wait_log("all ready\n")
        self.assertEqual(self.ask("a.Hello"), "a")

    def test_a_deploy_that_meets_the_update_lock_leaves_the_node_serving_and_is_repeated(self) -> None:
        self.admin.addApplication(application("other", node1=[server("b")]))
        session = self.grid.session(self.master)
        session.startUpdate()
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        self.node.start("--deploy", str(file), IceGrid__Node__PrintServersReady="all", IceGridAdmin__Username="test",
                        IceGridAdmin__Password="any")
        self.node.wait_log("all ready\n")
        self.assertRegex(self.node.log(), "deploy_waits.*update lock")
        self.assertEqual(self.ask("b.Hello"), "b")
        session.finishUpdate()
        wait_until(lambda: self.ask("a.Hello") == "a", "the file is deployed")

    def test_each_trace_property_adds_lines_to_the_log(self) -> None:
        def logged_events(**properties: int) -> set[str]:
            Path(self.node.log_file).write_text("")
            self.node.start(**properties)
            self.admin.startServer("a")
            self.node.stop()
            return set(re.findall(r"event=(\w+)", self.node.log()))
        self.deploy(server("a"))
        default_events = logged_events()
        for name in ("Activator", "Adapter", "Replica", "Server"):
            with self.subTest(name):
                self.assertTrue(logged_events(**{f"IceGrid.Node.Trace.{name}": 3}) - default_events)

    def test_a_daemon_runs_servers_until_sigterm(self) -> None:
        self.deploy(server("a"))
        pid_file = Path(self.node.directory, "pid")
        for options, directory, stderr in (([], "/", "/dev/null"),
                                           (["--nochdir", "--noclose"], self.node.directory, self.node.log_file)):
            self.node.start("--daemon", "--pidfile", str(pid_file), *options, wait=False)
            self.assertEqual(self.node.wait_end(), 0)
            pid = int(pid_file.read_text())
            self.assertEqual((os.readlink(f"/proc/{pid}/cwd"), os.readlink(f"/proc/{pid}/fd/2")), (directory, stderr))
            wait_until(lambda: self.ask("a.Hello"), "the daemon starts a server")
            os.kill(pid, signal.SIGTERM)
            wait_until(lambda: not is_alive(pid), "the daemon has ended")
            self.assertEqual((self.grid.journal("a")[-1], pid_file.exists()), ("ended", False))

    def test_a_daemon_that_cannot_start_reports_the_error_to_the_caller(self) -> None:
        self.node.start("--daemon", wait=False, IceGrid__Node__Data="/dev/null/data")
        self.assertEqual(self.node.wait_end(), 1)
        self.assertIn("/dev/null/data", self.node.log())


class CollocatedTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.master = self.grid.add("Master")
        self.node = self.grid.add_node("node1", IceGrid__Node__CollocateRegistry=1, Ice__Default__Locator=None,
                                       IceGrid__Node__PrintServersReady="all", IceGridAdmin__Username="test",
                                       IceGridAdmin__Password="any", **self.master.configuration())
        self.file = self.grid.scratch / "app.xml"
        self.file.write_text(XML)

    def start(self, *options: str, **properties: object) -> None:
        Path(self.node.log_file).write_text("")
        # The master runs inside the node's process.
        self.master.process = self.node.start(*options, wait=False, **properties).process
        self.node.wait_log("all ready\n")

    def test_deploy_adds_the_application_and_the_next_start_updates_it(self) -> None:
        for targets, volume in (([], ""), (["loud"], "11")):
            self.start("--deploy", str(self.file), *targets)
            self.assertEqual(self.ask("a.Hello", property_name="Volume"), volume)
            pid = self.admin.getServerPid("a")
            with self.assert_duration(at_most_s=IMMEDIATE_S):
                self.assertEqual(self.node.stop(), 0)
            self.assertFalse(is_alive(pid))

    def test_a_restart_with_deploy_does_not_delete_a_server_that_was_added_since(self) -> None:
        self.start("--deploy", str(self.file))
        self.node.stop()
        self.start("--deploy", str(self.file))
        self.assertNotIn("descriptor_warning", self.node.log())
        self.admin.instantiateServer("app", "node1", IceGrid.ServerInstanceDescriptor("Hello", {"id": "b"}))
        data_file = self.node.data / "servers/b/data/precious"
        data_file.touch()
        self.node.stop()
        self.start("--deploy", str(self.file))
        self.assertIn("not deployed again", self.node.log())
        self.assertEqual(self.ask("b.Hello"), "b")
        self.assertTrue(data_file.exists())

    def test_a_failed_read_of_the_last_deployment_does_not_deploy_again(self) -> None:
        self.start("--deploy", str(self.file))
        self.node.stop()
        self.start("--deploy", str(self.file), prefix=failing_reads(self.node.data / "muster/deployed"))
        self.assertRegex(self.node.log(), "deploy_failed.*muster/deployed': Input/output error")

    def test_deploy_adds_an_unchanged_application_that_the_registry_lacks(self) -> None:
        self.start("--deploy", str(self.file))
        self.admin.removeApplication("app")
        self.node.stop()
        self.start("--deploy", str(self.file))
        self.assertEqual(self.ask("a.Hello"), "a")

    def test_a_bad_file_for_deploy_is_named_with_its_line_and_does_not_end_the_node(self) -> None:
        self.start("--deploy", str(self.file))
        self.node.stop()
        self.file.write_text("<icegrid>\n<application>")
        self.start("--deploy", str(self.file))
        self.assertRegex(self.node.log(), "deploy_failed.*app.xml:2:")
        self.assertEqual(self.ask("a.Hello"), "a")

    def test_a_read_only_registry_activates_servers_but_refuses_changes(self) -> None:
        self.start("--deploy", str(self.file))
        self.node.stop()
        self.start("--readonly")
        self.assertEqual(self.ask("a.Hello"), "a")
        self.assertRaises(IceGrid.DeploymentException, self.admin.removeApplication, "app")

    def test_a_lost_database_is_copied_from_a_slave(self) -> None:
        self.start("--deploy", str(self.file))
        slave = self.grid.add("slave1").start()
        self.assertEqual(self.ask("a.Hello", slave), "a")
        self.node.stop()
        shutil.rmtree(self.master.database)
        self.start("--initdb-from-replica", "slave1", Ice__Default__Locator=self.grid.locator)
        self.assertEqual(self.admin.getServerState("a"), State.Inactive)

    def test_a_shutdown_of_the_registry_stops_the_node_and_its_servers(self) -> None:
        self.start()
        self.deploy(server("a"))
        self.admin.startServer("a")
        self.admin.shutdown()
        self.assertEqual((self.node.wait_end(), self.grid.journal("a")[-1]), (0, "ended"))


if __name__ == "__main__":
    unittest.main()
