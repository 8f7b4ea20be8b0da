"""What a feature of the grid consists of, and what its function gets."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from scale.grid.daemons import Daemons
from scale.grid.meter import Meter


@dataclass(frozen=True)
class Setting:
    """The product of this trial, and its processes."""

    programs: Path  # the directory of Muster's programs
    consul: str
    is_peer: bool
    daemons: Daemons

    @property
    def muster(self) -> str:
        return str(self.programs / "muster")


@dataclass(frozen=True)
class Feature:
    name: str
    size: int  # the usual size, N
    counted: str  # what N counts
    measure: Callable[[Meter, Setting, int], None]
    peer: str = ""
