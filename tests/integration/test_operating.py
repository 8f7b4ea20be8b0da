"""`muster status`, `servers`, `nodes`, `replicas`, `events` and `completion` with a running grid."""

import ctypes
import os
import select
import unittest

from support.commands import run
from support.descriptors import application, group, member, script, server
from support.grid import MUSTER, wait_until
from support.nodes import is_alive
from support.operator_test import OperatorTest
from support.terminal import Terminal


class ServerTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.start_grid(has_slave=True)

    def test_servers_are_chosen_by_id_pattern_node_application_and_group(self):
        self.deploy(member("a1"), server("a2"), server("b [é%&]"), groups=[group()])
        self.admin.addApplication(application("other", node2=[server("c")]))
        for words, ids in (([], ["a1", "a2", "b [é%&]", "c"]), (["a*", "c"], ["a1", "a2", "c"]),
                           (["--node", "node2"], ["c"]), (["--app", "other"], ["c"]), (["--group", "group"], ["a1"]),
                           (["?2", "--app", "app"], ["a2"]), (["b [é%&]"], ["b [é%&]"])):
            self.assertEqual(self.column("id", "servers", "list", *words), ids)
        self.assertEqual(self.muster("servers", "start", "b*"), "b [é%&]: active\n")
        for words in (["x*"], ["--node", "x"], ["--app", "x"], ["--group", "x"]):
            self.assertRegex(self.muster("servers", "stop", *words, status=1), r"\A.* error: .*x.*\n\Z")
        self.assertIn("name the servers", self.muster("servers", "stop", status=2))

    def test_each_action_has_had_its_effect_when_it_returns_even_without_a_master(self):
        self.deploy(server("a", {"Colour": "red"}), server("b"))
        self.master.stop()
        pids = self.column("pid", "servers", "start", "*")
        self.assertEqual(self.column("pid", "servers", "start", "*"), pids)
        self.assertRegex(self.muster("servers", "list"), rf"\na +node1 +active +{pids[0]} +\d+s +0 +-\n")
        self.assertRegex(self.muster("servers", "describe", "a"), r"(?s)endpoints: tcp .*\n  Colour: red\n")
        self.assertEqual(self.column("restarts", "servers", "restart", "*"), [1, 1])
        self.assertFalse(any(map(is_alive, pids)))
        self.muster("servers", "signal", "b", "SIGHUP")
        self.wait_event("b", "signal 1")
        self.assertEqual(self.muster("servers", "disable", "a"), "a: active,disabled\n")
        self.assertIn("is disabled", self.muster("servers", "restart", "a", status=1))
        self.assertEqual(self.muster("servers", "stop", "a"), "a: inactive,disabled\n")
        self.assertEqual(self.muster("servers", "enable", "a"), "a: inactive\n")

    def test_a_restart_ends_at_the_first_failure_and_a_start_does_not(self):
        self.deploy(server("a", {"Test.ExitCode": "4"}), server("b"))
        self.assertRegex(self.muster("servers", "start", "*", status=1), r"b: active\n.* a: .*exit code 4")
        pid = self.admin.getServerPid("b")
        self.assertIn("were not restarted", self.muster("servers", "restart", "*", status=1))
        self.assertEqual(self.admin.getServerPid("b"), pid)

    def test_logs_show_both_streams_and_are_followed(self):
        self.deploy(script("a", "seq 100000; echo oh >&2"), script("b", "echo hi"))
        self.muster("servers", "start", "*")
        last_lines = "99999\n100000\noh\ntest_server has registered\n"
        notice = "--- stderr of a: a separate file, not in the order of time with stdout ---\n"  # on standard error
        wait_until(lambda: self.muster("servers", "logs", "a", "-n", "2") == last_lines + notice, "both are shown")
        self.assertEqual(self.muster("servers", "logs", "a", "--lines=-1", "--file", "stdout").count("\n"), 100000)
        self.muster("servers", "logs", "a", "--file", "/etc/passwd", status=1)
        follower = self.in_background("servers", "logs", "-f", "*")
        follower.wait_line(r"b \| hi")
        with open(self.grid.scratch / "b.err", "a") as file:
            file.write("later\n")
        follower.wait_line(r"b \| later")

    def test_a_follower_does_not_read_a_silent_log_again_and_goes_on_after_its_rotation(self):
        self.deploy(script("a", "echo hi"), script("b", "echo hi"))
        self.muster("servers", "start", "*")
        follower = self.in_background("servers", "logs", "-f", "*")

        def append(name, *lines):
            for line in lines:
                with open(self.grid.scratch / name, "a") as file:
                    file.write(line + "\n")
                follower.wait_line(line)

        append("a.err", "last words")
        append("b.err", "one", "two")
        libc, in_open = ctypes.CDLL(None), 0x20
        openings = libc.inotify_init()
        self.addCleanup(os.close, openings)
        self.assertGreater(libc.inotify_add_watch(openings, bytes(self.grid.scratch / "a.err"), in_open), 0)
        append("b.err", "three", "four", "five")
        self.assertEqual(select.select([openings], [], [], 0)[0], [])
        (self.grid.scratch / "a.err").rename(self.grid.scratch / "a.err.1")
        append("a.err.1", "in the old file", "still there")
        append("a.err", "in the new file", "and again")

    def test_events_come_from_a_remote_replica_and_name_the_user(self):
        self.deploy(server("a"))
        follower = self.in_background("events", "-f")
        follower.wait_line("event=add_application")
        self.muster("servers", "disable", "a", "-u", "ada")
        follower.wait_line("event=disable_server subject=a user=ada")
        self.assertEqual("".join(follower.lines).count("add_application"), 1)
        self.assertEqual(self.muster("events", "--since", "2999-01-01"), "")

    def test_status_has_colour_only_on_a_terminal_and_its_watch_outlives_the_master(self):
        self.assertRegex(self.muster("replicas", "list"),
                         r"\AREPLICA.*\nMaster +master.*\nslave1 +slave +active +1 +0 +0\.")
        with Terminal("env", "-u", "NO_COLOR", "TERM=xterm", MUSTER, "status", "-w", "--locator", self.grid.locator,
                      cwd=self.grid.directory) as terminal:
            terminal.read_until("\033[32mup")
            self.master.kill()
            wait_until(lambda: "no_master" in terminal.read_until("SERVERS"), "the slave is shown")

    def test_bash_and_zsh_complete_verbs_options_and_names(self):
        self.deploy(server("alpha"))
        (self.grid.scratch / "conf").write_text(f"Ice.Default.Locator={self.grid.locator}")
        path = f"PATH={os.path.dirname(MUSTER)}:{os.environ['PATH']}"
        for shell, option, setup in (("bash", "--norc", ""), ("zsh", "-f", "autoload compinit; compinit -uD;")):
            with Terminal("env", path, "ICE_CONFIG=conf", "HISTFILE=/dev/null", shell, option,
                          cwd=self.grid.scratch) as terminal:
                terminal.type(f"{setup} source <(muster completion {shell}); echo $((6 * 7))th\n")
                terminal.read_until("42th")
                terminal.type("muster serve\tdes\tal\t--js\t\n")
                terminal.read_until('[{"id":"alpha"')


class DrainTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.start_grid()
        self.grid.add_node("node2").start()
        self.deploy(member("a", activation="always"), node2=[member("b", activation="always")], groups=[group()])
        self.pid = self.wait_new_process("a")
        self.wait_new_process("b")

    def test_a_drain_withdraws_first_stops_later_and_lasts_until_the_node_is_resumed(self):
        drain = self.in_background("nodes", "drain", "node1", "--delay", "1h")
        wait_until(lambda: self.column("state", "nodes", "list") == ["draining", "up"], "the node is withdrawn")
        self.assertEqual({self.ask("group") for _ in range(10)}, {"b"})
        self.assertTrue(is_alive(self.pid))
        self.assertEqual(self.muster("nodes", "drain", "node1", "--delay", "100ms"), "node1: drained\n")
        self.assertFalse(is_alive(self.pid))
        drain.wait_line("node1: drained")
        self.node.kill()
        self.node.start()
        self.assertIn("is drained", self.start_failure("a"))
        self.assertEqual(self.problems(), {})
        self.muster("nodes", "resume", "node1")
        self.wait_new_process("a")

    def test_a_restart_does_not_empty_a_group_while_the_other_node_is_drained(self):
        self.muster("nodes", "drain", "node1", "--delay", "0s")
        self.assertIn("leave 'group' without", self.muster("servers", "restart", "b", status=1))
        self.muster("servers", "restart", "b", "--allow-down", "--delay", "0s")
        self.assertEqual(self.ask("group"), "b")

    def test_a_drain_empties_a_group_only_if_it_is_forced(self):
        self.muster("nodes", "drain", "node1", "--delay", "0s")
        self.assertIn("leave 'group' without", self.muster("nodes", "drain", "node2", status=1))
        self.assertEqual(self.ask("group"), "b")
        self.muster("nodes", "drain", "node2", "--force", "--delay", "0s")
        self.wait_problems("group_unavailable group")


class LoginTest(OperatorTest):
    def test_the_commands_need_a_login_and_no_http_endpoint(self):
        passwords = self.grid.scratch / "passwords"
        passwords.write_text("ada " + run("openssl", "passwd", "-6", "secret").stdout)
        master = self.grid.add("Master", IceGrid__Registry__AdminPermissionsVerifier="",
                               IceGrid__Registry__AdminCryptPasswords=passwords, Muster__Registry__Http__Endpoint="")
        master.start(wait=False)
        wait_until(lambda: self.muster("servers", "list", "-u", "ada", "-p", "secret") == "No servers.\n", "ada is in")
        self.assertIn("refused", self.muster("status", "-u", "ada", "-p", "guess", status=1))


if __name__ == "__main__":
    unittest.main()
