"""The first name server is down, so that each lookup takes seconds, or no name server answers at all."""

import unittest
from pathlib import Path

from support.grid import wait_until
from support.hosts import HostReplica, HostsTest
from support.name_server import NameServer
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.receptionists import Cluster, members_of, wait_all_reachable


class NamedReplica(HostReplica):
    """Listens at a name that only the name server knows."""

    def endpoint(self, port):
        return f"{self.protocol} -h {self.machine.name}.dns -p {port}"


@needs_namespaces
class GridTest(HostsTest):
    has_bridges = False

    def setUp(self):
        super().setUp()
        self.dns = self.enterContext(NameServer(self.network))

    def start_replicas(self, *names):
        replicas = [NamedReplica(self.grid, self.add_machine(name.lower()), name) for name in names]
        self.grid.replicas += replicas
        self.dns.names = {f"{one.machine.name}.dns": [one.machine.host] for one in replicas}
        self.use_locator(*self.dns.names)
        return [replica.start() for replica in replicas]

    def start_servers(self, *options):
        servers = [self.add_agent(name, "--server", *options, join="servers.dns") for name in "abc"]
        self.dns.names["servers.dns"] = [server.machine.host for server in servers]
        return servers

    def check_stale_slave_is_not_promoted(self, has_last_addresses):
        master, stale, newer = self.start_replicas("Master", "Outdated", "Newer")
        stale.stop()
        self.add_application(master, "acknowledged")
        self.wait(lambda: "acknowledged" in newer.muster("app", "list", at=newer), "the slave has the change")
        master.kill()
        if not has_last_addresses:
            Path(stale.database, "names").unlink()
        self.network.set_name("outdated.dns", stale.machine.host)
        self.dns.slow_down()
        stale.replica_name = "Master"
        self.assertEqual(stale.start(wait=False).wait_end(), 1)
        self.assertRegex(stale.log(), "event=start_refused.*'Newer'")
        self.assertEqual("event=name_lookup_pending" in stale.log(), not has_last_addresses)

    def test_a_promotion_does_not_drop_a_change_while_a_first_lookup_is_slow(self):
        self.check_stale_slave_is_not_promoted(has_last_addresses=False)

    def test_a_promotion_finds_the_newer_slave_at_its_last_address(self):
        self.check_stale_slave_is_not_promoted(has_last_addresses=True)

    def test_replicas_restart_at_their_last_addresses_without_dns(self):
        replicas = self.start_replicas("Master", "Slave")
        for replica in replicas:
            replica.stop()
        self.dns.fall_silent()
        for replica in replicas:
            replica.start()
        replicas[0].wait_log("event=slave_active")

    def test_a_registry_does_not_exit_if_ice_needs_a_name_that_is_only_remembered(self):
        master, = self.start_replicas("Master")
        master.stop()
        self.dns.is_failing = True
        two_endpoints = f"{master.endpoint(4062)}:{master.endpoint(4072)}"
        master.start(wait=False, **{"IceGrid.Registry.Server.Endpoints": two_endpoints})
        master.wait_log("waiting up to 2 minutes")
        self.dns.is_failing = False
        master.wait_serving()

    def test_agents_restart_and_switch_over_without_dns(self):
        first, second, third = servers = self.start_servers()
        self.bootstrap(*servers)
        client = self.add_agent("n", join="servers.dns").start()
        client.wait_log("event=session_opened")
        self.dns.fall_silent()
        for machine in (third, client):
            machine.stop()
            machine.start()
        self.wait(lambda: len(client.roles()) == 3, "both are back")
        second.muster("replicas", "promote", "b", token=first.token)
        self.wait(lambda: client.roles()["b"] == "master", "b is the master")

    def test_a_failover_does_not_wait_for_a_name_that_never_resolves(self):
        servers = self.start_servers("--etcd", self.start_etcd())
        for server in servers:
            server.start()
        roles = self.wait(lambda: len(found := servers[0].roles()) == 3 and found, "the grid is complete")
        master = next(server for server in servers if roles[server.machine.name] == "master")
        slaves = [server for server in servers if server is not master]
        self.dns.fall_silent()
        for slave in slaves:
            slave.stop()
            slave.words += ["--join", "new.dns", "--bind", slave.machine.host]
            slave.start()
        self.wait(lambda: len(slaves[0].roles()) == len(slaves[1].roles()) == 3, "the slaves are back")
        master.kill()
        wait_until(lambda: any("event=took_over" in slave.log() for slave in slaves), "a slave has taken over",
                   timeout_s=20)  # the lookup is pending for 30 s

    def test_a_bootstrap_waits_for_a_slow_lookup(self):
        servers = self.start_servers()
        self.dns.slow_down()
        for server in servers:
            server.words += ["--bind", server.machine.host]
        self.bootstrap(*servers)


@needs_namespaces
class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Namespaces())
        self.dns = self.enterContext(NameServer(self.network))
        self.cluster = self.enterContext(Cluster())
        self.nodes = [self.cluster.add(name, 4070) for name in "abc"]
        for node in self.nodes:
            self.network.add(node, has_bridges=False)
            self.dns.names[f"{node.name}.dns"] = [node.host]
        self.seeds = [f"{node.name}.dns:4070" for node in self.nodes]
        self.first = self.nodes[0]
        self.network.set_name("a.dns", self.first.host)

    def start_all(self):
        for node in self.nodes:
            node.start(seeds=self.seeds, wait=False)
        wait_all_reachable(*self.nodes)

    def test_a_restarted_seed_does_not_form_a_second_cluster_while_dns_is_slow(self):
        self.start_all()
        self.first.quit()
        self.dns.slow_down()
        self.first.start(seeds=self.seeds)
        self.assertIn("b", members_of(self.first))

    def test_members_call_a_seed_that_has_left_at_its_last_address(self):
        self.network.set_name("a.dns")
        self.start_all()
        self.first.quit()
        self.dns.is_failing = True
        self.first.start(seeds=self.seeds, wait=False)
        wait_all_reachable(*self.nodes)

    def test_a_node_logs_that_it_waits_for_a_lookup(self):
        self.dns.slow_down()
        self.first.start(seeds=self.seeds)
        self.assertRegex(self.first.errors(), "join_blocked.*the lookup of the seed '[bc].dns' is pending")

    def test_a_name_that_has_never_resolved_counts_as_absent_once_its_lookup_has_failed(self):
        self.dns.is_failing = True
        self.first.start(seeds=self.seeds)
        wait_until(lambda: "seed_not_found" in self.first.errors(), "it has logged the failure")


if __name__ == "__main__":
    unittest.main()
