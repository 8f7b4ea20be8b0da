"""The example configuration of HAProxy, under load."""

import unittest

from support.planned_stops import PlannedStopsTest
from support.program import Program
from support.recipes import proxy_example

# Without retries, HAProxy cannot hide a copy that ends too early. The limit of connections fits any limit of files.
PREAMBLE = """
global
  maxconn 100
defaults
  retries 0
"""


class HaproxyTest(PlannedStopsTest):
    def start_haproxy(self, agent, port):
        file = self.folder / "haproxy.cfg"
        file.write_text(PREAMBLE + proxy_example("haproxy.cfg", {"127.0.0.1:8600": f"127.0.0.1:{agent.dns_port}",
                                                                 "bind :80": f"bind 127.0.0.1:{port}"}))
        self.enterContext(Program("/usr/sbin/haproxy", "-f", str(file)))

    def test_no_planned_stop_loses_a_request(self):
        self.assert_no_stop_loses_a_request(self.start_haproxy)


if __name__ == "__main__":
    unittest.main()
