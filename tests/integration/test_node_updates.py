"""Updating an application while its servers are running.

`self.ask("a.Hello")` returns a property of the server behind the adapter `a.Hello`. The default is `Ice.ProgramName`:
"a" for the server `a`, and "box-One" for the service `One` of the IceBox `box`.
"""

import unittest

import Ice
from support.descriptors import GATE, XML, adapter, application, icebox, server, service
from support.grid import wait_until
from support.ice_client import IceGrid
from support.node_test import NodeTest, State
from support.nodes import is_alive
from support.ports import free_port


class UpdateTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid(has_slave=True)

    def start_servers(self, *names: str) -> dict[str, int]:
        for name in names:
            self.admin.startServer(name)
        return self.pids(*names)

    def pids(self, *names: str) -> dict[str, int]:
        return {name: self.admin.getServerPid(name) for name in names}

    def test_icegridadmin_deploys_updates_and_removes(self) -> None:
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        self.grid.icegridadmin(f"application add {file}", "server start a")
        pid = self.admin.getServerPid("a")
        # -n means "without restart". `loud` is a <target> in the XML file, which sets the property Volume to 11.
        self.grid.icegridadmin(f"application update -n {file} loud", "server template instantiate app node1 Hello id=b")
        self.assertEqual([self.ask(f"{name}.Hello", self.slave, property_name="Volume") for name in "ab"], ["11", "11"])
        self.assertEqual(self.grid.icegridadmin("server state a"), f"active (pid = {pid}, enabled)\n")
        self.grid.icegridadmin("application remove app")
        self.assertFalse(is_alive(pid))
        self.assertRaises(Ice.NotRegisteredException, self.ask, "a.Hello", self.slave)

    def test_only_changed_servers_stop_and_their_activation_mode_decides_whether_they_restart(self) -> None:
        def servers(**changed_fields: object) -> list[IceGrid.ServerDescriptor]:
            return [server("untouched"), server("idle", activation="manual", **changed_fields),
                    *(server(mode, activation=mode, **changed_fields) for mode in ("manual", "always", "on-demand"))]
        self.deploy(*servers())
        old_pids = {**self.start_servers("untouched", "manual", "on-demand"), "always": self.wait_new_process("always")}
        self.sync(*servers(envs=["NEW=1"]))
        for name in ("manual", "always"):
            self.wait_new_process(name, old_pids[name])
        self.assertEqual(self.pids("untouched", "idle", "on-demand"),
                         {"untouched": old_pids["untouched"], "idle": 0, "on-demand": 0})

    def test_changed_properties_reach_running_servers_and_services(self) -> None:
        def with_properties(properties: dict[str, str]) -> IceGrid.ApplicationDescriptor:
            return application(node1=[
                server("a", properties),
                icebox("box", [service("Own", properties), service("Shared", properties)],
                       {"IceBox.UseSharedCommunicator.Shared": "1"})])
        self.admin.addApplication(with_properties({"Changed": "0", "Removed": "0"}))
        old_pids = self.start_servers("a", "box")
        self.admin.syncApplicationWithoutRestart(with_properties({"Changed": "1", "Added": "1"}))
        for adapter_id in ("a.Hello", "box.Own", "box.Shared"):
            self.assertEqual([self.ask(adapter_id, property_name=name) for name in ("Changed", "Added", "Removed")],
                             ["1", "1", ""], adapter_id)
        self.assertEqual(self.node.server_properties("a")["Changed"], "1")
        self.assertEqual(self.pids(*old_pids), old_pids)

    def test_a_server_whose_port_is_changed_listens_on_the_new_one(self) -> None:
        def on(port: int) -> IceGrid.ServerDescriptor:
            return server("a", {"Hello.Endpoints": f"tcp -h 127.0.0.1 -p {port}"}, activation="always")

        def update(descriptor: IceGrid.ServerDescriptor) -> None:
            nodes = [IceGrid.NodeUpdateDescriptor("node1", servers=[descriptor])]
            self.admin.updateApplication(IceGrid.ApplicationUpdateDescriptor(name="app", nodes=nodes))
        for change in (self.deploy, self.sync, update):
            port = free_port()
            change(on(port))
            self.assertEqual(self.locator(self.master).findAdapterById("a.Hello").ice_getEndpoints()[0].getInfo().port,
                             port)

    def test_properties_that_change_during_activation_are_delivered(self) -> None:
        self.deploy(server("a", {"Test.StartGate": GATE}))  # the server stays in activation until open_gate
        start_call = self.admin.startServerAsync("a")
        self.wait_event("a", "started")
        sync_call = self.admin.syncApplicationWithoutRestartAsync(
            application(node1=[server("a", {"Test.StartGate": GATE, "A": "1"})]))
        wait_until(lambda: self.admin.getApplicationInfo("app").revision == 2, "the update is stored")
        self.grid.open_gate("a")
        start_call.result()
        sync_call.result()
        wait_until(lambda: self.ask("a.Hello", property_name="A") == "1", "the server has the property")

    def test_sync_without_restart_is_refused_and_names_the_servers_that_would_need_a_restart(self) -> None:
        self.deploy(server("first"), server("second"), server("third"))
        old_pids = self.start_servers("first", "second", "third")
        with self.assertRaises(IceGrid.DeploymentException) as raised:
            self.admin.syncApplicationWithoutRestart(application(node1=[
                server("first", envs=["A=1"]), server("second", options=["-x"]), server("third", {"A": "1"})]))
        self.assertEqual([name for name in old_pids if name in raised.exception.reason], ["first", "second"])
        self.assertEqual(self.pids(*old_pids), old_pids)
        self.assertEqual(self.ask("third.Hello", property_name="A"), "")

    def test_servers_keep_running_when_the_registry_restarts_after_an_update_without_restart(self) -> None:
        self.deploy(server("a"))
        old_pids = self.start_servers("a")
        self.admin.syncApplicationWithoutRestart(application(node1=[server("a", {"A": "1"})]))
        for replica in self.grid.replicas:
            replica.stop()
            replica.start()
            self.assertEqual(self.grid.admin(replica).getServerState("a"), State.Active)
            self.assertEqual(self.ask("a.Hello", replica, property_name="A"), "1")
        self.admin.syncApplicationWithoutRestart(application(node1=[server("a", {"A": "2"})]))
        self.assertEqual((self.ask("a.Hello", property_name="A"), self.pids("a")), ("2", old_pids))

    def test_an_icebox_that_gains_an_adapter_activates_through_both_replicas(self) -> None:
        self.deploy(icebox("box", [service("One")]))
        self.ask("box.One", self.slave)
        self.sync(icebox("box", [service("One", adapters=[adapter("One"), adapter("OneMore")]), service("Two")]))
        for replica in (self.slave, self.master):
            self.wait_state("box", State.Inactive, replica)
            self.assertEqual([self.ask(f"box.{name}", replica) for name in ("OneMore", "Two")], ["box-One", "box-Two"])
            self.admin.stopServer("box")

    def test_an_update_that_the_node_cannot_install_leaves_the_application_updatable(self) -> None:
        self.deploy(server("a"))
        old_pids = self.start_servers("a")
        obstacle = self.node.server_directory("blocked")
        obstacle.touch()
        with self.assertRaises((IceGrid.DeploymentException, IceGrid.ServerStartException)) as raised:
            self.sync(server("a"), server("blocked"))
            self.admin.startServer("blocked")
        self.assertIn(str(obstacle), raised.exception.reason)
        obstacle.unlink()
        self.sync(server("a"), server("blocked"), server("b"))
        self.assertEqual((self.ask("blocked.Hello"), self.ask("b.Hello"), self.pids("a")), ("blocked", "b", old_pids))

    def test_a_server_moves_to_another_node(self) -> None:
        self.grid.add_node("node2").start()
        descriptor = server("a", {"Node": "${node}"})
        self.deploy(descriptor)
        old_pids = self.start_servers("a")
        self.sync(node2=[descriptor])
        self.assertFalse(is_alive(old_pids["a"]))
        for replica in self.grid.replicas:
            self.assertEqual(self.ask("a.Hello", replica, property_name="Node"), "node2")

    def test_a_node_that_was_down_during_an_update_gets_it_later(self) -> None:
        self.deploy(server("a"))
        self.node.stop()
        with self.assert_duration():  # checks that the update returns immediately
            self.sync(server("a", {"A": "1"}))
        self.node.start()
        self.assertEqual(self.ask("a.Hello", property_name="A"), "1")

    def test_a_disabled_server_stays_disabled_after_an_update_but_not_after_its_removal(self) -> None:
        self.deploy(server("a"))
        self.admin.enableServer("a", False)
        self.sync(server("a", envs=["A=1"]))
        self.assertFalse(self.admin.isServerEnabled("a"))
        self.sync()
        self.sync(server("a"))
        wait_until(lambda: self.grid.admin(self.slave).isServerEnabled("a"), "the slave has the node's report")
        self.assertEqual(self.ask("a.Hello"), "a")


if __name__ == "__main__":
    unittest.main()
