#!/usr/bin/python3 -B
"""Compares service discovery with Consul's. docs/internals/performance.md has the method."""

import argparse
import json
import resource
import signal
import statistics
import subprocess
import sys
from pathlib import Path

from agents import TARGETS, measure_fleet, measure_pair
from reads import measure_reads
from sides import Figures, Side, figure, started
from storm import add_storm_options, run_storm
from wake import measure_wake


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
                figures["processors for the renewals, %"] = side.processor_percent(50)  # longer than the TTL
                figures |= measure_readers(side)
            finally:
                renewals.send_signal(signal.SIGINT)
            figures["renewals, 1/s"] = figure(r"Requests/sec:\s+(\S+)", renewals.communicate()[0])
        figures["health/service without renewals, 1/s"] = side.reads()
        figures["expired instances"] = len(json.loads(side.call("GET", "health/state/critical")[0]))
        return figures


def medians(rounds: list[list[Figures]], name: str) -> list[float]:
    """Muster's figure, Consul's, and their ratio. Empty if the rounds have no such figure."""
    rows = [(ours[name], theirs[name], ours[name] / theirs[name]) for ours, theirs in rounds if name in ours]
    return [statistics.median(column) for column in zip(*rows)]


def compare_registries(muster: str, consul: str, round_count: int) -> dict[str, object]:
    rounds = [[measure(muster), measure(consul)] for _ in range(round_count)]
    large = measure_large(muster)
    print(f"{'':40}{'Muster':>10}{'Consul':>10}{'ratio':>8}{'Muster with 100,000':>22}")
    for name, value in large.items():
        both = "{:10,.0f}{:10,.0f}{:8.2f}".format(*row) if (row := medians(rounds, name)) else ""
        print(f"{name:40}{both:28}{value:22,.0f}")
    return {"rounds": rounds, "large": large}


def compare_agents(muster: str, consul: str, fleet_program: str, round_count: int) -> dict[str, object]:
    follower = str(Path(muster).with_name("example-follow"))
    rounds = [[measure_pair(muster, follower), measure_pair(consul, follower)] for _ in range(round_count)]
    print(f"\n{'A server and one agent':40}{'Muster':>10}{'Consul':>10}{'ratio':>8}{'target':>10}")
    for name in rounds[0][0]:
        ours, theirs, ratio = medians(rounds, name)
        print(f"{name:40}{ours:10,.1f}{theirs:10,.1f}{ratio:8.2f}{TARGETS[name]:>10}", flush=True)
    fleet = measure_fleet(muster, fleet_program)
    print("\nOne replica with 2,000 agents and 100,000 instances")
    for name, value in fleet.items():
        print(f"{name:40}{value:10,.1f}{TARGETS.get(name, ''):>28}".rstrip())
    return {"agent_rounds": rounds, "fleet": fleet}


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench services", description=__doc__)
    parser.add_argument("programs", nargs=3, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, choices=range(1, 10), default=3)
    parser.add_argument("--only", choices=["registry", "agents", "reads", "wake", "storm"], help="run only this part")
    add_storm_options(parser)
    options = parser.parse_args()
    muster, consul, fleet_program = options.programs
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    results: dict[str, object] = {}
    if options.only in (None, "registry"):
        results |= compare_registries(muster, consul, options.rounds)
    if options.only in (None, "agents"):
        results |= compare_agents(muster, consul, fleet_program, options.rounds)
    if options.only in (None, "reads"):
        results["reads"] = figures = measure_reads(muster, options.rounds)
        print("\nReads at an agent", *(f"{name:40}{value:10,.2f}" for name, value in figures.items()), sep="\n")
    if options.only in (None, "wake"):
        results["wake"] = figures = measure_wake(muster)
        print("\nA DNS query wakes a service", *(f"{name:40}{ms:10,.1f}" for name, ms in figures.items()), sep="\n")
    if results:
        Path("build/bench").mkdir(exist_ok=True)
        Path("build/bench/services.json").write_text(json.dumps(results))
    if options.only in (None, "storm"):
        sys.exit(run_storm(muster, options.seed, options.storm_seconds))


if __name__ == "__main__":
    main()
