"""An application remembers how it is to be updated. A copy that has started first has the other one of its two ids."""

import json
import unittest

from support.ports import free_port
from support.run_test import RunTest

STRATEGY = {"order": "start-first", "delay": "10ms", "stable": "20ms"}


class StrategyTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()
        self.muster("run", "web", "--start-first", "--delay", "10ms", "--stable", "20ms", "--check", "/health", "--",
                    "./web")

    def keep(self, *options, status=0):
        return self.muster("run", "web", "--keep", *options, status=status)

    def strategy(self):
        return json.loads(self.muster("app", "describe", "web", "--json"))["applications"][0]["strategy"]

    def check_copies(self, *ids):
        self.assertEqual((tuple(self.servers("id")), self.strategy()), (ids, STRATEGY))

    def test_keep_does_not_forget_the_strategy_of_the_first_deployment(self):
        self.agent.reload()
        self.keep("--env", "V=2")
        self.check_copies("web-1b")

    def test_scaling_a_failed_update_and_the_options_of_a_rollback_leave_it_alone(self):
        self.keep("--env", "V=2")
        self.muster("run", "web", "--copies", 2)
        self.assertIn("/missing", self.muster("run", "web", "--replace", "--", "/missing", status=1))
        self.muster("app", "rollback", "web", "--stop-first", "--stable", "0s")
        self.check_copies("web-1b", "web-2b")
        self.muster("app", "rollback", "web")
        self.check_copies("web-1", "web-2")

    def test_changing_only_the_strategy_restarts_nothing(self):
        pids = self.servers("pid")
        self.assertNotIn("Nothing has changed", self.keep("--stop-first"))
        self.assertEqual(self.strategy(), {**STRATEGY, "order": "stop-first"})
        self.muster("run", "web", "--replace", "--check", "/health", "--", "./web")
        self.assertEqual(self.strategy(), {"order": "stop-first", "delay": "1s", "stable": "0s"})
        self.assertEqual((self.servers("pid"), len(self.agent.api().get("/applications/web/versions"))), (pids, 1))

    def test_a_version_with_a_fixed_port_stops_first(self):
        self.keep("--port", free_port())
        self.keep("--env", "V=2")
        self.muster("app", "rollback", "web")
        self.check_copies("web-1")

    def test_a_restore_starts_first_without_force_after_any_number_of_updates(self):
        self.muster("backup", "save", "saved")
        for updates, expected in ((1, "web-1"), (2, "web-1b")):
            for number in range(updates):
                self.keep("--env", f"V={number}")
            self.muster("backup", "restore", "saved")
            self.check_copies(expected)
            self.assertEqual(self.muster("backup", "restore", "saved"), "nothing differs\n")
        self.muster("app", "remove", "web")
        self.muster("backup", "restore", "saved")
        self.check_copies("web-1")


if __name__ == "__main__":
    unittest.main()
