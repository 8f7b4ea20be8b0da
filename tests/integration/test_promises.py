"""`muster status` says "No problems" only if the grid accepts changes, and would survive the loss of a replica."""

import json
import unittest

from support.grid import wait_until
from support.operator_test import OperatorTest
from support.privileges import needs_namespaces
from test_grid_status import StatusTest, problems_at, set_firewall


@needs_namespaces
class FirewallTest(StatusTest):
    def check_closed_port(self, server, rule, words):
        set_firewall(server, rule)
        problem = f"replica_unreachable {server.machine.name}"
        for agent in (self.servers["a"], self.client):
            self.wait(lambda: words in problems_at(agent)[problem]["message"], f"{agent.name} names the port")
        set_firewall(server)
        self.wait_problems(self.servers.values())

    def test_a_slave_whose_client_port_is_closed_is_a_problem(self):
        self.start_grid("ab", has_arbiter=False)
        slave = self.servers["b"]
        self.check_closed_port(slave, "iifname eth0 tcp dport 4061 drop",
                               f"at {slave.machine.host}:4061 by replica 'a'")

    def test_a_slave_whose_server_port_is_closed_is_a_problem(self):
        self.start_grid("ab", has_arbiter=False)
        slave = self.servers["b"]
        self.check_closed_port(slave, "iifname eth0 tcp dport 4062 drop",
                               f"at {slave.machine.host}:4062 by replica 'a'")

    def test_a_client_port_that_is_closed_for_one_machine_is_a_problem(self):
        self.start_grid("ab", has_arbiter=False)
        self.check_closed_port(self.servers["b"], f"ip saddr {self.client.machine.host} tcp dport 4061 drop",
                               "at its client port by node 'n'")

    def test_a_machine_that_has_never_reached_the_slave_is_a_problem(self):
        self.start_grid("ab", has_arbiter=False)
        new = self.add_agent("m")
        set_firewall(self.servers["b"], f"ip saddr {new.machine.host} drop")
        new.start()
        self.wait_problems([self.servers["a"]], "replica_unreachable b")
        self.assertIn("at its internal port by node 'm'", new.muster("status", status=3))


@needs_namespaces
class FailoverTest(StatusTest):
    def test_a_slave_that_restarts_without_the_arbiter_is_a_problem(self):
        self.start_grid("ab")
        master = self.master()
        [slave] = (server for server in self.servers.values() if server is not master)
        slave.stop()
        slave.words = [word for word in slave.words if word not in ("--etcd", self.etcd)]
        slave.start()
        self.wait_problems((master, slave, self.client), f"failover_impossible {slave.machine.name}")

    def test_paused_failover_is_a_notice(self):
        self.start_grid("ab")
        master = self.master()
        master.muster("replicas", "pause")
        self.wait(lambda: "Notice: automatic failover is paused" in self.client.muster("status", status=(0, 3)),
                  "the status shows the pause")
        self.wait_problems([master])
        master.muster("replicas", "resume")
        self.wait(lambda: json.loads(master.muster("status", "--json", status=(0, 3)))["notices"] == [], "it ends")


class SettingsTest(OperatorTest):
    def test_a_single_master_that_needs_a_slave_is_a_problem(self):
        self.master = self.grid.add("Master", **{"Muster.Registry.MinActiveSlaves": 1}).start()
        self.assertIn("nothing can be changed", self.wait_problems("changes_refused Master")["changes_refused Master"])
        self.grid.add("slave1").start()
        self.wait_problems()

    def test_a_slave_that_would_refuse_deployments_is_a_problem(self):
        self.master = self.grid.add("Master").start()
        self.grid.add("slave1", **{"Muster.Registry.Deployments": 0}).start()
        self.assertIn("Muster.Registry.Deployments=0 instead of 1",
                      self.wait_problems("settings_differ slave1")["settings_differ slave1"])

    def test_a_read_only_master_is_a_notice(self):
        self.master = self.grid.add("Master").start()
        self.master.stop()
        self.master.start("--readonly", wait=False)
        wait_until(lambda: "Notice: the master runs with --readonly" in self.muster("status"), "the status shows it")


if __name__ == "__main__":
    unittest.main()
