"""Agents and commands of the released version beside those of this build, and an agent's folder across the upgrade."""

import json
import shutil
import socket
import unittest
from pathlib import Path

from support.api import events
from support.arbiters import Etcd
from support.commands import run
from support.equal_servers import EqualServersTest
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.nodes import is_alive
from support.program import Program
from support.run_test import PLAIN, RunTest, ask
from support.services import Agent, Web, ttl, wait_equal
from support.takeover import PATIENT
from test_agent_reload import DNS_QUERY, answer_count
from test_local_locator import repeating
from test_stored_data_agents import srv_ports
from test_upgrade import RELEASED, version_of, wait_same_digest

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
        self.server.consul.put("maintenance?enable=true&token=" + self.server.token)
        self.wait_health({"a/db": "critical"}, "db")

    def test_the_logs_on_both_machines_are_followed(self):
        self.command_of(self.plain_program, "run", "web", "--copies", 2, "--on", "a,n", "--", "./web", "{port}",
                        "say=first")
        follower = self.enterContext(Program("env", f"MUSTER_TOKEN={self.server.token}",
                                             *self.command("logs", "web", "--follow")))
        wait_until(lambda: len(follower.lines) == 2, "the follower has the first lines")
        for number, port in enumerate([*self.copies(2)] * 2, start=1):
            ask(port, f"/write/{number}/{number}")
            follower.wait_line(rf"\.{number}$")

    def test_a_machine_with_many_checks_and_a_script_stays_listed(self):
        folder = Path(self.grid.directory, "services")
        folder.mkdir()
        checks = [{"name": f"job{number:02}", **ttl()} for number in range(20)]
        script = {"args": ["true"], "interval": "1s"}
        (folder / "a.json").write_text(json.dumps({"checks": checks, "service": {"name": "db", "check": script}}))
        current = self.add("m", MUSTER, self.server, "--services", folder, "--script-checks").start()
        self.wait_health({"m/db": "passing"}, "db")
        current.consul.put("check/fail/job19?token=" + self.server.token)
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

    def test_a_slave_of_the_other_version_has_the_same_digest_after_each_kind_of_change(self):
        slave = self.add("b", self.plain_program, "--server", self.server).start()
        run_web = ("run", "web", "--on", "n", "--", "./web")
        for command in ((*run_web, "red"), (*run_web, "blue"),
                        ("run", "web", "--keep", "--start-first", "--delay", "5ms", "--env", "V=2"),
                        ("app", "rollback", "web"), ("token", "create", "ci"), ("app", "remove", "web")):
            self.command_of(self.server_program, *command)
            wait_same_digest(self.server.data / "registry", slave.data / "registry")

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


class ReleasedServerTest(EachDirection, AgentsTest):
    server_program, plain_program = RELEASED, MUSTER


class ReleasedPlainAgentTest(EachDirection, AgentsTest):
    server_program, plain_program = MUSTER, RELEASED


class MixedBootstrapTest(EqualServersTest):
    def test_a_current_server_bootstraps_a_grid_with_a_released_one(self):
        self.b.program = RELEASED
        self.bootstrap(self.a)

    def test_a_released_server_bootstraps_a_grid_with_current_ones(self):
        self.b.program = RELEASED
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


class RollingUpgradeTest(AgentsTest):
    def setUp(self):
        super().setUp()
        self.start_pair(RELEASED, RELEASED)
        self.target = self.enterContext(Web())
        self.command_of(RELEASED, "run", "web", "--copies", 2, "--check", "/health", "--", "./web")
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


class CallersTest(AgentsTest):
    """Two servers with an arbiter and the plain agent `n` start with the released version. At `n`, a caller looks a
    program up over HTTP and DNS for each call."""

    def setUp(self):
        etcd = self.enterContext(Etcd())
        super().setUp()
        self.grid.properties.update(PATIENT)
        self.replicas = [self.add(name, RELEASED, "--server", "--etcd", etcd.endpoints[0]) for name in "ab"]
        for server in self.replicas:
            server.servers = self.replicas
            server.start(wait=False)
        self.server = self.wait_master(*self.replicas)
        wait_until(lambda: self.server.token, "the master has written the token")
        self.agent = self.add("n", RELEASED, *self.replicas).start()
        self.command_of(RELEASED, "run", "web", "--on", "n", "--", "./web")
        self.wait_health({"n/web-1": "passing"}, "web")
        self.resolver = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        self.resolver.settimeout(WAIT_MAX_S)
        self.answers = []

    def wait_master(self, *servers):
        """Waits until one of these servers is the master, and the others could take over. Returns the master."""
        def find():
            rows = {row["name"]: row for row in servers[0].api().get("/replicas")}
            [master] = [server for server in servers if rows[server.name]["role"] == "master"]
            rows = {row["name"]: (row["state"], row["takeover"]) for row in master.api().get("/replicas")}
            return all(rows[server.name] == ("active", "in_sync") for server in servers) and master
        return wait_until(find, "the servers are in sync")

    def call(self):
        self.resolver.sendto(DNS_QUERY, ("127.0.0.1", self.agent.dns_port))
        self.assertEqual(answer_count(self.resolver.recv(4096)), 1)
        [entry] = self.agent.consul.get("health/service/web?passing")
        self.answers.append(ask(entry["Service"]["Port"])["pid"])

    def wait_calls(self):
        count = len(self.answers) + 20
        wait_until(lambda: len(self.answers) >= count, "further calls are answered")

    def settle(self):
        """Returns the master."""
        master = self.wait_master(*self.replicas)
        for server in self.replicas:
            wait_equal(lambda: [node["state"] for node in server.api().get("/nodes")], ["up"] * 3)
        self.wait_health({"n/web-1": "passing"}, "web")
        wait_same_digest(*(server.data / "registry" for server in self.replicas))
        self.wait_calls()
        return master

    def upgrade(self, agent):
        self.install(agent, MUSTER)
        agent.reload()
        self.settle()

    def upgrade_plain_agent(self):
        self.upgrade(self.agent)

    def upgrade_servers_with_a_failover_in_each_direction(self):
        first_master = self.settle()
        [first_slave] = [server for server in self.replicas if server is not first_master]
        self.upgrade(first_slave)
        for master, slave in ((first_master, first_slave), (first_slave, first_master)):
            self.assertIs(self.settle(), master)
            master.kill()
            self.wait_master(slave)
            self.wait_calls()
            master.start()
        self.settle()
        self.upgrade(first_master)

    def assert_no_call_fails(self, *steps):
        with repeating(self.call):
            for step in steps:
                step()
        self.assertEqual(list(set(self.answers)), self.starts())

    def test_no_call_fails_during_a_rolling_upgrade_with_failovers_if_the_plain_agent_is_upgraded_last(self):
        self.assert_no_call_fails(self.upgrade_servers_with_a_failover_in_each_direction, self.upgrade_plain_agent)

    def test_no_call_fails_during_a_rolling_upgrade_with_failovers_if_the_plain_agent_is_upgraded_first(self):
        self.assert_no_call_fails(self.upgrade_plain_agent, self.upgrade_servers_with_a_failover_in_each_direction)


class DowngradeTest(AgentsTest):
    def test_the_release_runs_on_the_current_data_without_a_conversion(self):
        self.start_pair(MUSTER, MUSTER)
        self.command_of(MUSTER, "run", "web", "--copies", 2, "--stable", "100ms", "--", "./web", "red")
        self.command_of(RELEASED, "db", "check", self.server.data / "registry")
        for agent in (self.agent, self.server):
            self.assertEqual(agent.stop(), 0)
            self.install(agent, RELEASED)
            agent.start()
            self.assertNotRegex(agent.log(), "state_file_unusable|grid_forgotten")
        wait_equal(lambda: [copy["arguments"] for copy in self.copies(2).values()], [["red"]] * 2)
        self.assertEqual(self.server.api().get("/applications/web")["strategy"]["stable"], "100ms")


if __name__ == "__main__":
    unittest.main()
