"""Real replicas for the integration tests: `muster registry` processes on loopback, each with a database.

A test starts the replicas that it needs, may kill or suspend them, and waits for conditions instead of fixed times.
"""

import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from support.leftovers import kill_processes_in
from support.ports import free_port

MUSTER = os.environ["MUSTER_BINARY"]
INSTANCE = "TestGrid"

# A command without a locator must not reach an agent that runs on the developer's machine.
os.environ.update(MUSTER_ADDR=f"127.0.0.1:{free_port()}", MUSTER_TOKEN="", MUSTER_CACERT="")

# The default timeout of every wait. It is long, because sanitizers and a busy machine slow everything down. Only a
# failing test waits that long.
WAIT_MAX_S = float(os.environ.get("MUSTER_TEST_WAIT_MAX_S", "60"))


def wait_until(condition, expectation, timeout_s=WAIT_MAX_S):
    """Calls `condition` until it returns a true value, and returns that value. An exception counts as "not yet"."""
    deadline = time.monotonic() + timeout_s
    last = None
    while True:
        try:
            value = condition()
            if value:
                return value
            last = value
        except Exception as error:  # pylint: disable=broad-except
            last = error
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out after {timeout_s} s waiting until {expectation}; last result: {last!r}")
        time.sleep(0.02)


CRASH_MARKERS = ("ERROR: AddressSanitizer", "runtime error: ", "invariant broken", "terminate called")


def suspend(process):
    """Sends SIGSTOP, and returns when all threads have stopped. The process must not be stopped already."""
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED)


class Member:
    """A replica or a node of a grid: its directory, its log, and its process while it runs."""

    def __init__(self, grid, name, configuration_file, properties=None):
        self.grid = grid
        self.name = name
        self.directory = os.path.join(grid.directory, name)
        os.makedirs(self.directory, exist_ok=True)
        self.properties = dict(properties or {})
        self.configuration_file = os.path.join(self.directory, configuration_file)
        self.log_file = os.path.join(self.directory, "log")
        self.process = None
        self.program = MUSTER

    def write_configuration(self, settings):
        with open(self.configuration_file, "w", encoding="utf-8") as file:
            for name, value in settings.items():
                file.write(f"{name}={value}\n")
        return self.configuration_file

    def _launch(self, command, settings, options, env):
        assert self.process is None, f"{self.name} is already running"
        path = self.write_configuration(settings)
        with open(self.log_file, "ab") as log:
            self.process = subprocess.Popen(
                [*command, f"--Ice.Config={path}", *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                cwd=self.directory, env={**os.environ, **(env or {})})

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def _assert_running(self):
        if not self.is_running():
            code = None if self.process is None else self.process.returncode
            raise AssertionError(f"{self.name} has ended (exit code {code}):\n{self.log()[-4000:]}")

    def log(self):
        with open(self.log_file, encoding="utf-8", errors="replace") as file:
            return file.read()

    def wait_log(self, text, timeout_s=WAIT_MAX_S):
        wait_until(lambda: text in self.log(), f"the log of {self.name} has {text!r}:\n{self.log()[-3000:]}", timeout_s)

    def anonymous_kb(self) -> int:
        """The resident memory of the process, without mapped files."""
        with open(f"/proc/{self.process.pid}/status", encoding="ascii") as file:
            return int(file.read().partition("RssAnon:")[2].split()[0])

    def signal(self, number):
        self.process.send_signal(number)

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process = None

    def suspend(self):
        suspend(self.process)

    def resume(self):
        self.signal(signal.SIGCONT)

    def stop(self):
        """Ends the process with SIGTERM, and returns its exit code."""
        self.process.terminate()
        return self.wait_end()

    def wait_end(self, timeout_s=WAIT_MAX_S):
        try:
            code = self.process.wait(timeout_s)
        except subprocess.TimeoutExpired as timeout:
            raise AssertionError(f"{self.name} does not end:\n{self.log()[-4000:]}") from timeout
        self.process = None
        return code


class Replica(Member):
    """One replica of the registry, with its database."""

    def __init__(self, grid, name, properties=None):
        super().__init__(grid, name, "registry.conf", properties)
        self.database = os.path.join(self.directory, "db")
        self.client_port = free_port()
        self.server_port = free_port()
        self.internal_port = free_port()
        self.http_port = free_port()
        self.protocol = grid.protocol
        # The ReplicaName for the next start. A test promotes a slave by setting this to "Master"; `name` stays.
        self.replica_name = name

    def endpoint(self, port):
        return f"{self.protocol} -h 127.0.0.1 -p {port}"

    @property
    def client_endpoint(self):
        return self.endpoint(self.client_port)

    def configuration(self, **overrides):
        settings = {
            "IceGrid.InstanceName": self.grid.instance,
            "IceGrid.Registry.Client.Endpoints": self.client_endpoint,
            "IceGrid.Registry.Server.Endpoints": self.endpoint(self.server_port),
            "IceGrid.Registry.Internal.Endpoints": self.endpoint(self.internal_port),
            "IceGrid.Registry.LMDB.Path": self.database,
            "IceGrid.Registry.DynamicRegistration": "1",
            "IceGrid.Registry.AdminPermissionsVerifier": f"{self.grid.instance}/NullPermissionsVerifier",
            "IceGrid.Registry.PermissionsVerifier": f"{self.grid.instance}/NullPermissionsVerifier",
            "IceGrid.Registry.Discovery.Enabled": "0",
            "Muster.Registry.Http.Endpoint": f"127.0.0.1:{self.http_port}",
        }
        if self.replica_name != "Master":
            settings["IceGrid.Registry.ReplicaName"] = self.replica_name
            settings["Ice.Default.Locator"] = self.grid.locator
        settings.update(self.grid.properties)
        settings.update(self.properties)
        settings.update(overrides)
        return {name: value for name, value in settings.items() if value is not None}

    def command(self):
        return [self.program, "registry"]

    def start(self, *options, wait=True, env=None, prefix=(), **overrides):
        """Starts the process. If `wait` is true, returns only once the replica serves."""
        self._launch([*prefix, *self.command()], self.configuration(**overrides), options, env)
        if wait:
            self.wait_serving()
        return self

    def health(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=5)
        try:
            connection.request("GET", "/health")
            return json.loads(connection.getresponse().read())
        finally:
            connection.close()

    def metrics(self):
        """The metrics as a dictionary from `name{labels}` to the value."""
        connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=5)
        try:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        finally:
            connection.close()
        lines = (line.rsplit(" ", 1) for line in text.splitlines() if line and not line.startswith("#"))
        return {name: float(value) for name, value in lines}

    def wait_phase(self, *phases, timeout_s=WAIT_MAX_S):
        """Waits until the field "phase" of the replica's /health report has one of these values."""
        def is_in_phase():
            self._assert_running()
            return self.health()["phase"] in phases
        wait_until(is_in_phase, f"{self.name} is {' or '.join(phases)}:\n{self.log()[-2000:]}", timeout_s)
        return self

    def wait_serving(self, timeout_s=WAIT_MAX_S):
        """Waits until the client endpoint is open, and the replica is a serving master or a caught-up slave."""
        deadline = time.monotonic() + timeout_s
        while True:
            if not self.is_running():
                self._assert_running()
            try:
                health = self.health()
                if (health["phase"] in ("serving", "active") and health["status"] == "serving"
                        and self.accepts_clients()):
                    return self
            except (OSError, ValueError, http.client.HTTPException):
                pass
            if time.monotonic() > deadline:
                raise AssertionError(f"{self.name} does not serve:\n{self.grid.last_logs()}")
            time.sleep(0.02)

    def wait_accepting(self):
        """Waits until the client endpoint is open. A starting replica reports its phase before that."""
        wait_until(self.accepts_clients, f"{self.name} accepts clients")
        return self

    def accepts_clients(self):
        try:
            with socket.create_connection(("127.0.0.1", self.client_port), timeout=1):
                return True
        except OSError:
            return False


class Grid:
    """The replicas of one registry, in a temporary directory."""

    def __init__(self, instance=INSTANCE, protocol="tcp", properties=None):
        self.instance = instance
        self.protocol = protocol
        self.properties = dict(properties or {})
        self.directory = tempfile.mkdtemp(prefix="muster-grid-")
        self.replicas = []

    def add(self, name, **properties):
        """In the names of properties, `__` stands for a dot."""
        replica = Replica(self, name, {key.replace("__", "."): value for key, value in properties.items()})
        self.replicas.append(replica)
        return replica

    @property
    def locator(self):
        """A locator proxy with the client endpoints of all replicas that were added so far."""
        endpoints = ":".join(replica.client_endpoint for replica in self.replicas)
        return f"{self.instance}/Locator:{endpoints}"

    def locator_of(self, *replicas):
        return f"{self.instance}/Locator:" + ":".join(replica.client_endpoint for replica in replicas)

    def members(self):
        return self.replicas

    def last_logs(self):
        return "\n".join(f"--- {member.name} {'runs' if member.is_running() else 'does not run'}:\n"
                         f"{member.log()[-3000:]}" for member in self.members() if os.path.exists(member.log_file))

    def close(self):
        for member in self.members():
            if member.process is not None:
                member.process.kill()
                member.process.wait()
                member.process = None
        kill_processes_in(self.directory)
        logs = {member.name: member.log() for member in self.members() if os.path.exists(member.log_file)}
        shutil.rmtree(self.directory, ignore_errors=True)
        # A test that restarts a replica might not notice its crash, so the logs are checked here.
        for name, log in logs.items():
            for marker in CRASH_MARKERS:
                offset = log.find(marker)
                assert offset < 0, f"{name} has crashed:\n{log[max(0, offset - 2000):offset + 6000]}"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
