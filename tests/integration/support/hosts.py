"""Daemons that are set up as the guides say, each on a host of its own: fixed ports, and endpoints without a host."""

import json
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.arbiters import Etcd
from support.commands import run
from support.grid import MUSTER, Member, wait_until
from support.machines import Machine, MachineReplica
from support.namespaces import Namespaces

ALL_SERVERS = "servers.test"


def run_on(machine, *command, statuses=(0,)):
    """Returns the command's standard output followed by its standard error."""
    result = run(*machine.prefix, *command)
    assert result.returncode in statuses, f"exit status {result.returncode}: {result.stdout}{result.stderr}"
    return result.stdout + result.stderr


class HostReplica(MachineReplica):
    """A `muster registry` that listens on all addresses of its host, and publishes them."""

    def __init__(self, grid, machine, name):
        super().__init__(grid, machine, name)
        self.client_port, self.server_port, self.internal_port = 4061, 4062, 4063

    def endpoint(self, port):
        return f"{self.protocol} -p {port}"

    def muster(self, *words, status=0, at=None):
        """Runs a command on this host. With `at`, its locator names only that replica."""
        locator = (f"IceGrid/Locator:{at.client_endpoint} -h {at.machine.name}.test" if at
                   else self.configuration()["Ice.Default.Locator"])
        options = [f"--{name}={value}" for name, value in self.configuration().items() if name.startswith("IceSSL.")]
        return run_on(self.machine, MUSTER, *words, "--locator", locator, *options, statuses=(status,))


class HostDaemon(Member):
    """A `muster agent` or a `muster node`."""

    def __init__(self, grid, machine, words, properties=None):
        super().__init__(grid, f"{words[0]}-{machine.name}", "daemon.conf", properties)
        self.machine, self.words = machine, words
        grid.agents.append(self)

    def start(self):
        self._launch([*self.machine.prefix, self.program, *self.words], self.properties, (), None)
        return self

    def muster(self, *words, status=0, token=""):
        """`status` is the expected exit status, or a tuple of them."""
        return run_on(self.machine, "env", "-u", "MUSTER_ADDR", f"MUSTER_TOKEN={token}", MUSTER, *words,
                      statuses=status if isinstance(status, tuple) else (status,))

    @property
    def token(self):
        """The first token, if this agent has bootstrapped its grid."""
        return Path(self.directory, "data/admin-token").read_text().strip()

    def roles(self):
        """The roles of the active replicas, by name."""
        return {one["name"]: one["role"] for one in json.loads(self.muster("replicas", "list", "--json"))
                if one["state"] == "active"}


class HostsTest(unittest.TestCase):
    """Each host has the name NAME.test, and lists its dead addresses first. A subclass needs `needs_namespaces`."""

    has_bridges = True

    def setUp(self):
        self.network = self.enterContext(Namespaces())
        self.grid = self.enterContext(AgentGrid())

    def add_machine(self, name):
        machine = Machine(name)
        self.network.add(machine, self.has_bridges, bridges_first=True)
        self.network.set_name(f"{name}.test", machine.host)
        return machine

    def start_etcd(self):
        """Returns its URL."""
        return self.enterContext(Etcd(host=self.network.add_own_address())).endpoints[0]

    def use_locator(self, *hosts):
        endpoints = "".join(f":{self.grid.protocol} -h {host} -p 4061" for host in hosts)
        self.locator = self.grid.properties["Ice.Default.Locator"] = f"IceGrid/Locator{endpoints}"

    def add_replicas(self, *names):
        """The locator lists the name of each one's host. `ALL_SERVERS` stands for all of them."""
        self.grid.replicas += [HostReplica(self.grid, self.add_machine(name.lower()), name) for name in names]
        self.network.set_name(ALL_SERVERS, *(replica.machine.host for replica in self.grid.replicas))
        self.use_locator(*(f"{replica.machine.name}.test" for replica in self.grid.replicas))
        return self.grid.replicas[-len(names):]

    def add_node(self, machine, **properties):
        return HostDaemon(self.grid, machine, ["node"], {
            "IceGrid.Node.Name": machine.name, "IceGrid.Node.Data": "data", "Ice.Default.Locator": self.locator,
            **properties})

    def add_agent(self, name, *options, authority="ca", join=ALL_SERVERS, machine=None):
        machine = machine or self.add_machine(name)
        role = ["--server"] if "--server" in options else []
        tls = self.grid.certificate(name, "--host", machine.host, *role, authority=authority)
        return HostDaemon(self.grid, machine,
                          ["agent", "--tls", tls, "--data", "data", "--join", join, *options])

    def bootstrap(self, first, *others):
        """Starts these server agents, and returns once they form one grid."""
        for server in (first, *others):
            server.start()
        self.wait(lambda: first.muster("bootstrap"), "the grid is created")
        self.wait(lambda: len(first.roles()) == 1 + len(others), "all servers are in it")

    def add_application(self, replica, name):
        file = Path(self.grid.directory, f"{name}.xml")
        file.write_text(f'<icegrid><application name="{name}"/></icegrid>')
        replica.muster("app", "add", file)

    def wait(self, condition, expectation):
        try:
            return wait_until(condition, expectation)
        except AssertionError as timeout:
            raise AssertionError(f"{timeout}\n{self.grid.last_logs()}") from None
