"""Registry plug-ins with replica group filters and type filters: the example, and servers/test_filters.cpp."""

import unittest
from pathlib import Path

import Ice
from support import objects
from support.commands import muster, run
from support.descriptors import adapter, group, member, server, well_known
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.ice_client import IceGrid
from support.node_test import NodeTest, State
from support.nodes import BINARIES

PLUGINS = {"Ice.Plugin.Currency": f"'{BINARIES}/currency_filter:create'",
           "Ice.Plugin.Test": f"'{BINARIES}/test_filters:create'"}


def ordered(filter_id, count="0", **fields):
    return group(IceGrid.OrderedLoadBalancingPolicy(count), filter=filter_id, **fields)


class FilterTest(NodeTest):
    def start_with(self, replica_group):
        self.grid.properties = PLUGINS
        self.start_grid(has_slave=True)
        self.deploy(
            member("a", {"Currencies": "EUR USD"}, "1"), member("b", {"Currencies": "USD"}, "2"),
            server("c", adapters=[adapter(replicaGroupId="other", objects=list(map(well_known, ("first", "second"))))]),
            groups=[replica_group, ordered("by-currency", id="other")])

    def members(self, replica=None, **context):
        """Locates the group. Returns the names of the servers in the answer, in order, as a string like "ba"."""
        proxy = self.locator(replica or self.master).findAdapterById("group", context)
        return "".join(Ice.PropertiesAdminPrx.uncheckedCast(proxy.ice_endpoints([endpoint]))
                       .getProperty("Ice.ProgramName") for endpoint in proxy.ice_getEndpoints()) if proxy else ""

    def query(self):
        return IceGrid.QueryPrx.uncheckedCast(self.grid.client().stringToProxy(f"{self.grid.instance}/Query"))

    def test_the_example_chooses_members_by_currency_on_every_replica_and_starts_no_other(self):
        self.start_with(ordered("by-currency"))
        self.assertEqual(self.members(currency="EUR"), "a")
        self.assertEqual(self.admin.getServerState("b"), State.Inactive)
        for replica in self.grid.replicas:
            self.assertEqual([self.members(replica, currency=name) for name in ("USD", "JPY")], ["ab", ""])

    def test_a_filter_sees_all_members_and_its_order_decides(self):
        self.start_with(ordered("test", count="1"))
        self.assertEqual((self.members(do="reverse"), self.members()), ("b", "a"))
        self.assertEqual((self.members(do="remove"), self.members(do="reverse")), ("a", "a"))

    def test_a_filter_with_an_empty_id_applies_to_dynamic_groups(self):
        self.start_with(ordered("test"))
        self.locator(self.master).getRegistry().setReplicatedAdapterDirectProxy(
            "one", "dynamic", objects.dummy_proxy(self.grid.client(), "one"))
        self.assertIsNotNone(self.locator(self.master).findAdapterById("dynamic"))
        self.assertRaises(Ice.UnknownException, self.locator(self.master).findAdapterById, "dynamic", {"do": "throw"})

    def test_a_type_filter_applies_to_every_query_by_type(self):
        self.start_with(ordered("test"))
        query, last = self.query(), {"do": "last"}
        found = [*query.findAllObjectsByType("::Test::Hello", {"do": "reverse"}),
                 query.findObjectByType("::Test::Hello", last),
                 query.findObjectByTypeOnLeastLoadedNode("::Test::Hello", IceGrid.LoadSample.LoadSample1, last)]
        self.assertEqual([proxy.ice_getIdentity().name for proxy in found], ["second", "first", "second", "second"])

    def test_the_facade_describes_the_grid(self):
        self.start_with(ordered("test"))
        with self.assertRaises(Ice.UnknownException) as raised:
            self.members(do="describe")
        self.assertIn("app a node1 group ::Test::Hello EUR USD loaded unknown", raised.exception.unknown)

    def test_a_filter_that_throws_fails_only_that_request(self):
        self.start_with(ordered("test"))
        self.assertRaises(Ice.UnknownException, self.members, do="throw")
        self.assertEqual(self.members(), "ab")
        self.assertRegex(self.master.log(), "filter_failed.*'test'.*no mood")

    def test_a_filter_that_blocks_delays_no_other_request_and_no_shutdown(self):
        self.start_with(ordered("test"))
        locator = self.locator(self.master)
        blocked = [locator.findAdapterByIdAsync("group", {"do": "block"}) for _ in range(100)]
        with self.assert_duration():
            self.assertEqual(self.ask("other", self.master), "c")
            self.assertEqual(len(self.query().findAllObjectsByType("::Test::Hello")), 2)
        self.assertFalse(any(call.done() for call in blocked))
        self.query().ice_endpoints(locator.ice_getEndpoints()).findObjectByType("::Test::Hello", {"do": "release"})
        self.assertTrue(all(call.result(WAIT_MAX_S) for call in blocked))
        never_answered = self.locator(self.slave).findAdapterByIdAsync("group", {"do": "block"})
        self.locator(self.slave).ice_ping()
        with self.assert_duration():
            self.assertEqual(self.slave.stop(), 0)
        self.assertRaises(Ice.LocalException, never_answered.result, WAIT_MAX_S)

    def test_a_plugin_is_not_destroyed_while_its_filter_runs(self):
        self.start_with(ordered("test"))
        locator = self.locator(self.slave)
        locator.findAdapterById("group")
        locator.findAdapterByIdAsync("group", {"do": "slow"})
        locator.findAdapterById("group")  # Calls begin in order, so the slow one runs now.
        self.assertEqual(self.slave.stop(), 0)

    def test_a_registry_inside_a_node_runs_filters(self):
        self.master = self.grid.add("Master")
        self.node = self.grid.add_node("node1", IceGrid__Node__CollocateRegistry=1, Ice__Default__Locator=None,
                                       **self.master.configuration(), **PLUGINS)
        self.master.process = self.node.start(wait=False).process
        wait_until(lambda: self.admin.pingNode("node1"), "the node is connected")
        self.deploy(member("a", priority="1"), member("b", priority="2"), groups=[ordered("test", count="1")])
        self.assertEqual(self.members(do="reverse"), "b")

    def test_a_tool_does_not_crash_on_the_configuration_of_a_registry_with_plugins(self):
        master = self.grid.add("Master").start(**PLUGINS)
        muster("ping", "--locator", self.grid.locator, f"--Ice.Config={master.configuration_file}")

    def test_the_program_exports_no_symbol_of_icegrid_that_could_replace_one_of_the_plugins_library(self):
        symbols = run("nm", "--dynamic", "--defined-only", "--demangle", MUSTER).stdout
        self.assertEqual([line for line in symbols.splitlines() if " IceGrid::" in line or " Glacier2::" in line], [])
        self.assertNotIn("IceGrid", run("readelf", "-d", MUSTER).stdout)

    def test_a_plugin_of_the_cpp98_mapping_is_told_how_to_be_rebuilt(self):
        library = next(Path("/usr/lib").glob("*/libIceDiscovery.so.37"))
        master = self.grid.add("Master")
        for name in ("libold.so.37", "libold++11.so.37"):
            (self.grid.programs / name).symlink_to(library)
            master.start(wait=False, **{"Ice.Plugin.Old": f"{self.grid.programs}/old:createIceDiscovery"})
            self.assertEqual(master.wait_end(), 1)
            self.assertIn("-DICE_CPP11_MAPPING", master.log().splitlines()[-1])


if __name__ == "__main__":
    unittest.main()
