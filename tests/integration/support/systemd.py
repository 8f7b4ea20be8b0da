"""A Debian tree that systemd-nspawn boots, with no network but its own loopback. It needs root."""

import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile

from support.debian import PATH, run
from support.grid import WAIT_MAX_S, wait_until

# What a tree needs to boot, and for `BootedMachine.pids`.
BOOT_PACKAGES = ("systemd", "systemd-sysv", "dbus", "procps")
# nspawn makes control groups with fixed names below its own, so each machine gets one. It also writes to /run.
_ENTER_GROUPS = 'while [ "$1" != -- ]; do echo $$ >"$1/cgroup.procs"; shift; done; shift; mount -t tmpfs none /run'


def _remove_group(group):
    for folder, _, _ in os.walk(group, topdown=False):
        os.rmdir(folder)
    return True


class BootedMachine(contextlib.AbstractContextManager):
    def __init__(self, root):
        with contextlib.ExitStack() as cleanup:
            mounts = run("findmnt", "--noheadings", "--list", "--types", "cgroup,cgroup2", "--output", "TARGET").split()
            groups = [f"{mount}/muster-test-{os.getpid()}" for mount in mounts
                      if os.path.basename(mount) in ("cgroup", "unified", "systemd")]
            for group in groups:
                os.mkdir(group)
                cleanup.callback(wait_until, lambda group=group: _remove_group(group), f"{group} is removed")
            console = cleanup.enter_context(tempfile.TemporaryFile("w+", errors="replace"))
            self._nspawn = cleanup.enter_context(subprocess.Popen(
                ["unshare", "--mount", "sh", "-ec", _ENTER_GROUPS + '; exec "$@"', "sh", *groups, "--",
                 "systemd-nspawn", "--directory", root, "--boot", "--private-network", "--register=no", "--keep-unit",
                 "--console=pipe"], stdin=subprocess.DEVNULL, stdout=console, stderr=console,
                env={**os.environ, "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"}))
            cleanup.callback(self._switch_off)
            try:
                wait_until(lambda: self.run("systemctl is-active multi-user.target"), "the machine has booted")
            except AssertionError as error:
                console.seek(0)
                raise AssertionError(console.read()) from error
            self._cleanup = cleanup.pop_all()

    def __exit__(self, *_):
        self._cleanup.close()

    def _children(self):
        pid = self._nspawn.pid
        return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text("utf-8").split()

    def _switch_off(self):
        for child in self._children():
            os.kill(int(child), signal.SIGKILL)

    def attempt(self, line):
        """Runs a shell line as the machine's root. The result's `stdout` has both streams."""
        [systemd] = self._children()
        return subprocess.run(["nsenter", "--target", systemd, "--all", "env", "-i", f"PATH={PATH}", "HOME=/root",
                               "sh", "-ec", line], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=3 * WAIT_MAX_S, check=False)

    def run(self, line):
        """Returns the output of a shell line, which must succeed."""
        done = self.attempt(line)
        assert done.returncode == 0, f"{line}: {done.stdout}{self.attempt('journalctl -n 30').stdout}"
        return done.stdout.strip()

    def property_of(self, unit, name):
        return self.run(f"systemctl show --value --property {name} {unit}")

    def pids(self, selection):
        """`selection` are arguments of pgrep."""
        return set(map(int, self.attempt(f"pgrep {selection}").stdout.split()))
