"""The directories of servers. A node takes data away only when an administrator has removed its server or service."""

import os
import shutil
import unittest
from pathlib import Path

from support.descriptors import application, icebox, server, service
from support.grid import wait_until
from support.ice_client import IceGrid
from support.node_test import NodeTest
from support.nodes import Node, NodeGrid

SERVER = server("a", dbEnvs=[IceGrid.DbEnvDescriptor(name="store")])
BOX = icebox("box", [service("One"), service("Two")])
DATA_DIRECTORIES = {"a/data", "a/dbs/store", "box/data", "box/data_One", "box/data_Two"}


def create_data_files(node: Node) -> None:
    for directory in DATA_DIRECTORIES:
        (node.data / "servers" / directory / "precious").touch()


def surviving_data(node: Node) -> set[str]:
    return {directory for directory in DATA_DIRECTORIES if (node.data / "servers" / directory / "precious").exists()}


def directories(node: Node) -> set[Path]:
    return {path.relative_to(node.data) for path in node.data.glob("servers/**/")}


class DataTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.admin.addApplication(application("other", node1=[server("witness")]))
        # The backup has the server "witness", but lacks SERVER and BOX.
        self.backup = shutil.copytree(self.master.database, os.path.join(self.grid.directory, "backup"))
        self.node = self.grid.add_node("node1").start()
        self.deploy(SERVER, BOX)
        create_data_files(self.node)

    def check_nothing_is_deleted(self) -> None:
        # Wait until the node runs a newly deployed server. By then the node has received its list of servers from the
        # current registry, and any deletion would have happened.
        self.admin.addApplication(application("probe", node1=[server("probe")]))
        wait_until(lambda: self.ask("probe.Hello"), "the node follows the registry")
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(surviving_data(self.node), DATA_DIRECTORIES)

    def test_a_removal_deletes_the_data_of_that_service_or_server(self) -> None:
        self.ask("box.Two")
        self.sync(SERVER, icebox("box", [service("One")]))
        self.assertEqual(surviving_data(self.node), DATA_DIRECTORIES - {"box/data_Two"})
        self.assertFalse((self.node.server_directory("box") / "config/config_Two").exists())
        self.sync(SERVER)
        self.assertEqual(surviving_data(self.node), {"a/data", "a/dbs/store"})
        self.admin.removeApplication("app")
        self.assertEqual(os.listdir(self.node.data / "servers"), ["witness"])

    def test_a_successful_update_restarts_an_icebox_once_and_does_not_warn_that_data_is_kept(self) -> None:
        # With activation "always" the node restarts the IceBox after each stop, so counting starts reveals extra stops.
        self.sync(SERVER, icebox("box", [service("One"), service("Two")], activation="always"))
        self.ask("box.One")
        self.sync(server("b"), icebox("box", [service("One")], activation="always"))
        self.assertEqual(surviving_data(self.node), {"box/data", "box/data_One"})
        self.assertEqual(self.ask("box.One"), "box-One")
        self.assertEqual(self.node.log().count("server_started"), 2)
        self.assertNotIn("server_data_kept", self.node.log())

    def test_an_update_that_a_node_cannot_install_deletes_nothing(self) -> None:
        other_node = self.grid.add_node("node2").start()
        other_node.server_directory("b").symlink_to(self.grid.scratch)  # makes the installation of b fail
        descriptor = application(node1=[icebox("box", [service("One")])], node2=[server("b")])
        with self.assertRaises(IceGrid.DeploymentException) as raised:
            self.admin.syncApplication(descriptor)
        # The error says that the data of the removed servers and services stays on their nodes.
        self.assertIn("stays on their nodes", raised.exception.reason)
        self.node.wait_log("server_data_kept")
        self.sync(SERVER, BOX)
        self.check_nothing_is_deleted()

    def test_a_removal_deletes_nothing_if_too_few_slaves_have_stored_it(self) -> None:
        slave = self.grid.add("slave1").start()
        self.master.stop()
        self.master.start(**{"Muster.Registry.MinActiveSlaves": 1})
        wait_until(lambda: "slave1" in self.admin.getAllRegistryNames(), "the slave is active")
        wait_until(lambda: self.admin.pingNode("node1"), "the node is back")
        slave.suspend()
        with self.assertRaises(IceGrid.DeploymentException) as raised:
            self.admin.removeApplication("app")
        # The error says that the master ("here") has stored the change, but too few slaves have it.
        self.assertIn("stored here", raised.exception.reason)
        slave.resume()
        wait_until(lambda: "slave1" in self.admin.getAllRegistryNames(), "the slave is active again")
        self.check_nothing_is_deleted()

    def test_a_removal_follows_no_symbolic_link(self) -> None:
        (self.grid.scratch / "outside").touch()
        (self.node.server_directory("a") / "data/link").symlink_to(self.grid.scratch)
        self.admin.removeApplication("app")
        self.assertEqual(surviving_data(self.node), set())
        self.assertTrue((self.grid.scratch / "outside").exists())

    def test_data_that_cannot_be_deleted_is_logged(self) -> None:
        self.node.stop()
        self.node.start(Muster__Node__KeepRemovedData=0)
        self.node.server_directory("a").joinpath(*["d"] * 300).mkdir(parents=True)  # too deep for the node to delete
        self.admin.removeApplication("app")
        self.node.wait_log("trash_not_emptied")
        self.assertIn(str(self.node.data / "muster/trash"), self.node.log())

    def test_a_removal_reaches_a_node_that_was_away(self) -> None:
        self.node.stop()
        self.sync(BOX)
        self.node.start()
        wait_until(lambda: not self.node.server_directory("a").exists(), "the directory is deleted")
        self.assertEqual(surviving_data(self.node), DATA_DIRECTORIES - {"a/data", "a/dbs/store"})

    def test_updates_and_restarts_delete_nothing(self) -> None:
        self.sync(server("a", exe="/no/such/program"), BOX)
        self.assertRaises(IceGrid.DeploymentException, self.sync, server("b", {"A": "${undefined}"}))
        self.node.kill()
        self.master.kill()
        self.master.start()
        self.node.start()
        self.check_nothing_is_deleted()

    def test_an_empty_registry_deletes_nothing(self) -> None:
        self.master.kill()
        shutil.rmtree(self.master.database)
        self.master.start()
        self.check_nothing_is_deleted()

    def test_a_restored_registry_deletes_nothing(self) -> None:
        self.master.kill()
        self.master.database = self.backup
        self.master.start()
        self.check_nothing_is_deleted()

    def test_a_foreign_registry_with_fewer_services_deletes_nothing(self) -> None:
        self.node.stop()
        self.master.kill()
        shutil.rmtree(self.master.database)
        self.master.start()
        self.deploy(icebox("box", [service("One")]))
        self.node.start()
        self.check_nothing_is_deleted()

    def test_adding_and_removing_servers_on_a_new_registry_deletes_nothing_on_a_node_that_connects_later(self) -> None:
        self.node.stop()
        self.master.kill()
        shutil.rmtree(self.master.database)
        self.master.start()
        self.deploy(SERVER, BOX)
        self.sync(SERVER, icebox("box", [service("One")]))
        self.admin.removeApplication("app")
        self.node.start()
        self.check_nothing_is_deleted()

    def test_a_stale_slave_deletes_nothing(self) -> None:
        self.node.stop()
        self.master.kill()
        slave = self.grid.add("slave1")
        slave.database = self.backup
        slave.start(wait=False)
        self.node.start()
        self.assertEqual(self.ask("witness.Hello", slave), "witness")
        self.master.start()
        self.check_nothing_is_deleted()


class TakeOverTest(NodeTest):
    def start_stock_node(self) -> Node:
        stock_grid = self.enterContext(NodeGrid(is_stock=True))
        stock_grid.add("Master").start()
        stock_node = stock_grid.add_node("node1").start()
        stock_grid.admin().addApplication(application(node1=[SERVER, BOX]))
        return stock_node

    def test_a_node_refuses_the_directory_of_a_stock_node_that_runs_servers(self) -> None:
        stock_node = self.start_stock_node()
        stock_node.grid.admin().startServer("a")
        self.start_grid()  # A node with another directory may run beside the stock node.
        second_node = self.grid.add_node("node2").start(wait=False, IceGrid__Node__Data=stock_node.data)
        self.assertEqual(second_node.wait_end(), 1)
        self.assertIn(f"icegridnode (pid {stock_node.process.pid}) runs servers in this directory", second_node.log())

    def test_the_directory_of_a_stock_node_is_taken_over_with_its_data(self) -> None:
        stock_node = self.start_stock_node()
        create_data_files(stock_node)
        stock_node.kill()

        self.start_grid()
        self.deploy(SERVER, BOX)
        self.assertEqual(directories(self.node), directories(stock_node))
        self.node.stop()
        shutil.rmtree(self.node.data)
        stock_node.data.rename(self.node.data)
        self.node.start()
        self.assertEqual((self.ask("a.Hello"), self.ask("box.Two")), ("a", "box-Two"))
        self.assertEqual(surviving_data(self.node), DATA_DIRECTORIES)


if __name__ == "__main__":
    unittest.main()
