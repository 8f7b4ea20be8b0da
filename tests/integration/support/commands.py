"""Runs commands and waits until they exit."""

import os
import subprocess

from support.grid import MUSTER, WAIT_MAX_S


def run(*command: str | os.PathLike[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_MAX_S,
                          check=False)


def muster(*arguments: str | os.PathLike[str], status: int = 0) -> str:
    """Runs muster, which must exit with this status. Returns its standard output followed by its standard error."""
    result = run(MUSTER, *arguments)
    assert result.returncode == status, f"exit status {result.returncode}: {result.stdout}{result.stderr}"
    return result.stdout + result.stderr
