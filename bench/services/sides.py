"""The two registries of the comparison, each one durable server on loopback, and the requests that they get."""

import contextlib
import json
import re
import select
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

WATCHERS = 2000
SECONDS = 3
WAIT_S_MAX = 300

Figures = dict[str, float]


def figure(pattern: str, text: str) -> float:
    found = re.search(pattern, text)
    if not found:
        raise RuntimeError(f"no match for {pattern} in: {text}")
    return float(found[1])


def wait_until(condition: Callable[[], bool], description: str) -> None:
    deadline = time.monotonic() + WAIT_S_MAX
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {WAIT_S_MAX} s until {description}")
        time.sleep(0.1)


@dataclass
class Side:
    pid: int
    port: int
    dns_port: int

    def call(self, method: str, target: str, body: object = None) -> tuple[bytes, str]:
        """Returns the body and the index."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/{target}", method=method,
                                         data=json.dumps(body).encode() if body else None)
        with urllib.request.urlopen(request, timeout=120) as response:
            return response.read(), response.headers["X-Consul-Index"]

    def get(self, target: str) -> list[object]:
        return list(json.loads(self.call("GET", target)[0]))

    def wrk(self, connections: int, seconds: int, *arguments: object) -> list[str]:
        return ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout", "60s", "-s",
                str(Path(__file__).with_name("load.lua")), f"http://127.0.0.1:{self.port}", "--", *map(str, arguments)]

    def register(self, count: int, ttl: str = "1h") -> float:
        """Registers the first `count` instances, ten for each service. Returns how many a second."""
        start = time.monotonic()
        subprocess.run(self.wrk(16, 3600, "register", count, ttl), check=True, stdout=subprocess.DEVNULL)
        return count / (time.monotonic() - start)

    def reads(self, parameter: str = "cached") -> float:
        assert len(json.loads(self.call("GET", "health/service/s7?passing")[0])) == 10
        for number in range(200):  # fills the cache
            self.call("GET", f"health/service/s{number}?{parameter}")
        output = subprocess.check_output(self.wrk(32, SECONDS, "read", 200, parameter), text=True)
        assert "Non-2xx" not in output, output
        return figure(r"Requests/sec:\s+(\S+)", output)

    def dns_answers(self, branch: str = "service") -> float:
        output = subprocess.check_output(
            ["dnsperf", "-s", "127.0.0.1", "-p", str(self.dns_port), "-e", "-q", "32", "-l", str(SECONDS)], text=True,
            input="".join(f"s{number % 200}.{branch}.consul SRV\n" for number in range(1_000_000)))
        assert figure(r"NOERROR \d+ \(([\d.]+)%", output) == 100, output
        return figure(r"Queries per second:\s+(\S+)", output)

    def wake_ms(self) -> float:
        """From sending one change until each watcher has the first bytes of its answer."""
        index = self.call("GET", "health/service/s0")[1]
        with contextlib.ExitStack() as stack, select.epoll() as ready:
            for _ in range(WATCHERS):
                watcher = stack.enter_context(socket.create_connection(("127.0.0.1", self.port)))
                watcher.sendall(f"GET /v1/health/service/s0?index={index} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
                ready.register(watcher, select.EPOLLIN | select.EPOLLONESHOT)
            assert not ready.poll(2), "a watcher is answered without a change"
            start, woken = time.monotonic(), 0
            self.call("PUT", "agent/service/maintenance/i0?enable=true")
            while woken < WATCHERS:
                woken += len(ready.poll())
            elapsed = time.monotonic() - start
        self.call("PUT", "agent/service/maintenance/i0?enable=false")
        return 1000 * elapsed

    def peak_mib(self) -> float:
        return figure(r"VmHWM:\s+(\d+)", Path(f"/proc/{self.pid}/status").read_text()) / 1024

    def resident_mib(self) -> float:
        return figure(r"VmRSS:\s+(\d+)", Path(f"/proc/{self.pid}/status").read_text()) / 1024

    def processor_percent(self, seconds: int) -> float:
        """Waits so long, and returns the share of one processor that the process has used meanwhile."""
        start, before = time.monotonic(), self.processor_s()
        time.sleep(seconds)
        return 100 * (self.processor_s() - before) / (time.monotonic() - start)

    def processor_s(self) -> float:
        return sum(map(int, Path(f"/proc/{self.pid}/stat").read_text().split()[13:15])) / 100


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]
    return ports


def consul_words(folder: str, http: int, dns: int, *, server_port: int, gossip_port: int) -> list[str]:
    return ["agent", "-bind=127.0.0.1", f"-data-dir={folder}", f"-http-port={http}", f"-dns-port={dns}",
            f"-server-port={server_port}", f"-serf-lan-port={gossip_port}", "-serf-wan-port=-1", "-log-level=err",
            "-hcl=disable_update_check=true", "-hcl=limits{http_max_conns_per_client=9999}",
            # Consul's documented settings for speed. The reads over HTTP use its cache too.
            "-hcl=dns_config{use_cache=true allow_stale=true}", "-hcl=performance{raft_multiplier=1}"]


@contextlib.contextmanager
def running(command: list[str], http: int, dns: int) -> Iterator[Side]:
    """Yields when the program knows a leader, and kills it afterwards."""
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        side = Side(process.pid, http, dns)

        def knows_leader() -> bool:
            assert process.poll() is None, f"{command[0]} has ended"
            with contextlib.suppress(OSError):
                return bool(json.loads(side.call("GET", "status/leader")[0]))
            return False

        try:
            wait_until(knows_leader, f"{command[0]} knows a leader")
            yield side
        finally:
            process.kill()


@contextlib.contextmanager
def started(program: str) -> Iterator[Side]:
    http, dns, first, second, third = free_ports(5)
    with tempfile.TemporaryDirectory(dir="build") as folder:
        if program.endswith("consul"):
            words = [*consul_words(folder, http, dns, server_port=first, gossip_port=second), "-server", "-bootstrap"]
        else:
            words = ["registry", f"--IceGrid.Registry.LMDB.Path={folder}", "--IceGrid.Registry.Discovery.Enabled=0",
                     f"--Muster.Registry.Http.Endpoint={http}", f"--Muster.Registry.Dns.Endpoint={dns}",
                     "--Muster.Registry.Http.Anonymous=register", "--Muster.Log.Level=error",
                     *(f"--IceGrid.Registry.{name}.Endpoints=tcp -h 127.0.0.1 -p {port}"
                       for name, port in (("Client", first), ("Server", second), ("Internal", third)))]
        with running([program, *words], http, dns) as side:
            yield side
