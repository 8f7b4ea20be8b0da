"""Puts the files of tests/released in place. The README.md of each release says what they hold."""

import ctypes
import json
import re
import struct
import subprocess
from collections.abc import Mapping
from pathlib import Path

from support.commands import run
from support.grid import Grid, Replica
from support.nodes import Node

RELEASES = Path(__file__).resolve().parents[2] / "released"


def load_dump(database: str | Path, dump: str) -> None:
    # The mdb_load of LMDB 0.9.31 forgets the flags of the first table, so an empty section for the unnamed one leads.
    lead = re.sub(r"(?m)^(database|integerkey)=.*\n", "", dump.partition("HEADER=END\n")[0]) + "HEADER=END\nDATA=END\n"
    subprocess.run(["mdb_load", database], input=lead + dump, text=True, check=True, capture_output=True)


def _replaced(text: str, replacements: Mapping[str, str]) -> str:
    for old, new in replacements.items():
        text = text.replace(old, new)
    return text


def has_checksums(release: str) -> bool:
    """Whether each value in the databases of this release ends with its checksum."""
    return release not in ("d0d1d53", "0.1.0", "0.2.0", "0.3.0")


def _checksum(key: bytes, value: bytes) -> bytes:
    """The same as `named_checksum` in muster/grid/replication/journal/checksum.cpp."""
    xxh3 = ctypes.CFUNCTYPE(ctypes.c_uint64, ctypes.c_char_p, ctypes.c_size_t)(
        ("XXH3_64bits", ctypes.CDLL("libxxhash.so.0")))
    space_of_names = 257
    words = struct.pack("<QQQ", space_of_names, xxh3(key, len(key)), xxh3(value, len(value)))
    return struct.pack("<Q", xxh3(words, len(words)))


def put_record(database: str | Path, key: bytes, value: bytes, table: str = "", with_checksum: bool = False) -> None:
    """Writes one record, by default to the unnamed table."""
    if with_checksum:
        value += _checksum(key, value)
    header = f"database={table}\n" if table else ""
    load_dump(database, f"VERSION=3\nformat=bytevalue\n{header}type=btree\nHEADER=END\n"
                        f" {key.hex()}\n {value.hex()}\nDATA=END\n")


def make_original(database: str | Path, release: str) -> None:
    """Makes a replica take a loaded database for its own, not for a copy: an upgrade leaves the file in place.

    A master on a copy begins a new term, and a copy is not the disk that an arbiter's record lists. So the record
    `home`, which has the inode and creation time of the original file, gets those of the new file.
    """
    inode, created = run("stat", "--format=%i %.9W", Path(database, "data.mdb")).stdout.split()
    seconds, nanoseconds = int(created[:-10]), int(created[-9:])
    home = struct.pack("<Q", int(inode)) + (struct.pack("<QQ", seconds, nanoseconds) if seconds else b"")
    put_record(database, b"home", home, table="meta", with_checksum=has_checksums(release))


def restore(grid: Grid, release: str, name: str) -> Replica:
    """Adds a replica with its stored database."""
    replica = grid.add(name)
    Path(replica.database).mkdir()
    load_dump(replica.database, (RELEASES / release / f"{name}.dump").read_text("ascii"))
    make_original(replica.database, release)
    return replica


def restore_folder(folder: Path, release: str, name: str, ports: Mapping[int, int] | None = None) -> None:
    """Fills a folder with the files that `NAME.json` lists.

    `ports` replaces the port of each address `127.0.0.1:PORT`. Old and new must have equally many digits, because a
    database stores the length of a text. A release with checksums needs its own ports instead.
    """
    addresses = {f"127.0.0.1:{old}": f"127.0.0.1:{new}" for old, new in (ports or {}).items()}
    assert all(len(old) == len(new) for old, new in addresses.items()), addresses
    assert not (addresses and has_checksums(release)), release
    in_hex = {old.encode().hex(): new.encode().hex() for old, new in addresses.items()}
    folder.mkdir(exist_ok=True)
    for relative_path, entry in json.loads((RELEASES / release / f"{name}.json").read_text("utf-8")).items():
        path = folder / relative_path
        if "lines" in entry:
            path.write_text(_replaced("".join(entry["lines"]), addresses), "utf-8")
        elif "hex" in entry:
            path.write_bytes(bytes.fromhex("".join(entry["hex"])))
        elif "dump" in entry:
            load_dump(path.parent, _replaced((RELEASES / release / entry["dump"]).read_text("ascii"), in_hex))
        else:
            path.mkdir()
        path.chmod(int(entry["mode"], 8))


def restore_directory(node: Node, release: str) -> Node:
    """Fills the node's data directory with the stored one."""
    restore_folder(node.data, release, node.name)
    return node
