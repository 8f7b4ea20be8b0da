"""An old backup of a master with `muster agent --server` is restored."""

import shutil
import unittest

from support.commands import muster
from support.bootstrapped_grid import BootstrappedGridTest
from support.grid import wait_until
from support.nodes import is_alive


class RestoredServerTest(BootstrappedGridTest):
    def setUp(self):
        super().setUp()
        muster("db", "backup", self.first_server.data / "registry", self.folder / "backup")
        self.later_pid = self.deploy("later")

    def restore_on(self, machine):
        shutil.rmtree(machine.data, ignore_errors=True)
        machine.data.mkdir(parents=True)
        muster("db", "restore", self.folder / "backup", machine.data / "registry")

    def test_a_rehearsal_on_a_spare_machine_does_not_depose_the_master(self):
        spare = self.grid.add_agent("spare", *self.first_server.options)
        spare.name = "a"
        self.restore_on(spare)
        self.slave.suspend()
        self.first_server.suspend()
        spare.start().wait_log("event=first_token_stored")
        self.first_server.resume()
        self.slave.resume()
        spare.wait_log("event=stepped_down")
        self.first_server.wait_log("event=data_differs")
        self.deploy("after")
        self.assertTrue(is_alive(self.later_pid))

    def test_a_restored_master_that_starts_first_takes_no_node_until_it_is_forced(self):
        self.first_server.kill()
        self.slave.kill()
        self.restore_on(self.first_server)
        self.first_server.start(wait=False)
        self.agent.wait_log("restored or cloned database that lacks later changes")
        self.first_server.wait_for(lambda: "--force" in self.first_server.muster("status"), "names the remedy")
        self.assertTrue(is_alive(self.later_pid))
        self.first_server.stop()
        self.first_server.start("--force")
        self.agent.wait_for(lambda: not is_alive(self.later_pid), "has stopped the program that the backup lacks")
        self.assertTrue(is_alive(self.pid))

    def test_a_reload_does_not_force_a_server_to_be_the_master_again(self):
        self.first_server.stop()
        self.first_server.start("--force")
        wait_until(lambda: self.slave.muster("replicas", "promote", "b", token=self.token), "b is the master")
        self.first_server.reload()
        self.wait_roles(self.first_server, a="slave", b="master")

    def test_a_forced_start_on_a_backup_writes_a_token(self):
        for machine in (self.first_server, self.slave):
            machine.kill()
        self.restore_on(self.first_server)
        self.first_server.start("--force").wait_log("event=first_token_stored")
        self.assertIn("admin-2", self.first_server.muster("token", "list"))

    def test_a_slave_can_be_promoted_beside_a_restored_master(self):
        self.first_server.kill()
        self.slave.suspend()
        self.restore_on(self.first_server)
        self.first_server.start().wait_log("event=term_begun replica=a serial=2")
        self.slave.resume()
        self.slave.wait_log("event=refused_by_master")
        self.slave.muster("replicas", "promote", "b", token=self.token)
        self.first_server.wait_log("event=tail_saved")
        self.wait_roles(self.slave, a="slave", b="master")
        self.assertTrue(is_alive(self.later_pid))

    def test_a_second_restore_of_the_only_server_does_not_stop_what_was_deployed_after_the_first(self):
        def restore_and_expect(name):
            self.first_server.kill()
            self.restore_on(self.first_server)
            self.first_server.start()
            wait_until(lambda: f"'{name}-1' of application" in self.first_server.muster("status"),
                       "the program is kept")
        self.slave.stop()
        wait_until(lambda: self.first_server.muster("replicas", "forget", "b"), "a is the only replica")
        shutil.rmtree(self.folder / "backup")
        muster("db", "backup", self.first_server.data / "registry", self.folder / "backup")
        for name in ("first", "second"):
            pid = self.deploy(name)
            restore_and_expect(name)
            self.assertTrue(is_alive(pid))

    def test_the_nodes_follow_when_all_servers_are_restored_and_the_operator_has_a_token(self):
        for machine in (self.first_server, self.slave):
            machine.kill()
        self.restore_on(self.first_server)
        shutil.rmtree(self.slave.data)
        self.first_server.start(wait=False).wait_log("event=term_begun replica=a serial=2")
        self.slave.start()
        self.wait_problems(self.first_server, "servers_kept")
        self.assertTrue(is_alive(self.later_pid))
        self.first_server.muster("app", "remove", "later")
        self.agent.wait_for(lambda: not is_alive(self.later_pid), "has stopped the program that the backup lacks")
        self.assertNotEqual(self.first_server.token, self.token)
        self.deploy("after")
        self.first_server.muster("app", "remove", "after", token=self.token)
        self.wait_problems(self.first_server)


if __name__ == "__main__":
    unittest.main()
