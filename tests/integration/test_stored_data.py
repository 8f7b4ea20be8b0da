"""The databases that commit d0d1d53 wrote open whole. tests/released/d0d1d53/README.md says what they hold."""

import unittest
from pathlib import Path

import Ice
from support import descriptors
from support.commands import muster
from support.ice_client import IceGrid
from support.nodes import NodeGrid
from support.objects import wait_active_slaves
from support.stored import load_dump

STORED = Path(__file__).resolve().parents[1] / "released/d0d1d53"
DESCRIBE = ("object describe one", "object describe three", "object describe shop", "adapter endpoints dynamic",
            "application describe Shop", "application describe renamed")


class StoredDataTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(NodeGrid())
        self.master = self.restore("Master")

    def restore(self, name):
        replica = self.grid.add(name)
        Path(replica.database).mkdir()
        load_dump(replica.database, (STORED / f"{name}.dump").read_text("ascii"))
        return replica

    def applications(self, replica):
        admin = self.grid.admin(replica)
        return {name: str(admin.getApplicationInfo(name)) for name in admin.getAllApplicationNames()}

    def check_owners(self, name):
        """Checks that the invalid applications have taken over neither the server `name` nor the object `name`."""
        for replica in self.grid.replicas:
            self.assertEqual(self.applications(replica), self.applications(self.master))
            admin = self.grid.admin(replica)
            self.assertEqual(admin.getServerInfo(name).application, name)
            self.assertIn(f"{name}.Hello", admin.getAllAdapterIds())
            self.assertEqual(admin.getObjectInfo(Ice.Identity(name)).type, "::Dynamic")

    def check_logs_problems(self, replica, name):
        self.assertIn(f"{name}-undefined", self.applications(replica))
        replica.wait_log("undefined variable `missing'")
        replica.wait_log(f"server `{name}' is already registered by application `{name}'")
        replica.wait_log(f"object `{name}' is already registered dynamically")
        self.check_owners(name)

    def test_the_master_shows_what_it_showed_then_and_accepts_changes(self):
        muster("db", "check", self.master.database)
        self.master.start()
        self.assertEqual(self.grid.icegridadmin(*DESCRIBE), (STORED / "described.txt").read_text("utf-8"))
        self.assertRaises(IceGrid.ObjectNotRegisteredException, self.grid.admin().getObjectInfo, Ice.Identity("two"))
        self.grid.admin().addApplication(descriptors.application("later", node1=[descriptors.server("later")]))

    def test_invalid_applications_are_loaded_and_can_be_removed(self):
        self.check_logs_problems(self.master.start(), "stored")
        for kind in ("undefined", "twin", "object"):
            self.grid.admin().removeApplication(f"stored-{kind}")
        self.check_owners("stored")

    def test_a_stored_slave_applies_the_changes_that_the_stored_master_has_logged(self):
        self.master.start()
        slave = self.restore("slave1").start()
        wait_active_slaves(self.master, 1)
        self.check_logs_problems(slave, "logged")
        self.assertNotIn("does not apply", slave.log())
        self.assertNotIn("snapshot", slave.log())

    def test_a_new_slave_copies_the_invalid_applications(self):
        self.master.start()
        slave = self.grid.add("slave2").start()
        wait_active_slaves(self.master, 1)
        self.check_logs_problems(slave, "logged")


if __name__ == "__main__":
    unittest.main()
