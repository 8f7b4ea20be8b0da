"""Services that sleep until somebody asks for their name, in DNS or over HTTP."""

import os
import re
import shutil
import socket
import unittest
from pathlib import Path

from support.grid import WAIT_MAX_S, wait_until
from support.ports import free_port
from support.program import Program
from support.run_test import PLAIN, RunTest, ask
from support.services import Agent, wait_equal

ON_DEMAND = {"Muster.Service.OnDemand": "1"}
SRV_QUERY = b"id\1\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\x21\0\1"
NOERROR, SERVFAIL = 0, 2


class WakeTest(RunTest):
    def run_asleep(self, *switches, name="web", copies=1, options=()):
        output = self.muster("run", name, "--on-demand", "--copies", copies, *options, "--", "./web", *switches)
        self.assertIn(f"0 of {copies} passing, {copies} asleep", output)
        for agent in self.grid.agents:
            wait_until(lambda: name in agent.consul.get("catalog/services"), f"{agent.name} knows {name}")

    def dns_status(self, *words, agent=None):
        answer = (agent or self.agent).dig("+tries=1", f"+time={WAIT_MAX_S:.0f}", *words)
        return re.search(r"status: (\w+)", answer)[1]

    def resolve(self, name="web", agent=None):
        """Returns the one port of the service. Like a resolver, it asks again if the start takes too long."""
        [port] = wait_until(lambda: self.ports(name, agent), f"DNS has {name}")
        return port

    def end_program(self, port, agent=None):
        ask(port, "/exit")
        wait_until(lambda: not (agent or self.agent).consul.get("health/service/web?passing"), "it is asleep")

    def assert_one_query_is_enough(self, *words, agent=None):
        """Returns the answer. A busy machine may take too long for a start, so the whole attempt is repeated."""
        def attempt():
            answer = (agent or self.agent).dig("+short", "+tries=1", *words)
            self.end_program(self.resolve(agent=agent), agent)
            return answer
        return wait_until(attempt, "the query that wakes the service gets an instance")


class DnsTest(WakeTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def test_a_query_starts_one_of_three_copies(self):
        self.run_asleep(copies=3)
        self.assertEqual(self.starts(), [])
        port = self.resolve()
        self.assertEqual(self.ports(), [port])
        self.assertEqual([ask(port)["pid"]], self.starts())
        self.assertCountEqual(self.servers("state").values(), ["active", "inactive", "inactive"])

    def test_the_query_that_wakes_a_service_gets_its_address_in_each_form(self):
        self.run_asleep()
        for words, expected in ((["web.service.consul"], r"\A127\.0\.0\.1\n"),
                                (["WEB.service.dc1.consul", "+tcp"], r"\A127\.0\.0\.1\n"),
                                (["_web._tcp.service.consul", "SRV"], r"\A1 1 [1-9]\d+ ")):
            with self.subTest(words=words):
                self.assertRegex(self.assert_one_query_is_enough(*words), expected)

    def test_a_program_that_ends_with_0_is_asleep_and_no_problem_and_wakes_again(self):
        self.run_asleep()
        ports = set()
        # Three crashes in a row would be a problem.
        for count in range(1, 5):
            ports.add(port := self.resolve())
            self.end_program(port)
            wait_equal(lambda: self.servers("state"), {"web-1": "inactive"})
            self.assertEqual((self.problems(), len(self.starts())), ({}, count))
        self.assertEqual((len(ports), self.servers("last_failure")), (1, {"web-1": None}))

    def test_a_slow_start_gets_servfail_and_a_later_query_gets_the_same_process(self):
        self.run_asleep("gate=open", copies=2)
        self.assertEqual(self.dns_status("web.service.consul"), "SERVFAIL")
        (self.folder / "open").touch()
        self.assertEqual([ask(self.resolve())["pid"]], self.starts())

    def test_a_start_that_fails_gets_servfail_and_is_a_problem_and_a_later_query_tries_again(self):
        self.run_asleep("say=no database", "needs=database")
        self.assertEqual(self.dns_status("web.service.consul"), "SERVFAIL")
        wait_until(lambda: self.problems()["server_start_failed web-1"].endswith("ends with: no database"),
                   "the problem quotes the last process")
        (self.folder / "database").touch()
        self.assertEqual(ask(self.resolve())["pid"], self.starts()[-1])

    def test_a_start_that_takes_seconds_to_fail_is_a_problem_too(self):
        self.run_asleep("gate=open", "exit=3")
        self.assertEqual(self.dns_status("web.service.consul"), "SERVFAIL")  # after 3 s
        (self.folder / "open").touch()
        wait_until(lambda: "exit code 3" in self.problems()["server_start_failed web-1"], "the failure is a problem")

    def test_a_program_that_ends_with_0_before_it_has_passed_is_a_problem_and_is_not_started_in_a_loop(self):
        self.run_asleep("exit=0")
        self.assertIn("SERVFAIL", self.agent.dig("+tries=1", "web.service.consul"))
        self.assertIn("exit code 0", self.problems()["server_start_failed web-1"])
        self.assertLessEqual(len(self.starts()), 5, "a query waits for 3 s, and a failed copy for 1 s")

    def test_another_copy_starts_if_the_first_one_cannot(self):
        self.run_asleep("needs=database", copies=2)
        self.muster("servers", "disable", "web-2")
        self.agent.consul.get("health/service/web?wake&wait=1ms", status=503)
        wait_until(lambda: "server_start_failed web-1" in self.problems(), "the first copy has failed")
        self.muster("servers", "enable", "web-2")
        (self.folder / "database").touch()
        self.assertEqual(ask(self.resolve())["pid"], self.servers("pid")["web-2"])

    def test_a_query_that_no_copy_could_answer_wakes_none(self):
        self.run_asleep(options=["--tag", "blue"])
        self.assertEqual(self.dns_status("green.web.service.consul"), "NXDOMAIN")
        self.muster("servers", "disable", "web-1")
        self.assertNotEqual(self.dns_status("web.service.consul"), "SERVFAIL")
        self.muster("servers", "enable", "web-1")
        self.assertEqual(self.servers("state"), {"web-1": "inactive"})
        self.assertEqual([ask(self.resolve("blue.web"))["pid"]], self.starts())

    def test_an_update_of_a_sleeping_service_is_what_the_next_query_gets(self):
        self.run_asleep("v1")
        self.muster("run", "web", "--on-demand", "--delay", 0, "--", "./web", "v2")
        self.assertEqual(ask(self.resolve())["arguments"], ["v2"])


class DescriptorTest(WakeTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def deploy_ice_server(self, properties, *options):
        exe = shutil.copy(Path(os.environ["MUSTER_CLIENTS"], "test_server"), self.folder)
        self.addCleanup(self.agent.stop)
        self.deploy(self.server_xml(properties, *options, activation="on-demand", exe=exe,
                                    more='<adapter name="Hello" id="hello" endpoints="tcp -h 127.0.0.1"/>'))

    def assert_speaks_ice(self, port):
        with socket.create_connection(("127.0.0.1", port), WAIT_MAX_S) as connection:
            self.assertEqual(connection.recv(4), b"IceP")

    def test_a_plain_server_without_a_check_passes_only_when_it_listens(self):
        for port in ("auto", str(free_port())):
            with self.subTest(port=port):
                self.deploy(self.server_xml(PLAIN | ON_DEMAND | {"Muster.Service.Port": port}, f"gate={port}",
                                            "port=" + port.replace("auto", "{port}"), activation="on-demand"))
                wait_until(lambda: "has not passed its check" in self.agent.consul.get(
                    "health/service/web?wake&wait=50ms", status=503), "it runs, and does not pass")
                (self.folder / port).touch()
                self.assertEqual(ask(self.resolve())["pid"], self.starts()[-1])
                self.muster("app", "remove", "app")

    def test_an_ice_server_wakes_by_the_name_of_its_adapter(self):
        self.deploy_ice_server(ON_DEMAND)
        self.assertEqual(self.servers("state"), {"web-1": "inactive"})
        self.assert_speaks_ice(self.resolve("hello"))

    def test_an_ice_server_wakes_by_the_name_of_its_service_and_gets_a_port(self):
        self.deploy_ice_server(PLAIN | ON_DEMAND | {"Muster.Ice": None},
                               "--Ice.Admin.Endpoints=tcp -h 127.0.0.1 -p {port}")
        self.assert_speaks_ice(self.resolve())

    def test_without_the_property_a_query_starts_no_server(self):
        self.deploy_ice_server(PLAIN | {"Muster.Ice": None})
        for name in ("web", "hello"):
            self.assertEqual(self.ports(name), [])
            self.assertEqual(self.agent.consul.get(f"health/service/{name}?wake&passing"), [])
        self.assertEqual(self.servers("state"), {"web-1": "inactive"})


class GridTest(WakeTest):
    """The master `a` runs no programs, the slave `b` does, and the agent `n` is no server."""

    def setUp(self):
        super().setUp()
        self.agent = self.grid.add_server("a").start()
        self.slave = self.grid.add_server("b", self.agent, "--run-programs").start()
        self.client = self.grid.add_agent("n", self.agent, self.slave).start()

    def wait_asleep_everywhere(self):
        for agent in (self.slave, self.client):
            agent.wait_health({"b/web-1": "critical"})

    def test_queries_that_wait_at_three_agents_share_one_start(self):
        self.run_asleep("gate=open", copies=3)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as resolver:
            resolver.settimeout(WAIT_MAX_S)
            for agent in self.grid.agents * 10:
                resolver.sendto(SRV_QUERY, ("127.0.0.1", agent.dns_port))
            reads = [agent.consul.send("GET", "health/service/web?wake&passing") for agent in self.grid.agents]
            wait_until(self.starts, "a copy starts")
            (self.folder / "open").touch()
            replies = [resolver.recv(4096) for _ in range(30)]
        # Each has one record, or is a SERVFAIL if this machine is very busy.
        self.assertLessEqual({(reply[3] & 15, reply[7]) for reply in replies}, {(NOERROR, 1), (SERVFAIL, 0)})
        port = self.resolve()
        for read in reads:
            status, entries = self.agent.consul.receive(read)
            self.assertEqual((status, [entry["Service"]["Port"] for entry in entries]), (200, [port]))
        self.assertEqual([ask(port)["pid"]], self.starts())

    def test_an_agent_that_is_no_server_wakes_a_service_again_and_again(self):
        self.run_asleep()
        for _ in range(2):
            self.assertEqual(self.assert_one_query_is_enough("web.service.consul", agent=self.client), "127.0.0.1\n")

    def test_a_service_wakes_and_sleeps_without_a_master(self):
        self.run_asleep()
        self.agent.kill()
        for count, agent in enumerate((self.slave, self.client), start=1):
            port = self.resolve(agent=agent)
            self.assertEqual(ask(port)["pid"], self.starts()[count - 1])
            self.end_program(port, agent)
            self.wait_asleep_everywhere()
        [entry] = self.client.consul.get("health/service/web?wake&passing")
        self.assertEqual(ask(entry["Service"]["Port"])["pid"], self.starts()[2])

    def test_a_read_wakes_only_with_the_right_to_register(self):
        self.run_asleep()
        tokens = {right: self.muster("token", "create", right, "--right", right).split()[0]
                  for right in ("read", "register")}
        for agent, route in ((self.slave, "health"), (self.client, "catalog")):
            # A caller on the agent's machine may register without a token.
            stranger, reader, registrant = (
                Agent(agent.http_port, headers={"X-Forwarded-For": "10.1.2.3", **header})
                for header in ({}, {"X-Consul-Token": tokens["read"]}, {"X-Consul-Token": tokens["register"]}))
            starts = self.starts()
            wait_until(lambda: reader.get(f"{route}/service/web") and registrant.get(f"{route}/service/web"),
                       f"{agent.name} knows the tokens")
            for caller in (stranger, reader):
                self.assertIn(caller.receive(caller.send("GET", f"{route}/service/web?wake"))[0], (401, 403))
            self.assertEqual((self.servers("state"), self.starts()), ({"web-1": "inactive"}, starts))
            [entry] = registrant.get(f"{route}/service/web?wake")
            port = entry["Service"]["Port"] if route == "health" else entry["ServicePort"]
            self.assertEqual([*starts, ask(port)["pid"]], self.starts())
            self.end_program(port)
            self.wait_asleep_everywhere()


class HttpTest(WakeTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def test_reads_listings_watches_and_prometheus_wake_nothing(self):
        self.grid.add_agent("n", self.agent).start()
        self.run_asleep()
        self.run_asleep(name="other")
        for agent in self.grid.agents:
            self.agent = agent
            watches = [self.enterContext(Program(*self.command("services", "watch", *name))) for name in ([], ["web"])]
            for watch in watches:
                watch.wait_line("web")
            for words in (["services", "list"], ["services", "describe", "web"], ["servers", "list"], ["status"]):
                agent.muster(*words)
            for target in ("health/service/web", "health/service/web?passing", "health/service/web?wake=false",
                           "catalog/service/web", "health/checks/web", "catalog/services", "health/state/any"):
                agent.consul.get(target)
                agent.consul.get(f"{target}{'&' if '?' in target else '?'}index={agent.consul.index}&wait=10ms")
            for target in ("/api/v1/prometheus", "/api/v1/prometheus?service=web"):
                wait_until(lambda: agent.request("GET", target)[0] == 200, f"{agent.name} answers {target}")
            self.assertIn("does not start a service", agent.consul.get("health/service/web?wake&index=1", status=400))
        self.assertEqual(self.grid.agents[0].request("GET", "/metrics")[0], 200)
        # This start is asked for later, so any other has begun by now.
        self.resolve("other")
        self.assertEqual(self.servers("state"), {"other-1": "active", "web-1": "inactive"})

    def test_a_read_whose_time_is_over_says_why_and_the_start_goes_on(self):
        self.run_asleep("gate=open")
        self.assertIn("no instance of 'web' is healthy yet",
                      self.agent.consul.get("health/service/web?wake&wait=50ms", status=503))
        (self.folder / "open").touch()
        self.agent.wait_health({"a/web-1": "passing"})
        self.assertEqual(len(self.starts()), 1)

    def test_a_read_that_can_wake_nothing_is_answered_like_any_other(self):
        self.run_asleep()
        for target in ("health/service/unknown?wake", "health/service/web?wake&tag=green"):
            self.assertEqual(self.agent.consul.get(target), [])
        self.agent.consul.get("health/service/web?wake=perhaps", status=400)
        self.assertEqual(self.servers("state"), {"web-1": "inactive"})

    def test_a_caller_that_has_hung_up_starts_a_failing_program_no_more(self):
        for name in ("web", "clock"):
            self.run_asleep("exit=3", name=name)
        caller = self.agent.consul.send("GET", "health/service/web?wake&wait=10m")
        wait_until(self.starts, "the program starts")
        caller.close()
        # Both services fail alike, so the one whose caller stays shows how often the other would have started.
        self.addCleanup(self.agent.consul.send("GET", "health/service/clock?wake&wait=10m").close)
        wait_until(lambda: self.agent.log().count("server_started server=clock-1") >= 4, "the other has started often")
        self.assertLessEqual(self.agent.log().count("server_started server=web-1"), 2)


if __name__ == "__main__":
    unittest.main()
