"""Consul's command line, Traefik and Prometheus as clients of Muster."""

import json
import os
import unittest

from support.commands import run
from support.program import Program
from support.proxies import start_prometheus, tell_story
from support.services import ServiceTest, wait_equal

PEERS = os.environ["MUSTER_PEERS"]


class ClientTest(ServiceTest):
    def consul(self, *words):
        result = run("env", f"CONSUL_HTTP_ADDR=127.0.0.1:{self.agent.port}", f"{PEERS}/consul", *words)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def test_consuls_command_line(self):
        self.start_replicas()
        file = self.grid.scratch / "db.json"
        file.write_text(json.dumps({"service": {"name": "db", "port": 5432, "check": {"ttl": "1h"}}}))
        self.consul("services", "register", file)
        self.consul("services", "register", "-name=web", "-port=80", "-tag=x", "-meta=k=v")
        self.assertEqual(self.consul("catalog", "services", "-tags").split(), ["consul", "db", "web", "x"])
        self.assertIn("127.0.0.1", self.consul("catalog", "nodes", "-service=web", "-detailed"))
        self.assertEqual(self.consul("catalog", "datacenters"), "dc1\n")
        self.consul("maint", "-enable", "-service=web", "-reason=new disk")
        self.assertIn("new disk", self.consul("maint"))
        self.assertEqual(json.loads(self.consul("watch", "-type=service", "-service=web"))[0]["Service"]["Port"], 80)
        self.consul("services", "deregister", "-id=web")
        self.assertEqual(self.agent.health(), {})

    def test_prometheus_follows_with_consul_sd(self):
        self.start_replicas().agent.register("a")
        targets = start_prometheus(self, f"{PEERS}/prometheus", consul_sd_configs=[
            {"server": f"127.0.0.1:{self.agent.port}", "refresh_interval": "1s"}])

        def found():
            return {one["__address__"]: one["__meta_consul_health"] for one in targets()
                    if one["__meta_consul_service"] != "consul"}
        wait_equal(found, {"127.0.0.1:80": "passing"})
        self.agent.put("service/deregister/a")
        self.agent.register("b", Name="db", Port=81, Check={"TTL": "1h"})
        wait_equal(found, {"127.0.0.1:81": "critical"})

    def test_traefik_reaches_all_kinds_of_programs_by_watching(self):
        def start(slave, http_port, ice_port):
            self.enterContext(Program(
                f"{PEERS}/traefik", "--global.checknewversion=false", "--global.sendanonymoususage=false",
                f"--entrypoints.web.address=127.0.0.1:{http_port}", f"--entrypoints.ice.address=127.0.0.1:{ice_port}",
                "--entrypoints.web.asdefault=true", "--providers.consulcatalog.watch=true",
                f"--providers.consulcatalog.endpoint.address=127.0.0.1:{slave.http_port}",
                # The service `consul` gets a router too, which must not take the requests for `web`.
                '--providers.consulcatalog.defaultrule=PathPrefix(`/{{ if ne .Name "web" }}{{ .Name }}{{ end }}`)'))
        tell_story(self, start, "traefik.tcp.routers.ice.rule=HostSNI(`*`), traefik.tcp.routers.ice.entrypoints=ice")


if __name__ == "__main__":
    unittest.main()
