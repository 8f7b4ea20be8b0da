"""`muster backup save` and `restore` on a running grid."""

import json
import os
import shutil
import subprocess
import unittest
from pathlib import Path

import Ice
from support import objects
from support.commands import muster, run
from support.environment import preloading
from support.bootstrapped_grid import BootstrappedGridTest
from support.grid import MUSTER, WAIT_MAX_S, Grid, wait_until
from support.nodes import is_alive
from support.stored import RELEASES, load_dump


class AgentsTest(BootstrappedGridTest):
    def setUp(self):
        super().setUp()
        self.saved = self.folder / "saved"

    def backup(self, verb, *options, status=0):
        return self.agent.muster("backup", verb, self.saved, *options, token=self.token, status=status)

    def applications(self):
        return [one["name"] for one in self.slave.api().get("/applications")]

    def run_shop(self, version, copies=2):
        self.first_server.muster("run", "shop", "--copies", copies, "--env", f"VERSION={version}", "--dir", "/", "--",
                                 "/usr/bin/tail", "-f", f"--pid={os.getpid()}", "/dev/null")

    def test_a_restore_keeps_unchanged_programs_and_revives_no_token(self):
        self.deploy("gone")
        leaked = self.first_server.muster("token", "create", "leaked", "--right", "admin").strip()
        self.backup("save")
        self.first_server.muster("token", "remove", "leaked")
        self.first_server.muster("app", "remove", "gone")
        self.deploy("trial")
        self.assertIn("add application gone; deploys gone-1 on n\nremove application trial\n",
                      self.backup("restore", "--dry-run"))
        self.assertRegex(self.backup("restore", status=1), "need --force.*--app")
        self.assertEqual(self.applications(), ["trial", "web"])
        self.backup("restore", "--app", "gone")
        self.assertEqual(self.applications(), ["gone", "trial", "web"])
        self.backup("restore", "--force")
        self.assertEqual(self.backup("restore"), "nothing differs\n")
        self.assertEqual(self.applications(), ["gone", "web"])
        self.assertTrue(is_alive(self.pid))
        self.first_server.muster("token", "list", token=leaked, status=1)
        self.assertIn("admin, leaked", muster("db", "restore", self.saved, self.folder / "restored"))

    def test_a_restore_that_loses_its_master_says_so_and_can_be_repeated(self):
        self.run_shop(1)
        self.backup("save")
        self.run_shop(2, copies=3)
        self.assertIn("removes server 'shop-3'", self.backup("restore", status=1))
        restore = subprocess.Popen([MUSTER, "backup", "restore", self.saved, "--force", "--agent", self.slave.address],
                                   env={**os.environ, "MUSTER_TOKEN": self.token}, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(restore.kill)
        wait_until(lambda: self.slave.api().get("/status")["rollouts"], "the restore rolls")
        self.first_server.kill()
        self.assertIn("the restore is incomplete", restore.communicate(timeout=WAIT_MAX_S)[0])
        self.assertEqual(restore.returncode, 1)
        self.slave.muster("replicas", "promote", "b", "--force")
        self.backup("restore", "--force")
        self.assertEqual(self.backup("restore"), "nothing differs\n")
        self.assertEqual(len(self.slave.api().get("/applications/shop/versions")), 3)

    def test_a_repeated_restore_does_not_succeed_while_its_program_cannot_start(self):
        (program := self.folder / "tail").symlink_to("/usr/bin/tail")
        self.first_server.muster("run", "shop", "--dir", "/", "--", program, "-f", f"--pid={os.getpid()}", "/dev/null")
        self.backup("save")
        self.first_server.muster("app", "remove", "shop")
        program.unlink()
        self.assertIn("the restore is incomplete", self.backup("restore", status=1))
        self.assertRegex(self.backup("restore", status=1), "'shop-1'.*\n.*servers listed above are failing")
        self.assertIn("'shop-1'", self.backup("restore", "--dry-run"))
        self.assertEqual(self.backup("restore", "--app", "web"), "nothing differs\n")
        program.symlink_to("/usr/bin/tail")
        wait_until(lambda: self.backup("restore") == "nothing differs\n", "the program runs again")

    def test_a_restore_does_not_move_a_healthy_program_to_a_dead_machine(self):
        other = self.add("m", "--run-programs", self.first_server).start()
        self.deploy("shop", other)
        self.backup("save")
        self.first_server.muster("app", "remove", "shop")
        pid = self.deploy("shop")
        other.stop()
        self.assertIn("cannot run on 'm'", self.backup("restore", "--force", status=1))
        self.assertTrue(is_alive(pid))

    def test_external_nodes_are_restored_and_registered_instances_stay(self):
        def register(node, instance, port):
            self.first_server.consul.call("PUT", "catalog/register", {
                "Node": node, "Address": "10.0.0.9", "Service": {"ID": instance, "Service": "db", "Port": port},
                "Check": {"CheckID": instance, "Name": "up", "Status": "passing", "ServiceID": instance}})

        for node in ("changed", "gone"):
            register(node, "db-1", 1)
        self.backup("save")
        self.first_server.consul.call("PUT", "catalog/deregister", {"Node": "gone"})
        for node, instance in (("changed", "db-1"), ("changed", "db-2"), ("new", "db-1")):
            register(node, instance, 2)
        self.agent.muster("services", "register", "db", "--port", 3)
        self.assertIn("removes instance 'db-2'", self.backup("restore", "--force"))
        self.assertEqual(self.backup("restore"), "nothing differs\n")
        self.slave.wait_health({"changed/db-1": "passing", "gone/db-1": "passing", "n/db": "passing"}, "db")

    def test_without_a_master_no_backup_is_silently_stale(self):
        self.first_server.kill()
        wait_until(lambda: "no_master" in self.agent.muster("status"), "the slave has noticed the loss")
        self.assertIn("--stale", self.backup("save", status=1))
        self.assertFalse(self.saved.exists())
        self.assertIn("may lack changes", self.backup("save", "--stale"))
        self.assertIn("may lack changes", muster("db", "backup", Path(self.slave.data, "registry"), self.folder / "db"))

    def test_a_backup_to_a_name_with_a_trailing_slash_flushes_the_directory_that_holds_it(self):
        (disk := self.folder / "disk").mkdir()
        flushes = self.folder / "flushes"
        variables = {**preloading("libmuster_power_cut.so"), "ASAN_OPTIONS": "verify_asan_link_order=0",
                     "POWER_CUT_DIR": disk, "POWER_CUT_SHADOW": self.folder / "shadow", "POWER_CUT_COUNT": flushes}
        result = run("env", *(f"{name}={value}" for name, value in variables.items()),
                     MUSTER, "db", "backup", Path(self.first_server.data, "registry"), f"{disk}/new/")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(int(flushes.read_text()), 1)

    def test_a_grid_that_has_lost_all_replicas_returns_with_its_revocations(self):
        self.first_server.muster("nodes", "revoke", "stolen")
        self.backup("save")
        self.agent.suspend()
        for server in (self.slave, self.first_server):
            server.kill()
            shutil.rmtree(server.data)
        os.mkdir(self.first_server.data)
        muster("db", "restore", self.saved, Path(self.first_server.data, "registry"))
        self.first_server.start()
        self.assertEqual([one["name"] for one in self.first_server.api().get("/revocations")], ["stolen"])
        self.agent.resume()
        self.slave.start().wait_health({"n/web-1": "passing"})
        self.assertTrue(is_alive(self.pid))


class RegistryTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.saved = Path(self.grid.directory, "saved")

    def backup(self, verb, *options, status=0):
        return muster("backup", verb, self.saved, *options, "--locator", self.grid.locator, status=status)

    def test_many_objects_are_restored_with_their_types_and_proxies(self):
        names = {f"{number:0200}" for number in range(2000)}
        with objects.administration(self.master) as (client, admin):
            proxies = [objects.dummy_proxy(client, name) for name in names]
            for added in [admin.addObjectWithTypeAsync(proxy, objects.TYPE) for proxy in proxies]:
                added.result()
            self.backup("save")
            for removed in [admin.removeObjectAsync(proxy.ice_getIdentity()) for proxy in proxies[1:]]:
                removed.result()
            admin.updateObject(proxies[0].ice_adapterId("elsewhere"))
            admin.addObjectWithType(proxies[1], "::Other")
            admin.addObjectWithType(proxies[1].ice_identity(Ice.Identity(name="new")), objects.TYPE)
            self.assertIn("add 1978 more objects", self.backup("restore", "--force"))
            self.assertEqual(admin.getObjectInfo(proxies[0].ice_getIdentity()).proxy, proxies[0])
        self.assertEqual(objects.object_names(self.master), names)

    def test_a_damaged_backup_changes_nothing(self):
        objects.add(self.master, "precious")
        self.backup("save")
        file = self.saved / "data.mdb"
        whole = file.read_bytes()
        for damaged in (whole.replace(b"precious", b"previous"), whole[:len(whole) // 2], b""):
            file.write_bytes(damaged)
            self.assertIn("nothing has changed", self.backup("restore", "--force", status=1))
        self.assertEqual(objects.object_names(self.master), {"precious"})

    def test_a_failed_save_leaves_nothing_and_does_not_count_for_the_metric(self):
        failed = run("sh", "-c", 'trap "" XFSZ; ulimit -f 16; exec "$@"', "sh",
                     MUSTER, "backup", "save", self.saved, "--locator", self.grid.locator)
        self.assertEqual((failed.returncode, self.saved.exists()), (1, False))
        self.assertEqual(self.master.metrics()["muster_last_backup_timestamp_seconds"], 0)
        self.backup("save")
        self.assertIn("not empty", self.backup("save", status=1))
        self.master.stop()
        self.master.start()
        wait_until(lambda: self.master.metrics()["muster_last_backup_timestamp_seconds"], "the time has survived")

    def test_the_backups_of_all_releases_are_restored(self):
        for dump in sorted(RELEASES.glob("*/Master.dump")):
            with self.subTest(dump.parent.name):
                self.saved = Path(self.grid.directory, dump.parent.name)
                self.saved.mkdir()
                load_dump(self.saved, dump.read_text())
                has_invalid_applications = dump.parent.name == "d0d1d53"
                self.backup("restore", "--force", "--allow-down", status=int(has_invalid_applications))
                left = json.loads(self.backup("restore", "--dry-run", "--json"))["differences"]
                self.assertEqual({one["action"] for one in left}, {"skip"} if has_invalid_applications else set())
                self.assertTrue(muster("app", "list", "--locator", self.grid.locator))


if __name__ == "__main__":
    unittest.main()
