"""The terminals of the README and of the tutorial work as they are printed, on machines that are network namespaces."""

import os
import re
import shutil
import tempfile
import statistics
import unittest
from pathlib import Path

from support.grid import MUSTER, wait_until
from support.machines import Machine
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.shell import Shell, check_step, steps_of

SOURCES = Path(__file__).resolve().parents[2]
README = (SOURCES / "README.md").read_text("utf-8")


@needs_namespaces
class TerminalsTest(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Namespaces())
        # The programs may run as the user `nobody`.
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder.chmod(0o755)

    def test_the_readmes_terminals_work_in_their_order_beside_dev_run(self):
        """The checkout has the programs of the tested build in place of its own, and the PATH has none of them."""
        self.network.add(machine := Machine("a"))
        shutil.copy(SOURCES / "dev", self.folder)
        for name in ("tools", "examples"):
            shutil.copytree(SOURCES / name, self.folder / name)
        (programs := self.folder / "build/release/bin").mkdir(parents=True)
        for name in ("muster", "greeter"):
            (programs / name).symlink_to(Path(MUSTER).with_name(name))
        first, second = (self.enterContext(Shell(machine, self.folder, os.defpath)) for _ in range(2))
        first.run("MUSTER_BIN=build/release/bin ./dev run >log &")
        wait_until(lambda: "things to try" in (self.folder / "log").read_text(), "the grid runs")
        for _, command, lines in steps_of(README):
            check_step(self, second, command, lines)
        wait_until(lambda: not second.run("jobs -r")[1].split()[:-2], "no program is left")

    def test_the_tutorial_leads_to_three_machines_with_tls(self):
        text = (SOURCES / "docs/tutorial.md").read_text("utf-8")
        text = re.sub("(/usr/share/doc/muster/)?examples/web", shutil.copy(SOURCES / "examples/web", self.folder), text)
        text = text.replace("/usr/share/doc/muster/examples/grid",
                            str(shutil.copytree(SOURCES / "examples/grid", self.folder / "grid")))
        shells = {}
        # A program that runs as `nobody` may not be able to read the checkout.
        path = f"{Path(shutil.copy(MUSTER, self.folder)).parent}:{os.environ['PATH']}"
        for name in "abc":
            self.network.add(machine := Machine(name))
            (self.folder / machine.host).mkdir()
            shells[name] = self.enterContext(Shell(machine, self.folder / machine.host, path))
        steps = steps_of(text.replace("10.0.0.", machine.host.rpartition(".")[0] + "."))
        self.assertEqual({name for name, _, _ in steps}, set(shells))
        for name, command, lines in steps:
            check_step(self, shells[name], command, lines)


class FiguresTest(unittest.TestCase):
    def test_the_readmes_ratios_are_those_of_the_page_on_performance(self):
        page = (SOURCES / "docs/internals/performance.md").read_text("utf-8")
        workloads = re.findall(r"(?m)^\| `(\w+)` \|[^|]+\|[^|]+\| ([\d.]+) \| ([\d.]+) \|[^|]+\|[^|]+\|$", page)
        self.assertEqual(len(workloads), 10)
        to_better_peer = [float(caf) if name == "bank" else min(float(caf), float(sobjectizer))
                          for name, caf, sobjectizer in workloads]
        rows = (r"locate a well-known object \| 1/s", r"change, no slave, 1 in flight \| 1/s",
                r"change, no slave, 16 in flight \| 1/s", r"idle registry: resident memory \| MiB",
                "reads through the agent, per second")
        ratios = [statistics.geometric_mean(to_better_peer), min(to_better_peer),
                  *(re.search(rf"\| {row} \|[^|]+\|[^|]+\| ([\d.]+) \|", page)[1] for row in rows),
                  *(re.search(rf"\| {row} \|.* ([\d.]+) \|\n", page)[1]
                    for row in ("add and remove a small application", "print the version"))]
        noise = int(re.search(r"differences below (\d+)% as noise", page)[1]) / 100
        claims = ["about the same" if abs(ratio - 1) < noise else f"{ratio:.1f} times" for ratio in map(float, ratios)]
        self.assertEqual(re.findall(r"\| ([\d.]+ times|about the same)", README), claims)


if __name__ == "__main__":
    unittest.main()
