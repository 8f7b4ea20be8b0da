"""The tree of commands as a user meets it: help, manual pages, guesses, `--json`, and completion in real shells."""

import itertools
import json
import os
import re
import tempfile
import unittest
from pathlib import Path

from support.commands import muster, run
from support.descriptors import XML
from support.grid import MUSTER, Grid, wait_until
from support.ports import free_port
from support.run_test import RunTest
from support.terminal import Terminal

REFERENCE = Path(__file__).resolve().parents[2] / "docs" / "reference" / "commands.md"
WEB = ("--", "./web", "port={port}")


def report(*words, status=0):
    """What the command writes with `--json`."""
    result = run(MUSTER, *words, "--json")
    assert result.returncode == status, result.stderr
    return json.loads(result.stdout)


class WithoutGridTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_help_and_version_are_commands(self):
        self.assertEqual(muster("help"), muster("--help"))
        self.assertEqual(muster("help", "run"), muster("run", "--help"))
        self.assertEqual(muster("version"), muster("--version"))
        self.assertEqual(f"muster {report('version')['version']}\n", muster("version"))

    def test_a_typo_fails_with_a_suggestion(self):
        self.assertEqual(muster("stauts", status=2),
                         "muster: error: stauts: no such verb; did you mean `muster status`?\n")
        self.assertIn("did you mean `muster token list`?", muster("tokens", "ls", status=2))
        self.assertIn("did you mean --join?", muster("agent", "--jion", "a", status=1))

    def test_each_command_has_a_manual_page_with_the_options_of_its_help(self):
        commands = re.findall(r"(?m)^## (muster.*)$", REFERENCE.read_text())
        folder = Path(os.environ["MUSTER_BUILD"], "man")
        pages = {command: folder / (command.replace(" ", "-") + ".1") for command in commands}
        self.assertCountEqual(folder.iterdir(), pages.values())
        for command, page in pages.items():
            with self.subTest(command):
                rendered = run("groff", "-man", "-ww", "-Tutf8", "-P-cbou", page)
                self.assertEqual((rendered.returncode, rendered.stderr), (0, ""))
                for option in re.findall(r"--[a-z][a-z-]+", muster(*command.split()[1:], "--help")):
                    self.assertIn(option, re.sub(r"-\n +", "-", rendered.stdout))

    def test_token_ls_makes_a_token_as_released_and_says_so(self):
        result = run(MUSTER, "token", "ls")
        self.assertEqual(result.returncode, 0)
        self.assertRegex(result.stdout, r"\Amuster_\w+\n\Z")
        self.assertIn("Made a new token named 'ls'", result.stderr)
        self.assertIn("did you mean `muster token list`?", result.stderr)
        self.assertRegex(result.stderr, r"\A(#.*\n)+ls read \w+\n\Z", "it is still fit for a file of tokens")

    def test_a_token_for_a_file_is_explained_only_on_a_terminal(self):
        file = self.folder / "tokens"
        self.assertRegex(muster("token", "ann", "--file", file), r"\Amuster_\w+\n\Z")
        with Terminal(MUSTER, "token", "rm", "--file", str(file), cwd=self.folder) as terminal:
            terminal.read_until("did you mean `muster token remove`?")
        made = report("token", "bo", "--right", "admin", "--file", file)
        self.assertEqual(file.read_text().splitlines()[-1], f"bo admin {made['hash']}")

    def test_certificates_take_a_time_with_a_unit_and_report_as_json(self):
        authority, machine = str(self.folder / "ca"), str(self.folder / "a")
        self.assertEqual(report("tls", "authority", authority, "--days", "240h"), {"folder": authority, "days": 10})
        made = report("tls", "certificate", "a", "--ca", authority, "--out", machine, "--server", "--days", "2d")
        self.assertEqual((made["folder"], made["name"], made["role"]), (machine, "a", "server"))
        self.assertIn("localhost", made["hosts"])
        for days, status in ((1, 0), (3, 1)):
            still_valid = run("openssl", "x509", "-in", machine + "/cert.pem", "-checkend", str(days * 86400))
            self.assertEqual(still_valid.returncode, status)


class ReplicaTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.folder = Path(self.grid.directory)

    def test_ping_reports_each_endpoint_as_json(self):
        locator = f"{self.grid.locator}:tcp -h 127.0.0.1 -p {free_port()}"
        up, down = report("ping", "--locator", locator, "--timeout", "20s", status=1)["endpoints"]
        self.assertEqual((up["up"], up["registry"], up["failure"]), (True, "TestGrid/Registry", None))
        self.assertGreater(up["round_trip_us"], 0)
        self.assertEqual((down["up"], down["registry"], down["round_trip_us"]), (False, None, None))
        self.assertTrue(down["failure"])

    def test_the_verbs_of_db_report_as_json(self):
        (self.folder / "app.xml").write_text(XML)
        muster("app", "add", self.folder / "app.xml", "--locator", self.grid.locator)
        backup, restored, file, imported = (str(self.folder / name) for name in ("b", "r", "grid.json", "i"))
        self.assertGreater(report("db", "backup", self.master.database, backup)["bytes"], 0)
        self.assertEqual(report("db", "restore", backup, restored)["database"], restored)
        statistics = report("db", "stat", self.master.database)
        self.assertEqual((statistics["term"], statistics["last_role"]), (1, "master"))
        self.assertIn(f"last change {statistics['last_change']}\n", muster("db", "stat", self.master.database))
        self.assertEqual(report("db", "check", restored)["records"],
                         sum(table["records"] for table in report("db", "stat", restored)["tables"].values()))
        counts = report("db", "export", restored, file)["counts"]
        self.assertEqual(counts["applications"], 1)
        self.assertEqual(run(MUSTER, "db", "export", restored, "-", "--json").stdout, Path(file).read_text())
        for outcome in ("imported", "unchanged"):
            self.assertEqual(report("db", "import", file, imported),
                             {"database": imported, "outcome": outcome, "counts": counts, "skipped": []})


class AgentTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def test_singular_and_plural_give_the_same_list(self):
        for one, many in (("node", "nodes"), ("replica", "replicas"), ("token", "tokens")):
            self.assertEqual(self.muster(one, "list", "-q"), self.muster(many, "list", "-q"))
        self.assertEqual(self.muster("node", "list", "-q"), "a\n")

    def test_the_name_that_run_was_given_works_in_the_commands_after_it(self):
        self.muster("run", "web", "--", "sh", "-c", "echo hello; exec sleep 600")
        wait_until(lambda: self.muster("servers", "logs", "web") == "hello\n", "the output is shown")
        self.assertIn("did you mean --app web?", self.muster("servers", "stop", "web", status=1))
        self.assertNotIn("did you mean", self.muster("servers", "stop", "wob", status=1))
        self.assertIn("removed", self.muster("remove", "web"))
        self.assertEqual(self.servers("state"), {})

    def test_run_reports_as_json(self):
        def deploy(*words, status=0):
            result = run(*self.command("run", "web", "--json", *words))
            self.assertEqual(result.returncode, status, result.stderr)
            return json.loads(result.stdout)
        for is_changed in (True, False):
            report = deploy("--copies", 2, *WEB)
            self.assertEqual(bool(report.pop("changes")), is_changed)
            self.assertEqual(report,
                             {"name": "web", "copies": 2, "passing": 2, "asleep": 0, "away": 0, "changed": is_changed})
        self.assertEqual(deploy("--print", *WEB),
                         {"name": "web", "descriptor": self.muster("run", "web", "--print", *WEB)})

    def test_a_failure_with_json_does_not_leave_standard_output_empty(self):
        closed = f"--agent 127.0.0.1:{free_port()}"
        for line in (f"status {closed}", f"events {closed}", f"ping {closed}", "run web -- /missing", "logs nothing",
                     "servers stop nothing", "nodes drain nothing", "token create admin", "token ann --file no/file",
                     "tls certificate b --ca nothing", "backup save .", "backup restore nothing", "db stat nothing",
                     "db export nothing file", "db import nothing db", "db diverged nothing",
                     "receptionist --config nothing"):
            with self.subTest(line):
                options, dashes, program = line.partition(" -- ")
                result = run(*self.command(*f"{options} --json{dashes}{program}".split()))
                self.assertEqual(result.returncode, 1, result.stderr)
                [error] = json.loads(result.stdout)["errors"]
                self.assertIn(f"error: {error['message']}\n", result.stderr)
                self.assertEqual(error["code"] == "already_exists", line in ("token create admin", "backup save ."))
        for line, status in (("status --json --wrong", 2), ("run web --json", 2), ("db stat nothing", 1),
                             ("db export nothing - --json", 1)):
            result = run(*self.command(*line.split()))
            self.assertEqual((result.returncode, result.stdout), (status, ""), line)

    def test_a_failure_after_a_result_adds_no_second_json_document(self):
        self.muster("backup", "save", "saved")
        self.muster("run", "web", *WEB)
        result = run(*self.command("backup", "restore", "saved", "--json"))
        self.assertEqual((result.returncode, list(json.loads(result.stdout))), (1, ["differences"]))

    def test_a_registered_tag_does_not_become_code_in_the_shell(self):
        self.agent.consul.register("a", Tags=["v$(touch hit)", "w';touch hit;'", "x`touch hit`"])
        variables = (f"PATH={os.path.dirname(MUSTER)}:{os.environ['PATH']}", f"MUSTER_ADDR={self.agent.address}",
                     "HISTFILE=/dev/null")
        for shell, option, setup in (("bash", "--norc", ""), ("zsh", "-f", "autoload compinit; compinit -uD;")):
            with Terminal("env", *variables, shell, option, cwd=self.folder) as terminal:
                terminal.type(f'{setup} source <(muster completion {shell}); muster() {{ echo "$((6 * 7))<$*>"; }}\n')
                for quote, start in itertools.product(("", "'", '"'), "vwx"):
                    # Bash offers nothing after a quote, and so leaves it open. Zsh completes and closes it.
                    closing = quote if shell == "bash" else ""
                    terminal.type(f"muster services list --tag {quote}{start}\t{closing}\n")
                    terminal.read_until("42<services list --tag " + start)
        self.assertFalse((self.folder / "hit").exists())

    def test_bash_and_zsh_complete_live_names_of_the_right_kind(self):
        self.muster("run", "shop", "--tag", "blue", *WEB)
        self.muster("services", "register", "store", "--id", "s:1 x", "--port", "80")
        (self.folder / "shop.xml").touch()
        (self.folder / "shelf").mkdir()
        cases = (("app remove s\t", "app remove shop"),
                 ("servers stop s\t", "servers stop shop-1"),
                 ("server list --app s\t--node=\t", "server list --app shop --node=a"),
                 ("servers list --group \t", "servers list --group shop"),
                 ("services describe st\t", "services describe store"),
                 ("services list --tag \t", "services list --tag blue"),
                 ("services deregister \t", "services deregister s:1 x"),
                 ("services deregister s:\t", "services deregister s:1 x"),
                 ("services deregister 's\t", "services deregister s:1 x"),
                 ("node dr\t\t", "node drain a"),
                 ("replicas promote \t", "replicas promote a"),
                 ("token remove \t", "token remove admin"),
                 ("run x --on b,\t--cop\t", "run x --on b,a --copies"),
                 ("run x -- ./w\t", "run x -- ./web"),
                 ("app sync sho\t", "app sync shop.xml"),
                 ("db stat s\tx", "db stat shelf/x"),
                 ("token create sho\t", "token create sho"),
                 (f"nodes drain --agent 127.0.0.1:{free_port()} \tz", r"nodes drain --agent \S+ z"))
        variables = (f"PATH={os.path.dirname(MUSTER)}:{os.environ['PATH']}", f"MUSTER_ADDR={self.agent.address}",
                     "HISTFILE=/dev/null")
        for shell, option, setup in (("bash", "--norc", ""), ("zsh", "-f", "autoload compinit; compinit -uD;")):
            with Terminal("env", *variables, shell, option, cwd=self.folder) as terminal:
                # Completion calls the program through `timeout`, so this function only shows the finished line.
                terminal.type(f'{setup} source <(muster completion {shell}); muster() {{ echo "$((6 * 7))<$*>"; }}\n')
                terminal.type("muster ready\n")
                terminal.read_until("42<ready>")
                for keys, line in cases:
                    with self.subTest(shell=shell, keys=keys):
                        terminal.type(f"muster {keys}\n")
                        terminal.read_until("42<")
                        self.assertRegex(terminal.read_until(">"), rf"\A{line}\Z")


if __name__ == "__main__":
    unittest.main()
