"""Consul's interface and DNS at one server agent.

Both products keep some answers until the next change. The rows "a change, then ..." show the cost of the first read.
"""

import http.server
import itertools
import threading
import time
from collections.abc import Callable

from scale.grid.agent import CHANGE_PAUSE_S, PTR, REGISTER, SRV, Instances, address_of, resolve, start_agent, watching
from scale.grid.feature import Feature, Setting
from scale.grid.meter import CONSTANT, LINEAR, Action, Meter

CHECKED_PORT = 9000


def _after(change: Callable[[], None], read: Action) -> Callable[[int], None]:
    def change_and_read(_call: int) -> None:
        change()
        read()
    return change_and_read


def measure_instances(rows: Meter, setting: Setting, size: int) -> None:
    agent = start_agent(setting)
    instances = Instances(setting, agent, per_service=10)
    rows.each("register an instance, 32 in flight", size, lambda: instances.register_all(size))
    rows.memory()
    rows.idle()
    for target, growth in {"catalog/services": LINEAR, "catalog/node/n1": LINEAR, "catalog/service/s1": CONSTANT,
                           "health/service/s1?tag=t11": CONSTANT, "health/checks/s1": CONSTANT,
                           "health/state/any": LINEAR, "agent/services": LINEAR, "agent/service/i2": CONSTANT,
                           "agent/services?filter=Service==s1": CONSTANT,
                           "agent/health/service/name/s1": CONSTANT}.items():
        rows.read(target, lambda: agent.get(f"/v1/{target}"), growth)
    rows.change("renew a TTL", lambda call: agent.put(f"/v1/agent/check/pass/service:i{call % size}"), calls_max=1000)
    rows.change("register an unchanged instance", lambda _: agent.put(REGISTER, instances.definition(5)))
    rows.change("a change", instances.flip)
    for target, growth in {"catalog/services": LINEAR, "catalog/nodes": CONSTANT, "health/state/critical": CONSTANT,
                           "health/service/s0": CONSTANT}.items():
        rows.change(f"a change, then {target}", _after(instances.flip, lambda: agent.get(f"/v1/{target}")), growth)
    other_services = itertools.cycle(range(1, size // 10))
    with watching([f"/v1/health/service/s{next(other_services)}" for _ in range(100)]):
        setting.daemons.settle()
        rows.change("a change, with 100 watchers of other services", instances.flip)
    setting.daemons.settle()
    rows.read("DNS for a service", lambda: resolve("s1.service.consul"))
    rows.read("DNS for an unknown service", lambda: resolve("unknown.service.consul", exists=False))


def measure_large_service(rows: Meter, setting: Setting, size: int) -> None:
    agent = start_agent(setting)
    instances = Instances(setting, agent, per_service=size)
    rows.each("register an instance, 32 in flight", size, lambda: instances.register_all(size))
    for query in "passing", "tag=t7", "filter=Service.Meta.k==v7", "near=_agent":
        rows.read(f"health/service?{query}", lambda: agent.get(f"/v1/health/service/s0?{query}"),
                  CONSTANT if query.startswith("filter") else LINEAR)
    rows.change("a change", instances.flip)
    with watching(["/v1/health/service/s0?passing"] * 10) as receive_all:
        setting.daemons.settle()
        rows.change("a change, with 10 watchers", _after(instances.flip, receive_all), LINEAR)
    setting.daemons.settle()
    # These rows come last, because Consul's DNS cache follows the service from then on.
    rows.read("DNS A", lambda: resolve("s0.service.consul"))
    rows.read("DNS SRV", lambda: resolve("s0.service.consul", SRV))
    rows.change("a change, then DNS A", _after(instances.flip, lambda: resolve("s0.service.consul")))


def measure_external(rows: Meter, setting: Setting, size: int) -> None:
    agent = start_agent(setting)
    statuses = itertools.cycle(("critical", "passing"))

    def definition(number: int, status: str = "passing") -> object:
        return {"Node": f"x{number}", "Address": address_of(number),
                "Service": {"ID": "i", "Service": f"s{number // 10}", "Port": 80},
                "Check": {"CheckID": "c", "Name": "c", "ServiceID": "i", "Status": status}}

    def flip(_call: int = 0) -> None:
        agent.put("/v1/catalog/register", definition(1, next(statuses)))
        time.sleep(CHANGE_PAUSE_S)

    rows.each("catalog/register, 32 in flight", size,
              lambda: agent.put_all("/v1/catalog/register", [definition(number) for number in range(size)]))
    rows.memory()
    rows.read("catalog/nodes", lambda: agent.get("/v1/catalog/nodes"), LINEAR)
    rows.change("a change", flip)
    for target in "catalog/node/x5", "health/node/x5", "health/service/s1", "health/state/critical":
        rows.read(target, lambda: agent.get(f"/v1/{target}"))
        rows.change(f"a change, then {target}", _after(flip, lambda: agent.get(f"/v1/{target}")))
    rows.change("a change, then DNS for a node", _after(flip, lambda: resolve("x5.node.consul")))
    rows.change("a change, then DNS PTR", _after(flip, lambda: resolve("7.0.1.10.in-addr.arpa", PTR)))
    rows.change("catalog/deregister", lambda call: agent.put("/v1/catalog/deregister", {"Node": f"x{call}"}),
                calls_max=size // 10)


def measure_checks(rows: Meter, setting: Setting, size: int) -> None:
    answered = threading.Semaphore(0)

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response_only(200)
            self.end_headers()
            answered.release()

    class Server(http.server.HTTPServer):
        request_queue_size = 4096

    def await_checks() -> None:
        """Waits for as many further requests as there are checks."""
        while answered.acquire(blocking=False):
            pass
        for _ in range(size):
            answered.acquire()

    threading.Thread(target=Server(("127.0.0.1", CHECKED_PORT), Handler).serve_forever, daemon=True).start()
    check = {"HTTP": f"http://127.0.0.1:{CHECKED_PORT}/", "Interval": "2s"}
    Instances(setting, start_agent(setting), per_service=10, check=check).register_all(size)
    await_checks()  # the first result of each check changes its output

    def time_per_check_ms() -> float:
        before = setting.daemons.cpu_seconds()
        await_checks()
        return 1000 * (setting.daemons.cpu_seconds() - before) / size

    rows.row("one HTTP check", "ms", time_per_check_ms)
    rows.memory()


FEATURES = [Feature("instances", 200, "instances at one agent, in services of 10", measure_instances, "Consul"),
            Feature("large-service", 200, "instances of one service", measure_large_service, "Consul"),
            Feature("external", 1000, "instances on nodes without an agent", measure_external, "Consul"),
            Feature("checks", 100, "instances with an HTTP check every 2 s", measure_checks, "Consul")]
