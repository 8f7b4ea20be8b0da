"""A server agent of Muster or of Consul, and clients of its HTTP and DNS interfaces."""

import contextlib
import getpass
import http.client
import json
import socket
import struct
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from sides import consul_words

from scale.grid.feature import Setting

HTTP_PORT, DNS_PORT = 8500, 8600
A, PTR, SRV = 1, 12, 33
# The pause after a change, in which it reaches the catalog. Without it, both products would merge the changes.
CHANGE_PAUSE_S = 0.02
IN_FLIGHT = 32
REGISTER = "/v1/agent/service/register"


class Connection:
    """One HTTP connection to the agent. It does not parse the answers, so that the client stays cheap."""

    def __init__(self, token: str = "") -> None:
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}
        self.index = ""  # of the last answer, for a blocking query
        self._token = token
        self._http = http.client.HTTPConnection("127.0.0.1", HTTP_PORT)

    def send(self, method: str, target: str, body: bytes | None = None) -> None:
        try:
            self._http.request(method, target, body, self.headers)
        except OSError:
            self.close()  # so that the next request connects again
            raise

    def receive(self, status: int = 200) -> bytes:
        response = self._http.getresponse()
        text, self.index = response.read(), response.headers["X-Consul-Index"]
        if response.status != status:
            raise http.client.HTTPException(f"the status is {response.status} instead of {status}: {text[:200]!r}")
        return text

    def call(self, method: str, target: str, body: bytes | None = None, status: int = 200) -> bytes:
        self.send(method, target, body)
        return self.receive(status)

    def get(self, target: str) -> bytes:
        return self.call("GET", target)

    def put(self, target: str, body: object = None) -> bytes:
        return self.call("PUT", target, json.dumps(body).encode() if body else None)

    def put_all(self, target: str, bodies: Sequence[object]) -> None:
        """Sends a batch of requests at a time, over further connections with the same rights."""
        with contextlib.ExitStack() as stack:
            pool = [stack.enter_context(contextlib.closing(Connection(self._token))) for _ in range(IN_FLIGHT)]
            for first in range(0, len(bodies), IN_FLIGHT):
                batch = list(zip(pool, bodies[first:first + IN_FLIGHT]))
                for connection, body in batch:
                    connection.send("PUT", target, json.dumps(body).encode())
                for connection, _ in batch:
                    connection.receive()

    def close(self) -> None:
        self._http.close()


def start_agent(setting: Setting) -> Connection:
    """Starts the agent `n1`, and returns a connection with an administrator's rights."""
    if setting.is_peer:
        words = consul_words("data", HTTP_PORT, DNS_PORT, server_port=8300, gossip_port=8301)
        setting.daemons.start("agent", setting.consul, *words, "-node=n1", "-server", "-bootstrap")
    else:
        setting.daemons.start("agent", setting.muster, "agent", "--server", "--name=n1", "--bind=127.0.0.1",
                              "--data=data", "--run-programs", "--nowarn", "--IceGrid.Node.AllowRunningServersAsRoot=1",
                              f"--Muster.Node.DefaultUser={getpass.getuser()}")
    token_file = Path("data/admin-token")

    def is_ready() -> bool:
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(Connection()) as probe:
            return b'"consul"' in probe.get("/v1/catalog/services") and (setting.is_peer or token_file.exists())
        return False

    setting.daemons.wait_until(is_ready)
    setting.daemons.settle()
    return Connection("" if setting.is_peer else token_file.read_text().strip())


def resolve(name: str, record_type: int = A, exists: bool = True) -> None:
    """Asks the agent over UDP, and checks whether the answer has records."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.connect(("127.0.0.1", DNS_PORT))
        resolver.send(struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, record_type, 1))
        answer_count = struct.unpack_from("!6H", resolver.recv(65535))[3]
    if (answer_count > 0) != exists:
        raise LookupError(f"the answer for {name} has {answer_count} records")


@contextlib.contextmanager
def watching(targets: list[str]) -> Iterator[Callable[[], None]]:
    """Keeps a blocking query open for each target. Yields a function that waits until each has been answered."""
    def block(watcher: Connection, target: str) -> None:
        watcher.send("GET", f"{target}{'&' if '?' in target else '?'}index={watcher.index}")

    def receive_all() -> None:
        for watcher, target in watchers:
            watcher.receive()
            block(watcher, target)

    with contextlib.ExitStack() as stack:
        watchers = [(stack.enter_context(contextlib.closing(Connection())), target) for target in targets]
        for watcher, target in watchers:
            watcher.get(target)
            block(watcher, target)
        yield receive_all


def address_of(number: int) -> str:
    return f"10.1.{number // 250}.{number % 250 + 1}"


class Instances:
    """Instances `i0`, `i1` and so on, which register at the agent. Their checks pass."""

    def __init__(self, setting: Setting, agent: Connection, per_service: int, check: dict[str, str] | None = None):
        self._setting, self._agent, self._per_service = setting, agent, per_service
        self._check = {**(check or {"TTL": "1h"}), "Status": "passing"}
        self._has_failure = False

    def definition(self, number: int) -> object:
        return {"ID": f"i{number}", "Name": f"s{number // self._per_service}", "Address": address_of(number),
                "Port": 8080, "Tags": ["v1", f"t{number % 100}"], "Meta": {"k": f"v{number}"}, "Check": self._check}

    def register_all(self, count: int) -> None:
        """Returns when the catalog has all of them."""
        self._agent.put_all(REGISTER, [self.definition(number) for number in range(count)])
        self._setting.daemons.settle()
        self._setting.daemons.wait_until(
            lambda: self._agent.get("/v1/health/state/any").count(b'"service:i') == count, pause_s=0.5)

    def flip(self, _call: int = 0) -> None:
        """Changes the status of `i1`, which belongs to the service `s0`."""
        self._has_failure = not self._has_failure
        self._agent.put(f"/v1/agent/check/{'fail' if self._has_failure else 'pass'}/service:i1")
        time.sleep(CHANGE_PAUSE_S)
