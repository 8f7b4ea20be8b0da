"""Runs a trial: one feature of one product at one size, in a process and in namespaces of its own.

The measuring program reports its rows on standard output, in lines whose fields are separated by tabs:

    row LABEL UNIT GROWTH   A row begins. GROWTH is the factor by which its figure should grow from N to 10 N.
    value NUMBER            The row has this figure.
    error MESSAGE           The row has failed. Between two rows, the set-up has failed.
"""

import os
import select
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import IO


@dataclass(frozen=True)
class Row:
    label: str
    unit: str = ""
    expected_growth: int | None = None


@dataclass(frozen=True)
class Failure:
    kind: str  # what the table shows in place of the figure
    cause: str


Trial = dict[Row, float | Failure]
SET_UP = Row("the set-up")

# The network has only loopback, so fixed ports cannot clash. The working directory, which is $0, is in memory, so the
# disk does not count. The shell remains process 1: when it ends, the kernel kills every process of the trial.
_PREPARE = ('PATH=$PATH:/usr/sbin:/sbin && ip link set lo up && mount -t tmpfs -o size=4g,mode=755 none "$0" && '
            'cd "$0" && setpriv --ambient-caps=-all "$@"; exit $?')


def _isolated(command: Sequence[str], directory: str) -> list[str]:
    as_user = ["--map-current-user", "--keep-caps"] if os.geteuid() != 0 else []
    return ["setpriv", "--pdeathsig=KILL", "unshare", *as_user, "--net", "--pid", "--mount-proc", "--kill-child",
            "sh", "-c", _PREPARE, directory, *command]


def namespace_refusal() -> str | None:
    """Why this machine cannot run trials, or None if it can."""
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as directory:
        attempt = subprocess.run(_isolated(["true"], directory), capture_output=True, text=True)
    return (" ".join(attempt.stderr.split()) or f"exit status {attempt.returncode}") if attempt.returncode else None


def _read_lines(output: IO[bytes], timeout_s: int) -> Iterator[list[str]]:
    """Yields the fields of each line. `output` must be unbuffered."""
    while select.select([output], [], [], timeout_s)[0]:
        if not (line := output.readline()):
            return
        yield line.decode(errors="replace").rstrip("\n").split("\t")
    raise TimeoutError


def run_trial(command: Sequence[str], timeout_s: int, log: IO[str]) -> Trial:
    """If the program crashes or stays silent for `timeout_s`, the current row fails and the later ones are missing."""
    trial: Trial = {}
    current = SET_UP
    with (tempfile.TemporaryDirectory(prefix="muster-bench-") as directory,
          subprocess.Popen(_isolated(command, directory), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log,
                           bufsize=0) as process):
        assert process.stdout is not None
        try:
            for fields in _read_lines(process.stdout, timeout_s):
                match fields:
                    case ["row", label, unit, growth]:
                        current = Row(label, unit, int(growth))
                    case ["value", number]:
                        trial[current], current = float(number), SET_UP
                    case ["error", *words]:
                        trial[current], current = Failure("failed", " ".join(words)), SET_UP
                    case _:
                        print(*fields, file=log, flush=True)
            if process.wait() != 0:
                trial[current] = Failure("failed", f"the program has exited with status {process.returncode}")
        except TimeoutError:
            trial[current] = Failure("timed out", f"it has not finished within {timeout_s} s")
        finally:
            process.kill()
    return trial
