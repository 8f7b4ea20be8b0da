"""The agents' folders and the certificates of release 0.3.0 open whole. Its README.md says what they hold."""

import json
import unittest
import uuid
from pathlib import Path

from support.api import Api
from support.commands import muster
from support.grid import wait_until
from support.grpc_health import SERVING, GrpcHealth
from support.run_test import RunTest, ask
from support.services import Agent, Web, wait_equal
from support.stored import RELEASES, make_original, put_record, restore_folder

RELEASE = "0.3.0"
STORED = RELEASES / RELEASE
ANSWERS = json.loads((STORED / "agent-services.json").read_text("utf-8"))
# The ports in the stored files, which the tests replace with their own.
SERVER_PORT, WEB_PORT, GRPC_PORT = 10061, 10080, 10081
WEB_HEALTH = {"a/web-1": "passing", "n/web-1": "warning", "n/web-2": "critical"}


class StoredAgentsTest(RunTest):
    def setUp(self):
        super().setUp()
        self.target, self.grpc = self.enterContext(Web()), self.enterContext(GrpcHealth())
        self.tls = Path(self.grid.directory, "tls")
        restore_folder(self.tls, RELEASE, "tls")
        self.server = self.grid.add_server("a", "--tls", self.tls / "a")
        self.agent = self.grid.add_agent("n", self.server, "--tls", self.tls / "n")
        ports = {SERVER_PORT: self.server.client_port, WEB_PORT: self.target.server_port,
                 GRPC_PORT: int(self.grpc.address.rpartition(":")[2])}
        for agent in self.grid.agents:
            restore_folder(agent.data, RELEASE, f"agent-{agent.name}", ports)
            self.set_boot(agent, Path("/proc/sys/kernel/random/boot_id").read_text().strip())
        make_original(self.server.data / "registry")

    def set_boot(self, agent, boot_id):
        """An agent keeps the results of checks only if it has stored them since the machine's last boot."""
        put_record(agent.data / "node/muster/services", b"boot", boot_id.encode())

    def start(self, *agents):
        for agent in agents or self.grid.agents:
            agent.start("--run-programs", env={"PATH": f"{self.folder}:/usr/bin:/bin"})

    def test_the_registrations_and_the_results_of_their_checks_come_back(self):
        self.start()
        for agent in self.grid.agents:
            stored = ANSWERS[agent.name]
            self.assertEqual(agent.consul.get("agent/services"), stored["services"])
            self.assertEqual(agent.consul.get("agent/self")["Config"]["NodeID"], stored["id"])
            checks = agent.consul.get("agent/checks")
            self.assertCountEqual(checks, stored["checks"])
            for name, check in stored["checks"].items():
                if check["ServiceName"] not in ("db", "rpc"):  # their checks run again, at other ports
                    self.assertEqual(checks[name], check)
            agent.wait_health(WEB_HEALTH)

    def test_each_kind_of_check_goes_on(self):
        self.start()
        self.assertEqual(wait_until(lambda: self.target.requests, "the check calls")[0], ("POST", "/ready", "k", b"b"))
        self.server.wait_health({"n/db-1": "passing"}, "db")
        self.server.wait_health({"n/rpc-1": "critical"}, "rpc")
        self.grpc.responses["shop"] = SERVING
        self.target.response = b"HTTP/1.0 500 Broken\r\n\r\n"
        self.agent.consul.put("check/pass/service:web-1")
        self.agent.consul.put("service/maintenance/web-2?enable=false")
        self.server.wait_health({"n/rpc-1": "passing"}, "rpc")
        self.server.wait_health({"n/db-1": "critical"}, "db")
        self.server.wait_health(dict.fromkeys(WEB_HEALTH, "passing"))
        self.agent.consul.put("check/fail/disk")
        self.server.wait_health({"a/web-1": "passing", "n/web-1": "critical", "n/web-2": "critical"})

        self.target.shutdown()
        self.target.server_close()
        wait_equal(lambda: self.agent.consul.get("agent/checks")["db-tcp"]["Status"], "critical")

    def test_after_a_reboot_the_registrations_come_back_but_their_checks_must_pass_again(self):
        self.set_boot(self.agent, str(uuid.uuid4()))
        self.start()
        self.assertEqual(self.agent.consul.get("agent/services"), ANSWERS["n"]["services"])
        self.server.wait_health(WEB_HEALTH | {"n/web-1": "critical"})

    def test_the_first_token_and_a_created_one_are_accepted(self):
        first_token = self.server.token
        _, token = (STORED / "agent-secrets.txt").read_text("ascii").split()
        self.start()
        self.assertEqual(self.server.token, first_token)
        self.assertIn("deployer", self.server.muster("token", "list"))  # the command finds the token's file
        for agent in self.grid.agents:
            self.assertEqual(agent.api(first_token).get("/tokens"),
                             [{"name": "admin", "right": "admin"}, {"name": "deployer", "right": "register"}])
            Agent(agent.http_port, headers={"X-Forwarded-For": "10.1.2.3"}).register("w", status=403)
            Agent(agent.http_port, headers={"X-Forwarded-For": "10.1.2.3", "X-Consul-Token": token}).register(
                "w", Address="127.0.0.1")
            Api(agent, f"Bearer {token}").get("/tokens", status=403)

    def test_the_copies_of_muster_run_start_again_and_the_event_log_is_continued(self):
        self.start()
        self.agent.wait_health({"a/site-1": "passing", "n/site-2": "passing"}, "site")
        copies = [ask(port) for port in self.ports("site")]
        self.assertEqual([copy["environment"]["COLOUR"] for copy in copies], ["red", "red"])
        self.assertCountEqual([copy["pid"] for copy in copies], self.starts())
        self.server.muster("app", "remove", "site")
        wait_until(lambda: "event=remove_application subject=site" in self.server.muster("events"), "it is recorded")
        self.assertIn("event=add_application subject=site", self.server.muster("events"))

    def test_the_plain_agent_finds_the_server_that_it_has_noted(self):
        self.start(self.server)
        self.agent.servers = [self.grid.add_server("absent")]
        self.start(self.agent)
        self.server.wait_health(WEB_HEALTH)

    def test_the_stored_authority_makes_a_certificate_that_the_stored_server_accepts(self):
        muster("tls", "certificate", "b", "--server", "--ca", self.tls / "ca", "--out", self.tls / "b")
        self.start()
        second = self.grid.add_server("b", self.server, "--tls", self.tls / "b").start()
        self.assertIn("deployer", second.muster("token", "list", token=self.server.token))
        second.wait_health(WEB_HEALTH)

    def test_the_certificate_of_the_plain_agent_keeps_its_role(self):
        self.assertIn("made for an agent",
                      muster("agent", "--server", "--tls", self.tls / "n", "--print-config", status=1))


if __name__ == "__main__":
    unittest.main()
