"""Many running servers on one node. They only sleep, and their own time does not count."""

from support.descriptors import application  # type: ignore[import]

from scale.grid.feature import Feature, Setting
from scale.grid.ice_grid import Grid, pipelined, server
from scale.grid.meter import Meter


def measure_processes(rows: Meter, setting: Setting, size: int) -> None:
    grid = Grid(setting)
    admin, names = grid.admin, [f"p{number}" for number in range(size)]
    admin.addApplication(application(n1=[server(name, {"Ice.Admin.Enabled": "0"}, adapters=[]) for name in names]))
    setting.daemons.settle()
    rows.each("startServer, 50 in flight", size, lambda: pipelined(size, lambda n: admin.startServerAsync(names[n])))
    rows.idle()
    rows.memory()
    rows.change("stop and start one server", lambda n: (admin.stopServer(names[n]), admin.startServer(names[n])),
                calls_max=size)
    rows.each("stopServer, 50 in flight", size, lambda: pipelined(size, lambda n: admin.stopServerAsync(names[n])))


FEATURES = [Feature("processes", 50, "running servers on one node", measure_processes, "IceGrid")]
