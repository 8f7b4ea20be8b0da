"""Copies and registrations have named ports, which every kind of caller finds."""

import json
import socket
import unittest

from support.grid import wait_until
from support.ports_guide import GUIDE, run_shop
from support.privileges import needs_namespaces
from support.run_test import RunTest, ask
from support.services import wait_equal


class NamedPortsTest(RunTest):
    def setUp(self):
        super().setUp()
        self.definitions = self.folder / "services"
        self.definitions.mkdir()
        self.agent = self.grid.add_server("a", "--run-programs", "--services", self.definitions)
        self.agent.start(prefix=("env", "--unset=MUSTER_ADDR"))
        self.client = self.agent.consul

    def srv_ports(self, name):
        return sorted(int(line.split()[2]) for line in self.agent.dig("+short", name, "SRV").splitlines())

    def listed(self, name="web"):
        return [one["ports"] for one in self.agent.api().get(f"/services/{name}")["instances"]]

    def test_copies_that_join_no_cluster_do_not_pass(self):
        self.assertRegex(run_shop(self, "--grace", "5s", seed="service:shpo", status=1), "503.*seed_not_found.*shpo")
        self.muster("app", "remove", "shop")
        self.assertIn("5 of 5 passing", run_shop(self))

    def test_the_ports_of_a_copy_are_in_its_environment_and_outlast_restarts(self):
        self.muster("run", "web", "--copies", 2, "--", "./web", "{port}", "{port.admin-api}", "${port.shell}")
        ports = self.listed()
        self.assertEqual(len({number for copy in ports for number in copy.values()}), 4)
        seen, number = ask(ports[0]["default"]), str(ports[0]["admin-api"])
        self.assertEqual((seen["environment"]["PORT_ADMIN_API"], *seen["arguments"][1:]),
                         (number, number, "${port.shell}"))
        self.assertIn(number, self.muster("services", "describe", "web"))
        self.agent.reload()
        wait_equal(lambda: self.srv_ports("web.service.admin-api.port.consul"),
                   sorted(copy["admin-api"] for copy in ports))
        self.muster("run", "web", "--keep", "--delay", "0s", "--env", "A={port.a}")
        self.assertEqual([copy | {"a": 0} for copy in self.listed()], [copy | {"a": 0} for copy in ports])
        self.assertIn("reserved", self.muster("run", "web", "--", "./web", "{port.default}", status=2))

    def test_a_copy_that_refuses_callers_at_its_listed_port_gets_a_warning(self):
        text = self.muster("run", "web", "--check", "{port.b}", "--", "./web", "port={port.b}")
        self.assertIn("is unreachable", text)

    def test_a_copy_that_refuses_callers_at_another_loopback_address_gets_a_warning(self):
        self.grid.add_agent("b", "--run-programs", "--Muster.Agent.Address=127.0.0.2", self.agent).start()
        self.assertRegex(self.muster("run", "web", "--on", "b", "--", "./web", "{port}"), "127.0.0.2.*is unreachable")
        wait_equal(lambda: self.agent.dig("+short", "web.service.consul").split(), ["127.0.0.1"])

    def test_a_named_port_that_listens_only_on_loopback_gets_a_warning(self):
        self.grid.add_agent("b", "--run-programs", "--Muster.Agent.Address=127.0.0.2", self.agent).start()
        program = ("import signal, socket; held = [socket.create_server(address) for address in "
                   "(('127.0.0.2', {port}), ('127.0.0.1', {port.http}))]; signal.pause()")
        text = self.muster("run", "web", "--on", "b", "--check", "{port.http}", "--env", "A={port.closed}", "--",
                           "/usr/bin/python3", "-c", program)
        self.muster("app", "remove", "web")
        self.assertRegex(text, r"its port 'http' is listed at 127.0.0.2:\d+, but listens only on loopback")

    @needs_namespaces
    def test_a_named_port_that_opens_on_loopback_after_the_first_check_gets_a_warning(self):
        self.grid.add_agent("b", "--run-programs", "--Muster.Agent.Address=127.0.0.2", self.agent).start()
        self.assertNotIn("warning", self.muster("run", "web", "--on", "b", "--grace", "5m", "--", "./web", "{port}",
                                                "host=0.0.0.0", "{port.late}"))
        with socket.create_server(("127.0.0.1", self.listed()[0]["late"])):
            wait_until(lambda: "its port 'late'" in self.muster("servers", "describe", "web-1"), "it warns")

    def test_a_registration_takes_ports_over_http_and_from_a_file(self):
        self.client.put("service/register", GUIDE["json"])
        (self.definitions / "till.hcl").write_text("""service { name = "till"
            ports = [{ name = "grpc", port = 9090, default = true }, { name = "http", port = 8080 }] }""")
        self.client.put("reload")
        expected = [{"Name": "grpc", "Port": 9090, "Default": True}, {"Name": "http", "Port": 8080, "Default": False}]
        for name in ("shop", "till"):
            [entry] = wait_until(lambda: self.client.get(f"health/service/{name}"), "it is listed")
            self.assertEqual((entry["Service"]["Port"], entry["Service"]["Ports"]), (9090, expected))
            self.assertEqual(self.client.get(f"catalog/service/{name}")[0]["ServicePorts"], expected)
        for name, ports in (("shop.service", [9090]), ("shop.service.HTTP.port", [8080]), ("shop.service.x.port", []),
                            ("_shop._tcp.service.http.port.dc1", [8080]), ("shop.near.http.port", [8080])):
            self.assertEqual(self.srv_ports(f"{name}.consul"), ports, name)
        for parent in ("port", "http.port", "service.http.port", "near"):
            self.assertIn("NOERROR", self.agent.dig(f"{parent}.consul"))

    def test_bad_ports_get_one_sentence(self):
        good = {"Name": "a", "Port": 80, "Default": True}
        for ports, words in (([good | {"Default": False}], "exactly one"), ([good, good], "unique"), (7, "a list"),
                             ([good | {"Name": "a.b"}], "letters"), ([good | {"Port": 0}], "from 1"),
                             ([good | {"Port": 81}], "omitted"),
                             ([good, {"Name": "A", "Port": 81}], "ignoring case")):
            self.assertIn(words, self.client.register("web", Ports=ports, status=400))

    def test_a_watcher_that_compares_modify_index_sees_each_change(self):
        def indexes():
            entries = json.loads(self.agent.request("GET", "/v1/health/service/web")[2])
            return [entry["Service"]["ModifyIndex"] for entry in entries]
        for name in ("moves", "stays"):
            self.client.register(name)
        moves, stays = indexes()
        self.client.register("moves", Port=81)
        self.assertGreater(indexes()[0], moves)
        self.assertEqual(indexes()[1], stays)


if __name__ == "__main__":
    unittest.main()
