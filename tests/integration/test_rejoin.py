"""`muster replicas rejoin` replaces the data of a running replica."""

import unittest
from pathlib import Path

from support import objects
from support.commands import muster
from support.bootstrapped_grid import BootstrappedGridTest
from support.grid import Grid, wait_until
from support.nodes import is_alive


class AgentsTest(BootstrappedGridTest):
    def make_a_refused_server(self):
        """`c` has a token that the new master `b` lacks."""
        third = self.add("c", "--server", "--run-programs", self.first_server).start()
        self.pid = self.deploy("shop", third)
        self.slave.stop()
        for name in ("lost", "lost-too"):
            self.first_server.muster("token", "create", name)
        self.first_server.kill()
        self.slave.start().muster("replicas", "promote", "b", "--force")
        wait_until(lambda: "`muster replicas rejoin c`" in self.slave.muster("status"), "c is refused")
        return third

    def assert_rejoined(self, third):
        self.assertEqual(third.muster("token", "list", "--quiet", token=self.token), "admin\n")
        saved = Path(third.data, "registry", "before-rejoin-1")
        self.assertIn("lost-too", muster("db", "restore", saved, self.folder / "restored"))
        wait_until(lambda: "rejoin" not in self.slave.muster("status"), "the problem has ended")
        self.assertTrue(is_alive(self.pid))

    def test_the_master_lets_a_refused_server_rejoin_while_its_program_runs(self):
        third = self.make_a_refused_server()
        self.slave.muster("replicas", "rejoin", "c", token=self.token)
        self.assert_rejoined(third)

    def test_root_on_that_server_does_it_too(self):
        third = self.make_a_refused_server()
        third.muster("replicas", "rejoin", "c")
        self.assert_rejoined(third)
        wait_until(lambda: "rejoin_replica" in str(third.api().get("/events")), "the event log has it")

    def test_no_data_is_given_up_without_another_master(self):
        self.assertIn("first promote", self.first_server.muster("replicas", "rejoin", "a", status=1))
        self.assertIn("no replica named", self.first_server.muster("replicas", "rejoin", "x", status=1))
        self.first_server.kill()
        self.assertIn("no master", self.slave.muster("replicas", "rejoin", "b", status=1))


class RegistryTest(unittest.TestCase):
    def test_a_slave_of_another_database_rejoins(self):
        grid = self.enterContext(Grid())
        master, slave = grid.add("Master").start(), grid.add("slave1").start()
        objects.add(master, "old")
        master.stop()
        master.start("--force", **{"IceGrid.Registry.LMDB.Path": Path(grid.directory, "new")})
        objects.add(master, "new")
        slave.wait_log("event=replica_passed_over")
        muster("replicas", "rejoin", "slave1", "--locator", grid.locator_of(master))
        self.assertEqual(objects.object_names(slave), {"new"})


if __name__ == "__main__":
    unittest.main()
