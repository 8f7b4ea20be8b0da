"""Puts the files of tests/released in place. The README.md of each release says what they hold."""

import json
import struct
import subprocess
from pathlib import Path

from support.commands import run
from support.grid import Grid, Replica
from support.nodes import Node

RELEASES = Path(__file__).resolve().parents[2] / "released"


def _load(database: str, dump: str) -> None:
    subprocess.run(["mdb_load", database], input=dump, text=True, check=True, capture_output=True)


def restore(grid: Grid, release: str, name: str) -> Replica:
    """Adds a replica with its stored database, which is not a copy to it: an upgrade leaves the file in place.

    A master on a copy begins a new term, and a copy is not the disk that an arbiter's record lists. So the record
    `home`, which has the inode and creation time of the original file, gets those of the new file.
    """
    replica = grid.add(name)
    Path(replica.database).mkdir()
    _load(replica.database, (RELEASES / release / f"{name}.dump").read_text("ascii"))
    inode, created = run("stat", "--format=%i %.9W", Path(replica.database, "data.mdb")).stdout.split()
    seconds, nanoseconds = int(created[:-10]), int(created[-9:])
    home = struct.pack("<Q", int(inode)) + (struct.pack("<QQ", seconds, nanoseconds) if seconds else b"")
    _load(replica.database, "VERSION=3\nformat=bytevalue\ndatabase=meta\ntype=btree\nHEADER=END\n"
                            f" {b'home'.hex()}\n {home.hex()}\nDATA=END\n")
    return replica


def restore_directory(node: Node, release: str) -> Node:
    """Fills the node's data directory with the stored one."""
    for name, entry in json.loads((RELEASES / release / f"{node.name}.json").read_text("utf-8")).items():
        path = node.data / name
        if "lines" in entry:
            path.write_text("".join(entry["lines"]), "utf-8")
        else:
            path.mkdir()
        path.chmod(int(entry["mode"], 8))
    return node


def read_messages(path: Path) -> dict[str, bytes]:
    """Reads a file in the format of tests/golden: each `[name]` is followed by its bytes in hexadecimal."""
    text = " ".join(line.partition("#")[0] for line in path.read_text("ascii").splitlines())
    sections = (section.split("]") for section in text.split("[")[1:])
    return {name: bytes.fromhex(digits) for name, digits in sections}
