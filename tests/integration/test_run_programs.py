"""`muster run` with programs as people write them: with a port of their own, with children, or hanging."""

import json
import os
import pwd
import shutil
import signal
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.commands import run
from support.grid import wait_until
from support.nodes import is_alive
from support.ports import free_port
from support.privileges import needs_namespaces, needs_users
from support.program import Program
from support.run_test import RunTest, ask
from support.services import Web


class RealProgramTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def test_an_update_that_never_listens_does_not_replace_the_copies_that_use_port(self):
        self.muster("run", "web", "--copies", 2, "--grace", "3s", "--", "./web")
        ports = self.wait_ports(2)
        wait_until(lambda: [ask(port) for port in ports], "both copies listen")
        self.muster("servers", "restart", "--app", "web")  # by its end, the node has seen them listen
        output = self.muster("run", "web", "--copies", 2, "--grace", "3s", "--", "./web", "gate=never", status=1)
        self.assertIn("fails its check", output)
        self.assertEqual([ask(port)["arguments"] for port in self.wait_ports(2)], [[], []])
        self.assertIn("2 of 2 passing", self.muster("run", "web", "--replace", "--copies", 2, "--check", "none", "--",
                                                    "./web", "gate=never"))

    def test_a_worker_passes_without_a_port(self):
        self.assertRegex(self.muster("run", "web", "--grace", "100ms", "--", "./web", "gate=never"),
                         "(?s)1 of 1 passing.*warning: .*a worker and counts as passing; give --port")
        self.assertEqual(self.problems(), {})

    def test_a_program_with_its_own_port_is_listed_there(self):
        port = free_port()
        self.muster("run", "web", "--port", port, "--check", "/health", "--", "./web", "given={port}")
        self.assertEqual((self.ports(), ask(port)["arguments"]), ([port], [f"given={port}"]))
        self.assertIn("a node of its own", self.muster("run", "web", "--port", port, "--copies", 2, "--", "./web",
                                                       status=1))

    def test_another_program_on_the_fixed_port_does_not_pass_the_check(self):
        other = self.enterContext(Web())
        self.assertIn("another program listens on its port",
                      self.muster("run", "web", "--port", other.server_port, "--", "./web", "gate=never", status=1))

    def test_a_worker_that_has_ended_does_not_pass_while_its_child_lives(self):
        self.muster("run", "worker", "--", "sh", "-c", "./web gate=never & sleep 6")
        wait_until(lambda: len(self.starts()) == 2, "the worker has started again")
        self.assertFalse(is_alive(self.starts()[0]))

    def test_a_program_that_daemonises_goes_on(self):
        self.muster("run", "web", "--check", "tcp", "--", "sh", "-c", "./web &")
        self.assertEqual([ask(port)["pid"] for port in self.ports()], self.starts())

    def test_a_hung_copy_is_replaced(self):
        file = self.folder / "web.xml"
        printed = self.muster("run", "web", "--print", "--restart-failing", "--check", "/health", "--", "./web")
        file.write_text(printed.replace("</server>", '<property name="Muster.Check.Interval" value="100ms"/>'
                                                     '<property name="Muster.Check.Timeout" value="1s"/></server>'))
        self.muster("app", "sync", file, "--wait")
        [port] = self.wait_ports(1)
        hung = ask(port)["pid"]
        os.kill(hung, signal.SIGSTOP)
        wait_until(lambda: not is_alive(hung) and ask(port)["pid"] != hung, "another process serves")

    def test_a_stopping_agent_withdraws_its_copy_before_it_ends_it(self):
        other = self.grid.add_agent("b", self.agent, "--run-programs").start()
        self.muster("run", "web", "--on", "b", "--check", "tcp", "--", "./web")
        [pid] = self.starts()
        stopped_at = time.monotonic()
        other.signal(signal.SIGTERM)
        wait_until(lambda: not is_alive(pid), "the copy has ended")
        self.assertGreaterEqual(time.monotonic() - stopped_at, 1)
        self.assertEqual((self.ports(), other.wait_end()), ([], 0))


class StopTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def run_shell(self, text, *options):
        self.muster("run", "job", *options, "--", "sh", "-c", text + "; while [ -e web ]; do sleep 0.1; done")

    def test_a_copy_gets_its_stop_signal_and_the_command_says_that_it_starts_again(self):
        self.run_shell("trap 'echo got QUIT; exit' QUIT", "--stop-signal", "quit")
        self.assertIn("job-1 will start again at once", self.muster("servers", "stop", "job-1"))
        self.assertEqual(self.muster("logs", "job"), "got QUIT\n")
        self.muster("servers", "disable", "job-1")
        self.assertNotIn("start again", self.muster("servers", "stop", "job-1"))

    def test_a_copy_that_ignores_its_signal_is_killed_after_the_stop_timeout(self):
        self.run_shell("trap '' TERM", "--stop-timeout", "1s")
        self.muster("servers", "stop", "job-1")
        self.agent.wait_log("did not stop within 1s")

    def test_the_child_of_a_launcher_gets_one_signal_and_may_finish_its_work(self):
        child = "trap 'echo TERM; left=65' TERM; left=-1; while [ $left != 0 -a -e web ]; do sleep 0.1; " \
                "left=$((left - 1)); done; echo finished"
        self.muster("run", "job", "--check", "none", "--", "sh", "-c", 'sh -c "$0" 2>/dev/null; true', child)
        self.muster("servers", "disable", "job-1")
        self.muster("servers", "stop", "job-1")
        self.assertEqual(self.muster("logs", "job"), "TERM\nfinished\n")

    def test_zero_copies_keep_the_program_and_each_change_of_their_number_is_printed(self):
        words = ("--check", "/health", "--env", "A=${a} <b>", "--stop-timeout", "9s", "--", "./web", "$${x}")
        self.muster("run", "web", "--copies", 2, *words)
        self.assertIn("changed from 2 to 0", self.muster("run", "web", "--copies", 0))
        self.assertEqual((self.wait_ports(0), self.problems()), ([], {}))
        wait_until(lambda: not any(map(is_alive, self.starts())), "the copies have ended")
        self.assertIn("1 of 1 passing", self.muster("run", "web", "--copies", 1))
        self.assertIn("Nothing has changed", self.muster("run", "web", *words))
        self.assertIn("no service 'other' yet", self.muster("run", "other", "--copies", 1, status=1))

    def test_with_start_first_a_single_copy_is_never_away(self):
        self.muster("run", "web", "--check", "tcp", "--", "./web", "v1")
        is_done = threading.Event()

        def poll():
            while not is_done.wait(0.02):
                entries = self.agent.consul.get("health/service/web?passing")
                self.assertTrue([ask(entry["Service"]["Port"]) for entry in entries], "no copy passes")

        with ThreadPoolExecutor() as pool:
            client = pool.submit(poll)
            try:
                for version, server in (("v2", "web-1b"), ("v2", "web-1b"), ("v3", "web-1")):
                    self.muster("run", "web", "--start-first", "--check", "tcp", "--", "./web", version)
                    self.assertEqual(list(self.servers("id")), [server])
                    self.assertEqual([ask(port)["arguments"] for port in self.ports()], [[version]])
                # Without --check, the new copy is still held to its port.
                self.assertIn("fails its check", self.muster("run", "web", "--replace", "--start-first", "--grace",
                                                             "1s", "--", "./web", "gate=never", status=1))
            finally:
                is_done.set()
            client.result()
        self.assertEqual([ask(port)["pid"] for port in self.ports()], [self.starts()[2]])


class SurroundingsTest(RunTest):
    @needs_users
    def test_a_program_of_another_user_gets_only_the_agents_public_variables(self):
        self.agent = self.grid.add_server("a", "--run-programs").start(
            env={"MUSTER_TOKEN": "secret", "HOME": "/root", "XDG_RUNTIME_DIR": "/run/user/0", "KEY": "x", "TZ": "UTC"})
        self.muster("run", "web", "--as", "nobody", "--env", "COLOUR=red", "--check", "tcp", "--", "./web")
        variables, nobody = ask(*self.ports())["environment"], pwd.getpwnam("nobody")
        names = ("MUSTER_TOKEN", "XDG_RUNTIME_DIR", "KEY", "TZ", "COLOUR", "HOME", "USER")
        self.assertEqual([variables.get(name) for name in names],
                         [None, None, None, "UTC", "red", nobody.pw_dir, "nobody"])

    def test_a_restart_follows_a_link_that_has_moved(self):
        self.start_server()
        current = self.folder / "current"
        for release in ("1", "2"):
            (self.folder / release).mkdir(0o777)
            (self.folder / release).chmod(0o777)
            shutil.copy(self.web, self.folder / release)
        current.symlink_to("1")
        _, _, _, *command = self.command("run", "web", "--check", "tcp", "--", "./web")
        self.assertEqual(run("env", "-C", current, f"PWD={current}", *command).returncode, 0)
        current.unlink()
        current.symlink_to("2")
        self.muster("servers", "restart", "--app", "web", "--delay", 0)
        copy = ask(*self.wait_ports(1))
        self.assertEqual((copy["directory"], copy["environment"]["PWD"]), (str(self.folder / "2"), str(current)))

    def test_the_first_deployment_on_demand_finds_a_wrong_path(self):
        self.start_server()
        for name, words, sentence in (("a", ["--", "./wbe"], "cannot execute"), ("b", ["--", "wbe"], "cannot execute"),
                                      ("c", ["--dir", "missing", "--", "./web"], "working directory")):
            output = self.muster("run", name, "--on-demand", *words, status=1)
            self.assertIn(sentence, output)
            self.assertNotIn("\\x0a", output)
        self.assertIn("1 of 1 passing", self.muster("run", "a", "--on-demand", "--delay", 0, "--", "./web"))

    @needs_namespaces
    def test_a_program_that_listens_only_on_loopback_gets_a_warning(self):
        run("ip", "address", "add", "10.0.0.1/32", "dev", "lo")
        self.start_server(Muster__Agent__Address="10.0.0.1")
        self.assertRegex(self.muster("run", "web", "--check", "tcp", "--", "./web"),
                         r"warning: 'web-1': its address 10.0.0.1:\d+ is unreachable, .* only on loopback")
        self.assertNotIn("warning", self.muster("run", "all", "--check", "tcp", "--", "./web", "host=0.0.0.0"))
        self.assertRegex(self.muster("run", "all", "--check", "tcp", "--grace", "3s", "--delay", 0, "--", "./web",
                                     status=1), "update was rolled back.*only on loopback")

    def test_a_check_that_is_redirected_to_a_failing_page_gets_a_warning(self):
        self.start_server()
        self.assertRegex(self.muster("run", "web", "--check", "/to/missing", "--", "./web"),
                         "(?s)1 of 1 passing.*warning: .*redirect.*/missing: 404")
        self.assertNotIn("warning", self.muster("run", "web", "--delay", 0, "--check", "/to/health", "--", "./web"))


class KeptOutputTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def copiers(self):
        tasks = Path(f"/proc/{self.agent.process.pid}/task").glob("*/children")
        return [int(pid) for task in tasks for pid in task.read_text().split()
                if Path(f"/proc/{pid}/cmdline").read_bytes() == b"output-copier\0"]

    def test_writing_to_dev_stderr_does_not_erase_the_log(self):
        self.muster("run", "web", "--check", "tcp", "--", "sh", "-c",
                    "echo earlier >&2; echo later > /dev/stderr; echo out > /dev/stdout; exec ./web")
        self.assertEqual([self.muster("logs", "web", "--file", file) for file in ("stdout", "stderr")],
                         ["out\n", "earlier\nlater\n"])
        self.assertCountEqual(self.muster("logs", "web").split(), ["earlier", "out", "later"])

    def test_output_survives_a_crash_of_the_agent_and_its_copier_ends_after_the_program(self):
        self.muster("run", "web", "--check", "tcp", "--", "./web")
        [port], [copier] = self.ports(), self.copiers()
        self.agent.kill()
        ask(port, "/write/1/500")  # more than a pipe holds
        file = self.agent.data / "output" / "web-1.out"
        wait_until(lambda: file.read_text().endswith(".500\n"), "the lines are in the file")
        self.agent.start()
        self.assertEqual([ask(port)["pid"]], self.starts())
        self.agent.stop()
        wait_until(lambda: not is_alive(copier), "the copier has ended")

    def test_a_follower_sees_the_copies_that_come_later(self):
        self.muster("run", "web", "--check", "tcp", "--", "./web", "say=first")
        follower = self.enterContext(Program(*self.command("logs", "web", "-f", "--json")))
        follower.wait_line("first")
        self.muster("run", "web", "--copies", 2, "--start-first", "--check", "tcp", "--", "./web", "say=second")
        wait_until(lambda: len(follower.lines) == 3, "the follower has three lines")
        self.assertEqual([(line["server"], line["line"]) for line in map(json.loads, follower.lines)],
                         [("web-1", "first"), ("web-1b", "second"), ("web-2b", "second")])
        self.muster("run", "web", "--keep", "--", "./web", "say=third")
        wait_until(lambda: "".join(follower.lines).count("third") == 2, "the follower has both new lines")
        self.assertEqual(len(follower.lines), 5, "it repeats no line of the first web-1")
        self.assertIn("there is no application", self.muster("logs", "wbe", status=1))


if __name__ == "__main__":
    unittest.main()
