"""Registered services, tokens and handovers among replicas of the released version and of this build."""

import unittest

from support.api import Api
from support.commands import run
from support.grid import MUSTER
from support.objects import wait_active_slaves
from support.ports import free_port
from support.services import Agent, ServiceTest, Web, ttl, wait_equal
from test_upgrade import RELEASED, version_of, wait_same_digest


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
        wait_same_digest(self.master.database, self.slave.database)

        self.muster("replicas", "promote", "slave1")
        self.slave.wait_phase("serving")
        wait_active_slaves(self.slave, 1)
        web.response = b"HTTP/1.0 500 Broken\r\n\r\n"
        self.master.agent.put("check/pass/service:renewed")
        self.master.agent.put("service/maintenance/resting?enable=false")
        self.wait_health(called="critical", renewed="passing", resting="passing")
        self.master.agent.put("service/deregister/called")
        self.wait_health(renewed="passing", resting="passing")
        wait_same_digest(self.master.database, self.slave.database)

    def test_a_new_output_of_a_check_is_not_sent_to_a_released_slave(self):
        self.start_mixed(MUSTER, RELEASED)
        self.master.agent.register("web-1", Check=ttl())
        self.master.agent.register("clock", Check=ttl("4s"))  # it expires after the output would have been stored
        for output in ("first", "second"):
            self.master.agent.put(f"check/fail/service:web-1?note={output}")
        self.wait_health(clock="critical", **{"web-1": "critical"})
        self.assertIn("output: second", self.muster("services", "describe", "web"))
        self.assertEqual(self.master.agent.output("web-1"), "first")
        wait_same_digest(self.master.database, self.slave.database)

    def test_a_released_master_hands_its_services_over_to_a_current_slave(self):
        self.check_services_across_a_handover(RELEASED, MUSTER)

    def test_a_current_master_hands_its_services_over_to_a_released_slave(self):
        self.check_services_across_a_handover(MUSTER, RELEASED)


class MixedCatalogTest(MixedReplicas):
    def check_that_requests_are_replicated(self, master_program, slave_program):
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
        wait_same_digest(self.master.database, self.slave.database)

    def test_a_released_master_stores_tokens_tagged_addresses_and_external_hosts_for_a_current_slave(self):
        self.check_that_requests_are_replicated(RELEASED, MUSTER)

    def test_a_current_master_stores_tokens_tagged_addresses_and_external_hosts_for_a_released_slave(self):
        self.check_that_requests_are_replicated(MUSTER, RELEASED)


if __name__ == "__main__":
    unittest.main()
