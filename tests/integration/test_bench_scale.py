"""The driver of `./dev bench scale`. A shell script stands in for the library's measuring program."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.privileges import needs_prefix
from support.small_project import SOURCES

PROGRAM = r"""#!/bin/sh
row() { printf 'row\t%s\tms\t1\n' "$1"; }
value() { printf 'value\t%s\n' "$1"; }
case $1 in
  --list) printf '%s\t100\titems\n' hanging crashing failing square ;;
  hanging)
    row early; value 1
    row stuck
    [ "$2" = 100 ] || { flock "${0%/*}/lock" sleep 3600 & sleep 3600; }
    value 1
    row late; value 1 ;;
  crashing) row doomed; kill -KILL $$ ;;
  failing) row refused; printf 'error\tno room\n'; row next; value 2 ;;
  square) row pairs; value $(($2 * $2)); row nothing; value 0 ;;
esac
"""


@needs_prefix("unshare", "--map-current-user", "--net", "--pid", "--mount-proc", "--fork")
class BenchScaleTest(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.directory / "muster").symlink_to(MUSTER)
        (self.directory / "bench-scale").write_text(PROGRAM)
        (self.directory / "bench-scale").chmod(0o755)

    def bench(self, *options, status=0):
        command = ["env", f"PYTHONPATH={SOURCES / 'bench'}", sys.executable, "-B", "-m", "scale", ".", "consul"]
        ended = subprocess.run([*command, *options], cwd=self.directory, capture_output=True, text=True,
                               timeout=5 * WAIT_MAX_S, check=False)
        self.assertEqual(ended.returncode, status, ended.stdout + ended.stderr)
        return " ".join((ended.stdout + ended.stderr).split())

    def stored_rows(self):
        [path] = self.directory.glob("build/bench/scale-*.json")
        return {row["label"]: row for feature in json.loads(path.read_text())["features"] for row in feature["rows"]}

    def test_a_cost_that_grows_with_the_square_has_a_growth_of_100(self):
        table = self.bench("--only", "square", "--rounds", "2")
        self.assertIn("| pairs | ms | 10,000 | 1,000,000 | 100 | 1 |", table)
        self.assertEqual({label: row["growth"] for label, row in self.stored_rows().items()},
                         {"pairs": 100, "nothing": None})

    def test_the_quick_mode_uses_a_tenth_of_the_size(self):
        self.assertIn("| pairs | ms | 100 | 10,000 |", self.bench("--only", "square", "--quick"))

    def test_a_row_that_fails_or_crashes_does_not_end_the_run(self):
        output = self.bench("--only", "crashing", "--only", "failing", "--only", "square", status=1)
        self.assertEqual({label: row["at_10n"] for label, row in self.stored_rows().items()},
                         {"doomed": "failed", "refused": "failed", "next": 2, "pairs": 1_000_000, "nothing": 0})
        self.assertIn("failing, Muster with 1,000, refused: failed: no room", output)

    def test_a_row_that_hangs_times_out_and_leaves_no_process(self):
        self.bench("--only", "hanging", "--only", "square", "--timeout", "5", status=1)
        self.assertEqual({label: (row["at_n"], row["at_10n"]) for label, row in self.stored_rows().items()},
                         {"early": (1, 1), "stuck": (1, "timed out"), "late": (1, "not run"),
                          "pairs": (10_000, 1_000_000), "nothing": (0, 0)})
        lock = self.directory / "lock"
        self.assertTrue(lock.exists())
        wait_until(lambda: subprocess.call(["flock", "--nonblock", lock, "true"]) == 0, "the trial's child has ended")

    def test_a_feature_of_the_grid_has_its_ratio_to_icegrid(self):
        self.assertIn("against IceGrid", self.bench("--only", "sessions", "--quick"))
        row = self.stored_rows()["createSession and destroy"]
        self.assertGreater(row["peer_at_10n"], 0)
        self.assertEqual(row["ratio_at_10n"], row["at_10n"] / row["peer_at_10n"])

    def test_an_unknown_feature_is_refused_with_the_choices(self):
        self.assertIn("there is no feature 'cube'; choose one of: library, hanging,",
                      self.bench("--only", "cube", status=2))
