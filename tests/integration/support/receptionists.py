"""Cluster nodes for the integration tests: processes of `muster receptionist --json`, driven by console commands.

A test sends commands, kills or suspends processes, disturbs the network, and waits for events instead of fixed times.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import threading
import time

from support.grid import MUSTER, WAIT_MAX_S, free_port, suspend

# With these short times, the cluster detects a failed node quickly, which keeps the tests fast. If a live node on a
# busy machine answers too late, the cluster still reaches the expected state, only later.
QUICK = {
    "cluster.probe-interval": "100ms",
    "cluster.probe-timeout": "100ms",
    "cluster.suspicion-time": "100ms",
    "cluster.heal-interval": "300ms",
    "cluster.join-retry-min": "100ms",
    "cluster.join-retry-max": "500ms",
    "cluster.receptionist.gossip-interval": "200ms",
}
# A test that expects each message to arrive needs this too, because one to a node that seems unreachable is dropped.
UNSUSPECTING = {"cluster.suspicion-time": "10s"}


class Node:
    """One node: its settings, its process while it runs, and the events that the process has printed, in order."""

    def __init__(self, cluster, name, port=None, properties=None):
        self.cluster = cluster
        self.name = name
        self.port = port or free_port()
        self.host = "127.0.0.1"
        self.program = MUSTER
        self.subcommand = ["receptionist"]
        self.prefix = []  # an optional command that runs the program, such as `ip netns exec`
        self.properties = dict(properties or {})
        self.errors_file = os.path.join(cluster.directory, f"{name}-{self.port}.err")
        self.process = None
        self.lines_sent = 0
        self.input_lock = threading.RLock()  # while a thread holds it, no other thread changes `lines_sent`
        self.on_event = None  # an optional callback for each new event
        self._events = []
        self._changed = threading.Condition()
        self._reader = None

    @property
    def endpoint(self):
        return f"{self.cluster.protocol} -h {self.host} -p {self.port}"

    def start(self, *options, seeds=None, wait=True, **overrides):
        """Starts the process. If `wait` is true, returns only once the node has joined the cluster."""
        assert self.process is None, f"{self.name} is already running"
        seeds = [self.cluster.nodes[0]] if seeds is None else seeds
        settings = {**self.cluster.properties, **self.properties, **overrides}
        command = ["--json", "--name", self.name, "--listen", self.endpoint]
        for seed in seeds:
            command += ["--seed", seed if isinstance(seed, str) else seed.endpoint]
        command += [f"--{name}={value}" for name, value in settings.items() if value is not None]
        self.run([*command, *options])
        if wait:
            self.wait_event("joined")
        return self

    def run(self, arguments):
        """Starts the process with these arguments, and a thread that reads its events."""
        with self._changed:
            self._events = []
        self.lines_sent = 0
        with open(self.errors_file, "ab") as errors:
            self.process = subprocess.Popen([*self.prefix, self.program, *self.subcommand, *arguments],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                            cwd=self.cluster.directory)
        self._reader = threading.Thread(target=self._read, args=(self.process.stdout,), daemon=True)
        self._reader.start()

    def _read(self, lines):
        for line in lines:
            event = json.loads(line)
            with self._changed:
                self._events.append(event)
                self._changed.notify_all()
            if self.on_event:
                self.on_event(event)
        with self._changed:
            self._changed.notify_all()

    def errors(self):
        with open(self.errors_file, encoding="utf-8", errors="replace") as file:
            return file.read()

    def tell(self, *lines):
        with self.input_lock:
            self.lines_sent += len(lines)
            self.process.stdin.write("".join(line + "\n" for line in lines).encode())
            self.process.stdin.flush()

    def events(self, kind=None):
        with self._changed:
            return [event for event in self._events if kind is None or event["event"] == kind]

    def mark(self):
        """The number of events so far. Pass it as `since` to wait only for later events."""
        with self._changed:
            return len(self._events)

    def wait_event(self, kind, condition=lambda event: True, since=0, timeout_s=WAIT_MAX_S):
        """Waits for an event of this kind that meets the condition, and returns it. Skips the first `since` events."""
        deadline = time.monotonic() + timeout_s
        next_index = since
        with self._changed:
            while True:
                for event in self._events[next_index:]:
                    if event["event"] == kind and condition(event):
                        return event
                next_index = max(since, len(self._events))
                has_ended = not self._reader.is_alive()
                if has_ended or time.monotonic() > deadline or not self._changed.wait(deadline - time.monotonic()):
                    raise AssertionError(f"{self.name} printed no such {kind} event "
                                         f"{'before its exit' if has_ended else f'within {timeout_s} s'}; last events: "
                                         f"{self._events[-8:]}; standard error: {self.errors()[-2000:]}")

    def ask(self, command, kind, timeout_s=WAIT_MAX_S):
        """Sends a command, and returns the next event of this kind."""
        since = self.mark()
        self.tell(command)
        return self.wait_event(kind, since=since, timeout_s=timeout_s)

    def register(self, key, name):
        return self.ask(f"register {key} {name}", "registered")

    def listing(self, key):
        """Finds the actors under the key. The field "answers" names the command to which an event replies."""
        since = self.mark()
        self.tell(f"find {key}")
        return self.wait_event("listing", lambda event: event["answers"] == "find" and event["key"] == key, since=since)

    def subscribe(self, key):
        """After a restart of the node, the test must subscribe again."""
        self.ask(f"subscribe {key}", "listing")

    def wait_listing(self, key, refs, field="refs", since=0, timeout_s=WAIT_MAX_S):
        """Waits until a subscription delivers a listing with exactly these refs (`node/path`), and returns it."""
        return self.wait_event("listing", lambda event: event["answers"] == "subscribe" and event["key"] == key
                               and ref_names(event[field]) == sorted(refs), since=since, timeout_s=timeout_s)

    def wait_member(self, name, status, since=0):
        return self.wait_event("member", lambda event: event["node"] == name and event["status"] == status, since=since)

    def kill(self):
        """Kills the process with SIGKILL, so the node cannot announce that it leaves."""
        self.process.kill()
        self._reap()

    def suspend(self):
        suspend(self.process)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def wait_end(self, timeout_s=WAIT_MAX_S):
        """Waits until the process exits, and returns its exit code. Its events remain available."""
        try:
            code = self.process.wait(timeout_s)
        except subprocess.TimeoutExpired as timeout:
            raise AssertionError(f"{self.name} does not end; last events: {self.events()[-8:]}") from timeout
        self._reap()
        return code

    def quit(self):
        self.tell("quit")
        return self.wait_end()

    def _reap(self):
        self.process.wait()
        with contextlib.suppress(OSError):
            self.process.stdin.close()
        self._reader.join(WAIT_MAX_S)
        self.process.stdout.close()
        self.process = None


class Cluster:
    """The nodes of one cluster, in a temporary directory."""

    def __init__(self, protocol="tcp", properties=None):
        self.protocol = protocol
        self.properties = {**QUICK, **(properties or {})}
        self.directory = tempfile.mkdtemp(prefix="muster-cluster-")
        self.nodes = []

    def add(self, name, port=None, **properties):
        node = Node(self, name, port, {key.replace("__", "."): value for key, value in properties.items()})
        self.nodes.append(node)
        return node

    def start(self, *names):
        """Adds and starts these nodes, and waits until each node reaches all others."""
        nodes = [self.add(name) for name in names]
        for node in nodes:
            node.start()
        wait_all_reachable(*nodes)
        return nodes

    def close(self):
        for node in self.nodes:
            if node.process is not None:
                node.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


def ref_names(refs):
    return sorted(ref["node"] + ref["path"] for ref in refs)


def members_of(node):
    """The names of the members that this node can reach, including its own."""
    members = node.ask("members", "members")["members"]
    return sorted(member["node"] for member in members if member["status"] == "up")


def wait_all_reachable(*nodes, timeout_s=WAIT_MAX_S):
    """Waits until each of these nodes has exactly these nodes as reachable members."""
    names = sorted(node.name for node in nodes)
    deadline = time.monotonic() + timeout_s
    while any(members_of(node) != names for node in nodes):
        assert time.monotonic() < deadline, f"{names} have not met: {[members_of(node) for node in nodes]}"
        time.sleep(0.02)


def wait_same_listing(key, nodes, refs, all_refs=None, timeout_s=WAIT_MAX_S):
    """Waits until all nodes return the same listing for the key: the same refs and incarnations, in the same order.

    The listing's reachable actors must be `refs`. Its reachable and unreachable actors together must be `all_refs`,
    which defaults to `refs`.
    """
    all_refs = refs if all_refs is None else all_refs
    deadline = time.monotonic() + timeout_s
    while True:
        listings = [node.listing(key) for node in nodes]
        if all(ref_names(listing[field]) == sorted(expected) and listing[field] == listings[0][field]
               for listing in listings for field, expected in (("refs", refs), ("all_refs", all_refs))):
            return
        assert time.monotonic() < deadline, (
            f"expected equal listings of {key} with refs={refs} and all_refs={all_refs}, but got {listings}")
        time.sleep(0.02)
