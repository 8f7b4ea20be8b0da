"""A caller that asks for it finds the instances on its machine first, then those in its zone, and then the rest."""

import unittest

from support.agents import AgentGrid
from support.services import wait_equal

PORTS = {"a": [1], "b": [2, 3], "c": [4]}


class NearestTest(unittest.TestCase):
    def setUp(self):
        grid = self.enterContext(AgentGrid())
        self.server = grid.add_server("a", "--zone", "west").start()
        self.neighbour, self.own = (grid.add_agent(name, "--zone", "east", self.server).start() for name in "bc")
        for machine in (self.server, self.neighbour, self.own):
            for port in PORTS[machine.name]:
                machine.consul.register(f"w{port}", Port=port, Check={"TTL": "1h", "Status": "passing"})
        wait_equal(self.order, (1, 2, 3, 4))

    def order(self, near=""):
        entries = self.own.consul.get(f"health/service/web?passing&near={near}")
        return tuple(entry["Service"]["Port"] for entry in entries)

    def nearest(self):
        return sorted(int(line.split()[2]) for line in self.own.dig("+short", "web.near.consul", "SRV").splitlines())

    def report(self, machine, verb):
        for port in PORTS[machine.name]:
            machine.consul.put(f"check/{verb}/service:w{port}")

    def test_near_sorts_and_the_equally_near_take_turns(self):
        self.assertEqual(self.order("_agent"), (4, 2, 3, 1))
        self.assertEqual({self.order("b") for _ in range(8)}, {(2, 3, 4, 1), (3, 2, 4, 1)})
        self.assertEqual({self.order() for _ in range(4)}, {(1, 2, 3, 4)})
        nodes = self.own.consul.get("catalog/nodes?near=_agent")
        self.assertEqual([node["Node"] for node in nodes], ["c", "b", "a"])

    def test_dns_goes_further_when_the_nearest_fail(self):
        self.assertEqual(self.nearest(), [4])
        for machine, verb, expected in ((self.own, "warn", [2, 3]), (self.neighbour, "fail", [1]),
                                        (self.server, "fail", [4]), (self.own, "fail", [])):
            self.report(machine, verb)
            wait_equal(self.nearest, expected)

    def test_it_works_without_a_replica(self):
        self.server.kill()
        self.assertEqual((self.nearest(), self.order("_agent")[0], self.order("c")[0]), ([4], 4, 4))
        self.report(self.own, "fail")
        wait_equal(self.nearest, [2, 3])


if __name__ == "__main__":
    unittest.main()
