"""A Lease of a real kube-apiserver as arbiter: the port, and a singleton."""

import unittest

from support.arbiter_test import MISSING, PortTests, check_one_leader_of_two_clusters
from support.arbiters import Kubernetes, write_file


class Lease(PortTests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.arbiter = cls.enterClassContext(Kubernetes())

    def test_a_lease_from_a_manifest_keeps_its_labels_and_shows_the_holder(self):
        self.arbiter.call("POST", Kubernetes.LEASES, {"metadata": {"name": self.key, "labels": {"app": "shop"}}})
        port = self.port()
        port.replace(port.read(), "placeholder x\nholder anna 7\n")
        lease = self.arbiter.lease(self.key)
        self.assertEqual((lease["metadata"]["labels"], lease["spec"]["holderIdentity"]), ({"app": "shop"}, "anna"))

    def test_the_environment_names_the_server(self):
        pod = {"KUBERNETES_SERVICE_HOST": "localhost", "KUBERNETES_SERVICE_PORT": str(self.arbiter.server.port)}
        self.assertEqual(self.port(pod, endpoints=[]).read(), MISSING)

    def test_a_rotated_token_is_read_again(self):
        port = self.port()
        old = port.replace(MISSING, "old")
        self.arbiter.rotate_token()
        self.assertEqual(port.replace(old, "new")["value"], "new")

    def test_a_refusal_says_what_is_missing(self):
        wrong = write_file(self.arbiter.path("wrong-token"), "wrong")
        self.assertIn("token or certificate is not accepted", self.port(token_file=wrong).read()["message"])
        self.assertIn("needs get, create and update", self.port(namespace="default").read()["message"])

    def test_two_clusters_have_one_singleton_across_a_rotation_of_the_token(self):
        check_one_leader_of_two_clusters(self, self.arbiter, meanwhile=self.arbiter.rotate_token)
