"""Leaving something out of a descriptor destroys no data."""

import json
import os
import stat
import subprocess
import unittest
from pathlib import Path

from support.descriptors import icebox, server, service
from support.grid import wait_until
from support.ice_client import IceGrid
from support.node_test import NodeTest
from support.privileges import needs_namespaces
from support.run_test import RunTest

SHOP = """<icegrid><application name="shop"><node name="a"><server id="till" exe="/bin/true"/>
  <target name="production"><server id="store" exe="/bin/true"/></target></node></application></icegrid>"""


class RefusalTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()
        self.write(SHOP)
        self.muster("app", "sync", "shop.xml", "production")
        self.orders = self.agent.data / "node/servers/store/data/orders"
        self.orders.write_text("42")

    def write(self, text):
        (self.folder / "shop.xml").write_text(text)

    def test_a_sync_without_yesterdays_target_does_not_delete_its_server(self):
        refusal = "lose the data of server 'store'; add --allow-data-loss"
        for words in (["sync"], ["update"], ["sync", "--rolling"], ["sync", "--force"], ["sync", "--no-restart"]):
            self.assertIn(refusal, self.muster("app", *words, "shop.xml", status=1))
        self.assertRegex(self.muster("app", "diff", "shop.xml"), f"warning: .*{refusal}")
        self.assertEqual(self.orders.read_text(), "42")
        self.muster("app", "sync", "shop.xml", "--allow-data-loss", "--rolling")
        self.assertEqual(list(self.servers("id")), ["till"])
        wait_until(lambda: "removed_data_kept" in self.agent.log(), "the agent has kept the data")
        [kept] = self.agent.data.glob("node/muster/removed/*-store/data/orders")
        self.assertEqual(kept.read_text(), "42")

    def test_a_server_is_neither_renamed_nor_moved_without_consent(self):
        for old, new, named in (('"store"', '"stock"', "server 'store';"),
                                ('name="a"', 'name="b"', "server 'store' (it leaves node 'a')")):
            self.write(SHOP.replace(old, new))
            self.assertIn(named, self.muster("app", "sync", "shop.xml", "production", status=1))
        self.muster("backup", "save", "saved")
        self.muster("app", "sync", "shop.xml", "production", "--allow-data-loss")
        for words in (("app", "rollback", "shop"), ("backup", "restore", "saved")):
            self.assertRegex(self.muster(*words, status=1), "(?s)it leaves node 'b'.* --force")

    def test_the_route_needs_consent_too(self):
        api = self.agent.api(self.agent.token)
        body = json.dumps({"files": {"shop.xml": SHOP}, "main": "shop.xml"})
        self.assertEqual(api.post("/applications/diff", body)["deletes_data_of"], ["server 'store'"])
        self.assertIn("'store'; add allow-data-loss=true", api.post("/applications/sync", body, status=409))
        self.assertTrue(self.orders.exists())
        self.assertEqual(api.post("/applications/sync?allow-data-loss=true", body)["servers"]["removed"], ["store"])


class RetentionTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.node = self.grid.add_node("node1")
        self.removed = self.node.data / "muster/removed"

    def store_and_remove(self, content, name="a"):
        self.deploy(server(name))
        (self.node.server_directory(name) / "data/orders").write_text(content)
        self.admin.removeApplication("app")

    def kept(self, pattern="*-*/data/orders"):
        return sorted(file.read_text()[:10] for file in self.removed.glob(pattern))

    def mount_disk(self, folder):
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=10m,mode=755", "tmpfs", folder], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=True)

    def test_each_removal_through_icegrids_interface_is_kept_privately_across_a_restart(self):
        self.node.start()
        for content in ("first", "second"):
            self.store_and_remove(content)
        self.node.stop()
        self.node.start()
        self.store_and_remove("third")
        self.assertEqual(self.kept(), ["first", "second", "third"])
        self.assertEqual(os.listdir(self.node.data / "servers"), [])
        self.assertEqual(stat.S_IMODE(self.removed.stat().st_mode), 0o700)

    def test_a_removed_service_is_kept_but_nothing_without_data(self):
        self.node.start()
        database = IceGrid.DbEnvDescriptor(name="db", properties=[IceGrid.PropertyDescriptor("set_flags", "X")])
        self.deploy(icebox("box", [service(name) for name in ("One", "Two", "Three")]), server("a", dbEnvs=[database]))
        (self.node.server_directory("box") / "data_Two/orders").write_text("42")
        self.sync(icebox("box", [service("One")]))
        self.assertEqual([entry.name.split("-", 1)[1] for entry in self.removed.glob("*-*")], ["box-data_Two"])
        self.assertEqual(self.kept("*-box-data_Two/orders"), ["42"])

    def test_the_data_expires_and_retention_can_be_turned_off(self):
        self.node.start(Muster__Node__KeepRemovedData=1)
        self.store_and_remove("42")
        self.node.wait_log("removed_data_expired")
        self.node.stop()
        self.node.start(Muster__Node__KeepRemovedData=0)
        self.store_and_remove("43")
        self.assertEqual(self.node.log().count("removed_data_kept"), 1)
        wait_until(lambda: not list(self.node.data.rglob("orders")), "the data is deleted")

    @needs_namespaces
    def test_servers_on_another_disk_are_kept_there_and_the_oldest_make_room(self):
        disk = Path(self.grid.scratch, "disk")
        self.mount_disk(disk)
        self.node.data.mkdir(exist_ok=True)
        (self.node.data / "servers").symlink_to(disk)
        self.removed = disk / ".muster/removed"
        self.node.start()
        for name in "cba":
            self.store_and_remove(name * (2 << 20), name)
        self.node.stop()
        self.node.start()
        self.assertEqual(self.kept(), [name * 10 for name in "abc"])
        (disk / "filler").write_bytes(bytes(7 << 19))
        self.node.wait_log("removed_data_deleted_early")
        wait_until(lambda: not os.listdir(disk / ".muster/trash"), "the oldest data is deleted")
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(self.kept(), [name * 10 for name in "ab"])
        self.assertNotIn("server_data_kept", self.node.log())

    @needs_namespaces
    def test_data_that_cannot_be_moved_is_not_deleted(self):
        self.mount_disk(self.node.server_directory("a"))
        self.node.start()
        self.store_and_remove("42")
        self.node.wait_log("server_data_not_erased")
        self.assertEqual((self.node.server_directory("a") / "data/orders").read_text(), "42")


if __name__ == "__main__":
    unittest.main()
