"""A machine that has gone without a farewell, or is refused, is a problem at every replica."""

import unittest

from support.agents import AgentGrid
from support.nodes import NodeGrid
from support.operator_test import OperatorTest
from support.services import wait_equal


class MissingAgentTest(unittest.TestCase):
    def start_grid(self, **properties):
        self.grid = self.enterContext(AgentGrid(**properties))
        self.master = self.grid.add_server("a").start()
        self.slave = self.grid.add_server("b", self.master).start()
        self.agent = self.add_agent("n")

    def add_agent(self, name):
        agent = self.grid.add_agent(name, self.master).start()
        for replica in (self.master, self.slave):
            wait_equal(lambda: replica.api().get(f"/nodes/{name}")["state"], "up")
        return agent

    def wait_problems(self, *expected, at=None):
        for replica in at or (self.master, self.slave):
            wait_equal(lambda: [f"{one['kind']} {one['subject']}" for one in replica.api().get("/problems")
                                if one["kind"] != "disk_filling"], list(expected))

    def test_a_dead_agent_is_missed_also_after_a_restart_of_all_replicas_until_it_returns(self):
        self.start_grid()
        self.add_agent("polite").stop()
        self.agent.kill()
        self.wait_problems("agent_missing n")
        self.assertEqual(self.slave.request("GET", "/metrics")[2].count('muster_problems{kind="agent_missing"} 1'), 1)
        for replica in (self.slave, self.master):
            replica.stop()
        for replica in (self.master, self.slave):
            replica.start()
        self.wait_problems("agent_missing n")
        self.agent.start()
        self.wait_problems()

    def test_a_replica_learns_who_has_left_and_who_has_died_while_it_was_down(self):
        self.start_grid()
        self.slave.stop()
        self.agent.stop()
        self.grid.add_agent("brief", self.master).start().kill()
        self.wait_problems("slave_missing b", "agent_missing brief", at=[self.master])
        self.slave.start()
        self.wait_problems("agent_missing brief")

    def test_a_command_or_force_leave_removes_a_dead_agent_everywhere(self):
        self.start_grid()
        other = self.add_agent("m")
        other.consul.register("web-1")
        token = self.master.token
        self.assertIn("is running", self.slave.muster("nodes", "forget", "n", token=token, status=1))
        for agent in (self.agent, other):
            agent.kill()
        self.wait_problems("agent_missing m", "agent_missing n", "service_unavailable web")
        self.assertEqual(self.slave.muster("nodes", "forget", "n", token=token), "n: forgotten\n")
        self.assertIn("no missing agent", self.slave.api(token).call("DELETE", "/nodes/never", status=404))
        self.assertEqual(self.slave.request("PUT", "/v1/agent/force-leave/m")[0], 403)
        self.assertEqual(self.slave.request("PUT", "/v1/agent/force-leave/m?prune", X_Consul_Token=token)[0], 200)
        self.wait_problems()
        for replica in (self.master, self.slave):
            replica.wait_health({})

    def test_a_dead_agent_is_forgotten_in_time(self):
        self.start_grid(Muster__Registry__Agents__ForgetAfter=2)
        self.agent.kill()
        self.slave.wait_log("event=problem_ended kind=agent_missing subject=n")


class MissingReplicaTest(OperatorTest):
    def test_a_slave_misses_a_dead_slave_also_after_its_restart_until_that_is_forgotten(self):
        self.start_grid(has_slave=True)
        self.grid.add("slave2").start().kill()
        self.wait_problems("slave_missing slave2", replica="slave1")
        self.slave.kill()
        self.slave.start()
        self.wait_problems("slave_missing slave2", replica="slave1")
        self.muster("replicas", "forget", "slave2")
        self.wait_problems(replica="slave1")

    def test_a_replica_of_another_database_shows_as_refused(self):
        self.start_grid(has_slave=True)
        with NodeGrid() as other:
            other.add("Master").start()
            foreign = other.add("foreign").start()
            foreign.stop()
            foreign.start(wait=False, **{"Ice.Default.Locator": self.grid.locator_of(self.master)})
            other.replicas[0].stop()
            for replica in ("Master", "slave1"):
                problems = self.wait_problems("replica_refused foreign", replica=replica)
                self.assertIn("muster replicas rejoin", problems["replica_refused foreign"])

    def test_a_second_node_under_a_live_name_is_a_problem(self):
        self.start_grid()
        twin = self.grid.add_node("twin", IceGrid__Node__Name="node1").start(wait=False)
        self.assertEqual(twin.wait_end(), 1)
        self.wait_problems("name_conflict node1")


if __name__ == "__main__":
    unittest.main()
