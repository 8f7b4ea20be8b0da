"""`muster db export` and `muster db import`: transfers as JSON text, and transfers to and from stock IceGrid."""

import json
import shutil
import unittest
from pathlib import Path
from typing import Any

import Ice
from support import descriptors, objects
from support.commands import muster, run
from support.grid import MUSTER, Replica
from support.node_test import IS_SANITIZED
from support.nodes import NodeGrid
from test_app import DEFAULTS, EVERYTHING_XML, to_comparable

PAGE = Path(__file__).resolve().parents[2] / "docs/reference/formats.md"
EXAMPLE = PAGE.read_text(encoding="utf-8").split("\n## Exports\n")[1].split("```json\n")[1].split("```")[0]


def content(replica: Replica) -> list[Any]:
    """The applications, objects and adapters that an administrator sees, without the registry's own objects."""
    admin = replica.grid.admin(replica)
    return [[to_comparable(admin.getApplicationInfo(name)) for name in sorted(admin.getAllApplicationNames())],
            {(str(info.proxy), info.type) for info in admin.getAllObjectInfos("")
             if info.proxy.ice_getIdentity().category != replica.grid.instance},
            sorted(admin.getAllAdapterIds()),
            {(info.id, str(info.proxy)) for name in ("pool", "single") for info in admin.getAdapterInfo(name)}]


class TransferTest(unittest.TestCase):
    def setUp(self) -> None:
        self.grid = self.enterContext(NodeGrid())
        self.master = self.grid.add("Master")
        self.file = self.grid.scratch / "file"

    def export(self) -> str:
        return muster("db", "export", self.master.database, "-")

    def import_text(self, text: str, *options: str, status: int = 0, encoding: str = "utf-8") -> str:
        self.file.write_text(text, encoding=encoding)
        return muster("db", "import", *options, self.file, self.master.database, status=status)


class StockTest(TransferTest):
    def setUp(self) -> None:
        super().setUp()
        self.stock_grid = self.enterContext(NodeGrid(is_stock=True))
        self.stock = self.stock_grid.add("Master").start(**{"IceGrid.Registry.DefaultTemplates": DEFAULTS})
        self.stock_grid.icegridadmin(f"application add -n '{EVERYTHING_XML}'")
        client, admin = self.stock_grid.client(), self.stock_grid.admin()
        # Application "a" uses a replica group that "z" defines. An export is sorted by name, so an import reads "a"
        # before the group is defined.
        admin.addApplication(descriptors.application("z", [descriptors.group()]))
        admin.addApplication(descriptors.application("a", node=[descriptors.member("moved")]))
        for proxy in ('"é/a b" -f x -o -e 1.0:udp -h "::1" -p 1', "b@single", "c:opaque -t 99 -v AAAA",
                      'd:tcp -h "two words" -p 1'):
            admin.addObjectWithType(client.stringToProxy(proxy), "::T")
        for name, group in (("one", "pool"), ("two", "pool"), ("single", "")):
            client.getDefaultLocator().getRegistry().setReplicatedAdapterDirectProxy(
                name, group, objects.dummy_proxy(client, name))

    def import_stock(self, *options: str, status: int = 0) -> str:
        return muster("db", "import", "--from-icegrid", self.stock_grid.locator, self.master.database, *options,
                      status=status)

    def test_status_does_not_say_that_icegrid_has_not_answered(self):
        output = muster("status", "--locator", self.stock_grid.locator, "-u", "me", "-p", "any", status=1)
        self.assertIn("needs a registry that runs Muster", output)

    def test_a_running_registry_is_imported_repeatedly(self) -> None:
        self.assertIn("(applications: 3, objects: 4, adapters: 3)\nleft out", self.import_stock())
        self.assertIn("the same data", self.import_stock())
        objects.add(self.stock, "later")
        self.assertIn("--replace", self.import_stock(status=1))
        self.import_stock("--replace")
        self.assertEqual(content(self.master.start()), content(self.stock))

    def test_data_goes_through_icegriddb_and_text_and_back_unchanged(self) -> None:
        before = content(self.stock)
        self.stock.stop()
        self.assertIn("cannot be reached", self.import_stock(status=1))
        run("icegriddb", "--export", self.file, "--dbpath", self.stock.database).check_returncode()
        intermediate = self.grid.scratch / "between"
        muster("db", "import", self.file, intermediate)
        self.file.write_bytes(self.file.read_bytes()[:-1])
        self.assertIn("truncated", muster("db", "import", self.file, intermediate, status=1))
        self.import_text(muster("db", "export", intermediate, "-"))
        self.assertEqual(content(self.master.start()), before)
        muster("db", "export", "--icegriddb", self.master.database, self.file)
        self.stock.database = str(self.stock_grid.scratch)
        run("icegriddb", "--import", self.file, "--dbpath", self.stock.database).check_returncode()
        # `icegriddb --import` leaves out the index of replica groups, but a stock slave builds that index. So start a
        # slave, and let the stock master copy the slave's database.
        self.stock.start()
        slave = self.stock_grid.add("slave").start()
        self.assertEqual(content(slave), before)
        self.stock.stop()
        self.stock.start("--initdb-from-replica", "slave", **{"Ice.Default.Locator": self.stock_grid.locator_of(slave)})
        self.assertEqual(content(self.stock), before)

    def test_importing_a_file_of_icegriddb_skips_the_objects_of_the_former_replicas(self) -> None:
        self.stock_grid.add("former").start()
        self.import_stock()
        self.stock.stop()
        run("icegriddb", "--export", self.file, "--dbpath", self.stock.database).check_returncode()
        self.assertIn("the same data", muster("db", "import", self.file, self.master.database))

    def test_exported_members_have_their_slice_names(self) -> None:
        def compare(exported: Any, value: Any) -> None:
            if isinstance(exported, list):
                for pair in zip(exported, value, strict=True):
                    compare(*pair)
            elif isinstance(exported, dict):
                if isinstance(value, Ice.Value):
                    self.assertEqual(exported.pop("class"), value.ice_id())
                for name, member in exported.items():
                    compare(member, value[name] if isinstance(value, dict) else getattr(value, name))
            else:
                self.assertEqual(exported, value)

        self.import_stock()
        admin = self.stock_grid.admin()
        compare(json.loads(self.export())["applications"],
                [admin.getApplicationInfo(name) for name in sorted(admin.getAllApplicationNames())])


class TextTest(TransferTest):
    def test_slaves_and_nodes_get_the_imported_data_and_later_changes_do_not_overwrite_it(self) -> None:
        self.master.start()
        slave = self.grid.add("slave").start()
        node = self.grid.add_node("node").start()
        self.grid.admin().addApplication(descriptors.application(node=[descriptors.server("before")]))
        text = self.export().replace("before", "after")
        extended = {**json.loads(text), "objects": [{"proxy": f"o{n}@a", "type": "::Many"} for n in range(20)]}
        objects.add(self.master, "dropped")
        self.assertIn("stop the master before you import", self.import_text(text, "--replace", status=1))
        self.master.stop()
        self.import_text(json.dumps(extended), "--replace")
        objects.wait_active_slaves(self.master.start(), 1)
        objects.add(self.master, "later")
        self.assertCountEqual(objects.object_names(slave), ["later"])
        self.assertEqual(len(json.loads(self.export())["objects"]), 21)
        self.assertEqual(muster("db", "export", slave.database, "-"), self.export())
        # The import has replaced the server "before" with "after". The node keeps the directory of "before".
        node.wait_up().wait_log("server_data_kept")
        self.grid.admin().startServer("after")
        slave.stop()
        self.assertIn("of a slave", muster("db", "import", "--replace", self.file, slave.database, status=1))

    def test_a_slave_can_copy_a_master_that_was_rebuilt_in_a_new_directory(self) -> None:
        self.master.start()
        slave = self.grid.add("slave").start()
        objects.add(self.master, "kept")
        text = self.export()
        slave.stop()
        self.master.stop()
        shutil.rmtree(self.master.database)
        self.import_text(text)
        self.master.start()
        slave.start("--initdb-from-replica", "Master")
        objects.wait_active_slaves(self.master, 1)
        objects.add(self.master, "later")
        self.assertCountEqual(objects.object_names(slave), ["kept", "later"])

    def test_a_new_slave_copies_an_import_and_can_be_promoted(self) -> None:
        self.import_text(EXAMPLE.replace("\n", "\r\n"), encoding="utf-8-sig")
        self.master.start()
        slave = self.grid.add("slave").start()
        self.master.stop()
        slave.stop()
        slave.replica_name = "Master"
        self.assertEqual(self.grid.admin(slave.start()).getApplicationInfo("Shop").revision, 3)

    def test_a_bad_file_is_refused_with_the_position_of_the_error_and_replaces_nothing(self) -> None:
        self.import_text(EXAMPLE)
        before = self.export()
        for old, new, cause in (
                ("]\n}", "]", "incomplete JSON"),
                ('"version": 1,', '"version": 1', "line 4: syntax error"),
                ('"version": 1', '"version": 2', ".version"),
                ("muster-registry", "other", "not a muster export"),
                ('"adapters"', '"objects"', 'line 19: "objects" appears twice'),
                ('"type"', '"typ"', ".objects[0].typ: no such member; the members are proxy, type"),
                ('"2"', "2", "loadBalancing.nReplicas: expected a string"),
                (": 3", ": 3000000000", ".revision: expected a 32-bit whole number"),
                ("RandomLoadBalancingPolicy", "ServerDescriptor", ".class: expected one of"),
                ("-p 10000", "-p port", "the proxy is invalid"),
                ("Tills", "${undefined}", "application 'Shop'"),
                ('"adapters": [', '"adapters": [{"id": "Store1"},', "appears twice"),
                ("Stores", "Tills", "adapter 'Store1'")):
            with self.subTest(cause):
                self.assertIn(cause, self.import_text(EXAMPLE.replace(old, new), "--replace", status=1))
        self.assertIn("line 17 is not in UTF-8", self.import_text(EXAMPLE, encoding="cp1252", status=1))
        self.assertIn("UTF-16", self.import_text(EXAMPLE, encoding="utf-16", status=1))
        muster("db", "export", self.master.database, Path(self.master.database, "data.mdb"), status=1)
        self.assertEqual(self.export(), before)

    def test_a_wrong_size_in_a_file_of_icegriddb_is_refused_without_a_crash(self) -> None:
        header = b"\x07IceGrid" + (30708).to_bytes(4, "little")  # Ice 3.7.8
        self.file.write_bytes(header + bytes(5) + b"more")
        self.assertIn("is corrupt", muster("db", "import", self.file, self.master.database, status=1))
        # The next file announces a list of 2**30 entries. Allocating it fails, which is fatal under a sanitizer.
        if not IS_SANITIZED:
            self.file.write_bytes(header + b"\x00\xff" + (2**30).to_bytes(4, "little"))
            result = run("prlimit", f"--as={2**32}", MUSTER, "db", "import", self.file, self.master.database)
            self.assertEqual(result.returncode, 1)
            self.assertIn("is corrupt", result.stderr)

    def test_a_locator_that_is_not_a_proxy_is_refused_with_the_expected_syntax(self) -> None:
        for locator, cause in (("127.0.0.1:1", "<instance>/Locator"), ("tcp -h 127.0.0.1 -p 1", "<instance>/Locator"),
                               ("G/Locator:tcp -h ::1 -p 1", 'in quotes: -h "::1"')):
            self.assertIn(cause, muster("db", "import", "--from-icegrid", locator, self.master.database, status=1))

    def test_a_null_is_not_mistaken_for_zero_or_an_empty_value(self) -> None:
        for value, cause in ((": 3", ".revision: expected a 32-bit whole"), (': "2"', ".nReplicas: expected a string")):
            self.assertIn(cause, self.import_text(EXAMPLE.replace(value, ": null"), status=1))

    def test_skipping_an_application_also_skips_those_that_need_it(self) -> None:
        admin = self.grid.admin(self.master.start())
        admin.addApplication(descriptors.application("z", [descriptors.group(description="fine")]))
        admin.addApplication(descriptors.application("a", node=[descriptors.member("user")]))
        objects.add(self.master, "kept")
        self.master.stop()
        report = self.import_text(self.export().replace("fine", "${undefined}"), "--replace", "--skip-invalid")
        for part in ("applications: 0, objects: 1", "left out: application 'z'", "left out: application 'a'"):
            self.assertIn(part, report)

    def test_strings_that_are_not_utf8_are_kept(self) -> None:
        self.import_text(EXAMPLE.replace("{", '{"rawBytes": true,', 1).replace("Counter", "ß"), encoding="latin-1")
        muster("db", "export", self.master.database, self.file)
        self.assertIn(b"::Shop::\xdf", self.file.read_bytes())
        self.assertIn("the same data", muster("db", "import", self.file, self.master.database))


if __name__ == "__main__":
    unittest.main()
