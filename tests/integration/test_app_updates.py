"""What `muster app` does to running servers, and what it says about that."""

import concurrent.futures
import json
import unittest

from support.commands import muster, run
from support.descriptors import GATE, PROGRAMS, SCRATCH, application, server
from support.grid import MUSTER, wait_until
from support.node_test import NodeTest


class AppUpdateTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.start_grid()
        self.file = self.grid.scratch / "app.xml"
        self.write()
        self.app("add")
        self.wait_registered("a")
        self.pid = self.admin.getServerPid("a")

    def write(self, colour="red", node="node1", extra=""):
        self.file.write_text(f"""<icegrid><application name="app"><node name="{node}">
            <server id="a" exe="{PROGRAMS}/test_server" activation="on-demand">
              <adapter name="Hello" endpoints="tcp -h 127.0.0.1"/><property name="Colour" value="{colour}"/>
            </server>{extra}</node></application></icegrid>""")

    def app(self, verb, *options, status=0):
        return muster("app", verb, self.file, "--locator", self.grid.locator, *options, status=status)

    def test_no_restart_delivers_properties_and_names_the_servers_that_it_did_not_restart(self):
        self.write("blue")
        self.assertIn("servers changed without a restart: a\n", self.app("sync", "--no-restart"))
        self.assertEqual(self.ask("a.Hello", property_name="Colour"), "blue")
        self.assertEqual(self.admin.getServerPid("a"), self.pid)

    def test_sync_does_not_conceal_that_the_node_of_a_changed_server_is_down(self):
        self.node.kill()
        self.node.wait_down()
        self.assertNotIn("is down", self.app("sync"))
        self.write("blue")
        self.assertIn("node 'node1' is down", self.app("sync"))

    def test_remove_does_not_conceal_that_the_node_of_a_removed_server_is_down(self):
        self.node.kill()
        self.node.wait_down()
        self.assertNotIn("unreachable", self.app("sync"))
        self.assertRegex(muster("app", "remove", "app", "--locator", self.grid.locator),
                         "node 'node1' is unreachable, so these servers may keep running.*: a\n")

    def test_a_rollback_and_a_restore_do_not_conceal_that_a_removed_server_may_still_run(self):
        saved = self.grid.scratch / "saved"
        muster("backup", "save", saved, "--locator", self.grid.locator)
        self.write(extra='<server id="b" exe="/bin/true"/>')
        self.node.kill()
        self.node.wait_down()
        for removal in (("app", "rollback", "app"), ("backup", "restore", saved)):
            self.app("sync")
            self.assertRegex(muster(*removal, "--force", "--allow-down", "--locator", self.grid.locator),
                             "node 'node1' is unreachable, so these servers may keep running.*: b\n")

    def test_restart_restarts_each_server_that_was_started_with_other_properties(self):
        self.write("blue")
        self.assertIn("servers restarted: a\n", self.app("diff", "--restart"))
        self.app("sync", "--no-restart")
        self.assertEqual(json.loads(self.app("sync", "--restart", "--json"))["applications"][0]["servers"]["restarted"],
                         ["a"])
        self.assertEqual(self.ask("a.Hello", property_name="Colour"), "blue")
        self.assertNotEqual(self.admin.getServerPid("a"), self.pid)
        self.assertIn("servers left alone: a\n", self.app("sync", "--restart"))
        self.assertIn("excludes", self.app("sync", "--restart", "--no-restart", status=2))

    def sync_undeliverable(self, first_value, *later_values):
        for number, value in enumerate((first_value, *later_values)):
            self.write(extra=f"""<server id="b" exe="{PROGRAMS}/test_server" activation="always">
                <adapter name="Hello" endpoints="tcp -h 127.0.0.1"/><property name="Value" value="{value}"/>
                <property name="Ice.Admin.Facets" value="Process"/></server>""")
            self.app("sync", "--no-restart", status=min(number, 1))
            self.wait_new_process("b")

    def test_a_repeated_sync_fails_also_if_the_node_reconnects_during_the_call(self):
        self.sync_undeliverable("1", "2")
        self.master.stop()
        self.node.suspend()
        serial = self.master.start().health()["serial"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            output = pool.submit(self.app, "sync", "--no-restart", status=1)
            wait_until(lambda: self.master.health()["serial"] > serial, "the master has stored the change")
            self.node.resume()
        self.assertIn("were not delivered", output.result())

    def test_a_repeated_sync_fails_until_the_node_has_installed_the_server(self):
        obstacle = self.node.server_directory("b")
        obstacle.touch()
        self.write(extra='<server id="b" exe="true"/>')
        for _ in range(2):
            self.assertIn(str(obstacle), self.app("sync", status=1))
        obstacle.unlink()
        self.app("sync")
        self.assertEqual(self.node.server_properties("b")["Ice.ProgramName"], "b")

    def test_a_repeated_sync_fails_while_a_server_cannot_get_its_properties(self):
        def write(value):
            self.write(extra=f"""<server id="b" exe="{PROGRAMS}/test_server" activation="on-demand">
                <adapter name="Hello" endpoints="tcp -h 127.0.0.1"/><property name="Ice.Admin.Enabled" value="0"/>
                <property name="Value" value="{value}"/></server>""")
        write("1")
        self.app("sync")
        self.admin.startServer("b")
        pid = self.admin.getServerPid("b")
        write("2")
        for _ in range(2):
            self.assertIn("server 'b': the changed properties were not delivered",
                          self.app("sync", "--no-restart", status=1))
        self.app("sync")
        self.assertNotEqual(self.admin.getServerPid("b"), pid)

    def test_a_plain_sync_ends_the_failures_of_no_restart_after_an_undelivered_change_was_reverted(self):
        self.sync_undeliverable("1", "2", "1")
        self.app("sync")
        self.app("sync", "--no-restart")

    def test_a_node_name_that_the_grid_has_never_seen_gets_a_warning_every_time(self):
        self.node.stop()
        self.assertNotIn("warning", self.app("sync"))
        self.write(node="nodel")
        for verb in ("diff", "sync", "sync"):
            result = run(MUSTER, "app", verb, self.file, "--allow-data-loss", "--locator", self.grid.locator)
            self.assertEqual(result.returncode, 0)
            self.assertIn("has not seen a node 'nodel'", result.stderr)

    def test_an_application_from_the_tools_of_ice_3_8_shows_no_difference(self):
        descriptor = self.admin.getApplicationInfo("app").descriptor
        descriptor.nodes["node1"].servers[0].applicationDistrib = False
        self.admin.syncApplication(descriptor)
        self.assertEqual(self.app("diff"), "application 'app' would be unchanged\n  servers left alone: a\n")

    def test_a_slow_stop_delays_no_other_application(self):
        self.admin.addApplication(application("slow", node1=[server("slow", {"Test.StopGate": GATE})]))
        self.wait_registered("slow")
        removal = self.grid.session(self.master).getAdmin().removeApplicationAsync("slow")
        self.wait_event("slow", "shutdown")
        self.write("blue", extra=f'<server id="b" exe="true" pwd="{SCRATCH}"/>')
        self.app("sync")
        self.assertFalse(removal.done())
        self.grid.open_gate("slow")
        removal.result()

    def test_removing_an_application_logs_no_refused_registration(self):
        self.admin.removeApplication("app")
        self.assertNotIn("registration_refused", self.master.log())


if __name__ == "__main__":
    unittest.main()
