"""A grid with node daemons, and the clients that a test needs for it.

The grid runs either muster or IceGrid's own (*stock*) programs.
"""

import contextlib
import os
import shutil
import signal
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Self

import Ice
from support.grid import WAIT_MAX_S, Grid, Member, Replica, wait_until
from support.ice_client import IceGrid, admin_session, communicator, locator_of

SERVERS = Path(__file__).resolve().parent.parent / "servers"
BINARIES = Path(os.environ["MUSTER_CLIENTS"])


def is_alive(pid: int) -> bool:
    """Whether the process exists and is not a zombie."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def processes_configured_in(directory: str | Path) -> list[int]:
    """The processes whose `--Ice.Config` is below this directory. That includes the servers of a killed node."""
    pids = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if f"\0--Ice.Config={directory}/".encode() in Path(f"/proc/{pid}/cmdline").read_bytes():
                pids.append(int(pid))
    return pids


def _dotted(properties: Mapping[str, Any]) -> dict[str, Any]:
    return {name.replace("__", "."): value for name, value in properties.items()}


def _stop_stock(member: Member) -> int:
    """Repeats SIGTERM every 2 s, because a stock program misses signals just after it starts to serve."""
    # `terminate` returns None, so `wait` always runs. After 2 s `wait` raises, and `wait_until` tries again.
    wait_until(lambda: member.process.terminate() or member.process.wait(2) is not None, f"{member.name} ends")
    return member.wait_end()


class StockReplica(Replica):
    """A process of icegridregistry. It has no HTTP endpoint for health and metrics."""

    def command(self) -> list[str]:
        os.makedirs(self.database, exist_ok=True)
        return ["icegridregistry", "--nowarn"]

    def stop(self) -> int:
        return _stop_stock(self)

    def wait_serving(self, timeout_s: float = WAIT_MAX_S) -> Self:
        wait_until(lambda: self.accepts_clients() and self.grid.admin(self), f"{self.name} serves", timeout_s)
        return self


class Node(Member):
    """One node daemon. In the names of properties, `__` stands for a dot; the value None removes a property."""

    def __init__(self, grid: "NodeGrid", name: str, properties: Mapping[str, Any]) -> None:
        super().__init__(grid, name, "node.conf", _dotted(properties))
        self.data = Path(self.directory, "data")
        self.data.mkdir()
        self.command = ["icegridnode", "--nowarn"] if grid.is_stock else [self.program, "node"]

    def configuration(self, **overrides: Any) -> dict[str, Any]:
        settings = {
            "Ice.Default.Locator": self.grid.locator,
            "IceGrid.Node.Name": self.name,
            "IceGrid.Node.Endpoints": f"{self.grid.protocol} -h 127.0.0.1",
            "IceGrid.Node.Data": self.data,
            **self.properties,
            **_dotted(overrides),
        }
        return {name: value for name, value in settings.items() if value is not None}

    def start(self, *options: str, wait: bool = True, env: Mapping[str, str] | None = None, prefix: Sequence[str] = (),
              **overrides: Any) -> Self:
        """Starts the process. If `wait` is true, returns only once all running replicas reach the node."""
        self._launch([*prefix, *self.command], self.configuration(**overrides), options, env)
        return self.wait_up() if wait else self

    def stop(self) -> int:
        return _stop_stock(self) if self.grid.is_stock else super().stop()

    def wait_up(self, *replicas: Replica) -> Self:
        for replica in replicas or self.grid.running_replicas():
            wait_until(lambda: not self.is_running() or self.grid.admin(replica).pingNode(self.name),
                       f"{replica.name} reaches {self.name}")
            self._assert_running()
        return self

    def wait_down(self, *replicas: Replica) -> None:
        for replica in replicas or self.grid.running_replicas():
            admin = self.grid.admin(replica)
            wait_until(lambda: self.name not in admin.getAllNodeNames() or not admin.pingNode(self.name),
                       f"{replica.name} has lost {self.name}")

    def kill_with_servers(self) -> None:
        """Kills the node and its servers, as a power cut does."""
        if self.process is not None:
            self.kill()
        while pids := processes_configured_in(self.directory):
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            wait_until(lambda: not any(map(is_alive, pids)), f"the servers of {self.name} have ended")

    def server_directory(self, server: str) -> Path:
        return self.data / "servers" / server

    def server_properties(self, server: str, file: str = "config") -> dict[str, str]:
        """The properties in a server's configuration file, as Ice parses them."""
        properties = Ice.createProperties()
        properties.load(str(self.server_directory(server) / "config" / file))
        return properties.getPropertiesForPrefix("")


class NodeGrid(Grid):
    """Replicas and nodes. Closing the grid also ends the servers.

    If the tests run as root, servers run as the user `nobody`, who may be unable to read the source and build
    directories. So the grid copies the test servers to its directory `programs`. The servers write their files to its
    directory `scratch`, which is writable for all users.
    """

    def __init__(self, is_stock: bool = False, **options: Any) -> None:
        self._resources = contextlib.ExitStack()
        self._resources.callback(os.umask, os.umask(0o022))  # sets the mask now, and restores it on close
        super().__init__(**options)
        self.is_stock = is_stock
        self.nodes: list[Node] = []
        self.client_properties: dict[str, str] = {}
        self._admins: dict[tuple[Replica, subprocess.Popen | None], IceGrid.AdminPrx] = {}
        self._clients: dict[str, Ice.Communicator] = {}
        os.chmod(self.directory, 0o755)
        self.scratch = Path(self.directory, "scratch")
        self.scratch.mkdir()
        self.scratch.chmod(0o777)
        self.programs = Path(self.directory, "programs")
        self.programs.mkdir()
        for program in (BINARIES / "test_server", BINARIES / "libtest_service++11.so", SERVERS / "python_server.py"):
            os.chmod(shutil.copy(program, self.programs), 0o755)

    def add(self, name: str, **properties: Any) -> Replica:
        self.replicas.append((StockReplica if self.is_stock else Replica)(self, name, _dotted(properties)))
        return self.replicas[-1]

    def add_node(self, name: str, **properties: Any) -> Node:
        self.nodes.append(Node(self, name, properties))
        return self.nodes[-1]

    def members(self) -> list[Member]:
        return [*self.replicas, *self.nodes]

    def running_replicas(self) -> list[Replica]:
        return [replica for replica in self.replicas if replica.is_running()]

    def client(self, *replicas: Replica) -> Ice.Communicator:
        """A communicator that uses these replicas (by default all) without a locator cache. The grid destroys it."""
        locator = self.locator_of(*(replicas or self.replicas))
        if locator not in self._clients:
            self._clients[locator] = self._resources.enter_context(communicator(
                locator, Ice__Default__LocatorCacheTimeout=0, Ice__Default__InvocationTimeout=int(WAIT_MAX_S * 1000),
                Ice__Override__CloseTimeout=100, **self.client_properties))
        return self._clients[locator]

    def admin(self, replica: Replica | None = None) -> IceGrid.AdminPrx:
        """The Admin object of a session with this replica, by default the first running one.

        The session is reused until the replica restarts.
        """
        replica = replica or self.running_replicas()[0]
        key = (replica, replica.process)
        if key not in self._admins:
            self._admins[key] = self._resources.enter_context(
                admin_session(self.client(replica), self.instance, replica.replica_name))
        return self._admins[key]

    def session(self, replica: Replica) -> IceGrid.AdminSessionPrx:
        """A new administrative session, with a communicator of its own."""
        client = self._resources.enter_context(communicator(
            self.locator_of(replica), Ice__ACM__Client__Heartbeat=3, Ice__ACM__Client__Timeout=20,
            Ice__ACM__Client__Close=0, **self.client_properties))
        return locator_of(client).getLocalRegistry().createAdminSession("test", "any")

    def icegridadmin(self, *commands: str) -> str:
        """Runs these commands in IceGrid's `icegridadmin`, and returns their output. They must succeed."""
        result = subprocess.run(  # it prints local times
            ["env", "TZ=UTC", "icegridadmin", f"--Ice.Default.Locator={self.locator}", "-u", "test", "-p", "any",
             *(word for command in commands for word in ("-e", command))],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_MAX_S, check=False)
        assert (result.returncode, result.stderr) == (0, ""), result.stdout + result.stderr
        return result.stdout

    def journal(self, server: str) -> list[str]:
        """The events, such as "started", that a test server has recorded so far, across restarts."""
        file = self.scratch / f"{server}.journal"
        return file.read_text().splitlines() if file.exists() else []

    def open_gate(self, server: str) -> None:
        """Releases a test server that pauses during its start or stop; see `GATE` in descriptors.py."""
        (self.scratch / f"{server}.gate").touch()

    def close(self) -> None:
        with self._resources:
            for node in self.nodes:
                node.kill_with_servers()
            super().close()
