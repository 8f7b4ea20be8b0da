"""Daemons before 0.9.0 are refused once, with the upgrade step, and work again when they have been upgraded.

Release 0.8.0 speaks the same protocols as 0.9.0, so a copy of the released program with another version plays it.
"""

import tempfile
import unittest
from pathlib import Path

from support import objects
from support.commands import run
from support.descriptors import server
from support.grid import MUSTER
from support.nodes import is_alive
from support.operator_test import OperatorTest
from test_upgrade import RELEASED, version_of


def refusal_of(name):
    return f"'{name}' runs Muster 0.8.0; this release needs 0.9.0 or later. Upgrade it to 0.9.0 first."


class RefusalTest(OperatorTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old = str(Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "muster"))
        Path(cls.old).write_bytes(Path(RELEASED).read_bytes().replace(b"0.9.0", b"0.8.0"))
        Path(cls.old).chmod(0o755)
        assert version_of(cls.old) == "0.8.0"

    def start(self, name, program, **options):
        replica = self.grid.add(name)
        replica.program = program
        return replica.start(**options)

    def assert_logged_once(self, daemon, event, refused_name):
        daemon.wait_log(f"event={event}")
        [line] = (line for line in daemon.log().splitlines() if f"event={event}" in line)
        self.assertIn(refusal_of(refused_name), line)

    def upgrade(self, replica):
        replica.stop()
        replica.program = RELEASED
        replica.start()

    def test_an_old_slave_is_refused_until_it_is_upgraded(self):
        self.master = self.start("Master", MUSTER)
        slave = self.start("slave1", self.old, wait=False)
        slave.wait_log(refusal_of("slave1"))
        slave.wait_phase("refused")
        self.assertIn(refusal_of("slave1"), self.muster("status", status=3))
        self.upgrade(slave)
        objects.wait_active_slaves(self.master, 1)
        self.assert_logged_once(self.master, "slave_refused", "slave1")

    def test_an_old_master_is_refused_until_it_is_upgraded(self):
        self.master = self.start("Master", self.old)
        slave = self.start("slave1", MUSTER, wait=False)
        slave.wait_log(refusal_of("Master"))
        slave.wait_phase("refused")
        self.upgrade(self.master)
        slave.wait_phase("active")
        self.assert_logged_once(slave, "refused_master", "Master")

    def test_an_old_node_is_refused_and_keeps_its_programs(self):
        self.master = self.start("Master", RELEASED)
        node = self.grid.add_node("node1")
        node.command = [self.old, "node"]
        node.start()
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        self.master.stop()
        self.master.program = MUSTER
        self.master.start()
        node.wait_log(f"the node cannot open a session with this replica: {refusal_of('node1')}")  # its second attempt
        self.assert_logged_once(self.master, "node_refused", "node1")
        # After five seconds, the refused node's service is rightly reported too.
        problems = self.wait_problems("node_refused node1", possible=["service_unavailable a.Hello"])
        self.assertIn(refusal_of("node1"), problems["node_refused node1"])
        self.assertTrue(is_alive(pid))
        node.stop()
        node.command = [RELEASED, "node"]
        node.start()

    def test_a_command_refuses_an_old_registry_over_ice(self):
        self.start("Master", self.old)
        result = run(MUSTER, "nodes", "list", "--locator", self.grid.locator)
        self.assertEqual(result.returncode, 1)
        self.assertIn(refusal_of("Master"), result.stderr)


if __name__ == "__main__":
    unittest.main()
