#!/usr/bin/python3 -B
"""Times `muster events --since 1h` against two replicas: one with an empty event log, and one with a full log."""

import argparse
import contextlib
import json
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

FILE_COUNT = 8
FILE_BYTES = 31 << 20  # together just below the default of Muster.Registry.EventLogSizeMax
ROUNDS = 21
WAIT_MAX_S = 60


def fill_log(database: Path) -> None:
    """Writes a log whose events cover eight days, and end two days ago. It has no index yet."""
    database.mkdir()
    for number in range(1, FILE_COUNT + 1):
        day = (datetime.now(UTC) - timedelta(days=FILE_COUNT + 2 - number)).date()
        event = {"time": f"{day}T12:00:00.000Z", "event": "add_object", "subject": "shop/cart", "user": "deployer",
                 "address": "192.0.2.1:40000"}
        line = json.dumps(event, separators=(",", ":")) + "\n"
        (database / f"events-{number}.log").write_text(line * (FILE_BYTES // len(line)))


@contextlib.contextmanager
def replica(program: str, database: Path) -> Iterator[list[str]]:
    """Runs a replica, and yields the options with which a command reaches it."""
    with socket.create_server(("127.0.0.1", 0)) as unused:
        address = f"127.0.0.1:{unused.getsockname()[1]}"
    command = [program, "registry", f"--IceGrid.Registry.LMDB.Path={database}",
               *(f"--IceGrid.Registry.{name}.Endpoints=tcp -h 127.0.0.1" for name in ("Client", "Server", "Internal")),
               "--IceGrid.Registry.Discovery.Enabled=0", f"--Muster.Registry.Http.Endpoint={address}",
               f"--Muster.Registry.FirstTokenFile={database}/admin-token"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            deadline = time.monotonic() + WAIT_MAX_S
            while subprocess.run([program, "status", "--agent", address], capture_output=True).returncode != 0:
                if process.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError(f"this replica does not start: {command}")
            yield ["--agent", address]
        finally:
            process.kill()


def time_command_ms(program: str, options: list[str]) -> float:
    start = time.monotonic()
    subprocess.run([program, "events", "--since", "1h", *options], check=True, stdout=subprocess.DEVNULL)
    return (time.monotonic() - start) * 1000


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench events", description=__doc__)
    parser.add_argument("program", help=argparse.SUPPRESS)
    program = parser.parse_args().program
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as folder:
        fill_log(Path(folder, "full"))
        with replica(program, Path(folder, "empty")) as empty, replica(program, Path(folder, "full")) as full:
            first_ms = time_command_ms(program, full)
            rounds = [(time_command_ms(program, empty), time_command_ms(program, full)) for _ in range(ROUNDS)]
    print(f"empty log: {statistics.median(empty_ms for empty_ms, _ in rounds):.1f} ms")
    print(f"full log: {statistics.median(full_ms for _, full_ms in rounds):.1f} ms")
    print(f"ratio: {statistics.median(full_ms / empty_ms for empty_ms, full_ms in rounds):.2f}")
    print(f"full log, first call, which builds the index: {first_ms:.0f} ms")


if __name__ == "__main__":
    main()
