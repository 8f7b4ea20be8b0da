#!/usr/bin/python3 -B
"""Times takeovers among three replicas under load, with etcd and default timeouts. Fails if a change is lost."""

import argparse
import contextlib
import http.client
import itertools
import json
import math
import random
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from signal import SIGCONT, SIGKILL, SIGSTOP, SIGTERM, Signals
from typing import Any

WAIT_MAX_S = 60
WRITE_INTERVAL_S = 0.03
SERVICES = 100


def free_ports() -> Iterator[int]:
    """Ports below those of outgoing connections, which could take the port of a replica while it restarts."""
    for port in range(random.randrange(10_000, 14_000), 15_000):
        with contextlib.suppress(OSError):
            socket.create_server(("127.0.0.1", port)).close()
            yield port


def wait_until(condition: Callable[[], object], expectation: str) -> None:
    deadline = time.monotonic() + WAIT_MAX_S
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out waiting until {expectation}")
        time.sleep(0.005)


class Server:
    def __init__(self, log: Path, port: int, command: list[str]) -> None:
        self.log, self.port, self.command = log, port, command
        self.start()

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def call(self, method: str, target: str, body: object = None) -> Any:
        """Returns the answer, or None if the call fails."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_MAX_S)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request(method, target, json.dumps(body) if body else None)
            response = connection.getresponse()
            if response.status == 200:
                return json.loads(response.read() or "{}")
        return None

    def phase(self) -> object:
        return (self.call("GET", "/health") or {}).get("phase")


class Grid:
    def __init__(self, program: str, stack: contextlib.ExitStack) -> None:
        self.acknowledged: set[str] = set()
        self._numbers = itertools.count()
        folder, ports = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="muster-bench-"))), free_ports()

        def start(name: str, port: int, *command: str) -> Server:
            return stack.enter_context(contextlib.closing(Server(folder / f"{name}.log", port, list(command))))
        port = next(ports)
        url, peer_url = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{next(ports)}"
        start("etcd", port, "etcd", f"--data-dir={folder}/etcd", f"--listen-client-urls={url}",
              f"--advertise-client-urls={url}", f"--listen-peer-urls={peer_url}",
              f"--initial-advertise-peer-urls={peer_url}", f"--initial-cluster=default={peer_url}")
        endpoints = {name: f"tcp -h 127.0.0.1 -p {next(ports)}" for name in "abc"}
        self.replicas = [
            start(name, port, program, "registry", "--IceGrid.InstanceName=Bench",
                  "--Ice.Default.Locator=Bench/Locator:" + ":".join(endpoints.values()),
                  f"--IceGrid.Registry.ReplicaName={name}", f"--IceGrid.Registry.LMDB.Path={folder / name}",
                  f"--IceGrid.Registry.Client.Endpoints={endpoints[name]}", "--IceGrid.Registry.Discovery.Enabled=0",
                  f"--IceGrid.Registry.Server.Endpoints=tcp -h 127.0.0.1 -p {next(ports)}",
                  f"--IceGrid.Registry.Internal.Endpoints=tcp -h 127.0.0.1 -p {next(ports)}",
                  f"--Muster.Registry.Http.Endpoint=127.0.0.1:{port}", "--Muster.Registry.Http.Anonymous=register",
                  "--Muster.Registry.Arbiter=etcd", f"--Muster.Registry.Arbiter.Endpoints={url}",
                  "--Muster.Registry.MinActiveSlaves=1")
            for name, port in zip(endpoints, ports)]

    def change(self, replica: Server) -> bool:
        number = next(self._numbers)
        instance = {"ID": f"i{number}", "Name": f"s{number % SERVICES}", "Port": 80}
        if replica.call("PUT", "/v1/agent/service/register", instance) is None:
            return False
        self.acknowledged.add(f"i{number}")
        return True

    @contextlib.contextmanager
    def load(self) -> Iterator[None]:
        """Each replica gets changes, so a second master would acknowledge some."""
        has_ended = threading.Event()

        def write(replica: Server) -> None:
            while not has_ended.wait(WRITE_INTERVAL_S):
                self.change(replica)
        with ThreadPoolExecutor(len(self.replicas)) as pool:
            writers = pool.map(write, self.replicas)
            try:
                yield
            finally:
                has_ended.set()
            list(writers)  # raises their exceptions

    def settle(self) -> Server:
        """Waits until all replicas are in sync, and returns the master."""
        def is_settled() -> bool:
            phases = [replica.phase() for replica in self.replicas]
            if phases.count("active") != 2 or "serving" not in phases:
                return False
            self._master = self.replicas[phases.index("serving")]
            return [row["takeover"] for row in self._master.call("GET", "/api/v1/replicas") or []] == ["in_sync"] * 3
        wait_until(is_settled, "all replicas are in sync")
        return self._master

    def takeover_ms(self, signal: Signals) -> float:
        """From the signal to the master until its successor has acknowledged a change."""
        master = self.settle()
        slaves = [replica for replica in self.replicas if replica is not master]
        time.sleep(random.uniform(0, WRITE_INTERVAL_S))  # so that the signal hits any step of a change
        start = time.monotonic()
        master.process.send_signal(signal)
        wait_until(lambda: any(slave.phase() == "serving" and self.change(slave) for slave in slaves),
                   f"a slave takes over after {signal.name}")
        elapsed_s = time.monotonic() - start
        if signal == SIGSTOP:
            master.process.send_signal(SIGCONT)
        else:
            master.process.wait(WAIT_MAX_S)
            master.start()
        return 1000 * elapsed_s

    def check_changes(self) -> None:
        self.settle()
        for replica in self.replicas:
            found = {instance["ServiceID"] for number in range(SERVICES)
                     for instance in replica.call("GET", f"/v1/catalog/service/s{number}")}
            if lost := sorted(self.acknowledged - found):
                raise RuntimeError(f"{replica.log.stem} lacks {len(lost)} acknowledged changes, such as {lost[:10]}")


def measure(grid: Grid, count: int) -> dict[str, list[float]]:
    signals = [SIGSTOP] * math.ceil(count / 100) + [SIGTERM] * math.ceil(count / 20)
    signals += [SIGKILL] * (count - len(signals))
    times_ms: dict[str, list[float]] = {signal.name: [] for signal in reversed(signals)}
    with grid.load():
        for number, signal in enumerate(random.sample(signals, count), 1):
            times_ms[signal.name].append(grid.takeover_ms(signal))
            if number % 100 == 0:
                print(f"{number} of {count} takeovers", file=sys.stderr)
    grid.check_changes()
    return times_ms


def summarize(times_ms: list[float]) -> dict[str, float]:
    return {"takeovers": len(times_ms), **{name: sorted(times_ms)[math.ceil(share * len(times_ms)) - 1]
                                           for name, share in (("p50, ms", 0.5), ("p99, ms", 0.99), ("max, ms", 1))}}


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench takeover", description=__doc__)
    parser.add_argument("program", help=argparse.SUPPRESS)
    parser.add_argument("--takeovers", type=int, default=1000, metavar="N",
                        help="1%% by SIGSTOP, 5%% by SIGTERM, and the others by SIGKILL (default: 1000)")
    options = parser.parse_args()
    if options.takeovers < 3:
        parser.error("--takeovers must be at least 3")
    with contextlib.ExitStack() as stack:
        grid = Grid(options.program, stack)
        try:
            times_ms = measure(grid, options.takeovers)
        except RuntimeError as error:
            logs = "".join(f"--- {one.log.name}\n{one.log.read_text()[-3000:]}" for one in grid.replicas)
            sys.exit(f"{logs}{error}")
    figures = {name: summarize(times) for name, times in times_ms.items()}
    print(f"{'':10}" + "".join(f"{heading:>12}" for heading in figures[SIGKILL.name]))
    for name, row in figures.items():
        print(f"{name:10}" + "".join(f"{value:12,.0f}" for value in row.values()))
    print(f"Each replica has all {len(grid.acknowledged):,} acknowledged changes.")
    Path("build/bench").mkdir(parents=True, exist_ok=True)
    Path("build/bench/takeover.json").write_text(
        json.dumps({"figures": figures, "acknowledged": len(grid.acknowledged), "times_ms": times_ms}))


if __name__ == "__main__":
    main()
