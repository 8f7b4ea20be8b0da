"""Many objects, adapters and sessions at a registry."""

from typing import Any

from support.descriptors import adapter, application, group  # type: ignore[import]
from support.ice_client import IceGrid  # type: ignore[import]

from scale.grid.feature import Feature, Setting
from scale.grid.ice_grid import Grid, pipelined, server
from scale.grid.meter import CONSTANT, LINEAR, Meter

# The policies of a replica group, and how the time of a locate request should grow with each.
POLICIES = {"random": (IceGrid.RandomLoadBalancingPolicy("1"), CONSTANT),
            "round-robin": (IceGrid.RoundRobinLoadBalancingPolicy("1"), CONSTANT),
            "ordered": (IceGrid.OrderedLoadBalancingPolicy("1"), CONSTANT),
            "adaptive": (IceGrid.AdaptiveLoadBalancingPolicy("1", "1"), CONSTANT),
            "all-members": (IceGrid.RandomLoadBalancingPolicy("0"), LINEAR)}


def measure_objects(rows: Meter, setting: Setting, size: int) -> None:
    grid = Grid(setting, has_node=False)
    admin, query = grid.admin, grid.query
    rows.each("addObjectWithType", size, lambda: pipelined(
        size, lambda number: admin.addObjectWithTypeAsync(grid.proxy(f"o{number}:tcp -p 9"), "::Common")))
    admin.addObjectWithType(grid.proxy("rare:tcp -p 9"), "::Rare")
    rows.read("findObjectByType", lambda: query.findObjectByType("::Common"))
    rows.read("findAllObjectsByType with one result", lambda: query.findAllObjectsByType("::Rare"))
    rows.read("findAllObjectsByType with N results", lambda: query.findAllObjectsByType("::Common"), LINEAR)
    rows.read("getAllObjectInfos with one result", lambda: admin.getAllObjectInfos("rar*"))
    rows.change("updateObject", lambda call: admin.updateObject(grid.proxy(f"o1:tcp -p {10 + call}")))
    rows.change("setObservers", lambda _: grid.observe().destroy(), LINEAR, calls_max=10)


def measure_dynamic_group(rows: Meter, setting: Setting, size: int) -> None:
    grid = Grid(setting, has_node=False)
    registry = grid.locator.getRegistry()

    def start_joining(number: int) -> Any:
        endpoint = grid.proxy(f"adapter:tcp -p {10_000 + number}")
        return registry.setReplicatedAdapterDirectProxyAsync(f"m{number}", "group", endpoint)

    rows.each("an adapter joins, 50 in flight", size, lambda: pipelined(size, start_joining))
    rows.change("one more adapter joins", lambda call: start_joining(size + call).result(), calls_max=size // 10)
    rows.read("locate the group", lambda: grid.locate("group"), LINEAR)
    rows.read("findAllReplicas", lambda: grid.query.findAllReplicas(grid.proxy("object@group")), LINEAR)
    rows.change("removeAdapter", lambda call: grid.admin.removeAdapter(f"m{call}"), calls_max=size // 10)


def measure_groups(rows: Meter, setting: Setting, size: int) -> None:
    grid = Grid(setting)
    members = server("members", exe=str(setting.programs / "bench-server"), options=[], activationTimeout="120",
                     adapters=[adapter(f"A{number}", replicaGroupId="group") for number in range(size)])
    grid.admin.addApplication(application("app", [group()], n1=[members]))
    setting.daemons.settle()
    rows.each("start a server, for each adapter", size, lambda: grid.admin.startServer("members"))
    for name, (policy, growth) in POLICIES.items():
        grid.admin.updateApplication(IceGrid.ApplicationUpdateDescriptor(name="app", replicaGroups=[group(policy)]))
        setting.daemons.settle()
        rows.read(f"locate, {name}", lambda: grid.locate("group"), growth)
    rows.read("findAllReplicas", lambda: grid.query.findAllReplicas(grid.proxy("object@group")), LINEAR)


def measure_sessions(rows: Meter, setting: Setting, size: int) -> None:
    grid = Grid(setting, has_node=False)
    others = size - 2  # Muster allows a client 1,000 sessions of each kind, and the rows need some of them
    pipelined(others, lambda _: grid.registry.createSessionAsync("user", "password"))
    pipelined(others, lambda _: grid.registry.createAdminSessionAsync("user", "password"))
    setting.daemons.settle()
    rows.read("createSession and destroy", lambda: grid.open_session().destroy())
    rows.read("createAdminSession and destroy", lambda: grid.open_admin_session().destroy())
    rows.idle()
    rows.memory()


FEATURES = [Feature("objects", 1000, "well-known objects of one type", measure_objects, "IceGrid"),
            Feature("dynamic-group", 500, "adapters that register in one group", measure_dynamic_group, "IceGrid"),
            Feature("groups", 100, "active adapters of one server, in one group", measure_groups, "IceGrid"),
            Feature("sessions", 100, "open sessions of each kind", measure_sessions, "IceGrid")]
