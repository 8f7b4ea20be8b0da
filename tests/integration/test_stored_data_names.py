"""Daemons start from the host names, reports and addresses that release 0.9.0 stored, while DNS is down.
tests/released/0.9.0/README.md describes the files."""

import unittest
from pathlib import Path

from support.api import Api
from support.hosts import HostDaemon, HostsTest, run_on
from support.name_server import NameServer
from support.privileges import needs_namespaces
from support.stored import make_original, restore_folder
from test_slow_dns import NamedReplica

RELEASE = "0.9.0"


class StoredNames(HostsTest):
    """The stored addresses are those that the hosts get, so a subclass must not change the order of its hosts."""

    has_bridges = False

    def setUp(self):
        super().setUp()
        self.add_daemons()
        self.enterContext(NameServer(self.network)).is_failing = True
        self.restore()

    def assert_all_files_were_usable(self):
        for daemon in self.grid.members():
            if daemon.is_running():
                self.assertNotRegex(daemon.log(), "state_file_unusable|grid_forgotten|replica_card_unreadable")


@needs_namespaces
class RegistryTest(StoredNames):
    """Three standalone replicas listen at names, and the locator of a node lists these names."""

    def add_daemons(self):
        self.grid.replicas += [NamedReplica(self.grid, self.add_machine(name.lower()), name)
                               for name in ("Master", "slave1", "slave2")]
        self.master, self.slave, _ = self.grid.replicas
        self.use_locator("master.dns", "slave1.dns", "slave2.dns")
        self.node = self.add_node(self.add_machine("node1"))

    def restore(self):
        for replica in self.grid.replicas:
            restore_folder(Path(replica.database), RELEASE, replica.name)
            make_original(replica.database, RELEASE)
        restore_folder(Path(self.node.directory, "data"), RELEASE, "node1")

    def get(self, replica, path):
        with replica.machine.inside():
            return Api(replica).get(path)

    def replicas_at(self, replica, *fields):
        return {row["name"]: " ".join(row[field] for field in fields) for row in self.get(replica, "/replicas")}

    def test_the_replicas_listen_and_find_each_other_at_their_last_addresses(self):
        for replica in self.grid.replicas:
            replica.start()
        self.wait(lambda: self.replicas_at(self.master, "role", "state")
                  == {"Master": "master active", "slave1": "slave active", "slave2": "slave active"}, "all are active")
        for replica in self.grid.replicas:
            self.assertEqual([one["id"] for one in self.get(replica, "/servers")], ["till"])
        self.assert_all_files_were_usable()

    def test_the_node_finds_the_master_at_its_last_address(self):
        self.master.start()
        self.node.start()
        self.wait(lambda: "event=session_opened replica=Master" in self.node.log(), "the node has a session")
        self.assert_all_files_were_usable()

    def test_the_master_reads_the_version_of_each_missing_slave_in_its_stored_report(self):
        self.master.start()
        versions = self.replicas_at(self.master, "version")
        self.assertEqual((versions["slave1"], versions["slave2"]), (RELEASE, RELEASE))

    def test_replicas_that_the_locator_does_not_list_find_each_other_by_their_stored_reports(self):
        self.use_locator("slave2.dns")
        self.master.start()
        self.slave.start()
        self.assertEqual(self.replicas_at(self.slave, "role", "state")["Master"], "master active")


@needs_namespaces
class AgentsTest(StoredNames):
    """The server `a` is behind NAT, and advertises the address of its host. Neither agent has `--bind`."""

    def add_daemons(self):
        behind_nat, plain = self.add_machine("a"), self.add_machine("n")
        self.network.put_behind_nat(behind_nat)
        words = ["agent", "--insecure", "--data", "data", "--join", "servers.dns", "--name"]
        self.server = HostDaemon(self.grid, behind_nat, [*words, "a", "--server", "--advertise", behind_nat.host])
        self.agent = HostDaemon(self.grid, plain, [*words, "n"])

    def restore(self):
        for agent in self.grid.agents:
            restore_folder(Path(agent.directory, "data"), RELEASE, agent.name)
        make_original(Path(self.server.directory, "data/registry"), RELEASE)

    def check_that_the_grid_returns(self, *lost_files):
        """The client agent starts without these state files."""
        for name in lost_files:
            Path(self.agent.directory, "data/node/muster", name).unlink()
        self.server.start()
        self.agent.start()
        if "grid" in lost_files:
            # The agent could not recognize its grid, so it must not join at an address that DNS has not confirmed.
            self.wait(lambda: "event=no_replica" in self.agent.log(), "the agent has started, and has not joined")
            self.assertNotIn("event=session_opened", self.agent.log())
            self.network.set_name("servers.dns", self.server.machine.host)
        for agent in self.grid.agents:
            # Without a session, an agent would answer from its stored copy of the services.
            self.wait(lambda: "event=session_opened replica=a" in agent.log(), f"{agent.name} has a session")
            self.wait(lambda: sorted(run_on(agent.machine, "dig", "+short", "@127.0.0.1", "-p", "8600",
                                            "web.service.consul").split()) == ["10.64.0.1", "10.64.0.2"],
                      f"{agent.name} lists the instances of both agents")
        self.assert_all_files_were_usable()

    def test_both_start_with_all_their_files(self):
        self.check_that_the_grid_returns()

    def test_the_stored_names_alone_give_the_agent_its_address_but_no_grid_until_dns_returns(self):
        self.check_that_the_grid_returns("address", "grid", "services/grid")

    def test_without_names_the_agent_binds_its_last_address_and_calls_the_advertised_one(self):
        self.check_that_the_grid_returns("names")


if __name__ == "__main__":
    unittest.main()
