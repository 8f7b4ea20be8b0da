"""A grid that moves from Debian's IceGrid to Muster as docs/guide/from-icegrid.md says, and its clients."""

import dataclasses
import os
import re
import shutil
import threading
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Self

import Ice
from support.commands import muster, run
from support.grid import MUSTER, WAIT_MAX_S, Member, Replica, wait_until
from support.ice_client import IceGrid, communicator
from support.nodes import Node, NodeGrid
from support.ports import free_port, keep_from_the_kernel

USER, PASSWORD = "test", "any"
# `openssl passwd -6 -salt move any`
_PASSWORD_HASH = "$6$move$6HpcdqvYx8O2Uii/cP4BPDcf4q6yFffWgo3rI1TXp1voy8y2jElHkKCaf0kjCNdmVc4GH3EYFAYVk/lqenQ8E/"

LOCATOR_PROPERTY = "Muster.Registry.IceGrid.Locator"
USERNAME_PROPERTY = "Muster.Registry.IceGrid.Username"
PASSWORD_PROPERTY = "Muster.Registry.IceGrid.Password"


class MovingGrid(NodeGrid):
    """It starts as a stock grid. The methods are the steps of the guide's section "Move one machine at a time"."""

    def __init__(self) -> None:
        super().__init__(is_stock=True)
        passwords = self.scratch / "passwords"
        passwords.write_text(f"{USER} {_PASSWORD_HASH}\n")
        self.properties.update({"IceGrid.Registry.AdminPermissionsVerifier": None,
                                "IceGrid.Registry.AdminCryptPasswords": passwords})
        self._locator = ""
        self._advised_ports: list[str] = []
        self.node_properties: dict[str, Any] = {}
        self.secures_registrations = False  # the endpoints `Server` use TLS
        self.collocated_node: Node | None = None  # the stock master's process runs it, in place of its own

    @property
    def locator(self) -> str:
        """What clients, nodes and slaves are configured with. It never changes."""
        return self._locator

    def start_icegrid(self, application: IceGrid.ApplicationDescriptor, has_slave: bool = False,
                      collocated: str | None = None) -> None:
        """Starts the stock replicas and the nodes of the application, and deploys it."""
        self.stock_master = self.add("Master")
        self.stock_slave = self.add("slave") if has_slave else None
        self._locator = self.locator_of(*self.replicas)
        for name in application.nodes:
            node = self.add_node(name, **self.node_properties)
            if name == collocated:
                self.collocated_node = node
                os.makedirs(self.stock_master.database)
                self.stock_master.command = lambda: ["icegridnode", "--nowarn"]  # type: ignore[method-assign]
                self.stock_master.properties |= {**node.configuration(), "IceGrid.Node.CollocateRegistry": 1}
        for replica in self.replicas:
            self._secure(replica).start()
        for node in self.nodes:
            if node is not self.collocated_node:
                node.start(wait=False)
        for node in self.nodes:
            self._wait_known(node, *self.replicas)
        self.admin(self.stock_master).addApplication(application)
        self.master = self._add_successor(self.stock_master)
        self.slave = self._add_successor(self.stock_slave) if has_slave else None

    def _add_successor(self, stock: Replica) -> Replica:
        """A replica of Muster with the name and the client endpoint of a stock replica."""
        replica = Replica(self, f"muster-{stock.name}")
        replica.replica_name, replica.client_port = stock.replica_name, stock.client_port
        self.replicas.append(replica)
        return self._secure(replica)

    def _secure(self, replica: Replica) -> Replica:
        if self.secures_registrations:
            replica.properties["IceGrid.Registry.Server.Endpoints"] = f"ssl -h 127.0.0.1 -p {replica.server_port}"
        return replica

    def import_data(self, *options: str) -> str:
        """Step 1. Returns what the import prints."""
        return muster("db", "import", "--from-icegrid", self.locator_of(self.stock_master), self.master.database,
                      f"--IceGridAdmin.Username={USER}", f"--IceGridAdmin.Password={PASSWORD}", *options)

    def follow_advice(self, warnings: str) -> None:
        """Gives the stock master the lines that the import has named for step 2."""
        self._advised_ports = re.findall(r"in step [23], .*Endpoints=.* -p (\d+)$", warnings, re.MULTILINE)
        for name, value in re.findall(r"set ([\w.]+)=(.*?)(?: in step 2|,|$)", warnings, re.MULTILINE):
            self.stock_master.properties[name] = value.replace("CN=NAME", "CN=Registry")

    def give_stock_master_another_port(self, port: int | None = None) -> None:
        """Step 2."""
        self.stock_master.stop()
        for advised in self._advised_ports:
            keep_from_the_kernel(int(advised))
        self.stock_master.client_port = port or free_port()
        self.stock_master.start()
        for node in self.nodes:
            self._wait_known(node, self.stock_master)

    def _wait_known(self, node: Node, *replicas: Replica) -> None:
        for replica in replicas:
            wait_until(lambda: self.admin(replica).pingNode(node.name), f"{replica.name} reaches {node.name}")

    def start_master(self, wait: bool = True, **overrides: Any) -> None:
        """Step 3."""
        self.master.start(wait=wait, **{LOCATOR_PROPERTY: self.locator_of(self.stock_master), USERNAME_PROPERTY: USER,
                                        PASSWORD_PROPERTY: PASSWORD, **overrides})

    def replace_slave(self) -> None:
        """Step 4."""
        self.stock_slave.stop()
        self.slave.start(**{LOCATOR_PROPERTY: self.locator_of(self.stock_master)})

    def move(self, node: Node) -> None:
        """Step 5, up to the start of the node's servers."""
        (self.stock_master if node is self.collocated_node else node).stop()
        shutil.rmtree(_backup_of(node), ignore_errors=True)
        run("cp", "-a", node.data, _backup_of(node)).check_returncode()
        node.command = [MUSTER, "node"]
        node.start(wait=False).wait_up(self.master)

    def move_back(self, node: Node) -> None:
        Member.stop(node)  # unlike a stock node, it needs only one signal
        shutil.rmtree(node.data)
        _backup_of(node).rename(node.data)
        node.command = ["icegridnode", "--nowarn"]
        node.start(wait=False).wait_up(self.stock_master)

    def status(self, replica: Replica | None = None) -> str:
        """What `muster status` prints, with single spaces in place of line breaks and padding."""
        replica = replica or self.master
        result = run(MUSTER, "status", "--locator", self.locator_of(replica), "-r", replica.replica_name,
                     "-u", USER, "-p", PASSWORD)
        return " ".join((result.stdout + result.stderr).split())


def _backup_of(node: Node) -> Path:
    return node.data.with_name("backup")


@dataclasses.dataclass(frozen=True)
class Call:
    client: str
    target: str
    began_at: float
    ended_at: float
    failure: str | None


class Callers:
    """Clients with Ice's default retries that make idempotent calls all the time, until the `with` block ends.

    Each target, an adapter or a replica group, has three: one with its locator cache, one without, and one that makes
    a new communicator for each call. So a call that waits holds up no call to another target.
    """

    _PAUSE_S = {"cached": 0.02, "uncached": 0.02, "new": 0.1}

    def __init__(self, locator: str | None, targets: Sequence[str], **properties: Any) -> None:
        self._properties = properties
        self._locator = locator
        self._is_stopped = threading.Event()
        self._calls: dict[tuple[str, str], list[Call]] = {
            (client, target): [] for client in self._PAUSE_S for target in targets}
        self._threads = [threading.Thread(target=self._keep_calling, args=key) for key in self._calls]

    def __enter__(self) -> Self:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: Any) -> None:
        self._is_stopped.set()
        for thread in self._threads:
            thread.join()

    def calls(self) -> list[Call]:
        return [call for calls in self._calls.values() for call in list(calls)]

    def wait_calls(self, count: int = 3) -> None:
        """Waits until each client has begun and ended so many more calls, with or without success."""
        now = time.monotonic()
        for (client, target), calls in self._calls.items():
            wait_until(lambda: len(calls) >= count and calls[-count].began_at > now,
                       f"the {client} client of {target} has made {count} more calls")

    def _keep_calling(self, client: str, target: str) -> None:
        properties = {**self._properties, "Ice__Default__InvocationTimeout": int(WAIT_MAX_S * 1000),
                      "Ice__Default__LocatorCacheTimeout": 0 if client == "uncached" else -1}
        while not self._is_stopped.is_set():
            with communicator(self._locator, **properties) as ice:
                proxy = ice.stringToProxy(f"any@{target}")
                while not self._is_stopped.wait(self._PAUSE_S[client]):
                    self._call(client, target, proxy)
                    if client == "new":
                        break

    def _call(self, client: str, target: str, proxy: Ice.ObjectPrx) -> None:
        began_at, failure = time.monotonic(), None
        try:
            proxy.ice_ping()
        except Ice.Exception as error:
            failure = " ".join(repr(error).split())
        self._calls[client, target].append(Call(client, target, began_at, time.monotonic(), failure))
