"""Measures rows, and prints them as the lines that bench/scale/trial.py reads."""

import time
from collections.abc import Callable

from scale.grid.daemons import Daemons

# The factor by which a row's figure should grow from N to 10 N.
CONSTANT, LINEAR = 1, 10

Action = Callable[[], object]


def report_error(error: Exception) -> None:
    """Reports that the current row has failed, or the set-up if no row has begun."""
    print("error", " ".join(f"{type(error).__name__}: {error}".split())[:400], sep="\t", flush=True)


class Meter:
    """Times are the CPU time of the daemons and commands. This process is the client, and does not count."""

    def __init__(self, daemons: Daemons, row_seconds: float) -> None:
        self._daemons = daemons
        self._row_seconds = row_seconds

    def row(self, label: str, unit: str, measure: Callable[[], float], growth: int = CONSTANT) -> None:
        """Reports the figure that `measure` returns. If it raises an exception, the next row still runs."""
        print("row", label, unit, growth, sep="\t", flush=True)
        try:
            print("value", measure(), sep="\t", flush=True)
        except Exception as error:
            report_error(error)

    def each(self, label: str, count: int, action: Action) -> None:
        """Runs `action` once, and reports its time divided by `count`, including the work after its answers."""
        self.row(label, "ms", lambda: self._time_per_call_ms(lambda _: action(), calls_max=1) / count)

    def read(self, label: str, action: Action, growth: int = CONSTANT) -> None:
        """Reports the time of one call that leaves no work behind. A first call warms the caches, and is left out."""
        def measure() -> float:
            action()
            return self._time_per_call_ms(lambda _: action(), calls_max=1000, settles=False)
        self.row(label, "ms", measure, growth)

    def change(self, label: str, action: Callable[[int], object], growth: int = CONSTANT, calls_max: int = 100) -> None:
        """Reports the time of one of the calls `action(0)`, `action(1)` and so on, with the work after its answer."""
        self.row(label, "ms", lambda: self._time_per_call_ms(action, calls_max), growth)

    def idle(self, label: str = "idle", growth: int = CONSTANT) -> None:
        seconds = 10 * self._row_seconds
        self.row(label, "ms/s",
                 lambda: self._time_per_call_ms(lambda _: time.sleep(seconds), calls_max=1, settles=False) / seconds,
                 growth)

    def memory(self) -> None:
        self.row("anonymous memory", "MiB", lambda: self._daemons.memory_mib("RssAnon"), LINEAR)

    def _time_per_call_ms(self, action: Callable[[int], object], calls_max: int, settles: bool = True) -> float:
        before, calls = self._daemons.cpu_seconds(), 0
        end = time.monotonic() + self._row_seconds * (2 if settles else 1)
        while calls == 0 or (calls < calls_max and time.monotonic() < end):
            action(calls)
            calls += 1
        if settles:
            self._daemons.settle()
        return 1000 * (self._daemons.cpu_seconds() - before) / calls
