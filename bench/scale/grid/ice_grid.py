"""A registry and a node of Muster or of IceGrid, with the same settings, and a client of IceGrid's interfaces."""

import contextlib
import os
import threading
from collections.abc import Callable
from typing import Any

import Ice  # type: ignore[import]
from support import descriptors  # type: ignore[import]
from support.ice_client import IceGrid  # type: ignore[import]

from scale.grid.feature import Setting

ENDPOINT = "tcp -h 127.0.0.1 -p 4061"
COMMON = ["--Ice.Default.Host=127.0.0.1", "--Ice.MessageSizeMax=0"]
LOCATOR = f"--Ice.Default.Locator=IceGrid/Locator:{ENDPOINT}"
REGISTRY = [f"Client.Endpoints={ENDPOINT}", "Server.Endpoints=tcp -p 4062", "Internal.Endpoints=tcp -p 4063",
            "LMDB.Path=registry", "LMDB.MapSize=400", "DynamicRegistration=1", "Discovery.Enabled=0",
            "SessionTimeout=600", "PermissionsVerifier=IceGrid/NullPermissionsVerifier",
            "AdminPermissionsVerifier=IceGrid/NullPermissionsVerifier"]
NODE = ["Name=n1", "Endpoints=tcp", "Data=node", "AllowRunningServersAsRoot=1"]
CLIENT = ["--Ice.ACM.Client.Heartbeat=3", "--Ice.ACM.Client.Timeout=20", "--Ice.ACM.Client.Close=0",
          "--Ice.RetryIntervals=-1"]
OBSERVER_KINDS = ("Registry", "Node", "Application", "Adapter", "Object")
EMPTY_REPLY = b"\6\0\0\0\1\1"  # an encapsulation without content
IN_FLIGHT = 50


def server(name: str, properties: dict[str, str] | None = None, **fields: Any) -> Any:
    """By default, a server that only sleeps once it is started. It has a well-known and an allocatable object."""
    adapter = descriptors.adapter(objects=[descriptors.well_known(name, "::Deployed")],
                                  allocatables=[descriptors.well_known(f"{name}-seat", "::Seat")])
    # A node that runs as root would otherwise choose a user who may be unable to read the programs.
    defaults = {"exe": "/bin/sh", "options": ["-c", "exec sleep 3600"], "activation": "manual", "adapters": [adapter],
                "user": "root" if os.geteuid() == 0 else ""}
    return descriptors.server(name, properties, **(defaults | fields))


def pipelined(count: int, start_call: Callable[[int], Any]) -> None:
    """Starts an asynchronous call for each number below `count`, a batch at a time, and waits for all."""
    for first in range(0, count, IN_FLIGHT):
        for future in [start_call(number) for number in range(first, min(count, first + IN_FLIGHT))]:
            future.result()


class _Observer(Ice.Blobject):  # type: ignore[misc]
    """It accepts the calls of any observer without decoding them, so that the client stays cheap."""

    def __init__(self) -> None:
        self.was_called = threading.Event()

    def ice_invoke(self, _arguments: bytes, _current: Any) -> tuple[bool, bytes]:
        self.was_called.set()
        return True, EMPTY_REPLY


class Grid:
    """Starts a master, and the node `n1` unless `has_node` is false."""

    def __init__(self, setting: Setting, has_node: bool = True) -> None:
        self._setting = setting
        self._client = Ice.initialize(["client", LOCATOR, *COMMON, *CLIENT])
        self._start("registry", *(f"--IceGrid.Registry.{each}" for each in REGISTRY))
        self.locator = self._client.getDefaultLocator()
        self.registry = IceGrid.RegistryPrx.uncheckedCast(self.proxy(f"IceGrid/Registry:{ENDPOINT}"))
        self.query = IceGrid.QueryPrx.uncheckedCast(self.proxy(f"IceGrid/Query:{ENDPOINT}"))
        self._wait_for(self.open_admin_session)
        self.admin = self.open_admin_session().getAdmin()
        if has_node:
            self.start_node()
        setting.daemons.settle()

    def start_node(self) -> None:
        self._start("node", LOCATOR, *(f"--IceGrid.Node.{each}" for each in NODE))
        self._wait_for(lambda: self.admin.pingNode("n1"))

    def proxy(self, text: str) -> Any:
        return self._client.stringToProxy(text)

    def locate(self, group: str) -> None:
        if not (found := self.locator.findAdapterById(group)) or not found.ice_getEndpoints():
            raise LookupError(f"the group {group} has no active adapter")

    def open_session(self) -> Any:
        return self.registry.createSession("user", "password")

    def open_admin_session(self) -> Any:
        return self.registry.createAdminSession("user", "password")

    def observe(self) -> Any:
        """Opens a session with all five observers, and returns it once each has its initial state."""
        adapter = self._client.createObjectAdapterWithEndpoints(Ice.generateUUID(), "tcp")
        adapter.activate()
        observers = {getattr(IceGrid, f"{kind}ObserverPrx"): _Observer() for kind in OBSERVER_KINDS}
        session = self.open_admin_session()
        session.setObservers(*(kind.uncheckedCast(adapter.addWithUUID(each)) for kind, each in observers.items()))
        for observer in observers.values():
            observer.was_called.wait()
        return session

    def set_property(self, application: str, server_name: str, value: int) -> None:
        """Changes one property of a default `server` with `updateApplication`."""
        node = IceGrid.NodeUpdateDescriptor(name="n1", servers=[server(server_name, {"Value": str(value)})])
        self.admin.updateApplication(IceGrid.ApplicationUpdateDescriptor(name=application, nodes=[node]))

    def _start(self, kind: str, *options: str) -> None:
        os.makedirs(kind, exist_ok=True)
        program = [f"icegrid{kind}"] if self._setting.is_peer else [self._setting.muster, kind]
        self._setting.daemons.start(kind, *program, "--nowarn", *COMMON, *options)

    def _wait_for(self, call: Callable[[], object]) -> None:
        def succeeds() -> object:
            with contextlib.suppress(Ice.Exception):
                return call()
            return False
        self._setting.daemons.wait_until(succeeds)
