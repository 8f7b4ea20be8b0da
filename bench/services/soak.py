#!/usr/bin/python3 -B
"""Runs the grid of docs/guide/production.md under churn. Fails if an agent's memory, files or disk keep growing."""

import argparse
import contextlib
import itertools
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from sides import free_ports, wait_until

# What the grid keeps for hours or days by design, it keeps here for a minute. Its logs are small, too.
SERVER_PROPERTIES = {"Muster.Registry.Agents.RemoveAfter": "30", "Muster.Registry.Agents.ForgetAfter": "60",
                     "Muster.Registry.EventLogSizeMax": "1", "Muster.Registry.Log.MaxBytes": "65536"}
AGENT_PROPERTIES = {"Muster.Agent.Output.RemoveAfter": "60", "Muster.Log.Level": "error"}
SAMPLE_INTERVAL_S = 10
# An agent keeps a name for 30 minutes after its last reader, so only the second half of an hour can be level. A figure
# has levelled off unless its last quarter exceeds its third both by a twentieth and by this much.
SLACK = {"memory, KiB": 512, "open files": 8, "threads": 4, "disk, KiB": 1024, "files on disk": 8}


class Agent:
    """`muster agent` with TLS, on free ports of loopback. The first server bootstraps the grid."""

    def __init__(self, program: str, root: Path, name: str, servers: Sequence["Agent"], is_server: bool) -> None:
        self.program, self.name, self.data = program, name, root / name
        self.http, self.dns, self.port, *others = free_ports(5)
        tls = root / f"{name}-tls"
        subprocess.run([program, "tls", "certificate", name, "--ca", root / "ca", "--out", tls,
                        *(["--server"] if is_server else [])], check=True, capture_output=True)
        properties = {**AGENT_PROPERTIES, "Muster.Agent.Http.Endpoint": f"127.0.0.1:{self.http}",
                      "Muster.Agent.Dns.Endpoint": f"127.0.0.1:{self.dns}"}
        if is_server:
            replicas = "".join(f":ssl -h 127.0.0.1 -p {server.port}" for server in (*servers, self))
            properties |= {**SERVER_PROPERTIES,
                           "Ice.Default.Locator": "IceGrid/Locator" + replicas,
                           **{f"IceGrid.Registry.{adapter}.Endpoints": f"ssl -h 127.0.0.1 -p {port}"
                              for adapter, port in zip(("Client", "Server", "Internal"), (self.port, *others))}}
        join = ["--join", ",".join(f"127.0.0.1:{server.port}" for server in servers)] if servers else []
        self.process = subprocess.Popen(
            [program, "agent", "--name", name, "--data", str(self.data), "--tls", str(tls), *join,
             *(["--server"] if is_server else []), *([] if name.startswith("guest") else ["--run-programs"]),
             *(f"--{key}={value}" for key, value in properties.items())], stdout=subprocess.DEVNULL)
        wait_until(lambda: self.process.poll() is not None or self.knows("consul"), f"{name} has joined")

    def call(self, target: str, body: object = None) -> bytes:
        request = urllib.request.Request(f"http://127.0.0.1:{self.http}/v1/{target}",
                                         method="GET" if body is None else "PUT",
                                         data=None if body is None else json.dumps(body).encode())
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
            return bytes(response.read())

    def knows(self, service: str) -> bool:
        with contextlib.suppress(OSError):
            return bool(json.loads(self.call(f"health/service/{service}?passing")))
        return False

    def ask_dns(self, service: str) -> None:
        labels = b"".join(bytes([len(label)]) + label.encode() for label in (service, "service", "consul", ""))
        with socket.socket(type=socket.SOCK_DGRAM) as connection:
            connection.settimeout(60)
            connection.sendto(b"\0\1\1\0\0\1" + bytes(6) + labels + b"\0\x21\0\1", ("127.0.0.1", self.dns))
            connection.recv(65536)

    def muster(self, *words: str) -> None:
        done = subprocess.run([self.program, *words], env={**os.environ, "MUSTER_ADDR": f"127.0.0.1:{self.http}"},
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"muster {' '.join(words)}: {done.stdout}{done.stderr}"

    def sample(self) -> dict[str, int]:
        assert self.process.poll() is None, f"{self.name} has ended"
        status = dict(line.split(":") for line in Path(f"/proc/{self.process.pid}/status").read_text().splitlines())
        blocks = []
        for folder, folders, files in os.walk(self.data):
            for name in folders + files:
                with contextlib.suppress(FileNotFoundError):
                    blocks.append(os.lstat(os.path.join(folder, name)).st_blocks)
        return {"memory, KiB": int(status["RssAnon"].split()[0]), "threads": int(status["Threads"]),
                "open files": len(os.listdir(f"/proc/{self.process.pid}/fd")), "disk, KiB": sum(blocks) // 2,
                "files on disk": len(blocks)}

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


@contextlib.contextmanager
def started_grid(program: str, root: Path) -> Iterator[list[Agent]]:
    subprocess.run([program, "tls", "authority", root / "ca"], check=True, capture_output=True)
    agents: list[Agent] = []
    with contextlib.ExitStack() as stack:
        for name in "abcde":
            agents.append(Agent(program, root, name, agents[:3], is_server=name in "abc"))
            stack.callback(agents[-1].stop)
        yield agents


def deploy(agents: list[Agent], number: int) -> None:
    """Deploys a program on each machine, updates it, and removes it."""
    for version in "12":
        agents[0].muster("run", f"app{number}", "--copies", "5", "--check", "none", "--dir", "/", "--delay", "0s", "--",
                         "sh", "-c", f"echo {version}; exec sleep 600")
    agents[0].muster("app", "remove", f"app{number}")


def register(agents: list[Agent], number: int) -> None:
    """Registers an instance at one agent, finds it at another, and deregisters it."""
    owner, reader, name = agents[number % 5], agents[(number + 1) % 5], f"service{number}"
    owner.call("agent/service/register", {"Name": name, "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}})
    wait_until(lambda: reader.knows(name), f"{reader.name} knows {name}")
    reader.ask_dns(name)
    reader.ask_dns(f"missing{number}")
    owner.call(f"agent/service/deregister/{name}", {})


def visit(agents: list[Agent], number: int) -> None:
    """A machine joins and registers an instance. Then it leaves, or every other time it dies."""
    guest = Agent(agents[0].program, agents[0].data.parent, f"guest{number}", agents[:3], is_server=False)
    try:
        guest.call("agent/service/register", {"Name": "guests", "ID": guest.name, "Port": 80})
        wait_until(lambda: guest.name.encode() in agents[4].call("health/service/guests"), f"{guest.name} is listed")
        if number % 2:
            guest.process.kill()
    finally:
        guest.stop()


def repeat(step: Callable[[list[Agent], int], None], agents: list[Agent], interval_s: float, end: float) -> int:
    """Returns the number of steps."""
    for number in itertools.count():
        began = time.monotonic()
        if began >= end:
            break
        step(agents, number)
        time.sleep(max(0.0, began + interval_s - time.monotonic()))
    return number


def report(samples: list[dict[str, dict[str, int]]]) -> bool:
    """Prints the medians of the run's quarters. Returns whether all figures have levelled off."""
    is_level, size = True, len(samples) // 4
    for name, figure in itertools.product(samples[0], SLACK):
        quarters = [statistics.median_low(sample[name][figure] for sample in samples[n * size:(n + 1) * size])
                    for n in range(4)]
        grows = quarters[3] - quarters[2] > max(SLACK[figure], quarters[2] // 20)
        print(f"{name}  {figure:14}" + "".join(f"{value:10,}" for value in quarters) + ("  GROWS" if grows else ""))
        is_level &= not grows
    return is_level


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench soak", description=__doc__)
    parser.add_argument("program", help=argparse.SUPPRESS)
    parser.add_argument("--minutes", type=int, default=60, choices=range(1, 10_000), metavar="N")
    options = parser.parse_args()
    samples = []
    with (tempfile.TemporaryDirectory() as root, started_grid(os.path.abspath(options.program), Path(root)) as agents,
          ThreadPoolExecutor() as threads):
        end = time.monotonic() + 60 * options.minutes
        churn = {step.__name__: threads.submit(repeat, step, agents, interval_s, end)
                 for step, interval_s in ((deploy, 10), (register, 0.2), (visit, 5))}
        Path("build/bench").mkdir(parents=True, exist_ok=True)
        with open("build/bench/soak.jsonl", "w", encoding="utf-8", buffering=1) as file:
            while time.monotonic() < end:
                samples.append({agent.name: agent.sample() for agent in agents})
                print(json.dumps(samples[-1]), file=file)
                time.sleep(SAMPLE_INTERVAL_S)
        print("Steps:", ", ".join(f"{future.result():,} {name}" for name, future in churn.items()))
    return 0 if report(samples) else 1


if __name__ == "__main__":
    sys.exit(main())
