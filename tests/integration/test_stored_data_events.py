"""The index of an event log that release 0.8.0 wrote is still used. tests/released/0.8.0/README.md describes it."""

import json
import os
import tempfile
import unittest
from pathlib import Path

from support.commands import run
from support.grid import MUSTER
from support.stored import RELEASES

ATTRIBUTE = "user.muster.times"
LOG = (RELEASES / "0.8.0/events-1.log").read_text("utf-8")
INDEX = (RELEASES / "0.8.0/events-1.times").read_bytes()
# The offset at which each block ends, and the latest time in it.
BLOCKS = [(int(end), time) for end, time in map(str.split, INDEX.decode().splitlines()[:-1])]


def time_of(line):
    return json.loads(line)["time"]


class Release080Test(unittest.TestCase):
    def setUp(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-events-")), "events-1.log")
        self.file.write_text(LOG, "utf-8")
        try:
            os.setxattr(self.file, ATTRIBUTE, INDEX)
        except OSError:
            self.skipTest("the file system has no extended attributes")

    def check_events_since(self, time, log=LOG):
        """Returns the command's warnings."""
        result = run(MUSTER, "events", str(self.file.parent), "--json", "--since", time)
        self.assertEqual(result.stdout.splitlines(), [line for line in log.splitlines() if time_of(line) >= time])
        return result.stderr

    def damage_each_block(self):
        """Only a command that reads a block can warn of this damage. A rebuilt index would not skip the block."""
        with self.file.open("r+b") as file:
            for end, _ in BLOCKS:
                file.seek(end - 100_000)
                file.write(b"\n\n")

    def test_since_misses_no_event_at_the_boundary_of_a_block(self):
        for end, latest_time in BLOCKS:
            for time in (latest_time, time_of(LOG[end:].partition("\n")[0])):
                self.assertEqual(self.check_events_since(time), "")

    def test_since_skips_the_indexed_blocks_without_rebuilding_the_index(self):
        self.damage_each_block()
        last_time = time_of(LOG.splitlines()[-1])
        self.assertEqual(self.check_events_since(last_time), "")
        os.removexattr(self.file, ATTRIBUTE)
        self.assertIn("damaged line", self.check_events_since(last_time))

    def test_the_index_is_extended_when_the_log_grows(self):
        self.damage_each_block()
        later = LOG.replace('{"time":"2027', '{"time":"2028')
        with self.file.open("a", encoding="utf-8") as file:
            file.write(later)
        self.assertEqual(self.check_events_since("2028-01-01", later), "")
        self.assertIn(b" 2028-", os.getxattr(self.file, ATTRIBUTE))


if __name__ == "__main__":
    unittest.main()
