"""Clusters whose only seed is `service:NAME`. The program is examples/shop.cpp."""

import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path
from unittest import mock

from support.agents import AgentGrid
from support.arbiters import Etcd, cluster_properties
from support.commands import run
from support.grid import wait_until
from support.machines import Machine
from support.members import Member, once_each
from support.namespaces import Namespaces
from support.placement_test import PlacementTest, start_serving, wait_served
from support.privileges import needs_namespaces
from support.program import Program
from support.receptionists import Cluster
from support.run_test import RunTest

PROGRAMS = Path(os.environ["MUSTER_CLIENTS"])
SEED = ("--seed", "service:shop", "--cluster.heal-interval=1s")


def last_tills(text):
    return set(([""] + re.findall(r"^\d+ tills: (.*)", text, re.MULTILINE))[-1].split())


def wait_one_cluster(read_outputs, count):
    """Waits until so many programs all know the same tills, one for each. Returns the names of the nodes."""
    def agreed():
        views = [last_tills(text) for text in read_outputs()]
        assert len(views) == count and all(view == views[0] and len(view) == count for view in views), views
        return views[0]
    return wait_until(agreed, f"{count} nodes are one cluster")


class ShopTest(RunTest):
    def setUp(self):
        super().setUp()
        # An agent would pass this variable on to its programs.
        self.enterContext(mock.patch.dict(os.environ)).pop("MUSTER_ADDR", None)
        shutil.copy(PROGRAMS / "example-shop", self.folder / "shop")

    def run_shop(self, copies, *words, host="127.0.0.1"):
        self.muster("run", "shop", "--copies", copies, *words, "--", "./shop", "--listen", f"{host}:{{port}}", *SEED)

    def wait_copies(self, count):
        return wait_one_cluster(lambda: [self.muster("logs", f"shop-{n + 1}") for n in range(count)], count)


class OneMachineTest(ShopTest):
    def test_five_copies_stay_one_cluster_in_an_update_and_after_a_power_cut(self):
        self.start_server()
        self.run_shop(5)
        first = self.wait_copies(5)
        self.run_shop(5, "--env", "VERSION=2", "--delay", "100ms")
        second = self.wait_copies(5)
        self.assertFalse(first & second)

        pids = self.servers("pid").values()
        self.agent.kill()
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        self.agent.start()
        wait_until(lambda: not self.wait_copies(5) & second, "five new nodes are one cluster")

    def test_without_the_agent_a_cluster_goes_on_and_a_new_node_waits(self):
        self.start_server()

        def start():
            return self.enterContext(Program(str(self.folder / "shop"), "shop", *SEED,
                                             env={**os.environ, "MUSTER_ADDR": self.agent.address}))

        def wait_all():
            wait_one_cluster(lambda: ["\n".join(node.lines) for node in nodes], len(nodes))
        nodes = [start() for _ in range(3)]
        wait_all()
        self.agent.kill()
        for node in nodes:
            node.wait_line("service_list_stale", in_errors=True)
        nodes.pop().process.terminate()
        wait_all()
        nodes.append(start())
        nodes[-1].wait_line("service_list_stale", in_errors=True)
        self.agent.start()
        wait_all()

    def test_copies_whose_token_the_agent_refuses_do_not_pass(self):
        self.start_server()
        os.environ["MUSTER_TOKEN"] = self.agent.token
        self.agent.stop()
        self.agent.start("--require-token", wait=False)
        wait_until(lambda: self.muster("nodes", "list").split().count("up"), "the agent serves")
        said = self.muster("run", "shop", "--", "./shop", "--listen", "127.0.0.1:{port}", *SEED, status=1)
        self.assertIn("set MUSTER_TOKEN to an authorized token", said)

    def test_what_cannot_work_is_refused_with_the_reason(self):
        for program, words, reason in (("example-shop", ["--cluster.keep-majority=true"], "a known number of nodes"),
                                       ("example-hello", [], "does not link muster::client")):
            result = run(str(PROGRAMS / program), *SEED, *words)
            self.assertEqual((result.returncode, len(result.stderr.splitlines())), (1, 1), result.stderr)
            self.assertIn(reason, result.stderr)


@needs_namespaces
class MachinesTest(ShopTest):
    def setUp(self):
        self.network = self.enterContext(Namespaces())
        super().setUp()
        self.machines = [Machine(name) for name in "abc"]
        for machine in self.machines:
            self.network.add(machine)
        self.agents = [self.start_agent(machine) for machine in self.machines]
        self.agent = self.agents[0]

    def start_agent(self, machine):
        first = self.machines[0]
        tls = self.grid.certificate(machine.name, *(["--server", "--host", machine.host] if machine is first else []))
        role = ["--server", "--bind", first.host] if machine is first else ["--join", first.host]
        agent = self.grid.add_agent(machine.name, "--tls", tls, "--run-programs", *role)
        agent.configuration = lambda: {"IceGrid.Node.AllowRunningServersAsRoot": 1}
        agent.http_port, agent.address = 8500, "127.0.0.1:8500"
        with machine.inside():
            return agent.start(wait=False).wait_joined()

    def start_shop(self, machine):
        return self.enterContext(Program(*machine.prefix, str(self.folder / "shop"), "shop",
                                         "--listen", "*:4070", *SEED))

    def test_five_copies_on_three_machines_are_one_cluster(self):
        self.enterContext(self.machines[0].inside())
        self.run_shop(5, "--as", "root", host="*")  # a user namespace may have no other user
        self.assertEqual(set(self.servers("node").values()), set("abc"))
        self.wait_copies(5)

    def test_clusters_that_have_formed_apart_become_one(self):
        self.network.cut("c")
        nodes = [self.start_shop(machine) for machine in self.machines]
        wait_one_cluster(lambda: ["\n".join(node.lines) for node in nodes[:2]], 2)
        nodes[2].wait_line("1 tills")
        self.network.heal()
        wait_one_cluster(lambda: ["\n".join(node.lines) for node in nodes], 3)

    def test_running_nodes_meet_again_when_all_their_addresses_change(self):
        nodes = [self.start_shop(machine) for machine in self.machines[1:]]
        wait_one_cluster(lambda: ["\n".join(node.lines) for node in nodes], 2)
        for machine, agent in zip(self.machines[1:], self.agents[1:]):
            agent.kill()
            for verb, host in (("delete", machine.host), ("add", machine.host + "0")):
                subprocess.run([*machine.prefix, "ip", "address", verb, f"{host}/24", "dev", "eth0"], check=True)
        wait_one_cluster(lambda: ["\n".join(nodes[0].lines)], 1)
        for machine, agent in zip(self.machines[1:], self.agents[1:]):
            with machine.inside():
                agent.start(wait=False).wait_joined()
        for node in nodes:
            node.wait_line("address_changed", in_errors=True)
        wait_one_cluster(lambda: ["\n".join(node.lines) for node in nodes], 2)


class ArbiterTest(PlacementTest):
    def test_a_singleton_runs_once_although_two_agents_list_different_nodes(self):
        grid, etcd = self.enterContext(AgentGrid()), self.enterContext(Etcd())
        self.cluster = self.enterContext(Cluster(properties={
            **cluster_properties(etcd), "cluster.seeds": "service:shop", "cluster.heal-interval": "500ms"}))
        sides = [[Member(self.cluster, name) for name in names] for names in ("ABC", "DEF")]
        for side in sides:
            agent = grid.add_server(side[0].name).start()
            for member in side:
                agent.consul.register(member.name, Name="shop", Port=member.port)
                member.prefix = ["env", f"MUSTER_ADDR={agent.address}"]
                member.join()
        members = sides[0] + sides[1]
        start_serving(members, timeout_ms=200)
        wait_until(lambda: any(outcome.startswith("singleton") for member in members for outcome in member.tally()),
                   "one side serves")
        for side in sides:
            side[0].wait_value("reachable", once_each(side))
        agent.consul.register("A", Name="shop", Port=members[0].port)
        wait_served(members)
        self.assert_exclusive()


if __name__ == "__main__":
    unittest.main()
