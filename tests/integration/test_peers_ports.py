"""Prometheus chooses a port by its name. Debian's build lacks the discovery through Consul."""

import json
import os
import unittest

from support.ports import free_port
from support.ports_guide import GUIDE, run_shop
from support.program import Program
from support.proxies import fetch
from support.run_test import RunTest
from support.services import wait_equal

PROMETHEUS = os.path.join(os.environ["MUSTER_PEERS"], "prometheus")


class PrometheusTest(RunTest):
    def test_the_job_of_the_guide_scrapes_all_five_copies(self):
        self.agent = self.grid.add_server("a", "--run-programs").start(prefix=("env", "--unset=MUSTER_ADDR"))
        run_shop(self)
        address, file = f"127.0.0.1:{free_port()}", self.folder / "prometheus.yml"
        file.write_text("global: {scrape_interval: 1s}\n" + GUIDE["yaml"].replace("8500", str(self.agent.http_port)))
        self.enterContext(Program(PROMETHEUS, f"--config.file={file}", f"--web.listen-address={address}",
                                  f"--storage.tsdb.path={self.folder}/tsdb")).wait_line("is ready", in_errors=True)
        query = f"http://{address}/api/v1/query?query=muster_cluster_members==5"
        wait_equal(lambda: len(json.loads(fetch(query))["data"]["result"]), 5)


if __name__ == "__main__":
    unittest.main()
