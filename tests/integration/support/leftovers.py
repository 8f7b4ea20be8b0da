"""Deployed programs outlive a node that is killed. They would slow down all later tests, and outlast the run."""

import contextlib
import os
import signal
from pathlib import Path

from support.processes import inspecting


def _pipes_copied_into(root, pids):
    """The pipes from which output copiers fill files in this folder."""
    pipes = set()
    for pid in pids:
        with contextlib.suppress(OSError), inspecting(pid) as process:  # it has ended, or is another user's
            if (process / "cmdline").read_bytes() != b"output-copier\0":
                continue
            files = [link.readlink() for link in (process / "fd").iterdir()]
            if any(file.is_relative_to(root) for file in files):
                pipes.update(file for file in files if file.match("pipe:*"))
    return pipes


def kill_processes_in(folder):
    """Kills the other processes that run in this temporary folder of a test, or whose output is copied into it."""
    root = Path(folder).resolve()
    pids = {int(name) for name in os.listdir("/proc") if name.isdigit()} - {os.getpid()}
    pipes = _pipes_copied_into(root, pids)
    for pid in pids:
        with contextlib.suppress(OSError), inspecting(pid) as process:
            if (process / "cwd").readlink().is_relative_to(root) or (process / "fd/1").readlink() in pipes:
                os.kill(pid, signal.SIGKILL)
