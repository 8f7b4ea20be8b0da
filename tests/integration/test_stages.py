"""The stages of `.ci/run`, in a checkout whose `./dev` only notes its arguments."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.grid import WAIT_MAX_S, wait_until

SOURCES = Path(__file__).resolve().parents[2]
# If its last argument is the name of a file in `build`, it runs that file as a script.
DEV = """#!/usr/bin/env bash
echo "$*" >>build/calls
[ ! -f "build/${*: -1}" ] || source "build/${*: -1}"
"""


class StagesTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.checkout = self.folder / "checkout"
        shutil.copytree(SOURCES / ".ci", self.checkout / ".ci")
        shutil.copy(SOURCES / ".gitignore", self.checkout)
        (self.checkout / "dev").write_text(DEV)
        (self.checkout / "dev").chmod(0o755)
        (self.checkout / "build").mkdir()

    def start(self, *arguments):
        (self.checkout / "build/calls").write_text("")
        return self.enterContext(subprocess.Popen(
            ["env", "--default-signal=INT", self.checkout / ".ci/run", *arguments], start_new_session=True, text=True,
            env={**os.environ, "XDG_CACHE_HOME": str(self.folder / "cache")},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def finish(self, process, status):
        """Returns the first word that the summary has for each stage."""
        self.output = process.communicate(timeout=WAIT_MAX_S)[0]
        self.assertEqual(process.returncode, status, self.output)
        return dict(re.findall(r"(?m)^  (\S+) +(\w+)", self.output))

    def run_stages(self, *arguments, status=0):
        return self.finish(self.start(*arguments), status)

    def calls(self):
        return (self.checkout / "build/calls").read_text().splitlines()

    def test_a_plain_run_always_runs_the_usual_stages(self):
        for _ in range(2):
            summary = self.run_stages()
            self.assertEqual(self.calls(), ["test --no-skips", "check", "docs", "test extended --no-skips",
                                            r"test --no-skips tsan --filter ^tsan:(actor|os)\."])
            self.assertEqual([stage for stage in summary if summary[stage] == "passed"],
                             ["test", "check", "docs", "extended", "tsan-actors"])

    def test_all_begins_with_the_sanitizers_and_has_each_group_of_tests(self):
        self.assertEqual(set(self.run_stages("--all").values()), {"passed"})
        self.assertEqual(self.calls()[:2], ["test --no-skips asan", "test --no-skips tsan"])
        groups = re.findall(r"(?m)^  \[(\w+)\]=", (SOURCES / "tools/test/verb.sh").read_text("utf-8"))
        self.assertIn("upgrades", groups)
        for group in groups:
            self.assertRegex("\n".join(self.calls()), f"test --no-skips {group}")

    def test_all_fails_if_the_check_of_the_model_fails(self):
        (self.checkout / "build/model").write_text("exit 1")
        self.assertEqual(self.run_stages("--all", status=1)["model"], "FAILED")
        self.assertIn("check model", self.calls())

    def test_each_stage_runs_alone_and_then_all_has_nothing_left_to_do(self):
        for stage in self.run_stages("--status", status=1):
            self.assertEqual(self.run_stages(stage)[stage], "passed")
            self.assertNotEqual(self.calls(), [])
        for option in ("--status", "--all"):
            self.run_stages(option)
            self.assertEqual(self.calls(), [])

    def test_an_interrupted_run_goes_on_with_the_stages_that_have_not_passed(self):
        for number in (signal.SIGINT, signal.SIGTERM):
            (self.checkout / "content").write_text(number.name)
            # Like ctest, this ends by itself when it gets the signal.
            (self.checkout / "build/tsan").write_text("trap 'exit 1' INT TERM; echo waits >>build/calls; tail -f dev")
            process = self.start("--all")
            wait_until(lambda: "waits" in self.calls(), "the second stage runs")
            os.killpg(process.pid, number)
            summary = self.finish(process, 128 + number)
            self.assertEqual((summary["asan"], summary["tsan"], summary["check"]), ("passed", "interrupted", "due"))
            (self.checkout / "build/tsan").unlink()
            self.run_stages("--all")
            self.assertEqual(self.calls()[:2], ["test --no-skips tsan", "test --no-skips"])

    def test_a_failed_stage_stops_no_other_and_is_due_although_it_had_passed(self):
        self.run_stages("docs")
        (self.checkout / "build/docs").write_text("exit 1")
        summary = self.run_stages(status=1)
        self.assertEqual((summary["docs"], summary["test"]), ("FAILED", "passed"))
        self.assertEqual(self.run_stages("--status", status=1)["docs"], "due")

    def test_the_end_of_a_run_shows_why_an_earlier_stage_has_failed(self):
        (self.checkout / "build/check").write_text("echo 'a header is missing' >&2; exit 1")
        self.run_stages(status=1)
        self.assertIn("a header is missing", self.output.partition("==== Stage tsan-actors")[2])

    def test_a_stage_that_has_passed_counts_in_each_checkout_of_the_same_content_and_in_no_other(self):
        self.run_stages("asan")
        self.checkout = shutil.copytree(self.checkout, self.folder / "clone", ignore=shutil.ignore_patterns("build"))
        (self.checkout / "build").mkdir()
        self.assertEqual(self.run_stages("--status", status=1)["asan"], "passed")
        (self.checkout / "uncommitted.cpp").touch()
        self.assertEqual(self.run_stages("--status", status=1)["asan"], "due")
        (self.checkout / "uncommitted.cpp").unlink()
        self.assertEqual(self.run_stages("--status", status=1)["asan"], "passed")

    def test_a_stage_during_which_a_file_changes_counts_for_neither_content(self):
        (self.checkout / "build/asan").write_text("touch new.cpp")
        self.assertEqual(self.run_stages("asan", status=1)["asan"], "due")
        (self.checkout / "new.cpp").unlink()
        self.assertEqual(self.run_stages("--status", status=1)["asan"], "due")

    def test_a_change_that_is_taken_back_during_a_stage_is_no_success(self):
        (self.checkout / "old.cpp").write_text("old")
        os.utime(self.checkout / "old.cpp", (1, 1))
        (self.checkout / "build/asan").write_text("printf new >old.cpp; printf old >old.cpp")
        self.assertEqual(self.run_stages("asan", status=1)["asan"], "due")

    def test_runs_in_one_checkout_do_not_abort_each_other(self):
        for process in [self.start("docs") for _ in range(5)]:
            self.assertNotIn("fatal", process.communicate(timeout=WAIT_MAX_S)[0])
        self.assertEqual(self.run_stages("--status", status=1)["docs"], "passed")

    def test_an_unknown_stage_gets_one_line_before_any_runs(self):
        for arguments in (["docs", "asna"], ["asan tsan"], ["--all", "docs"], [""]):
            self.run_stages(*arguments, status=2)
            self.assertRegex(self.output, r'\A\.ci/run: there is no stage ".*"; the stages are asan .*\n\Z')
            self.assertEqual(self.calls(), [])


if __name__ == "__main__":
    unittest.main()
