"""A slave and a node of the released version, beside replicas that have an arbiter."""

import unittest

from support import objects
from support.descriptors import application, server
from support.grid import wait_until
from support.takeover import PATIENT, TakeoverTest
from test_upgrade import RELEASED


class ReleasedMembersTest(TakeoverTest):
    def wait_master(self, *replicas):
        wait_until(lambda: set(self.listed()) == {replica.name for replica in replicas}, "just these are in sync")
        master = next(replica for replica in replicas if replica.name == self.listed()[0]).wait_phase("serving")
        objects.wait_active_slaves(master, len(replicas))
        return master

    def test_a_released_slave_and_node_follow_each_new_master_and_the_slave_is_never_listed(self):
        *current, old = self.add_replicas(PATIENT, ("a", "b", "c", "old"))
        for replica in current:
            replica.start(wait=False)
        old.program = RELEASED
        old.start(**{name: None for name in self.grid.properties if name.startswith("Muster.")})
        node = self.grid.add_node("node1")
        node.command = [RELEASED, "node"]
        node.start()
        master = self.wait_master(*current)
        for end in ("kill", "stop"):
            getattr(master, end)()
            current.remove(master)
            master = self.wait_master(*current)
            self.grid.admin(master).addApplication(application(end, node1=[server(end)]))
            self.assertEqual(self.ask(f"{end}.Hello", master), end)
            self.assertIn(end, self.grid.admin(old).getAllApplicationNames())
            self.assertEqual(self.takeover_column(master)["old"], "not_in_sync")


if __name__ == "__main__":
    unittest.main()
