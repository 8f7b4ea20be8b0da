"""What an agent does and says by itself: without a replica, behind a proxy, and when its machine changes."""

import json
import signal
import unittest
from pathlib import Path

import test_agent
from support.grid import MUSTER, wait_until
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.services import wait_equal
from test_agent_network import Machine


class StoredPlansTest(test_agent.AgentTest):
    def setUp(self):
        super().setUp()
        self.server = self.grid.add_server("a").start()
        self.agent = self.grid.add_agent("n", self.server, "--run-programs").start()
        self.plans = self.agent.data / "node/muster/plans"

    def administer(self, *words):
        return self.server.muster(*words, token=self.server.token)

    def deploy(self):
        self.administer("app", "add", self.application("n"))
        wait_until(lambda: b"web-1" in self.plans.read_bytes(), "the plan is stored")
        return self.program_id()

    def restart_without_server(self):
        self.server.kill()
        self.agent.stop()
        (self.scratch / "pid").unlink()
        self.agent.start(wait=False)

    def test_a_program_does_not_stay_down_after_a_reboot_without_a_server(self):
        self.deploy()
        self.assertEqual(self.plans.parent.stat().st_mode & 0o077, 0)
        self.restart_without_server()
        program = self.program_id()
        self.server.start()
        wait_equal(lambda: list(self.server.health().values()), ["passing"])
        self.assertEqual(self.program_id(), program)

    def test_a_program_that_was_removed_meanwhile_stops_when_a_server_is_back(self):
        self.deploy()
        self.agent.stop()
        self.administer("app", "remove", "app")
        self.server.kill()
        (self.scratch / "pid").unlink()
        self.agent.start(wait=False)
        program = self.program_id()
        self.server.start()
        wait_until(lambda: not Path(f"/proc/{program}").exists(), "the program has stopped")
        wait_until(lambda: b"web-1" not in self.plans.read_bytes(), "the plan is gone")

    def test_a_drained_node_starts_nothing(self):
        self.deploy()
        self.administer("nodes", "drain", "n", "--force", "--delay", "0s")
        self.restart_without_server()
        self.agent.wait_for(lambda: "server_without_replica" in self.agent.log(), "has taken its stored plans")
        self.server.start()
        wait_until(lambda: "inactive" in self.server.muster("servers", "list"), "the node has reported")
        self.assertFalse((self.scratch / "pid").exists())

    def test_a_flipped_bit_in_the_plans_does_not_run_another_command(self):
        self.deploy()
        self.plans.write_bytes(self.plans.read_bytes().replace(b"/pid", b"/qid"))
        self.restart_without_server()
        self.agent.wait_for(lambda: "muster/plans cannot be read: it is corrupt" in self.agent.log() or
                            (self.scratch / "qid").exists(), "has read its plans")
        self.assertFalse((self.scratch / "qid").exists())
        self.server.start()
        self.program_id()
        wait_until(lambda: b"/pid" in self.plans.read_bytes(), "the plan is stored again")

    def test_a_server_can_opt_out(self):
        self.deploy()
        changed = self.application("n", '<property name="Muster.StartsWithoutReplica" value="0"/>')
        self.administer("app", "sync", changed, "--restart")
        wait_until(lambda: b"web-1" not in self.plans.read_bytes(), "the plan is gone")


class OperatorTest(test_agent.GridTest):
    def test_a_drained_node_does_not_stay_in_the_answers_also_after_a_restart(self):
        for agent in self.both:
            agent.consul.register("w")
        self.server.muster("nodes", "drain", "n", "--delay", "0s", token=self.server.token)
        for agent in self.both:
            agent.wait_health({"a/w": "passing", "n/w": "critical"})
        self.agent.stop()
        self.assertEqual(self.agent.start().health()["n/w"], "critical")
        self.server.muster("nodes", "resume", "n", token=self.server.token)
        self.server.wait_health({"a/w": "passing", "n/w": "passing"})

    def test_each_agent_has_metrics_that_show_when_it_is_stale(self):
        self.agent.consul.register("w")
        self.assertIn("\nmuster_serving 1", self.server.request("GET", "/metrics")[2])
        for agent in self.both:
            self.assertIn("\nmuster_agent_stale 0", agent.request("GET", "/metrics")[2])
        self.server.kill()
        wait_until(lambda: "\nmuster_agent_stale 1" in self.agent.request("GET", "/metrics")[2], "it is stale")
        text = self.agent.request("GET", "/metrics")[2]
        self.assertIn('muster_agent_instances{status="passing"} 1', text)
        self.assertRegex(text, r"\nmuster_agent_disk_bytes [1-9]")

    def test_the_console_works_behind_a_proxy_that_drops_the_port(self):
        for origin, site, status in (("http://grid:8080", "same-origin", 200), ("http://grid:8080", "same-site", 403),
                                     ("http://grid:8080", "", 403), ("http://mygrid:8080", "same-origin", 403)):
            answer = self.agent.request("POST", "/api/v1/nodes/n/resume", Host="grid", Origin=origin,
                                        Sec_Fetch_Site=site, Authorization="Bearer " + self.server.token)
            self.assertEqual(answer[0], status, (origin, site))

    def test_a_caller_behind_a_proxy_that_only_passes_host_on_needs_a_token(self):
        for host in ("192.0.2.1", "192.0.2.1:8080", f"192.0.2.1:{self.agent.http_port}", "[2001:db8::1]"):
            self.assertEqual(self.agent.request("GET", "/v1/agent/services", Host=host)[0], 403, host)
        self.assertEqual(self.agent.request("GET", "/v1/agent/services", Host="127.0.0.1:8080")[0], 200)

    def test_local_callers_can_be_made_to_need_a_token(self):
        closed = self.grid.add_agent("c", self.server, "--require-token").start(wait=False)
        token = self.server.token
        closed.wait_for(lambda: closed.request("GET", "/v1/catalog/services", X_Consul_Token=token)[0] == 200,
                        "knows the token")
        self.assertEqual(closed.request("GET", "/v1/catalog/services")[0], 403)
        self.assertEqual(closed.request("PUT", "/v1/agent/service/register", {"Name": "web"})[0], 403)
        self.assertEqual(closed.request("GET", "/api/v1/nodes")[0], 401)


@needs_namespaces
class NetworkTest(test_agent.AgentTest):
    def setUp(self):
        super().setUp()
        self.network = self.enterContext(Namespaces())
        self.first, self.second = Machine(self.grid, "a"), Machine(self.grid, "n")
        for machine in (self.first, self.second):
            self.network.add(machine)
        self.server = self.first.start("--server", "--bind", self.first.host, "--insecure")

    def register(self, machine, **fields):
        self.assertEqual(machine.call("127.0.0.1", "agent/service/register", {"Name": "web", **fields})[0], 200)

    def wait_addresses(self, expected, machine=None):
        wait_equal(lambda: [entry["Service"]["Address"] for entry in json.loads(
            (machine or self.first).call("127.0.0.1", "health/service/web?passing")[1])], expected)

    def set_address(self, address=None):
        self.second.run("ip", "address", "flush", "dev", "eth0")
        if address:
            self.second.run("ip", "address", "add", f"{address}/24", "dev", "eth0")

    def test_an_instance_moves_to_the_machines_new_address(self):
        self.second.start("--join", self.first.host, "--insecure")
        self.register(self.second)
        self.wait_addresses([self.second.host])
        self.set_address(self.second.host + "2")
        self.wait_addresses([self.second.host + "2"])

    def test_an_instance_does_not_pass_at_a_given_address_while_that_is_lost(self):
        agent = self.second.start("--join", self.first.host, "--bind", self.second.host, "--insecure")
        self.register(self.second)
        self.set_address(self.second.host + "2")
        self.wait_addresses([], self.second)
        self.wait_status("no longer has the address")
        agent.signal(signal.SIGUSR2)
        agent.wait_for(lambda: agent.log().count("address_lost") == 2 and agent.log().count("Try:") == 2, "still knows")
        self.set_address(self.second.host)
        self.wait_addresses([self.second.host], self.second)

    def wait_status(self, text):
        wait_until(lambda: text in self.first.run(MUSTER, "status").stdout, f"the status says {text}")

    def test_a_server_that_has_lost_its_address_does_not_say_no_problems(self):
        self.first.run("ip", "address", "flush", "dev", "eth0")
        self.server.wait_for(lambda: "event=node_down" in self.server.log(), "has given up its own node")
        self.wait_status("agent_missing")
        self.first.run("ip", "address", "add", f"{self.first.host}/24", "dev", "eth0")
        wait_until(lambda: "agent_missing" not in self.first.run(MUSTER, "status").stdout, "the problem has ended")

    def test_an_agent_that_starts_before_its_network_waits_and_says_so(self):
        self.set_address()
        agent = self.grid.add_agent("n", "--join", self.first.host, "--insecure")
        agent.configuration = dict
        agent.start(wait=False, prefix=self.second.prefix)
        agent.wait_for(lambda: "waiting up to 2 minutes" in agent.log(), "says that it waits")
        self.set_address(self.second.host)
        agent.wait_for(lambda: "Try:" in agent.log(), "runs")

    def test_a_server_does_not_hang_in_its_stop_after_an_agent_is_lost(self):
        self.second.start("--join", self.first.host, "--insecure")
        self.network.cut("n")
        for number in range(100):  # more than the socket to the lost agent takes
            self.register(self.first, Meta={f"k{key}": f"{number:400}" for key in range(8)})
        self.server.process.terminate()
        self.server.wait_end(timeout_s=30)  # Ice would wait for a minute


if __name__ == "__main__":
    unittest.main()
