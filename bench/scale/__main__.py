"""Measures each feature at a usual size N and at 10 N, and compares the grid's features with IceGrid or Consul."""

import argparse
import itertools
import sys
import time
from pathlib import Path
from typing import IO

from scale.features import Feature, all_features
from scale.report import Result, Round, print_failures, print_heading, print_result, write_json
from scale.trial import namespace_refusal, run_trial

OUTPUT = Path("build/bench")
ROW_SECONDS, QUICK_ROW_SECONDS = 0.2, 0.02
QUICK_SIZE_MIN = 10


def parse_options() -> tuple[argparse.Namespace, list[Feature]]:
    """Returns the options, and the features that they select."""
    parser = argparse.ArgumentParser(prog="./dev bench scale", description=__doc__)
    parser.add_argument("programs", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("consul", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--only", action="append", metavar="NAME",
                        help="run only this feature, or all of 'library' or of 'grid' (may be repeated)")
    parser.add_argument("--list", action="store_true", help="list the features and exit")
    parser.add_argument("--quick", action="store_true", help="use a tenth of the sizes, to check that everything works")
    parser.add_argument("--no-peers", action="store_true", help="measure only Muster")
    parser.add_argument("--rounds", type=int, choices=range(1, 10), default=1, metavar="N",
                        help="repeat each feature up to 9 times, and show the medians (default: 1)")
    parser.add_argument("--timeout", type=int, default=120, metavar="SECONDS",
                        help="how long one row or its set-up may take (default: 120)")
    parser.add_argument("--json", type=Path, default=OUTPUT / time.strftime("scale-%Y%m%d-%H%M%S.json", time.gmtime()),
                        metavar="FILE", help="where to write all figures (default: build/bench/scale-TIME.json)")
    options = parser.parse_args()
    if options.timeout < 1:
        parser.error("--timeout must be at least 1")
    features = all_features(options.programs.resolve(), options.consul.resolve())
    names = dict.fromkeys(name for feature in features for name in (feature.part, feature.name))
    for name in options.only or []:
        if name not in names:
            parser.error(f"there is no feature '{name}'; choose one of: {', '.join(names)}")
    return options, [feature for feature in features if {feature.part, feature.name} & set(options.only or names)]


def measure(feature: Feature, options: argparse.Namespace, log: IO[str]) -> Result:
    size = max(feature.size // 10, min(feature.size, QUICK_SIZE_MIN)) if options.quick else feature.size
    row_seconds = QUICK_ROW_SECONDS if options.quick else ROW_SECONDS
    products = ["Muster", feature.peer] if feature.peer and not options.no_peers else ["Muster"]
    rounds = []
    for number in range(options.rounds):
        trials: Round = {}
        # Every second round reverses the products, so that drift in the machine's speed affects both equally.
        for factor, product in itertools.product((1, 10), products[::-1] if number % 2 else products):
            print(f"== {time.strftime('%T')} {feature.name}, {product} with {factor * size}", file=log, flush=True)
            command = feature.command(product, factor * size, row_seconds)
            trials[product, factor * size] = run_trial(command, options.timeout, log)
        rounds.append(trials)
    return Result(feature, size, products, rounds)


def main() -> int:
    options, features = parse_options()
    if options.list:
        for feature in features:
            print(f"{feature.part:9}{feature.name:21}{feature.peer:9}N = {feature.size:,} {feature.counted}")
        return 0
    if refusal := namespace_refusal():
        print(f"This benchmark needs network namespaces, as root or in a user namespace ({refusal}).", file=sys.stderr)
        return 2
    for directory in OUTPUT, options.json.parent:
        directory.mkdir(parents=True, exist_ok=True)
    start, results = time.monotonic(), []
    print_heading()
    with (OUTPUT / "scale.log").open("w") as log:
        for feature in features:
            results.append(measure(feature, options, log))
            print_result(results[-1])
            write_json(options.json, results, ["./dev bench scale", *sys.argv[3:]])  # an interrupted run keeps these
    print_failures(results)
    print(f"\nThe run took {time.monotonic() - start:.0f} s. All figures: {options.json}. Log: {log.name}.")
    return int(any(result.failures() for result in results))


if __name__ == "__main__":
    sys.exit(main())
