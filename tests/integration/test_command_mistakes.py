"""A mistake on the command line loses nothing, and gets one sentence with a remedy."""

import json
import unittest

from support.commands import muster, run
from support.grid import MUSTER
from support.node_test import NodeTest
from support.ports import free_port
from support.program import Program
from support.run_test import RunTest

SHOP = """<icegrid><application name="shop"><node name="a">
  <target name="production"><server id="store" exe="/bin/true"/></target></node></application></icegrid>"""


class AgentTest(RunTest):
    def setUp(self):
        super().setUp()
        self.agent = self.grid.add_server("a", "--run-programs", "--zone", "west").start()
        (self.folder / "shop.xml").write_text(SHOP)

    def test_a_mistyped_target_does_not_delete_a_server(self):
        self.assertIn("matches no", self.muster("app", "sync", "shop.xml", "production", "debug"))
        for verb, status in (("sync", 1), ("update", 1), ("diff", 0)):
            self.assertIn("correct or omit", self.muster("app", verb, "shop.xml", "prodution", status=status))
        for words in (("prodution", "--dry-run"), ("target=production",)):
            self.assertIn("correct or omit", self.muster("app", "sync", "shop.xml", *words, status=1))
        body = json.dumps({"files": {"shop.xml": SHOP}, "main": "shop.xml", "targets": ["prodution"]})
        self.assertIn("correct or omit", self.agent.api(self.agent.token).post("/applications/sync", body, status=400))
        self.assertEqual(list(self.servers("id")), ["store"])
        (self.folder / "b.xml").write_text('<icegrid><application name="b"><target name="b"/></application></icegrid>')
        self.muster("app", "sync", "shop.xml", "b.xml", "b", "--allow-data-loss")
        self.assertEqual(self.servers("id"), {})

    def test_no_command_retries_a_removed_token(self):
        self.muster("run", "web", "--", "./web", "say=hello")
        for words in (("status", "--watch"), ("services", "watch"), ("logs", "web", "-f")):
            token = self.muster("token", "create", "ann", "--right", "admin").split()[0]
            with Program("env", f"MUSTER_TOKEN={token}", *self.command(*words)) as follower:
                follower.wait_line(".")
                self.muster("token", "remove", "ann")
                self.assertEqual(follower.wait_end(), 1)
                self.assertIn("not accepted", follower.errors[-1])
            self.agent.reload()  # which forgets the failed logins
        result = run("env", f"MUSTER_TOKEN={token}", *self.command("run", "web", "--copies", 2))
        self.assertIn("not accepted", result.stderr)

    def test_no_option_is_silently_ignored(self):
        self.assertIn("did you mean --as?", self.muster("run", "web", "--user", "daemon", "--", "./web", status=2))
        for line, warning in (("run web -u daemon -- ./web", "--username has no effect .*--as"),
                              ("run web --dry-run --check none --grace 5s -- ./web", "--grace"),
                              ("nodes list -u ann", "--username"), ("app list --IceSSL.CAs=ca.pem", "--IceSSL.CAs"),
                              ("nodes list -q --json", "--json"), ("app validate shop.xml -r a", "--replica"),
                              ("app validate shop.xml --default-templates t.xml", "--default-templates"),
                              ("services register db --port 80 --ttl 9s --interval 1s", "--interval"),
                              ("services maintenance db --end --reason done", "--reason"),
                              ("agent --dev --print-config --script-checks", "--script-checks")):
            with self.subTest(line):
                errors = run(*self.command(*line.split())).stderr
                self.assertRegex(errors, f"warning: .*{warning}")
                self.assertEqual(errors.count("has no effect"), 1)

    def test_an_exported_ice_config_does_not_silently_override_an_agent(self):
        file = self.folder / "client.conf"
        file.write_text("Ice.Default.Locator=Other/Locator:tcp -h 127.0.0.1 -p 1\nIceGrid.Node.Name=other\n")
        result = run("env", f"ICE_CONFIG={file}", MUSTER, "agent", "--dev", "--print-config")
        self.assertIn("Ice.Default.Locator=IceGrid/Locator:", result.stdout)
        self.assertRegex(result.stderr, "ignores the locator.*\n.*Node.Name .*ICE_CONFIG.*client.conf line 2")

    def test_a_nodes_description_has_its_zone(self):
        self.assertIn("zone: west", self.muster("nodes", "describe", "a"))


class LocatorTest(NodeTest):
    def test_a_wrong_locator_or_a_missing_master_gets_a_remedy_and_no_exception(self):
        master, slave = self.grid.add("Master").start(), self.grid.add("slave1").start()
        master.stop()
        right = self.grid.locator_of(slave)
        for locator, remedy in (("localhost:4061", "write it as"), ("localhost", "write it as"),
                                ("a/Locator:tcp -p x", "write it as"), ("Other" + right, "IceGrid.InstanceName"),
                                (f"a/Locator:tcp -h 127.0.0.1 -p {free_port()}", "that the registry is running"),
                                (right, "muster replicas promote")):
            text = muster("app", "remove", "shop", "--locator", locator, status=1)
            self.assertRegex(text, rf"\A.*{remedy}.*\n\Z")
            self.assertNotIn("Exception", text)


if __name__ == "__main__":
    unittest.main()
