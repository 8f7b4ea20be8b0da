"""Commands give scripts stable codes and data, and give people readable text."""

import json
import unittest

from support.commands import run
from support.equal_servers import EqualServersTest
from support.grid import MUSTER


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


if __name__ == "__main__":
    unittest.main()
