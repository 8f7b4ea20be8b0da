"""Machines as network namespaces. Each has its own loopback, so its programs can use their default ports."""

import contextlib
import ctypes
import subprocess

from support.grid import Member, Replica, wait_until
from support.namespaces import UNUSED_HARDWARE_ADDRESS, Namespaces
from support.program import Program
from support.services import Agent, ServiceTest

WEB_PORT = 8080
LOCALHOST_CHECK = {"HTTP": f"http://localhost:{WEB_PORT}/", "Interval": "300ms"}
# http.server would look up the machine's name, and no resolver answers here.
_WEB_PROGRAM = f"""
import socketserver, sys
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        while self.rfile.readline().strip():
            pass
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + sys.argv[1].encode())
socketserver.ThreadingTCPServer.allow_reuse_address = True
server = socketserver.ThreadingTCPServer(("", {WEB_PORT}), Handler)
print("ready", flush=True)
server.serve_forever()
"""


def _enter(namespace_file):
    if ctypes.CDLL(None, use_errno=True).setns(namespace_file.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Machine:
    """`Namespaces.add` gives it a `host`, and a `prefix` for commands."""

    endpoint = None

    def __init__(self, name):
        self.name = name

    @contextlib.contextmanager
    def inside(self):
        """The sockets and processes that this thread makes meanwhile belong to the machine."""
        with open("/proc/thread-self/ns/net", "rb") as home, open(f"/run/netns/{self.prefix[-1]}", "rb") as there:
            _enter(there)
            try:
                yield
            finally:
                _enter(home)

    def _change_neighbours(self, other, *words):
        for near, far in ((self, other), (other, self)):
            subprocess.run([*near.prefix, "ip", "neighbour", words[0], far.host, "dev", "eth0", *words[1:]], check=True)

    def part_from(self, other):
        """Silently drops the packets between these two, by sending them to a hardware address that nobody has."""
        self._change_neighbours(other, "replace", "lladdr", UNUSED_HARDWARE_ADDRESS, "nud", "permanent")

    def rejoin(self, other):
        self._change_neighbours(other, "delete")


class LocalClient(Agent):
    """A client on a machine, which calls that machine's loopback."""

    def __init__(self, machine, port):
        super().__init__(port)
        self.machine = machine

    def send(self, *request):
        with self.machine.inside():
            return super().send(*request)


class MachineAgent(Member):
    """`muster agent` as a user starts it, with the default ports."""

    def __init__(self, grid, machine, name, options):
        super().__init__(grid, name, "agent.conf")
        self.machine, self.client = machine, LocalClient(machine, 8500)
        self.options = ["--name", name, "--bind", machine.host, "--data", f"{self.directory}/data", *options]

    def start(self):
        self._launch([*self.machine.prefix, self.program, "agent"], {}, self.options, None)
        wait_until(lambda: self.client.get("health/service/consul"), f"{self.name} knows a replica")
        return self


class MachineReplica(Replica):
    """A plain `muster registry`. Only its HTTP endpoint is on loopback."""

    def __init__(self, grid, machine, name):
        super().__init__(grid, name, {"Muster.Registry.Http.Anonymous": "register"})
        self.machine, self.agent = machine, LocalClient(machine, self.http_port)

    def endpoint(self, port):
        return f"tcp -h {self.machine.host} -p {port}"

    def command(self):
        return [*self.machine.prefix, *super().command()]

    def health(self):
        with self.machine.inside():
            return super().health()

    def accepts_clients(self):
        """An endpoint that listens has a line in the machine's table of sockets."""
        return subprocess.run([*self.machine.prefix, "ss", "-Hltn", f"sport = {self.client_port}"],
                              capture_output=True, check=True).stdout != b""


class MachinesTest(ServiceTest):
    """A subclass needs the decorator `needs_namespaces`."""

    def setUp(self):
        self.network = self.enterContext(Namespaces())
        super().setUp()

    def add_machine(self, name):
        machine = Machine(name)
        self.network.add(machine)
        return machine

    def add_replica(self, name):
        self.grid.replicas.append(MachineReplica(self.grid, self.add_machine(name), name))
        return self.grid.replicas[-1]

    def start_web(self, machine, text):
        """Starts a program that answers with this text at WEB_PORT."""
        program = self.enterContext(Program(*machine.prefix, "/usr/bin/python3", "-c", _WEB_PROGRAM, text))
        program.wait_line("ready")
        return program
