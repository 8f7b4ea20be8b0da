"""The example configuration of Traefik, under load."""

import os
import unittest

from support.planned_stops import PlannedStopsTest
from support.program import Program
from support.recipes import proxy_example

# Traefik must not call its makers.
PREAMBLE = """
global:
  checkNewVersion: false
  sendAnonymousUsage: false
"""


class TraefikTest(PlannedStopsTest):
    def start_traefik(self, agent, port):
        folder = self.grid.certificate("traefik")
        (folder / "tls.yml").write_text(proxy_example("tls.yml", {"/etc/traefik": str(folder)}))
        file = folder / "traefik.yml"
        replacements = {"/etc/traefik": str(folder), "127.0.0.1:8500": agent.address, '":80"': f"127.0.0.1:{port}"}
        file.write_text(PREAMBLE + proxy_example("traefik.yml", replacements))
        self.enterContext(Program(f"{os.environ['MUSTER_PEERS']}/traefik", f"--configfile={file}"))

    def test_no_planned_stop_loses_a_request(self):
        self.assert_no_stop_loses_a_request(self.start_traefik, "--tag", "traefik.enable=true")


if __name__ == "__main__":
    unittest.main()
