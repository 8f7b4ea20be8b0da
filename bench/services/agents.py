"""The measurements of agents: a server with one client agent on each side, and one replica with 2,000 agents."""

import contextlib
import http.client
import json
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from sides import Figures, Side, consul_words, free_ports, running, wait_until

DNS = "DNS SRV answers of the agent, 1/s"
READS = "health/service through the agent, 1/s"
SEEN_AT_SERVER = "registration seen at the server, ms"
SEEN_AT_AGENT = "registration seen at the agent, ms"
SEEN_BY_CLIENT = "the same by muster::client, ms"
IDLE_MEMORY = "idle agent's memory, MiB"
FLEET_PROCESSOR = "processor while nothing changes, %"
TARGETS = {READS: ">= 15", DNS: ">= 10", SEEN_AT_SERVER: "<= 0.25", SEEN_AT_AGENT: "<= 0.25",
           SEEN_BY_CLIENT: "-", IDLE_MEMORY: "<= 0.33", FLEET_PROCESSOR: "< 20"}

IDLE_S = 5
REGISTRATIONS = 40
FLEET_AGENTS = 2000
FLEET_INSTANCES_PER_AGENT = 50
FLEET_SERVICES = 1000
FLEET_QUIET_S = 30


@contextlib.contextmanager
def started_agent(program: str, join_port: int | None = None,
                  options: Sequence[str] = ()) -> Iterator[tuple[Side, int]]:
    """Starts a server, or a client agent that joins one. Also yields the port at which a server is joined."""
    http_port, dns, first, second, third = free_ports(5)
    name = "client" if join_port else "server"
    with tempfile.TemporaryDirectory(dir="build") as folder:
        if program.endswith("consul"):
            words = [*consul_words(folder, http_port, dns, server_port=second, gossip_port=first), f"-node={name}",
                     *([f"-join=127.0.0.1:{join_port}"] if join_port else ["-server", "-bootstrap"])]
        else:
            words = ["agent", f"--name={name}", f"--data={folder}", "--Muster.Log.Level=error",
                     f"--Muster.Agent.Http.Endpoint=127.0.0.1:{http_port}",
                     f"--Muster.Agent.Dns.Endpoint=127.0.0.1:{dns}"]
            if join_port:
                words += [f"--join=127.0.0.1:{join_port}"]
            else:
                words += ["--server", f"--Ice.Default.Locator=IceGrid/Locator:tcp -h 127.0.0.1 -p {first}",
                          *(f"--IceGrid.Registry.{adapter}.Endpoints=tcp -h 127.0.0.1 -p {port}"
                            for adapter, port in (("Client", first), ("Server", second), ("Internal", third)))]
        with running([program, *words, *options], http_port, dns) as side:
            yield side, first


def seen_ms(writer: Side, reader: Side) -> float:
    """The median time from sending a registration to `writer` until a blocking query at `reader` has returned it."""
    times = []
    with (contextlib.closing(http.client.HTTPConnection("127.0.0.1", writer.port, timeout=60)) as program,
          contextlib.closing(http.client.HTTPConnection("127.0.0.1", reader.port, timeout=60)) as watcher):
        program.connect()
        target = f"health/service/at{writer.port}"
        for number in range(REGISTRATIONS + 1):
            body = json.dumps({"ID": f"w{number}", "Name": f"at{writer.port}", "Port": 8080}).encode()
            watcher.request("GET", f"/v1/{target}?index={reader.call('GET', target)[1]}")
            time.sleep(0.05)  # until the query blocks
            start = time.monotonic()
            program.request("PUT", "/v1/agent/service/register", body)
            while f'"w{number}"'.encode() not in (answer := watcher.getresponse()).read():
                assert answer.status == 200, answer.status
                watcher.request("GET", f"/v1/{target}?index={answer.headers['X-Consul-Index']}")
            times.append(1000 * (time.monotonic() - start))
            with program.getresponse() as registered:
                assert registered.status == 200, registered.read()
                registered.read()
    return statistics.median(times[1:])  # the first one creates the service


def seen_by_client_ms(writer: Side, reader: Side, follower: str) -> float:
    """Like `seen_ms`, but until the callback of examples/follow.cpp has printed the registration."""
    times = []
    with (contextlib.closing(http.client.HTTPConnection("127.0.0.1", writer.port, timeout=60)) as program,
          subprocess.Popen([follower, "follower", "1", "followed"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                           env={"MUSTER_ADDR": f"127.0.0.1:{reader.port}"}) as watcher):
        assert watcher.stdout is not None
        program.connect()
        for number in range(REGISTRATIONS + 1):
            body = json.dumps({"ID": f"f{number}", "Name": "followed", "Port": 8080}).encode()
            time.sleep(0.05)  # until the query blocks
            start = time.monotonic()
            program.request("PUT", "/v1/agent/service/register", body)
            while f"has {number + 1}:".encode() not in (line := watcher.stdout.readline()):
                assert line, "the follower has ended"
            times.append(1000 * (time.monotonic() - start))
            with program.getresponse() as registered:
                assert registered.status == 200, registered.read()
                registered.read()
    return statistics.median(times[1:])


def measure_pair(program: str, follower: str) -> Figures:
    with started_agent(program) as (server, port), started_agent(program, port) as (agent, _):
        wait_until(lambda: len(agent.get("catalog/nodes")) == 2, "both nodes are listed")
        time.sleep(IDLE_S)
        figures = {IDLE_MEMORY: agent.resident_mib(), SEEN_AT_SERVER: seen_ms(agent, server),
                   SEEN_AT_AGENT: seen_ms(server, agent), SEEN_BY_CLIENT: seen_by_client_ms(server, agent, follower)}
        # The instances belong to the other machine, as most do in a real grid.
        server.register(2000)
        wait_until(lambda: all(len(agent.get(f"health/service/s{number}")) == 10 for number in range(200)),
                   "the agent shows all instances")
        return {READS: agent.reads(), DNS: agent.dns_answers(), **figures}


def measure_fleet(program: str, fleet_program: str) -> Figures:
    with started_agent(program) as (server, port), tempfile.NamedTemporaryFile(dir="build") as output:
        words = [fleet_program, f"tcp -h 127.0.0.1 -p {port}",
                 *map(str, (FLEET_AGENTS, FLEET_INSTANCES_PER_AGENT, FLEET_SERVICES))]
        start, start_processor_s = time.monotonic(), server.processor_s()
        # The fleet ends when this block closes its input.
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=output) as fleet:
            def printed() -> list[str]:
                assert fleet.poll() is None, "the agents have ended"
                return Path(output.name).read_text().splitlines()

            wait_until(lambda: "ready" in printed(), "all agents are ready")
            # An agent's first report has its node and all its instances.
            wait_until(lambda: len(server.get("catalog/nodes")) == FLEET_AGENTS + 1, "all agents are listed")
            figures = {"until all are listed, s": time.monotonic() - start,
                       "processor time until then, s": server.processor_s() - start_processor_s}
            time.sleep(IDLE_S)
            lines = len(printed())
            figures[FLEET_PROCESSOR] = server.processor_percent(FLEET_QUIET_S)
            figures |= {"memory, MiB": server.resident_mib(), "peak memory, MiB": server.peak_mib()}
            assert not printed()[lines:], f"the agents were disturbed: {printed()[lines:][:5]}"
            # These reads come last, because they make the server's own agent follow every service.
            passing = sum(len(server.get(f"health/service/s{number}?passing")) for number in range(FLEET_SERVICES))
            assert passing == FLEET_AGENTS * FLEET_INSTANCES_PER_AGENT, f"only {passing} instances pass"
            return figures
