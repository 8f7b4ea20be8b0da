"""Damages the files of a replica or an agent, or lets their reads fail."""

import ctypes
from pathlib import Path


def spoil(directory: str | Path, text: str) -> None:
    """Flips one bit of `text` wherever it stands in the directory's `data.mdb`. The file stays the same file."""
    wanted = text.encode()
    with Path(directory, "data.mdb").open("r+b") as file:
        content = file.read()
        assert wanted in content, text
        file.seek(0)
        file.write(content.replace(wanted, wanted[:-1] + bytes([wanted[-1] ^ 1])))


def failing_reads(file: str | Path, when: int | str = "1+", call: str = "read",
                  trace: str | Path = "/dev/null") -> list[str]:
    """A prefix for a command, which keeps its process id. These calls on the file fail with EIO, counted from 1."""
    return ["strace", "-Dfo", str(trace), "-P", str(file), f"--trace={call}", f"--inject={call}:error=EIO:when={when}"]


def checksum(content: bytes) -> bytes:
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    xxh3.argtypes, xxh3.restype = (ctypes.c_char_p, ctypes.c_size_t), ctypes.c_uint64
    return int(xxh3(content, len(content))).to_bytes(8, "little")


def change_envelope(file: Path, offset: int, value: bytes) -> None:
    """Overwrites a part of a state file, and gives it the right checksum."""
    content = file.read_bytes()[:-8]
    content = content[:offset] + value + content[offset + len(value):]
    file.write_bytes(content + checksum(content))
