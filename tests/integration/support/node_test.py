"""The base of the tests of nodes. With MUSTER_TEST_STOCK=1 they run the stock programs, to show what those do."""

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
IS_ROOT = os.geteuid() == 0
IS_SANITIZED = bool(os.environ.get("MUSTER_SANITIZED"))
# The bound of a step that waits for no timeout. It is generous for a busy machine, and below those timeouts.
AT_ONCE_S = 8 if IS_SANITIZED else 4


class NodeTest(unittest.TestCase):
    """Has an empty grid, and prints its logs if the test fails."""

    protocol = "tcp"
    _logs = ""

    def setUp(self) -> None:
        self.grid = self.enterContext(NodeGrid(bool(os.environ.get("MUSTER_TEST_STOCK")), protocol=self.protocol))
        self.addCleanup(self._keep_logs)

    def _keep_logs(self) -> None:
        self._logs = self.grid.last_logs()

    def run(self, result: unittest.TestResult) -> unittest.TestResult:
        before = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > before:
            print(self._logs, file=sys.stderr)
        return result

    def start_grid(self, has_slave: bool = False, **node_options: Any) -> None:
        """Starts `self.master`, perhaps `self.slave`, and `self.node`, whose name is `node1`."""
        self.master = self.grid.add("Master").start()
        if has_slave:
            self.slave = self.grid.add("slave1").start()
        self.node = self.grid.add_node("node1").start(**node_options)

    @property
    def admin(self) -> IceGrid.AdminPrx:
        return self.grid.admin()

    def deploy(self, *servers: IceGrid.ServerDescriptor, **more: Any) -> None:
        """Adds the application `app`, with these servers on `node1`."""
        self.admin.addApplication(application(node1=servers, **more))

    def sync(self, *servers: IceGrid.ServerDescriptor, **more: Any) -> None:
        self.admin.syncApplication(application(node1=servers, **more))

    def locator(self, *replicas: Replica) -> Ice.LocatorPrx:
        return self.grid.client(*replicas).getDefaultLocator()

    def ask(self, adapter: str, *replicas: Replica, about: str = "Ice.ProgramName") -> str:
        """Locates an adapter or a group, and asks the test server there for a property: by default, for its name."""
        proxy = self.grid.client(*replicas).stringToProxy(f'any@"{adapter}"')
        return Ice.PropertiesAdminPrx.uncheckedCast(proxy).getProperty(about)

    def wait_state(self, server: str, state: State, replica: Replica | None = None) -> None:
        wait_until(lambda: self.grid.admin(replica).getServerState(server) == state, f"{server} is {state}")

    def wait_new_process(self, server: str, old_pid: int = 0) -> int:
        """Waits until the server is active in another process, and returns that."""
        wait_until(lambda: self.admin.getServerPid(server) not in (0, old_pid), f"{server} has a new process")
        self.wait_state(server, State.Active)
        return self.admin.getServerPid(server)

    def wait_registered(self, server: str) -> None:
        """A server counts as active just before it has the answer to its registration, and serves only afterwards.

        Call this before a replica or the node fails. Otherwise the answer may be lost, and the server ends or hangs.
        """
        self.assertEqual(self.ask(f"{server}.Hello", self.master), server)

    def wait_event(self, server: str, event: str, count: int = 1) -> None:
        wait_until(lambda: self.grid.journal(server).count(event) >= count, f"{server} records {count} × {event}")

    def start_failure(self, server: str) -> str:
        """The reason why the server does not start."""
        with self.assertRaises(IceGrid.ServerStartException) as raised:
            self.admin.startServer(server)
        return raised.exception.reason

    @contextlib.contextmanager
    def takes(self, at_least_s: float = 0, at_most_s: float | None = None) -> Iterator[None]:
        """Checks the duration of a block. The upper bound defaults to `AT_ONCE_S` above the lower one."""
        begun = time.monotonic()
        yield
        duration_s = time.monotonic() - begun
        self.assertGreaterEqual(duration_s, at_least_s)
        self.assertLess(duration_s, at_most_s or at_least_s + AT_ONCE_S)
