"""The files of a program on its machine: that of its variables, and those of its output."""

import json
import os
import subprocess
import time
import unittest
from pathlib import Path

from support.grid import wait_until
from support.privileges import needs_users
from support.run_test import RunTest, ask
from support.services import wait_equal


class EnvironmentFileTest(RunTest):
    def run_with(self, file, *options, status=0):
        return self.muster("run", "web", "--env-file", file, "--delay", "0s", *options, "--", "./web", "port={port}",
                           status=status)

    def variables(self):
        return ask(self.wait_ports(1)[0])["environment"]

    def test_the_values_reach_the_program_at_each_start_and_never_the_registry(self):
        self.start_server()
        file = self.folder / "web.env"
        file.write_bytes(b"\xef\xbb\xbf# saved on Windows\r\nexport PASSWORD='s3cret $x'\r\nMOOD=file\r\nPORT=1")
        self.run_with("web.env", "--env", "MOOD=option")
        self.assertEqual([self.variables()[name] for name in ("PASSWORD", "MOOD")], ["s3cret $x", "option"])
        self.assertNotEqual(self.variables()["PORT"], "1")
        for stored in self.agent.data.rglob("*"):
            self.assertFalse(stored.is_file() and b"s3cret" in stored.read_bytes(), stored)
        file.write_text("PASSWORD=other")
        self.muster("servers", "restart", "web-1", "--delay", "0s")
        self.assertEqual(self.variables()["PASSWORD"], "other")

    def test_a_file_that_cannot_be_used_fails_the_start_with_its_name(self):
        self.start_server()
        os.mkfifo(self.folder / "pipe")
        (self.folder / "open").write_text("A='s3cret")
        for name, reason in (("missing", "No such file"), ("pipe", "not a regular file"), ("open", "line 1 has no")):
            failure = self.run_with(name, status=1)
            self.assertRegex(failure, f"{self.folder}/{name}'.*{reason}")
            self.assertNotIn("s3cret", failure)
            self.muster("app", "remove", "web")
        self.assertIn("missing", self.run_with("missing", "--on-demand", status=1))

    @needs_users
    def test_an_administrator_reads_only_what_the_user_can_or_the_owner_offers(self):
        offered, private = Path(self.grid.directory, "offered"), Path(self.grid.directory, "private")
        for folder in (offered, private):
            folder.mkdir(0o700)
            (folder / "web.env").write_text("PASSWORD=s3cret")
        self.start_server(Muster__Node__EnvironmentFolder=offered)
        database = self.agent.data / "registry"
        database.chmod(0o700)
        (database / "muster.lock").chmod(0o644)
        [lock] = (one.name for one in Path(f"/proc/{self.agent.process.pid}/fd").iterdir()
                  if one.resolve() == database / "muster.lock")

        def assert_refused(path):
            self.assertIn("Permission denied", self.run_with(path, status=1))
            self.muster("app", "remove", "web")

        for path in (private / "web.env", f"/proc/self/fd/{lock}", "/proc/self/environ"):
            assert_refused(path)
        offered.chmod(0o702)
        assert_refused(offered / "web.env")
        offered.chmod(0o700)
        self.run_with(offered / "web.env")
        self.assertEqual(self.variables()["PASSWORD"], "s3cret")


class OutputTest(RunTest):
    def run_script(self, text, *options):
        """`step NAME` in the script waits until the file NAME exists."""
        script = f"step() {{ until [ -e $1 ]; do sleep 0.02; done; }}; {text}; exec ./web"
        self.muster("run", "web", "--check", "none", *options, "--", "sh", "-c", script)

    def test_both_streams_come_in_their_order_and_with_times_on_request(self):
        self.start_server()
        self.run_script("echo one; step 1; echo two >&2; step 2; printf three")
        for step, shown in (("1", "one\n"), ("2", "one\ntwo\n"), ("3", "one\ntwo\nthree\n")):
            wait_equal(lambda: self.muster("logs", "web"), shown)
            (self.folder / step).touch()
        self.assertRegex(self.muster("logs", "web", "-t", "-n", 1), r"^20\d\d-\S+Z three\n$")
        self.assertEqual([(one["file"], one["line"], "time" in one)
                          for one in map(json.loads, self.muster("logs", "web", "--json").splitlines())],
                         [("stdout", "one", True), ("stderr", "two", True), ("stdout", "three", True)])
        self.assertEqual(self.muster("logs", "web", "--file", "stderr"), "two\n")
        self.assertEqual((self.agent.data / "output/web-1.out").read_text(), "one\nthree")

    def test_a_line_that_the_other_stream_interrupts_stays_whole(self):
        self.start_server()
        self.run_script(r"printf 'a\303'; step 1; echo between >&2; step 2; printf '\244b\n'")
        for step, shown in (("1", "a\n"), ("2", "between\na\n"), ("3", "between\naäb\n")):
            wait_equal(lambda: self.muster("logs", "web"), shown)
            (self.folder / step).touch()
        self.assertEqual([json.loads(line)["line"] for line in self.muster("logs", "web", "--json").splitlines()],
                         ["between", "aäb"])

    def test_a_follower_shows_an_unfinished_line_and_goes_on_with_it(self):
        self.start_server()
        self.run_script("printf loading; step 1; echo ' done'")
        shown = self.folder / "shown"
        with shown.open("w") as file, subprocess.Popen(self.command("logs", "web", "-f"), stdout=file) as follower:
            try:
                wait_equal(shown.read_text, "loading")
                (self.folder / "1").touch()
                wait_equal(shown.read_text, "loading done\n")
            finally:
                follower.kill()

    def test_the_last_lines_are_there_just_after_a_rotation(self):
        self.start_server(Muster__Node__OutputSizeMax=1)
        self.run_script("step 0; seq 400000; step 1; echo last")
        output = self.agent.data / "output"
        self.agent.suspend()  # a rotation during the output may cut a line
        (self.folder / "0").touch()
        wait_until(lambda: (output / "web-1.out").read_text().endswith("\n400000\n"), "all is written")
        self.agent.resume()
        wait_until(lambda: (output / "web-1.out.1").exists(), "it is rotated")
        (self.folder / "1").touch()
        wait_equal(lambda: self.muster("logs", "web", "-n", 1), "last\n")
        self.assertEqual(self.muster("logs", "web", "-n", 20001).split(), [*map(str, range(380001, 400001)), "last"])
        self.assertEqual(len(self.muster("logs", "web", "-n", 1000, "--file", "stdout").split()), 1000)
        self.assertLess((output / "web-1.lines.1").stat().st_size, 2 * 2**20)

    def test_the_files_of_a_removed_program_go_some_time_after_its_removal(self):
        self.start_server(Muster__Agent__Output__RemoveAfter=2)
        self.run_script("echo hello")
        self.muster("run", "kept", "--check", "none", "--", "./web")
        output = self.agent.data / "output"
        (output / "notes.txt").touch()
        for file in output.iterdir():
            os.utime(file, (0, 0))
        removed_at = time.time()
        self.muster("app", "remove", "web")
        wait_until(lambda: not any(output.glob("web-1.*")), "they go")
        self.assertGreater(time.time() - removed_at, 1.5)
        self.assertCountEqual(os.listdir(output), ["kept-1.out", "kept-1.err", "kept-1.lines", "notes.txt"])


if __name__ == "__main__":
    unittest.main()
