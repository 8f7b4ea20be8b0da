"""The base class of the tests in which a server's disk has an accident."""

import os
import unittest
from pathlib import Path

from support.agents import AgentGrid, AgentProcess
from support.services import wait_equal

APPLICATION = """<icegrid><application name="{name}"><node name="{node}">
  <server id="{name}-1" exe="/usr/bin/tail" activation="always">
    <option>-f</option><option>--pid={pid}</option><option>/dev/null</option>
    <property name="Muster.Ice" value="0"/>
    <property name="Muster.Service.Name" value="{name}"/>
    <property name="Muster.Service.Port" value="8080"/>
  </server>
</node></application></icegrid>"""


class BootstrappedGridTest(unittest.TestCase):
    """The master `a`, the slave `b` and the agent `n`, with TLS. `n` runs the program `web` as the process `pid`."""

    def setUp(self) -> None:
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory)
        self.folder.chmod(0o755)  # As root, a node runs programs as nobody.
        self.first_server = self.add("a", "--server").start()
        self.slave = self.add("b", "--server", self.first_server).start()
        self.agent = self.add("n", "--run-programs", self.first_server).start()
        self.token = self.first_server.token
        self.pid = self.deploy("web")

    def add(self, name: str, *words: object) -> AgentProcess:
        folder = self.grid.certificate(name, *(["--server"] if "--server" in words else []))
        agent: AgentProcess = self.grid.add_agent(name, *words, "--tls", folder)
        return agent

    def deploy(self, name: str, machine: AgentProcess | None = None, options: tuple[str, ...] = ()) -> int:
        """Returns the id of the program's process."""
        machine = machine or self.agent
        (self.folder / "app.xml").write_text(APPLICATION.format(name=name, node=machine.name, pid=os.getpid()))
        self.first_server.muster("app", "add", self.folder / "app.xml", "--wait", *options)
        machine.wait_health({f"{machine.name}/{name}-1": "passing"}, name)
        return int(self.first_server.api().get(f"/servers/{name}-1")["pid"])

    def wait_roles(self, machine: AgentProcess, **expected: str) -> None:
        wait_equal(lambda: {one["name"]: one["role"] for one in machine.api().get("/replicas")
                            if one["state"] != "missing"}, expected)

    def wait_problems(self, machine: AgentProcess, *expected: str, possible: tuple[str, ...] = ()) -> None:
        """The machine may also have the `possible` kinds of problems, which depend on timing."""
        ignored = ("disk_filling", *possible)
        wait_equal(lambda: [one["kind"] for one in machine.api().get("/problems") if one["kind"] not in ignored],
                   list(expected))
