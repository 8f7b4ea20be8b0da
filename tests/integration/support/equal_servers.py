"""The base class of the tests in which all server agents have the same command line."""

import shutil
import unittest
from pathlib import Path

from support.agents import AgentGrid, AgentProcess
from support.services import wait_equal


def replicas_at(machine: AgentProcess) -> dict[str, str]:
    return {one["name"]: f"{one['role']} {one['state']}" for one in machine.api().get("/replicas")}


class EqualServersTest(unittest.TestCase):
    """The servers `a`, `b` and `c`, and the agent `n`, with TLS. None of them runs yet."""

    def setUp(self) -> None:
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory)
        self.folder.chmod(0o755)  # As root, a node runs programs as nobody.
        self.servers = [self.grid.add_server(name, "--tls", self.grid.certificate(name, "--server")) for name in "abc"]
        self.a, self.b, self.c = self.servers
        self.agent = self.grid.add_agent("n", "--run-programs", "--tls", self.grid.certificate("n"))
        for machine in (*self.servers, self.agent):
            machine.servers = self.servers

    def start(self, *machines: AgentProcess) -> None:
        for machine in machines:
            machine.start(wait=False)
        for machine in machines:
            machine.wait_listening()

    def bootstrap(self, master: AgentProcess) -> None:
        self.start(*self.servers)
        master.muster("bootstrap")
        self.token = master.token
        self.wait_master(master)

    def wipe(self, *machines: AgentProcess) -> None:
        for machine in machines:
            machine.kill()
            shutil.rmtree(machine.data)

    def wait_master(self, master: AgentProcess) -> None:
        expected = {one.name: "master active" if one is master else "slave active" for one in self.servers}
        for server in self.servers:
            wait_equal(lambda: replicas_at(server), expected)

    def wait_status(self, machine: AgentProcess, words: str) -> None:
        machine.wait_for(lambda: words in machine.muster("status"), f"shows: {words}")
