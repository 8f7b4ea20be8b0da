"""A file of a machine with `muster agent` is damaged while it is down."""

import os
import unittest

from support.commands import muster
from support.damage import spoil
from support.bootstrapped_grid import BootstrappedGridTest
from support.nodes import is_alive


class DamagedServerTest(BootstrappedGridTest):
    def damage(self, machine):
        machine.kill()
        spoil(machine.data / "registry", "/usr/bin/tail")

    def test_a_flipped_bit_in_the_master_stops_no_program_also_if_it_starts_first_after_a_power_cut(self):
        self.damage(self.first_server)
        self.slave.kill()
        database = self.first_server.data / "registry"
        self.assertIn("wrong checksum", muster("db", "check", database, status=1))
        self.first_server.start(wait=False).wait_log("event=database_awaited")
        self.assertIn("has not recovered the data", muster("db", "backup", database, self.folder / "backup", status=1))
        self.first_server.kill()
        self.first_server.start(wait=False).wait_log("event=database_awaited")
        self.slave.start(wait=False)
        self.wait_roles(self.slave, a="master", b="slave")
        self.wait_problems(self.first_server)
        self.assertTrue(is_alive(self.pid))
        self.assertTrue((database / "damaged-1.mdb").exists())
        muster("db", "check", database)
        self.deploy("later")

    def test_a_slave_with_a_truncated_file_fetches_the_data(self):
        self.slave.kill()
        os.truncate(self.slave.data / "registry" / "data.mdb", 10_000)
        self.slave.start().wait_log("event=snapshot_installed")
        self.wait_problems(self.first_server)

    def test_a_master_that_had_more_than_its_slave_stays_down_and_its_agent_goes_on(self):
        self.slave.stop()
        self.first_server.muster("token", "create", "only-on-the-master")
        self.damage(self.first_server)
        self.slave.start()
        self.first_server.start().wait_log("muster replicas promote")
        self.first_server.consul.register("own-1", Name="db")
        self.agent.wait_health({"a/own-1": "passing"}, "db")
        self.first_server.wait_health({"n/web-1": "passing"})
        self.wait_problems(self.first_server, "no_master")
        # The node may have heard of the last change before the master was killed.
        self.first_server.muster("replicas", "promote", "b", "--force", token=self.token)
        self.wait_roles(self.slave, a="slave", b="master")
        self.assertTrue(is_alive(self.pid))

    def test_an_agent_keeps_the_sound_registrations_of_a_damaged_store(self):
        self.agent.consul.register("sound-1", Name="db")
        self.agent.consul.register("spoilt-1", Name="db")
        self.agent.stop()
        spoil(self.agent.data / "node/muster/services", "spoilt")
        self.agent.start().wait_log("event=services_damaged")
        self.first_server.wait_health({"n/sound-1": "passing"}, "db")

    def test_an_agent_with_a_truncated_store_does_not_end_with_sigbus(self):
        self.agent.consul.register("lost-1", Name="db")
        self.agent.stop()
        os.truncate(self.agent.data / "node/muster/services/data.mdb", 8192)
        self.agent.start().wait_log("it is truncated")
        self.agent.consul.register("new-1", Name="db")


if __name__ == "__main__":
    unittest.main()
