"""The terminals of the README and of the tutorial work as they are printed, on machines that are network namespaces."""

import contextlib
import itertools
import os
import re
import shutil
import signal
import tempfile
import unittest
from pathlib import Path

from support.grid import MUSTER, wait_until
from support.machines import Machine
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.program import Program

SOURCES = Path(__file__).resolve().parents[2]
# A reader repeats these until the grid has caught up. Every other command must work at its first attempt.
READS = re.compile(r"dig |curl |tail |muster \w+ list")
# The folder of each machine is named after its address.
SCP = 'scp() { cp -r "${@: -2:1}" "../$(tr : / <<<"${@: -1}")"; }'


def steps_of(page):
    """The machine, the command and the lines of output for each prompt in the page's terminals."""
    terminals = "".join(re.findall(r"```console\n(.*?)```", page, re.DOTALL))
    prompts = re.findall(r"^([abc]?)\$ (.*)\n((?:(?![abc]?\$ ).*\n)*)", terminals, re.MULTILINE)
    return [(machine or "a", command, output.splitlines()) for machine, command, output in prompts]


def pattern_of(lines):
    """Matches these lines in order, with other lines between them. Ports may differ, and … stands for any text."""
    escaped = (re.sub(r"(\\ )+", " +", re.escape(line)).replace("…", ".*") for line in lines)
    return "(?ms)" + ".*".join("^" + re.sub(r"\b2\d{4}\b", r"\\d+", line) + "$" for line in escaped)


class Shell(Program):
    """A user's bash on a machine."""

    def __init__(self, machine, home):
        path = f"{os.path.dirname(MUSTER)}:{os.environ['PATH']}"
        super().__init__(*machine.prefix, "bash", cwd=home, start_new_session=True,
                         env={**os.environ, "HOME": str(home), "PATH": path, "MUSTER_ADDR": ""})
        self._numbers = itertools.count()
        self.run(f"exec 2>&1; {SCP}")

    def run(self, command):
        """Returns the exit status and the output."""
        start, mark = len(self.lines), f"done-{next(self._numbers)}"
        self.write_line(f"{{ {command}\n}} </dev/null; printf '\\n{mark} %s\\n' $?")
        status = int(self.wait_line(f"^{mark} (\\d+)$", start)[1])
        return status, "\n".join(self.lines[start:])

    def __exit__(self, *exception):
        with contextlib.suppress(AssertionError):
            self.run("jobs -p | xargs -r kill; wait")
        os.killpg(self.process.pid, signal.SIGKILL)
        super().__exit__(*exception)


@needs_namespaces
class TerminalsTest(unittest.TestCase):
    def follow(self, page, machines, section="", prepare=lambda shell, home: None):
        network = self.enterContext(Namespaces())
        # The programs may run as the user `nobody`.
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)
        web = shutil.copy(SOURCES / "examples/web", folder)
        text = re.sub("(/usr/share/doc/muster/)?examples/web", web, (SOURCES / page).read_text("utf-8"))
        text = text.replace("/usr/share/doc/muster/examples/grid",
                            str(shutil.copytree(SOURCES / "examples/grid", folder / "grid")))
        text = re.search(f"(?s)## {section}\n.*?\n## ", text)[0] if section else text
        shells = {}
        for name in machines:
            network.add(machine := Machine(name))
            (folder / machine.host).mkdir()
            shells[name] = self.enterContext(Shell(machine, folder / machine.host))
            prepare(shells[name], folder / machine.host)
        steps = steps_of(text.replace("10.0.0.", machine.host.rpartition(".")[0] + "."))
        self.assertEqual({name for name, _, _ in steps}, set(machines))
        for name, command, lines in steps:
            self.check_step(shells[name], command, lines)

    def check_step(self, shell, command, lines):
        if READS.match(command):
            with contextlib.suppress(AssertionError):
                wait_until(lambda: re.search(pattern_of(lines), shell.run(command)[1]), command)
        status, output = shell.run(command)
        self.assertRegex(output, pattern_of(lines), command)
        self.assertEqual(status, 1 if lines and lines[0].startswith("muster run:") else 0, f"{command}\n{output}")

    def test_the_readmes_listing_changes_when_a_node_dies(self):
        def link_program(_, home):
            (home / "greeter").symlink_to(Path(os.environ["MUSTER_CLIENTS"], "sample-README-1"))
        self.follow("README.md", "a", "The receptionist", link_program)

    def test_the_readmes_slave_starts_a_server_without_its_master(self):
        def run_grid(shell, home):
            (home / "examples").symlink_to(SOURCES / "examples")
            shell.run(f"MUSTER_BIN={os.path.dirname(MUSTER)} {SOURCES}/dev run --replicas 3 --data {home}/var >log &")
            wait_until(lambda: "things to try" in (home / "log").read_text(), "the grid runs")
        self.follow("README.md", "a", "The replicated registry", run_grid)

    def test_the_readmes_agent_runs_a_program(self):
        self.follow("README.md", "a", "Programs in any language")

    def test_the_tutorial_leads_to_three_machines_with_tls(self):
        self.follow("docs/tutorial.md", "abc")


if __name__ == "__main__":
    unittest.main()
