"""Large applications, and many applications. Their servers do not run. The time is that of the registry and node."""

import itertools
from typing import Any

import Ice  # type: ignore[import]
from support.descriptors import application  # type: ignore[import]

from scale.grid.feature import Feature, Setting
from scale.grid.ice_grid import Grid, server
from scale.grid.meter import LINEAR, Meter


def _measure_reads(rows: Meter, grid: Grid) -> None:
    rows.read("getApplicationInfo", lambda: grid.admin.getApplicationInfo("large"), LINEAR)
    rows.read("getAllServerIds", grid.admin.getAllServerIds, LINEAR)
    rows.read("getServerInfo", lambda: grid.admin.getServerInfo("s7"))
    rows.read("getServerState", lambda: grid.admin.getServerState("s7"))
    rows.read("getAdapterInfo", lambda: grid.admin.getAdapterInfo("s7.Hello"))
    rows.read("findObjectByType", lambda: grid.query.findObjectByType("::Deployed"))


def _measure_allocation(rows: Meter, grid: Grid, size: int) -> None:
    session = grid.open_session()

    def release(allocated: Any) -> None:
        session.releaseObject(allocated.ice_getIdentity())

    rows.read("allocateObjectById and release", lambda: release(session.allocateObjectById(Ice.Identity("s5-seat"))))
    rows.read("allocateObjectByType and release", lambda: release(session.allocateObjectByType("::Seat")))
    rows.each("allocateObjectByType until half are taken", size // 2,
              lambda: [session.allocateObjectByType("::Seat") for _ in range(size // 2)])
    session.destroy()


def measure_servers(rows: Meter, setting: Setting, size: int) -> None:
    grid = Grid(setting)
    admin, values = grid.admin, itertools.count()
    large = application("large", n1=[server(f"s{number}") for number in range(size)])
    small = application("small", n1=[server("small")])

    def sync_one_property(_: int) -> None:
        large.nodes["n1"].servers[7] = server("s7", {"Value": str(next(values))})
        admin.syncApplication(large)

    def toggle_server(call: int) -> None:
        admin.enableServer("s3", call % 2 == 1)

    rows.each("addApplication, for each server", size, lambda: admin.addApplication(large))
    rows.memory()
    rows.idle()
    # Both products store an application as one record.
    rows.change("updateApplication of one property", lambda _: grid.set_property("large", "s7", next(values)), LINEAR)
    rows.change("syncApplication of one property", sync_one_property, LINEAR)
    rows.change("enableServer", toggle_server)
    rows.change("add and remove a small application",
                lambda _: (admin.addApplication(small), admin.removeApplication("small")))
    _measure_reads(rows, grid)
    _measure_allocation(rows, grid, size)
    setting.daemons.settle()
    rows.change("setObservers", lambda _: grid.observe().destroy(), LINEAR, calls_max=10)
    observing = [grid.observe() for _ in range(5)]
    setting.daemons.settle()
    rows.change("enableServer with five observing sessions", toggle_server)
    for session in observing:
        session.destroy()
    setting.daemons.stop("node")
    setting.daemons.settle()
    rows.each("restart the node, for each server", size, grid.start_node)
    rows.each("removeApplication, for each server", size, lambda: admin.removeApplication("large"))


def measure_applications(rows: Meter, setting: Setting, size: int) -> None:
    grid = Grid(setting)

    def add(number: int) -> None:
        grid.admin.addApplication(application(f"a{number}", n1=[server(f"a{number}-{each}") for each in range(10)]))

    for number in range(size):
        add(number)
    setting.daemons.settle()
    rows.change("addApplication", lambda call: add(size + call), calls_max=5)
    rows.change("updateApplication of one property", lambda call: grid.set_property("a1", "a1-1", call))
    rows.read("getApplicationInfo", lambda: grid.admin.getApplicationInfo("a1"))
    rows.read("getAllApplicationNames", grid.admin.getAllApplicationNames, LINEAR)
    rows.change("removeApplication", lambda call: grid.admin.removeApplication(f"a{call}"), calls_max=5)


FEATURES = [Feature("servers", 200, "servers in one application", measure_servers, "IceGrid"),
            Feature("applications", 20, "applications of 10 servers", measure_applications, "IceGrid")]
