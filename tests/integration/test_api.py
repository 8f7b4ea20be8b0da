"""The routes of /api/v1/ over HTTP, and their stream."""

import os
import resource
import socket
import unittest

from support import objects
from support.api import OPERATIONS, Api, events, login, resolve
from support.descriptors import XML, group, member, server
from support.grid import WAIT_MAX_S, wait_until
from support.operator_test import OperatorTest

SYNC = "/applications/sync"


class ApiTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.start_grid(has_slave=True)
        self.api = Api(self.master)

    def test_the_openapi_file_has_exactly_the_routes_with_their_rights_and_parameters(self):
        routes = {(route["method"], route["path"].replace("*", "{name}")): (route["right"], route["parameters"])
                  for route in self.api.get("")}
        self.assertEqual(routes, {
            key: (operation["x-right"], [resolve(parameter)["name"] for parameter in operation.get("parameters", [])])
            for key, operation in OPERATIONS.items()})

    def test_the_routes_answer_as_the_openapi_file_says(self):
        api = self.api
        self.deploy(member("a"), groups=[group()])
        objects.add(self.master, "thing")
        for verb, state in (("start", "active"), ("signal?signal=SIGCONT", "active"), ("restart?delay=0", "active"),
                            ("stop", "inactive"), ("disable", "inactive"), ("enable", "inactive")):
            self.assertEqual(api.post(f"/servers/a/{verb}")["state"], state)
        self.assertEqual(api.post("/rollouts/restart?id=a&delay=0&rollout=mine"), {"servers": ["a"]})
        self.assertEqual(api.get("/rollouts?rollout=mine")[0]["state"], "complete")
        api.post("/rollouts/restart?id=a&rollout=mine", status=409)
        api.post("/servers/a/stop")
        self.assertIn("force", api.post("/nodes/node1/drain", status=409))
        self.assertEqual(api.post("/nodes/node1/drain?force=true")["state"], "drained")
        wait_until(lambda: api.get("/problems"), "the empty group is a problem")
        for target in ("", "/status", "/events", "/sessions", "/replicas", "/nodes", "/nodes/node1", "/servers",
                       "/servers/a", "/servers/a/logs", "/applications", "/applications/app", "/groups",
                       "/groups/group", "/adapters", "/objects", "/descriptors", "/log-marks"):
            self.assertTrue(api.get(target), target)
        api.post("/services/web/register?port=80&ttl=1h&tag=a&meta=k=v")
        api.post("/instances/web/maintenance?reason=why")
        for target in ("/caller", "/counters", "/services?tag=a", "/services/web", "/services/group", "/prometheus",
                       "/services/web?id=web", "/instances?match=WE"):
            self.assertTrue(api.get(target), target)
        self.assertEqual(api.get("/ping"), {})
        api.call("DELETE", "/instances/web")
        api.post("/tokens/web?right=register")
        self.assertEqual(api.get("/tokens"), [{"name": "web", "right": "register"}])
        self.assertEqual(api.call("DELETE", "/tokens/web"), [])
        self.assertEqual(api.post("/nodes/node1/resume")["state"], "up")
        self.assertEqual(api.post("/applications/validate", XML), {"name": "app", "warnings": [], "hides": None})
        self.assertTrue(api.post("/applications/diff", XML)["changes"])
        self.assertEqual([api.post(SYNC, XML)["outcome"] for _ in range(2)], ["updated", "unchanged"])
        self.assertEqual([one["version"] for one in api.get("/applications/app/versions")], [1, 2])
        self.assertTrue(api.get("/applications/app/rollback")["changes"])
        self.assertEqual(api.post("/applications/app/rollback?version=2")["outcome"], "unchanged")
        self.assertEqual(api.call("DELETE", "/applications/app"), [])
        self.assertEqual(api.post("/replicas/Master/promote")[0]["term"], 1)
        self.slave.stop()
        self.wait_problems("slave_missing slave1")
        self.assertEqual(len(api.call("DELETE", "/replicas/slave1")), 1)
        # Other tests call these.
        self.assertEqual({OPERATIONS[key]["operationId"] for key in OPERATIONS.keys() - api.answered},
                         {"followGrid", "resumeRollout", "undoRollout", "listMembers", "listKeys", "listSingletons",
                          "pauseTakeover", "resumeTakeover", "getDefaultTemplates", "applyChange", "forgetNode",
                          "revokeNode", "listRevocations", "rejoinReplica", "beginBackup", "readBackup", "endBackup",
                          "applyChanges", "checkChange", "bootstrapGrid"})

    def test_a_read_for_one_application_omits_the_others(self):
        self.api.post(SYNC, XML)
        for name, count in (("app", 1), ("new", 0)):
            self.assertEqual(len(self.api.get(f"/descriptors?app={name}")["applications"]), count)
            self.assertEqual(len(self.api.get(f"/applications?app={name}")), count)

    def test_a_request_carries_its_includes_and_the_replica_opens_no_file(self):
        main = '<icegrid><include file="%s"/></icegrid>'
        self.api.post(SYNC, {"files": {"x/main.xml": main % "../app.xml", "app.xml": XML}, "main": "x/main.xml",
                             "targets": ["loud"]})
        self.assertEqual(self.ask("a.Hello", property_name="Volume"), "11")
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        self.assertIn("carries no file", self.api.post(SYNC, main % file, status=400))

    def test_a_slave_passes_a_change_on_and_the_event_log_names_the_user(self):
        slave = Api(self.slave, login("bo"))
        slave.post(SYNC, XML)
        self.assertEqual(slave.get("/applications")[0]["updated_by"], "bo")
        wait_until(lambda: ("add_application", "bo") in [(event["event"], event.get("user"))
                                                         for event in self.api.get("/events")["events"]], "logged")
        self.master.stop()
        self.slave.wait_phase("searching")
        self.assertIn("no master", slave.post(SYNC, XML, status=503))
        self.assertEqual(slave.post("/servers/a/start")["state"], "active")

    def test_bad_requests_get_one_sentence(self):
        for target, body, status, words in (
                (SYNC, "", 400, "no application"), (SYNC, "<icegrid>", 400, "body:1:"),
                (SYNC, XML.replace("on-demand", "never"), 400, "body:9:"), (SYNC, '{"files": 1}', 400, "'files'"),
                (SYNC, '{"a":' + "[" * 100000, 400, "8 levels"), (SYNC, "x" * (17 << 20), 413, "at most"),
                (SYNC + "?wait=yes", XML, 400, "true or false"), (SYNC + "?roling=true", XML, 400, "roling"),
                (SYNC + "?rolling=true&delay=5", XML, 400, "30s"), ("/status", "", 405, "only GET"),
                ("/servers/%ff/start", "", 404, "server"), ("/%", "", 400, "%"), ("/nothing", "", 404, "route")):
            with self.subTest(target=target, words=words):
                self.assertIn(words, self.api.post(target, body, status=status))
        self.assertEqual(self.api.get("/applications"), [])

    def test_long_lists_come_in_pages(self):
        self.deploy(*map(server, "edcba"))
        self.assertEqual([item["server"] for item in self.api.get("/adapters?after=a.Hello&limit=2")], ["b", "c"])
        self.api.get("/adapters?limit=0", status=400)

    def test_the_stream_gives_a_snapshot_and_then_only_the_differences(self):
        self.deploy(server("a"), server("b"))
        stream = events(self.enterContext(self.api.open("GET", "/stream")))
        name, snapshot = next(stream)
        self.assertEqual((name, set(snapshot["servers"]), len(snapshot["replicas"])), ("picture", {"a", "b"}, 2))

        def next_of(collection):
            return next(data[collection] for name, data in stream if name == "change" and collection in data)
        self.admin.enableServer("a", False)
        self.assertEqual({key: item["enabled"] for key, item in next_of("servers").items()}, {"a": False})
        self.sync(server("a"))
        self.assertEqual(next_of("servers"), {"b": None})
        self.node.stop()
        self.assertIn("node_down/node/node1", next_of("problems"))

    def test_ten_thousand_streams_get_a_change_and_take_no_threads(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        streams = []
        for _ in range(10000):
            streams.append(self.enterContext(socket.create_connection(("127.0.0.1", self.api.port), WAIT_MAX_S)))
            streams[-1].sendall(f"GET /api/v1/stream HTTP/1.1\r\nAuthorization: {login()}\r\n\r\n".encode())
            if len(streams) % 500 == 0:
                streams[-1].recv(1)  # keeps the kernel's queue of new connections short
        self.deploy(server("newcomer"))
        self.assertEqual(self.ask("newcomer.Hello"), "newcomer")
        self.assertLess(len(os.listdir(f"/proc/{self.master.process.pid}/task")), 50)
        for stream in streams:
            with stream.makefile("rb") as lines:
                self.assertTrue(any(b"newcomer" in line for line in lines))
        self.assertEqual(self.master.stop(), 0)


if __name__ == "__main__":
    unittest.main()
