"""The base class of the node daemon's tests. With MUSTER_TEST_STOCK=1 they run IceGrid, for comparison."""

import contextlib
import os
import sys
import time
import unittest
from collections.abc import Iterator
from typing import Any

import Ice
from support.descriptors import application
from support.grid import Replica, wait_until
from support.ice_client import IceGrid
from support.nodes import NodeGrid

State = IceGrid.ServerState
IS_SANITIZED = bool(os.environ.get("MUSTER_SANITIZED"))
# The time limit for a step that must finish without waiting for any timeout. The limit is long enough for a busy
# machine, and shorter than the timeouts of the registry and the node.
IMMEDIATE_S = 8 if IS_SANITIZED else 4


class NodeTest(unittest.TestCase):
    """Provides an empty grid, and prints the grid's logs if the test fails."""

    protocol = "tcp"
    _logs = ""

    def setUp(self) -> None:
        self.grid = self.enterContext(
            NodeGrid(is_stock=bool(os.environ.get("MUSTER_TEST_STOCK")), protocol=self.protocol))
        self.addCleanup(self._keep_logs)

    def _keep_logs(self) -> None:
        self._logs = self.grid.last_logs()

    def run(self, result: unittest.TestResult) -> unittest.TestResult:
        failures_before = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > failures_before:
            print(self._logs, file=sys.stderr)
        return result

    def start_grid(self, has_slave: bool = False, **node_options: Any) -> None:
        """Starts `self.master`, `self.slave` if `has_slave` is true, and `self.node`, whose name is `node1`."""
        self.master = self.grid.add("Master").start()
        if has_slave:
            self.slave = self.grid.add("slave1").start()
        self.node = self.grid.add_node("node1").start(**node_options)

    @property
    def admin(self) -> IceGrid.AdminPrx:
        return self.grid.admin()

    def deploy(self, *servers: IceGrid.ServerDescriptor, **arguments: Any) -> None:
        """Adds the application `app`, with these servers on `node1`."""
        self.admin.addApplication(application(node1=servers, **arguments))

    def sync(self, *servers: IceGrid.ServerDescriptor, **arguments: Any) -> None:
        self.admin.syncApplication(application(node1=servers, **arguments))

    def locator(self, *replicas: Replica) -> Ice.LocatorPrx:
        return self.grid.client(*replicas).getDefaultLocator()

    def ask(self, adapter: str, *replicas: Replica, property_name: str = "Ice.ProgramName") -> str:
        """Asks the server behind an adapter id or replica group id for a property, by default the server's name."""
        proxy = self.grid.client(*replicas).stringToProxy(f'any@"{adapter}"')
        return Ice.PropertiesAdminPrx.uncheckedCast(proxy).getProperty(property_name)

    def wait_state(self, server: str, state: State, replica: Replica | None = None) -> None:
        wait_until(lambda: self.grid.admin(replica).getServerState(server) == state, f"{server} is {state}")

    def wait_new_process(self, server: str, old_pid: int = 0) -> int:
        """Waits until the server is active in a process other than `old_pid`, and returns the new process id."""
        wait_until(lambda: self.admin.getServerPid(server) not in (0, old_pid), f"{server} has a new process")
        self.wait_state(server, State.Active)
        return self.admin.getServerPid(server)

    def wait_registered(self, server: str) -> None:
        """Waits until the server has registered its adapter, has received the reply, and serves requests.

        Call this before the test kills or suspends a replica or the node. The state `Active` is not enough, because it
        is reported shortly before the reply arrives. If the reply is lost, the server exits or hangs.
        """
        self.assertEqual(self.ask(f"{server}.Hello", self.master), server)

    def wait_event(self, server: str, event: str, count: int = 1) -> None:
        """Waits until the test server has written an event, such as "started", `count` times to its journal file."""
        wait_until(lambda: self.grid.journal(server).count(event) >= count, f"{server} records {count} × {event}")

    def start_failure(self, server: str) -> str:
        """Expects that the server fails to start, and returns the reason."""
        with self.assertRaises(IceGrid.ServerStartException) as raised:
            self.admin.startServer(server)
        return raised.exception.reason

    @contextlib.contextmanager
    def assert_duration(self, at_least_s: float = 0, at_most_s: float | None = None) -> Iterator[None]:
        """Checks the duration of a block. The upper bound defaults to the lower bound plus `IMMEDIATE_S`."""
        start_time = time.monotonic()
        yield
        duration_s = time.monotonic() - start_time
        self.assertGreaterEqual(duration_s, at_least_s)
        self.assertLess(duration_s, at_most_s or at_least_s + IMMEDIATE_S)
