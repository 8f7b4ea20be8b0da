"""Agents and commands of the released version beside those of this build, and an agent's folder across the upgrade."""

import json
import os
import shutil
import signal
import unittest
from pathlib import Path

from support.api import events
from support.commands import run
from support.equal_servers import EqualServersTest
from support.grid import MUSTER, wait_until
from support.nodes import is_alive
from support.run_test import PLAIN, RunTest, ask
from support.services import Agent, Web, ttl, wait_equal
from test_stored_data_agents import srv_ports
from test_upgrade import RELEASED, RELEASED_0_3, RELEASED_0_4, RELEASED_0_5, RELEASED_0_6, RELEASED_0_7, version_of

TAGGED = {"wan": {"Address": "192.0.2.1", "Port": 443}}


class AgentsTest(RunTest):
    """Each agent has a certificate and runs programs. Its program is a link, which `install` replaces."""

    def add(self, name, program, *words):
        certificate = self.grid.certificate(name, *(["--server"] if "--server" in words else []))
        agent = self.grid.add_agent(name, *words, "--run-programs", "--tls", certificate, "--meta", f"rack={name}")
        agent.program = str(Path(agent.directory, "muster"))
        self.install(agent, program)
        return agent

    def install(self, agent, program):
        Path(agent.program).unlink(missing_ok=True)
        Path(agent.program).symlink_to(program)

    def start_pair(self, server_program, plain_program):
        """Starts the server `a` and the plain agent `n`. Commands go to `n`."""
        self.server = self.add("a", server_program, "--server").start()
        self.agent = self.add("n", plain_program, self.server).start()

    def command_of(self, program, *words, status=0):
        """Runs a command of this program as administrator. Returns its standard output and standard error."""
        result = run("env", "-C", self.folder, f"MUSTER_ADDR={self.agent.address}", f"MUSTER_TOKEN={self.server.token}",
                     f"MUSTER_CACERT={self.grid.directory}/ca/ca.pem", program, *map(str, words))
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def wait_health(self, expected, service):
        for agent in self.grid.agents:
            agent.wait_health(expected, service)

    def copies(self, count):
        """Waits until so many copies of `web` pass. Returns what each says about itself, by its port."""
        return {port: ask(port) for port in self.wait_ports(count)}


class EachDirection:
    """The server runs `server_program`, and the plain agent `plain_program`."""

    def setUp(self):
        super().setUp()
        self.start_pair(self.server_program, self.plain_program)

    def test_both_list_the_same_instances_and_follow_their_changes(self):
        self.assertEqual({node["name"]: node["version"] for node in self.agent.api().get("/nodes")},
                         {"a": version_of(self.server_program), "n": version_of(self.plain_program)})
        web = self.enterContext(Web())
        self.server.consul.register("db", Name="db", Tags=["v1"], Meta={"zone": "a"}, Check=ttl())
        self.agent.consul.register("db", Name="db", TaggedAddresses=TAGGED, Weights={"Passing": 3, "Warning": 2},
                                   Check={"HTTP": web.url, "Interval": "100ms"})
        self.wait_health({"a/db": "passing", "n/db": "passing"}, "db")
        for agent in self.grid.agents:
            first, second = agent.consul.get("health/service/db")
            self.assertEqual((first["Node"]["Meta"], first["Service"]["Tags"], first["Service"]["Meta"]),
                             ({"rack": "a"}, ["v1"], {"zone": "a"}))
            self.assertEqual((second["Node"]["Meta"], second["Service"]["TaggedAddresses"]["wan"],
                              second["Service"]["Weights"]),
                             ({"rack": "n"}, TAGGED["wan"], {"Passing": 3, "Warning": 2}))
            self.assertEqual(self.ports("db", agent), [80, 80])

        self.server.consul.put("check/warn/service:db")
        web.response = b"HTTP/1.0 500 Broken\r\n\r\n"
        self.wait_health({"a/db": "warning", "n/db": "critical"}, "db")
        self.agent.consul.put("service/deregister/db")
        self.server.consul.put("maintenance?enable=true")
        self.wait_health({"a/db": "critical"}, "db")

    def test_a_machine_with_many_checks_and_a_script_stays_listed(self):
        folder = Path(self.grid.directory, "services")
        folder.mkdir()
        checks = [{"name": f"job{number:02}", **ttl()} for number in range(20)]
        script = {"args": ["true"], "interval": "1s"}
        (folder / "a.json").write_text(json.dumps({"checks": checks, "service": {"name": "db", "check": script}}))
        current = self.add("m", MUSTER, self.server, "--services", folder, "--script-checks").start()
        self.wait_health({"m/db": "passing"}, "db")
        current.consul.put("check/fail/job19")
        self.wait_health({"m/db": "critical"}, "db")

    def test_the_instances_of_the_plain_agent_go_when_it_stops_and_are_critical_when_it_is_killed(self):
        self.agent.consul.register("w")
        self.server.wait_health({"n/w": "passing"})
        self.assertEqual(self.agent.stop(), 0)
        self.server.wait_health({})
        self.agent.start()
        self.server.wait_health({"n/w": "passing"})
        self.agent.kill()
        self.server.wait_health({"n/w": "critical"})

    def test_the_plain_agent_accepts_the_grids_tokens_and_passes_requests_and_streams_on(self):
        admin = self.agent.api(self.server.token)
        token = admin.post("/tokens/ci?right=register")["token"]
        caller = Agent(self.agent.http_port, headers={"X-Forwarded-For": "10.1.2.3", "X-Consul-Token": token})
        stream = events(self.enterContext(admin.open("GET", "/stream")))
        self.assertEqual(set(next(stream)[1]["nodes"]), {"a", "n"})
        wait_until(lambda: caller.get("catalog/services"), "the token counts")
        caller.register("w", Address="127.0.0.1")
        self.assertTrue(any("web" in data.get("services", {}) for _, data in stream))
        admin.call("DELETE", "/tokens/ci")
        wait_until(lambda: caller.get("catalog/services", status=403), "the removed token counts no longer")

    def test_a_caller_at_the_plain_agent_wakes_a_service(self):
        self.command_of(self.plain_program, "run", "web", "--on-demand", "--on", "a", "--", "./web")
        wait_until(self.agent.health, "the plain agent knows the service")
        self.assertEqual(self.starts(), [])
        [entry] = self.agent.consul.get("health/service/web?passing&wake")
        self.assertEqual([ask(entry["Service"]["Port"])["pid"]], self.starts())

    def test_a_second_server_of_the_other_version_replicates_and_becomes_the_master(self):
        second = self.add("b", self.plain_program, "--server", self.server).start()
        self.agent.consul.register("w")
        second.wait_health({"n/w": "passing"})
        self.command_of(MUSTER, "replicas", "promote", "b")
        wait_equal(lambda: {row["name"]: (row["role"], row["state"]) for row in second.api().get("/replicas")},
                   {"a": ("slave", "active"), "b": ("master", "active")})
        self.assertEqual(self.server.stop(), 0)
        second.consul.register("w")
        for agent in (second, self.agent):
            agent.wait_health({"b/w": "passing", "n/w": "passing"})
        wait_until(lambda: self.command_of(MUSTER, "token", "create", "later"), "the new master takes changes")


class EachDirectionSince050(EachDirection):
    def test_a_slave_of_the_other_version_keeps_the_versions_and_its_command_rolls_back(self):
        slave = self.add("b", self.plain_program, "--server", self.server).start()
        for colour in ("red", "blue"):
            self.command_of(self.server_program, "run", "web", "--on", "n", "--delay", "0s", "--stable", "100ms", "--",
                            "./web", colour)
        wait_equal(lambda: len(slave.api().get("/applications/web/versions")), 2)
        self.command_of(self.plain_program, "app", "rollback", "web", "--delay", "0s")
        self.assertEqual([copy["arguments"] for copy in self.copies(1).values()], [["red"]])

    def test_a_revocation_reaches_a_slave_and_a_plain_agent_of_the_other_version(self):
        slave = self.add("b", self.plain_program, "--server", self.server).start()
        self.assertNotIn("too old", self.server.muster("nodes", "revoke", "n"))
        self.agent.wait_log("event=own_certificate_revoked")
        wait_equal(lambda: [row["name"] for row in slave.api(self.server.token).get("/revocations")], ["n"])


class EachDirectionSince060(EachDirectionSince050):
    def test_a_slave_replaces_the_dead_master(self):
        self.agent = self.add("b", self.plain_program, "--server", self.server).start()
        third = self.add("c", self.server_program, "--server", self.server).start()
        self.server.kill()
        for slave in (self.agent, third):
            wait_until(lambda: "no_master" in slave.muster("status"), "the slave has noticed the loss")
        self.command_of(MUSTER, "replicas", "promote", "c")

    def test_both_run_and_register_instances_with_named_ports_and_answer_for_those_of_the_other(self):
        self.command_of(self.plain_program, "run", "web", "--copies", 2, "--on", "a,n", "--", "./web", "{port}",
                        "{port.admin}")
        ports = sorted(int(copy["environment"]["PORT_ADMIN"]) for copy in self.copies(2).values())
        for number, agent in enumerate(self.grid.agents, start=1):
            agent.consul.register("db", Name="db", Port=0, Ports=[{"Name": "sql", "Port": 5432, "Default": True},
                                                                  {"Name": "admin", "Port": number}])
        for agent in self.grid.agents:
            wait_equal(lambda: srv_ports(agent, "web.service.admin.port.consul"), ports)
            wait_equal(lambda: srv_ports(agent, "db.service.admin.port.consul"), [1, 2])


class EachDirectionSince070(EachDirectionSince060):
    def test_events_include_the_log_of_a_slave_of_the_other_version(self):
        self.command_of(MUSTER, "run", "web", "--on", "n", "--", "./web")
        slave = self.add("b", self.plain_program, "--server", self.server).start()
        wait_until(lambda: slave.api(self.server.token).post("/servers/web-1/signal?signal=SIGCONT") or True,
                   "the slave reaches the node")
        for program in (self.server_program, self.plain_program):
            wait_until(lambda: "signal_server" in self.command_of(program, "events"), "it shows the slave's event")
            self.assertNotIn("cannot be read", self.command_of(program, "events"))

    def test_a_slave_of_the_other_version_stores_the_strategy_and_its_command_follows_it(self):
        slave = self.add("b", self.plain_program, "--server", self.server).start()
        self.command_of(self.server_program, "run", "web", "--on", "n", "--start-first", "--delay", "5ms", "--",
                        "./web")
        self.command_of(self.plain_program, "run", "web", "--keep", "--env", "V=2")
        wait_equal(lambda: [one["id"] for one in slave.api().get("/servers")], ["web-1b"])
        self.assertEqual(slave.api().get("/applications/web")["strategy"],
                         {"order": "start-first", "delay": "5ms", "stable": "0s"})


class EachDirectionSince080(EachDirectionSince070):
    def test_a_restart_at_a_slave_of_the_other_version_spares_the_last_instance(self):
        self.command_of(self.server_program, "run", "web", "--copies", 2, "--on", "a,n", "--delay", "0s", "--", "./web")
        self.agent = self.add("b", self.plain_program, "--server", self.server).start()
        self.command_of(self.plain_program, "nodes", "drain", "a", "--delay", "0s")
        restart = ("servers", "restart", "web-2", "--delay", "0s")
        self.assertIn("which is drained", self.command_of(self.plain_program, *restart, status=1))
        self.assertEqual(len(self.starts()), 2)
        self.command_of(self.plain_program, *restart, "--allow-down")
        wait_equal(lambda: len(self.starts()), 3)

    def test_the_plain_agent_keeps_its_program_when_the_server_has_lost_its_data(self):
        self.command_of(self.server_program, "run", "web", "--on", "n", "--", "./web")
        self.assertEqual(self.server.stop(), 0)
        shutil.rmtree(self.server.data)
        self.server.start()
        wait_until(lambda: "servers_kept" in self.server.muster("status"), "it is a problem")
        self.wait_health({"n/web-1": "passing"}, "web")
        [pid] = self.starts()
        self.command_of(self.plain_program, "app", "remove", "web")
        wait_until(lambda: not is_alive(pid), "the program has exited")


class ReleasedServerTest(EachDirectionSince080, AgentsTest):
    server_program, plain_program = RELEASED, MUSTER


class ReleasedPlainAgentTest(EachDirectionSince080, AgentsTest):
    server_program, plain_program = MUSTER, RELEASED


class MixedBootstrapTest(EqualServersTest):
    released = RELEASED

    def test_a_current_server_bootstraps_a_grid_with_a_released_one(self):
        self.b.program = self.released
        self.bootstrap(self.a)

    def test_a_released_server_bootstraps_a_grid_with_current_ones(self):
        self.b.program = self.released
        self.bootstrap(self.b)


class EachCommand:
    """The commands are those of `program`, and both agents run `agent_program`."""

    def setUp(self):
        super().setUp()
        self.start_pair(self.agent_program, self.agent_program)

    def test_an_application_is_deployed_listed_changed_and_removed(self):
        file = self.folder / "app.xml"
        for colour in ("red", "blue"):
            server = self.server_xml(PLAIN | {"Muster.Check": "http://localhost:{port}/"}, colour)
            file.write_text(f'<icegrid><application name="shop"><node name="n">{server}</node></application></icegrid>')
            self.command_of(self.program, "app", "sync", file, "--wait")
            self.assertEqual([copy["arguments"] for copy in self.copies(1).values()], [[colour]])
            self.assertRegex(self.command_of(self.program, "app", "list"), r"(?m)^shop\b")
        self.command_of(self.program, "app", "remove", "shop")
        self.assertNotIn("shop", self.command_of(self.program, "app", "list"))
        self.wait_health({}, "web")
        wait_until(lambda: not any(map(is_alive, self.starts())), "the program has ended")

    def run_web(self, program, argument, status=0):
        return self.command_of(program, "run", "web", "--copies", 2, "--check", "/health", "--delay", "0s", "--",
                               "./web", argument, status=status)

    def arguments(self):
        return [copy["arguments"] for copy in self.copies(2).values()]

    def test_copies_are_run_and_rolled_and_a_bad_update_is_taken_back(self):
        for colour in ("red", "blue"):
            self.assertIn("web: 2 of 2 passing", self.run_web(self.program, colour))
            self.assertEqual(self.arguments(), [[colour]] * 2)
        self.run_web(self.program, "exit=1", status=1)
        wait_equal(self.arguments, [["blue"]] * 2)

    def test_the_same_command_of_the_other_version_restarts_no_copy(self):
        self.run_web(self.agent_program, "red")
        before = self.copies(2)
        self.assertIn("Nothing has changed", self.run_web(self.program, "red"))
        self.assertEqual(self.copies(2), before)


class CurrentCommandsTest(EachCommand, AgentsTest):
    program, agent_program = MUSTER, RELEASED


class ReleasedCommandsTest(EachCommand, AgentsTest):
    program, agent_program = RELEASED, MUSTER


class StrategyWith060Test(AgentsTest):
    def test_it_is_stored_only_when_all_replicas_can_read_it(self):
        self.start_pair(RELEASED_0_6, RELEASED_0_6)
        slave = self.add("b", RELEASED_0_6, "--server", self.server).start()
        for colour in ("red", "green"):
            self.command_of(RELEASED_0_6, "run", "web", "--on", "n", "--start-first", "--", "./web", colour)
        for upgraded, delay, copy in ((self.server, "1s", "web-1"), (slave, "5ms", "web-1b")):
            self.install(upgraded, MUSTER)
            upgraded.reload()
            wait_equal(lambda: [one["state"] for one in self.server.api().get("/replicas")], ["active"] * 2)
            text = self.command_of(MUSTER, "run", "web", "--keep", "--delay", "5ms", "--env", f"V={delay}")
            self.assertEqual("is not stored" in text, upgraded is self.server)
            for _ in range(2):
                self.command_of(RELEASED_0_6, "app", "rollback", "web")
            self.assertEqual([one["id"] for one in slave.api().get("/servers")], [copy])
            self.assertEqual(self.server.api().get("/applications/web")["strategy"],
                             {"order": "start-first", "delay": delay, "stable": "0s"})


class RollingUpgradeTest(AgentsTest):
    released = RELEASED

    def setUp(self):
        super().setUp()
        self.start_pair(self.released, self.released)
        self.target = self.enterContext(Web())
        self.command_of(self.released, "run", "web", "--copies", 2, "--check", "/health", "--", "./web")
        for agent in self.grid.agents:
            agent.consul.register("renewed", Name="db", Tags=["v1"], TaggedAddresses=TAGGED, Check=ttl())
            agent.consul.put("check/warn/service:renewed")
            agent.consul.register("called", Name="db", Check={"HTTP": self.target.url, "Interval": "100ms"})

    def wait_checks(self, renewed, called):
        self.wait_health({"a/renewed": renewed, "n/renewed": renewed, "a/called": called, "n/called": called}, "db")

    def registrations(self):
        return [agent.consul.get("agent/services") for agent in self.grid.agents]

    def pids(self):
        return {server["id"]: (server["node"], server["pid"])
                for server in json.loads(self.command_of(MUSTER, "servers", "list", "--json"))}

    def check_upgrade(self, agents, replace_process):
        self.wait_checks("warning", "passing")
        registrations, copies, pids = self.registrations(), self.copies(2), self.pids()
        self.assertEqual({node for node, _ in pids.values()}, {"a", "n"})
        for agent in agents:
            self.install(agent, MUSTER)
            replace_process(agent)
            self.assertEqual(Path(f"/proc/{agent.process.pid}/exe").readlink(), Path(MUSTER).resolve())
            agent.wait_log("event=server_adopted")
            self.wait_checks("warning", "passing")
            self.assertEqual(self.registrations(), registrations)
            wait_equal(self.pids, pids)
            self.assertEqual(self.copies(2), copies)
        self.assertCountEqual(self.starts(), [pid for _, pid in pids.values()])

        self.target.response = b"HTTP/1.0 500 Broken\r\n\r\n"
        for agent in agents:
            agent.consul.put("check/pass/service:renewed")
        self.wait_checks("passing", "critical")
        self.command_of(MUSTER, "app", "remove", "web")
        wait_until(lambda: not any(map(is_alive, self.starts())), "the adopted programs have ended")

    def test_registrations_and_programs_stay_when_the_server_reloads_first(self):
        self.check_upgrade((self.server, self.agent), lambda agent: agent.reload())

    def test_registrations_and_programs_stay_when_the_plain_agent_reloads_first(self):
        self.check_upgrade((self.agent, self.server), lambda agent: agent.reload())

    def test_registrations_and_programs_stay_when_released_agents_are_killed(self):
        def kill_and_start(agent):
            agent.kill()
            agent.start()
        self.check_upgrade((self.server, self.agent), kill_and_start)


class ServerOf070Test(EachDirectionSince070, AgentsTest):
    server_program, plain_program = RELEASED_0_7, MUSTER


class PlainAgentOf070Test(EachDirectionSince070, AgentsTest):
    server_program, plain_program = MUSTER, RELEASED_0_7


class MixedBootstrapWith070Test(MixedBootstrapTest):
    released = RELEASED_0_7


class CurrentCommandsWith070Test(CurrentCommandsTest):
    agent_program = RELEASED_0_7


class CommandsOf070Test(ReleasedCommandsTest):
    program = RELEASED_0_7


class RollingUpgradeFrom070Test(RollingUpgradeTest):
    released = RELEASED_0_7


class EachDirectionWith060(EachDirectionSince060):
    def test_events_name_the_log_that_needs_an_upgrade(self):
        self.agent = self.add("b", self.plain_program, "--server", self.server).start()
        wait_until(lambda: "log of replica 'b' cannot be read" in self.command_of(MUSTER, "events"), "it warns")
        self.assertIn("add_token", self.command_of(MUSTER, "events"))


class ServerOf060Test(EachDirectionWith060, AgentsTest):
    server_program, plain_program = RELEASED_0_6, MUSTER


class PlainAgentOf060Test(EachDirectionWith060, AgentsTest):
    server_program, plain_program = MUSTER, RELEASED_0_6


class CurrentCommandsWith060Test(CurrentCommandsTest):
    agent_program = RELEASED_0_6


class CommandsOf060Test(ReleasedCommandsTest):
    program = RELEASED_0_6


class RollingUpgradeFrom060Test(RollingUpgradeTest):
    released = RELEASED_0_6


class EachDirectionWith050(EachDirectionSince050):
    def test_a_program_with_named_ports_is_placed_on_the_new_machines_if_the_master_is_new(self):
        is_new = self.server_program == MUSTER
        self.command_of(MUSTER, "run", "web", "--copies", "2", "--", "./web", "{port}", "{port.a}",
                        status=int(not is_new))
        self.assertEqual([server["node"] for server in self.server.api().get("/servers")], ["a", "a"] if is_new else [])

    def test_named_ports_reach_no_old_machine_and_an_old_agent_lists_the_default_port(self):
        text = self.command_of(MUSTER, "run", "web", "--on", "n", "--", "./web", "{port.http}", status=1)
        self.assertRegex(text, "too old for (a|a server's|the server's) named port|Ports: no such property")
        self.assertEqual(self.starts(), [])
        new, old = (self.server, self.agent) if self.server_program == MUSTER else (self.agent, self.server)
        new.consul.register("w", Port=0, Ports=[{"Name": "a", "Port": 1}, {"Name": "b", "Port": 2, "Default": True}])
        wait_equal(lambda: self.ports(agent=old), [2])


class ServerOf050Test(EachDirectionWith050, AgentsTest):
    server_program, plain_program = RELEASED_0_5, MUSTER


class PlainAgentOf050Test(EachDirectionWith050, AgentsTest):
    server_program, plain_program = MUSTER, RELEASED_0_5


class CurrentCommandsWith050Test(CurrentCommandsTest):
    agent_program = RELEASED_0_5


class CommandsOf050Test(ReleasedCommandsTest):
    program = RELEASED_0_5


class RollingUpgradeFrom050Test(RollingUpgradeTest):
    released = RELEASED_0_5


class RevocationWith040Test(AgentsTest):
    def test_the_command_names_the_machines_that_are_too_old_to_obey(self):
        self.start_pair(MUSTER, RELEASED_0_4)
        self.add("b", RELEASED_0_4, "--server", self.server).start()
        self.assertRegex(self.server.muster("nodes", "revoke", "lost"), "too old to enforce.*replica 'b'.*node 'n'")
        for daemon in ("replica 'b'", "node 'n'"):
            wait_until(lambda: f"{daemon} is too old to refuse" in self.server.muster("status"), "it is a problem")

    def test_a_released_master_does_not_pretend_to_revoke(self):
        self.start_pair(RELEASED_0_4, MUSTER)
        slave = self.add("b", MUSTER, "--server", self.server).start()
        for agent in (self.server, self.agent, slave):
            self.assertIn("too old", agent.muster("nodes", "revoke", "n", token=self.server.token, status=1))

    def test_a_released_certificate_runs_programs_until_it_is_revoked(self):
        self.server = self.add("a", MUSTER, "--server").start()
        self.agent = self.add("n", MUSTER, self.server)
        folder = Path(self.grid.directory, "ca-n")
        shutil.rmtree(folder)
        made = run(RELEASED_0_4, "tls", "certificate", "n", "--ca", folder.with_name("ca"), "--out", folder)
        self.assertEqual(made.returncode, 0, made.stderr)
        self.agent.start()
        self.command_of(MUSTER, "run", "web", "--on", "n", "--", "./web")
        self.assertIn("web: web-1", self.server.muster("nodes", "revoke", "n"))
        self.agent.wait_log("event=own_certificate_revoked")


class UpdateWith040Test(AgentsTest):
    def run_web(self, argument, *options, status=0):
        return self.command_of(MUSTER, "run", "web", "--delay", "0s", *options, "--", "./web", argument, status=status)

    def versions(self):
        return len(self.server.api().get("/applications/web/versions"))

    def test_versions_are_kept_once_the_last_replica_is_upgraded(self):
        self.start_pair(MUSTER, RELEASED_0_4)
        slave = self.add("b", RELEASED_0_4, "--server", self.server).start()
        for colour in ("red", "blue"):
            self.run_web(colour)
        self.assertIn("upgrade replica 'b'", self.run_web("green", "--stable", "1s", status=1))
        self.assertEqual((self.versions(), slave.api().get("/applications/web")["revision"]), (1, 2))
        self.install(slave, MUSTER)
        slave.reload()
        wait_equal(lambda: [(row["version"], row["state"]) for row in self.server.api().get("/replicas")],
                   [(version_of(MUSTER), "active")] * 2)
        self.run_web("green", "--stable", "100ms")
        self.assertEqual(self.versions(), 2)
        self.command_of(MUSTER, "app", "rollback", "web", "--delay", "0s")
        self.assertEqual([copy["arguments"] for copy in self.copies(1).values()], [["blue"]])

    def test_a_released_node_gets_no_program_with_a_file_of_variables(self):
        self.start_pair(MUSTER, RELEASED_0_4)
        (self.folder / "env").touch()
        self.assertIn("too old", self.run_web("red", "--on", "n", "--env-file", "env", status=1))
        printed = self.command_of(MUSTER, "run", "web", "--on", "a", "--env-file", "env", "--print", "--", "./web")
        (self.folder / "web.xml").write_text(printed.replace('node name="a"', 'node name="n"'))
        self.assertIn("too old", self.command_of(MUSTER, "app", "sync", "web.xml", status=1))
        plain, self.agent = self.agent, self.server
        plain.stop()
        self.assertIn("too old", self.command_of(MUSTER, "app", "sync", "web.xml", status=1))
        self.server.stop()
        self.server.start()
        self.command_of(MUSTER, "app", "sync", "web.xml")
        plain.start()
        wait_until(lambda: "too old for the environment file" in self.server.muster("status"), "it is a problem")
        self.assertEqual(self.starts(), [])

    def test_the_output_of_an_adopted_program_is_still_shown(self):
        self.start_pair(RELEASED_0_4, RELEASED_0_4)
        self.run_web("say=hello", "--on", "n")
        self.install(self.agent, MUSTER)
        self.agent.reload()
        wait_equal(lambda: self.command_of(MUSTER, "logs", "web"), "hello\n")
        self.command_of(MUSTER, "servers", "restart", "web-1", "--delay", "0s")
        self.assertRegex(self.command_of(MUSTER, "logs", "web", "-t"), "Z hello")


class DowngradeTest(AgentsTest):
    released = RELEASED

    def test_the_release_runs_on_the_current_data_without_a_conversion(self):
        self.start_pair(MUSTER, MUSTER)
        self.command_of(MUSTER, "run", "web", "--copies", 2, "--stable", "100ms", "--", "./web", "red")
        self.command_of(self.released, "db", "check", self.server.data / "registry")
        for agent in (self.agent, self.server):
            self.assertEqual(agent.stop(), 0)
            self.install(agent, self.released)
            agent.start()
            self.assertNotRegex(agent.log(), "state_file_unusable|grid_forgotten")
        wait_equal(lambda: [copy["arguments"] for copy in self.copies(2).values()], [["red"]] * 2)
        self.assertEqual(self.server.api().get("/applications/web")["strategy"]["stable"], "100ms")


class DowngradeTo070Test(DowngradeTest):
    released = RELEASED_0_7


class DowngradeTo060Test(AgentsTest):
    def test_the_guides_steps_do_not_leave_programs_stopped_if_the_release_cannot_read_the_database(self):
        self.start_pair(MUSTER, MUSTER)
        slave = self.add("b", MUSTER, "--server", self.server).start()
        self.server.servers = slave.servers = self.agent.servers = [self.server, slave]
        self.command_of(MUSTER, "run", "web", "--copies", 3, "--check", "/health", "--stable", "100ms", "--", "./web",
                        "red")
        self.command_of(MUSTER, "nodes", "revoke", "stolen")
        database = self.server.data / "registry"
        self.assertIn("format 2", self.command_of(RELEASED_0_6, "db", "check", database, status=1))
        self.command_of(MUSTER, "db", "export", database, "grid.json")
        self.command_of(RELEASED_0_6, "db", "import", "grid.json", "registry.new")

        for agent in (slave, self.server):
            self.assertEqual(agent.stop(), 0)
            self.install(agent, RELEASED_0_6)
            (agent.data / "registry").rename(agent.data / "registry.old")
        (self.folder / "registry.new").rename(database)
        shutil.copy2(self.server.data / "registry.old/revocations", database)
        self.server.start(wait=False)
        slave.start()
        self.assertEqual(self.agent.stop(), 0)
        self.install(self.agent, RELEASED_0_6)
        self.agent.start()
        self.assertEqual([copy["arguments"] for copy in self.copies(3).values()], [["red"]] * 3)
        self.assertIn("3 of 3 passing", self.command_of(RELEASED_0_6, "run", "web", "--keep", "--", "./web", "blue"))
        self.assertEqual([one["name"] for one in slave.api(self.server.token).get("/revocations")], ["stolen"])


class GoingBackTo040Test(AgentsTest):
    def test_a_reload_into_the_release_is_refused_but_a_restart_goes_back(self):
        self.start_pair(MUSTER, MUSTER)
        self.agent.consul.register("w")
        for agent in (self.agent, self.server):
            self.install(agent, RELEASED_0_4)
            agent.signal(signal.SIGUSR2)
            agent.wait_log(f"muster {version_of(RELEASED_0_4)}, which cannot read the state files")
            self.assertEqual(agent.stop(), 0)
            agent.start()
            self.wait_health({"n/w": "passing"}, "web")


class PromotionWith040Test(AgentsTest):
    def test_a_promotion_without_force_does_not_stop_the_program_of_a_released_node(self):
        self.start_pair(MUSTER, RELEASED_0_4)
        slave = self.add("b", MUSTER, "--server", self.server).start()
        self.agent.wait_log("event=session_opened replica=b")
        slave.stop()
        self.command_of(MUSTER, "run", "late", "--on", "n", "--check", "none", "--", "/usr/bin/tail", "-f",
                        f"--pid={os.getpid()}", "/dev/null")
        self.server.kill()
        slave.start(wait=False).wait_log("event=no_master")
        refusal = slave.muster("replicas", "promote", "b", token=self.server.token, status=1)
        self.assertRegex(refusal, "server 'late-1', which node 'n' runs; .* --force")


class ServerOf040Test(EachDirection, AgentsTest):
    server_program, plain_program = RELEASED_0_4, MUSTER


class PlainAgentOf040Test(EachDirection, AgentsTest):
    server_program, plain_program = MUSTER, RELEASED_0_4


class CurrentCommandsWith040Test(CurrentCommandsTest):
    agent_program = RELEASED_0_4


class CommandsOf040Test(ReleasedCommandsTest):
    program = RELEASED_0_4


class RollingUpgradeFrom040Test(RollingUpgradeTest):
    released = RELEASED_0_4


class ServerOf030Test(EachDirection, AgentsTest):
    server_program, plain_program = RELEASED_0_3, MUSTER


class PlainAgentOf030Test(EachDirection, AgentsTest):
    server_program, plain_program = MUSTER, RELEASED_0_3


class CurrentCommandsWith030Test(CurrentCommandsTest):
    agent_program = RELEASED_0_3


class CommandsOf030Test(ReleasedCommandsTest):
    program = RELEASED_0_3


class RollingUpgradeFrom030Test(RollingUpgradeTest):
    released = RELEASED_0_3


if __name__ == "__main__":
    unittest.main()
