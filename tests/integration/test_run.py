"""`muster run`, and what a node does for a program without Ice: its arguments, its port and its output."""

import json
import os
import shlex
import signal
import socket
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.commands import run
from support.grid import MUSTER, wait_until
from support.nodes import is_alive
from support.program import Program
from support.run_test import PLAIN, RunTest, ask
from support.services import wait_equal
from support.terminal import Terminal

WEB = ("--", "./web", "port={port}")
MIB = 1 << 20


class FirstRunTest(RunTest):
    def test_three_copies_pass_and_dns_has_the_port_of_each(self):
        self.start_server()
        output = self.muster("run", "web", "--copies", 3, "--check", "/health", "--tag", "blue", *WEB)
        self.assertEqual(output.splitlines()[0], "web: 3 of 3 passing")
        ports = self.ports()
        self.assertEqual(len(ports), 3)
        copies = [ask(port) for port in ports]
        self.assertCountEqual([copy["pid"] for copy in copies], self.starts())
        for port, copy in zip(ports, copies):
            self.assertEqual((copy["arguments"], copy["environment"]["PORT"]), ([f"port={port}"], str(port)))
            self.assertEqual(copy["directory"], str(self.folder))
        self.assertEqual((self.ports("blue.web"), self.ports("green.web")), (ports, []))
        self.assertEqual(self.problems(), {})

    def test_it_does_not_give_up_just_before_the_first_token_appears(self):
        file = self.start_server().data / "admin-token"
        hidden = file.rename(file.with_name("hidden"))
        with Terminal("env", "TERM=xterm", *self.command("run", "web", *WEB), cwd=self.folder) as terminal:
            terminal.read_until("waiting for the agent")
            hidden.rename(file)
            terminal.read_until("web: 1 of 1 passing")

    def test_it_waits_for_an_agent_that_is_starting(self):
        self.agent = self.grid.add_agent("dev", "--dev")
        with Terminal("env", "TERM=xterm", *self.command("run", "web", *WEB), cwd=self.folder) as terminal:
            terminal.read_until("waiting for the agent")
            self.agent.start(wait=False, env={"TMPDIR": self.grid.directory})
            terminal.read_until("web: 1 of 1 passing")
        self.assertEqual([ask(port)["pid"] for port in self.ports()], self.starts())

    def test_a_trial_agent_does_not_wait_silently_after_ctrl_c_nor_ignore_a_second_one(self):
        self.agent = self.grid.add_agent("dev", "--dev").start(env={"TMPDIR": str(self.folder)})
        self.muster("run", "web", "--check", "/health", "--stop-timeout", "10m", "--stop-signal", "SIGHUP", "--",
                    "nohup", "./web")
        [pid] = self.starts()
        self.agent.process.send_signal(signal.SIGINT)
        self.agent.wait_log("Press Ctrl-C again")
        self.assertTrue(is_alive(pid))
        self.agent.process.send_signal(signal.SIGINT)
        wait_equal(self.agent.process.poll, 0)
        self.assertFalse(is_alive(pid))
        self.assertEqual(list(self.folder.glob("muster-dev-*")), [])

    def test_odd_arguments_and_variables_reach_the_program_unchanged(self):
        self.start_server()
        texts = ["", " ", " two  words ", "\"'", "<&>", "&amp;", "]]>", "${x}", "$$", "$${x}", "${port}", "${copy}",
                 "${node.os}", "$PATH", "$", "a\\", "#", "a=b=c", "é日本", "a\r\n\tb\n", "*", "--", "--help",
                 "--Ice.Config=missing"]
        variables = {f"V{number}": text for number, text in enumerate(texts)}
        options = [word for name, text in variables.items() for word in ("--env", f"{name}={text}")]
        self.muster("run", "web", "--check", "/health?a=1&b=2", *options, "--env", "URL=http://x:{port}/{port}",
                    "--", "./web", *texts)
        [port] = self.ports()
        copy = ask(port)
        self.assertEqual(copy["arguments"], texts)
        self.assertEqual({name: copy["environment"].get(name) for name in variables}, variables)
        self.assertEqual(copy["environment"]["URL"], f"http://x:{port}/{port}")

    def test_relative_paths_start_at_the_folder_of_the_command_and_a_bare_name_is_in_the_path(self):
        self.start_server()
        work = self.folder / "my <work> ${x}"
        work.mkdir()
        self.muster("run", "web", "--dir", work.name, "--check", "tcp", "--", "../home/web")
        copy = ask(*self.ports())
        self.assertEqual((copy["program"], copy["directory"], copy["arguments"]), (str(self.web), str(work), []))
        self.muster("run", "bare", "--check", "tcp", "--", "env", "./web")
        self.assertEqual(ask(*self.ports("bare"))["program"], "./web")

    def test_the_same_command_changes_nothing_and_its_hints_work(self):
        self.start_server()
        self.assertNotIn("Nothing has changed", self.muster("run", "web", *WEB))
        ports, [first] = self.ports(), self.starts()
        passing, *hints = self.muster("run", "web", *WEB).splitlines()
        self.assertEqual((passing, self.starts()), ("web: 1 of 1 passing", [first]))
        self.assertIn("Nothing has changed", hints[0])
        restart, remove = (shlex.split(hint.partition(": muster ")[2]) for hint in hints)
        self.muster(*restart)
        self.assertEqual(self.wait_ports(1), ports)
        self.assertEqual([first, ask(*ports)["pid"]], self.starts())
        self.muster(*remove)
        wait_until(lambda: not any(map(is_alive, self.starts())), "the program has ended")
        self.assertEqual((self.wait_ports(0), self.servers("id")), ([], {}))

    def test_the_printed_descriptor_deploys_and_is_what_the_command_would_deploy(self):
        self.start_server()
        words = ("--copies", 2, "--env", "COLOUR=red & blue", *WEB, "${x}")
        file = self.folder / "web.xml"
        file.write_text(self.muster("run", "web", "--print", *words))
        self.assertEqual(self.servers("id"), {})
        self.muster("app", "sync", file, "--wait")
        for port in self.wait_ports(2):
            copy = ask(port)
            self.assertEqual((copy["arguments"][1:], copy["environment"]["COLOUR"]), (["${x}"], "red & blue"))
        self.assertIn("Nothing has changed", self.muster("run", "web", *words))

    def test_printing_needs_no_grid(self):
        text = run(MUSTER, "run", "web", "--print", "--copies", "3", "--on", "x,y", "--", "/bin/web").stdout
        self.assertRegex(text, r'(?s)<node name="x">.*copy="1".*copy="3".*<node name="y">.*copy="2"')

    def test_a_descriptor_by_hand_gets_a_port_and_no_ice_argument(self):
        self.start_server()
        check = {"Muster.Check": "http://localhost:{port}/health"}
        self.deploy(self.server_xml(PLAIN | check, "port={port}", "", more="<env>OWN={port} $HOME</env>"))
        [port] = self.wait_ports(1)
        copy = ask(port)
        self.assertEqual((copy["arguments"], copy["environment"]["OWN"]), ([f"port={port}", ""], f"{port} $HOME"))


class RefusalTest(RunTest):
    def assert_refused(self, *words, says, status):
        result = run(*self.command("run", *words))
        self.assertEqual((result.returncode, result.stdout), (status, ""), result.stderr)
        self.assertRegex(result.stderr, r"\A(muster: error: )?muster run: [^\n]*\n\Z")
        self.assertIn(says, result.stderr)

    def test_a_name_that_differs_only_in_case_does_not_join_the_service(self):
        self.start_server()
        self.muster("run", "web", "--on-demand", *WEB)
        self.assertIn("there is an application 'web'", self.muster("run", "WEB", *WEB, status=1))

    def test_bad_input_gets_one_sentence_and_deploys_nothing(self):
        self.start_server()
        for words, sentence in (
                ([], "must follow `--`"),
                (["web", "./web"], "must follow `--`"),
                (["web", "--"], "must follow `--`"),
                (["web", "--", ""], "must follow `--`"),
                ([*WEB], "NAME"),
                (["my.web", *WEB], "letters, digits"),
                (["w" * 64, *WEB], "up to 63"),
                (["Consul", *WEB], "built in"),
                (["web", "--port", "80000", *WEB], "--port"),
                (["web", "--copies", "-1", *WEB], "--copies"),
                (["web", "--copies", "2", "--tag", "blue"], "only --copies"),
                (["web", "--start-first", "--port", "8080", *WEB], "exclude each other"),
                (["web", "--stop-signal", "STOP", *WEB], "--stop-signal"),
                (["web", "--stop-timeout", "0s", *WEB], "from 1s to 1h"),
                (["web", "--copies", "many", *WEB], "--copies"),
                (["web", "--env", "COLOUR", *WEB], "NAME=VALUE"),
                (["web", "--env", "=red", *WEB], "NAME=VALUE"),
                (["web", "--check", "health", *WEB], "--check"),
                (["web", "--check", "ice", *WEB], "--check"),
                (["web", "--check", "none", "--on-demand", *WEB], "needs a check"),
                (["web", "--grace", "soon", *WEB], "--grace"),
                (["web", "--grace", "0", *WEB], "from 100ms to 1h"),
                (["web", *WEB, "a\ufffeb"], "cannot hold"),
                (["web", "--delay", "soon", *WEB], "--delay"),
                (["web", *WEB, "a\x01b"], "control character"),
                (["web", *WEB, "a\udcffb"], "not UTF-8")):
            with self.subTest(words=words):
                self.assert_refused(*words, says=sentence, status=2)
        self.assertEqual(self.servers("id"), {})

    def test_it_leaves_an_application_alone_that_it_has_not_made(self):
        self.start_server()
        self.deploy(self.server_xml(PLAIN, "by-hand", activation="manual"), name="web")
        before = self.agent.api(self.agent.token).get("/applications/web")
        self.assert_refused("web", *WEB, says="was not made by `muster run`", status=1)
        self.assertEqual(self.agent.api(self.agent.token).get("/applications/web"), before)

    def test_it_says_why_it_finds_no_node_or_has_no_right(self):
        server = self.agent = self.grid.add_server("a").start()
        commands = [(self.command("run", "web", *WEB), "start its agent with --run-programs"),
                    (self.command("run", "web", "--on", "a", *WEB), "node 'a' runs no programs"),
                    (self.command("run", "web", "--on", "x", *WEB), "there is no node 'x'")]
        # Only at the first server does a command find the first token.
        self.agent = self.grid.add_agent("n", server).start()
        commands.append((self.command("run", "web", *WEB), "MUSTER_TOKEN"))
        # Each waits a few seconds for the grid to settle, so they run side by side.
        for program, sentence in [(self.enterContext(Program(*command)), sentence) for command, sentence in commands]:
            self.assertEqual((program.wait_end(), program.lines, len(program.errors)), (1, [], 1), program.errors)
            self.assertIn(sentence, program.errors[0])
        self.assertEqual(self.servers("id"), {})

    def test_a_descriptor_whose_properties_make_no_sense_is_refused(self):
        self.start_server()
        adapter = '<adapter name="Hello" endpoints="tcp -h 127.0.0.1"/>'
        for properties, more, sentence in (
                ({"Muster.Ice": "no"}, "", "expected 0 or 1"),
                ({"Muster.Service.OnDemand": "yes"}, "", "expected 0 or 1"),
                ({"Muster.Service.OnDemand": "1"}, "", 'needs activation="on-demand"'),
                ({"Muster.Service.Name": None}, "", "must be set together"),
                ({"Muster.Service.Port": "80", "Muster.Check": "tcp:{port}"}, "", "Muster.Check"),
                ({"Muster.Check": "ice"}, "", "Muster.Ice=0"),
                ({}, adapter, "cannot have adapters")):
            with self.subTest(properties=properties, more=more):
                self.assertIn(sentence, self.deploy(self.server_xml(PLAIN | properties, more=more), status=1))


class UpdateTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def versions(self, count):
        return [ask(port)["arguments"][1] for port in self.wait_ports(count)]

    def test_a_client_gets_every_answer_while_the_copies_roll(self):
        self.muster("run", "web", "--copies", 2, "--check", "/health", *WEB, "v1")
        seen, is_done = set(), threading.Event()

        def poll():
            while not is_done.wait(0.02):
                entries = self.agent.consul.get("health/service/web?passing")
                self.assertTrue(entries, "no copy passes")
                seen.update(ask(entry["Service"]["Port"])["arguments"][1] for entry in entries)

        with ThreadPoolExecutor() as pool:
            client = pool.submit(poll)
            try:
                self.assertIn("2 of 2 passing", self.muster("run", "web", "--copies", 2, "--check", "/health", *WEB,
                                                            "v2"))
            finally:
                is_done.set()
            client.result()
        self.assertEqual((seen, self.versions(2), len(self.starts())), ({"v1", "v2"}, ["v2", "v2"], 4))

    def test_an_update_that_fails_goes_back_and_quotes_only_the_failed_process(self):
        self.muster("run", "web", "--copies", 2, *WEB, "say=all is well")
        before = self.servers("pid")
        output = self.muster("run", "web", "--copies", 2, "--delay", 0, *WEB, "say=no database", "exit=3", status=1)
        self.assertRegex(output, "the update was rolled back.*exit code 3.*ends with: no database\n")
        self.assertEqual(self.versions(2), ["say=all is well"] * 2)
        self.assertEqual(self.servers("pid")["web-2"], before["web-2"])
        wait_equal(self.problems, {})

    def test_an_update_that_fails_its_check_goes_back(self):
        self.muster("run", "web", *WEB, "v1")
        output = self.muster("run", "web", "--delay", 0, "--check", "/missing", "--grace", "100ms", *WEB, "v2",
                             status=1)
        self.assertRegex(output, "the update was rolled back.*fails its check")
        self.assertEqual(self.versions(1), ["v1"])

    def test_suggested_commands_do_not_lead_to_another_grid(self):
        option = ("--agent", self.agent.address)
        run_web = ("run", "web", *option, "--copies", 2, *WEB)
        for words, suggestion in ((run_web, "app remove web"),
                                  (run_web, "servers restart --app web"),
                                  (("servers", "stop", "web-1", *option), "servers disable web-1"),
                                  (("run", "web", "--copies", 0, *option), "run web --copies 2")):
            self.assertIn(f": muster {suggestion} {' '.join(option)}\n", self.muster(*words))

    def test_a_first_run_that_fails_says_why_and_the_next_command_mends_it(self):
        output = self.muster("run", "web", *WEB, "say=no database", "exit=3", status=1)
        self.assertRegex(output, "exit code 3.*ends with: no database\n")
        self.assertIn("muster app remove web", output)
        output = self.muster("run", "web", "--delay", 0, *WEB, "exit=4", status=1)
        self.assertIn("exit code 4; but the previous version", output, "a silent process has no output to quote")
        output = self.muster("run", "web", "--delay", 0, "--", "./wbe", status=1)
        self.assertIn(f"cannot execute '{self.folder}/wbe'", output)
        self.assertIn("1 of 1 passing", self.muster("run", "web", "--delay", 0, *WEB))
        wait_equal(self.problems, {})


class PlacementTest(RunTest):
    def setUp(self):
        super().setUp()
        server = self.start_server()
        self.second = self.grid.add_agent("b", server, "--run-programs").start()
        self.grid.add_agent("idle", server).start()

    def run_copies(self, count, *options):
        self.assertIn(f"{count} of {count} passing", self.muster("run", "web", "--copies", count, *options, *WEB))
        return list(self.servers("node").values())

    def test_copies_are_spread_over_the_nodes_that_run_programs_and_stay_there(self):
        self.assertEqual(self.run_copies(4), ["a", "b", "a", "b"])
        first = self.servers("pid")
        self.grid.add_agent("c", self.agent, "--run-programs").start()
        self.assertEqual(self.run_copies(4), ["a", "b", "a", "b"])
        self.assertEqual(self.run_copies(5), ["a", "b", "a", "b", "c"])
        self.assertEqual(len(set(self.wait_ports(5, self.second))), 5)
        self.assertEqual(self.run_copies(1, "--delay", 0), ["a"])
        self.assertEqual(self.servers("pid"), {"web-1": first["web-1"]})
        wait_equal(lambda: list(filter(is_alive, self.starts())), [first["web-1"]])

    def test_a_change_of_the_copies_alone_keeps_to_the_chosen_nodes(self):
        self.run_copies(1, "--on", "b")
        for count in (0, 2):
            self.muster("run", "web", "--copies", count, "--delay", 0)
        self.assertEqual(list(self.servers("node").values()), ["b", "b"])

    def test_copies_return_to_the_nodes_that_have_their_files_after_zero_copies(self):
        self.assertEqual(self.run_copies(2), ["a", "b"])
        self.assertIn("muster run web --copies 2", self.muster("run", "web", "--copies", 0, "--delay", 0))
        self.muster("run", "other", "--on", "a", *WEB)
        self.muster("run", "web", "--copies", 1)
        self.assertEqual(self.servers("node")["web-1"], "a")

    def test_on_chooses_the_nodes_and_moves_a_copy_off_a_node_that_is_down(self):
        self.assertEqual(self.run_copies(2, "--on", "b"), ["b", "b"])
        self.second.stop()
        self.wait_ports(0)
        self.assertIn("node 'b'", self.muster("run", "web", "--replace", "--copies", 2, *WEB, status=1))
        self.assertEqual(self.run_copies(2, "--on", "a", "--delay", 0), ["a", "a"])

    def test_keep_replaces_the_copies_of_a_dead_machine_and_no_others(self):
        self.grid.add_agent("c", self.agent, "--run-programs").start()
        self.assertEqual(self.run_copies(3, "--env", "V=1"), ["a", "b", "c"])
        pids = self.servers("pid")
        self.second.kill()
        os.kill(pids.pop("web-2"), signal.SIGKILL)
        wait_until(lambda: "node_down b" in self.problems(), "b is down")
        listed = self.muster("servers", "list", "--node", "b")
        self.assertIn("web-2", listed)
        self.assertNotRegex(listed, "web-[13]")
        self.assertEqual(self.muster("run", "web", "--keep", "--on", "a,c").splitlines(),
                         ["web changes:", "  ~ copy web-2: on b -> on a", "web: 3 of 3 passing",
                          "To remove it: muster app remove web",
                          "muster run: warning: node 'b' is unreachable, so these servers may keep running there until "
                          "it connects: web-2"])
        self.assertEqual(self.servers("node"), {"web-1": "a", "web-2": "a", "web-3": "c"})
        self.assertLess(pids.items(), self.servers("pid").items(), "the other copies keep running")
        self.assertEqual([ask(port)["environment"]["V"] for port in self.wait_ports(3)], ["1"] * 3)
        wait_until(lambda: "agent_missing b" in self.problems(), "b is missing")
        self.muster("nodes", "forget", "b")
        wait_equal(self.problems, {})


class PortTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()
        self.muster("run", "web", *WEB)
        [self.port] = self.ports()

    def wait_served_by_start(self, number):
        """Waits until DNS leads to the process of this start, and returns its port."""
        wait_until(lambda: ask(*self.ports())["pid"] == self.starts()[number - 1], f"start {number} serves")
        self.assertEqual(len(self.starts()), number)
        return self.wait_ports(1)[0]

    def test_a_copy_keeps_its_port_when_it_or_its_agent_starts_again(self):
        self.muster("servers", "signal", "web-1", "SIGKILL")
        self.assertEqual(self.wait_served_by_start(2), self.port)
        self.agent.reload()
        self.assertEqual(self.wait_served_by_start(2), self.port)
        self.agent.stop()
        self.agent.start()
        self.assertEqual(self.wait_served_by_start(3), self.port)

    def test_a_copy_whose_port_is_taken_gets_another_and_keeps_that(self):
        self.agent.stop()
        with socket.create_server(("127.0.0.1", self.port)):
            self.agent.start()
            other = self.wait_served_by_start(2)
        self.assertNotEqual(other, self.port)
        self.agent.reload()
        self.assertEqual(self.wait_served_by_start(2), other)
        self.agent.stop()
        self.agent.start()
        self.assertEqual(self.wait_served_by_start(3), other)


class OutputTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server(Muster__Node__OutputSizeMax=1)
        self.muster("run", "web", *WEB)
        [self.port] = self.ports()
        self.file = self.agent.data / "output" / "web-1.out"

    def write_lines(self, first, last):
        """Returns when the lines are written, and the file is within its limit again."""
        ask(self.port, f"/write/{first}/{last}")
        ask(self.port)
        wait_until(lambda: any(file.read_text().endswith(f".{last}\n") for file in self.file.parent.glob("web-1.out*")),
                   "the last line has arrived")
        wait_until(lambda: self.file.stat().st_size <= MIB, "the file is small again")

    def test_a_flood_of_output_leaves_its_newest_lines_in_two_small_files(self):
        self.write_lines(1, 8000)
        self.write_lines(8001, 8001)
        newer, older = (file.read_text() for file in sorted(self.file.parent.glob("web-1.out*")))
        self.assertTrue(MIB <= len(older) <= 2 * MIB, len(older))
        self.assertEqual((older + newer)[-6:], ".8001\n")
        self.assertEqual(len(self.starts()), 1)

    def test_a_follower_of_the_log_goes_on_after_the_file_was_emptied(self):
        self.write_lines(1, 1)
        follower = self.enterContext(Program(*self.command("servers", "logs", "-f", "--json", "web-1")))
        follower.wait_line(r"\.1\b")
        # Only the last line of each round takes the file beyond its limit, so that none is written while it is copied.
        for first, last in ((2, 1025), (1026, 1026), (1027, 2050), (2051, 2051)):
            self.write_lines(first, last)
            wait_until(lambda: len(follower.lines) >= last, f"the follower has {last} lines")
        numbers = [int(json.loads(line)["line"].lstrip(".")) for line in follower.lines]
        self.assertEqual(numbers, list(range(1, 2052)))


if __name__ == "__main__":
    unittest.main()
