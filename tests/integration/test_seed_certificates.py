"""A starting node does not take a seed with a rejected certificate for an absent one."""

import unittest
import urllib.error
from pathlib import Path

from support.certificates import CompanyCA, properties_for
from support.grid import wait_until
from support.ports import free_port
from support.proxies import fetch
from support.receptionists import Cluster, wait_all_reachable

# With Ice's transport, a handshake that outlasts the first round counts as a timeout. Long rounds allow for a busy CPU.
ICE_TRANSPORT = {"IceSSL.VerifyDepthMax": 10, "cluster.join-retry-min": "4s", "cluster.join-retry-max": "4s"}
SECOND = 1 / 86400


class Seeds(unittest.TestCase):
    settings = {}

    def setUp(self):
        self.cluster = self.enterContext(Cluster("ssl", self.settings))
        self.ca = CompanyCA(Path(self.cluster.directory, "company"))
        self.a, self.b, self.c = self.seeds = [
            self.cluster.add(name, cluster__http=f"127.0.0.1:{free_port()}") for name in "abc"]

    def start(self, node, wait=False, **certificate):
        return node.start(seeds=self.seeds, wait=wait, **properties_for(self.ca.issue(node.name, **certificate)))

    def page(self, node, path):
        try:
            return fetch(f"http://{node.properties['cluster.http']}{path}")
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.read().decode()

    def assert_blocked(self, nodes, reason):
        """A seed of another cluster that starts later shows that the nodes have had the time to form one."""
        for node in nodes:
            wait_until(lambda: "join_blocked" in node.errors(), "the node has logged why it waits")
        control = self.cluster.add("control", cluster__http=f"127.0.0.1:{free_port()}")
        control.start(seeds=[control, f"127.0.0.1:{free_port()}"], **properties_for(self.ca.issue("control")))
        wait_until(lambda: self.page(control, "/ready") == "ready\n", "the other seed is ready")
        for node in nodes:
            self.assertEqual(node.events("joined"), [])
            self.assertIn(reason, self.page(node, "/ready"))


class OwnTransportTest(Seeds):
    def test_a_seed_that_restarts_with_an_expired_certificate_forms_no_second_cluster(self):
        self.start(self.a, wait=True)
        self.assert_blocked([self.start(self.b, ends=-1)], "the certificate has expired")
        self.assertIn('certificate_problem{kind="unusable"} 1', self.page(self.b, "/metrics"))

    def test_renewed_seeds_form_no_cluster_beside_an_expired_one_until_it_stops(self):
        self.a.start(seeds=[], **properties_for(self.ca.issue("a", ends=10 * SECOND)))
        wait_until(lambda: "certificate_lapsed" in self.a.errors(), "the running node notices the expiry")
        self.assert_blocked([self.start(self.b)], self.a.endpoint)
        self.assert_blocked([self.b, self.start(self.c)], self.a.endpoint)
        self.a.kill()
        wait_all_reachable(self.b, self.c)

    def test_a_seed_whose_new_ca_the_others_do_not_trust_yet_forms_no_second_cluster(self):
        self.ca.add("next", "next")
        for seed_settings in ({}, {"IceSSL.VerifyDepthMax": None if self.settings else 10}):
            self.a.properties |= seed_settings  # the second time, the two nodes have different transports
            self.start(self.a, wait=True)
            self.start(self.b, issuer="next", trusted=["root", "next"])
            self.assert_blocked([self.b], "rejects this node's certificate")
            self.b.kill()
            self.a.kill()

    def test_a_starting_seed_with_an_unusable_certificate_does_not_block_a_healthy_one(self):
        self.ca.add("upper", "root")
        self.assert_blocked([self.start(self.b, ends=-1), self.start(self.c, issuer="upper")], "is unusable")
        self.start(self.a, wait=True)
        self.assertEqual(self.b.events("joined") + self.c.events("joined"), [])

    def test_a_long_chain_works_and_its_expiring_ca_is_reported(self):
        self.ca.add("upper", "root", ends=1)
        self.ca.add("lower", "upper")
        wait_all_reachable(self.start(self.a, issuer="lower", chain=["lower", "upper"]), self.start(self.b))
        self.assertRegex(self.a.errors(), "certificate_expiring.*CN=upper")
        self.assertIn('certificate_problem{kind="expiring"} 1', self.page(self.a, "/metrics"))
        self.assertIn('certificate_problem{kind="expiring"} 0', self.page(self.b, "/metrics"))


class IceTransportTest(OwnTransportTest):
    settings = ICE_TRANSPORT


class JoiningTest(Seeds):
    def test_a_blocked_seed_joins_with_renewed_files(self):
        self.start(self.a, wait=True)
        self.assert_blocked([self.start(self.b, ends=-1)], "has expired")
        self.ca.issue("b")
        wait_all_reachable(self.a, self.b)

    def test_the_only_seed_forms_no_cluster_until_its_expired_certificate_is_renewed(self):
        self.seeds = []
        self.assert_blocked([self.start(self.a, ends=-1)], "has expired")
        self.ca.issue("a")
        wait_until(lambda: self.page(self.a, "/ready") == "ready\n", "the seed is ready")

    def test_two_seeds_that_each_trust_only_the_others_ca_still_form_a_cluster(self):
        self.ca.add("other", "other")
        wait_all_reachable(self.start(self.a, trusted=["other"]), self.start(self.b, issuer="other"))

    def test_a_seed_without_tls_counts_as_absent(self):
        self.enterContext(Cluster()).add("plain", port=self.a.port).start()
        self.assertNotIn("join_blocked", self.start(self.b, wait=True).errors())

    def test_a_node_with_tls_settings_and_no_address_is_not_told_to_use_tcp(self):
        self.start(self.a, wait=True)
        settings = [f"--{name}={value}" for name, value in properties_for(self.ca.issue("b")).items()]
        self.b.run(["--json", "--name", "b", "--seed", f"127.0.0.1:{self.a.port}", *settings])
        wait_all_reachable(self.a, self.b)
