"""What operators see of a program: its ends, its memory, and its output after they have deleted that."""

import os
import re
import shutil
import signal
import unittest

from support.grid import wait_until
from support.run_test import RunTest

TICKS = "while :; do echo tick; sleep 0.05; done"


class UsageTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def test_a_program_does_not_grow_and_die_unseen(self):
        hog = "import signal; held = b'x' * (64 << 20); sum(range(10**7)); signal.pause()"
        self.muster("run", "web", "--check", "none", "--", "sh", "-c", f'/usr/bin/python3 -c "{hog}"; exit 1')
        wait_until(lambda: (self.servers("memory_bytes")["web-1"] or 0) > 64 << 20, "the child's memory counts")
        self.assertGreater(self.servers("cpu_s")["web-1"], 0)
        self.muster("servers", "restart", "web-1", "--delay", "0s")
        os.kill(self.servers("pid")["web-1"], signal.SIGKILL)
        wait_until(lambda: self.servers("restarts")["web-1"] == 2 and self.servers("cpu_s")["web-1"], "it runs again")
        ends = [one for one in self.agent.api().get("/events")["events"] if one["event"] == "server_ended"]
        self.assertEqual([(one["subject"], one["detail"]) for one in ends],
                         [("web-1", "on node 'a' with signal SIGKILL")])
        metrics = self.agent.request("GET", "/metrics")[2]
        figures = dict(re.findall(r'muster_server_(\w+){server="web-1".*} (.*)', metrics))
        self.assertEqual((figures["restarts_total"], set(figures)),
                         ("2", {"restarts_total", "memory_bytes", "cpu_seconds_total"}))

    def test_cpu_time_does_not_fall_when_an_orphan_exits_or_the_node_is_reloaded(self):
        def usage():
            server = self.agent.api().get("/servers/web-1")
            return server["memory_bytes"] or 0, server["cpu_s"]
        hog = "import signal; sum(range(3 * 10**7)); held = b'x' * (64 << 20); signal.pause()"
        script = f'(/usr/bin/python3 -c "{hog}" & echo $! >orphan); exec sleep 600'
        self.muster("run", "web", "--check", "none", "--", "sh", "-c", script)
        wait_until(lambda: usage()[0] > 64 << 20, "the orphan counts")
        before = usage()[1]
        orphan = int((self.folder / "orphan").read_text())
        for change in (lambda: os.kill(orphan, signal.SIGKILL), self.agent.reload):
            change()
            wait_until(lambda: 0 < usage()[0] < 64 << 20, "the node has measured again")
            self.assertGreaterEqual(usage()[1], before)

    def test_output_does_not_vanish_into_a_deleted_or_moved_file(self):
        self.muster("run", "plain", "--check", "none", "--", "sh", "-c", TICKS)
        self.deploy(self.server_xml({"Ice.Admin.Enabled": "0"}, "-c", TICKS, exe="sh"))
        output = self.agent.data / "output"
        files = [output / name for name in ("plain-1.out", "plain-1.lines", "web-1.out")]
        for remove in (lambda: output.rename(self.folder / "moved"), lambda: shutil.rmtree(output, ignore_errors=True)):
            remove()
            wait_until(lambda: all(file.exists() and "tick" in file.read_text() for file in files), "they are back")
        self.assertIn("tick", self.muster("logs", "plain"))
        self.assertIn("tick", (self.folder / "moved/web-1.out").read_text())


if __name__ == "__main__":
    unittest.main()
