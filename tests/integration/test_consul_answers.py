"""The fields and parameters that strict clients of Consul need, and answers that agree with each other."""

import unittest

from support.agents import AgentGrid
from support.services import ttl


class AnswerTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.server = self.grid.add_server("a").start()
        self.consul = self.server.consul

    def test_each_agent_describes_itself_as_the_members_do(self):
        plain = self.grid.add_agent("n", self.server).start()
        for agent in (self.server, plain):
            members = {member["Name"]: member for member in agent.consul.get("agent/members")}
            described = agent.consul.get("agent/self")
            self.assertEqual(described["Member"], members[agent.name])
            self.assertIn("DelegateCur", described["Member"])
            state = described["Stats"]["consul"]
            self.assertEqual((state["leader_addr"], state["leader"]),
                             (agent.consul.get("status/leader"), str(agent.is_server).lower()))
        self.assertEqual([member["Name"] for member in plain.consul.get("agent/members?wan=1")], ["a.dc1"])

    def test_entries_of_the_catalog_have_the_fields_of_typed_clients(self):
        self.consul.register("web")
        [entry], [node] = self.consul.get("catalog/service/web"), self.consul.get("catalog/nodes")
        self.assertLessEqual({"CreateIndex", "ModifyIndex", "ServiceKind", "ServiceProxy"}, set(entry))
        self.assertEqual(self.consul.get("health/service/web")[0]["Node"], node)
        self.assertEqual(self.consul.get("catalog/node/" + node["ID"]), self.consul.get("catalog/node/a"))

    def test_a_watcher_with_a_hash_waits_until_its_instance_changes(self):
        self.consul.register("web", Check=ttl())
        known = self.consul.get("agent/service/web")["ContentHash"]
        self.assertEqual(self.server.request("GET", "/v1/agent/service/web")[1]["X-Consul-ContentHash"], known)
        waiting = self.consul.send("GET", f"agent/service/web?hash={known}")
        self.consul.put("check/fail/service:web")
        self.consul.register("other")
        self.consul.register("web", Port=81)
        self.assertEqual(self.consul.receive(waiting)[1]["Port"], 81)

    def test_what_cannot_give_a_wrong_answer_is_not_refused(self):
        self.consul.register("web", Namespace="default", Partition="default", Locality={"Region": "eu"},
                             Meta={"a": None}, Address="[::1]", Check=ttl(Method="GET", ServiceID="web"))
        self.consul.register("db", Name="db", Check={"TCP": "localhost:1", "Interval": "10ms"})
        [entry] = self.consul.get("health/service/web?leader&ap=default&sg=&connect=false&segment=")
        self.assertEqual((entry["Service"]["Address"], entry["Service"]["Meta"]), ("::1", {"a": ""}))
        for path in ("health/connect/web", "catalog/connect/web", "catalog/service/web?peer=other"):
            self.assertEqual(self.consul.get(path), [], path)
        self.assertEqual(len(self.consul.get("catalog/service/web")), 1)
        self.assertIn("'default'", self.consul.register("web", Namespace="other", status=400))


if __name__ == "__main__":
    unittest.main()
