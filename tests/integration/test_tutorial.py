"""The terminals of the README and of the tutorial work as they are printed, on machines that are network namespaces."""

import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from support.grid import MUSTER, wait_until
from support.machines import Machine
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.shell import Shell, check_step, steps_of

SOURCES = Path(__file__).resolve().parents[2]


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
            check_step(self, shells[name], command, lines)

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
