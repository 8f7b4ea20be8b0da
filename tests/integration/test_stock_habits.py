"""The directories, configurations and clients that users bring from the stock registry, icegridregistry."""

import fcntl
import unittest
from pathlib import Path

import Ice
from support import descriptors, objects
from support.commands import muster, run
from support.grid import MUSTER, Replica, wait_until
from support.ice_client import IceGrid, admin_session, communicator, locator_of
from support.nodes import NodeGrid
from support.ports import free_port
from support.program import Program

ADMIN_VERIFIER = "IceGrid.Registry.AdminPermissionsVerifier"


class StockAndMusterTest(unittest.TestCase):
    def setUp(self) -> None:
        self.ours = self.enterContext(NodeGrid()).add("Master")
        self.stock = self.enterContext(NodeGrid(is_stock=True)).add("Master")


class DirectoryTest(StockAndMusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.stock.database = self.ours.database
        self.backup = Path(self.ours.directory, "copy")
        objects.add(self.ours.start(), "kept")

    def test_a_start_of_the_stock_registry_leaves_the_database_usable_by_muster(self) -> None:
        self.ours.stop()
        objects.add(self.stock.start(), "theirs")
        self.assertEqual(self.ours.start(wait=False).wait_end(), 1)
        self.assertIn(f"in use by a stock icegridregistry (process {self.stock.process.pid})", self.ours.log())
        self.stock.stop()
        muster("db", "stat", self.ours.database)
        muster("db", "backup", self.ours.database, self.backup)
        muster("db", "check", self.backup)
        objects.add(self.ours.start(), "later")
        self.assertCountEqual(objects.object_names(self.ours), ["kept", "later"])
        self.assertEqual(self.ours.log().count("database_shared"), 1)

    def test_the_stock_registry_does_not_start_while_muster_uses_the_directory(self) -> None:
        self.assertEqual(self.stock.start(wait=False).wait_end(), 1)
        self.assertIn("icedb.lock", self.stock.log())
        # If the stock registry had opened the database, it would have created the table "applications".
        self.assertNotIn("applications", muster("db", "stat", self.ours.database))

    def test_a_writer_that_evades_the_lock_is_noticed(self) -> None:
        Path(self.ours.database, "icedb.lock").unlink()
        self.stock.start().stop()
        objects.add(self.ours, "later")
        self.assertIn("another program writes to this database", self.ours.log())

    def test_tools_can_read_while_another_reader_has_the_same_process_id(self) -> None:
        """An LMDB reader locks the byte of `lock.mdb` whose offset is its process id. A replica in another container
        may have the same process id as `muster db`, and so hold the byte that `muster db` needs. To imitate this, the
        test locks that byte while a shell waits. The shell then becomes `muster db` and keeps its process id."""
        lock_file = self.enterContext(Path(self.ours.database, "lock.mdb").open("r+b"))
        for subcommand, *arguments in (["stat"], ["check"], ["backup", str(self.backup)]):
            with Program("sh", "-c", 'read go; exec "$@"', "sh", MUSTER, "db", subcommand, self.ours.database,
                         *arguments) as tool:
                fcntl.lockf(lock_file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, tool.process.pid)
                tool.write_line("go")
                self.assertEqual(tool.wait_end(), 0, tool.errors)
                self.assertTrue(tool.lines)
        muster("db", "check", self.backup)


class ConfigurationTest(StockAndMusterTest):
    def log_in(self, replica: Replica, instance: str, **credentials: str) -> None:
        with communicator(f"{instance}/Locator:{replica.client_endpoint}") as client:
            wait_until(lambda: client.getDefaultLocator().ice_ids(), f"{instance} answers")
            with admin_session(client, instance, **credentials) as admin:
                admin.ice_ping()

    def password_file(self, prefix: str = "", suffix: str = "") -> Path:
        file = Path(self.ours.directory, "passwords")
        file.write_text(f"{prefix}test {run('openssl', 'passwd', '-6', 'any').stdout}{suffix}", encoding="utf-8")
        return file

    def test_the_crypt_plugin_checks_passwords_instead_of_the_configured_verifier(self) -> None:
        for replica in (self.stock, self.ours):
            replica.start(**{"Ice.Plugin.Crypt": "Glacier2CryptPermissionsVerifier:createCryptPermissionsVerifier",
                             "Ice.PluginLoadOrder": "Crypt",
                             f"Glacier2CryptPermissionsVerifier.{ADMIN_VERIFIER}": self.password_file()})
            self.log_in(replica, replica.grid.instance)
            with self.assertRaises(IceGrid.PermissionDeniedException):
                self.log_in(replica, replica.grid.instance, password="wrong")

    def test_a_byte_order_mark_locks_out_no_user_and_a_plain_text_password_gets_a_warning(self) -> None:
        file = self.password_file("\ufeff", "bob secret\nlocked !\n")
        self.ours.start(**{ADMIN_VERIFIER: None, "IceGrid.Registry.AdminCryptPasswords": file})
        self.log_in(self.ours, self.ours.grid.instance)
        self.assertIn(f"{file} line 2: user bob cannot log in, because the line has a plain-text", self.ours.log())
        self.assertEqual(self.ours.log().count("configuration_warning"), 1)
        self.assertNotIn("secret", self.ours.log())

    def start_without_instance_name(self, replica: Replica) -> Replica:
        return replica.start(wait=False, **{
            "IceGrid.InstanceName": None, ADMIN_VERIFIER: "IceGrid/NullPermissionsVerifier",
            "Ice.Default.Locator": f"{replica.grid.instance}/Locator:{replica.endpoint(free_port())}"})

    def test_a_new_master_does_not_take_the_instance_name_from_its_locator_even_at_its_second_start(self) -> None:
        """The master uses the default name, "IceGrid". Muster starts twice, because a master with an existing database
        may take the name from `Ice.Default.Locator`, as the promoted slave in the next test does."""
        for replica in (self.stock, self.ours, self.ours):
            self.log_in(self.start_without_instance_name(replica), "IceGrid")
            replica.stop()

    def test_a_promoted_slave_keeps_the_instance_name_that_it_took_from_its_locator(self) -> None:
        self.ours.start()
        slave = self.ours.grid.add("slave").start(**{"IceGrid.InstanceName": None})
        self.ours.stop()
        slave.stop()
        slave.replica_name = "Master"
        self.log_in(self.start_without_instance_name(slave), slave.grid.instance)


class LargeAnswerTest(StockAndMusterTest):
    def test_only_the_message_size_limit_of_the_client_restricts_a_reply(self) -> None:
        large_text = "x" * 600_000
        for replica in (self.stock, self.ours):
            with objects.administration(replica.start()) as (client, admin):
                for name in "ab":
                    admin.addObjectWithType(objects.dummy_proxy(client, name).ice_facet(large_text), "::Large")
                for _ in range(2):
                    self.assertEqual(len(admin.getObjectInfosByType("::Large")), 2)
                self.assertEqual(len(locator_of(client).getLocalQuery().findAllObjectsByType("::Large")), 2)
                admin.addApplication(descriptors.application())
                for name in "ab":
                    admin.updateApplication(IceGrid.ApplicationUpdateDescriptor("app", variables={name: large_text}))
                self.assertEqual(admin.getApplicationInfo("app").descriptor.variables["b"], large_text)
            with self.assertRaises(Ice.MemoryLimitException):
                replica.grid.admin().getAllObjectInfos("")  # this client has the default limit
        # Each reply has about 1,200,000 bytes, so the logged size starts with 120.
        for operation in ("getObjectInfosByType", "findAllObjectsByType", "getApplicationInfo", "getAllObjectInfos"):
            self.assertEqual(self.ours.log().count(f"event=large_reply operation={operation} bytes=120"), 1, operation)


if __name__ == "__main__":
    unittest.main()
