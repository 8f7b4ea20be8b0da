"""Servers get other addresses and addresses get other servers. Grids neither merge nor disown their machines."""

import json
import os
import shutil
import unittest

import Ice
from support.descriptors import server
from support.grid import Grid, wait_until
from support.hosts import ALL_SERVERS, HostsTest
from support.ice_client import communicator
from support.node_test import NodeTest
from support.nodes import is_alive
from support.privileges import needs_namespaces


@needs_namespaces
class AddressesTest(HostsTest):
    has_bridges = False

    def build_grid(self, join, *names, hosts=None):
        machines = [self.add_machine(host) for host in hosts or names]
        self.network.set_name(join, *(machine.host for machine in machines))
        servers = [self.add_agent(name, "--server", join=join, machine=machine)
                   for name, machine in zip(names, machines)]
        self.bootstrap(*servers)
        return servers

    def test_a_grid_does_not_join_another_one_through_a_reused_address(self):
        production, _, retired = self.build_grid("production.test", "a", "b", "c")
        staging, _ = self.build_grid("staging.test", "x", "y")
        production.muster("token", "create", "deployer")
        retired.stop()
        self.wait(lambda: production.muster("replicas", "forget", "c"), "c is forgotten")
        new = self.add_agent("w", "--server", join="staging.test", machine=retired.machine)
        shutil.rmtree(f"{new.directory}/data")
        new.start()
        self.wait(lambda: len(staging.roles()) == 3, "w has joined staging")
        production.stop()
        production.start()  # a starting master searches at all addresses of --join
        self.wait(lambda: "other_grid" in production.muster("status", status=3), "production reports the stranger")
        self.wait(lambda: len(production.roles()) >= 2, "production is back")
        self.assertEqual(staging.roles(), {"x": "master", "y": "slave", "w": "slave"})
        self.assertEqual(production.roles(), {"a": "master", "b": "slave"})

    def check_rebuild(self, join):
        old = self.build_grid(ALL_SERVERS, "a", "b")
        agent = self.add_agent("n", "--run-programs").start()
        os.chmod(self.grid.directory, 0o755)  # as root, a node runs programs as another user
        self.wait(lambda: old[0].muster("run", "web", "--on", "n", "--check", "none", "--dir", "/", "--",
                                        "tail", "-f", f"--pid={os.getpid()}", "/dev/null"), "the program runs")
        pid = json.loads(old[0].muster("servers", "describe", "web-1", "--json"))[0]["pid"]
        old[0].muster("backup", "save", backup := f"{self.grid.directory}/backup")
        for lost in old:
            lost.kill()
            shutil.rmtree(f"{self.grid.directory}/ca-{lost.machine.name}")
        master, _ = self.build_grid(join, "a", "b", hosts=("new-a", "new-b"))
        master.muster("token", "create", "operator")
        if join != ALL_SERVERS:
            agent.kill()
            agent.words[agent.words.index(ALL_SERVERS)] = join
            agent.start()
        self.wait(lambda: "servers_kept" in master.muster("status", status=3), "the agent has joined")
        master.muster("backup", "restore", backup)
        master.wait_log("event=problem_ended kind=servers_kept")
        self.assertTrue(is_alive(pid))

    def test_an_agent_joins_servers_that_were_rebuilt_at_new_addresses(self):
        self.check_rebuild(ALL_SERVERS)

    def test_an_agent_keeps_its_program_if_its_join_option_changes_for_the_rebuilt_servers(self):
        self.check_rebuild("rebuilt.test")

    def test_a_bootstrap_works_if_each_server_finds_its_own_name_on_loopback(self):
        servers = [self.add_agent(name, "--server", join="a.test,b.test") for name in "ab"]
        for one in servers:
            hosts = f"{one.directory}/hosts"
            with open(hosts, "w", encoding="ascii") as file:
                for other in servers:
                    for address in ("127.0.0.1", "::1") if other is one else (other.machine.host,):
                        file.write(f"{address} {other.machine.name}.test\n")
            one.machine.prefix += ["sh", "-c", f'mount --bind {hosts} /etc/hosts && exec "$@"', "sh"]
        self.bootstrap(*servers)


class EmptyMasterTest(NodeTest):
    def test_a_reinstalled_master_does_not_deny_running_objects(self):
        self.start_grid(has_slave=True)
        master, slave = self.master, self.slave
        self.node.wait_up(master, slave)
        self.deploy(server("real", activation="always"))
        self.wait_registered("real")
        master.kill()
        shutil.rmtree(master.database)
        master.start(wait=False).wait_log("--initdb-from-replica")
        wait_until(lambda: "this master is empty" in master.health()["trouble"], "the master knows that it is stale")
        with communicator(self.grid.locator_of(master)) as client, self.assertRaises(Ice.UnknownException):
            client.getDefaultLocator().findAdapterById("real.Hello")
        self.assertEqual(self.ask("real.Hello", slave), "real")


class FirstRoleTest(unittest.TestCase):
    def test_a_slave_by_first_role_takes_its_instance_name_from_its_locator(self):
        grid = self.enterContext(Grid())
        promoted = grid.add("Replica1", Muster__Registry__FirstRole="master")
        reinstalled = grid.add("Master", Muster__Registry__FirstRole="slave", IceGrid__InstanceName=None)
        grid.properties["Ice.Default.Locator"] = grid.locator
        promoted.start()
        reinstalled.start()
        promoted.wait_log("event=slave_active")


if __name__ == "__main__":
    unittest.main()
