"""The agents' folders and the certificates of releases 0.3.0 to 0.8.0 open whole. Their README.md in tests/released
says what they hold."""

import json
import re
import shutil
import socket
import unittest
import uuid
from pathlib import Path

import Ice
from support.api import Api
from support.commands import muster
from support.equal_servers import replicas_at
from support.grid import WAIT_MAX_S, wait_until
from support.grpc_health import SERVING, GrpcHealth
from support.ice_client import communicator, locator_of
from support.nodes import BINARIES
from support.privileges import needs_namespaces
from support.run_test import PLAIN, RunTest, ask
from support.services import Agent, Web, wait_equal, without_indexes
from support.stored import RELEASES, has_checksums, make_original, put_record, restore_folder
from test_local_locator import ask as ask_ice_server
from test_local_locator import kill_with_servers, printed_locator

# The ports in the stored files.
SERVER_PORT, WEB_PORT, GRPC_PORT, TLS_PORT = 10061, 10080, 10081, 10082
WEB_HEALTH = {"a/web-1": "passing", "n/web-1": "warning", "n/web-2": "critical"}


def srv_ports(agent, name):
    return sorted(int(line.split()[2]) for line in agent.dig("+short", name, "SRV").splitlines())


class StoredAgents(RunTest):
    """The server `a` and the plain agent `n`, with their stored folders. A subclass supplies `choose_ports`."""

    release = ""

    def setUp(self):
        super().setUp()
        self.stored = RELEASES / self.release
        self.answers = json.loads((self.stored / "agent-services.json").read_text("utf-8"))
        self.tls = Path(self.grid.directory, "tls")
        restore_folder(self.tls, self.release, "tls")
        self.server = self.grid.add_server("a", "--tls", self.tls / "a")
        self.agent = self.grid.add_agent("n", self.server, "--tls", self.tls / "n")
        ports = self.choose_ports()
        for agent in self.grid.agents:
            self.restore(agent, ports)
        make_original(self.server.data / "registry", self.release)

    def restore(self, agent, ports=None):
        restore_folder(agent.data, self.release, f"agent-{agent.name}", ports)
        self.set_boot(agent, Path("/proc/sys/kernel/random/boot_id").read_text().strip())

    def set_boot(self, agent, boot_id):
        """An agent keeps the results of checks only if it has stored them since the machine's last boot."""
        put_record(agent.data / "node/muster/services", b"boot", boot_id.encode(),
                   with_checksum=has_checksums(self.release))

    def start(self, *agents, wait=True):
        for agent in agents or self.grid.agents:
            agent.start("--run-programs", wait=wait, env={"PATH": f"{self.folder}:/usr/bin:/bin"})

    def start_alone(self, agent):
        self.start(agent, wait=False)
        return agent.wait_listening()


class Release030Test(StoredAgents):
    release = "0.3.0"

    def choose_ports(self):
        """Starts the targets of the checks. Returns the replacement for each stored port."""
        self.target, self.grpc = self.enterContext(Web()), self.enterContext(GrpcHealth())
        return {SERVER_PORT: self.server.client_port, WEB_PORT: self.target.server_port,
                GRPC_PORT: int(self.grpc.address.rpartition(":")[2])}

    def test_the_registrations_and_the_results_of_their_checks_come_back(self):
        self.start()
        for agent in self.grid.agents:
            stored = self.answers[agent.name]
            self.assertEqual(agent.consul.get("agent/services"), stored["services"])
            self.assertEqual(agent.consul.get("agent/self")["Config"]["NodeID"], stored["id"])
            checks = agent.consul.get("agent/checks")
            self.assertCountEqual(checks, stored["checks"])
            for name, check in stored["checks"].items():
                if check["ServiceName"] not in ("db", "rpc", "vault"):  # their checks run again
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
        Agent(self.agent.http_port, headers={"X-Consul-Token": self.server.token}).put("check/fail/disk")
        self.server.wait_health({"a/web-1": "passing", "n/web-1": "critical", "n/web-2": "critical"})

        self.target.shutdown()
        self.target.server_close()
        wait_equal(lambda: self.agent.consul.get("agent/checks")["db-tcp"]["Status"], "critical")

    def test_after_a_reboot_the_registrations_come_back_but_their_checks_must_pass_again(self):
        self.set_boot(self.agent, str(uuid.uuid4()))
        self.start()
        self.assertEqual(self.agent.consul.get("agent/services"), self.answers["n"]["services"])
        self.server.wait_health(WEB_HEALTH | {"n/web-1": "critical"})

    def test_the_first_token_and_a_created_one_are_accepted(self):
        first_token = self.server.token
        _, token = (self.stored / "agent-secrets.txt").read_text("ascii").split()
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

    def test_the_output_of_a_program_is_still_shown(self):
        with open(self.agent.data / "output/site-2.out", "a", encoding="utf-8") as file:
            file.write("before the upgrade\n")
        self.start()
        wait_until(lambda: "before the upgrade\n" in self.server.muster("logs", "site-2", "--file", "stdout"),
                   "the stored output is shown")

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
        self.assertIn("made for a client agent",
                      muster("agent", "--server", "--tls", self.tls / "n", "--print-config", status=1))


@needs_namespaces
class Release040Test(Release030Test):
    """Checksums cover the stored ports, so each test has a network of its own, in which these ports are free."""

    release = "0.4.0"

    def setUp(self):
        super().setUp()
        self.last_answers = json.loads((self.stored / "agent-n-answers.json").read_text("utf-8"))
        shutil.copy(BINARIES / "test_server", self.folder)
        self.addCleanup(kill_with_servers, self.agent)

    def choose_ports(self):
        self.target, self.grpc = self.enterContext(Web(port=WEB_PORT)), self.enterContext(GrpcHealth(port=GRPC_PORT))
        self.server.client_port, self.server.server_port, self.server.internal_port = range(SERVER_PORT, 10064)
        return {}

    def test_the_plain_agent_finds_the_server_that_it_has_noted(self):
        # An agent that knows its grid takes another --join for the order to leave it.
        (self.agent.data / "node/muster/grid").unlink()
        super().test_the_plain_agent_finds_the_server_that_it_has_noted()

    def test_without_a_replica_the_stored_plans_start_the_copy_at_its_last_port(self):
        [port] = [entry["Service"]["Port"] for entry in self.last_answers["site"] if entry["Node"]["Node"] == "n"]
        self.start_alone(self.agent)
        copy = wait_until(lambda: ask(port), "the copy answers")
        self.assertEqual((copy["arguments"], copy["environment"]["COLOUR"]), ([f"port={port}"], "red"))
        self.start(self.server)
        self.server.wait_health({"a/site-1": "passing", "n/site-2": "passing"}, "site")
        self.assertEqual(ask(port)["pid"], copy["pid"])

    def test_the_first_start_gives_the_plans_and_the_grid_a_checksum(self):
        self.start_alone(self.agent).stop()
        for name in ("plans", "grid"):
            self.assertIn(b"muster", (self.agent.data / "node/muster" / name).read_bytes()[:8])
        self.test_without_a_replica_the_stored_plans_start_the_copy_at_its_last_port()

    def test_without_a_replica_the_last_snapshot_has_the_other_machine_and_the_tokens(self):
        self.start_alone(self.agent).wait_health(WEB_HEALTH)
        _, headers, text = self.agent.request("GET", "/v1/health/service/web")
        self.assertIn("X-Muster-Stale", headers)
        self.assertEqual(json.loads(text, object_hook=without_indexes), self.last_answers["web"])
        _, token = (self.stored / "agent-secrets.txt").read_text("ascii").split()
        Agent(self.agent.http_port, headers={"X-Forwarded-For": "10.1.2.3", "X-Consul-Token": token}).register(
            "w", Address="127.0.0.1")

    def test_without_a_replica_the_local_locator_answers_at_its_chosen_port_from_what_it_has_stored(self):
        self.assertEqual(printed_locator(self.start_alone(self.agent)), self.last_answers["locator"])
        client = self.enterContext(communicator(self.last_answers["locator"], Ice__Override__CloseTimeout=100))
        self.assertEqual(locator_of(client).findObjectById(Ice.Identity("far")).ice_getAdapterId(), "far.Hello")
        # No program has asked for `near` before. It is known only as an object of the agent's own server.
        self.assertEqual(wait_until(lambda: ask_ice_server(client, "near"), "the server starts on demand"), "near")

    def test_the_plain_agent_does_not_follow_an_empty_grid_at_the_address_of_its_own(self):
        muster("tls", "certificate", "z", "--server", "--ca", self.tls / "ca", "--out", self.tls / "z")
        stranger = self.grid.add_server("z", "--tls", self.tls / "z")
        stranger.client_port = SERVER_PORT
        stranger.start()
        self.start_alone(self.agent).wait_log("event=other_grid")
        self.assertEqual(stranger.health(), {})
        stranger.stop()
        self.start(self.server)
        self.server.wait_health(WEB_HEALTH)

    def test_the_server_still_misses_the_agent_that_it_has_lost(self):
        self.server.properties["Muster.Registry.Agents.ForgetAfter"] = 2**31 - 1  # the loss was long ago
        self.start(self.server)
        self.agent = self.server
        wait_equal(lambda: [name for name in self.problems() if "agent_missing" in name], ["agent_missing lost"])

    def test_the_check_with_tls_sends_its_server_name(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", TLS_PORT)))
        listener.settimeout(WAIT_MAX_S)
        self.start_alone(self.agent)
        with listener.accept()[0] as connection, connection.makefile("rb") as stream:
            connection.settimeout(WAIT_MAX_S)
            record_header = stream.read(5)  # RFC 8446, section 5.1: it ends with the length of the ClientHello
            self.assertIn(b"vault.example.org", stream.read(int.from_bytes(record_header[3:])))

    def test_the_stored_certificate_can_be_revoked(self):
        self.start()
        self.server.muster("nodes", "revoke", "n")
        self.agent.wait_log("event=own_certificate_revoked")

    def start_third_agent(self, **properties):
        agent = self.grid.add_agent("m", self.server, "--tls", self.tls / "m", **properties)
        self.restore(agent)
        return self.start_alone(agent)

    def test_the_drained_agent_is_still_drained_and_drops_the_instance_of_a_file_that_is_gone(self):
        agent = self.start_third_agent()
        self.assertEqual(list(agent.consul.get("agent/services")), ["mail-1"])
        self.start(self.server)
        self.server.wait_health({"m/mail-1": "critical"}, "mail")
        self.server.muster("nodes", "resume", "m", token=self.server.token)
        self.server.wait_health({"m/mail-1": "passing"}, "mail")

    def test_an_agent_knows_that_its_machine_has_had_the_address_that_it_lacks_now(self):
        self.start_third_agent(Muster__Agent__Address="192.0.2.9").wait_log("event=address_lost address=192.0.2.9")


@needs_namespaces
class Release050Test(Release040Test):
    release = "0.5.0"

    def setUp(self):
        super().setUp()
        Path("/run/site.env").write_text("SIZE=large\n")  # the test's namespaces have their own /run

    def test_no_state_file_is_reported_as_unusable(self):
        self.start()
        self.start_third_agent().wait_joined()
        for agent in self.grid.agents:
            self.assertNotIn("state_file_unusable", agent.log())

    def test_without_a_replica_the_copy_gets_its_file_of_variables(self):
        self.start_alone(self.agent)
        [entry] = [entry for entry in self.last_answers["site"] if entry["Node"]["Node"] == "n"]
        wait_equal(lambda: ask(entry["Service"]["Port"])["environment"].get("SIZE"), "large")

    def test_the_stored_output_is_shown_with_its_times(self):
        self.start()
        wait_equal(lambda: self.server.muster("logs", "site-2", "--timestamps"),
                   (self.stored / "agent-n-logs.txt").read_text("utf-8"))

    def test_the_server_refuses_the_revoked_certificate_and_accepts_the_later_one_of_that_name(self):
        # The server's node would otherwise stand in for the file beside the database.
        (self.server.data / "node/muster/revocations").unlink(missing_ok=True)
        self.start(self.server)
        self.assertEqual(self.server.api(self.server.token).get("/revocations"),
                         json.loads((self.stored / "revocations.json").read_text("utf-8")))
        second = self.grid.add_server("s", self.server, "--tls", self.tls / "s-revoked").start(wait=False)
        self.server.wait_log("event=revoked_certificate_refused name=s")
        second.kill()
        second.options[-1] = str(self.tls / "s-renewed")
        second.start()
        self.assertIn("deployer", second.muster("token", "list", token=self.server.token))

    def test_without_a_replica_the_plain_agent_refuses_the_revoked_server(self):
        revoked = self.grid.add_server("s", "--tls", self.tls / "s-revoked")
        revoked.client_port = SERVER_PORT
        revoked.start()
        self.start_alone(self.agent).wait_log("event=revoked_certificate_refused name=s")

    def test_a_revocation_names_the_program_that_the_machine_once_had(self):
        self.start(self.server)
        self.assertIn("gone: gone-1", self.server.muster("nodes", "revoke", "n"))

    def test_the_certificate_without_programs_keeps_that_limit(self):
        self.start(self.server)
        self.grid.add_agent("p", self.server, "--tls", self.tls / "p", Muster__Node__RunsPrograms=1).start()
        self.assertIs(self.server.api().get("/nodes/p")["runs_programs"], False)


@needs_namespaces
class Release060Test(StoredAgents):
    """These folders hold only what 0.6.0 has added."""

    release = "0.6.0"

    def setUp(self):
        super().setUp()
        self.copies = json.loads((self.stored / "agent-ports.json").read_text("utf-8"))
        self.backup = self.folder / "backup"
        restore_folder(self.backup, self.release, "backup")

    def choose_ports(self):
        self.server.client_port, self.server.server_port, self.server.internal_port = range(SERVER_PORT, 10064)
        return {}

    def check_named_ports(self, agent, own_copy):
        ports = self.copies[own_copy]
        copy = wait_until(lambda: ask(ports["default"]), "the copy answers at its last port")
        self.assertEqual((copy["arguments"][-1], copy["environment"]["PORT_ADMIN"]),
                         (f"admin={ports['admin']}", str(ports["admin"])))
        wait_equal(lambda: srv_ports(agent, "site.service.admin.port.consul"),
                   sorted(one["admin"] for one in self.copies.values()))
        wait_equal(lambda: srv_ports(agent, "shop.service.http.port.consul"), [8081, 8082])
        self.assertEqual(agent.consul.get("agent/services"), self.answers[agent.name]["services"])
        self.assertNotRegex(agent.log(), "state_file_unusable|grid_forgotten")

    def test_the_named_ports_come_back_without_a_replica_and_stay_with_it(self):
        self.check_named_ports(self.start_alone(self.agent), "site-2")
        self.start(self.server)
        self.check_named_ports(self.server, "site-1")
        self.check_named_ports(self.agent.wait_joined(), "site-2")
        self.assertIn("Nothing has changed",
                      self.server.muster("run", "site", "--copies", 2, "--dir", "/", "--check", "/health", "--",
                                         "web", "port={port}", "admin={port.admin}"))
        self.assertEqual(len(self.starts()), 2)

    def test_the_server_knows_that_it_has_made_a_backup_and_that_nothing_differs_from_it(self):
        self.start()
        wait_until(lambda: re.search(r"(?m)^muster_last_backup_timestamp_seconds [1-9]",
                                     self.server.request("GET", "/metrics")[2]), "the metric has a time")
        self.assertEqual(self.server.muster("backup", "restore", self.backup), "nothing differs\n")

    def lose_all_data(self):
        for agent in self.grid.agents:
            shutil.rmtree(agent.data)

    def check_content_of_the_backup(self):
        self.server.wait_health({"a/site-1": "passing", "n/site-2": "passing"}, "site")
        self.assertEqual(srv_ports(self.server, "site.service.admin.port.consul"),
                         sorted(int(ask(port)["environment"]["PORT_ADMIN"])
                                for port in self.ports("site", self.server)))
        self.assertEqual(srv_ports(self.server, "db.service.metrics.port.consul"), [9187])

    def test_the_backup_is_restored_into_another_running_grid(self):
        self.lose_all_data()
        self.start()
        self.server.muster("backup", "restore", self.backup)
        self.check_content_of_the_backup()

    def test_the_backup_replaces_a_lost_database_with_its_tokens_revocations_versions_and_rollouts(self):
        token = self.server.token
        self.lose_all_data()
        self.server.data.mkdir()
        muster("db", "restore", self.backup, self.server.data / "registry")
        self.start()
        self.check_content_of_the_backup()
        api = self.server.api(token)
        self.assertEqual([one["name"] for one in api.get("/revocations")], ["s"])
        self.assertEqual(len(api.get("/applications/site/versions")), 2)
        self.assertEqual([(one["kind"], one["state"]) for one in api.get("/rollouts")], [("update", "complete")])


@needs_namespaces
class Release070Test(StoredAgents):
    """A bootstrapped grid with update strategies. Its second server `b` lacks the latest changes."""

    release = "0.7.0"
    strategy_of_site = {"order": "start-first", "delay": "30ms", "stable": "20ms"}

    def setUp(self):
        super().setUp()
        self.slave = self.grid.add_server("b", "--tls", self.tls / "b")
        self.slave.client_port, self.slave.server_port, self.slave.internal_port = range(10064, 10067)
        self.restore(self.slave)
        make_original(self.slave.data / "registry", self.release)
        for agent in self.grid.agents:
            agent.servers = [self.server, self.slave]
        (self.folder / "open").touch()

    def choose_ports(self):
        self.server.client_port, self.server.server_port, self.server.internal_port = range(SERVER_PORT, 10064)
        return {}

    def start_grid(self):
        self.start(wait=False)
        for agent in self.grid.agents:
            wait_equal(lambda: replicas_at(agent), {"a": "master active", "b": "slave active"})
        wait_equal(lambda: [node["state"] for node in self.server.api().get("/nodes")], ["up"] * 3)

    def wait_application(self, name, copy, argument, strategy):
        for server in (self.server, self.slave):
            server.wait_health({f"n/{copy}": "passing"}, name)
            wait_equal(lambda: server.api().get(f"/applications/{name}")["strategy"], strategy)
        wait_equal(lambda: [ask(port)["arguments"] for port in self.ports(name)], [[argument]])

    def test_the_grid_comes_back_with_its_roles_and_its_token_and_refuses_a_second_bootstrap(self):
        token = self.server.token
        self.start_grid()
        self.assertEqual(self.slave.api(token).get("/caller")["name"], "admin")
        self.assertIn("has a database", self.slave.muster("bootstrap", "--force", status=1))
        for agent in self.grid.agents:
            self.assertEqual(agent.consul.get("agent/self")["Config"]["NodeID"], self.answers[agent.name]["id"])
            self.assertNotRegex(agent.log(), "state_file_unusable|grid_forgotten")

    def test_the_event_log_reads_as_it_did(self):
        self.assertEqual(muster("events", self.server.data / "registry"),
                         (self.stored / "events.txt").read_text("utf-8"))

    def test_a_rollback_follows_the_stored_strategy(self):
        self.start_grid()
        self.wait_application("site", "site-1b", "blue", self.strategy_of_site)
        self.server.muster("app", "rollback", "site")
        self.wait_application("site", "site-1", "red", self.strategy_of_site)

    def test_the_interrupted_rollout_finishes_and_stores_its_strategy(self):
        self.start_grid()
        self.wait_application("rolled", "rolled-1b", "gate=open",
                              {"order": "start-first", "delay": "50ms", "stable": "60ms"})

    def test_the_backup_brings_its_strategy_into_a_new_grid(self):
        restore_folder(self.folder / "backup", self.release, "backup")
        for agent in self.grid.agents:
            shutil.rmtree(agent.data)
            self.start_alone(agent)
        self.server.muster("bootstrap")
        self.agent.wait_joined()
        self.server.muster("backup", "restore", self.folder / "backup", "--allow-down")
        self.wait_application("site", "site-1b", "blue", self.strategy_of_site)


@needs_namespaces
class Release080Test(StoredAgents):
    """`n` has inherited a server from a former grid. A rollout has postponed the test of the copy on `m`."""

    release = "0.8.0"

    def setUp(self):
        super().setUp()
        self.drained = self.grid.add_agent("m", self.server, "--tls", self.tls / "m")
        self.restore(self.drained)

    def choose_ports(self):
        self.server.client_port, self.server.server_port, self.server.internal_port = range(SERVER_PORT, 10064)
        return {}

    def start_grid(self):
        """Starts the agents that do not run yet. The server's answers are stale until another machine connects."""
        self.start(*(agent for agent in self.grid.agents if not agent.is_running()), wait=False)
        for agent in self.grid.agents:
            agent.wait_joined()

    def wait_arguments(self, name, expected):
        wait_equal(lambda: [ask(port)["arguments"] for port in self.ports(name)], expected)

    def wait_rollout(self, state):
        wait_equal(lambda: [one["state"] for one in self.server.api().get("/rollouts")], [state])

    def test_the_inherited_program_runs_until_the_new_grid_deploys_another_version(self):
        self.start_grid()
        for agent in self.grid.agents:
            self.assertEqual(agent.consul.get("agent/self")["Config"]["NodeID"], self.answers[agent.name]["id"])
            self.assertNotRegex(agent.log(), "state_file_unusable|grid_forgotten")
        wait_until(lambda: "servers_kept" in self.server.muster("status"), "it is a problem")
        self.wait_arguments("kept", [["former"]])
        self.server.muster("run", "kept", "--on", "n", "--dir", "/", "--allow-down", "--", "web", "new")
        self.wait_arguments("kept", [["new"]])
        wait_until(lambda: "servers_kept" not in self.server.muster("status"), "the problem has ended")

    def test_a_deployment_while_the_node_was_down_replaces_the_inherited_program(self):
        self.start_alone(self.server)
        file = self.folder / "kept.xml"
        server = self.server_xml(PLAIN | {"Muster.Service.Name": "kept"}, "new").replace("web-1", "kept-1")
        file.write_text(f'<icegrid><application name="kept"><node name="n">{server}</node></application></icegrid>')
        self.server.muster("app", "add", file)
        self.start_grid()
        self.wait_arguments("kept", [["new"]])

    def test_the_interrupted_rollout_finishes_without_the_drained_copy(self):
        (self.folder / "open").touch()
        self.start_grid()
        self.wait_rollout("complete")
        self.wait_arguments("site", [["gate=open"]])

    def test_the_interrupted_rollout_is_rolled_back_if_the_node_was_resumed_and_its_copy_fails(self):
        # On `m`, the new version exits once the file `fail` exists, and never listens.
        program = self.folder / "only-red/web"
        program.parent.mkdir()
        program.write_text(f'#!/bin/sh\n[ "$1" = red ] || set -- gate=fail exit=1\nexec {self.web} "$@"\n')
        program.chmod(0o755)
        (self.drained.data / "node/muster/drained").unlink()
        self.drained.start("--run-programs", wait=False, env={"PATH": f"{program.parent}:/usr/bin:/bin"})
        self.start_grid()
        (self.folder / "open").touch()
        self.wait_arguments("site", [["gate=open"]])
        (self.folder / "fail").touch()
        self.wait_rollout("failed")
        self.wait_arguments("site", [["red"]] * 2)


if __name__ == "__main__":
    unittest.main()
