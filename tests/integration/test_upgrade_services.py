"""Registered services, tokens and handovers among replicas of the released version and of this build."""

import unittest

from support.agents import AgentGrid
from support.api import Api
from support.commands import run
from support.grid import MUSTER
from support.objects import wait_active_slaves
from support.ports import free_port
from support.services import Agent, ServiceTest, Web, plain_server, ttl, wait_equal
from test_upgrade import (RELEASED, RELEASED_0_2, RELEASED_0_3, RELEASED_0_4, RELEASED_0_5, RELEASED_0_6, RELEASED_0_7,
                          version_of)


class MixedReplicas(ServiceTest):
    def start_mixed(self, master_program, slave_program):
        """The master's program makes the token that both replicas accept."""
        tokens = self.grid.scratch / "tokens"
        token = run(master_program, "token", "web", "--right", "register", "--file", tokens).stdout.strip()
        seeds = [f"127.0.0.1:{free_port()}" for _ in range(2)]
        for name, program, seed in zip(("Master", "slave1"), (master_program, slave_program), seeds):
            replica = self.grid.add(name, **{"Muster.Registry.Http.Tokens": tokens, "cluster.name": "shop",
                                             "cluster.listen": seed, "cluster.seeds": ",".join(seeds)})
            replica.program, replica.agent = program, Agent(replica.http_port, headers={"X-Consul-Token": token})
            replica.start()
        self.master, self.slave = self.grid.replicas
        wait_active_slaves(self.master, 1)
        self.assertEqual({row["name"]: row["version"] for row in Api(self.master).get("/replicas")},
                         {"Master": version_of(master_program), "slave1": version_of(slave_program)})

    def wait_health(self, **expected):
        for replica in self.grid.replicas:
            replica.agent.wait_health(expected)


class MixedServicesTest(MixedReplicas):
    released = RELEASED

    def check_services_across_a_handover(self, master_program, slave_program):
        self.start_mixed(master_program, slave_program)
        wait_equal(lambda: len(self.json("cluster", "members")), 2)
        web = self.enterContext(Web())
        self.master.agent.register("called", Tags=["v1"], Check={"HTTP": web.url, "Interval": "100ms"})
        self.slave.agent.register("renewed", Meta={"zone": "a"}, Check=ttl())
        self.slave.agent.put("check/warn/service:renewed")
        self.slave.agent.register("resting")
        self.muster("services", "maintenance", "resting", "--reason", "new disk")
        self.wait_health(called="passing", renewed="warning", resting="critical")

        self.muster("replicas", "promote", "slave1")
        self.slave.wait_phase("serving")
        wait_active_slaves(self.slave, 1)
        web.response = b"HTTP/1.0 500 Broken\r\n\r\n"
        self.master.agent.put("check/pass/service:renewed")
        self.master.agent.put("service/maintenance/resting?enable=false")
        self.wait_health(called="critical", renewed="passing", resting="passing")
        self.master.agent.put("service/deregister/called")
        self.wait_health(renewed="passing", resting="passing")

    def test_a_released_master_hands_its_services_over_to_a_current_slave(self):
        self.check_services_across_a_handover(self.released, MUSTER)

    def test_a_current_master_hands_its_services_over_to_a_released_slave(self):
        self.check_services_across_a_handover(MUSTER, self.released)


class LaterRequestsTest(MixedReplicas):
    released = RELEASED

    def check_that_requests_of_0_3_are_replicated(self, master_program, slave_program):
        self.start_mixed(master_program, slave_program)
        tagged = {"wan": {"Address": "192.0.2.1", "Port": 443}}
        self.slave.agent.register("tagged", TaggedAddresses=tagged)
        self.slave.agent.call("PUT", "catalog/register",
                              {"Node": "ext", "Address": "192.0.2.7", "Service": {"Service": "db", "Port": 5432}})
        token = Api(self.slave).post("/tokens/ci?right=read")["token"]
        for replica in self.grid.replicas:
            self.assertEqual(replica.agent.get("catalog/service/web")[0]["ServiceTaggedAddresses"]["wan"],
                             tagged["wan"])
            self.assertEqual([(row["Node"], row["ServicePort"]) for row in replica.agent.get("catalog/service/db")],
                             [("ext", 5432)])
            self.assertEqual(Api(replica, f"Bearer {token}").get("/caller")["name"], "ci")

    def test_a_released_master_stores_tokens_tagged_addresses_and_external_hosts_for_a_current_slave(self):
        self.check_that_requests_of_0_3_are_replicated(self.released, MUSTER)

    def test_a_current_master_stores_tokens_tagged_addresses_and_external_hosts_for_a_released_slave(self):
        self.check_that_requests_of_0_3_are_replicated(MUSTER, self.released)


class MixedServicesWith070Test(MixedServicesTest):
    released = RELEASED_0_7


class LaterRequestsWith070Test(LaterRequestsTest):
    released = RELEASED_0_7


class MixedServicesWith060Test(MixedServicesTest):
    released = RELEASED_0_6


class LaterRequestsWith060Test(LaterRequestsTest):
    released = RELEASED_0_6


class MixedServicesWith050Test(MixedServicesTest):
    released = RELEASED_0_5


class LaterRequestsWith050Test(LaterRequestsTest):
    released = RELEASED_0_5


class MixedServicesWith040Test(MixedServicesTest):
    released = RELEASED_0_4


class LaterRequestsWith040Test(LaterRequestsTest):
    released = RELEASED_0_4


class MixedServicesWith030Test(MixedServicesTest):
    released = RELEASED_0_3


class LaterRequestsWith030Test(LaterRequestsTest):
    released = RELEASED_0_3


class MixedServicesWith020Test(MixedServicesTest):
    """Release 0.2.0 also lacks agents, tokens in the database, chosen ports and parts of a registration."""

    released = RELEASED_0_2

    def check_that_new_requests_are_refused(self, current, sentence):
        current.agent.register("a", Check=ttl())
        for target, body in (
                ("agent/service/register", {"Name": "db", "TaggedAddresses": {"wan": {"Address": "192.0.2.1"}}}),
                ("catalog/register", {"Node": "ext", "Address": "192.0.2.7", "Service": {"Service": "db"}})):
            self.assertRegex(current.agent.call("PUT", target, body, 503), rf"\A.*{sentence}.*\n\Z")
        self.assertRegex(Api(current).post("/tokens/ci?right=read", status=409), sentence)
        current.agent.put("check/warn/service:a")
        self.wait_health(a="warning")
        self.assertEqual([replica.agent.health("db") for replica in self.grid.replicas], [{}, {}])
        wait_active_slaves(self.master, 1)

    def test_a_current_master_refuses_what_its_released_slave_could_not_store_until_that_is_upgraded(self):
        self.start_mixed(MUSTER, self.released)
        self.check_that_new_requests_are_refused(self.master, "upgrade replica 'slave1'")
        self.slave.stop()
        self.assertIn("slave1", self.master.agent.register("b", 503, TaggedAddresses={"wan": {"Address": "192.0.2.1"}}))
        self.slave.program = MUSTER
        self.slave.start()
        wait_active_slaves(self.master, 1)
        self.slave.agent.register("b", TaggedAddresses={"wan": {"Address": "192.0.2.1"}})
        self.wait_health(a="warning", b="passing")

    def test_no_server_is_deployed_that_a_node_would_stop_when_only_the_released_slave_is_left(self):
        self.start_mixed(MUSTER, self.released)
        file = self.grid.scratch / "app.xml"
        for name, value, status in (("Muster.Service.Port", "auto", 1), ("Muster.Check", "grpc:localhost:81", 1),
                                    ("Muster.Check", "tcp:81", 0)):
            properties = {"Muster.Service.Name": "web", "Muster.Service.Port": "81", name: value}
            lines = "".join(f'<property name="{key}" value="{text}"/>' for key, text in properties.items())
            file.write_text('<icegrid><application name="web"><node name="n"><server id="web" exe="web">'
                            f'{lines}</server></node></application></icegrid>')
            result = run(MUSTER, "app", "sync", file, "--locator", self.grid.locator)
            self.assertEqual((result.returncode, "upgrade replica 'slave1'" in result.stderr), (status, status == 1))

    def test_a_server_on_a_released_node_does_not_pass_with_port_0(self):
        self.start_replicas()
        node = self.grid.add_node("node1")
        node.command = [self.released, "node"]
        node.start()
        self.deploy(plain_server("a", "exec sleep 600", {"Muster.Service.Name": "web", "Muster.Service.Port": "auto"}))
        wait_equal(lambda: "too old to choose a port" in self.muster("services", "describe", "web"), True)

    def test_a_current_slave_says_that_its_released_master_is_too_old_for_a_new_request(self):
        self.start_mixed(self.released, MUSTER)
        self.check_that_new_requests_are_refused(self.slave, "master is too old.*upgrade")

    def test_an_agent_serves_its_own_instances_until_its_released_replica_is_upgraded(self):
        grid = self.enterContext(AgentGrid())
        replica = grid.add("Master", Muster__Registry__Http__Anonymous="read")
        replica.program = self.released
        agent = grid.add_agent("n", replica.start()).start(wait=False).wait_listening()
        agent.wait_log("event=replica_too_old replica=Master")
        agent.consul.register("a", Check=ttl())
        agent.consul.put("check/warn/service:a")
        agent.wait_health({"n/a": "warning"})
        self.assertEqual(agent.request("GET", "/v1/health/service/web")[1]["X-Muster-Stale"], "true")
        self.assertEqual(agent.dig("+short", "web.service.consul"), "127.0.0.1\n")
        agent.consul.get("health/service/db", status=503)
        self.assertEqual(Agent(replica.http_port).health(), {})

        replica.stop()
        replica.program = MUSTER
        replica.start(**{"Muster.Registry.Agents": 1})
        Agent(replica.http_port).wait_health({"a": "warning"})
        agent.wait_health({}, "db")


if __name__ == "__main__":
    unittest.main()
