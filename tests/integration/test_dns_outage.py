"""DNS is down, and glibc reports that as "no such name", because another source follows `dns` in nsswitch.conf."""

import shutil
import unittest

from support.grid import wait_until
from support.hosts import HostsTest
from support.name_server import NameServer
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.receptionists import Cluster, members_of, wait_all_reachable
from test_slow_dns import NamedReplica

SOURCES = "files dns files"  # acts like RHEL's "files dns myhostname"


@needs_namespaces
class GridTest(HostsTest):
    has_bridges = False

    def setUp(self):
        super().setUp()
        self.dns = self.enterContext(NameServer(self.network, SOURCES))

    def add_named_replicas(self, *names):
        replicas = [NamedReplica(self.grid, self.add_machine(name.lower()), name) for name in names]
        self.grid.replicas += replicas
        self.dns.names = {f"{one.machine.name}.dns": [one.machine.host] for one in replicas}
        self.use_locator(*self.dns.names)
        return replicas

    def test_a_promotion_does_not_drop_a_change_after_a_restart_in_the_outage(self):
        master, stale, newer = (one.start() for one in self.add_named_replicas("Master", "Outdated", "Newer"))
        stale.stop()
        self.add_application(master, "acknowledged")
        self.wait(lambda: "acknowledged" in newer.muster("app", "list", at=newer), "the slave has the change")
        master.kill()
        self.dns.is_failing = True
        stale.start(wait=False).wait_log("event=replica_unreachable")
        stale.stop()
        stale.replica_name = "Master"
        self.assertEqual(stale.start(wait=False).wait_end(), 1)
        self.assertRegex(stale.log(), "event=start_refused.*'Newer'")

    def test_a_slave_finds_its_master_over_websocket(self):
        self.grid.protocol = "ws"
        master, slave = self.add_named_replicas("Master", "Slave")
        master.start()
        slave.start()
        self.dns.is_failing = True
        slave.stop()
        slave.start(wait=False).wait_serving()

    def test_machines_without_data_do_not_join_the_grid_at_a_last_address(self):
        machine = self.add_machine("reused")
        self.dns.names["own.dns"] = [machine.host]
        new = [self.add_agent(name, *role, join="own.dns") for name, role in (("n", []), ("s", ["--server"]))]
        for agent in new:
            agent.start().wait_log("event=locator_failed")
        self.dns.is_failing = True
        other = self.add_agent("x", "--server", join=machine.host, machine=machine)
        self.bootstrap(other)
        # An agent that starts later has searched for less time than the two others.
        self.add_agent("later", join=machine.host).start().wait_log("event=session_opened")
        for agent in new:
            agent.stop()
            agent.start()
        self.add_agent("last", "--server", join=machine.host).start()
        self.wait(lambda: sorted(other.roles()) == ["last", "x"], "the server that is meant to join has joined")
        for agent in new:
            self.assertNotIn("event=session_opened replica=x", agent.log())
        self.dns.is_failing = False
        self.wait(lambda: "s" in other.roles() and "event=session_opened" in new[0].log(), "DNS confirms the address")

    def test_servers_start_again_at_new_addresses_after_their_name_was_deleted(self):
        servers = [self.add_agent(name, "--server", join="servers.dns") for name in "ab"]
        self.dns.names["servers.dns"] = [server.machine.host for server in servers]
        self.bootstrap(*servers)
        for server in servers:
            server.stop()
        del self.dns.names["servers.dns"]
        logged = len(servers[1].log())
        for name, server in zip("ab", servers):
            server.machine = self.add_machine(f"new-{name}")
            shutil.rmtree(server.words[server.words.index("--tls") + 1])
            self.grid.certificate(name, "--host", server.machine.host, "--server", authority="ca")
            server.start()
        self.wait(lambda: "event=replica_unreachable" in servers[1].log()[logged:], "b has tried the old addresses")
        self.dns.names["servers.dns"] = [server.machine.host for server in servers]
        self.wait(lambda: len(servers[0].roles()) == 2, "both servers are back")


@needs_namespaces
class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Namespaces())
        self.dns = self.enterContext(NameServer(self.network, SOURCES))
        self.cluster = self.enterContext(Cluster())
        self.nodes = self.a, self.b, self.c = [self.add(name) for name in "abc"]
        self.seeds = [f"{node.name}.dns:4070" for node in self.nodes]

    def add(self, name):
        node = self.cluster.add(name, 4070)
        self.network.add(node, has_bridges=False)
        self.dns.names[f"{name}.dns"] = [node.host]
        return node

    def start_all(self):
        for node in self.nodes:
            node.start(seeds=self.seeds, wait=False)
        wait_all_reachable(*self.nodes)

    def start_stranger_at(self, node):
        """Starts a cluster with the same name, but with other seeds, at the address of a node that has ended."""
        stranger = self.cluster.add("stranger", 4070)
        stranger.host, stranger.prefix = node.host, node.prefix
        return stranger.start(seeds=[])

    def test_a_rolling_restart_does_not_split_the_cluster(self):
        self.start_all()
        self.dns.is_failing = True
        for node in self.nodes:  # when c restarts, the two others have never resolved its name
            node.quit()
            node.start(seeds=[*self.seeds, node], wait=False)
            wait_all_reachable(*self.nodes)

    def test_members_do_not_join_another_cluster_at_a_last_address(self):
        self.start_all()
        self.dns.is_failing = True
        self.c.quit()
        stranger = self.start_stranger_at(self.c)
        self.a.quit()
        self.a.start(seeds=self.seeds, wait=False)
        wait_all_reachable(self.a, self.b)  # b calls all lost seeds together, so it has called the stranger too
        self.assertEqual(members_of(stranger), ["stranger"])

    def test_a_guest_returns_to_its_own_cluster_but_not_to_another_one(self):
        self.a.start(seeds=[self.a])
        guest = self.add("guest").start("--cluster.guest=true", seeds=["a.dns:4070"])
        guest.subscribe("printers")
        self.dns.is_failing = True
        self.a.quit()
        stranger = self.start_stranger_at(self.a)
        wait_until(lambda: "may belong to another cluster" in guest.errors(), "the stranger refuses the guest")
        stranger.quit()
        self.a.start(seeds=[self.a]).register("printers", "laser")
        guest.wait_listing("printers", ["a/user/laser"])

    def test_ices_transport_reconnects_to_a_member_that_publishes_a_name(self):
        self.cluster.protocol = "ws"
        published = {"cluster.published": "ws -h b.dns -p 4070"}
        self.a.start(seeds=[self.a])
        self.b.start(seeds=[self.a], **published)
        self.dns.is_failing = True
        self.b.quit()
        self.b.start(seeds=[self.a], **published)
        wait_all_reachable(self.a, self.b)

    def test_a_cluster_starts_again_after_its_names_were_deleted(self):
        self.start_all()
        for node in self.nodes:
            node.quit()
        self.dns.names = {}
        for node in self.nodes:
            node.start(seeds=self.seeds, wait=False)
            self.dns.names[f"{node.name}.dns"] = [node.host]
            node.wait_event("joined")
        wait_all_reachable(*self.nodes)

    def test_a_lone_seed_with_a_second_address_in_its_name_forms_its_cluster(self):
        self.dns.names["all.dns"] = [self.b.host, self.a.host]
        self.a.start(seeds=["all.dns:4070"])
        self.b.start(seeds=[])
        wait_all_reachable(self.a, self.b)


if __name__ == "__main__":
    unittest.main()
