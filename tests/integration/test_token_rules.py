"""What a removed token can still do, where tokens are required, and what a caller without one can do."""

import contextlib
import http.client
import json
import unittest

import Ice

from support.agents import AgentGrid, health_of
from support.api import Api, events
from support.commands import muster
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.ice_client import IceGrid, communicator
from support.observers import admin_of, observe
from support.operator_test import OperatorTest
from support.program import Program
from support.run_test import RunTest
from support.services import Agent, ttl, wait_equal


def client_of(member, token):
    return Agent(member.http_port, headers={"X-Consul-Token": token})


def status_of(agent, target="/v1/catalog/services", token=None):
    return agent.request("GET", target, **({"Authorization": f"Bearer {token}"} if token else {}))[0]


def start_closed(agent, token, *options):
    """Starts an agent that answers only callers with a token, and waits until it has joined."""
    def has_joined():
        status, headers, _ = agent.request("GET", "/v1/health/service/consul", X_Consul_Token=token)
        return status == 200 and "X-Muster-Stale" not in headers
    return agent.start(*options, wait=False).wait_for(has_joined, "has joined")


def start_blocking_query(client):
    """Returns the connection of a query that is known to wait."""
    client.get("health/service/absent")
    connection = client.send("GET", f"health/service/absent?wait=10m&index={client.index}")
    client.get("health/service/absent")
    return connection


def read_to_end(stream):
    """Heartbeats arrive every 3 s, so the socket's timeout never ends a stream that stays open."""
    for count, _ in enumerate(stream):
        assert count < WAIT_MAX_S, "the stream stays open"


class RemovedTokenTest(RunTest):
    def setUp(self):
        super().setUp()
        self.master = self.start_server()
        self.slave = self.grid.add_server("b", self.master).start()
        self.token = self.master.api(self.master.token).post("/tokens/leaked?right=admin")["token"]
        wait_equal(lambda: status_of(self.slave, "/api/v1/tokens", self.token), 200)

    def remove_token(self):
        self.muster("token", "remove", "leaked")

    def log_in(self, client, replica, token):
        proxy = f"IceGrid/Registry-{replica.name}:{replica.endpoint(replica.client_port)}"
        registry = IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(proxy).ice_connectionId(Ice.generateUUID()))
        return registry.createAdminSession("any", token).ice_fixed(registry.ice_getConnection())

    def test_a_removed_token_keeps_no_ice_session_at_any_replica(self):
        self.muster("run", "web", "--", "./web")
        client = self.enterContext(communicator())
        objects, observers = [], []
        for replica in (self.master, self.slave):
            session = self.log_in(client, replica, self.token)
            admin = admin_of(session)
            observers.append(observe(session))
            for proxy in (session, admin, session.openServerStdErr("web-1", 10), admin.getNodeAdmin("a")):
                objects.append(proxy.ice_fixed(session.ice_getConnection()).ice_facet(
                    "Process" if "Router" in proxy.ice_getIdentity().category else ""))
                objects[-1].ice_ping()
        other = self.log_in(client, self.slave, self.master.token)
        witness = observe(other)

        self.remove_token()
        wait_equal(lambda: status_of(self.slave, "/api/v1/tokens", self.token), 401)
        wait_equal(lambda: len(self.slave.api(self.master.token).get("/sessions")), 1)
        for proxy in objects:
            self.assertRaises(Ice.ObjectNotExistException, proxy.ice_ping)
        self.muster("app", "remove", "web")
        witness.wait("Application", "applicationRemoved")
        for ended in observers:
            self.assertEqual([call[0] for call in ended.calls["Application"]], ["applicationInit"])

    def test_a_removed_token_keeps_no_stream_and_no_blocking_query(self):
        plain = start_closed(self.grid.add_agent("n", self.master, "--require-token"), self.token)
        streams = [self.enterContext(agent.api(self.token).open("GET", "/stream"))
                   for agent in (self.master, self.slave, plain)]
        for stream in streams:
            self.assertEqual(next(events(stream))[0], "picture")
        client = client_of(plain, self.token)
        waiting = start_blocking_query(client)
        self.remove_token()
        self.assertEqual(client.receive(waiting), (403, "the token is not accepted\n"))
        for stream in streams:
            read_to_end(stream)

    def test_commands_that_follow_with_a_removed_token_exit(self):
        self.muster("run", "web", "--", "/bin/sh", "-c", 'echo hello; exec ./web')
        over_http = [f"MUSTER_ADDR={self.slave.address}", f"MUSTER_TOKEN={self.token}", MUSTER]
        over_ice = ["--locator", f"IceGrid/Locator:{self.master.endpoint(self.master.client_port)}", "-p", self.token]
        programs = []
        for words, first_line in ((["logs", "web", "--follow"], "hello"), (["events", "--follow"], "event="),
                                  (["status", "--watch"], "."), (["services", "watch"], "web")):
            for command in (["env", *over_http, *words], [MUSTER, *words, *over_ice]):
                programs.append(self.enterContext(Program(*command)))
                programs[-1].wait_line(first_line)
        self.remove_token()
        for program in programs:
            self.assertEqual(program.process.wait(WAIT_MAX_S), 1, program.command)

    def test_a_request_whose_body_arrives_after_the_removal_is_refused(self):
        body = json.dumps({}).encode()
        connection = self.enterContext(
            contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.master.http_port, WAIT_MAX_S)))
        connection.request("POST", "/api/v1/tokens/another?right=admin", headers={
            "Authorization": f"Bearer {self.token}", "Content-Length": str(len(body)), "Expect": "100-continue"})
        self.assertIn(b"100 Continue", connection.sock.recv(100))
        self.master.api(self.master.token).call("DELETE", "/tokens/leaked")
        connection.send(body)
        self.assertEqual(connection.getresponse().status, 401)


class TokenFileTest(OperatorTest):
    def test_a_token_that_leaves_the_file_keeps_no_blocking_query_but_a_login_does(self):
        file = self.grid.scratch / "tokens"
        token = muster("token", "watcher", "--right", "read", "--file", file).strip()
        master = self.grid.add("Master").start(**{"Muster.Registry.Http.Tokens": file})
        client, person = client_of(master, token), Agent(master.http_port, headers=Api(master).headers)
        waiting, logged_in = start_blocking_query(client), start_blocking_query(person)
        file.write_text("")
        self.assertEqual(client.receive(waiting)[0], 403)
        person.register("absent", Name="absent")
        self.assertEqual(person.receive(logged_in)[0], 200)


class RequiredTokensTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.server = self.grid.add_server("a").start()
        self.token = self.server.token
        self.server.consul.register("payments", Name="payments")

    def restart_server(self, *options):
        self.server.stop()
        start_closed(self.server, self.token, *options)

    def assert_closed(self, agent):
        for target in ("catalog/services", "health/service/payments", "agent/services", "agent/members"):
            agent.consul.get(target, status=403)
        for target in ("/api/v1/services", "/api/v1/stream", "/metrics"):
            self.assertEqual(status_of(agent, target), 401, target)
        agent.consul.register("intruder", status=403)
        agent.consul.call("PUT", "catalog/register", {"Node": "x", "Address": "192.0.2.1"}, status=403)
        self.assertEqual(agent.request("POST", "/api/v1/services/intruder/register?port=80")[0], 401)
        self.assertIn("payments", client_of(agent, self.token).get("catalog/services"))

    def test_an_agent_without_the_option_does_not_open_the_grid_even_without_its_servers(self):
        self.restart_server("--require-token")
        agent = start_closed(self.grid.add_agent("n", self.server, "--insecure"), self.token)
        self.assert_closed(agent)
        self.server.kill()
        agent.stop()
        agent.start(wait=False).wait_for(lambda: status_of(agent, token=self.token) == 200, "answers")
        self.assert_closed(agent)

    def test_one_server_is_enough_until_it_drops_the_option_or_is_forgotten(self):
        agent = self.grid.add_agent("n", self.server).start()
        strict = self.grid.add_server("b", self.server)

        def wait_status(expected):
            for one in (self.server, agent):
                wait_equal(lambda one=one: status_of(one), expected)
        waiting = start_blocking_query(agent.consul)
        start_closed(strict, self.token, "--require-token")
        self.assertEqual(agent.consul.receive(waiting)[0], 403)
        wait_status(403)
        strict.stop()
        strict.start()
        wait_status(200)

        strict.stop()
        start_closed(strict, self.token, "--require-token")
        wait_status(403)
        strict.stop()
        self.restart_server()
        self.assert_closed(self.server)
        self.server.muster("replicas", "forget", "b")
        wait_status(200)

    def test_a_program_that_registered_without_a_token_stays_in_service(self):
        agent = self.grid.add_agent("n", self.server).start()
        agent.consul.register("old", Check=ttl(Status="critical"))
        self.restart_server("--require-token")
        wait_equal(lambda: status_of(agent), 403)
        client_of(agent, self.token).register("new", Check=ttl(Status="critical"))
        agent.consul.put("check/pass/service:old")
        agent.consul.put("check/update/service:old", {"Status": "passing"})
        agent.consul.put("check/update/service:old", {"Status": "critical"}, status=403)
        agent.consul.put("check/pass/service:new", status=403)
        wait_equal(lambda: health_of(client_of(self.server, self.token).get("health/service/web")),
                   {"n/old": "passing", "n/new": "critical"})

    def test_an_agent_that_has_not_met_its_servers_lets_nobody_in_for_later(self):
        self.restart_server("--require-token")
        self.server.stop()
        agent = self.grid.add_agent("n", self.server).start(wait=False).wait_listening()
        agent.consul.register("intruder")
        client_of(agent, self.token).register("entitled")
        waiting = [agent.consul.send("GET", target) for target in ("catalog/services", "health/service/payments")]
        start_closed(self.server, self.token, "--require-token")
        for connection in waiting:
            self.assertIn(agent.consul.receive(connection)[0], (403, 503))
        wait_equal(lambda: health_of(client_of(self.server, self.token).get("health/service/web")),
                   {"n/entitled": "passing"})


class DeployedProgramTest(RunTest):
    def test_a_caller_without_a_token_cannot_take_a_deployed_program_out_of_service(self):
        agent = self.start_server()
        self.muster("run", "web", "--", "./web")
        ports = self.wait_ports(1)
        admin = client_of(agent, agent.token)
        admin.put("check/register", {"Name": "disk", **ttl()})
        registrant = client_of(agent, agent.api(agent.token).post("/tokens/service?right=register")["token"])
        wait_until(lambda: "service" in registrant.put("maintenance?enable=true", status=403), "the token is known")
        failing = {"Name": "broken", "TTL": "1h", "Status": "critical"}
        for target, body in (("maintenance?enable=true", None), ("check/register", failing), ("check/fail/disk", None),
                             ("check/warn/disk", None), ("check/update/disk", {"Status": "critical"}),
                             ("check/deregister/disk", None), ("force-leave/a", None)):
            for caller in (agent.consul, registrant):
                caller.put(target, body, status=403)
        for target in ("/nodes/a/drain", "/servers/web-1/stop", "/servers/web-1/disable"):
            agent.api().post(target, status=401)
        agent.api().post("/instances/web-1/maintenance", status=409)
        agent.api().call("DELETE", "/instances/web-1", status=409)
        agent.consul.put("leave", status=501)
        agent.consul.put("service/maintenance/web-1?enable=true", status=404)
        agent.consul.put("check/register", {**failing, "ServiceID": "web-1"}, status=404)
        agent.consul.register("web-1", status=409)
        agent.consul.call("PUT", "catalog/deregister", {"Node": "a", "ServiceID": "web-1"}, status=409)

        # These requests succeed, but do not reach the deployed instance.
        agent.consul.put("service/deregister/web-1")
        agent.consul.put("check/pass/disk")
        agent.consul.call("PUT", "catalog/register", {
            "Node": "a", "Address": "127.0.0.1", "Check": {"Name": "broken", "Status": "critical"}})
        agent.consul.register("other", Name="other", Check=ttl())
        agent.consul.put("check/fail/service:other")
        agent.wait_health({"a/other": "critical"}, "other")
        self.assertEqual(self.ports(), ports)

        admin.put("maintenance?enable=true")
        self.wait_ports(0)
        agent.consul.put("maintenance?enable=false", status=403)
        agent.consul.put("check/deregister/_node_maintenance", status=403)
        admin.put("maintenance?enable=false")
        self.assertEqual(self.wait_ports(1), ports)


if __name__ == "__main__":
    unittest.main()
