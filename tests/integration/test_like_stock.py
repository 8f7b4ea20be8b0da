"""Sends the same random calls to the stock registry (IceGrid's own) and to Muster, and compares the answers: first
without nodes, then with a running node on each side.

The calls use only a few names, so that they often concern the same objects. The comparison ignores the order of lists
and the intended differences in docs/guide/from-icegrid.md#compatibility-with-icegrid-37.
"""

import contextlib
import random
import re
import unittest
from pathlib import Path
from typing import Any

import Ice
from support import descriptors
from support.grid import INSTANCE, wait_until
from support.ice_client import IceGrid, locator_of
from support.nodes import NodeGrid, processes_configured_in
from support.processes import inspecting

SEEDS = range(1, 13)
CALLS = 250
SEEDS_WITH_NODE = range(1, 6)
CALLS_WITH_NODE = 150

OBJECTS = ("o1", "o2", "o3", "category/o1")
ALLOCATABLES = ("seat1", "seat2")
TYPES = ("::T", "::U", "")
ADAPTERS = ("a1", "a2", "a3", "s1.A")
GROUPS = ("g1", "g2")  # the replica groups that applications define
DYNAMIC_GROUPS = ("d1", "d2", "")
APPLICATIONS = ("x", "y")
SERVERS = ("s1", "s2")
NODES = ("n1", "n2")

# Error texts, times and random ids differ between the two registries. `updateUser` is not compared either, because the
# stock registry loses its value when a change fails.
NOT_COMPARED = {"reason", "uuid", "createTime", "updateTime", "updateUser"}

Call = tuple[str, str, tuple]  # the interface, the operation and the arguments
State = IceGrid.ServerState


class ProxyText(str):
    """A proxy argument of a call, as text. Each `Registry` converts it to a proxy with its own communicator."""


class Registry:
    """The stock registry or Muster, with proxies to its interfaces. Both get the same configuration."""

    def __init__(self, grid: NodeGrid) -> None:
        master = grid.add("Master", IceGrid__Registry__LMDB__MapSize=100).start()
        self._placeholders = {f"-p {master.client_port}": "-p Client", f"-p {master.server_port}": "-p Server",
                              f"-p {master.internal_port}": "-p Internal", grid.directory: "/grid"}
        self._client = grid.client()
        self.locator = locator_of(self._client)
        self.locator_registry = self.locator.getRegistry()
        self.query = IceGrid.QueryPrx.uncheckedCast(self._client.stringToProxy(f"{INSTANCE}/Query"))
        self.admin = grid.admin()

    def invoke(self, interface, operation, arguments):
        """The result or exception of the call, as plain values that can be compared."""
        values = [self._client.stringToProxy(value) if isinstance(value, ProxyText) else value for value in arguments]
        try:
            return self._normalize(getattr(getattr(self, interface), operation)(*values))
        except Ice.UserException as exception:
            return type(exception).__name__, self._normalize(vars(exception))

    def _normalize(self, value):
        if isinstance(value, (Ice.ObjectPrx, str)):
            text = str(value)
            for original, placeholder in self._placeholders.items():
                text = text.replace(original, placeholder)
            return re.sub(r"-p \d{4,}", "-p Any", text)
        if isinstance(value, (list, tuple)):
            return sorted(map(self._normalize, value), key=repr)
        if isinstance(value, dict):
            return {name: self._normalize(field) for name, field in value.items() if name not in NOT_COMPARED}
        return self._normalize(vars(value)) if hasattr(value, "__dict__") else value


class RegistryWithNode(Registry):
    """A registry with the running node `n1`. Node `n2` is never started."""

    def __init__(self, grid: NodeGrid) -> None:
        super().__init__(grid)
        self._pids: dict[str, int] = {}
        self._node = grid.add_node("n1").start()

    def server_states(self) -> dict[str, Any]:
        """Waits until no server of the node is starting or stopping, and returns the state of each server."""
        infos = {}
        for name in self.admin.getAllServerIds():
            with contextlib.suppress(IceGrid.ServerNotExistException):  # IceGrid may still list a removed server
                infos[name] = self.admin.getServerInfo(name)
        self._pids = {name: pid for name, pid in self._pids.items() if name in infos}
        return {name: self._settled_state(info.descriptor) for name, info in infos.items() if info.node == "n1"}

    def _settled_state(self, server: IceGrid.ServerDescriptor) -> dict[str, Any]:
        name = server.id
        is_enabled = self.admin.isServerEnabled(name)
        stable = (State.Active,) if is_enabled and server.activation == "always" else (State.Active, State.Inactive)
        wait_until(lambda: self.admin.getServerState(name) in stable, f"{name} is in one of {stable}")
        old_pid, pid = self._pids.get(name, 0), self.admin.getServerPid(name)
        self._pids[name] = pid
        # Skip the configuration files if the same process still runs: a stock node does not rewrite them then.
        files = [] if pid and pid == old_pid else (self._node.server_directory(name) / "config").glob("config*")
        return {
            "start": self._normalize(self._start_of(name)) if pid else None,
            "state": str(self.admin.getServerState(name)),
            "is_enabled": is_enabled,
            "has_process": pid != 0,
            "was_stopped": old_pid not in (0, pid),
            "files": {file.name: self._normalize(self._node.server_properties(name, file.name)) for file in files},
        }

    def _start_of(self, name: str) -> str:
        """The arguments, working directory and own variables of the test server, whichever script has started it."""
        pids = processes_configured_in(self._node.server_directory(name))
        pid, = [pid for pid in pids if Path(f"/proc/{pid}/comm").read_text() != "sh\n"]
        with inspecting(pid) as process:
            variables = sorted(re.findall(r"(?<![^\0])TEST_[^\0]*", (process / "environ").read_text()))
            return repr(((process / "cmdline").read_text().split("\0"), (process / "cwd").readlink(), variables))

    def stop_same_servers(self, stock_servers: dict[str, Any]) -> None:
        """Stops the servers with manual activation that an update has restarted: IceGrid leaves those stopped."""
        for name, server in stock_servers.items():
            if server["was_stopped"] and self.admin.getServerInfo(name).descriptor.activation == "manual":
                with contextlib.suppress(IceGrid.ServerStopException):
                    self.admin.stopServer(name)


class RandomCalls(random.Random):
    """Makes random calls and their arguments."""

    def list_of(self, make, max_count):
        return [make() for _ in range(self.randrange(max_count + 1))]

    def rarely(self, value):
        return value if self.randrange(4) == 0 else None

    def endpoint(self):
        return f"tcp -h 127.0.0.1 -p {self.randrange(1, 5)}"

    def adapter_proxy(self):
        return self.choice((None, ProxyText("x"), ProxyText(f"x:{self.endpoint()}"),
                            ProxyText(f"x -e 1.0:{self.endpoint()}"),
                            ProxyText(f"x:{self.endpoint()}:{self.endpoint()}")))

    def object_proxy(self):
        name = self.choice(OBJECTS)
        return ProxyText(self.choice((name, f"{name}:{self.endpoint()}", f"{name} -o:{self.endpoint()}",
                                      f"{name} -e 1.0 -f facet@{self.choice(ADAPTERS)}",
                                      f"{name}@{self.choice(GROUPS)}")))

    def identity(self):
        return Ice.stringToIdentity(self.choice((*OBJECTS, *ALLOCATABLES, "unknown", f"{INSTANCE}/Query")))

    def object(self, names=OBJECTS):
        return IceGrid.ObjectDescriptor(Ice.stringToIdentity(self.choice(names)), self.choice(TYPES),
                                        self.choice(("", "", "-o", "-e 1.0")))

    def group(self):
        policy = self.choice((IceGrid.RandomLoadBalancingPolicy("1"), IceGrid.OrderedLoadBalancingPolicy("0"),
                              IceGrid.RoundRobinLoadBalancingPolicy("2"), IceGrid.RandomLoadBalancingPolicy("x"),
                              IceGrid.AdaptiveLoadBalancingPolicy("1", "5"), None))
        return IceGrid.ReplicaGroupDescriptor(id=self.choice(GROUPS), loadBalancing=policy,
                                              proxyOptions=self.choice(("", "-e 1.0")),
                                              objects=self.list_of(self.object, 1))

    def server(self):
        name = self.choice(SERVERS)
        adapters = [
            IceGrid.AdapterDescriptor(name=suffix, id=self.choice((f"{name}.{suffix}", self.choice(ADAPTERS))),
                                      replicaGroupId=self.choice(("", "", *GROUPS)), priority=self.choice(("", "3")),
                                      serverLifetime=True, objects=self.list_of(self.object, 1),
                                      allocatables=self.list_of(lambda: self.object(ALLOCATABLES), 1))
            for suffix in self.sample("AB", self.randrange(3))]
        endpoints = [IceGrid.PropertyDescriptor(f"{adapter.name}.Endpoints", "tcp -h 127.0.0.1")
                     for adapter in adapters]
        return IceGrid.ServerDescriptor(id=name, exe="/bin/true", activation="manual", adapters=adapters,
                                        propertySet=IceGrid.PropertySetDescriptor([], endpoints))

    def application(self):
        nodes = {name: IceGrid.NodeDescriptor(servers=self.list_of(self.server, 2), loadFactor=self.choice(("", "1.5")))
                 for name in self.sample(NODES, self.randrange(3))}
        return IceGrid.ApplicationDescriptor(name=self.choice((*APPLICATIONS, *APPLICATIONS, "")), nodes=nodes,
                                             replicaGroups=self.list_of(self.group, 2))

    def node_update(self):
        load_factor = self.rarely(IceGrid.BoxedString("2.0"))
        return IceGrid.NodeUpdateDescriptor(name=self.choice(NODES), loadFactor=load_factor,
                                            servers=self.list_of(self.server, 1),
                                            removeServers=self.rarely([self.choice(SERVERS)]) or [])

    def update(self):
        return IceGrid.ApplicationUpdateDescriptor(
            name=self.choice(APPLICATIONS), description=self.rarely(IceGrid.BoxedString("new")),
            replicaGroups=self.list_of(self.group, 1), removeReplicaGroups=self.rarely([self.choice(GROUPS)]) or [],
            nodes=self.list_of(self.node_update, 1), removeNodes=self.rarely([self.choice(NODES)]) or [])

    def call(self) -> Call:
        adapter, pick = self.choice((*ADAPTERS, *GROUPS, *DYNAMIC_GROUPS[:2], "unknown")), self.choice
        return self.choice((
            ("locator_registry", "setAdapterDirectProxy", (pick(ADAPTERS), self.adapter_proxy())),
            ("locator_registry", "setReplicatedAdapterDirectProxy",
             (pick(ADAPTERS), pick(DYNAMIC_GROUPS), self.adapter_proxy())),
            ("locator", "findObjectById", (self.identity(),)),
            ("locator", "findAdapterById", (adapter,)),
            ("query", "findObjectById", (self.identity(),)),
            ("query", "findAllObjectsByType", (pick(TYPES),)),
            ("query", "findAllReplicas", (ProxyText(f"{pick(OBJECTS)}@{adapter}"),)),
            ("admin", "addObjectWithType", (self.object_proxy(), pick(TYPES))),
            ("admin", "updateObject", (self.object_proxy(),)),
            ("admin", "removeObject", (self.identity(),)),
            ("admin", "getObjectInfo", (self.identity(),)),
            ("admin", "getObjectInfosByType", (pick(TYPES),)),
            ("admin", "getAllObjectInfos", (pick(("", "*", "o*", "*1", "category/*")),)),
            ("admin", "getAdapterInfo", (adapter,)),
            ("admin", "getAllAdapterIds", ()),
            ("admin", "removeAdapter", (adapter,)),
            ("admin", "addApplication", (self.application(),)),
            ("admin", "addApplication", (self.application(),)),
            ("admin", "syncApplication", (self.application(),)),
            ("admin", "updateApplication", (self.update(),)),
            ("admin", "removeApplication", (pick(APPLICATIONS),)),
            ("admin", "getApplicationInfo", (pick(APPLICATIONS),)),
            ("admin", "getAllApplicationNames", ()),
            ("admin", "getAllServerIds", ()),
            ("admin", "getServerInfo", (pick(SERVERS),)),
            ("admin", "getServerState", (pick(SERVERS),)),
            ("admin", "getAllNodeNames", ()),
            ("admin", "pingNode", (pick(NODES),)),
        ))


class RandomCallsWithNode(random.Random):
    """Makes random calls about one application whose servers can run. Its random descriptors differ in only a few
    places, so that an update leaves some servers alone, gives others new properties, and restarts the rest.

    The members of the replica group have manual activation. Otherwise timing would decide which members a locate
    request activates. The comparison ignores ports, so it needs another way to tell the members apart: each member's
    endpoint has a different timeout.
    """

    SERVERS = ("plain", "plain", "box", "member1", "member2", "member3", "away", "unknown")

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        scripts = ("exec", "foreground", "background", "background-wait", "new-session")
        self.start = descriptors.started_by(descriptors.START_SCRIPTS[scripts[seed % len(scripts)]])

    def mostly(self, usual: Any, *others: Any) -> Any:
        return self.choice(others) if self.randrange(5) == 0 else usual

    def plain_server(self) -> IceGrid.ServerDescriptor:
        adapter = descriptors.adapter(objects=[descriptors.well_known("plain")])
        text = self.mostly("${colour}", "$${colour} #=\\ ", "${node.os} ${server.data}", "${undefined}")
        fields = self.mostly(self.start, {"options": ["${empty}", "two words", "", "'"]}, {"pwd": "/usr/../tmp/"})
        envs = self.mostly([], ["TEST_A=b", "TEST_B=$TEST_A$"], ["TEST_A=", "TEST_B=${empty}$TEST_NONE x"])
        return descriptors.server("plain", {"Text": text, "Maybe": self.mostly("", "${empty}", "1")},
                                  adapters=[adapter], envs=envs, **fields,
                                  activation=self.mostly("on-demand", "manual", "always"))

    def icebox(self) -> IceGrid.IceBoxDescriptor:
        services = [descriptors.service(name, {"Text": self.mostly("${service}", "${service.data}")})
                    for name in self.mostly(["Hello"], ["Other", "Hello"])]
        return descriptors.icebox("box", services)

    def member(self, index: int) -> IceGrid.ServerInstanceDescriptor:
        return IceGrid.ServerInstanceDescriptor(
            "Member", {"index": str(index), **self.mostly({}, {"directory": "/tmp"})},
            IceGrid.PropertySetDescriptor(self.mostly([], ["Common"]), []))

    def application(self) -> IceGrid.ApplicationDescriptor:
        policy = IceGrid.OrderedLoadBalancingPolicy(self.choice("012"))
        app = descriptors.application(groups=[descriptors.group(policy, objects=[descriptors.well_known("any")])],
                                      n1=[self.plain_server(), *self.mostly([self.icebox()], [])],
                                      n2=[descriptors.server("away")])
        member = descriptors.member("member${index}", {"Hello.Endpoints": "tcp -h 127.0.0.1 -t 6000${index}"},
                                    priority="${index}", activation="manual", pwd="${directory}")
        app.serverTemplates = {"Member": IceGrid.TemplateDescriptor(member, ["index", "directory"], {"directory": ""})}
        app.propertySets = {"Common": descriptors.property_set({"Colour": "${colour}"})}
        app.variables = {"colour": self.mostly("red", "green"), "empty": ""}
        app.nodes["n1"].serverInstances = [self.member(index) for index in self.mostly((1, 2), (2, 3))]
        return app

    def update(self) -> IceGrid.ApplicationUpdateDescriptor:
        change = self.choice(({"servers": [self.plain_server()]}, {"servers": [self.icebox()]},
                              {"serverInstances": [self.member(self.randint(1, 3))]},
                              {"removeServers": [self.choice(self.SERVERS)]},
                              {"variables": {"colour": "blue"}}, {"removeVariables": ["colour"]}))
        return IceGrid.ApplicationUpdateDescriptor(name="app", nodes=[IceGrid.NodeUpdateDescriptor("n1", **change)])

    def call(self) -> Call:
        server, node = self.choice(self.SERVERS), self.mostly("n1", "n2", "unknown")
        adapter = self.choice((f"{server}.Hello", "group"))
        return self.choice((
            self.mostly(("admin", "addApplication", (self.application(),)), ("admin", "removeApplication", ("app",))),
            ("admin", self.choice(("syncApplication", "syncApplicationWithoutRestart")), (self.application(),)),
            ("admin", self.choice(("updateApplication", "updateApplicationWithoutRestart")), (self.update(),)),
            ("admin", "instantiateServer", ("app", self.mostly("n1", "unknown"), self.member(self.randint(1, 3)))),
            ("admin", "startServer", (server,)),
            ("admin", "startServer", (server,)),
            ("admin", "stopServer", (server,)),
            ("admin", "enableServer", (server, self.choice((True, False)))),
            ("admin", "sendSignal", (server, self.choice(("SIGCONT", "18", "SIGNONE")))),
            ("admin", self.choice(("getServerInfo", "getServerState", "isServerEnabled")), (server,)),
            ("admin", "getAdapterInfo", (adapter,)),
            ("admin", self.choice(("pingNode", "getNodeInfo", "getNodeHostname")), (node,)),
            ("locator", "findAdapterById", (adapter,)),
            ("locator", "findAdapterById", (adapter,)),
            self.choice((("admin", "getApplicationInfo", ("app",)), ("admin", "getAllNodeNames", ()),
                         ("admin", "patchServer", (server, False)), ("admin", "removeAdapter", (adapter,)),
                         ("query", "findAllReplicas", (ProxyText("any"),)),
                         ("query", "findAllObjectsByType", ("::Test::Hello",)))),
        ))


class LikeStockTest(unittest.TestCase):
    maxDiff = None

    def test_random_calls_get_the_answers_of_the_stock_registry(self) -> None:
        for seed in SEEDS:
            with self.subTest(seed=seed), NodeGrid(is_stock=True) as stock_grid, NodeGrid() as our_grid:
                stock, ours, calls = Registry(stock_grid), Registry(our_grid), RandomCalls(seed)
                for number in range(CALLS):
                    call = calls.call()
                    self.assertEqual(ours.invoke(*call), stock.invoke(*call), f"call {number}: {call}")

    def test_random_calls_have_the_same_effects_as_on_a_stock_node(self) -> None:
        for seed in SEEDS_WITH_NODE:
            with self.subTest(seed=seed), NodeGrid(is_stock=True) as stock_grid, NodeGrid() as our_grid:
                stock, ours, calls = RegistryWithNode(stock_grid), RegistryWithNode(our_grid), RandomCallsWithNode(seed)
                has_run_a_server = False
                for number in range(CALLS_WITH_NODE):
                    is_deployed = stock.admin.getAllApplicationNames()
                    call = calls.call() if is_deployed else ("admin", "addApplication", (calls.application(),))
                    self.assertEqual(ours.invoke(*call), stock.invoke(*call), f"call {number}: {call}")
                    servers = stock.server_states()
                    if call[1] in ("syncApplication", "updateApplication"):
                        ours.stop_same_servers(servers)
                    self.assertEqual(ours.server_states(), servers, f"after call {number}: {call}")
                    has_run_a_server |= any(server["has_process"] for server in servers.values())
                self.assertTrue(has_run_a_server)


if __name__ == "__main__":
    unittest.main()
