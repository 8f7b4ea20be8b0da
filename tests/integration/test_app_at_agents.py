"""`muster app` needs no Ice: with only a token it works at a plain agent and at a slave, also under TLS."""

import json
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.commands import run
from support.grid import MUSTER, wait_until

APPLICATION = """<icegrid><application name="app" import-default-templates="true"><node name="n">
  <server-instance template="sleeper" id="one"/>
  <server id="two" exe="/bin/sleep" activation="manual"><property name="Muster.Ice" value="0"/></server>
</node></application></icegrid>"""
TEMPLATES = """<icegrid><application name="defaults"><server-template id="sleeper"><parameter name="id"/>
  <server id="${id}" exe="/bin/sleep" activation="always">
    <option>${seconds}</option><property name="Muster.Ice" value="0"/><property name="Word" value="${word}"/>
  </server>
</server-template></application></icegrid>"""


class AppAtAgentsTest(unittest.TestCase):
    def setUp(self):
        grid = self.grid = self.enterContext(AgentGrid())
        folder = Path(grid.directory)
        folder.chmod(0o755)
        self.file, templates = folder / "app.xml", folder / "templates.xml"
        self.file.write_text(APPLICATION)
        templates.write_text(TEMPLATES)
        self.master = grid.add_server("a", "--tls", grid.certificate("a", "--server"),
                                      IceGrid__Registry__DefaultTemplates=templates).start()
        self.slave = grid.add_server("b", self.master, "--tls", grid.certificate("b", "--server")).start()
        self.agent = grid.add_agent("n", self.master, "--run-programs", "--tls", grid.certificate("n")).start()
        self.addCleanup(self.agent.stop)
        wait_until(lambda: self.master.muster("replicas", "list").count("active") == 2, "the slave is active")

    def app(self, at, *words, status=0):
        return at.muster("app", *words, status=status, token=self.master.token)

    def check_all_verbs(self, at):
        def servers(*words):
            return json.loads(self.app(at, *words, "--json"))["applications"][0]["servers"]

        self.assertIn("does not exist", self.app(at, "update", self.file, "seconds=600", "word=a", status=1))
        self.assertEqual(servers("add", self.file, "seconds=600", "word=a", "--wait")["added"], ["one", "two"])
        self.assertIn("already exists", self.app(at, "add", self.file, "seconds=600", "word=a", status=1))
        self.assertIn("would stop one",
                      self.app(at, "sync", self.file, "seconds=601", "word=a", "--no-restart", status=1))
        self.assertEqual(servers("sync", self.file, "seconds=601", "word=a", "--rolling", "--delay", "0")["restarted"],
                         ["one"])
        self.assertEqual(servers("sync", self.file, "seconds=601", "word=b", "--restart", "--wait")["restarted"],
                         ["one"])
        self.assertRegex(self.app(at, "list"), r"app  revision \d+ of \S+ by admin: 2 servers")
        self.assertIn("601", self.app(at, "describe", "app"))
        self.assertIn("removed", self.app(at, "remove", "app"))
        self.assertEqual(self.app(at, "list"), "")
        wait_until(lambda: "event=remove_application" in at.muster("events"), "the master's events are shown")

    def test_all_verbs_work_at_a_plain_agent(self):
        self.check_all_verbs(self.agent)

    def test_all_verbs_work_at_a_slave(self):
        self.check_all_verbs(self.slave)

    def test_without_a_token_the_command_asks_for_one_and_not_for_a_certificate(self):
        self.assertIn("needs an administrator: set MUSTER_TOKEN", self.agent.muster("app", "list", status=1))

    def test_without_a_master_a_slave_lists_but_changes_nothing(self):
        self.app(self.slave, "add", self.file, "seconds=600", "word=a")
        self.master.kill()
        wait_until(lambda: "may be out of date" in self.app(self.slave, "list"), "the slave has lost its master")
        self.assertIn("2 servers", self.app(self.slave, "list"))
        self.assertIn("master", self.app(self.slave, "remove", "app", status=1))

    def test_a_wait_for_servers_ends_if_the_agent_falls_silent(self):
        self.file.write_text("""<icegrid><application name="app"><node name="n">
          <server id="slow" exe="/bin/sleep" activation="always" activation-timeout="600"><option>600</option>
            <property name="Muster.Ice" value="0"/><property name="Muster.Check" value="tcp:127.0.0.1:1"/>
          </server></node></application></icegrid>""")
        self.addCleanup(self.master.resume)
        freeze = f"until '{MUSTER}' servers list | grep -q slow; do :; done; kill -STOP {self.master.process.pid}"
        result = run("env", f"MUSTER_ADDR={self.master.address}", "sh", "-c",
                     f"({freeze}) & '{MUSTER}' app add {self.file} --wait --Muster.Command.Timeout=6s")
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stderr, "has not responded.*outcome is unknown")


if __name__ == "__main__":
    unittest.main()
