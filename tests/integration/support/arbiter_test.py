"""The port to an arbiter (arbiter/main.cpp), and the tests that each back end must pass."""

import json
import os
import zlib

from support.arbiters import cluster_properties, write_file
from support.grid import wait_until
from support.program import Program

MISSING = {"version": "", "value": ""}


class Port(Program):
    def __init__(self, settings, environment):
        super().__init__(os.path.join(os.environ["MUSTER_CLIENTS"], "test_arbiter"), json.dumps(settings),
                         env={**os.environ, "KUBERNETES_SERVICE_HOST": "", **environment})

    def _call(self, **fields):
        answered = len(self.lines)
        self.write_line(json.dumps(fields))
        return json.loads(self.wait_line(".+", answered)[0])

    def read(self):
        return self._call()

    def replace(self, old, value):
        return self._call(version=old["version"], value=value)


class Leader(Program):
    """examples/leader.cpp. Without seeds, it is a cluster of its own."""

    def __init__(self, arbiter, name):
        file = write_file(arbiter.path(f"{name}.conf"), json.dumps(cluster_properties(arbiter)))
        super().__init__(os.path.join(os.environ["MUSTER_CLIENTS"], "example-leader"), f"--config={file}",
                         f"--cluster.node-name={name}", env={**os.environ, "KUBERNETES_SERVICE_HOST": ""})
        self.end_input()


def check_one_leader_of_two_clusters(test, arbiter, meanwhile=lambda: None):
    key = "cluster-examples"
    anna = test.enterContext(Leader(arbiter, "anna"))
    anna.wait_line("^anna leads$")
    meanwhile()
    before = arbiter.get(key)
    bert = test.enterContext(Leader(arbiter, "bert"))
    wait_until(lambda: (roster := arbiter.get(key)) != before and "roll-call" not in roster, "anna answers a roll call")
    test.assertNotIn("bert", arbiter.get(key))
    test.assertNotIn("bert leads", bert.lines)
    anna.process.terminate()
    test.assertEqual(anna.wait_end(), 0)
    test.assertNotIn("anna", arbiter.get(key))
    bert.wait_line("^bert leads$")


class PortTests:
    """A mix-in for a TestCase that has an `arbiter`."""

    @property
    def key(self):
        return f"test-{zlib.crc32(self.id().encode())}"

    def port(self, environment=None, **overrides):
        settings = {**self.arbiter.settings, "endpoints": self.arbiter.endpoints, "key": self.key, "timeout": "30s",
                    "lease": "10s", **{name.replace("_", "-"): value for name, value in overrides.items()}}
        return self.enterContext(Port(settings, environment or {}))

    def test_each_write_gives_a_new_version_that_another_client_can_replace(self):
        reader = self.port()
        records = [reader.read()]
        self.assertEqual(records, [MISSING])
        for value in ("a", "a", "", "ab", 'two\n"lines" é\n'):
            records.append(self.port().replace(records[-1], value))
            self.assertEqual(reader.read(), records[-1])
            self.assertEqual(self.arbiter.get(self.key), value)
        if self.arbiter.settings["kind"] == "etcd":  # which keeps the version if the value is the same
            self.assertEqual(records.pop(2), records[1])
        self.assertEqual(len({record["version"] for record in records}), len(records))

    def test_a_write_to_an_old_version_is_a_conflict(self):
        port = self.port()
        old = port.replace(MISSING, "old")
        self.arbiter.put(self.key, "new")
        for client, expected in ((port, old), (port, MISSING), (self.port(), old)):
            for value in ("old", "late"):
                self.assertEqual(client.replace(expected, value)["error"], "conflict")
        self.assertEqual(self.arbiter.get(self.key), "new")

    def test_a_write_does_not_bring_back_a_deleted_record(self):
        port = self.port()
        old = port.replace(MISSING, "old")
        self.arbiter.delete(self.key)
        for value in ("old", "late"):
            self.assertEqual(port.replace(old, value)["error"], "conflict")
        self.assertEqual(port.read(), MISSING)
