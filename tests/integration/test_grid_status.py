"""`muster status` speaks for the whole grid, also if only one replica can see what is wrong."""

import json
import os
import subprocess
import unittest

from support.hosts import ALL_SERVERS, HostsTest
from support.privileges import needs_namespaces


def set_firewall(agent, *rules):
    """Replaces the rules for the packets that arrive at the agent's machine."""
    chain = "".join(f"{rule}; " for rule in ("type filter hook input priority 0", *rules))
    subprocess.run([*agent.machine.prefix, "nft", f"flush ruleset; table ip t {{ chain i {{ {chain}}}; }}"], check=True)


def problems_at(agent):
    """Maps "KIND SUBJECT" to each problem. Leaves out the state of this machine's disk."""
    return {f"{one['kind']} {one['subject']}": one
            for one in json.loads(agent.muster("status", "--json", status=(0, 3)))["problems"]
            if one["kind"] != "disk_filling"}


class StatusTest(HostsTest):
    has_bridges = False

    def start_grid(self, names="abc", has_arbiter=True):
        self.etcd = self.start_etcd() if has_arbiter else None
        self.options = ["--server", *(["--etcd", self.etcd] if has_arbiter else [])]
        self.servers = {name: self.add_agent(name, *self.options) for name in names}
        self.network.set_name(ALL_SERVERS, *(server.machine.host for server in self.servers.values()))
        if has_arbiter:
            for server in self.servers.values():
                server.start()
        else:
            self.bootstrap(*self.servers.values())
        self.client = self.add_agent("n", "--run-programs").start()
        self.wait_in_sync()

    def wait_in_sync(self):
        def states():
            return [one["takeover"] for one in json.loads(self.client.muster("replicas", "list", "--json"))
                    if one["state"] == "active"]
        self.wait(lambda: states() == ["in_sync" if self.etcd else "manual"] * len(self.servers), "all are in sync")

    def master(self):
        return self.servers[next(name for name, role in self.client.roles().items() if role == "master")]

    def wait_problems(self, agents, *expected):
        for agent in agents:
            self.wait(lambda: set(problems_at(agent)) == set(expected), f"{agent.name} lists {expected}")


@needs_namespaces
class GridStatusTest(StatusTest):
    def test_the_master_does_not_report_no_problems_while_no_slave_can_take_over(self):
        self.start_grid()
        master = self.master()
        slaves = [server for server in self.servers.values() if server is not master]
        for slave in slaves:
            set_firewall(slave, f"ip saddr {self.etcd.split('/')[-1].split(':')[0]} drop")
        everywhere = (master, self.client, *slaves)
        self.wait_problems(everywhere, *(f"replica_in_trouble {slave.machine.name}" for slave in slaves))
        self.assertIn('muster_problems{kind="replica_in_trouble"} 0', self.metrics_of(master))
        for slave in slaves:
            set_firewall(slave)
        self.wait_problems(everywhere)

    def metrics_of(self, agent):
        return subprocess.run([*agent.machine.prefix, "curl", "-s", "--noproxy", "*", "127.0.0.1:8500/metrics"],
                              capture_output=True, text=True, check=True).stdout

    def test_a_node_that_only_one_slave_has_lost_is_listed_everywhere(self):
        self.start_grid(has_arbiter=False)
        os.chmod(self.grid.directory, 0o755)  # as root, a node runs programs as another user
        self.master().muster("run", "web", "--on", "n", "--check", "none", "--dir", "/", "--",
                             "tail", "-f", f"--pid={os.getpid()}", "/dev/null")
        self.wait_problems(self.servers.values())
        set_firewall(self.servers["c"], f"ip saddr {self.client.machine.host} drop")
        for agent in (self.servers["a"], self.servers["b"], self.client):
            down = self.wait(lambda: problems_at(agent)["node_down n"], "the slave's problem has arrived")
            self.assertEqual(down["replicas"], ["c"])
            self.assertIn("reported by replica 'c'", down["message"])
        set_firewall(self.servers["c"])
        self.wait_problems((self.servers["a"], self.client))

    def add_server_behind_firewall(self):
        """Its name sorts first, which would otherwise make it the successor."""
        new = self.servers["a"] = self.add_agent("a", *self.options)
        set_firewall(new, "iifname eth0 tcp flags syn / syn,ack drop")
        new.start()
        self.wait_in_sync()
        callers = "' and '".join(sorted(set(self.servers) - {"a"}))
        for server in self.servers.values():
            self.wait(lambda: f"at {new.machine.host}:4063 by replica '{callers}'"
                      in problems_at(server)["replica_unreachable a"]["message"], "all have tried to call it")
        return new

    def check_successor(self, end):
        self.start_grid("bc")
        new = self.add_server_behind_firewall()
        old = self.master()
        end(old)
        self.wait(lambda: self.master() not in (old, new), "the other slave is the master")
        self.assertNotIn("event=master_serving", new.log())

    def test_a_switchover_does_not_choose_a_server_that_cannot_be_called(self):
        self.check_successor(lambda master: master.stop())

    def test_a_failover_does_not_choose_a_server_that_cannot_be_called(self):
        self.check_successor(lambda master: master.kill())

    def test_a_failover_from_a_hanging_master_does_not_choose_it_either(self):
        self.check_successor(lambda master: master.suspend())

    def test_the_only_slave_takes_over_although_it_cannot_be_called(self):
        self.start_grid("b")
        new = self.add_server_behind_firewall()
        self.servers["b"].kill()
        new.wait_log("event=took_over")

    def test_the_problem_ends_when_the_firewall_opens(self):
        self.start_grid("b")
        set_firewall(self.add_server_behind_firewall())
        self.wait_problems(self.servers.values())

    def test_a_promotion_does_not_report_success_for_a_server_that_the_master_cannot_call(self):
        self.start_grid("b")
        new = self.add_server_behind_firewall()
        for asked in self.servers.values():
            self.assertIn(f"the master cannot call it at {new.machine.host}:4063",
                          asked.muster("replicas", "promote", "a", status=1))
        self.assertIs(self.master(), self.servers["b"])
        new.muster("replicas", "promote", "a", "--force")
        new.wait_log("event=master_serving")

    def test_an_agent_without_a_replica_shows_its_own_problems(self):
        self.start_grid("a", has_arbiter=False)
        self.servers["a"].kill()
        self.wait(lambda: "Connection refused" in self.client.muster("status", status=1), "it names the cause")
        host = self.servers["a"].machine.host
        self.assertRegex(self.client.muster("status", status=1), f"reaches no replica: .*{host}")


if __name__ == "__main__":
    unittest.main()
