"""Stands in for a container engine and a kubelet: an image is a folder, and a pod is a process that has it as its root.

Each pod has a network namespace of its own. All of this needs root.
"""

import contextlib
import ctypes
import glob
import http.client
import itertools
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket

from support.debian import PATH, copy_debian, run
from support.grid import WAIT_MAX_S
from support.program import Program


class Image:
    """The result of a Containerfile's steps."""

    def __init__(self, containerfile, context, root):
        self.root, self._context = root, context
        self.user, self.entrypoint = "0:0", []
        for line in containerfile.read_text().replace("\\\n", "").splitlines():
            if not line.startswith("#"):
                instruction, argument = line.split(" ", 1)
                getattr(self, f"_{instruction.lower()}")(argument)

    def _from(self, base):
        copy_debian({"debian:12-slim": 12}[base], self.root)

    def _copy(self, argument):
        pattern, target = argument.split()
        [source] = glob.glob(str(self._context / pattern))
        shutil.copy(source, f"{self.root}{target}")

    def _run(self, line):
        run("chroot", f"--userspec={self.user}", self.root, "sh", "-c", line)

    def _user(self, user):
        self.user = user

    def _entrypoint(self, words):
        self.entrypoint = json.loads(words)


class PodNetwork:
    """A bridge for pods. Inside the `with` block, the test and all that it starts reach nothing but these pods."""

    # By the version of IP. Like those of many clusters, these addresses are not private.
    PREFIXES = {4: "100.64.0.", 6: "2001:db8::"}
    GATEWAYS = {version: prefix + "1" for version, prefix in PREFIXES.items()}
    _CLONE_NEWNET = 0x40000000

    def __enter__(self):
        self._numbers, libc = itertools.count(2), ctypes.CDLL(None, use_errno=True)
        with contextlib.ExitStack() as cleanup:
            original = cleanup.enter_context(open("/proc/thread-self/ns/net", "rb"))
            assert libc.unshare(self._CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
            cleanup.callback(libc.setns, original.fileno(), self._CLONE_NEWNET)
            run("ip", "link", "set", "lo", "up")
            run("ip", "link", "add", "pods", "up", "address", "02:00:00:00:00:01", "type", "bridge")
            for address in self.GATEWAYS.values():
                run("ip", "address", "add", *self._with_mask(address), "dev", "pods")
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_):
        self._cleanup.close()

    @staticmethod
    def _with_mask(address):
        return [address + "/64", "nodad"] if ":" in address else [address + "/24"]

    def add(self, version):
        """Returns the name of a new namespace, and its only address beside loopback."""
        number = next(self._numbers)
        name, address = f"muster-pod-{os.getpid()}-{number}", f"{self.PREFIXES[version]}{number}"
        run("ip", "netns", "add", name)
        self._cleanup.callback(run, "ip", "netns", "delete", name)
        run("ip", "link", "add", f"pod{number}", "up", "master", "pods", "type", "veth", "peer", "eth0", "netns", name)
        run("ip", "-n", name, "address", "add", *self._with_mask(address), "dev", "eth0")
        for interface in ("lo", "eth0"):
            run("ip", "-n", name, "link", "set", interface, "up")
        return name, address


class Pod(Program):
    """Runs a container of a manifest as process 1, on a read-only root. `mounts` maps its paths to the host's."""

    def __init__(self, image, container, fields, mounts, environment, network_namespace):
        self.address, self._container = fields["status.podIP"], container
        self._environment = {"PATH": PATH, **environment, **{
            variable["name"]: variable.get("value") or fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
            for variable in container["env"]}}
        steps = [["mount", "--bind", "-o", "ro", image.root, image.root],
                 ["mount", "-t", "proc", "proc", image.root / "proc"]]
        for inside, outside in mounts.items():
            if outside.is_dir():
                pathlib.Path(f"{image.root}{inside}").mkdir(parents=True, exist_ok=True)
            steps.append(["mount", "--bind", outside, f"{image.root}{inside}"])
        script = " && ".join(shlex.join(map(str, step)) for step in steps)
        self._enter = ["nsenter", f"--net=/run/netns/{network_namespace}",
                       "unshare", "--mount", "--pid", "--fork", "sh", "-c", script + ' && exec "$@"', "sh",
                       "chroot", f"--userspec={image.user}", str(image.root)]
        words = [re.sub(r"\$\((\w+)\)", lambda name: self._environment[name[1]], word)
                 for word in container.get("command", image.entrypoint) + container["args"]]
        super().__init__(*self._enter, *words, env=self._environment)

    def __exit__(self, *exception):
        self.end(signal.SIGKILL)
        super().__exit__(*exception)

    def end(self, number):
        """Sends the signal, and returns the exit code."""
        if self.process.poll() is None:
            pid = self.process.pid
            for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
                os.kill(int(child), number)
        return self.wait_end()

    def execute(self, *command):
        return run(*self._enter, *command, env=self._environment)

    def run_stop_hook(self):
        """What a kubelet does before it sends SIGTERM."""
        self.execute(*self._container["lifecycle"]["preStop"]["exec"]["command"])

    def request(self, port, method, path, body=None, headers=None):
        """Returns the status and the body of the response."""
        with contextlib.closing(http.client.HTTPConnection(self.address, port, timeout=WAIT_MAX_S)) as connection:
            connection.request(method, path, body and json.dumps(body), headers or {})
            response = connection.getresponse()
            return response.status, response.read().decode()

    def passes_probes(self):
        """Raises if one fails."""
        assert self.process.poll() is None, self.errors
        for probe in (value for name, value in self._container.items() if name.endswith("Probe")):
            if "tcpSocket" in probe:
                socket.create_connection((self.address, probe["tcpSocket"]["port"])).close()
            else:
                status, text = self.request(probe["httpGet"]["port"], "GET", probe["httpGet"]["path"])
                assert status == 200, text
        return True
