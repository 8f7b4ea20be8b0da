"""After a sync has succeeded, the servers use their new properties, and no group has restarted all at once."""

import unittest
from pathlib import Path

from support.api import Api
from support.descriptors import GATE, PROGRAMS
from support.grid import wait_until
from support.operator_test import OperatorTest


class SyncRestartTest(OperatorTest):
    """`a` and `b` form a group, and `solo` is in none."""

    def setUp(self):
        super().setUp()
        self.start_grid()
        self.muster("app", "add", self.file(), "--wait")
        self.first = self.servers("pid")

    def file(self, more="", **properties_of):
        def server(name, group):
            properties = "".join(f'<property name="{key}" value="{value}"/>'
                                 for key, value in properties_of.get(name, {}).items())
            return f"""<server id="{name}" exe="{PROGRAMS}/test_server" activation="always">
              <adapter name="Hello" endpoints="tcp -h 127.0.0.1" {group}/>{properties}</server>"""
        member = 'replica-group="group"'
        path = self.grid.scratch / "app.xml"
        path.write_text(f"""<icegrid><application name="app"><replica-group id="group"/>
          <node name="node1">{server("a", member)}{server("b", member)}{server("solo", "")}</node>{more}
          </application></icegrid>""")
        return str(path)

    def servers(self, field):
        return {server["id"]: server[field] for server in self.json("servers", "list")}

    def restarted(self):
        return sorted(name for name, pid in self.servers("pid").items() if pid != self.first.get(name))

    def sync(self, file, *options):
        """Returns the servers that the command says it has restarted."""
        return self.json("app", "sync", file, *options)["applications"][0]["servers"]["restarted"]

    def check_one_at_a_time(self, start_sync):
        """`start_sync` must give `a` a start gate."""
        command = start_sync()
        wait_until(lambda: self.servers("state")["a"] == "activating", "a starts")
        self.assertEqual((self.restarted(), self.ask("group")), (["a"], "b"))
        self.grid.open_gate("a")
        self.assertEqual(command.process.wait(), 0)
        self.assertEqual(self.restarted(), ["a", "b"])
        self.assertNotIn(True, self.servers("outdated").values())

    def test_a_sync_does_not_leave_a_server_running_with_its_old_properties(self):
        file = self.file(solo={"Colour": "blue"})
        self.assertEqual(self.sync(file, "--dry-run"), ["solo"])
        self.assertEqual((self.sync(file, "--wait"), self.restarted()), (["solo"], ["solo"]))
        self.assertEqual((self.sync(file), self.restarted()), ([], ["solo"]))

    def test_the_members_of_a_group_restart_one_at_a_time(self):
        file = self.file(a={"Test.StartGate": GATE}, b={"Colour": "blue"})
        self.check_one_at_a_time(lambda: self.in_background("app", "update", file))

    def test_a_repeated_sync_restarts_the_members_that_are_still_outdated_one_at_a_time(self):
        file = self.file(a={"Test.StartGate": GATE}, b={"Colour": "blue"})
        self.assertEqual(self.sync(file, "--no-restart"), [])
        self.assertEqual(self.sync(file, "--dry-run"), ["a", "b"])
        self.check_one_at_a_time(lambda: self.in_background("app", "sync", file))

    def test_a_property_that_breaks_the_members_is_rolled_back(self):
        broken = {"Test.ExitCode": 3}
        self.assertIn("rolled back", self.muster("app", "sync", self.file(a=broken, b=broken), status=1))
        self.assertEqual(self.restarted(), ["a"])

    def test_the_api_restarts_too_and_leaves_the_update_strategy_alone(self):
        self.sync(self.file(), "--rolling", "--delay", "5ms")
        api = Api(self.master)
        api.post("/applications/sync", Path(self.file(a={"Colour": "blue"}, b={"Colour": "blue"})).read_text())
        self.assertEqual(self.restarted(), ["a", "b"])
        self.assertEqual([len(one["steps"]) for one in api.get("/rollouts")], [0, 2])
        self.assertEqual(api.get("/applications/app")["strategy"]["delay"], "5ms")

    def test_a_rolling_sync_does_not_drop_the_times_that_it_omits(self):
        self.sync(self.file(), "--rolling", "--delay", "5ms", "--stable", "10ms")
        api = Api(self.master)
        strategy = api.get("/applications/app")["strategy"]
        self.assertEqual((strategy["delay"], strategy["stable"]), ("5ms", "10ms"))
        self.sync(self.file(a={"Colour": "blue"}), "--rolling")
        self.assertEqual(api.get("/applications/app")["strategy"], strategy)
        api.post("/applications/sync?rolling=true", Path(self.file(a={"Colour": "red"})).read_text())
        self.assertEqual(api.get("/applications/app")["strategy"], strategy)

    def test_a_node_that_is_down_does_not_block_the_sync(self):
        away = '<node name="away"><server id="far" exe="true"/></node>'
        self.assertEqual(self.sync(self.file(away, a={"Colour": "blue"}, b={"Colour": "blue"})), ["a", "b"])

    def test_restart_restarts_all_members_at_once(self):
        gated = {"Test.StartGate": GATE}
        self.assertEqual(self.sync(self.file(a=gated, b=gated), "--restart"), ["a", "b"])
        for name in "ab":
            self.grid.open_gate(name)

    def test_an_outdated_server_says_so_until_it_has_restarted(self):
        self.sync(self.file(solo={"Colour": "blue"}), "--no-restart")
        expected = {"a": False, "b": False, "solo": True}
        self.assertEqual(self.servers("outdated"), expected)
        self.node.kill()
        self.node.wait_down()
        self.node.start(IceGrid__Node__Output=self.grid.scratch)
        wait_until(lambda: self.servers("outdated") == expected, "the new node process reports it too")
        self.assertEqual(self.restarted(), [])
        self.assertRegex(self.muster("servers", "list"), r"solo +node1 +active,outdated")
        self.muster("servers", "restart", "solo")
        self.assertNotIn("outdated", self.muster("servers", "list"))

    def test_a_rollback_restarts_a_server_that_neither_version_has_changed(self):
        self.sync(self.file(solo={"Colour": "blue"}), "--no-restart")
        self.sync(self.file(solo={"Colour": "blue"}, a={"Colour": "blue"}), "--no-restart")
        self.muster("app", "rollback", "app", "--delay", "0s")
        self.assertEqual(self.restarted(), ["a", "solo"])


if __name__ == "__main__":
    unittest.main()
