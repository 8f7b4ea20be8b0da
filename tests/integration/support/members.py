"""Clusters of programs that use the actor library: processes of bin/test_member, whose source is in member/."""

import os
import unittest
from collections import Counter
from typing import Any

from support.bad_network import BadNetwork
from support.grid import wait_until
from support.receptionists import Cluster, Node

MEMBER = os.path.join(os.environ["MUSTER_CLIENTS"], "test_member")
# Long timeouts, for tests that must not lose a message. A busy machine must not make a member seem unreachable.
PATIENT = {"cluster.probe-timeout": "5s", "cluster.suspicion-time": "10s", "cluster.drain-timeout": "8s"}


class Member(Node):
    """One process of the cluster. After the command `load`, the process keeps sending requests to actors.

    The method `tally` fetches the results of these requests and adds them to `outcomes`. An answered request counts
    under the name of the responder, and a failed one under "failed: REASON".
    """

    def __init__(self, cluster: Cluster, name: str) -> None:
        super().__init__(cluster, name)
        self.program = MEMBER
        self.subcommand = []
        self.outcomes: Counter[str] = Counter()
        cluster.nodes.append(self)

    def join(self) -> None:
        """Starts the process, with all nodes of the cluster as seeds."""
        seeds = ",".join(node.properties.get("cluster.published", node.endpoint) for node in self.cluster.nodes)
        settings = {"cluster.node-name": self.name, "cluster.listen": self.endpoint, "cluster.seeds": seeds,
                    **self.cluster.properties, **self.properties}
        self.run([f"{name}={value}" for name, value in settings.items()])
        self.wait_event("listening")

    def do(self, command: str) -> Any:
        """Runs a command and returns its value."""
        return self.ask(command, command.split()[0])["value"]

    def wait_value(self, command: str, expected: Any) -> None:
        wait_until(lambda: self.do(command) == expected, f"{self.name} answers '{command}' with {expected}")

    def tally(self) -> Counter[str]:
        self.outcomes.update(self.do("tally"))
        return self.outcomes

    def wait_answers(self, name: str, count: int = 10) -> None:
        """Waits until the responder `name` has answered `count` more requests of the `load` command."""
        target_count = self.tally()[name] + count
        wait_until(lambda: self.tally()[name] >= target_count, f"{name} answers the requests of {self.name}")

    def failures(self) -> list[str]:
        return [outcome for outcome in self.tally() if outcome.startswith("failed")]


def once_each(nodes: list[Node]) -> dict[str, int]:
    """Maps the name of each node to 1. This is the expected answer of a command that counts these nodes by name."""
    return {node.name: 1 for node in nodes}


class MemberTest(unittest.TestCase):
    def start_members(self, names: str = "ABCDE", properties: dict[str, str] | None = None,
                      network: BadNetwork | None = None) -> list[Member]:
        """Starts a member for each letter, in this order, and waits until each member reaches all others."""
        self.cluster = self.enterContext(Cluster(properties=properties))
        members = []
        for name in names:
            members.append(Member(self.cluster, name))
            if network:
                network.add(members[-1])
            members[-1].join()
        for member in members:
            member.wait_value("reachable", once_each(members))
        return members
