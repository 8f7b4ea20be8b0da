#!/usr/bin/python3 -B
"""Times reconnections, promotions and failovers, with and without three dead addresses on every host."""

import argparse
import collections
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

WAIT_MAX_S = 60
LOCATOR = "IceGrid/Locator" + "".join(f":tcp -h 10.64.0.{number} -p 4061" for number in (1, 2, 3))
ETCD = "http://10.64.0.254:2379"
Timings = Iterator[tuple[str, float]]


def ip(*commands: str, namespace: str = "") -> None:
    subprocess.run(["ip", *(["-n", namespace] if namespace else []), "-batch", "-"], input="\n".join(commands),
                   text=True, check=True)


class Host:
    """A network namespace with one daemon. It lists its dead addresses first, which is the worst order."""

    def __init__(self, number: int, muster: str, has_bridges: bool, cleanup: contextlib.ExitStack) -> None:
        self.name = f"host{number}"
        self.muster = ["ip", "netns", "exec", self.name, muster]
        self.directory = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.log = cleanup.enter_context((self.directory / "log").open("w"))
        self.cleanup = cleanup
        ip(f"netns add {self.name}")
        if has_bridges:
            ip("link add docker0 type bridge", "link set docker0 up", "address add 172.17.0.1/16 dev docker0",
               *(f"address add 172.{net}.{number}.1/24 dev docker0" for net in (18, 19, 20)), namespace=self.name)
        ip(f"link add {self.name} type veth peer name eth0 netns {self.name}", f"link set {self.name} master lan up")
        cleanup.callback(ip, f"link delete {self.name}", f"netns delete {self.name}")
        ip(f"address add 10.64.0.{number}/24 dev eth0", "link set eth0 up", "link set lo up",
           "neighbour add 10.64.0.253 dev eth0 lladdr 02:00:00:00:00:01", "route add 172.16.0.0/12 via 10.64.0.253",
           namespace=self.name)

    def start(self, *words: str) -> None:
        command = [*self.muster, *words, f"--Ice.Default.Locator={LOCATOR}"]
        self.process = self.cleanup.enter_context(subprocess.Popen(command, cwd=self.directory, stderr=self.log))
        self.cleanup.callback(self.process.kill)

    def start_replica(self, name: str, *options: str) -> None:
        settings = (f"ReplicaName={name}", "LMDB.Path=db", "Client.Endpoints=tcp -p 4061", "Discovery.Enabled=0",
                    "Server.Endpoints=tcp -p 4062", "Internal.Endpoints=tcp -p 4063",
                    "AdminPermissionsVerifier=IceGrid/NullPermissionsVerifier")
        self.start("registry", *(f"--IceGrid.Registry.{setting}" for setting in settings), *options)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def count(self, event: str) -> int:
        return (self.directory / "log").read_text().count(f"event={event} ")


def time_of(action: Callable[[], object], event: str, *hosts: Host, times: int = 1) -> float:
    """The seconds from the start of the action until these hosts together have logged the event so many more times."""
    wanted, start = sum(host.count(event) for host in hosts) + times, time.monotonic()
    action()
    while sum(host.count(event) for host in hosts) < wanted:
        if time.monotonic() > start + WAIT_MAX_S:
            raise RuntimeError(f"timed out waiting for {event}")
        time.sleep(0.005)
    return time.monotonic() - start


def without_arbiter(a: Host, b: Host, c: Host, node: Host) -> Timings:
    time_of(lambda: a.start_replica("Master"), "serving", a)
    time_of(lambda: b.start_replica("b"), "serving", b)
    yield "a new slave joins", time_of(lambda: c.start_replica("c"), "serving", c)
    yield "a new node reaches all replicas", time_of(
        lambda: node.start("node", "--IceGrid.Node.Name=n", "--IceGrid.Node.Data=."), "session_opened", node, times=3)
    a.kill()
    yield "a node reconnects to a restarted master", time_of(lambda: a.start_replica("Master"), "session_opened", node)
    time.sleep(6)  # a slave that has just started postpones its promotion
    a.kill()
    yield "the slaves reconnect to it", time_of(lambda: a.start_replica("Master"), "master_found", b, c, times=2)
    a.kill()
    promote = [*node.muster, "replicas", "promote", "b", "--locator", LOCATOR]
    yield "promotion right after a kill", time_of(
        lambda: subprocess.run(promote, capture_output=True, check=True), "master_found", c)
    time.sleep(1)  # c stores the new term
    b.kill()
    c.kill()
    yield "promotion by a restart", time_of(lambda: c.start_replica("Master"), "master_serving", c)


def with_arbiter(a: Host, b: Host, c: Host, spare: Host) -> Timings:
    def start(*hosts: Host) -> None:
        for host in hosts:
            host.start_replica(host.name, "--Muster.Registry.Arbiter=etcd",
                               f"--Muster.Registry.Arbiter.Endpoints={ETCD}")

    def master_among(*hosts: Host) -> Host:
        time.sleep(2)  # the master lists its slaves at the arbiter
        return next(host for host in hosts if host.count("master_serving"))
    command = ["etcd", f"--listen-client-urls={ETCD}", f"--advertise-client-urls={ETCD}"]
    etcd = spare.cleanup.enter_context(subprocess.Popen(command, cwd=spare.directory, stderr=spare.log))
    spare.cleanup.callback(etcd.kill)
    time_of(lambda: start(a, b, c), "serving", a, b, c, times=3)
    first = master_among(a, b, c)
    yield "automatic failover after a kill", time_of(first.kill, "master_found", a, b, c)
    time_of(lambda: start(first), "master_found", first)
    second = master_among(*{a, b, c} - {first})
    yield "automatic failover after a partition", time_of(
        lambda: ip(f"link set {second.name} nomaster"), "master_found", a, b, c)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("muster")
    parser.add_argument("--runs", type=int, default=5)
    arguments = parser.parse_args()
    if "MUSTER_BENCH_ISOLATED" not in os.environ:
        os.environ["MUSTER_BENCH_ISOLATED"] = "1"
        os.execvp("unshare",
                  ["unshare", "--map-root-user", "--net", "--mount-proc", "--pid", "--kill-child", *sys.argv])
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
    ip("link set lo up", "link add lan address 02:00:00:00:00:fe type bridge", "address add 10.64.0.254/24 dev lan",
       "link set lan up")
    muster = os.path.abspath(arguments.muster)
    seconds: dict[str, tuple[list[float], list[float]]] = collections.defaultdict(lambda: ([], []))
    for scenario in (without_arbiter, with_arbiter) * arguments.runs:
        for has_bridges in (False, True):
            with contextlib.ExitStack() as cleanup:
                hosts = [Host(number, muster, has_bridges, cleanup) for number in (1, 2, 3, 4)]
                for name, elapsed in scenario(*hosts):
                    seconds[name][has_bridges].append(elapsed)
    print("| seconds: median (longest) | one address | with dead addresses |\n| --- | ---: | ---: |")
    for name, columns in seconds.items():
        print(f"| {name} |", *(f"{statistics.median(column):.2f} ({max(column):.2f}) |" for column in columns))


if __name__ == "__main__":
    main()
