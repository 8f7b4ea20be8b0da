"""Consul's interface: registrations, blocking queries and access."""

import os
import select
import socket
import time
import unittest

import consul
from support.api import Api
from support.commands import muster
from support.grid import WAIT_MAX_S, wait_until
from support.services import Agent, ServiceTest, ttl


class ConsulTest(ServiceTest):
    def test_the_python_client_registers_and_discovers_through_a_slave(self):
        client = consul.Consul("127.0.0.1", self.start_replicas("slave1").http_port)
        self.addCleanup(client.http.session.close)

        def passing(**filters):
            return [entry["Service"]["Port"] for entry in client.health.service("WEB", passing=True, **filters)[1]]
        self.assertTrue(client.agent.service.register("web", "a/1", port=80, tags=["x"], check=consul.Check.ttl("1h")))
        self.assertEqual((passing(), client.catalog.services()[1]), ([], {"consul": [], "web": ["x"]}))
        self.assertTrue(client.agent.check.ttl_pass("service:a/1"))
        self.assertEqual((passing(tag="x"), passing(tag="y")), ([80], []))
        client.agent.service.maintenance("a/1", "true", "new disk")
        self.assertEqual(passing(), [])
        client.agent.service.maintenance("a/1", "false")
        client.agent.check.register("second", consul.Check.ttl("1h"), service_id="a/1")
        self.assertEqual(passing(), [])
        client.agent.check.deregister("second")
        self.assertEqual(passing(), [80])
        node = client.catalog.nodes()[1][0]["Node"]
        self.assertEqual(list(client.catalog.node(node)[1]["Services"]), ["a/1", "consul"])
        self.assertIn(client.status.leader(), client.status.peers())
        self.assertTrue(client.agent.service.deregister("a/1"))
        self.assertEqual(client.agent.services(), {})

    def test_a_blocking_query_wakes_only_for_a_change_of_what_it_asks(self):
        agent = self.start_replicas("slave1").agent
        self.agent.register("a", Check=ttl())
        targets = ("health/service/web", "health/service/later", "catalog/services", "health/state/any")
        web, later, names, checks = waiting = [
            (agent.get(target), agent.send("GET", f"{target}?index={agent.index}"))[1] for target in targets]
        serial = self.master.health()["serial"]
        agent.put("check/pass/service:a?note=other")
        agent.register("a", Check=ttl())
        self.assertEqual(self.master.health()["serial"], serial)
        start = time.monotonic()
        self.assertEqual(len((agent.get(targets[0]), agent.get(f"{targets[0]}?index={agent.index}&wait=200ms"))[1]), 1)
        self.assertGreaterEqual(time.monotonic() - start, 0.2)
        self.assertEqual(select.select([one.sock for one in waiting], [], [], 0)[0], [])
        agent.register("b", Name="later")
        # The service `consul` has an instance with a check for each replica.
        self.assertEqual([len(agent.receive(one)[1]) for one in (later, names, checks)], [1, 3, 4])
        agent.put("check/warn/service:a")
        self.assertEqual(agent.receive(web)[1][0]["Checks"][0]["Status"], "warning")
        self.assertTrue(agent.get(f"{targets[0]}?index={agent.index + 10**9}"), "an index of another replica")

    def test_watchers_that_leave_do_not_keep_their_connections(self):
        self.start_replicas().agent.get("catalog/services")
        watchers = [self.agent.send("GET", f"catalog/services?index={self.agent.index}") for _ in range(200)]
        files = f"/proc/{self.master.process.pid}/fd"
        wait_until(lambda: len(os.listdir(files)) > 200, "all wait")
        for watcher in watchers:
            watcher.close()
        wait_until(lambda: len(os.listdir(files)) < 100, "all are closed")

    def test_a_second_host_cannot_take_a_live_id(self):
        slave = self.start_replicas("slave1")
        first, second = (Agent(slave.http_port, source) for source in ("127.0.0.2", "127.0.0.3"))
        first.register("web", Check={"TTL": "1h"})
        self.assertIn("live instance at 127.0.0.2", second.register("web", status=409))
        first.put("check/fail/service:web")
        second.register("web")
        self.assertEqual(first.get("catalog/service/web")[0]["ServiceAddress"], "127.0.0.3")

    def test_a_caller_on_loopback_is_not_listed_as_loopback_to_other_machines(self):
        self.start_replicas(IceGrid__Registry__Client__PublishedEndpoints="tcp -h registry.invalid -p 1")
        self.agent.register("a")
        self.assertEqual(self.agent.get("agent/service/a")["Address"], "registry.invalid")

    def test_tokens_come_as_consuls_clients_send_them(self):
        file = self.grid.scratch / "tokens"
        reader, writer = (muster("token", right, "--right", right, "--file", file).split()[0]
                          for right in ("read", "register"))
        slave = self.start_replicas("slave1", Muster__Registry__Http__Tokens=file,
                                    Muster__Registry__Http__Anonymous="none")
        self.assertIn("token", slave.agent.get("catalog/services", status=403))
        self.assertIn("'register'", Agent(slave.http_port, headers={"X-Consul-Token": reader}).register("a", 403))
        Agent(slave.http_port, headers={"X-Consul-Token": writer}).register("a")
        self.assertEqual(slave.agent.get("catalog/services?token=" + reader), {"consul": [], "web": []})
        self.assertTrue(slave.agent.get("status/leader"))
        [event] = wait_until(lambda: [one for one in Api(self.master).get("/events")["events"]
                                      if one["event"] != "machine_joined"], "it is logged")
        self.assertEqual((event["event"], event["user"]), ("register_instance", "register"))

    def test_bad_requests_get_one_sentence_and_change_nothing(self):
        self.start_replicas()
        for target, status, words in (
                ("acl/list", 501, "key-value"), ("session/list", 501, "sessions"), ("agent/check/pass/a", 405, "PUT"),
                ("health/service/a?filter=x", 400, "filter"), ("health/service/", 400, "name"),
                ("health/service/a?index=x", 400, "index"), ("health/service/a?wait=2", 400, "30s"),
                ("catalog/services?dc=x", 500, "dc1"), ("agent/service/%ff", 404, "id"), ("%", 400, "%")):
            self.assertRegex(self.agent.get(target, status=status), rf"\A[^{{\n]*{words}.*\n\Z")
        for fields, words in (
                ({"Name": ""}, "name"), ({"Name": "x" * 256}, "255"), ({"Name": "a\x1b[2J"}, "control"),
                ({"Port": 65536}, "65535"), ({"Port": "80"}, "number"), ({"Tags": ["t"] * 129}, "128"),
                ({"Tags": "t"}, "list"), ({"Meta": {"a b": "c"}}, "letters"), ({"Address": "h:80"}, "port"),
                ({"Prot": 80}, "'Prot'"), ({"Check": {"Args": ["true"], "Interval": "1s"}}, "script"),
                ({"Check": {"TTL": "10"}}, "10s"), ({"Check": {"TTL": "-1s"}}, "10s"),
                ({"Check": {"TTL": "2000000h"}}, "years"), ({"Checks": [ttl()] * 17}, "16"),
                ({"Check": {"HTTP": "http://localhost/"}}, "Interval"),
                ({"Check": {"HTTP": "ftp://localhost/", "Interval": "1s"}}, "URL")):
            self.assertIn(words, self.agent.register("a", 400, **fields))
        for body in ("", "[]", "[" * 100000, b'{"Name": "\xff"}'):
            self.assertIn("JSON", self.agent.put("service/register", body, status=400))
        self.assertIn("mesh", self.agent.register("a", 501, Connect={"Native": True}))
        self.assertIn("associated TTL", self.agent.put("check/pass/a", status=404))
        self.assertEqual(self.agent.get("catalog/services"), {"consul": []})

    def test_a_long_trailer_does_not_end_the_replica(self):
        self.start_replicas()
        with socket.create_connection(("127.0.0.1", self.agent.port), WAIT_MAX_S) as client:
            client.sendall(b"PUT /v1/agent/service/register HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX: "
                           + b"x" * 66000 + b"\r\n\r\n")
            self.assertIn(b" 431 ", client.recv(100))


if __name__ == "__main__":
    unittest.main()
