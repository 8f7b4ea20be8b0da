"""The authority of a running grid is replaced with the steps in docs/guide/agents.md."""

import os
import shutil
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.nodes import is_alive
from support.services import ttl, wait_equal

APPLICATION = f"""<icegrid><application name="app"><node name="n">
  <server id="web-1" exe="/usr/bin/tail" activation="always">
    <option>-f</option><option>--pid={os.getpid()}</option><option>/dev/null</option>
    <property name="Muster.Ice" value="0"/>
    <property name="Muster.Service.Name" value="web"/>
    <property name="Muster.Service.Port" value="8080"/>
  </server>
</node></application></icegrid>"""


class AuthorityTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory)
        self.folder.chmod(0o755)  # As root, a node runs programs as nobody.
        self.tls = {}  # the folder for --tls, by machine
        self.master = self.add("a", "--server").start()
        self.slave = self.add("b", "--server", self.master).start()
        self.agent = self.add("n", "--run-programs", self.master).start()
        self.machines = (self.slave, self.master, self.agent)  # in the order of the manual
        for machine in self.machines:
            machine.consul.register("db", Name="db", Check=ttl())
        (self.folder / "app.xml").write_text(APPLICATION)
        self.master.muster("app", "add", self.folder / "app.xml", "--wait")
        self.pid = self.program_id()

    def add(self, name, *words):
        folder = self.grid.certificate(name, *(["--server"] if "--server" in words else []), authority="old")
        machine = self.grid.add_agent(name, *words, "--tls", folder)
        self.tls[machine] = folder
        return machine

    def trust(self, machine, *authorities):
        certificates = ((self.folder / authority / "ca.pem").read_text() for authority in authorities)
        (self.tls[machine] / "ca.pem").write_text("".join(certificates))

    def program_id(self):
        [server] = self.master.api().get("/servers")
        return server["pid"]

    def wait_health(self, expected, service):
        for machine in self.machines:
            machine.wait_health(expected, service)

    def reload(self, reloaded):
        """Reloads one machine. Then all machines answer that the services pass, and the program is the same."""
        reloaded.reload()
        for machine in self.machines:
            machine.wait_joined()
            # This does not wait for the status, because that would hide an outage.
            self.assertEqual((machine.health("web"), machine.health("db")),
                             ({"n/web-1": "passing"}, {"a/db": "passing", "b/db": "passing", "n/db": "passing"}),
                             f"at {machine.name}, after the reload of {reloaded.name}")
        wait_equal(self.program_id, self.pid)
        self.assertTrue(is_alive(self.pid))

    def active_replicas(self):
        return {replica["name"] for replica in self.master.api().get("/replicas") if replica["state"] == "active"}

    def assert_thieves_outside(self):
        self.wait_health({}, "stolen")
        wait_equal(self.active_replicas, {"a", "b"})
        for server in (self.master, self.slave):
            wait_equal(lambda: {node["name"] for node in server.api().get("/nodes")}, {"a", "b", "n"})

    def assert_refused_after_restart(self, thief):
        offset = len(thief.log())
        thief.start(wait=False)
        for server in (self.master, self.slave):
            # Under TLS 1.3, a caller whose certificate is refused sees only that the connection ends.
            def is_refused():
                return any(f"-p {server.client_port} " in line and "ConnectionLostException" in line
                           for line in thief.log()[offset:].splitlines())
            thief.wait_for(is_refused, f"is refused by {server.name}")

    def test_the_grid_moves_to_a_new_authority_without_an_outage_and_shuts_out_the_old_one(self):
        renewed = {machine: self.grid.certificate(machine.name, *(["--server"] if machine.is_server else []),
                                                  authority="new") for machine in self.machines}
        thieves = (self.add("x", self.master, self.slave), self.add("y", "--server", self.master, self.slave))
        for thief in thieves:
            # An authority's certificate is public. The thieves trust the new one, so only the grid can refuse.
            self.trust(thief, "old", "new")
            thief.start().consul.register("stolen", Name="stolen", Check=ttl())
        stolen = {"x/stolen": "passing", "y/stolen": "passing"}
        self.wait_health(stolen, "stolen")

        for machine in self.machines:
            self.trust(machine, "old", "new")
            self.reload(machine)

        for machine in self.machines:
            for file in ("cert.pem", "key.pem"):
                shutil.copy(renewed[machine] / file, self.tls[machine])
            self.reload(machine)

        # The thieves are still connected when the last step begins.
        self.wait_health(stolen, "stolen")
        wait_equal(self.active_replicas, {"a", "b", "y"})
        for machine in self.machines:
            self.trust(machine, "new")
            self.reload(machine)
        self.assert_thieves_outside()

        for thief in thieves:
            thief.kill()
        for thief in thieves:
            self.assert_refused_after_restart(thief)
        self.assert_thieves_outside()


if __name__ == "__main__":
    unittest.main()
