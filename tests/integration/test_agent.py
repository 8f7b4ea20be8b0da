"""`muster agent`: its options, whom it trusts, and what Consul's clients send to it."""

import json
import os
import re
import shutil
import signal
import ssl
import stat
import subprocess
import time
import unittest
import urllib.parse
from pathlib import Path

from support.agents import AgentGrid
from support.api import events
from support.arbiters import Etcd
from support.commands import muster, run
from support.grid import MUSTER, wait_until
from support.ports import free_port
from support.services import Agent, Web, ttl, wait_equal

ELSEWHERE = {"X-Forwarded-For": "10.1.2.3"}


def application(folder, node, more=""):
    """The file of an application whose program is an instance of `web`, and writes its process id to `pid`."""
    file = Path(folder, "app.xml")
    file.write_text(f"""<icegrid><application name="app"><node name="{node}">
      <server id="web-1" exe="/bin/sh" activation="always">
        <option>-c</option>
        <option>echo $$ >{folder}/pid; exec tail -f --pid={os.getpid()} /dev/null</option>
        <property name="Ice.Admin.Enabled" value="0"/>
        <property name="Muster.Service.Name" value="web"/>
        <property name="Muster.Service.Port" value="8080"/>{more}
      </server></node></application></icegrid>""")
    return file


def roles(agent):
    return {replica["name"]: (replica["role"], replica["state"])
            for replica in json.loads(agent.muster("replicas", "list", "--json"))}


class AgentTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory)

    def application(self, node, more=""):
        # As root, a node runs programs as nobody.
        self.folder.chmod(0o755)
        self.scratch = self.folder / "scratch"
        self.scratch.mkdir(exist_ok=True)
        self.scratch.chmod(0o777)
        return application(self.scratch, node, more)

    def program_id(self):
        return wait_until(lambda: int((self.scratch / "pid").read_text()), "the program runs")

    def assert_refused(self, *words, says, prefix=()):
        result = run(*prefix, MUSTER, "agent", *words)
        self.assertEqual((result.returncode, result.stdout), (1, ""), result.stderr)
        self.assertRegex(result.stderr, rf"\Amuster agent: [^\n]*{re.escape(says)}[^\n]*\n\Z")


class WatchTest(AgentTest):
    def test_each_change_of_an_instance_changes_the_answer_that_traefik_watches(self):
        agent = self.grid.add_server("a").start()
        answers = []
        for checks in ({}, {"Check": ttl(Status="passing")}):
            for fields in ({"Port": 81}, {"Port": 82}, {"Port": 82, "Address": "127.0.0.2"}):
                agent.consul.register("web-1", **fields, **checks)
                answers.append(agent.request("GET", "/v1/health/state/any")[2])
        self.assertEqual(len(set(answers)), len(answers), answers)


class OptionsTest(AgentTest):
    def config(self, *words):
        return dict(line.split("=", 1) for line in muster("agent", *words, "--print-config").splitlines())

    def test_options_that_make_no_sense_are_refused_in_one_line(self):
        server, agent = self.grid.certificate("a", "--server"), self.grid.certificate("n")
        for words, sentence in (
                ([], "--dev to try Muster"),
                (["--dev", "--join", "127.0.0.1"], "--dev runs alone"),
                (["--dev", "--data", self.folder], "keeps nothing"),
                (["--dev", "--tls", server], "--tls"),
                (["--join", "127.0.0.1", "--etcd", "http://127.0.0.1:1"], "needs --server"),
                (["--join", "127.0.0.1", "--force"], "need --server"),
                (["--server", "--tls", server, "--insecure"], "exclude each other"),
                (["--server", "--meta", "rack"], "KEY=VALUE"),
                (["--server", "--bind", "0.0.0.0", "--insecure"], "--bind 0.0.0.0"),
                (["--server", "--bind", "host.example"], "--bind host.example"),
                (["--server", "--client", "127.0.0.1:8500"], "--client"),
                (["--join", "127.0.0.1:99999"], "--join"),
                (["--join", "http://127.0.0.1"], "--join"),
                (["--server", "--tls", self.folder / "missing"], "missing"),
                (["--server", "--tls", agent], "made for a client agent"),
                (["--server", "--tls", server, "--name", "b"], "made for 'a'"),
                (["--server", "--Muster.Agent.Dns.Ttl=soon"], "Muster.Agent.Dns.Ttl"),
                (["--server", "--bootstrap"], "--bootstrap")):
            with self.subTest(words=words):
                self.assert_refused(*words, "--print-config", says=sentence)

    def test_a_server_has_fixed_ports_no_multicast_and_no_null_verifier(self):
        config = self.config("--server", "--bind", "127.0.0.2", "--client", "127.0.0.3", "--data", self.folder / "d")
        expected = {"IceGrid.Registry.Client.Endpoints": "tcp -h 127.0.0.2 -p 4061",
                    "IceGrid.Registry.Server.Endpoints": "tcp -h 127.0.0.2 -p 4062",
                    "IceGrid.Registry.Internal.Endpoints": "tcp -h 127.0.0.2 -p 4063",
                    "Muster.Agent.Http.Endpoint": "127.0.0.3:8500", "Muster.Agent.Dns.Endpoint": "127.0.0.3:8600",
                    "IceGrid.Registry.Discovery.Enabled": "0", "IceGrid.Node.Name": os.uname().nodename}
        self.assertEqual({name: config[name] for name in expected}, expected)
        self.assertNotIn("Verifier", str(config))
        self.assertFalse((self.folder / "d").exists())

    def test_the_certificate_gives_the_name(self):
        self.assertEqual(self.config("--server", "--tls", self.grid.certificate("a", "--server"))["IceGrid.Node.Name"],
                         "a")

    def test_a_property_wins_over_a_file_and_both_win_over_the_options(self):
        file = self.folder / "conf"
        file.write_text("Muster.Agent.Meta.rack=file\nMuster.Agent.Meta.row=file\n")
        config = self.config("--server", f"--Ice.Config={file}", "--Muster.Agent.Meta.row=property",
                             "--meta", "rack=option", "--meta", "row=option", "--meta", "room=a=b")
        self.assertEqual([config[f"Muster.Agent.Meta.{key}"] for key in ("rack", "row", "room")],
                         ["file", "property", "a=b"])

    def test_the_printed_properties_start_the_same_agent_as_a_node(self):
        meta = {"note": "a # b\\c = d", "padded": " x "}
        agent = self.grid.add_server("a", *(f"--meta={key}={value}" for key, value in meta.items())).start()
        agent.consul.register("w", Check=ttl())
        node, token = agent.consul.get("catalog/nodes"), agent.token
        self.assertEqual(node[0]["Meta"], meta)
        agent.stop()
        printed = self.folder / "printed"
        printed.write_text(muster(*agent.command()[1:], f"--Ice.Config={agent.configuration_file}", "--print-config"))
        with open(agent.log_file, "ab") as log:
            agent.process = subprocess.Popen([MUSTER, "node", f"--Ice.Config={printed}"], stdout=log, stderr=log)
        agent.wait_joined().wait_health({"a/w": "passing"})
        self.assertIn("admin", agent.muster("token", "list", token=token))
        self.assertEqual(agent.consul.get("catalog/nodes"), node)

    def test_insecure_on_loopback_still_runs_programs(self):
        agent = self.grid.add_server("a", "--insecure", "--run-programs").start()
        self.addCleanup(agent.stop)
        agent.muster("app", "add", self.application("a"))
        agent.wait_health({"a/web-1": "passing"})

    def test_a_port_or_a_folder_in_use_ends_the_start(self):
        first = self.grid.add_server("a").start()
        same_port = self.grid.add_agent("b", first, Muster__Agent__Http__Endpoint=first.address)
        same_folder = self.grid.add_agent("c", first)
        same_folder.data = first.data
        for agent, cause in ((same_port, str(first.http_port)), (same_folder, str(first.data))):
            self.assertEqual(agent.start(wait=False).wait_end(), 1)
            self.assertIn(cause, agent.log())
            self.assertNotIn("Try:", agent.log())
        first.consul.register("w")

    def test_a_protection_that_could_not_work_stops_the_start(self):
        for name, properties, reason in (
                ("a", {"Muster.Agent.Http.RequireToken": 1, "Muster.Agent.Http.Anonymous": "read"}, "Anonymous=none"),
                ("b", {"Muster.Agent.Https.Endpoint": f"127.0.0.1:{free_port()}"}, "has no certificate")):
            server = self.grid.add_server(name, **properties).start(wait=False)
            self.assertEqual(server.wait_end(), 1)
            self.assertIn(reason, server.log())


class DevTest(AgentTest):
    def start_dev(self):
        self.temporary = self.folder / "tmp"  # the grid removes it, after it has stopped the agent
        self.temporary.mkdir()
        for directory in (self.folder, self.temporary):
            directory.chmod(0o755)
        return self.grid.add_agent("dev", "--dev").start(env={"TMPDIR": str(self.temporary)})

    def test_it_runs_programs_and_leaves_nothing_behind(self):
        agent = self.start_dev()
        agent.muster("app", "add", self.application("dev"))
        agent.wait_health({"dev/web-1": "passing"})
        program = self.program_id()
        [token_file] = self.temporary.glob("*/admin-token")
        self.assertEqual(stat.S_IMODE(token_file.stat().st_mode), 0o600)
        agent.signal(signal.SIGINT)
        self.assertEqual(agent.wait_end(), 0)
        self.assertEqual(list(self.temporary.iterdir()), [])
        self.assertFalse(os.path.exists(f"/proc/{program}"))

    def test_a_start_that_fails_leaves_nothing_behind(self):
        first = self.start_dev()
        before = list(self.temporary.iterdir())
        second = self.grid.add_agent("second", "--dev", Muster__Agent__Http__Endpoint=first.address)
        self.assertEqual(second.start(wait=False, env={"TMPDIR": str(self.temporary)}).wait_end(), 1)
        self.assertEqual(list(self.temporary.iterdir()), before)

    def test_it_refuses_a_reload_and_goes_on(self):
        agent = self.start_dev()
        agent.consul.register("w")
        agent.signal(signal.SIGUSR2)
        agent.wait_log("cannot be reloaded")
        self.assertEqual(agent.health(), {"dev/w": "passing"})


class RolesTest(AgentTest):
    def test_the_first_server_keeps_its_first_token_to_itself(self):
        first_server = self.grid.add_server("any-name").start()
        slave = self.grid.add_server("b", first_server).start()
        token = first_server.token
        self.assertEqual(stat.S_IMODE((first_server.data / "admin-token").stat().st_mode), 0o600)
        self.assertEqual({path.name for path in first_server.data.iterdir()},
                         {"node", "output", "registry", "admin-token", "root-token"})
        self.assertFalse((slave.data / "admin-token").exists())
        self.assertIn("admin", first_server.muster("token", "list"))
        self.assertIn("MUSTER_TOKEN", slave.muster("token", "list", status=1))
        self.assertIn("admin", slave.muster("token", "list", token=token))
        first_server.stop()
        self.assertEqual(first_server.start().token, token)
        self.assertNotIn(token, self.grid.last_logs())

    def test_the_stored_role_wins_over_the_options_after_a_promotion(self):
        first_server = self.grid.add_server("a").start()
        second = self.grid.add_server("b", first_server).start()
        first_server.muster("replicas", "promote", "b")
        swapped = {"a": ("slave", "active"), "b": ("master", "active")}
        wait_equal(lambda: roles(second), swapped)
        for server in (first_server, second):
            server.stop()
            server.start()
            wait_equal(lambda: roles(second), swapped)
        first_server.muster("token", "create", "later")
        self.assertIn("later", second.muster("token", "list", token=first_server.token))

    def test_with_etcd_three_servers_have_the_same_line_and_one_takes_over(self):
        etcd = self.enterContext(Etcd())
        servers = [self.grid.add_server(name, "--etcd", etcd.endpoints[0]) for name in "abc"]
        for server in servers:
            server.servers = servers
            server.start(wait=False)
        agent = self.grid.add_agent("n", *servers).start()

        def master_of(living):
            def find():
                found = roles(living[0].wait_joined())
                assert all(found[server.name][1] == "active" for server in living), found
                [master] = [server for server in living if found[server.name][0] == "master"]
                return master
            return wait_until(find, "one is the master, and the others follow")
        first = master_of(servers)
        token = wait_until(lambda: first.token, "the master has written the token")
        first.kill()
        agent.consul.register("w")
        second = master_of([server for server in servers if server is not first])
        second.wait_health({"n/w": "passing"})
        wait_until(lambda: agent.muster("token", "create", "later", token=token), "the new master takes changes")
        first.start()
        self.assertIs(master_of(servers), second)

    def test_one_running_server_is_enough_and_it_may_start_later(self):
        absent, server = self.grid.add_server("absent"), self.grid.add_server("a")
        agent = self.grid.add_agent("n", absent, server).start(wait=False).wait_listening()
        agent.consul.register("w")
        server.start().wait_health({"n/w": "passing"})

    def test_a_plain_registry_takes_agents_only_if_it_is_told_to(self):
        registry = self.grid.add("Master", Muster__Registry__Http__Anonymous="read").start()
        agent = self.grid.add_agent("n", registry).start(wait=False).wait_listening()
        agent.consul.register("w")
        agent.wait_log("Muster.Registry.Agents")
        self.assertEqual(Agent(registry.http_port).health(), {})
        registry.stop()
        registry.start("--Muster.Registry.Agents=1")
        Agent(registry.http_port).wait_health({"w": "passing"})


class GridTest(AgentTest):
    """A server `a`, and an agent `n` without a replica."""

    def setUp(self):
        super().setUp()
        self.server = self.grid.add_server("a", "--meta", "rack=1", *self.trust("a", "--server")).start()
        self.agent = self.grid.add_agent("n", self.server, "--meta", "rack=2", *self.trust("n")).start()
        self.both = (self.server, self.agent)

    def trust(self, *_):
        return []


class DeploymentTest(GridTest):
    def test_an_agent_runs_programs_only_if_it_is_told_to(self):
        file = self.application("n")
        self.assertIn("--run-programs", self.agent.muster("app", "add", file, token=self.server.token, status=1))
        self.assertFalse((self.scratch / "pid").exists())
        self.agent.stop()
        self.agent.start("--run-programs")
        self.addCleanup(self.agent.stop)
        self.program_id()
        for agent in self.both:
            agent.wait_health({"n/web-1": "passing"})

    def test_a_deployed_service_keeps_its_name_and_its_program_outlives_a_reload(self):
        runner = self.grid.add_agent("r", self.server, "--run-programs").start()
        self.addCleanup(runner.stop)
        self.agent.consul.register("early")
        self.server.muster("app", "add", self.application("r"), "--wait", "--allow-down")
        program = self.program_id()
        for agent in self.both:
            agent.wait_health({"r/web-1": "passing"})
            self.assertIn("Exclusive", agent.consul.register("late", Name="WEB", status=409))
        runner.reload().wait_health({"r/web-1": "passing"})
        self.assertEqual(self.program_id(), program)
        self.server.muster("app", "remove", "app")
        for agent in self.both:
            agent.wait_health({"n/early": "passing"})


class CommandsTest(GridTest):
    def test_commands_work_at_an_agent_without_a_replica(self):
        self.assertRegex(self.agent.muster("status"), r"\na +master +active")
        self.agent.muster("services", "register", "web", "--port", "80")
        [instance] = self.agent.consul.get("agent/services")
        self.server.wait_health({f"n/{instance}": "passing"})
        self.assertIn("web", self.agent.muster("services", "list", "-q").split())
        self.agent.muster("services", "deregister", instance)
        self.server.wait_health({})
        file = self.folder / "empty.xml"
        file.write_text('<icegrid><application name="app"/></icegrid>')
        self.assertIn("added", self.agent.muster("app", "add", file, token=self.server.token))
        wait_until(lambda: "add_application" in self.agent.muster("events", token=self.server.token), "it is logged")

    def test_administration_needs_a_token_even_on_the_agents_machine(self):
        for agent in self.both:
            for method, target in (("GET", "/api/v1/tokens"), ("POST", "/api/v1/nodes/n/drain")):
                self.assertIn(agent.request(method, target)[0], (401, 403))
                self.assertEqual(agent.request(method, target, Authorization="Bearer " + "x" * 40)[0], 401)
            agent.api(self.server.token).get("/tokens")

    def test_the_console_and_its_stream_work_at_an_agent_without_a_replica(self):
        status, _, page = self.agent.request("GET", "/ui/")
        self.assertEqual(status, 200)
        self.assertIn("<html", page)
        stream = events(self.enterContext(self.agent.api().open("GET", "/stream")))
        name, snapshot = next(stream)
        self.assertEqual((name, set(snapshot["nodes"])), ("picture", {"a", "n"}))
        self.server.consul.register("w")
        self.assertTrue(any("web" in data.get("services", {}) for _, data in stream))
        self.server.kill()
        for _ in stream:  # it ends, so that the console connects again
            pass
        self.assertEqual(self.agent.request("GET", "/api/v1/nodes")[0], 503)

    def test_a_foreign_host_name_needs_a_token(self):
        for agent in self.both:
            for host, status in (("consul:8500", 200), ("consul.service.consul", 200), ("evil.example", 403),
                                 ("host.docker.internal:8500", 200)):
                self.assertEqual(agent.request("GET", "/v1/catalog/services", Host=host)[0], status, host)
            self.assertEqual(agent.request("GET", "/api/v1/nodes", Host="evil.example")[0], 403)
            for target in ("/v1/catalog/services", "/api/v1/nodes"):
                self.assertEqual(agent.request("GET", target, Host="evil.example", X_Consul_Token=self.server.token,
                                               Authorization="Bearer " + self.server.token)[0], 200, target)
                self.assertEqual(agent.request("GET", target, Host="evil.example",
                                               Authorization="Bearer " + "x" * 40)[0] // 100, 4, target)


class TlsTest(GridTest):
    def trust(self, name, *options):
        return ["--tls", self.grid.certificate(name, *options)]

    def test_a_caller_behind_a_proxy_needs_a_token_with_the_right(self):
        tokens = {right: self.server.muster("token", "create", f"a-{right}", "--right", right).strip()
                  for right in ("read", "register")}
        for agent in self.both:
            stranger = Agent(agent.http_port, headers=ELSEWHERE)
            reader, writer = (Agent(agent.http_port, headers={**ELSEWHERE, "X-Consul-Token": token})
                              for token in tokens.values())
            stranger.get("catalog/services", status=403)
            stranger.register("w", status=403)
            self.assertEqual(agent.request("GET", "/api/v1/nodes", **ELSEWHERE)[0], 401)
            wait_until(lambda: reader.get("catalog/services"), "the token counts")
            reader.register("w", status=403)
            reader.put("maintenance?enable=true", status=403)
            writer.register("w", Address="127.0.0.1")
        self.agent.wait_health({"a/w": "passing", "n/w": "passing"})
        self.server.muster("token", "remove", "a-register")
        wait_until(lambda: writer.register("x", status=403), "the removed token counts no longer")

    def test_a_caller_behind_a_proxy_cannot_have_localhost_checked(self):
        web = self.enterContext(Web())
        caller = Agent(self.agent.http_port, headers={**ELSEWHERE, "X-Consul-Token": self.server.token})
        self.assertIn("agent's machine", caller.register("w", Check={"HTTP": web.url, "Interval": "1s"}, status=403))
        self.assertEqual(web.requests, [])

    def test_an_agent_of_another_authority_or_without_tls_stays_outside(self):
        strangers = [self.grid.add_agent("x", self.server, "--tls", self.grid.certificate("x", authority="other")),
                     self.grid.add_agent("y", self.server)]
        for stranger in strangers:
            stranger.start(wait=False).wait_listening().consul.register("w")
        for stranger in strangers:
            stranger.wait_log("_failed")
        self.assertEqual([node["Node"] for node in self.server.consul.get("catalog/nodes")], ["a", "n"])

    def test_an_agent_reports_only_under_the_name_of_its_certificate(self):
        liar = self.grid.add_agent("x", self.server, *self.trust("x"), IceGrid__Node__Name="y").start(wait=False)
        wait_until(lambda: "node_certificate_refused" in self.server.log() or not liar.is_running(), "it is refused")
        self.assertEqual([node["Node"] for node in self.server.consul.get("catalog/nodes")], ["a", "n"])

    def test_a_second_server_replicates_and_deployments_work(self):
        second = self.grid.add_server("b", self.server, "--run-programs", *self.trust("b", "--server")).start()
        self.addCleanup(second.stop)
        second.muster("app", "add", self.application("b"), token=self.server.token)
        self.agent.wait_health({"b/web-1": "passing"})

    def test_the_https_port_takes_a_renewed_certificate_without_a_reload(self):
        port = free_port()
        self.agent.properties["Muster.Agent.Https.Endpoint"] = f"127.0.0.1:{port}"
        self.agent.reload()
        renewed = self.folder / "renewed"
        muster("tls", "certificate", "n", "--ca", self.folder / "ca", "--out", renewed)
        shutil.copytree(renewed, self.folder / "ca-n", dirs_exist_ok=True)
        wait_equal(lambda: ssl.get_server_certificate(("127.0.0.1", port)), (renewed / "cert.pem").read_text())

    def test_a_second_port_speaks_https(self):
        port = free_port()
        self.agent.properties["Muster.Agent.Https.Endpoint"] = f"127.0.0.1:{port}"
        self.agent.reload()
        api = self.agent.api(self.server.token)
        api.port, api.tls = port, ssl.create_default_context(cafile=self.folder / "ca" / "ca.pem")
        self.assertEqual(len(api.get("/nodes")), 2)


class ClientRequestsTest(GridTest):
    def test_filters_and_the_metadata_of_nodes_select_instances(self):
        tagged = {"wan": {"Address": "192.0.2.1", "Port": 443}}
        self.server.consul.register("w1", Tags=["blue"], Meta={"v": "1"})
        self.agent.consul.register("w2", Tags=["green"], Meta={"v": "2"}, TaggedAddresses=tagged)
        for agent in self.both:
            agent.wait_health({"a/w1": "passing", "n/w2": "passing"})
            for query, expected in (({"node-meta": "rack:2"}, ["n/w2"]), ({"node-meta": "rack:3"}, []),
                                    ({"filter": '"blue" in Service.Tags'}, ["a/w1"]),
                                    ({"filter": 'Service.Meta.v != "1" and Node.Meta.rack == "2"'}, ["n/w2"])):
                self.assertEqual(list(agent.health("web?" + urllib.parse.urlencode(query))), expected, query)
            agent.consul.get("health/service/web?filter=Service.Port+==", status=400)
            self.assertEqual(agent.consul.get("catalog/service/web?tag=green")[0]["ServiceTaggedAddresses"]["wan"],
                             tagged["wan"])

    def test_the_catalog_takes_external_services_into_the_database(self):
        external = {"Node": "db", "Address": "192.0.2.7", "Service": {"ID": "w", "Service": "web", "Port": 5432}}
        self.agent.consul.call("PUT", "catalog/register", external)
        self.assertEqual(self.agent.health("web?consistent"), {"db/w": "passing"})
        self.assertEqual(self.agent.consul.get("agent/services"), {})
        self.server.consul.call("PUT", "catalog/deregister", {"Node": "db", "ServiceID": "w"})
        self.assertEqual(self.agent.health("web?consistent"), {})

    def test_the_agents_health_of_a_service_is_in_the_status(self):
        self.agent.consul.register("w", Check=ttl())
        for verb, status in (("pass", 200), ("warn", 429), ("fail", 503)):
            self.agent.consul.put(f"check/{verb}/service:w")
            for path in ("id/w", "name/web"):
                self.agent.consul.get("agent/health/service/" + path, status=status)
        self.server.consul.get("agent/health/service/id/w", status=404)

    def test_all_agents_are_members_and_the_servers_are_the_service_consul(self):
        expected = {"a": ("consul", 1), "n": ("node", 1)}
        for agent in self.both:
            wait_equal(lambda: {member["Name"]: (member["Tags"]["role"], member["Status"])
                                for member in agent.consul.get("agent/members")}, expected)
            agent.wait_health({"a/consul": "passing"}, "consul")
            self.assertEqual(agent.consul.get("agent/self")["Config"]["NodeName"], agent.name)

    def test_the_key_value_store_is_empty_blocks_as_asked_and_takes_no_write(self):
        for agent in self.both:
            agent.consul.get("kv/config/web?recurse", status=404)
            self.assertGreater(agent.consul.index, 0)
            start = time.monotonic()
            agent.consul.get(f"kv/config/web?recurse&index={agent.consul.index}&wait=200ms", status=404)
            self.assertGreater(time.monotonic() - start, 0.19)
            agent.consul.call("PUT", "kv/config/web", "x", status=501)


class GuardTest(AgentTest):
    def test_no_check_may_call_the_arbiters_port(self):
        etcd = self.enterContext(Etcd())
        server = self.grid.add_server("a", "--etcd", etcd.endpoints[0]).start()
        agent = self.grid.add_agent("n", server).start()
        port = etcd.members[0].port
        for caller in (server, agent):
            for check in ({"HTTP": f"http://127.0.0.1:{port}/health"}, {"TCP": f"127.0.0.2:{port}"},
                          {"GRPC": f"localhost:{port}"}):
                self.assertIn("arbiter", caller.consul.register("w", Check={**check, "Interval": "1s"}, status=403))
        web = self.enterContext(Web())
        web.response = f"HTTP/1.0 302 Found\r\nLocation: {etcd.endpoints[0]}/health\r\n\r\n".encode()
        agent.consul.register("w", Check={"HTTP": web.url, "Interval": "1s", "Status": "passing"})
        agent.wait_health({"n/w": "critical"})
        self.assertRegex(agent.consul.output("w"), "arbiter|302")


if __name__ == "__main__":
    unittest.main()
