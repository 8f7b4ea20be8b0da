"""Real `muster agent` processes on loopback. Each has free ports in place of the fixed ones.

    grid = self.enterContext(AgentGrid())
    server = grid.add_server("a").start()
    agent = grid.add_agent("n", server).start()
    agent.consul.register("web-1")
    server.consul.wait_health({"web-1": "passing"})
"""

import contextlib
import http.client
import json
import os
import signal
from pathlib import Path

from support.api import Api
from support.commands import muster, run
from support.grid import MUSTER, WAIT_MAX_S, Grid, Member, wait_until
from support.ports import free_port
from support.services import Agent, wait_equal

STATUSES = ("passing", "warning", "critical")


class AgentProcess(Member):
    """`options` and `properties` count from the next start. `consul` is a client of Consul's interface.

    `stop`, `kill`, `suspend`, `log` and the like are those of every member of a grid.
    """

    def __init__(self, grid, name, options, properties):
        super().__init__(grid, name, "agent.conf", properties)
        self.options = [str(option) for option in options]
        self.data = Path(self.directory, "data")
        self.http_port, self.dns_port = free_port(), free_port()
        self.client_port, self.server_port, self.internal_port = free_port(), free_port(), free_port()
        self.address = f"127.0.0.1:{self.http_port}"
        self.consul = Agent(self.http_port)
        self.servers = []  # for --join

    @property
    def is_server(self):
        return "--server" in self.options or "--dev" in self.options

    @property
    def token(self):
        """The grid's first token, if this agent is the first server."""
        return (self.data / "admin-token").read_text().strip()

    def endpoint(self, port):
        return f"{'ssl' if '--tls' in self.options else 'tcp'} -h 127.0.0.1 -p {port}"

    def configuration(self):
        settings = {"Muster.Agent.Http.Endpoint": self.address,
                    "Muster.Agent.Dns.Endpoint": f"127.0.0.1:{self.dns_port}"}
        if self.is_server:
            # A server of 0.8.0 or earlier would add itself to the locator with port 4061.
            endpoints = (self.endpoint(server.client_port) for server in dict.fromkeys([*self.servers, self]))
            settings |= {"Ice.Default.Locator": "IceGrid/Locator:" + ":".join(endpoints),
                         "IceGrid.Registry.Client.Endpoints": self.endpoint(self.client_port),
                         "IceGrid.Registry.Server.Endpoints": self.endpoint(self.server_port),
                         "IceGrid.Registry.Internal.Endpoints": self.endpoint(self.internal_port),
                         **self.grid.properties}
        return settings | self.properties

    def command(self):
        join = ",".join(f"127.0.0.1:{server.client_port}" for server in self.servers)
        return [self.program, "agent", "--name", self.name, *(["--join", join] if join else []),
                *([] if "--dev" in self.options else ["--data", str(self.data)]), *self.options]

    def start(self, *options, wait=True, env=None, prefix=()):
        """Starts the process. If `wait` is true, returns only once the agent is in touch with a replica."""
        founds_grid = self.is_server and not (self.servers or "--etcd" in self.options or self.data.exists())
        self._launch([*prefix, *self.command()], self.configuration(), map(str, options), env)
        if wait and founds_grid:
            self.wait_for(lambda: "first_token_stored" in self.log(), "has stored the first token")
        return self.wait_joined() if wait else self

    def wait_for(self, condition, expectation):
        """Like `wait_until`, but fails at once if the process ends. A failure shows the log."""
        try:
            wait_until(lambda: not self.is_running() or condition(), f"{self.name} {expectation}")
        except AssertionError as timeout:
            raise AssertionError(f"{timeout}\n{self.grid.last_logs()}") from None
        self._assert_running()
        return self

    def wait_listening(self):
        """Waits until the agent answers for its own instances, which needs no replica."""
        return self.wait_for(lambda: self.request("GET", "/v1/agent/services")[0] == 200, "answers")

    def wait_joined(self):
        def has_joined():
            # A question about nodes would make the agent follow all services.
            status, headers, _ = self.request("GET", "/v1/health/service/consul")
            return status == 200 and "X-Muster-Stale" not in headers
        return self.wait_for(has_joined, "has joined")

    def reload(self):
        """Replaces the program with SIGUSR2, and waits until the new one has joined."""
        def has_greeted_again():
            # An agent may have joined before it greets, so the old program's greeting can still come after the signal.
            return "Muster agent '" in self.log()[log_size:].partition("event=reloading")[2]
        log_size = len(self.log())
        self.write_configuration(self.configuration())
        self.signal(signal.SIGUSR2)
        self.wait_for(has_greeted_again, "has greeted again")
        return self.wait_joined()

    def request(self, method, target, body=None, **headers):
        """Returns the status, the headers and the text. In the names of headers, `_` stands for a hyphen."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.http_port, WAIT_MAX_S)) as connection:
            connection.request(method, target, json.dumps(body) if isinstance(body, dict) else body,
                               {name.replace("_", "-"): value for name, value in headers.items()})
            response = connection.getresponse()
            return response.status, response.headers, response.read().decode()

    def api(self, token=None):
        return Api(self, token and f"Bearer {token}")

    def muster(self, *words, status=0, token=""):
        """Runs a command at this agent. Returns its standard output followed by its standard error."""
        result = run("env", f"MUSTER_ADDR={self.address}", f"MUSTER_TOKEN={token}", MUSTER, *map(str, words))
        # The status is 3 if the grid has a problem, and the disk of this machine may be one.
        allowed = (0, 3) if words[0] == "status" and status == 0 else (status,)
        assert result.returncode in allowed, f"exit status {result.returncode}: {result.stdout}{result.stderr}"
        return result.stdout + result.stderr

    def dig(self, *words):
        return run("dig", "@127.0.0.1", "-p", str(self.dns_port), *words).stdout

    def health(self, service="web"):
        return health_of(self.consul.get("health/service/" + service))

    def wait_health(self, expected, service="web"):
        wait_equal(lambda: self.health(service), expected)


def health_of(entries):
    """The worst status of each instance in an answer of health/service, by "NODE/ID"."""
    return {f"{entry['Node']['Node']}/{entry['Service']['ID']}":
            max((check["Status"] for check in entry["Checks"]), key=STATUSES.index, default="passing")
            for entry in entries}


class AgentGrid(Grid):
    """Agents in a temporary directory. `properties` go to all servers. In names of properties, `__` is a dot."""

    def __init__(self, **properties):
        super().__init__("IceGrid", properties=_dotted(properties))
        self.agents = []

    def members(self):
        return self.replicas + self.agents

    def add_agent(self, name, *words, **properties):
        """Each word is an option, or a server to join."""
        options = [word for word in words if not isinstance(word, Member)]
        agent = AgentProcess(self, name, options, _dotted(properties))
        agent.servers = [word for word in words if isinstance(word, Member)]
        self.agents.append(agent)
        return agent

    def add_server(self, name, *words, **properties):
        return self.add_agent(name, "--server", *words, **properties)

    def certificate(self, name, *options, authority="ca"):
        """Makes a machine's folder for --tls, and the authority if it is new. Returns the folder."""
        authority_folder, folder = Path(self.directory, authority), Path(self.directory, f"{authority}-{name}")
        if not os.path.exists(authority_folder):
            muster("tls", "authority", authority_folder)
        muster("tls", "certificate", name, "--ca", authority_folder, "--out", folder, *options)
        return folder


def _dotted(properties):
    return {name.replace("__", "."): value for name, value in properties.items()}
