"""The code that supports the other tests."""

import os
import pathlib
import random
import re
import subprocess
import unittest
from unittest import mock

from support.grid import WAIT_MAX_S, Grid
from support.ports import free_ports
from support.stored import RELEASES


def loopback_ports(file):
    """The ports of the loopback addresses in a file of tests/released, as text or as encoded Ice endpoints."""
    text = re.sub(r'[\s",]', "", file.read_text("utf-8"))
    host = b"127.0.0.1".hex()
    return {*(int(port) for port in re.findall(r"127\.0\.0\.1(?::|-p)(\d+)", text)),
            *(int(bytes.fromhex(port)) for port in re.findall(host + r"3a((?:3\d){4,5})", text)),
            *(int.from_bytes(bytes.fromhex(port), "little") for port in re.findall(host + "([0-9a-f]{4})0000", text))}


class GridTest(unittest.TestCase):
    def test_a_crash_early_in_a_long_log_is_not_missed(self):
        with self.assertRaisesRegex(AssertionError, "Master has crashed:\ninvariant broken"), Grid() as grid:
            log = pathlib.Path(grid.add("Master").log_file)
            log.write_text("invariant broken\n" + "a line after the restart\n" * 1000, encoding="utf-8")


class PortsTest(unittest.TestCase):
    def test_a_stored_master_took_the_empty_replica_of_another_test_for_its_slave(self):
        stored = {port for file in RELEASES.glob("*/*") for port in loopback_ports(file)}
        self.assertIn(14067, stored, "the slave's internal port in 0.2.0/Master.dump")
        # The random choice first proposes each pair of ports that includes a stored one.
        unlucky = iter(stored | {port - 1 for port in stored})

        def choose(start, end):
            return next((port for port in unlucky if start <= port < end), random.choice(range(start, end)))

        with mock.patch("random.randrange", side_effect=choose) as choice:
            first = free_ports(2)
        self.assertEqual(stored & {first, first + 1}, set())
        choice.assert_called()


class SanitizedTest(unittest.TestCase):
    def test_sanitized_hpp_detects_the_thread_sanitizer_with_the_compiler_of_this_build(self):
        header = pathlib.Path(__file__).resolve().parents[1] / "support" / "sanitized.hpp"
        result = subprocess.run(
            [os.environ["MUSTER_CXX"], "-std=c++23", "-fsanitize=thread", "-fsyntax-only", "-x", "c++", "-"],
            input=f'#include "{header}"\nstatic_assert(muster::tests::threads_sanitized);\n',
            capture_output=True, text=True, timeout=WAIT_MAX_S, check=False)
        self.assertEqual(result.returncode, 0, result.stderr)


if __name__ == "__main__":
    unittest.main()
