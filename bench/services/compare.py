#!/usr/bin/python3 -B
"""Compares service discovery with Consul's. docs/internals/performance.md has the method."""

import argparse
import json
import resource
import signal
import statistics
import subprocess
import time
from pathlib import Path

from sides import Side, figure, started

Figures = dict[str, float]


def measure_readers(side: Side) -> Figures:
    return {"health/service of 10 instances, 1/s": side.reads(), "one change wakes 2,000 watchers, ms": side.wake_ms(),
            "peak memory, MiB": side.peak_mib(), "DNS SRV answers, 1/s": side.dns_answers()}


def measure(program: str) -> Figures:
    with started(program) as side:
        return {"durable registrations, 1/s": side.register(2000), **measure_readers(side)}


def measure_large(program: str) -> Figures:
    with started(program) as side:
        figures = {"durable registrations, 1/s": side.register(100_000, ttl="45s")}
        with subprocess.Popen(side.wrk(256, 3600, "renew", 100_000, 20), stdout=subprocess.PIPE, text=True) as renewals:
            try:
                before = side.processor_s()
                time.sleep(50)  # longer than the TTL
                figures["processors for the renewals, %"] = 100 * (side.processor_s() - before) / 50
                figures |= measure_readers(side)
            finally:
                renewals.send_signal(signal.SIGINT)
            figures["renewals, 1/s"] = figure(r"Requests/sec:\s+(\S+)", renewals.communicate()[0])
        figures["health/service without renewals, 1/s"] = side.reads()
        figures["expired instances"] = len(json.loads(side.call("GET", "health/state/critical")[0]))
        return figures


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench services", description=__doc__)
    parser.add_argument("programs", nargs=2, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, choices=range(1, 10), default=3)
    options = parser.parse_args()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    rounds = [[measure(program) for program in options.programs] for _ in range(options.rounds)]
    large = measure_large(options.programs[0])
    print(f"{'':40}{'Muster':>10}{'Consul':>10}{'ratio':>8}{'Muster with 100,000':>22}")
    for name, value in large.items():
        pairs = [(ours[name], theirs[name], ours[name] / theirs[name]) for ours, theirs in rounds if name in ours]
        medians = "{:10,.0f}{:10,.0f}{:8.2f}".format(*map(statistics.median, zip(*pairs))) if pairs else ""
        print(f"{name:40}{medians:28}{value:22,.0f}")
    Path("build/bench").mkdir(exist_ok=True)
    Path("build/bench/services.json").write_text(json.dumps({"rounds": rounds, "large": large}))


if __name__ == "__main__":
    main()
