"""The grid's part of ./dev bench scale. That command starts this program in namespaces of its own for each trial."""

import argparse
import os
import resource
import sys
import traceback
from pathlib import Path

from support.environment import remove_foreign_variables  # type: ignore[import]

from scale.grid import (body_features, command_features, consul_features, deployment_features, process_features,
                        query_features)
from scale.grid.daemons import Daemons
from scale.grid.feature import Setting
from scale.grid.meter import Meter, report_error

MODULES = deployment_features, query_features, process_features, consul_features, command_features, body_features
FEATURES = {feature.name: feature for module in MODULES for feature in module.FEATURES}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path)
    parser.add_argument("consul")
    parser.add_argument("feature", nargs="?", choices=FEATURES)
    parser.add_argument("size", nargs="?", type=int)
    parser.add_argument("row_seconds", nargs="?", type=float)
    parser.add_argument("--peer", action="store_true")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        for feature in FEATURES.values():
            print(feature.name, feature.size, feature.counted, feature.peer, sep="\t")
        return
    remove_foreign_variables()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    daemons = Daemons()
    setting = Setting(options.programs, options.consul, options.peer, daemons)
    try:
        FEATURES[options.feature].measure(Meter(daemons, options.row_seconds), setting, options.size)
    except Exception as error:
        traceback.print_exc()
        report_error(error)
    sys.stderr.flush()
    os._exit(0)  # the daemons end with the namespace, and Ice would wait for them


if __name__ == "__main__":
    main()
