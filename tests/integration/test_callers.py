"""Processes that call a cluster and end: scripts, guests, and several processes with one certificate."""

import json
import subprocess
import unittest

from support.bad_network import BadNetwork
from support.certificates import Authority
from support.commands import muster
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.receptionists import UNSUSPECTING, Cluster, members_of

LASER = "B/user/laser\tmuster.echo\tup\n"


def as_options(properties):
    return [f"--{name}={value}" for name, value in properties.items()]


def start_unnamed(cluster, seed, certificate, program=MUSTER):
    """Starts a member that derives its name from the certificate."""
    node = cluster.add(f"unnamed-{len(cluster.nodes)}")
    node.program = program
    node.run(["--json", "--listen", node.endpoint, "--seed", seed.endpoint, *as_options(certificate)])
    return node


def script(text, *options):
    return subprocess.run([MUSTER, "receptionist", *options], input=text, capture_output=True, text=True,
                          timeout=WAIT_MAX_S, check=False)


class OnlySeedTest(unittest.TestCase):
    def test_a_restarted_seed_does_not_say_that_a_running_service_has_no_actors(self):
        cluster = self.enterContext(Cluster(properties=UNSUSPECTING))
        seed = cluster.add("A").start(seeds=[])
        cluster.add("B").start(seeds=[seed]).register("printers", "laser")
        wait_until(lambda: seed.listing("printers")["refs"], "the printer is known")
        seed.kill()
        for _ in range(3):
            self.assertIn("B/user/laser", script("find printers\n", "--name=A", "--listen", seed.endpoint).stdout)


class CallersTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(properties=UNSUSPECTING))
        self.nodes = self.a, self.b, self.c = self.cluster.start("A", "B", "C")
        self.b.register("printers", "laser")
        for node in self.nodes:
            wait_until(lambda node=node: node.listing("printers")["refs"], "the printer is known")

    def test_a_scripted_find_does_not_miss_a_running_service(self):
        for number in range(10):
            result = script("find printers\n", f"--name=visitor-{number}", "--seed", self.a.endpoint)
            self.assertEqual((result.returncode, "B/user/laser" in result.stdout), (0, True), result)

    def test_nodes_that_end_at_once_do_not_stay_as_members(self):
        seeds = [f"--seed={node.endpoint}" for node in self.nodes]
        for number in range(12):
            self.assertEqual(script("", f"--name=visitor-{number}", *seeds).returncode, 0)
        for node in self.nodes:
            wait_until(lambda node=node: len(node.ask("members", "members")["members"]) == 3, "the visitors are gone")
            self.assertNotIn("removed", [event["status"] for event in node.events("member")])

    def test_the_verbs_print_a_complete_answer_and_join_nothing(self):
        since = len(self.a.events("member"))
        seeds = ["--seed", self.cluster.add("absent").endpoint, "--seed", self.a.endpoint]
        self.assertEqual(muster("receptionist", "find", "printers", *seeds), LASER)
        self.assertEqual(muster("receptionist", "find", "scanners", *seeds), "")
        self.assertEqual(muster("receptionist", "keys", "print", *seeds), "printers\t1\n")
        members = json.loads(muster("receptionist", "members", "--json", *seeds))["members"]
        self.assertEqual([member["node"] for member in members], ["A", "B", "C"])
        self.assertEqual(self.a.events("member")[since:], [])

    def test_a_caller_without_an_answer_does_not_report_success(self):
        absent = ["--seed", self.cluster.add("absent").endpoint]
        self.assertIn("Connection refused", muster("receptionist", "find", "printers", *absent, status=1))
        self.assertIn("belongs to the cluster 'muster'",
                      muster("receptionist", "keys", "--seed", self.a.endpoint, "--cluster.name=shop", status=1))
        self.assertEqual(script("find printers\n", "--name=visitor", *absent).returncode, 1)

    def test_a_guest_goes_on_at_another_seed(self):
        self.c.quit()
        guest = self.cluster.add("guest").start("--cluster.guest=true", seeds=[self.a, self.c])
        guest.subscribe("printers")
        self.c.start()
        wait_until(lambda: self.c.listing("printers")["refs"], "C knows B too")
        self.a.kill()
        self.b.register("printers", "ink")
        guest.wait_listing("printers", ["B/user/ink", "B/user/laser"])
        self.assertEqual(guest.ask("send printers hello", "echoed")["text"], "hello")


class ForwardedPortTest(unittest.TestCase):
    def test_a_guest_needs_only_one_forwarded_port(self):
        cluster, network = self.enterContext(Cluster(properties=UNSUSPECTING)), self.enterContext(BadNetwork())
        a, b = cluster.start("A", "B")
        guest = cluster.add("guest").start("--cluster.guest=true", seeds=[network.add(a)])
        guest.subscribe("printers")
        b.register("printers", "laser")
        guest.wait_listing("printers", ["B/user/laser"])
        self.assertEqual(guest.ask("send printers hello", "echoed")["ref"]["node"], "B")


class CertificatesTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("ssl", UNSUSPECTING))
        self.authority = Authority(self.cluster.directory, "shop")
        self.server = self.cluster.add("B", **self.authority.issue("B")).start()
        self.server.register("printers", "laser")

    def find(self, certificate, *options, status=0):
        return muster("receptionist", "find", "printers", "--seed", self.server.endpoint, *as_options(certificate),
                      *options, status=status)

    def test_processes_with_one_certificate_do_not_throw_each_other_out(self):
        certificate = self.authority.issue("till")
        first, second = (start_unnamed(self.cluster, self.server, certificate) for _ in range(2))
        for node in (first, second):
            self.assertRegex(node.wait_event("joined")["node"], r"^till\+[0-9a-f]{6}$")
            self.assertEqual(node.ask("send printers hello", "echoed")["text"], "hello")
        self.assertEqual(len(members_of(self.server)), 3)

    def test_a_certificate_for_guests_makes_no_member(self):
        certificate = self.authority.issue("tools", for_guests=True)
        self.assertEqual(self.find(certificate), LASER)
        self.assertIn("does not allow the name 'B'", self.find(certificate, "--cluster.node-name=B", status=1))
        member = start_unnamed(self.cluster, self.server, certificate)
        self.assertEqual(member.wait_end(), 1)
        self.assertIn("only for guests", member.errors())

    def test_a_guest_of_another_authority_gets_no_answer(self):
        certificate = {**Authority(self.cluster.directory, "other").issue("tools"), **self.authority.trust()}
        self.assertIn("no seed admits this guest", self.find(certificate, status=1))


if __name__ == "__main__":
    unittest.main()
