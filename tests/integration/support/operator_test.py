"""The base class of the tests that use the commands for operators."""

import json

from support.commands import muster, run
from support.grid import MUSTER, wait_until
from support.node_test import NodeTest
from support.program import Program


class OperatorTest(NodeTest):
    def start_grid(self, **options):
        super().start_grid(IceGrid__Node__Output=self.grid.scratch, **options)

    def muster(self, *words, status=0):
        return muster(*words, "--locator", self.grid.locator, status=status)

    def json(self, *words):
        output = json.loads(run(MUSTER, *words, "--json", "--locator", self.grid.locator).stdout)
        self.assertNotEqual(list(output), ["errors"], output)
        return output

    def in_background(self, *words):
        return self.enterContext(Program(MUSTER, *words, "--locator", self.grid.locator))

    def problems(self, *options):
        """The messages by "KIND SUBJECT". A full disk is left out, because this machine's own may be."""
        return {f"{problem['kind']} {problem['subject']}": problem["message"]
                for problem in self.json("status", *options)["problems"] if problem["kind"] != "disk_filling"}

    def wait_problems(self, *expected, replica="Master", possible=()):
        """Waits until the replica has exactly these problems, and returns them. It may also have the `possible` ones,
        which depend on timing."""
        def check():
            problems = self.problems("--replica", replica)
            self.assertCountEqual(problems.keys() - set(possible), expected)
            return [problems]
        return wait_until(check, f"{replica} has the problems {expected}")[0]

    def column(self, name, *words):
        return [item[name] for item in self.json(*words)]
