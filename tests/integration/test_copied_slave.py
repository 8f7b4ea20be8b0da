"""A slave's data directory is copied to another machine."""

import shutil
import unittest

from support.bootstrapped_grid import BootstrappedGridTest
from support.nodes import is_alive


class CopiedSlaveTest(BootstrappedGridTest):
    def copy_slave(self, *words):
        """Stops the slave, and returns a server `spare` that has a copy of its database."""
        self.slave.stop()
        spare = self.add("spare", "--server", *words)
        shutil.copytree(self.slave.data / "registry", spare.data / "registry")
        return spare

    def promote_alone(self, spare):
        spare.start(wait=False).wait_log("event=no_master")
        self.assertIn("event=database_copied", spare.log())
        spare.wait_for(lambda: spare.request("GET", "/health")[0] == 200, "serves")
        spare.muster("replicas", "promote", "spare", token=self.token)

    def test_a_copy_that_was_promoted_in_isolation_does_not_depose_the_master(self):
        spare = self.copy_slave()
        self.first_server.suspend()
        self.promote_alone(spare)
        spare.muster("app", "remove", "web", token=self.token)
        self.first_server.resume()
        self.slave.start()
        spare.wait_log("has a newer or conflicting history")
        self.wait_roles(self.first_server, a="master", b="slave", spare="slave")
        self.assertNotIn("event=became_slave", self.first_server.log())
        spare.wait_health({"n/web-1": "passing"})
        self.assertTrue(is_alive(self.pid))

    def test_a_moved_slave_that_has_followed_the_master_is_no_copy_any_more(self):
        spare = self.copy_slave(self.first_server).start()
        spare.wait_log("event=slave_caught_up")
        self.first_server.kill()
        spare.wait_log("event=no_master")
        spare.muster("replicas", "promote", "spare", token=self.token)
        # It would give way to the old master if it still counted as a copy.
        self.first_server.start()
        self.wait_roles(spare, a="slave", spare="master")

    def test_a_copy_recovers_a_grid_that_has_lost_all_its_servers(self):
        spare = self.copy_slave()
        self.first_server.kill()
        self.promote_alone(spare)
        self.agent.servers = [spare]
        self.agent.kill()
        self.agent.start()
        spare.wait_health({"n/web-1": "passing"})
        self.assertTrue(is_alive(self.pid))


if __name__ == "__main__":
    unittest.main()
