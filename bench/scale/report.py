"""Derives growth and ratios from the trials, and writes them as a Markdown table and as JSON."""

import json
import os
import platform
import statistics
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from scale.features import Feature
from scale.trial import Failure, Row, Trial

Column = tuple[str, int]  # a product and a size
Round = dict[Column, Trial]
Cell = float | str | None  # a figure, the reason why there is none, or None if none is due

LABEL_WIDTH = 72
HEADINGS = {"unit": "unit", "at_n": "N", "at_10n": "10 N", "growth": "growth", "expected_growth": "expected",
            "peer_at_n": "peer, N", "peer_at_10n": "peer, 10 N", "ratio_at_n": "ratio, N",
            "ratio_at_10n": "ratio, 10 N"}
CELL_WIDTH = max(map(len, HEADINGS.values()))


@dataclass(frozen=True)
class Result:
    """All trials of one feature. `products` has Muster, and then the peer if it was measured."""

    feature: Feature
    size: int
    products: list[str]
    rounds: list[Round]

    def rows(self) -> list[Row]:
        return list(dict.fromkeys(row for trials in self.rounds for trial in trials.values() for row in trial))

    def failures(self) -> list[str]:
        return [f"{self.feature.name}, {product} with {size:,}, {row.label}: {outcome.kind}: {outcome.cause}"
                for trials in self.rounds for (product, size), trial in trials.items()
                for row, outcome in trial.items() if isinstance(outcome, Failure)]

    def cells(self, row: Row) -> dict[str, Cell]:
        small, large = ("Muster", self.size), ("Muster", 10 * self.size)
        cells: dict[str, Cell] = {**asdict(row), "at_n": self._median(row, small), "at_10n": self._median(row, large),
                                  "growth": self._quotient(row, large, small)}
        for peer in self.products[1:]:
            for suffix, ours in ("at_n", small), ("at_10n", large):
                theirs = peer, ours[1]
                cells[f"peer_{suffix}"] = self._median(row, theirs)
                cells[f"ratio_{suffix}"] = self._quotient(row, ours, theirs)
        return cells

    def _samples(self, row: Row, column: Column) -> list[float] | str:
        """The figure of each round, or the reason why some round has none."""
        outcomes = [trials[column].get(row) for trials in self.rounds]
        samples = [outcome for outcome in outcomes if isinstance(outcome, float)]
        if len(samples) == len(outcomes):
            return samples
        return next((outcome.kind for outcome in outcomes if isinstance(outcome, Failure)),
                    "not run" if row.unit else "")

    def _median(self, row: Row, column: Column) -> Cell:
        samples = self._samples(row, column)
        return samples if isinstance(samples, str) else statistics.median(samples)

    def _quotient(self, row: Row, dividend: Column, divisor: Column) -> float | None:
        above, below = self._samples(row, dividend), self._samples(row, divisor)
        if isinstance(above, str) or isinstance(below, str) or 0 in below:
            return None
        return statistics.median(first / second for first, second in zip(above, below))


def format_cell(cell: Cell) -> str:
    if cell is None or isinstance(cell, str):
        return cell or ""
    return f"{cell:,.0f}" if abs(cell) >= 100 else f"{cell:.3g}"


def _print_line(label: str, cells: list[str]) -> None:
    print(f"| {label:{LABEL_WIDTH}} |", *(f"{cell:>{CELL_WIDTH}} |" for cell in cells), flush=True)


def print_heading() -> None:
    _print_line("CPU time, unless the unit says otherwise", list(HEADINGS.values()))
    _print_line("---", ["---:"] * len(HEADINGS))


def print_result(result: Result) -> None:
    peer = "".join(f", against {product}" for product in result.products[1:])
    _print_line(f"**{result.feature.name}**: {result.size:,} {result.feature.counted}{peer}", [""] * len(HEADINGS))
    for row in result.rows():
        cells = result.cells(row)
        _print_line(row.label, [format_cell(cells.get(key)) for key in HEADINGS])


def print_failures(results: list[Result]) -> None:
    if failures := [failure for result in results for failure in result.failures()]:
        print("\nThese rows have no figure:", *failures, sep="\n- ")


def write_json(path: Path, results: list[Result], command: list[str]) -> None:
    features = [{"name": result.feature.name, "n": result.size, "counted": result.feature.counted,
                 "products": result.products, "rows": [result.cells(row) for row in result.rows()],
                 "failures": result.failures()} for result in results]
    path.write_text(json.dumps({"command": " ".join(command), "at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
                                "machine": {"processors": os.cpu_count(), "kernel": platform.release()},
                                "features": features}, indent=1) + "\n")
