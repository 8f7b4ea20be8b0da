"""Damages the file of a stopped replica or agent."""

from pathlib import Path


def spoil(directory: str | Path, text: str) -> None:
    """Flips one bit of `text` wherever it stands in the directory's `data.mdb`. The file stays the same file."""
    wanted = text.encode()
    with Path(directory, "data.mdb").open("r+b") as file:
        content = file.read()
        assert wanted in content, text
        file.seek(0)
        file.write(content.replace(wanted, wanted[:-1] + bytes([wanted[-1] ^ 1])))
