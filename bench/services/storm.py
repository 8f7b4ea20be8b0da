#!/usr/bin/python3 -B
"""Runs three servers and three agents through seeded faults. sim/README.md has the method."""

import argparse
import contextlib
import ctypes
import http.client
import itertools
import json
import os
import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from history import IDS, MACHINES, RULES, SERVERS, SETTLE_S, Edit, History, Instance, Request, Violation, Weather

ADDRESSES = {name: f"10.0.0.{number}" for number, name in enumerate(MACHINES, 1)}
KINDS = ("kill", "pause", "isolation", *2 * ("one-way cut", "two-way cut"), *3 * ("reload",))
BURST_S, HOLD_S = 7, SETTLE_S + 3
SECONDS_MAX = 3600  # Each version is a port, and a longer storm could run out of them.
READ_TIMEOUT_S = 10
EDIT_TIMEOUT_S = 60  # It outlasts each pause, so an abandoned edit cannot overtake a later one.
START_TIMEOUT_S = 60
VIOLATIONS_SHOWN = 12
QUESTION = b"\x05storm\x07service\x06consul\x00" + struct.pack("!2H", 33, 1)
# The last record is for EDNS, which makes room for all instances in one datagram.
QUERY = struct.pack("!6H", 1, 0, 1, 0, 0, 1) + QUESTION + struct.pack("!BHHIH", 0, 41, 8192, 0, 0)
# All processes, links and mounts of the storm end with these namespaces. `ip netns` writes to /run.
OWN_NAMESPACES = ("--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child", "sh", "-c",
                  'PATH=$PATH:/usr/sbin:/sbin && mount -t tmpfs none /run && exec "$@"', "sh")
TRY_NAMESPACES = ("sh", "-c", "ip link add type bridge && ip link add type veth && ip netns add a && ip -n a link")


@dataclass(frozen=True)
class Fault:
    start_s: float
    end_s: float
    kind: str
    machine: str
    peer: str = ""

    def cuts(self) -> set[tuple[str, str]]:
        peers = set(MACHINES) - {self.machine} if self.kind == "isolation" else {self.peer} - {""}
        outward = {(self.machine, peer) for peer in peers}
        return outward if self.kind == "one-way cut" else outward | {(peer, self.machine) for peer in peers}


def draw_faults(seed: int, seconds: int) -> list[Fault]:
    """Each round is a burst of faults. Some end within the burst, and the others stay until the routes have settled."""
    draw = random.Random(seed)
    faults: list[Fault] = []
    busy_until = dict.fromkeys(MACHINES, 0.0)
    for round_s in range(0, seconds, BURST_S + HOLD_S):
        starts_s = sorted(round_s + draw.uniform(0, BURST_S - 1) for _ in KINDS)
        for start_s, kind in zip(starts_s, draw.sample(KINDS, len(KINDS))):
            machine, peer = draw.choice(MACHINES), ""
            is_brief = draw.random() < 0.5
            end_s = draw.uniform(start_s, round_s + BURST_S) if is_brief else round_s + BURST_S + HOLD_S
            if kind.endswith("cut"):
                # Plain agents do not talk to each other, so one end is a server.
                peer = draw.choice([server for server in SERVERS if server != machine])
                machine, peer = draw.sample([machine, peer], 2)
            elif kind != "isolation":
                if start_s < busy_until[machine]:
                    continue
                end_s = start_s if kind == "reload" else end_s
                busy_until[machine] = end_s + 2  # A process that has just started has no signal handlers yet.
            faults.append(Fault(start_s, min(end_s, seconds), kind, machine, peer))
    return [fault for fault in faults if fault.start_s < seconds]


def ip(words: str) -> None:
    subprocess.run(["ip", *words.split()], check=True)


def enter(namespace: int) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(namespace, 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


def connect(timeout_s: int) -> http.client.HTTPConnection:
    """The socket opens with the first request, and again after it was closed."""
    return http.client.HTTPConnection("127.0.0.1", 8500, timeout_s)


def srv_ports(message: bytes) -> list[int]:
    flags, _, count = struct.unpack_from("!3H", message, 2)
    is_truncated, code = flags & 0x200, flags & 0xF
    if is_truncated or code not in (0, 3):  # NXDOMAIN is an answer without instances.
        raise OSError(f"the answer has the flags {flags:#06x}")
    ports, offset = [], 12 + len(QUESTION)
    for _ in range(count):
        while 0 < message[offset] < 0xC0:
            offset += 1 + message[offset]
        offset += 2 if message[offset] else 1  # A name ends with a pointer or with an empty label.
        length, port = struct.unpack_from("!8xH4xH", message, offset)
        ports.append(port)
        offset += 10 + length
    return ports


def call(connection: http.client.HTTPConnection, method: str, target: str,
         body: object = None) -> tuple[bytes, http.client.HTTPMessage]:
    """Makes one attempt. Most requests reuse their connection, and some open a new one."""
    try:
        if random.random() < 0.2:
            connection.close()
        connection.request(method, f"/v1/{target}", json.dumps(body) if body else None)
        response = connection.getresponse()
        content = response.read()
        if response.status != 200:
            raise OSError(f"status {response.status} {content.decode().strip()}")
        return content, response.headers
    except (OSError, http.client.HTTPException):
        connection.close()
        raise


class Machine:
    """A network namespace on the bridge, with a certificate and an agent. Its files are in the current folder."""

    def __init__(self, muster: str, name: str) -> None:
        self.name, self.kills = name, 0
        address, role = ADDRESSES[name], ["--server"] if name in SERVERS else []
        for words in (f"netns add {name}", f"link add {name} type veth peer name eth0 netns {name}",
                      f"link set {name} master switch up", f"-n {name} address add {address}/24 dev eth0",
                      f"-n {name} link set eth0 up", f"-n {name} link set lo up"):
            ip(words)
        subprocess.run([muster, "tls", "certificate", name, "--ca", "ca", "--host", address, "--out", f"{name}-tls",
                        *role], check=True, stdout=subprocess.DEVNULL)
        others = ",".join(ADDRESSES[server] for server in SERVERS if server != name)
        self._command = ["ip", "netns", "exec", name, muster, "agent", *role, "--bind", address, "--data", name,
                         "--tls", f"{name}-tls", *([] if name == SERVERS[0] else ["--join", others])]
        self.start()

    def start(self) -> None:
        with open(f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen(self._command, stdout=log, stderr=log)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        self.kills += 1

    @contextlib.contextmanager
    def inside(self) -> Iterator[None]:
        """The sockets that this thread makes meanwhile belong to the machine."""
        with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{self.name}") as there:
            enter(there.fileno())
            try:
                yield
            finally:
                enter(home.fileno())


class Storm:
    """The main thread makes the faults. Each machine has a thread that writes, and two that watch."""

    def __init__(self, muster: str, seed: int) -> None:
        self.seed, self.history = seed, History()
        self.versions = itertools.count(1)
        self.instances: dict[int, Instance] = {}
        self.writers_end, self.watchers_end = threading.Event(), threading.Event()
        ip("link add switch up type bridge")
        subprocess.run([muster, "tls", "authority", "ca"], check=True, stdout=subprocess.DEVNULL)
        self.machines: dict[str, Machine] = {}
        for name in MACHINES:
            self.machines[name] = machine = Machine(muster, name)
            self.wait_for(machine, "consul", 1)
            with machine.inside():
                self.edit(machine, connect(EDIT_TIMEOUT_S), IDS[0])
        for machine in self.machines.values():
            self.wait_for(machine, "consul", len(SERVERS))
            self.wait_for(machine, "storm", len(MACHINES))

    def wait_for(self, machine: Machine, service: str, count: int) -> None:
        """Waits until so many instances pass at the machine's agent."""
        deadline = time.monotonic() + START_TIMEOUT_S
        while time.monotonic() < deadline and machine.process.poll() is None:
            with machine.inside(), contextlib.suppress(OSError, http.client.HTTPException):
                content, _ = call(connect(READ_TIMEOUT_S), "GET", f"health/service/{service}?passing")
                if len(json.loads(content)) >= count:
                    return
            time.sleep(0.1)
        sys.exit(f"{machine.name} does not list {count} of {service}; see {Path.cwd()}/{machine.name}.log.")

    @contextlib.contextmanager
    def recorded(self, machine: Machine, kind: str) -> Iterator[Request]:
        request, kills = Request(machine.name, kind, time.monotonic()), machine.kills
        try:
            yield request
        except (OSError, http.client.HTTPException) as error:
            request.error = repr(error)
        request.answered, request.process = time.monotonic(), kills if kills == machine.kills else None
        self.history.requests.append(request)

    def edit(self, machine: Machine, connection: http.client.HTTPConnection, name: str, *, keep: bool = True) -> None:
        """Registers or deregisters the instance, and repeats that until it is acknowledged."""
        edit = Edit(next(self.versions) if keep else None, time.monotonic())
        self.history.edits[machine.name, name].append(edit)
        if edit.version:
            self.instances[edit.version] = (machine.name, name)
        while True:
            with self.recorded(machine, "edit") as request:
                if edit.version:
                    call(connection, "PUT", "agent/service/register",
                         {"Name": "storm", "ID": name, "Port": edit.version})
                else:
                    call(connection, "PUT", f"agent/service/deregister/{name}")
                edit.acknowledged = time.monotonic()
            edit.was_repeated |= bool(request.error)
            if not request.error or self.writers_end.wait(0.3):
                return

    def write(self, machine: Machine) -> None:
        draw = random.Random(f"{self.seed} {machine.name}")
        connection = connect(EDIT_TIMEOUT_S)
        while not self.writers_end.wait(draw.uniform(0.1, 0.7)):
            name = draw.choice(IDS)
            may_go = name != IDS[0] and self.history.edits[machine.name, name][-1].version is not None
            self.edit(machine, connection, name, keep=not (may_go and draw.random() < 0.4))

    def watch_http(self, machine: Machine) -> None:
        connection, index = connect(READ_TIMEOUT_S), "0"
        while not self.watchers_end.wait(0.2):
            with self.recorded(machine, "HTTP") as request:
                content, headers = call(connection, "GET", f"health/service/storm?index={index}&wait=1s")
                index, request.is_stale = headers["X-Consul-Index"], headers["X-Muster-Stale"] == "true"
                for entry in json.loads(content):
                    owner, service = entry["Node"]["Node"], entry["Service"]
                    request.versions[owner, service["ID"]] = service["Port"]
                    if any(check["Status"] != "passing" for check in entry["Checks"]):
                        request.critical.add(owner)

    def watch_dns(self, machine: Machine) -> None:
        while not self.watchers_end.wait(0.2):
            with self.recorded(machine, "DNS") as request, socket.socket(type=socket.SOCK_DGRAM) as resolver:
                resolver.settimeout(READ_TIMEOUT_S)
                resolver.connect(("127.0.0.1", 8600))
                resolver.send(QUERY)
                # If an instance has two records, the older one stays, and the checks judge that.
                for port in sorted(srv_ports(resolver.recv(8192)), reverse=True):
                    request.versions[self.instances.get(port, ("unknown", "unknown"))] = port

    def change_weather(self, active: list[Fault]) -> None:
        old = self.history.changes[-1][1]
        new = Weather(killed=frozenset(fault.machine for fault in active if fault.kind == "kill"),
                      paused=frozenset(fault.machine for fault in active if fault.kind == "pause"),
                      cuts=frozenset(cut for fault in active for cut in fault.cuts()))
        self.history.changes.append((time.monotonic(), new))
        for name, machine in self.machines.items():
            if name not in old.killed and (status := machine.process.poll()) is not None:
                self.history.violations.append(Violation(time.monotonic(), 6, name, f"it has ended with {status}"))
            if name in new.killed - old.killed:
                machine.kill()
            elif name in old.killed - new.killed:
                machine.start()
            elif name in old.paused ^ new.paused:
                machine.process.send_signal(signal.SIGSTOP if name in new.paused else signal.SIGCONT)
        # A cut sends the packets to a hardware address that no machine has, so they vanish without an error.
        for source, target in new.cuts - old.cuts:
            ip(f"-n {source} neighbour replace {ADDRESSES[target]} dev eth0 lladdr 02:00:00:00:00:01 nud permanent")
        for source, target in old.cuts - new.cuts:
            ip(f"-n {source} neighbour delete {ADDRESSES[target]} dev eth0")

    def run(self, faults: list[Fault], seconds: int) -> float:
        """Returns the time at which the plan of the faults began."""
        def inside(machine: Machine, work: Callable[[Machine], None]) -> None:
            with machine.inside():
                work(machine)

        with ThreadPoolExecutor(3 * len(MACHINES)) as pool:
            writers = [pool.submit(inside, machine, self.write) for machine in self.machines.values()]
            watchers = [pool.submit(inside, machine, watch) for machine in self.machines.values()
                        for watch in (self.watch_http, self.watch_dns)]
            try:
                start = time.monotonic()
                for now_s in sorted({seconds, *(at_s for fault in faults for at_s in (fault.start_s, fault.end_s))}):
                    time.sleep(max(0, start + now_s - time.monotonic()))
                    self.change_weather([fault for fault in faults if fault.start_s <= now_s < fault.end_s])
                    for fault in faults:
                        if fault.kind == "reload" and fault.start_s == now_s:
                            self.machines[fault.machine].process.send_signal(signal.SIGUSR2)
                self.writers_end.set()
                for writer in writers:
                    writer.result()
                calm = time.monotonic() + SETTLE_S
                time.sleep(SETTLE_S + 3)
            finally:
                self.writers_end.set()
                self.watchers_end.set()
            for watcher in watchers:
                watcher.result()
        self.change_weather([])  # This notices an agent that has ended since the last fault.
        for machine in self.machines.values():
            machine.kill()
        self.history.check(calm)
        return start


def report(history: History, faults: list[Fault], start: float) -> None:
    """Prints the counts. After a violation it adds the faults and examples, and writes all to violations.txt."""
    def clock(moment: float) -> str:
        wall = time.time() - time.monotonic() + moment
        return f"{time.strftime('%H:%M:%S', time.gmtime(wall))}.{int(wall % 1 * 1000):03}"

    def line(violation: Violation) -> str:
        return f"  {clock(violation.time)} at {violation.agent}, rule {violation.rule}, {violation.text}"

    violations = sorted(history.violations)
    by_rule = {rule: [each for each in violations if each.rule == rule] for rule in RULES}
    counts = [*sorted(Counter(f"faults: {fault.kind}" for fault in faults).items()), *sorted(history.counts.items()),
              *((f"violations of {rule}: {RULES[rule]}", len(found)) for rule, found in by_rule.items())]
    print(*(f"{name:80}{count:8,}" for name, count in counts), sep="\n")
    if not violations:
        return
    plan = [f"  {clock(start + fault.start_s)} to {clock(start + fault.end_s)} {fault.kind} of {fault.machine}"
            + (f" to {fault.peer}" if fault.peer else "") for fault in faults]
    Path("violations.txt").write_text("\n".join(sorted([*plan, *map(line, violations)])) + "\n")
    print("The faults, in UTC:", *plan, "The first violations, without repeats:", sep="\n")
    for found in by_rule.values():
        shown: list[Violation] = []
        for each in found:
            if not any(each.agent == other.agent and (each.text == other.text or each.time - other.time < 3)
                       for other in shown):
                shown.append(each)
        print("".join(f"{line(each)}\n" for each in shown[:VIOLATIONS_SHOWN]), end="")


def run_inside(muster: str, seed: int, seconds: int) -> int:
    print(f"\nA storm of {seconds} s with the seed {seed}", flush=True)
    folder = tempfile.mkdtemp(prefix="muster-storm-")
    os.chdir(folder)
    storm, faults = Storm(muster, seed), draw_faults(seed, seconds)
    report(storm.history, faults, storm.run(faults, seconds))
    if storm.history.violations:
        print(f"The logs and violations.txt are in {folder}. To repeat the faults, run\n"
              f"  ./dev bench services --only storm --seed {seed} --storm-seconds {seconds}")
        return 1
    shutil.rmtree(folder)
    return 0


def run_storm(muster: str, seed: int, seconds: int) -> int:
    """Runs the storm in namespaces of its own. Returns 0, or another exit status after it has printed the reason."""
    for prefix in (("unshare", *OWN_NAMESPACES), ("unshare", "--map-root-user", *OWN_NAMESPACES)):
        trial = subprocess.run([*prefix, *TRY_NAMESPACES], capture_output=True, text=True)
        if trial.returncode == 0:
            sys.stdout.flush()
            return subprocess.call([*prefix, sys.executable, "-B", __file__, os.path.abspath(muster), "--inside",
                                    f"--seed={seed}", f"--storm-seconds={seconds}"])
    print(f"The storm needs network namespaces, as root or in a user namespace ({' '.join(trial.stderr.split())}).",
          file=sys.stderr)
    return 2


def add_storm_options(parser: argparse.ArgumentParser) -> None:
    def seconds(text: str) -> int:
        if not 1 <= int(text) <= SECONDS_MAX:
            raise argparse.ArgumentTypeError(f"{text} is not between 1 and {SECONDS_MAX}")
        return int(text)

    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000), metavar="N",
                        help="the seed of the storm's faults (default: a random one)")
    parser.add_argument("--storm-seconds", type=seconds, default=120, metavar="S",
                        help="how long the storm's faults go on (default: 120)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("muster", help="the program to test")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    add_storm_options(parser)
    options = parser.parse_args()
    sys.exit((run_inside if options.inside else run_storm)(options.muster, options.seed, options.storm_seconds))


if __name__ == "__main__":
    main()
