"""The processes of the measured product, and the CPU time and memory that they use."""

import ctypes
import resource
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from sides import figure

_LIBC = ctypes.CDLL(None)
QUIET_WINDOW_S = 0.05
QUIET_SHARE = 0.03  # of one core
SETTLE_MAX_S = 3


def _cpu_seconds(pid: int) -> float:
    """Unlike /proc/PID/stat, the clock of a process is precise enough for microseconds."""
    clock = ctypes.c_int()
    if _LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise ProcessLookupError(f"process {pid} has no clock")
    return time.clock_gettime(clock.value)


class Daemons:
    """They share this program's standard error, and end with its namespace. Their output goes to NAME.out."""

    def __init__(self) -> None:
        self._running: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str, *command: str) -> None:
        with open(f"{name}.out", "wb") as output:
            self._running[name] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output)

    def stop(self, name: str) -> None:
        process = self._running.pop(name)
        process.terminate()
        process.wait()

    def check_running(self) -> None:
        for name, process in self._running.items():
            if process.poll() is not None:
                raise RuntimeError(f"the {name} has exited with status {process.returncode}")

    def wait_until(self, condition: Callable[[], object], pause_s: float = 0.01) -> None:
        """Fails if a daemon exits meanwhile. It has no deadline of its own, because the trial has one."""
        while not condition():
            self.check_running()
            time.sleep(pause_s)

    def cpu_seconds(self) -> float:
        """The time of the running daemons without their children, and of all commands that have ended."""
        self.check_running()
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        return ended.ru_utime + ended.ru_stime + sum(_cpu_seconds(each.pid) for each in self._running.values())

    def memory_mib(self, field: str) -> float:
        """The sum of a field of /proc/PID/status."""
        return sum(figure(rf"{field}:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())
                   for process in self._running.values()) / 1024

    def settle(self) -> None:
        """Waits for the work that continues after an answer."""
        for _ in range(round(SETTLE_MAX_S / QUIET_WINDOW_S)):
            before = self.cpu_seconds()
            time.sleep(QUIET_WINDOW_S)
            if self.cpu_seconds() - before < QUIET_SHARE * QUIET_WINDOW_S:
                return
