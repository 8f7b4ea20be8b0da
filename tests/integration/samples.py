"""The programs in the guides to actors print what the pages say, and behave as a `muster::node` should.

cmake/samples.cmake builds them. This file imports nothing of the grid, because a build of the library runs it too.
"""

import os
import re
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[2]
WAIT_MAX_S = 60


def sample(page="receptionist", number=1):
    return os.path.join(os.environ["MUSTER_CLIENTS"], f"sample-{page}-{number}")


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=WAIT_MAX_S, check=False)


def wait_until_it_handles(process, number):
    """A node handles signals only inside `run`, and its actors may print before that."""
    deadline = time.monotonic() + WAIT_MAX_S
    status = Path(f"/proc/{process.pid}/status")
    while not int(re.search(r"SigCgt:\s*(\w+)", status.read_text())[1], 16) & (1 << (number - 1)):
        if time.monotonic() > deadline:
            raise TimeoutError(f"{process.args} does not handle {number.name}")
        time.sleep(0.01)


class SamplesTest(unittest.TestCase):
    def start(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                                     stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def start_greeter(self, *options):
        """Returns the process once it runs, and its address."""
        process = self.start(sample(), *options)
        address = re.fullmatch(r"\S+ listens: (.*)\n", process.stderr.readline())[1]
        self.assertEqual(process.stdout.readline(), "Hello, world\n")
        return process, address

    def test_each_program_of_the_guides_prints_the_text_below_it(self):
        for name in ("receptionist", "actors"):
            page = (SOURCES / f"docs/guide/{name}.md").read_text("utf-8")
            programs = re.findall(r"```cpp\n([^`]*)```\n\n```text\n([^`]*)```", page)
            self.assertTrue(programs)
            self.assertEqual(len(programs), page.count("int main("))
            for number, (source, output) in enumerate(programs, 1):
                with self.subTest(page=name, number=number):
                    process = self.start(sample(name, number))
                    self.assertEqual("".join(process.stdout.readline() for _ in output.splitlines()), output)
                    if "node.run()" in source:
                        wait_until_it_handles(process, signal.SIGTERM)
                        process.terminate()
                    self.assertEqual(process.wait(WAIT_MAX_S), 0)

    def test_the_first_program_runs_without_arguments_until_sigint_or_sigterm(self):
        for number in (signal.SIGINT, signal.SIGTERM):
            process, _ = self.start_greeter()
            process.send_signal(number)
            self.assertEqual(process.communicate(timeout=WAIT_MAX_S), ("", ""))
            self.assertEqual(process.returncode, 0)

    def test_the_guest_calls_the_first_program(self):
        result = run(sample("clusters"), "--seed", self.start_greeter()[1])
        self.assertEqual((result.returncode, result.stdout), (0, "Hello, guest\n"), result.stderr)

    def test_a_wrong_seed_does_not_abort_a_program(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        options = ["--guest", "--seed", f"127.0.0.1:{closed.getsockname()[1]}"]
        for process in [self.start(sample("clusters", number), *options) for number in (1, 2)]:
            self.assertRegex(process.communicate(timeout=WAIT_MAX_S)[1], "(?m)^error: .*no seed admits this guest")
            self.assertEqual(process.returncode, 1)

    def test_a_first_program_prints_one_line_instead_of_aborting_as_a_guest(self):
        seed = self.start_greeter()[1]
        for program in (sample(), Path(sample()).with_name("greeter"), sample("actors", 2)):
            for options in (["--guest"], ["--guest", "--seed", seed]):
                result = run(program, *options)
                self.assertEqual((result.returncode, result.stderr.count("\n")), (1, 1), result.stderr)
                self.assertRegex(result.stderr, "error: .*guest")

    def test_the_batch_job_exits_with_an_error_unless_it_has_delivered_all_lines(self):
        printer = self.start(sample(number=2))
        address = re.fullmatch(r"\S+ listens: (.*)\n", printer.stderr.readline())[1]
        self.assertEqual(printer.stdout.readline(), "a test page\n")
        for is_printer_killed in (False, True):
            job = self.enterContext(subprocess.Popen([sample("clusters", 2), "--seed", address], stdin=subprocess.PIPE,
                                                     stderr=subprocess.PIPE, text=True))
            print("first", file=job.stdin, flush=True)
            self.assertEqual(printer.stdout.readline(), "first\n")
            if is_printer_killed:
                printer.kill()
                printer.wait()
            errors = job.communicate("last\n", timeout=WAIT_MAX_S)[1]
            self.assertEqual(printer.stdout.readline(), "" if is_printer_killed else "last\n")
            self.assertEqual(job.returncode, int(is_printer_killed), errors)
            self.assertEqual("error: not all messages were delivered" in errors, is_printer_killed)

    def test_help_names_the_options(self):
        result = run(sample(), "--name", "anna", "--help")
        self.assertEqual(result.returncode, 0)
        self.assertRegex(result.stdout, r"(?s)^Usage: sample-receptionist-1 .*--name.*--listen.*--seed")

    def test_wrong_usage_gets_one_line(self):
        for words, status, complaint in ((["--sead", "a:1"], 2, "--sead: no such option"),
                                         (["--name", "--seed", "a:1"], 2, "--name needs a value"),
                                         (["--config", "/no/such.conf"], 2, "/no/such.conf"),
                                         (["--listen", "a b c"], 1, "cluster.listen"),
                                         (["--cluster.nmae=shop"], 1, "cluster.nmae")):
            with self.subTest(words=words):
                result = run(sample(), *words)
                self.assertEqual((result.returncode, result.stdout), (status, ""))
                self.assertRegex(result.stderr, f"^sample-receptionist-1: error: .*{complaint}.*\n$")

    def test_a_port_in_use_gets_one_line(self):
        _, address = self.start_greeter()
        result = run(sample(), "--listen", address)
        self.assertEqual((result.returncode, result.stderr.count("\n")), (1, 1), result.stderr)

    def test_the_command_line_wins_over_the_file(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "node.conf")
        file.write_text("cluster.node-name = filed\n")
        for words, name in (([], "filed"), (["--name=given"], "given")):
            self.assertRegex(self.start(sample(), *words, "--config", file).stderr.readline(), f"^{name} listens")

    def test_a_node_whose_name_is_taken_ends_with_an_error(self):
        _, seed = self.start_greeter("--name", "anna")
        old, address = self.start_greeter("--name", "bert", "--seed", seed)
        self.start_greeter("--name", "bert", "--seed", seed, "--seed", address)
        self.assertIn("error: the node has had to leave", old.communicate(timeout=WAIT_MAX_S)[1])
        self.assertEqual(old.returncode, 1)


if __name__ == "__main__":
    unittest.main()
