"""A replica that waits says why."""

import json

import test_agent
from support.arbiters import Etcd
from support.grid import wait_until


def health_of(server):
    return json.loads(server.request("GET", "/health")[2])


class WaitingTest(test_agent.AgentTest):
    def test_a_second_grid_on_the_same_etcd_does_not_wait_without_a_reason(self):
        etcd = self.enterContext(Etcd())
        first = self.grid.add_server("first", "--etcd", etcd.endpoints[0]).start()
        second = self.grid.add_server("second", "--etcd", etcd.endpoints[0]).start(wait=False)
        second.wait_log("give this grid its own Muster.Registry.Arbiter.Key")
        wait_until(lambda: "Muster.Registry.Arbiter.Key" in str(health_of(second)["trouble"]), "/health has the reason")
        self.assertNotIn("etcdctl del", second.log())
        first.kill()
        second.wait_log("if that is another grid, give this one its own Muster.Registry.Arbiter.Key")
        second.stop()
        second.start("--Muster.Registry.Arbiter.Key=second")

    def test_a_slave_without_a_master_says_so_in_its_health_and_its_log(self):
        master = self.grid.add_server("a").start()
        slave = self.grid.add_server("b", master).start()
        for server in (master, slave):
            wait_until(lambda: health_of(server)["waiting"] is None, "the replica waits for nothing")
        master.kill()
        slave.wait_log('event=replica_waiting message="this replica has no session with a master')
        self.assertIn("no session with a master", health_of(slave)["waiting"])
