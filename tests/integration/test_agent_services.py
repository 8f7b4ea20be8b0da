"""What an agent owns, and what clients see when an agent or a replica fails."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import signal
import socket
import threading
import time
import unittest
import uuid
from pathlib import Path

from support.agents import AgentGrid, health_of
from support.certificates import Authority
from support.damage import spoil
from support.grid import wait_until
from support.grpc_health import NOT_SERVING, SERVING, GrpcHealth
from support.services import Agent, Web, ttl, wait_equal
from support.stored import put_record


class Watcher:
    """Follows a service with blocking queries. `answers` has each answer that ended one, as a health or a failure."""

    def __init__(self, agent, service="web"):
        self._connection = http.client.HTTPConnection("127.0.0.1", agent.http_port)
        self._target = f"/v1/health/service/{service}?wait=10m&index="
        self._thread = threading.Thread(target=self._follow)
        self.answers = []

    def _follow(self):
        index = "0"
        with contextlib.suppress(OSError, http.client.HTTPException):
            while index:
                self._connection.request("GET", self._target + index)
                response = self._connection.getresponse()
                text, index = response.read(), response.headers["X-Consul-Index"]
                self.answers.append(health_of(json.loads(text)) if response.status == 200 else text)

    def wait(self, expected):
        """Returns all answers up to this one."""
        wait_equal(lambda: self.answers[-1], expected)
        return self.answers

    def __enter__(self):
        self._thread.start()
        wait_until(lambda: self.answers, "the watcher has an answer")
        return self

    def __exit__(self, *_):
        with contextlib.suppress(OSError, AttributeError):
            self._connection.sock.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        self._connection.close()


def passing(*instances):
    return dict.fromkeys(instances, "passing")


def is_stale(agent, service="web"):
    return agent.request("GET", "/v1/health/service/" + service)[1]["X-Muster-Stale"] == "true"


def register_all(agent, instances, **fields):
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(lambda instance: Agent(agent.http_port).register(instance, **fields), instances))


class AgentTest(unittest.TestCase):
    """A server `a`, and an agent `n` without a replica."""

    remove_after_s = 600

    def setUp(self):
        self.grid = self.enterContext(AgentGrid(Muster__Registry__Agents__RemoveAfter=self.remove_after_s))
        self.server = self.grid.add_server("a").start()
        self.agent = self.grid.add_agent("n", self.server, Muster__Agent__Services__RemoveAfterMin=0).start()
        self.consul = self.agent.consul

    def wait_everywhere(self, expected, service="web"):
        for agent in self.grid.agents:
            if agent.is_running():
                agent.wait_health(expected, service)


class OwnershipTest(AgentTest):
    def test_two_agents_have_the_same_ids_and_each_changes_only_its_own(self):
        for agent in (self.server, self.agent):
            agent.consul.register("w", Check=ttl())
        self.server.consul.register("only-a", Name="db", Check=ttl())
        self.consul.put("check/fail/service:w")
        self.wait_everywhere({"a/w": "passing", "n/w": "critical"})
        self.assertEqual((list(self.consul.get("agent/services")), list(self.consul.get("agent/checks"))),
                         (["w"], ["service:w"]))
        self.consul.get("agent/service/only-a", status=404)
        self.consul.put("check/fail/service:only-a", status=404)
        self.consul.put("service/maintenance/only-a?enable=true", status=404)
        self.agent.request("PUT", "/v1/agent/service/deregister/only-a")
        self.agent.request("PUT", "/v1/catalog/deregister", {"Node": "a", "ServiceID": "only-a"})
        self.consul.put("service/deregister/w")
        self.wait_everywhere(passing("a/w"))
        self.wait_everywhere(passing("a/only-a"), "db")

    def test_a_caller_reads_its_own_registration_at_once(self):
        for number in range(20):
            self.consul.register(f"w{number}")
            self.assertIn(f"n/w{number}", self.agent.health())
            self.consul.put(f"service/deregister/w{number}")
            self.assertEqual(self.agent.health(), {})

    def test_concurrent_registrations_all_survive_a_kill(self):
        instances = [f"w{number}" for number in range(200)]
        register_all(self.agent, instances, Check=ttl())
        self.consul.put("service/deregister/" + instances.pop())
        self.consul.put("service/maintenance/w0?enable=true")
        before = self.consul.get("agent/services")
        self.agent.kill()
        self.assertEqual(self.agent.start().consul.get("agent/services"), before)
        self.wait_everywhere(passing(*(f"n/{instance}" for instance in instances)) | {"n/w0": "critical"})

    def test_on_a_full_disk_a_registration_is_taken_back_and_checks_go_on(self):
        # A limit on the size of files has the same effect as a full disk.
        full = self.grid.add_agent("f", self.server).start(prefix=("prlimit", "--fsize=262144", "env",
                                                                   "--ignore-signal=XFSZ"))
        web = self.enterContext(Web())
        full.consul.register("checked", Name="db", Check={"HTTP": web.url, "Interval": "1s"})
        self.wait_everywhere(passing("f/checked"), "db")
        meta, stored = {f"key{number}": "x" * 500 for number in range(20)}, []
        for number in range(100):
            status, _, text = full.request("PUT", "/v1/agent/service/register",
                                           {"ID": f"w{number}", "Name": "web", "Meta": meta})
            if status != 200:
                break
            stored.append(f"f/w{number}")
        self.assertEqual(status // 100, 5, text)
        self.assertIn(str(full.data), text)
        self.assertEqual(full.health(), passing(*stored))
        web.response = b"HTTP/1.0 500 Broken\r\n\r\n"
        self.wait_everywhere({"f/checked": "critical"}, "db")
        self.wait_everywhere(passing(*stored))
        full.kill()
        self.assertEqual(full.start().health(), passing(*stored))

    def test_an_agent_with_the_name_of_a_live_one_does_not_displace_it(self):
        self.consul.register("w")
        twin = self.grid.add_agent("twin", self.server, IceGrid__Node__Name="n").start(wait=False)
        twin.wait_log("already")
        self.consul.register("x")
        self.server.wait_health(passing("n/w", "n/x"))


class ChecksTest(AgentTest):
    def test_the_agent_checks_localhost_and_dns_follows(self):
        web = self.enterContext(Web())
        self.consul.register("w", Check={"HTTP": f"http://localhost:{web.server_port}/", "Interval": "1s"})
        self.wait_everywhere(passing("n/w"))
        self.assertEqual(self.server.dig("+short", "web.service.consul"), "127.0.0.1\n")
        self.assertEqual(self.server.dig("+short", "n.node.consul"), "127.0.0.1\n")
        web.response = b"HTTP/1.0 500 Broken\r\n\r\n"
        self.wait_everywhere({"n/w": "critical"})
        self.assertEqual(self.server.dig("+short", "web.service.consul"), "")

    def test_a_ttl_expires_and_a_critical_instance_is_removed(self):
        self.consul.register("stays", Check=ttl("200ms"))
        self.consul.register("goes", Check=ttl("200ms", DeregisterCriticalServiceAfter="200ms"))
        self.wait_everywhere({"n/stays": "critical"})
        self.agent.kill()
        self.assertEqual(self.agent.start().health(), {"n/stays": "critical"})

    def test_restarts_do_not_keep_a_dead_instance_passing(self):
        self.consul.register("w", Check=ttl("5s"))

        def health_after_restart():
            self.agent.kill()
            return self.agent.start().health()

        self.assertEqual(health_after_restart(), {"n/w": "passing"})
        wait_equal(health_after_restart, {"n/w": "critical"})

    def assert_results_are_void_after(self, accident):
        self.consul.register("w", Check={"TTL": "1h"})
        self.consul.put("check/pass/service:w")
        self.agent.stop()
        accident(self.agent.data / "node/muster/services")
        self.assertEqual(self.agent.start().health(), {"n/w": "critical"})
        self.server.wait_health({"n/w": "critical"})

    def test_after_a_reboot_no_check_keeps_its_result(self):
        self.assert_results_are_void_after(lambda store: put_record(store, b"boot", str(uuid.uuid4()).encode()))

    def test_no_check_keeps_its_result_if_damage_hides_whether_the_machine_has_rebooted(self):
        boot_id = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
        self.assert_results_are_void_after(lambda store: spoil(store, boot_id))

    def test_a_check_of_the_node_counts_for_all_its_instances(self):
        for agent in (self.server, self.agent):
            agent.consul.register("w")
        self.consul.put("check/register", {"Name": "disk", **ttl()})
        self.consul.put("check/warn/disk")
        self.wait_everywhere({"a/w": "passing", "n/w": "warning"})
        self.assertCountEqual([check["CheckID"] for check in self.server.consul.get("health/node/n")],
                              ["serfHealth", "disk"])
        self.consul.put("check/deregister/disk")
        self.wait_everywhere(passing("a/w", "n/w"))

    def test_maintenance_of_the_node_outlasts_a_kill(self):
        self.consul.register("w")
        self.consul.put("maintenance?enable=true&reason=new+disk")
        self.agent.kill()
        self.agent.start()
        self.wait_everywhere({"n/w": "critical"})
        self.assertEqual([check["Notes"] for check in self.server.consul.get("health/state/critical")], ["new disk"])
        self.assertEqual(self.server.dig("+short", "web.service.consul"), "")
        self.consul.put("maintenance?enable=false")
        self.wait_everywhere(passing("n/w"))

    def test_consuls_fields_make_a_check_of_grpc(self):
        plain = self.enterContext(GrpcHealth())
        secure = self.enterContext(GrpcHealth(Authority(self.grid.directory, "any").issue_for_hosts("b", "DNS:b")))
        plain.responses["shop"] = SERVING
        for instance, check in {"whole": {"GRPC": plain.address}, "shop": {"GRPC": plain.address + "/shop"},
                                "tls": {"GRPC": secure.address, "GRPCUseTLS": True, "TLSSkipVerify": True},
                                "untrusted": {"GRPC": secure.address, "GRPCUseTLS": True, "Status": "passing"}}.items():
            self.consul.register(instance, Check={**check, "Interval": "1s"})
        expected = passing("n/whole", "n/shop", "n/tls") | {"n/untrusted": "critical"}
        self.wait_everywhere(expected)
        self.assertEqual(self.consul.get("agent/checks")["service:shop"]["Type"], "grpc")
        plain.responses["shop"] = NOT_SERVING
        self.wait_everywhere(expected | {"n/shop": "critical"})


class AgentFailureTest(AgentTest):
    remove_after_s = 2

    def test_a_restart_changes_nothing_a_stop_withdraws_and_a_kill_turns_critical(self):
        # The five cases share one test, because each takes the whole time of grace.
        web = self.enterContext(Web())
        agents = {name: self.grid.add_agent(name, self.server).start()
                  for name in ("restarted", "crashed", "reloaded", "stopped", "killed")}
        watchers = {}
        for name, agent in agents.items():
            agent.consul.register("w", Name=name, Checks=[ttl(), {"HTTP": web.url, "Interval": "1s"}])
        for name in agents:
            self.agent.wait_health(passing(f"{name}/w"), name)
            watchers[name] = self.enterContext(Watcher(self.agent, name))
        self.assertEqual(agents["restarted"].stop(), 0)
        agents["restarted"].start()
        agents["crashed"].kill()
        agents["crashed"].start()
        agents["reloaded"].reload()
        agents["stopped"].stop()
        agents["killed"].kill()
        self.assertEqual(watchers["stopped"].wait({}), [passing("stopped/w"), {}])
        self.assertEqual(watchers["killed"].wait({}), [passing("killed/w"), {"killed/w": "critical"}, {}])
        for name in ("restarted", "crashed", "reloaded"):
            self.assertEqual(watchers[name].answers, [passing(f"{name}/w")])
        for name in ("stopped", "killed"):
            agents[name].start()
            watchers[name].wait(passing(f"{name}/w"))


class SilentAgentTest(AgentTest):
    def test_a_silent_agent_turns_critical_and_returns_by_itself(self):
        self.consul.register("w")
        self.server.wait_health(passing("n/w"))
        self.agent.suspend()
        self.server.wait_health({"n/w": "critical"})
        self.assertEqual(self.server.dig("+short", "web.service.consul"), "")
        self.agent.resume()
        self.wait_everywhere(passing("n/w"))


class ReplicaFailureTest(AgentTest):
    def test_watchers_keep_waiting_while_the_only_replica_restarts(self):
        other = self.grid.add_agent("o", self.server).start()
        for agent in (self.server, other):
            agent.consul.register("w", Check=ttl())
        expected = passing("a/w", "o/w")
        self.agent.wait_health(expected)
        watcher = self.enterContext(Watcher(self.agent))
        self.server.kill()
        self.assertEqual(self.server.start().health(), expected)
        self.assertEqual(self.server.reload().health(), expected)
        other.consul.register("last")
        self.assertEqual(watcher.wait(expected | passing("o/last")), [expected, expected | passing("o/last")])

    def test_a_restarted_replica_does_not_give_up_a_late_agent_after_two_seconds(self):
        self.server.stop()
        self.agent.suspend()
        start_time = time.monotonic()
        self.server.start()
        self.assertGreaterEqual(time.monotonic() - start_time, 5)
        self.agent.resume()

    def test_discovery_goes_on_while_any_replica_lives(self):
        second, third = (self.grid.add_server(name, self.server).start() for name in "bc")
        other = self.grid.add_agent("o", self.server).start()
        for agent in (self.agent, other):
            wait_until(lambda: "session_opened replica=c" in agent.log(), "the agents have found the last server")
        watcher = self.enterContext(Watcher(self.agent))
        self.server.kill()
        second.kill()
        other.consul.register("w", Check=ttl())
        watcher.wait(passing("o/w"))
        other.consul.put("check/fail/service:w")
        self.assertEqual(watcher.wait({"o/w": "critical"}), [{}, passing("o/w"), {"o/w": "critical"}])
        third.wait_health({"o/w": "critical"})
        self.assertFalse(is_stale(self.agent))
        for request in (("GET", "/v1/health/service/web?consistent"),
                        ("PUT", "/v1/catalog/register", {"Node": "x", "Address": "192.0.2.1"})):
            self.assertGreaterEqual(self.agent.request(*request)[0], 500)

    def test_watchers_move_from_a_replica_that_hangs_without_noticing(self):
        second = self.grid.add_server("b", self.server).start()
        self.agent.wait_log("session_opened replica=b")
        source = json.loads(self.agent.muster("status", "--json"))["replica"]
        hanging, living = (self.server, second) if source == "a" else (second, self.server)
        watchers = [self.enterContext(Watcher(self.agent)) for _ in range(20)]
        hanging.suspend()
        living.consul.register("w")
        expected = passing(f"{living.name}/w")
        for watcher in watchers:
            self.assertEqual(watcher.wait(expected), [{}, expected])
        self.assertNotIn("services_stale", self.agent.log())
        hanging.resume()
        self.wait_everywhere(expected)

    def test_without_a_replica_an_agent_answers_from_what_it_knew_and_says_so(self):
        self.server.consul.register("w")
        self.server.consul.register("never-asked", Name="db")
        self.agent.wait_health(passing("a/w"))
        wait_until(lambda: "db" in self.consul.get("catalog/services"), "the agent has heard of the service")
        self.assertFalse(is_stale(self.agent))
        self.server.kill()
        wait_until(lambda: is_stale(self.agent), "the answer is stale")
        self.consul.register("own", Check=ttl())
        self.consul.put("check/warn/service:own")
        self.assertEqual(self.agent.health(), {"a/w": "passing", "n/own": "warning"})
        self.assertEqual(self.agent.health("db"), passing("a/never-asked"))
        self.assertEqual(self.agent.dig("+short", "db.service.consul"), "127.0.0.1\n")
        self.agent.muster("status", status=1)
        self.server.start().wait_health({"a/w": "passing", "n/own": "warning"})
        wait_until(lambda: not is_stale(self.agent), "the answer is fresh")

    def test_an_agent_that_starts_without_a_replica_knows_only_its_own(self):
        self.consul.register("w")
        self.server.consul.register("d", Name="db")
        self.agent.wait_health(passing("a/d"), "db")
        self.server.kill()
        self.agent.kill()
        self.agent.start(wait=False).wait_listening()
        self.assertEqual(self.agent.health(), passing("n/w"))
        self.assertTrue(is_stale(self.agent))
        self.assertEqual(self.agent.dig("+short", "web.service.consul"), "127.0.0.1\n")
        self.consul.get("health/service/db", status=503)
        self.assertIn("SERVFAIL", self.agent.dig("db.service.consul"))


class LargeGridTest(AgentTest):
    def test_above_1000_instances_an_agent_knows_what_its_callers_ask_for(self):
        self.server.consul.register("w")
        self.agent.wait_health(passing("a/w"))
        watcher = self.enterContext(Watcher(self.agent))
        register_all(self.server, [f"b{number}" for number in range(1100)], Name="bulk")
        for name in ("by-http", "by-dns", "unasked"):
            self.server.consul.register(name, Name=name, Tags=["blue"])
        # A running replica may call the grid small for another second. One that starts counts before it answers.
        self.server.reload()
        late = self.grid.add_agent("late", self.server).start()
        self.assertEqual(late.health("by-http"), passing("a/by-http"))
        self.assertEqual(late.dig("+short", "blue.by-dns.service.consul"), "127.0.0.1\n")
        self.assertEqual(late.health("nothing"), {})
        self.assertIn("NXDOMAIN", late.dig("nobody.service.consul"))
        self.assertIn("unasked", late.consul.get("catalog/services"))
        self.server.consul.register("second", Name="by-dns", Address="127.0.0.2")
        wait_equal(lambda: sorted(late.dig("+short", "by-dns.service.consul").split()), ["127.0.0.1", "127.0.0.2"])
        late.consul.register("w")
        self.assertEqual(watcher.wait(passing("a/w", "late/w")), [passing("a/w"), passing("a/w", "late/w")])
        self.assertEqual(len(self.agent.health("bulk")), 1100)

        self.server.kill()
        wait_until(lambda: is_stale(late, "by-http"), "the answer is stale")
        self.assertEqual(late.health("by-http"), passing("a/by-http"))
        self.assertEqual(len(late.dig("+short", "by-dns.service.consul").split()), 2)
        late.consul.get("health/service/unasked", status=503)
        self.assertIn("SERVFAIL", late.dig("unasked.service.consul"))


class DefinitionFilesTest(unittest.TestCase):
    WEB = {"service": {"name": "web", "port": 8080, "tags": ["grün"], "check": {"ttl": "1h", "status": "passing"}}}

    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory, "services")
        self.folder.mkdir()
        self.agent = self.grid.add_agent("a", self.grid.add_server("server").start(), "--services", self.folder)
        self.consul = self.agent.consul
        self.write("web.json", self.WEB)

    def write(self, name, content):
        (self.folder / name).write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())

    def ports(self):
        return {instance: service["Port"] for instance, service in self.consul.get("agent/services").items()}

    def test_files_define_services_and_checks_in_consuls_form(self):
        web = self.enterContext(Web())
        self.write("a.json", {"check": {"id": "early", "name": "x", "service_id": "db-1", "ttl": "1h"},
                              "checks": [{"name": "disk", "http": web.url, "interval": "1s", "tls_skip_verify": True}]})
        self.write("db.json", {"services": [
            {"id": "db-1", "name": "db", "port": 1, "enable_tag_override": False, "meta": {"Snake_Case": "kept"}},
            {"id": "db-2", "name": "db", "port": 2, "tagged_addresses": {"wan": {"address": "192.0.2.1", "port": 3}},
             "checks": [{"tcp": f"localhost:{web.server_port}", "interval": "1s",
                         "deregister_critical_service_after": "1h"}]}]})
        for other in ("README", "web.json~", "web.json.bak", ".#web.json"):
            self.write(other, b"not JSON")
        self.agent.start().wait_health({"a/db-1": "critical", "a/db-2": "passing"}, "db")
        self.assertEqual(self.ports(), {"web": 8080, "db-1": 1, "db-2": 2})
        self.assertEqual(self.consul.get("agent/service/db-1")["Meta"], {"Snake_Case": "kept"})

    def test_valid_files_of_consul_do_not_stop_the_agent(self):
        alive = {"name": "alive", "ttl": "1h"}
        self.write("empty.json", b"\n")
        self.write("lists.json", {"service": [{"name": "a", "port": 1, "meta": [{"check": "x"}],
                                               "check": [{**alive, "service_id": "a"}], "checks": None}],
                                  "check": [{"id": "disk", "ttl": "1h"}]})
        self.write("consul.hcl", b'data_dir = "/opt/consul"\r\nconnect { enabled = true }\r\n')
        self.write("two.hcl", b"""services { name = "b" port = 2 check { ttl = "1h" } check { ttl = "2h" } }
                                  services { name = "c", port = 3, tags = ["x",] }  # a comment""")
        self.agent.start().wait_log("settings of Consul's agent: data_dir, connect")
        self.assertEqual(self.ports(), {"web": 8080, "a": 1, "b": 2, "c": 3})
        self.assertEqual(set(self.consul.get("agent/checks")),
                         {"service:web", "service:a", "disk", "service:b:1", "service:b:2"})
        self.assertEqual(self.consul.get("agent/service/a")["Meta"], {"check": "x"})
        for text, reason in ((b'service { name = "m" connect { sidecar_service {} } }', "no service mesh"),
                             (b'servce { name = "m" }', "'servce'"), (b"service {\n name = m }", "line 2")):
            self.write("wrong.hcl", text)
            self.assertRegex(self.agent.request("PUT", "/v1/agent/reload")[2], "wrong.hcl.*" + reason)

    def test_reads_that_consul_answers_are_not_refused(self):
        self.agent.start().consul.put("check/fail/service:web")
        for path in ("catalog/service/web?passing", "health/service/web?stale&max_stale=5s&merge-central-config&peer=",
                     "agent/service/web?hash=old&wait=1s"):
            self.assertIn("8080", json.dumps(self.consul.get(path)), path)
        self.assertEqual([one["ID"] for one in self.consul.get("catalog/node-services/a")["Services"]], ["web"])

    def test_a_check_of_an_address_that_the_machine_has_lost_fails_alone(self):
        self.agent.properties["Muster.Agent.Services.CheckNetworks"] = "127.0.0.0/8"
        self.write("db.hcl", {"service": {"name": "db", "check": {"tcp": "192.0.2.1:1", "interval": "1s"}}})
        (self.folder / "old.json").mkdir()
        self.agent.start().wait_health({"a/web": "passing"})
        wait_until(lambda: "may not call 192.0.2.1" in self.consul.output("db"), "the check says why it fails")

    def test_a_machine_with_20_checks_does_not_stop_the_agent(self):
        self.write("jobs.json", {"checks": [{"name": f"job{number}", **ttl()} for number in range(20)]})
        self.agent.start().consul.put("check/fail/job19")
        wait_equal(lambda: len(self.grid.agents[0].consul.get("health/node/a")), 22)
        self.grid.agents[0].wait_health({"a/web": "critical"})

    def test_sighup_reads_the_folder_again_and_keeps_all_if_a_file_is_invalid(self):
        self.agent.start()
        self.write("db.json", {"service": {"name": "db", "port": 1}})
        self.agent.signal(signal.SIGHUP)
        wait_equal(self.ports, {"web": 8080, "db": 1})
        self.write("db.json", b"{")
        self.agent.signal(signal.SIGHUP)
        self.agent.wait_log("definitions_refused")
        self.assertEqual(self.ports(), {"web": 8080, "db": 1})

    def test_lua_can_print_the_index(self):
        index = self.agent.start().request("GET", "/v1/catalog/services")[1]["X-Consul-Index"]
        self.assertEqual(f"{float(index):.14g}", index)

    def test_what_the_files_no_longer_define_goes_and_the_rest_keeps_its_state(self):
        def restart():
            self.agent.kill()
            self.agent.start()
        self.agent.start().consul.register("called", Name="other", Port=1)
        self.consul.put("check/warn/service:web")
        for reload in (lambda: self.consul.put("reload"), self.agent.reload, restart):
            self.write("db.json", {"service": {"name": "db", "port": 2}, "check": {"name": "disk", "ttl": "1h"}})
            reload()
            self.assertEqual(self.ports(), {"web": 8080, "called": 1, "db": 2})
            os.remove(self.folder / "db.json")
            reload()
            self.assertEqual(self.ports(), {"web": 8080, "called": 1})
            self.assertEqual(self.agent.health(), {"a/web": "warning"})

    def test_a_check_that_leaves_its_file_is_removed(self):
        self.agent.start()
        self.write("web.json", {"service": {"name": "web", "port": 1}})
        self.consul.put("reload")
        self.assertEqual((self.ports(), self.consul.get("agent/checks")), ({"web": 1}, {}))

    def test_an_invalid_file_fails_the_reload_with_its_name_and_nothing_changes(self):
        self.agent.start()
        self.write("db.json", {"service": {"name": "db"}})
        for content in (b'{"service": {"name": "x",}}', b"[]", {"service": {"port": 1}}, {"service": {"name": "db"}},
                        {"service": {"name": "x", "prot": 1}}, {"service": {"name": "x", "port": 70000}},
                        {"service": {"name": "x", "check": {"args": ["/bin/true"], "interval": "1s"}}},
                        {"service": {"name": "x", "check": {"tcp": "localhost:1"}}},
                        {"check": {"name": "x", "service_id": "unknown", "ttl": "1h"}}):
            with self.subTest(content=content):
                self.write("wrong.json", content)
                status, _, text = self.agent.request("PUT", "/v1/agent/reload")
                self.assertEqual(self.ports(), {"web": 8080})
                self.assertGreaterEqual(status, 400)
                self.assertIn("wrong.json", text)

    def test_an_invalid_file_fails_the_start_and_does_not_end_a_running_agent(self):
        self.agent.start()
        self.write("wrong.json", b"{")
        self.agent.signal(signal.SIGUSR2)
        self.agent.wait_log("wrong.json")
        self.assertIn("reload_refused", self.agent.log())
        self.assertEqual(self.ports(), {"web": 8080})
        self.agent.stop()
        self.assertEqual(self.agent.start(wait=False).wait_end(), 1)
        self.assertIn("wrong.json", self.agent.log().splitlines()[-1])

    def test_files_are_read_as_editors_save_them(self):
        self.agent.start()
        text = json.dumps(self.WEB, indent="\t", ensure_ascii=False).replace("\n", "\r\n") + "\r\n\r\n"
        for port, encoding in enumerate(("utf-8", "utf-8-sig"), 1):
            with self.subTest(encoding=encoding):
                self.write("web.json", text.replace("8080", str(port)).encode(encoding))
                self.consul.put("reload")
                service = self.consul.get("agent/service/web")
                self.assertEqual((service["Port"], service["Tags"]), (port, ["grün"]))
        for encoding in ("utf-16", "cp1252"):
            self.write("web.json", text.encode(encoding))
            self.assertRegex(self.consul.put("reload", status=500), "web.json.*UTF-8")

    def test_a_syntax_error_is_reported_with_its_line(self):
        self.agent.start()
        self.write("web.json", b'{"service": {\n  "name": "web",\n  "port": 80 80\n}}\n')
        self.assertRegex(self.consul.put("reload", status=500), r"web\.json.*(line |:)3\b")

    def test_an_agent_holds_10000_instances_and_no_more(self):
        self.write("many.json", {"services": [{"id": f"b{number}", "name": "bulk"} for number in range(9999)]})
        self.agent.start()
        status, _, text = self.agent.request("PUT", "/v1/agent/service/register", {"Name": "one-more"})
        self.assertGreaterEqual(status, 400)
        self.assertRegex(text, "10,?000")
        self.consul.register("web", Port=1)


if __name__ == "__main__":
    unittest.main()
