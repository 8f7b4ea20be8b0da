"""Makes the disk of a running member hang or fail; see tests/support/hung_disk.cpp."""

import contextlib
import fcntl
import os
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import TextIO

from support.environment import preloading
from support.grid import Member


def _trigger_of(member: Member) -> Path:
    return Path(member.directory, "bad-disk")


def with_bad_disk(member: Member) -> dict[str, str]:
    """The environment in which to start the member."""
    return {**preloading("libmuster_hung_disk.so"),
            "HUNG_DISK_TRIGGER": str(_trigger_of(member)),
            "HUNG_MOUNT_TRIGGER": f"{_trigger_of(member)}-mount",
            "HUNG_USERS_TRIGGER": f"{_trigger_of(member)}-users",
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


def _lock(path: Path) -> TextIO:
    trigger = path.open("w", encoding="utf-8")
    fcntl.flock(trigger, fcntl.LOCK_EX)
    return trigger


def hang_disk(member: Member) -> TextIO:
    """The disk hangs until the result is closed."""
    return _lock(_trigger_of(member))


def hang_mount(member: Member) -> TextIO:
    """Until the result is closed, the member hangs when it examines a path below a directory named bad-mount."""
    return _lock(Path(f"{_trigger_of(member)}-mount"))


def hang_user_database(member: Member) -> TextIO:
    """Until the result is closed, the member hangs when it looks up a user."""
    return _lock(Path(f"{_trigger_of(member)}-users"))


@contextlib.contextmanager
def hang_exec(program: Path) -> Iterator[None]:
    """Makes each exec of the program hang in the kernel, for at most fs.lease-break-time (45 s by default)."""
    with program.open("rb") as file:
        fcntl.fcntl(file, fcntl.F_SETSIG, signal.SIGURG)  # the notice of a waiting process; it is ignored by default
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        yield


def set_disk_fails(member: Member, fails: bool) -> None:
    _trigger_of(member).write_text("fail" if fails else "", "utf-8")
