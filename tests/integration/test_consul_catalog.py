"""What Consul's clients send beyond a plain registration, at replicas that `muster registry` starts."""

import base64
import contextlib
import http.client
import json
import time
import unittest
import urllib.parse

from support.arbiters import Etcd
from support.commands import muster
from support.grid import WAIT_MAX_S
from support.grpc_health import NOT_SERVING, GrpcHealth
from support.machines import LOCALHOST_CHECK, WEB_PORT, MachinesTest
from support.privileges import needs_namespaces
from support.program import Program
from support.services import Agent, ServiceTest, Web, ttl, wait_equal
from support.takeover import HASTY

TAGGED = {"grpc": {"Address": "grpc://192.0.2.1:9000", "Port": 9000}, "wan": {"Address": "198.51.100.1", "Port": 80}}


def external(node="ext", address="192.0.2.7", status="passing", **fields):
    """A body for catalog/register."""
    return {"Node": node, "Address": address, "NodeMeta": {"rack": node},
            "Service": {"ID": "db-1", "Service": "db", "Port": 5432, "Tags": ["main"], "TaggedAddresses": TAGGED},
            "Check": {"CheckID": "alive", "Name": "Alive", "ServiceID": "db-1", "Status": status}, **fields}


def nodes_of(agent, target):
    return sorted(entry["Node"]["Node"] for entry in agent.get("health/service/" + target))


def request(replica, method, target, **headers):
    """Returns the status, the headers and the text."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", replica.http_port, WAIT_MAX_S)) as connection:
        connection.request(method, "/v1/" + target, headers=headers)
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()


class CatalogTest(ServiceTest):
    def test_tagged_addresses_come_back_from_master_and_slave(self):
        self.start_replicas("slave1").agent.register("a", TaggedAddresses=TAGGED)
        for replica in self.grid.replicas:
            agent = replica.agent
            agent.wait_health({"a": "passing"})
            self.assertEqual([agent.get("health/service/web")[0]["Service"]["TaggedAddresses"],
                              agent.get("catalog/service/web")[0]["ServiceTaggedAddresses"],
                              agent.get("agent/service/a")["TaggedAddresses"]], [TAGGED] * 3)
        self.agent.register("a")
        self.assertNotIn("TaggedAddresses", self.agent.get("agent/service/a"))
        self.assertIn("TaggedAddresses", self.agent.register("a", 400, TaggedAddresses={"wan": "192.0.2.1"}))

    def test_a_filter_selects_instances_and_checks(self):
        agent = self.start_replicas("slave1").agent
        agent.register("a", Tags=["v1"], Meta={"zone": "x"}, Check=ttl())
        agent.register("b", Port=81, Tags=["v1", "canary"], Check=ttl(Status="warning"))

        def ask(target, expression, **options):
            return agent.get(f"{target}?filter={urllib.parse.quote(expression)}", **options)
        for expression, expected in (
                ('Service.Meta.zone == "x"', "a"), ("canary in Service.Tags", "b"), ("Service.Port != 1", "ab"),
                ("v1 in Service.Tags and not (Checks.Status == warning)", "a"), ("Service.Meta is empty", "b"),
                ('Service.ID matches "^[b-z]" or Service.Port == 80', "ab"), ("Service.ID == c", "")):
            self.assertCountEqual([one["Service"]["ID"] for one in ask("health/service/web", expression)], expected,
                                  expression)
        self.assertEqual([one["ServiceID"] for one in ask("catalog/service/web", "ServicePort == 81")], ["b"])
        self.assertEqual(list(ask("agent/services", "canary not in Tags")), ["a"])
        self.assertEqual(list(ask("agent/checks", "Status == warning")), ["service:b"])
        self.assertEqual(ask("catalog/services", "ServiceMeta.zone == x"), {"web": ["v1"]})
        for expression in ("Service.Port ==", "(" * 2000, "Service.Prot == 80", 'Service.ID matches "("'):
            self.assertRegex(ask("health/service/web", expression, status=400), r"\A.*filter.*\n\Z")

    def test_a_watcher_with_a_filter_gets_a_filtered_answer(self):
        agent = self.start_replicas("slave1").agent
        targets = [f"health/service/web?filter=Service.Port=={port}" for port in (80, 81)]
        watchers = [(agent.get(one), agent.send("GET", f"{one}&index={agent.index}"))[1] for one in targets]
        self.agent.register("a")
        self.assertEqual([len(agent.receive(one)[1]) for one in watchers], [1, 0])

    def test_two_external_nodes_have_the_same_ids_and_their_own_metadata(self):
        agent = self.start_replicas("slave1").agent
        self.assertIs(agent.call("PUT", "catalog/register", external("one")), True)
        agent.call("PUT", "catalog/register", external("two", "192.0.2.8", "critical"))
        for target, expected in (("db", ["one", "two"]), ("db?passing", ["one"]), ("db?node-meta=rack:two", ["two"]),
                                 ("db?node-meta=rack:one&node-meta=rack:two", []), ("db?node-meta=row:one", [])):
            self.assertEqual(nodes_of(agent, target), expected, target)
        self.assertEqual([node["Address"] for node in agent.get("catalog/nodes?node-meta=rack:two")], ["192.0.2.8"])
        self.assertEqual(agent.get("catalog/services?node-meta=rack:one"), {"db": ["main"]})
        self.assertEqual(agent.get("agent/services"), {})
        self.assertEqual(self.dig("+short", "db.service.consul", "one.node.consul").split(), ["192.0.2.7"] * 2)

        agent.call("PUT", "catalog/deregister", {"Node": "two", "CheckID": "alive"})
        self.assertEqual(nodes_of(agent, "db?passing"), ["one", "two"])
        agent.call("PUT", "catalog/register", {"Node": "two", "SkipNodeUpdate": True, "Check": {"Name": "power"}})
        self.assertEqual(nodes_of(agent, "db?passing"), ["one"], "a node's check counts for its instances")
        agent.call("PUT", "catalog/deregister", {"Node": "one", "ServiceID": "db-1"})
        self.assertEqual((nodes_of(agent, "db"), agent.get("catalog/node/one")["Services"]), (["two"], {}))
        for _ in range(2):
            self.assertIs(agent.call("PUT", "catalog/deregister", {"Node": "two"}), True)
        self.assertEqual((nodes_of(agent, "db"), agent.get("catalog/node/two")), ([], None))

    def test_a_bad_entry_for_the_catalog_gets_one_sentence_and_changes_nothing(self):
        self.start_replicas()
        for fields, words in (({"Node": ""}, "Node"), ({"Address": ""}, "Address"), ({"Nod": "x"}, "'Nod'"),
                              ({"NodeMeta": {"a b": "c"}}, "letters"), ({"Service": {"ID": "db-1"}}, "name"),
                              ({"Check": {"Name": "c", "Status": "fine"}}, "Status")):
            self.assertRegex(self.agent.call("PUT", "catalog/register", external(**fields), 400), rf"\A.*{words}.*\n\Z")
        orphan = external(Check={"Name": "c", "ServiceID": "other"})
        self.assertIn("other", self.agent.call("PUT", "catalog/register", orphan, 400))
        self.assertIn("Node", self.agent.call("PUT", "catalog/deregister", {"ServiceID": "db-1"}, 400))
        self.assertEqual(self.master.health()["serial"], 0)

    def test_an_entry_for_another_datacenter_is_refused(self):
        self.start_replicas().agent.call("PUT", "catalog/register", external("ours", Datacenter="dc1"))
        self.assertIn("dc1", self.agent.call("PUT", "catalog/register", external("theirs", Datacenter="dc2"), 500))
        self.assertIn("dc1", self.agent.call("PUT", "catalog/deregister", {"Node": "ours", "Datacenter": "dc2"}, 500))
        self.assertEqual(nodes_of(self.agent, "db"), ["ours"])

    def test_the_catalog_survives_a_crash_an_export_and_reaches_a_new_slave(self):
        self.start_replicas()
        self.agent.call("PUT", "catalog/register", external(TaggedAddresses={"wan": "198.51.100.7"}))
        self.agent.call("PUT", "catalog/register", {"Node": "bare", "Address": "192.0.2.9", "Check": {"Name": "power"}})
        self.agent.register("a", TaggedAddresses=TAGGED, EnableTagOverride=True)

        def read(agent):
            return [agent.get(target) for target in (
                "health/service/db", "health/service/web", "catalog/node/bare", "health/node/bare")]
        expected, file = read(self.agent), self.grid.scratch / "export"
        self.assertTrue(all(expected))
        self.master.kill()
        self.master.start()
        self.assertEqual(read(self.agent), expected)
        self.master.kill()
        muster("db", "export", self.master.database, file)
        self.master.database = str(self.grid.scratch / "imported")
        muster("db", "import", file, self.master.database)
        self.assertIn("no damage", muster("db", "check", self.master.database))
        self.master.start()
        slave = self.grid.add("slave1", Muster__Registry__Http__Anonymous="read").start()
        wait_equal(lambda: read(Agent(slave.http_port)), expected)
        self.master.kill()
        slave.kill()
        slave.start(wait=False)
        wait_equal(lambda: read(Agent(slave.http_port)), expected)

    def test_the_status_of_an_instances_health_is_in_the_status_of_the_answer(self):
        slave = self.start_replicas("slave1")
        slave.agent.register("a", Check=ttl())
        slave.agent.register("b")
        for edit, status, word in (("check/pass/service:a", 200, "passing"), ("check/warn/service:a", 429, "warning"),
                                   ("check/fail/service:a", 503, "critical"),
                                   ("service/maintenance/a?enable=true", 503, "maintenance")):
            slave.agent.put(edit)
            for target in ("id/a", "name/web"):
                self.assertEqual(request(slave, "GET", f"agent/health/service/{target}?format=text")[::2],
                                 (status, word))
            found, _, text = request(slave, "GET", "agent/health/service/name/web")
            self.assertEqual((found, [one["AggregatedStatus"] for one in json.loads(text)]),
                             (status, [word, "passing"]))
        self.assertEqual(self.agent.get("agent/health/service/id/b")["Service"]["ID"], "b")
        for target in ("id/web", "name/a"):
            self.agent.get("agent/health/service/" + target, status=404)

    def test_the_replicas_are_the_members_and_the_service_consul(self):
        slave = self.start_replicas("slave1")
        ports = {replica.name: replica.client_port for replica in self.grid.replicas}

        def passing_ports(agent):
            return sorted(one["Service"]["Port"] for one in agent.get("health/service/consul?passing"))
        for agent in (self.agent, slave.agent):
            wait_equal(lambda: passing_ports(agent), sorted(ports.values()))
            self.assertEqual(agent.get("catalog/services"), {"consul": []})
            self.assertEqual({one["Name"]: (one["Port"], one["Status"], one["Tags"]["role"])
                              for one in agent.get("agent/members")},
                             {name: (port, 1, "consul") for name, port in ports.items()})
        self.assertCountEqual([int(line.split()[2]) for line in
                               self.dig("+short", "consul.service.consul", "SRV").splitlines()], ports.values())
        self.assertEqual(self.dig("+short", "consul.service.consul"), "127.0.0.1\n")
        slave.kill()
        wait_equal(lambda: passing_ports(self.agent), [self.master.client_port])

    def test_a_key_is_never_found_and_cannot_be_written(self):
        slave = self.start_replicas("slave1")
        for agent in (self.agent, slave.agent):
            for target in ("kv/a/b", "kv/?recurse", "kv/a?keys&separator=/", "kv/a?raw&consistent"):
                self.assertEqual((agent.get(target, status=404), agent.index > 0), ("", True), target)
            for method in ("PUT", "DELETE"):
                self.assertIn("key-value", agent.call(method, "kv/a?cas=0", "x", 501))
        slave.agent.get("kv/a", status=404)
        start = time.monotonic()
        watcher = slave.agent.send("GET", f"kv/a?index={slave.agent.index}&wait=1s")
        slave.agent.register("a")
        self.assertEqual(slave.agent.receive(watcher)[0], 404)
        self.assertGreaterEqual(time.monotonic() - start, 1)

    def test_a_foreign_host_name_needs_a_token(self):
        file = self.grid.scratch / "tokens"
        token = muster("token", "reader", "--right", "read", "--file", file).split()[0]
        self.start_replicas(Muster__Registry__Http__Tokens=file, Muster__Registry__Dns__Domain="grid.example")
        for host in ("consul:8500", "consul.service.consul", "A.Node.Grid.Example.:80", "[::1]:80", "192.0.2.1"):
            self.assertEqual(request(self.master, "GET", "catalog/services", Host=host)[0], 200, host)
        for host in ("shop.example", "consul.shop.example", "my-grid.example", "127.0.0.1.shop.example"):
            status, _, text = request(self.master, "GET", "catalog/services", Host=host)
            self.assertEqual((status, "Muster.Registry.Http.Hosts" in text), (403, True), host)
            self.assertEqual([request(self.master, "GET", "catalog/services?token=" + token, Host=host)[0],
                              request(self.master, "GET", "catalog/services", Host=host,
                                      Authorization="Bearer " + token)[0]], [200, 200])
        self.assertEqual(request(self.master, "GET", "catalog/services?token=wrong", Host="shop.example")[0], 403)

    def test_a_wrong_method_is_told_the_right_ones(self):
        self.start_replicas()
        for method, target, allowed in (("GET", "catalog/register", "PUT"), ("POST", "agent/service/register", "PUT"),
                                        ("PUT", "health/service/web", "GET, HEAD")):
            status, headers, _ = request(self.master, method, target)
            self.assertEqual((status, headers["Allow"]), (405, allowed))
        self.assertEqual(request(self.master, "HEAD", "health/service/web")[::2], (200, ""))

    def test_a_grpc_check_asks_for_the_service_after_the_slash(self):
        agent = self.start_replicas("slave1").agent
        server = self.enterContext(GrpcHealth())
        server.responses["shop.Till"] = NOT_SERVING
        for name, fields in (("all", {"GRPC": server.address, "GRPCUseTLS": False}),
                             ("port", {"GRPC": server.address.removeprefix("127.0.0.1")}),
                             ("till", {"GRPC": server.address + "/shop.Till", "Status": "passing"}),
                             ("tls", {"GRPC": server.address, "GRPCUseTLS": True, "Status": "passing"})):
            agent.register(name, Check={"Interval": "200ms", **fields})
        agent.wait_health({"all": "passing", "port": "passing", "till": "critical", "tls": "critical"})
        self.assertEqual(agent.get("agent/checks")["service:all"]["Type"], "grpc")
        self.assertIn("Interval", agent.register("a", 400, Check={"GRPC": server.address}))

    def test_a_login_in_a_checks_url_is_sent_and_never_shown(self):
        class Guarded(Web.Handler):
            def do_GET(self):
                is_known = self.headers["Authorization"] == "Basic " + base64.b64encode(b"ann:s3cr@t").decode()
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" if is_known else b"HTTP/1.0 401 Who\r\n\r\n")
        agent = self.start_replicas("slave1").agent
        web = self.enterContext(Web())
        web.RequestHandlerClass = Guarded
        for name, login, status in (("right", "ann:s3cr%40t", "critical"), ("wrong", "bob:s3cr%40t", "passing")):
            agent.register(name, Check={"HTTP": web.url.replace("//", f"//{login}@"), "Interval": "200ms",
                                        "Status": status})
        agent.wait_health({"right": "passing", "wrong": "critical"})
        shown = (json.dumps(agent.get("health/service/web")) + self.muster("services", "describe", "web", "--json")
                 + self.master.log())
        for secret in ("s3cr", base64.b64encode(b"ann:s3cr@t").decode()):
            self.assertNotIn(secret, shown)


@needs_namespaces
class LoopbackCheckTest(MachinesTest):
    """The program runs only beside the replica that took its check, so no other replica could pass it."""

    def register_at(self, replica):
        replica.web = self.start_web(replica.machine, replica.name)
        replica.agent.register(replica.name, Port=WEB_PORT, Check=LOCALHOST_CHECK)
        replica.agent.wait_health({replica.name: "passing"})

    def check_that_it_still_runs(self, owner, reader):
        owner.web.kill()
        reader.agent.wait_health({owner.name: "critical"})
        owner.web = self.start_web(owner.machine, owner.name)
        reader.agent.wait_health({owner.name: "passing"})

    def test_a_slave_runs_the_check_that_it_took(self):
        master, slave = (self.add_replica(name).start() for name in ("Master", "slave1"))
        self.register_at(slave)
        self.assertEqual(master.agent.get("catalog/service/web")[0]["ServiceAddress"], slave.machine.host)
        self.start_web(master.machine, "another program at the same port")
        self.check_that_it_still_runs(slave, master)

    def test_the_check_stays_on_its_machine_after_a_promotion(self):
        master, slave = (self.add_replica(name).start() for name in ("Master", "slave1"))
        self.register_at(master)
        slave.agent.wait_health({"Master": "passing"})
        with master.machine.inside():
            self.muster("replicas", "promote", "slave1")
        slave.wait_phase("serving")
        master.wait_phase("active")
        self.check_that_it_still_runs(master, slave)

    def test_the_check_stays_on_its_machine_after_a_takeover(self):
        arbiter = self.add_machine("arbiter")
        with arbiter.inside():
            etcd = self.enterContext(Etcd())
        url = f"http://{arbiter.host}:{etcd.members[0].port}"
        self.enterContext(Program(*arbiter.prefix, "etcd", "gateway", "start", f"--listen-addr={url[7:]}",
                                  f"--endpoints={etcd.endpoints[0]}"))
        replicas = [self.add_replica(name) for name in "ab"]
        self.grid.properties.update({"Muster.Registry.Arbiter": "etcd", "Muster.Registry.Arbiter.Endpoints": url,
                                     "Ice.Default.Locator": self.grid.locator, **HASTY})
        for replica in replicas:
            replica.start(wait=False)
        for replica in replicas:
            replica.wait_serving()
        slave, master = sorted(replicas, key=lambda replica: replica.health()["role"] == "master")
        self.register_at(master)
        master.stop()
        slave.wait_phase("serving")
        master.start()
        self.assertEqual((master.health()["role"], slave.agent.health()), ("slave", {master.name: "passing"}))
        self.check_that_it_still_runs(master, slave)


if __name__ == "__main__":
    unittest.main()
