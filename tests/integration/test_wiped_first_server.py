"""A machine with `muster agent --server` loses its disk, and starts again with the same line."""

import shutil
import unittest

from support.bootstrapped_grid import BootstrappedGridTest
from support.nodes import is_alive


class WipedFirstServerTest(BootstrappedGridTest):
    def wipe(self, machine):
        machine.kill()
        shutil.rmtree(machine.data)

    def test_a_wiped_first_server_stops_no_program_and_returns_as_a_slave(self):
        self.wipe(self.first_server)
        self.first_server.start(wait=False).wait_log("event=became_slave")
        self.wait_roles(self.first_server, a="slave", b="slave")
        self.first_server.wait_health({"n/web-1": "passing"})
        self.wait_problems(self.slave, "no_master")
        self.first_server.kill()
        self.first_server.start()
        self.wait_roles(self.first_server, a="slave", b="slave")
        self.first_server.muster("replicas", "promote", "a", token=self.token)
        self.wait_roles(self.slave, a="master", b="slave")
        self.wait_problems(self.first_server)
        self.assertTrue(is_alive(self.pid))
        self.first_server.muster("app", "remove", "web", token=self.token)

    def test_it_follows_the_slave_that_was_promoted_meanwhile(self):
        self.wipe(self.first_server)
        self.wait_problems(self.slave, "no_master")
        self.slave.muster("replicas", "promote", "b", token=self.token)
        self.first_server.start(wait=False).wait_log("event=slave_caught_up")
        self.wait_problems(self.slave)
        self.assertTrue(is_alive(self.pid))

    def test_after_a_power_cut_it_starts_first_and_its_agents_keep_their_programs(self):
        for machine in (self.agent, self.slave):
            machine.stop()
        self.wipe(self.first_server)
        self.first_server.start()
        self.agent.start(wait=False).wait_log("event=other_grid")
        self.slave.start(wait=False)
        self.wait_roles(self.slave, a="slave", b="slave")
        for machine in (self.agent, self.first_server):
            machine.wait_health({"n/web-1": "passing"})

    def test_once_it_has_a_slave_it_returns_only_after_a_command(self):
        self.slave.suspend()
        self.wipe(self.first_server)
        self.first_server.start()
        new = self.add("new", "--server", self.first_server).start()
        self.first_server.wait_log("event=session_opened replica=new")
        self.slave.resume()
        self.first_server.wait_log("kind=other_grid")
        self.slave.muster("replicas", "promote", "b")  # this calls the first server, whose name the slave remembers
        self.wait_roles(self.first_server, a="master", new="slave")
        for machine in (self.first_server, new):
            self.wipe(machine)
        for machine in (self.first_server, new):
            machine.start(wait=False).wait_health({"n/web-1": "passing"})
        self.assertTrue(is_alive(self.pid))

    def test_it_keeps_a_database_that_a_user_has_changed(self):
        self.slave.suspend()
        self.wipe(self.first_server)
        self.first_server.start().muster("token", "create", "deployer")
        self.slave.resume()
        self.slave.wait_log("event=replica_passed_over")
        # One problem is that of b, and one that of n.
        self.wait_problems(self.first_server, "other_grid", "other_grid", possible=("replica_refused",))
        self.assertEqual(self.first_server.muster("token", "list", "--quiet").split(), ["admin", "deployer"])
        self.assertTrue(is_alive(self.pid))

    def replace_by_another_name(self, machine):
        self.wipe(machine)
        other = self.add("z", "--server")
        for port in ("client_port", "server_port", "internal_port"):
            setattr(other, port, getattr(machine, port))
        other.start(wait=False)
        return other

    def test_it_takes_no_database_from_a_replica_that_neither_remembers_nor_lists_it(self):
        other = self.replace_by_another_name(self.slave)
        self.first_server.wait_log("event=replica_passed_over")
        self.wait_roles(other, z="master")
        self.assertEqual(other.api().get("/applications"), [])

    def test_a_server_of_another_name_gives_way_to_a_grid_that_lists_its_address(self):
        self.replace_by_another_name(self.first_server).wait_health({"n/web-1": "passing"})

    def test_a_replica_whose_address_was_taken_does_not_count_as_forgotten_by_an_operator(self):
        other = self.replace_by_another_name(self.slave)
        self.first_server.wait_log("forgets that address")
        states = {one["name"]: one["state"] for one in self.first_server.api().get("/replicas")}
        self.assertEqual(states["b"], "missing")
        self.first_server.servers = [other]
        self.first_server.reload()
        other.wait_health({"n/web-1": "passing"})

    def promote_slave_and_forget_first_server(self):
        self.wipe(self.first_server)
        self.wait_problems(self.slave, "no_master")
        self.slave.muster("replicas", "promote", "b")
        self.slave.muster("replicas", "forget", "a", token=self.token)

    def test_a_forgotten_first_server_does_not_stay_the_master_of_a_second_grid(self):
        self.promote_slave_and_forget_first_server()
        self.first_server.start(wait=False).wait_health({"n/web-1": "passing"})
        self.wait_roles(self.slave, a="slave", b="master")

    def test_a_forced_one_keeps_its_grid_and_does_not_depose_the_restarted_master(self):
        self.promote_slave_and_forget_first_server()
        self.first_server.start("--force")
        self.slave.reload().muster("token", "create", "deployer")
        self.wait_roles(self.first_server, a="master")
        self.assertEqual(self.first_server.api().get("/applications"), [])

    def test_a_revoked_one_gets_no_data(self):
        self.promote_slave_and_forget_first_server()
        self.slave.muster("nodes", "revoke", "a", token=self.token)
        self.first_server.start()
        self.slave.reload().wait_log("event=replica_passed_over")
        self.assertEqual(self.first_server.api().get("/applications"), [])


if __name__ == "__main__":
    unittest.main()
