"""Moves of grids that use discovery, a collocated registry or certificates that are trusted by name."""

import re
import time
import unittest
from pathlib import Path

import test_move
from support.certificates import Authority
from support.descriptors import server
from support.grid import wait_until
from support.ice_client import IceGrid
from support.move import LOCATOR_PROPERTY, Callers
from support.node_test import State
from support.ports import free_port
from test_glacier2 import CLIENT_SESSIONS, Router

TRUST_PROPERTY = "IceSSL.TrustOnly.Server.IceGrid.Registry.Server"


class SetUpTest(test_move.CalledMoveTest):
    def use_certificates(self):
        """Only the servers' certificate may register."""
        authority = Authority(self.grid.directory, "grid")
        for_servers = authority.issue("Server")
        Path(for_servers["IceSSL.KeyFile"]).chmod(0o644)
        self.grid.node_properties["IceGrid.Node.PropertiesOverride"] = " ".join(map("=".join, for_servers.items()))
        self.grid.properties |= {**authority.issue("Registry"), TRUST_PROPERTY: "CN=Server"}
        self.grid.secures_registrations = True

    def follow_guide(self, locator, **client_properties):
        """Does what the import advises, while clients call. Returns its warnings."""
        grid = self.grid
        self.callers = Callers(locator, [*test_move.GROUPS, "single-node1.Hello", "single-node2.Hello"],
                               **client_properties)
        self.steps.append((time.monotonic(), "start the clients"))
        with self.callers:
            with self.step("import"):
                warnings = grid.import_data()
                grid.follow_advice(warnings)
            with self.step("restart the stock master", restarted=grid.collocated_node):
                grid.give_stock_master_another_port()
                self.wait_servers(self.node1, self.stock)
            with self.step("start the master"):
                grid.start_master()
            with self.step("replace the slave"):
                grid.replace_slave()
            with self.step("a stock server restarts", restarted=self.node2):
                grid.admin(self.stock).stopServer("single-node2")
                self.wait_servers(self.node2, self.stock)
            wait_until(lambda: "'node2'; " not in grid.status(), "nothing hinders the move")
            for node in (self.node2, self.node1):
                with self.step(f"move {node.name}", restarted=node):
                    self.move(node)
            self.wait_status("all nodes have moved")
        self.assert_no_other_call_has_failed()
        return warnings


class GuideTest(SetUpTest):
    def test_nodes_and_clients_that_use_discovery_find_muster(self):
        place = {"Address": "239.255.0.1", "Port": free_port(), "Interface": "127.0.0.1"}
        self.grid.properties |= {f"IceGrid.Registry.Discovery.{name}": value
                                 for name, value in {**place, "Enabled": None}.items()}
        plug_in = {"Ice.Plugin.IceLocatorDiscovery": "IceLocatorDiscovery:createIceLocatorDiscovery",
                   "IceLocatorDiscovery.InstanceName": self.grid.instance,
                   **{f"IceLocatorDiscovery.{name}": value for name, value in place.items()}}
        # A stock node does not tell its servers where to search.
        for_servers = " ".join(f"IceLocatorDiscovery.{name}={value}" for name, value in place.items())
        self.grid.node_properties |= {**plug_in, "Ice.Default.Locator": None,
                                      "IceGrid.Node.PropertiesOverride": for_servers}
        self.start_icegrid(has_slave=True)
        self.assertIn("IceGrid.Registry.Discovery.Enabled=0", self.follow_guide(None, **plug_in))

    def test_a_master_inside_a_node_moves_last(self):
        self.start_icegrid(has_slave=True, collocated="node1")
        self.assertRegex(self.follow_guide(self.grid.locator), "collocated with the node 'node1'.*CollocateRegistry=0")

    def test_servers_keep_registering_where_only_their_certificate_may(self):
        self.use_certificates()
        self.start_icegrid(has_slave=True)
        self.assertIn(f"{TRUST_PROPERTY}=CN=Server;CN=NAME", self.follow_guide(self.grid.locator))


class AccidentTest(SetUpTest):
    def test_a_refused_registration_is_a_problem_and_its_server_returns_when_that_is_mended(self):
        self.use_certificates()
        self.begin_move()
        self.wait_status("this replica cannot forward registrations to IceGrid")
        self.master.wait_log("icegrid_move_hindered")
        self.grid.admin(self.stock).enableServer("member-node1", False)
        self.grid.admin(self.stock).stopServer("member-node1")
        self.grid.admin(self.stock).stopServer("single-node1")
        wait_until(lambda: not self.grid.admin(self.stock).isServerEnabled("single-node1"), "the server has failed")
        self.stock.stop()
        self.stock.start(**{TRUST_PROPERTY: "CN=Server;CN=Registry"})
        self.wait_state("single-node1", State.Active, self.stock)
        wait_until(lambda: "refuse" not in self.grid.status(), "the problem is over")
        self.assertFalse(self.grid.admin(self.stock).isServerEnabled("member-node1"))

    def test_the_servers_of_a_lone_collocated_master_are_as_the_operator_left_them(self):
        self.start_icegrid(server("off", activation="always"), collocated="node1")
        self.grid.admin(self.stock).enableServer("off", False)
        self.grid.admin(self.stock).stopServer("off")
        self.grid.import_data()
        self.grid.give_stock_master_another_port()
        wait_until(lambda: not self.grid.admin(self.stock).isServerEnabled("single-node1"), "the server has failed")
        self.grid.start_master()
        self.wait_servers(self.node1, self.stock)
        for node in (self.node2, self.node1):
            self.move(node)
        self.assertFalse(self.grid.admin(self.master).isServerEnabled("off"))

    def test_a_server_on_demand_that_its_node_has_disabled_for_a_refusal_returns(self):
        self.use_certificates()
        self.grid.node_properties["IceGrid.Node.DisableOnFailure"] = -1
        self.begin_move(server("lazy"))
        self.assertIsNone(self.locator(self.master).findAdapterById("lazy.Hello"))
        wait_until(lambda: not self.grid.admin(self.stock).isServerEnabled("lazy"), "the server has failed")
        self.stock.stop()
        self.stock.start(**{TRUST_PROPERTY: "CN=Server;CN=Registry"})
        wait_until(lambda: self.ask("lazy.Hello", self.master), "the server starts")

    def test_a_disabled_server_does_not_keep_running_after_a_restart_of_its_stock_node(self):
        self.start_icegrid(server("off", activation="always"))
        self.grid.admin(self.stock).enableServer("off", False)
        self.grid.import_data()
        self.grid.give_stock_master_another_port()
        self.grid.start_master()
        self.node1.stop()
        wait_until(Path(self.master.database, "icegrid-repairs").exists, "the master has missed the node")
        self.node1.start(wait=False)
        self.wait_servers(self.node1, self.stock)
        wait_until(lambda: not Path(self.master.database, "icegrid-repairs").exists(), "the master has acted")
        self.wait_state("off", State.Inactive, self.stock)
        self.assertFalse(self.grid.admin(self.stock).isServerEnabled("off"))

    def test_a_locator_that_leads_to_the_stock_slave_is_a_problem(self):
        self.start_icegrid(has_slave=True)
        self.grid.import_data()
        self.grid.give_stock_master_another_port()
        self.grid.start_master(**{LOCATOR_PROPERTY: self.grid.locator_of(self.grid.stock_slave)})
        self.wait_status("leads to an IceGrid slave")

    def test_routers_cannot_keep_a_second_master_of_sessions_unnoticed(self):
        line = "IceGrid.Registry.SessionManager.Endpoints="
        self.grid.properties[line[:-1]] = "tcp -h 127.0.0.1"
        self.start_icegrid()
        warnings = self.grid.import_data()
        self.grid.give_stock_master_another_port()
        self.grid.start_master()
        self.wait_status(f"restart the IceGrid master with {line}")
        self.grid.follow_advice(warnings)
        self.stock.stop()
        self.stock.start()
        wait_until(lambda: "'node2'; " not in self.grid.status(), "nothing hinders the move")

    def test_logins_through_a_router_at_a_stock_slave_do_not_fail_until_step_4(self):
        grid = self.grid
        grid.properties |= CLIENT_SESSIONS
        self.start_icegrid(has_slave=True)
        at_slave = {"Ice.Default.Locator": grid.locator_of(grid.stock_slave)}
        router = self.enterContext(Router(grid, "SessionManager", **at_slave))

        def log_in():
            with router.session(IceGrid.SessionPrx) as session:
                session.setAllocationTimeout(1)
        log_in()
        warnings = grid.import_data()
        grid.follow_advice(warnings)
        grid.give_stock_master_another_port()
        grid.start_master(**dict(re.findall(r"in step 3, give Muster's master (\S+)=(.*)", warnings)))
        log_in()
        grid.replace_slave()
        log_in()

    def test_a_master_that_is_started_before_step_2_takes_the_port_at_once(self):
        self.start_icegrid()
        self.grid.import_data()
        port = free_port()
        locator = f"{self.grid.instance}/Locator:{self.stock.endpoint(port)}"
        self.grid.start_master(wait=False, **{LOCATOR_PROPERTY: locator})
        self.master.wait_log("takes no clients until")
        self.grid.give_stock_master_another_port(port)
        self.master.wait_serving()
        self.assertEqual(self.ask("single-node1.Hello", self.master), "single-node1")

    def test_a_replica_takes_no_client_until_it_has_once_reached_icegrid(self):
        self.start_icegrid(has_slave=True)
        self.grid.import_data()
        self.grid.give_stock_master_another_port()
        wrong = {LOCATOR_PROPERTY: f"{self.grid.instance}/Locator:tcp -h 127.0.0.1 -p {free_port()}"}

        def assert_closed(replica):
            wait_until(lambda: "takes no clients until" in str(replica.health()), f"{replica.name} says why")
            self.assertFalse(replica.accepts_clients())
            replica.kill()
        for _ in range(2):
            self.grid.start_master(wait=False, **wrong)
            self.master.wait_phase("serving")
            assert_closed(self.master)
        self.grid.start_master()
        self.master.kill()
        self.grid.start_master(**wrong)
        self.grid.stock_slave.stop()
        assert_closed(self.grid.slave.start(wait=False, **wrong).wait_phase("active"))

    def test_a_move_that_an_earlier_release_has_begun_goes_on_without_icegrid(self):
        self.start_icegrid()
        self.grid.import_data()
        Path(self.master.database, "icegrid-awaited").unlink()  # 0.4.0 has no such file
        self.stock.stop()
        self.stock.client_port = free_port()
        self.grid.start_master()
        self.wait_status("IceGrid does not answer")

    def test_a_port_that_is_not_fixed_is_named_also_from_the_file_of_a_registry_that_hides_its_properties(self):
        self.grid.properties |= {"IceGrid.Registry.Server.Endpoints": "tcp -h 127.0.0.1", "Ice.Admin.Enabled": 0}
        self.start_icegrid()
        self.assertIn("give its file with --icegrid-config", self.grid.import_data())
        [endpoint] = self.locator(self.stock).getRegistry().ice_getEndpoints()
        self.assertIn(f"set IceGrid.Registry.Server.Endpoints=tcp -h 127.0.0.1 -p {endpoint.getInfo().port}\n",
                      self.grid.import_data("--icegrid-config", self.stock.configuration_file))


if __name__ == "__main__":
    unittest.main()
