"""Asks the two measuring programs which features they have.

With `--list`, a program prints a line for each feature. Its fields are separated by tabs: the name, the usual size,
what that size counts, and the peer if there is one.
"""

import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[2]
# The grid's program shares modules with the benchmark of services and with the integration tests.
GRID_PATH = ":".join(str(SOURCES / directory) for directory in ("bench", "bench/services", "tests/integration"))


@dataclass(frozen=True)
class Feature:
    """A group of rows that share one set-up."""

    part: str
    program: list[str]
    name: str
    size: int
    counted: str
    peer: str = ""

    def command(self, product: str, size: int, row_seconds: float) -> list[str]:
        return [*self.program, self.name, str(size), str(row_seconds), *(["--peer"] if product == self.peer else [])]


def all_features(programs: Path, consul: Path) -> list[Feature]:
    """`programs` is the directory of Muster's programs. Both paths must be absolute."""
    parts = {"library": [str(programs / "bench-scale")],
             "grid": ["env", f"PYTHONPATH={GRID_PATH}", sys.executable, "-B", "-m", "scale.grid", str(programs),
                      str(consul)]}
    features = []
    for part, program in parts.items():
        for line in subprocess.check_output([*program, "--list"], text=True).splitlines():
            name, size, *rest = line.split("\t")
            features.append(Feature(part, program, name, int(size), *rest))
    return features
