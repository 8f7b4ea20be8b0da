"""The database of a replica of `muster registry` is damaged, or has an older format."""

import random
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from support import stored
from support.commands import muster, run
from support.damage import spoil
from support.grid import MUSTER, wait_until
from support.nodes import NodeGrid
from support.objects import add, object_names, wait_active_slaves


class DamagedDatabaseTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(NodeGrid())

    def test_a_master_without_slaves_ends_with_the_remedy_and_leaves_the_file(self):
        master = self.grid.add("Master").start()
        add(master, "precious")
        master.stop()
        spoil(master.database, "precious")
        damaged = Path(master.database, "data.mdb").read_bytes()
        master.start(wait=False).wait_log("restore a backup")
        wait_until(lambda: not master.is_running(), "the master has ended")
        self.assertEqual(Path(master.database, "data.mdb").read_bytes(), damaged)

    def test_damage_only_in_the_log_costs_nothing(self):
        master = self.grid.add("Master").start()
        add(master, "passing")
        self.grid.icegridadmin("object remove passing")
        add(master, "lasting")
        master.stop()
        spoil(master.database, "passing")
        self.assertIn("table 'log'", muster("db", "check", master.database, status=1))
        master.start().wait_log("event=database_repaired")
        self.assertEqual((object_names(master), master.health()["term"]), ({"lasting"}, 1))

    def test_initdb_from_replica_replaces_a_file_of_which_nothing_can_be_read(self):
        master, slave = self.grid.add("Master").start(), self.grid.add("slave1").start()
        wait_active_slaves(master, 1)
        add(master, "precious")
        master.stop()
        Path(master.database, "data.mdb").write_bytes(bytes(50_000))
        master.start("--initdb-from-replica", "slave1", **{"Ice.Default.Locator": self.grid.locator_of(slave)})
        self.assertEqual(object_names(master), {"precious"})
        wait_active_slaves(master, 1)

    def test_damage_from_before_the_checksums_shows_as_a_difference_between_replicas(self):
        master, slave = (stored.restore(self.grid, "0.3.0", name) for name in ("Master", "slave1"))
        spoil(slave.database, "::Demo::Hello")
        master.start()
        slave.start()
        for replica in (master, slave):
            wait_until(lambda replica=replica: "slave1' has conflicting data" in run(
                MUSTER, "status", "--locator", self.grid.locator_of(replica)).stdout, "the problem is shown")

    def test_the_checksums_of_a_released_database_show_its_damage(self):
        master = stored.restore(self.grid, "0.4.0", "Master")
        self.assertEqual(self.stat(master.database, "format"), "2")
        spoil(master.database, "::Demo::Hello")
        self.assertIn("checksum", muster("db", "check", master.database, status=1))

    def test_each_released_database_keeps_its_content_and_its_digest_matches_that_of_a_new_slave(self):
        for release in ("d0d1d53", "0.1.0", "0.2.0", "0.3.0", "0.4.0"):
            with self.subTest(release), NodeGrid() as grid:
                master = stored.restore(grid, release, "Master")
                before = muster("db", "export", master.database, "-")
                master.start()
                slave = grid.add("new").start()
                wait_until(lambda slave=slave: slave.health()["phase"] == "active", "the slave is active")
                self.assertEqual(muster("db", "export", master.database, "-"), before)
                self.assertEqual(*(self.stat(replica.database, "digest") for replica in (master, slave)))

    def test_a_kill_at_any_step_of_the_conversion_loses_nothing(self):
        master = stored.restore(self.grid, "0.3.0", "Master")
        before = muster("db", "export", master.database, "-")
        export = Path(self.grid.directory, "export.json")
        export.write_text(before)
        original = Path(self.grid.directory, "format-1")
        shutil.copytree(master.database, original)
        formats = set()
        for call in ("pwrite64", "fdatasync", "fsync", "unlink,unlinkat", "rename,renameat,renameat2"):
            for count in (1, 2, 3):
                shutil.rmtree(master.database)
                shutil.copytree(original, master.database)
                # An import of the same data opens the database as a start does.
                traced = subprocess.run(["strace", "-fo", "/dev/null", f"--inject={call}:signal=KILL:when={count}",
                                         MUSTER, "db", "import", export, master.database],
                                        capture_output=True, check=False)
                if traced.returncode == -signal.SIGKILL:
                    formats.add(self.stat(master.database, "format"))
                self.assertIn("the same data is already", muster("db", "import", export, master.database))
        self.assertEqual(formats, {"1", "2"})

    def test_flipped_bits_are_reported_or_change_no_content(self):
        """`a_flipped_bit` in the unit tests flips more, and also repairs. This one runs the program."""
        master = stored.restore(self.grid, "0.3.0", "Master").start()
        master.stop()
        folder = Path(self.grid.directory, "backup")
        muster("db", "backup", master.database, folder)
        content, whole = muster("db", "export", folder, "-"), (folder / "data.mdb").read_bytes()
        statuses = set()
        for bit in random.Random(1).sample(range(len(whole) * 8), 100):
            flipped = bytearray(whole)
            flipped[bit // 8] ^= 1 << bit % 8
            (folder / "data.mdb").write_bytes(flipped)
            result = run(MUSTER, "db", "export", folder, "-")
            statuses.add(result.returncode)
            self.assertTrue(result.stderr if result.returncode == 1 else result.stdout == content, bit)
        self.assertEqual(statuses, {0, 1})

    def stat(self, database, name):
        return next(line.split()[1] for line in muster("db", "stat", database).splitlines() if line.startswith(name))


if __name__ == "__main__":
    unittest.main()
