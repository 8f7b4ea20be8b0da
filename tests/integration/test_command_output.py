"""Commands give scripts stable codes and data, and give people readable text."""

import json
import unittest

from support.commands import run
from support.equal_servers import EqualServersTest
from support.grid import MUSTER
from support.run_test import RunTest


class ErrorCodesTest(EqualServersTest):
    def test_a_second_bootstrap_has_a_reason_beside_its_released_code(self):
        self.start(*self.servers)
        self.a.muster("bootstrap")
        token = (self.a.data / "root-token").read_text().strip()
        status, _, text = self.a.request("POST", "/api/v1/bootstrap", Authorization=f"Bearer {token}")
        error = json.loads(text)
        self.assertEqual((status, error["code"], error["reason"]), (409, "conflict", "already_bootstrapped"))
        result = run("env", f"MUSTER_ADDR={self.a.address}", MUSTER, "bootstrap", "--json")
        self.assertEqual(json.loads(result.stdout)["errors"], [{"code": "already_exists", "message": error["error"]}])


class RunMarkerTest(RunTest):
    def test_the_stored_marker_appears_only_in_json_and_xml(self):
        marker = "Made by muster run. Without this description, that leaves it alone."
        self.start_server()
        self.muster("run", "web", "--", "./web", "port={port}")
        self.assertIn(marker, self.muster("run", "web", "--keep", "--print"))
        for words in (("describe", "web"), ("remove", "web", "--dry-run")):
            text = self.muster("app", *words)
            self.assertIn("description: (managed by `muster run`)", text)
            self.assertNotIn(marker, text)
            self.assertIn(marker, self.muster("app", *words, "--json"))


if __name__ == "__main__":
    unittest.main()
