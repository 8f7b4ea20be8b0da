"""Application descriptors for the programs in servers/. Extra keyword arguments set fields of the descriptor.

Paths start at the node's data directory, `${node.data}`, so a descriptor need not name the test's temporary directory.
"""

import functools
import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from typing import Any

import Ice
from support.ice_client import IceGrid

PROGRAMS = "${node.data}/../../programs"
SCRATCH = "${node.data}/../../scratch"
# If its property `Test.StartGate` or `Test.StopGate` has this value, servers/test_server.cpp pauses while it starts or
# stops. It continues when `NodeGrid.open_gate` creates the file.
GATE = SCRATCH + "/${server}.gate"

# The XML descriptor of the application `app` with the server `a`.
XML = """<icegrid><application name="app">
  <server-template id="Hello">
    <parameter name="id"/>
    <server id="${id}" exe="%s/test_server" activation="on-demand">
      <adapter name="Hello" endpoints="tcp -h 127.0.0.1"/>
      <target name="loud"><property name="Volume" value="11"/></target>
    </server>
  </server-template>
  <node name="node1"><server-instance template="Hello" id="a"/></node>
</application></icegrid>""" % PROGRAMS

Properties = Mapping[str, str]


def property_set(properties: Properties) -> IceGrid.PropertySetDescriptor:
    return IceGrid.PropertySetDescriptor([], [IceGrid.PropertyDescriptor(*item) for item in properties.items()])


def well_known(identity: str, type_id: str = "::Test::Hello") -> IceGrid.ObjectDescriptor:
    return IceGrid.ObjectDescriptor(Ice.stringToIdentity(identity), type_id)


def adapter(name: str = "Hello", **fields: Any) -> IceGrid.AdapterDescriptor:
    """An adapter with the id `<server>.<name>`."""
    return IceGrid.AdapterDescriptor(**{"name": name, "id": "${server}." + name, "serverLifetime": True, **fields})


def _with_properties(properties: Properties | None, fields: dict[str, Any]) -> dict[str, Any]:
    endpoints = {f"{descriptor.name}.Endpoints": "default -h 127.0.0.1" for descriptor in fields["adapters"]}
    return {"propertySet": property_set({**endpoints, **(properties or {})}), **fields}


def server(name: str, properties: Properties | None = None, **fields: Any) -> IceGrid.ServerDescriptor:
    """servers/test_server.cpp, started on demand, with the adapter `<name>.Hello`."""
    return IceGrid.ServerDescriptor(**_with_properties(
        {"Test.Journal": SCRATCH + "/${server}.journal", **(properties or {})},
        {"id": name, "exe": f"{PROGRAMS}/test_server", "activation": "on-demand", "adapters": [adapter()], **fields}))


def member(name: str, properties: Properties | None = None, priority: str = "",
           **fields: Any) -> IceGrid.ServerDescriptor:
    """Like `server`, but the adapter is a member of the replica group with the id "group"."""
    return server(name, properties, adapters=[adapter(replicaGroupId="group", priority=priority)], **fields)


def python_server(name: str, **fields: Any) -> IceGrid.ServerDescriptor:
    return server(name, exe="/usr/bin/python3", options=[f"{PROGRAMS}/python_server.py"], **fields)


def script(name: str, text: str, *arguments: str, **fields: Any) -> IceGrid.ServerDescriptor:
    """A server with manual activation that runs a shell script and then executes the test server."""
    options = ["-c", f'{text}; exec "$0" "$@"', f"{PROGRAMS}/test_server", *arguments]
    return server(name, **{"exe": "/bin/sh", "options": options, "activation": "manual", **fields})


def service(name: str, properties: Properties | None = None, **fields: Any) -> IceGrid.ServiceInstanceDescriptor:
    """servers/test_service.cpp, with the adapter `<server>.<name>`."""
    defaults = {"name": name, "entry": f"{PROGRAMS}/test_service:create", "adapters": [adapter(name)]}
    descriptor = IceGrid.ServiceDescriptor(**_with_properties(properties, {**defaults, **fields}))
    return IceGrid.ServiceInstanceDescriptor(descriptor=descriptor)


@functools.cache
def _cxx_run_time() -> str:
    """The run time that the test service was built for. Debian's IceBox would load the system's, which is older."""
    service_library = os.path.join(os.environ["MUSTER_CLIENTS"], "libtest_service++11.so")
    loaded = subprocess.check_output(["ldd", service_library], text=True)
    return ":".join(re.findall(r"lib(?:stdc|gcc_s)\S+ => (.*) \(", loaded))


def icebox(name: str, services: Sequence[IceGrid.ServiceInstanceDescriptor], properties: Properties | None = None,
           **fields: Any) -> IceGrid.IceBoxDescriptor:
    defaults = {"id": name, "exe": "icebox++11", "activation": "on-demand", "adapters": [], "services": list(services),
                "envs": [f"LD_PRELOAD={_cxx_run_time()}"]}
    return IceGrid.IceBoxDescriptor(**_with_properties(properties, {**defaults, **fields}))


def group(policy: IceGrid.LoadBalancingPolicy | None = None, **fields: Any) -> IceGrid.ReplicaGroupDescriptor:
    """The replica group with the id "group". By default a locate request returns all members, in random order."""
    policy = policy or IceGrid.RandomLoadBalancingPolicy("0")  # how many members to return; "0" means all
    return IceGrid.ReplicaGroupDescriptor(**{"id": "group", "loadBalancing": policy, **fields})


def application(name: str = "app", groups: Sequence[IceGrid.ReplicaGroupDescriptor] = (),
                **servers_of_node: Sequence[IceGrid.ServerDescriptor]) -> IceGrid.ApplicationDescriptor:
    nodes = {node: IceGrid.NodeDescriptor(servers=list(servers)) for node, servers in servers_of_node.items()}
    return IceGrid.ApplicationDescriptor(name=name, replicaGroups=list(groups), nodes=nodes)


# The ways in which people start a server from a shell script. "$0" is the server, and "$@" are its arguments.
START_SCRIPTS = {
    "exec": 'exec "$0" "$@"',
    "foreground": '"$0" "$@"; exit $?',
    "background": '"$0" "$@" &',
    "background-wait": '"$0" "$@" & wait',
    "new-session": 'setsid "$0" "$@" &',
    "setsid-fork": 'exec setsid --fork "$0" "$@"',
    "double-fork": '( nohup env -i "$0" "$@" </dev/null >/dev/null 2>&1 & ) &',
    "pipe": '"$0" "$@" 2>&1 | cat >/dev/null',
}


def started_by(text: str) -> dict[str, Any]:
    """The fields of a server that this shell script starts."""
    return {"exe": "/bin/sh", "options": ["-c", text, f"{PROGRAMS}/test_server"]}
