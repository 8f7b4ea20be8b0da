"""A stock Ice client probes the port of a cluster node that does not use Ice itself."""

import tempfile
import unittest

import Ice

from support.certificates import Authority
from support.grid import WAIT_MAX_S
from support.ice_client import communicator
from support.members import PATIENT, Member, once_each
from support.receptionists import Cluster

TYPE_ID = "::Muster::ClusterNode"
NO_PARAMETERS = b""


class ProbeTest(unittest.TestCase):
    protocol = "tcp"

    def properties_of(self, name):
        return {}

    def setUp(self):
        cluster = self.enterContext(Cluster(self.protocol, PATIENT))
        self.members = []
        for name in "AB":
            self.members.append(Member(cluster, name))
            self.members[-1].properties.update(self.properties_of(name))
            self.members[-1].join()
        for member in self.members:
            member.wait_value("reachable", once_each(self.members))
        self.node = self.connect(self.properties_of("probe"))

    def connect(self, properties):
        client = self.enterContext(communicator(Ice__RetryIntervals=-1, **properties))
        return client.stringToProxy(f"node:{self.members[0].endpoint}").ice_invocationTimeout(int(WAIT_MAX_S * 1000))

    def test_ice_ping_and_the_other_operations_of_every_object_are_answered(self):
        for node in (self.node, self.node.ice_encodingVersion(Ice.Encoding_1_0), self.node.ice_compress(True)):
            node.ice_ping()
            node.ice_ping({"who": "probe"})
            self.assertTrue(Ice.ObjectPrx.checkedCast(node))
            self.assertTrue(node.ice_isA(TYPE_ID))
            self.assertFalse(node.ice_isA("::Other::Type"))
            self.assertEqual(node.ice_id(), TYPE_ID)
            self.assertEqual(node.ice_ids(), ["::Ice::Object", TYPE_ID])

    def test_what_is_unknown_raises_its_exception_and_keeps_the_connection(self):
        connection = self.node.ice_getConnection()
        for identity in (Ice.Identity("other"), Ice.Identity("node", "category"), Ice.Identity("x" * 300)):
            with self.assertRaises(Ice.ObjectNotExistException) as raised:
                self.node.ice_identity(identity).ice_ping()
            self.assertEqual((raised.exception.id, raised.exception.operation), (identity, "ice_ping"))
        with self.assertRaises(Ice.FacetNotExistException) as raised:
            self.node.ice_facet("other").ice_ping()
        self.assertEqual(raised.exception.facet, "other")
        with self.assertRaises(Ice.OperationNotExistException):
            self.node.ice_invoke("other", Ice.OperationMode.Normal, NO_PARAMETERS)
        with self.assertRaises(Ice.UnknownLocalException):
            self.node.ice_invoke("ice_isA", Ice.OperationMode.Nonmutating, NO_PARAMETERS)
        self.node.ice_fixed(connection).ice_ping()

    def test_oneway_and_batched_pings_keep_the_connection(self):
        node = self.node.ice_fixed(self.node.ice_getConnection())
        node.ice_oneway().ice_ping()
        node.ice_identity(Ice.Identity("other")).ice_oneway().ice_ping()
        batch = node.ice_batchOneway()
        for _ in range(3):
            batch.ice_ping()
        batch.ice_flushBatchRequests()
        node.ice_ping()

    def test_many_probes_leave_no_trace_in_the_log_or_the_membership(self):
        logs = [member.errors() for member in self.members]
        for call in [self.node.ice_idsAsync() for _ in range(2000)]:
            self.assertEqual(call.result(), ["::Ice::Object", TYPE_ID])
        for ending in (Ice.ConnectionClose.GracefullyWithWait, Ice.ConnectionClose.Forcefully):
            self.node.ice_getConnection().close(ending)
            self.node.ice_ping()
        for member in self.members:
            self.assertEqual(member.do("reachable"), once_each(self.members))
        self.assertEqual([member.errors() for member in self.members], logs)


class TlsProbeTest(ProbeTest):
    protocol = "ssl"

    def setUp(self):
        self.authority = Authority(self.enterContext(tempfile.TemporaryDirectory()), "cluster")
        super().setUp()

    def properties_of(self, name):
        return self.authority.issue(name)

    def test_a_certificate_without_a_name_is_enough_and_is_not_logged(self):
        log = self.members[0].errors()
        certificate, key = self.authority.issue_for_hosts("unnamed", "IP:127.0.0.1")
        self.connect({**self.authority.trust(), "IceSSL.CertFile": certificate, "IceSSL.KeyFile": key}).ice_ping()
        self.assertEqual(self.members[0].errors(), log)

    def test_a_client_without_a_certificate_gets_no_answer(self):
        self.assertRaises((Ice.SocketException, Ice.ProtocolException, Ice.SecurityException),
                          self.connect(self.authority.trust()).ice_ping)


if __name__ == "__main__":
    unittest.main()
