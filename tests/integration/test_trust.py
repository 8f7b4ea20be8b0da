"""Certificates from `muster tls`, the roles in them, and the tokens in the database."""

import hashlib
import json
import shutil
import stat
import tempfile
import unittest
from pathlib import Path

from support.api import Api, events, login
from support.certificates import Authority, machine_properties
from support.commands import muster, run
from support.descriptors import XML
from support.grid import INSTANCE, wait_until
from support.ice_client import IceGrid, admin_session
from support.node_test import NodeTest
from support.objects import wait_active_slaves


def mode_of(file):
    return stat.S_IMODE(file.stat().st_mode)


class CertificateTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.authority, self.machine = self.folder / "ca", self.folder / "a"
        muster("tls", "authority", self.authority, "--days", "10")

    def issue(self, *options, name="a", status=0):
        return muster("tls", "certificate", name, "--ca", self.authority, "--out", self.machine, *options,
                      status=status)

    def show(self, file, *options):
        return run("openssl", "x509", "-in", file, "-noout", *options).stdout

    def test_a_certificate_has_name_role_and_hosts_and_serves_both_ends(self):
        self.issue("--server", "--host", "10.0.0.1,fd00::1", "--host", "a.example.org")
        certificate = self.machine / "cert.pem"
        self.assertIn("CN=a,OU=server", self.show(certificate, "-subject", "-nameopt", "RFC2253"))
        for check in (("-purpose", "sslclient"), ("-purpose", "sslserver"),
                      *(("-verify_ip", address) for address in ("10.0.0.1", "fd00::1", "127.0.0.1")),
                      *(("-verify_hostname", name) for name in ("a", "a.example.org", "localhost"))):
            result = run("openssl", "verify", "-x509_strict", "-CAfile", self.machine / "ca.pem", *check, certificate)
            self.assertEqual(result.returncode, 0, (check, result.stderr))
        self.assertEqual(self.show(certificate, "-enddate"), self.show(self.authority / "ca.pem", "-enddate"))
        self.assertEqual({file.name: mode_of(file) for file in self.machine.iterdir()},
                         {"ca.pem": 0o644, "cert.pem": 0o644, "key.pem": 0o600})
        self.assertEqual(mode_of(self.authority / "ca-key.pem"), 0o600)

    def test_a_ca_can_sign_with_each_kind_of_key(self):
        for kind, signature in (("ed25519", "ED25519"), ("ed448", "ED448"), ("rsa:2048", "sha256WithRSAEncryption"),
                                (None, "ecdsa-with-SHA256")):
            if kind:
                run("openssl", "req", "-x509", "-newkey", kind, "-nodes", "-keyout", self.authority / "ca-key.pem",
                    "-out", self.authority / "ca.pem", "-subj", "/CN=ca")
            else:
                shutil.rmtree(self.authority)
                muster("tls", "authority", self.authority)
            self.issue()
            certificate = self.machine / "cert.pem"
            self.assertIn(f"Signature Algorithm: {signature}", self.show(certificate, "-text"))
            self.assertEqual(run("openssl", "verify", "-CAfile", self.authority / "ca.pem", certificate).returncode, 0)
            shutil.rmtree(self.machine)

    def test_an_error_of_openssl_does_not_lack_its_cause(self):
        run("openssl", "genpkey", "-algorithm", "x25519", "-out", self.authority / "ca-key.pem")
        self.assertIn("(different key types)", self.issue(status=1))
        (self.authority / "ca.pem").write_text("nothing")
        self.assertIn("(no start line)", self.issue(status=1))

    def test_no_key_is_replaced(self):
        self.issue()
        before = {file: file.read_bytes() for file in self.folder.glob("*/*")}
        self.assertIn("never replaced", self.issue("--server", status=1))
        self.assertIn("never replaced", muster("tls", "authority", self.authority, status=1))
        self.assertEqual({file: file.read_bytes() for file in self.folder.glob("*/*")}, before)

    def test_a_folder_may_have_the_certificate_of_the_same_authority_but_not_of_another(self):
        muster("tls", "authority", self.machine)
        before = {file: file.read_bytes() for file in self.machine.iterdir()}
        self.assertIn("belongs to another CA", self.issue(status=1))
        self.assertEqual({file: file.read_bytes() for file in self.machine.iterdir()}, before)
        shutil.copy(self.authority / "ca.pem", self.machine)
        self.issue()
        verified = run("openssl", "verify", "-CAfile", self.machine / "ca.pem", self.machine / "cert.pem")
        self.assertEqual(verified.returncode, 0, verified.stderr)

    def test_an_expired_authority_issues_nothing(self):
        file = self.authority / "ca.pem"
        file.write_text(run("openssl", "x509", "-in", file, "-key", self.authority / "ca-key.pem", "-days", "0").stdout)
        wait_until(lambda: "has expired" in run("openssl", "verify", "-CAfile", file, file).stderr, "it has expired")
        self.assertIn("has expired", self.issue(status=1))
        self.assertFalse(self.machine.exists())

    def test_bad_input_writes_nothing(self):
        for name in ("a,OU=server", "..", "x" * 65):
            self.assertIn("a machine's name", self.issue(name=name, status=1))
        for host in ("10.0.0.256", "a b", "URI:x"):
            self.assertIn("neither an IP address nor a host name", self.issue("--host", host, status=1))
        self.issue("--days", "0", status=2)
        muster("tls", "authority", self.folder / "other")
        shutil.copy(self.folder / "other/ca-key.pem", self.authority)
        self.assertIn("does not match the key ca-key.pem (key values mismatch)", self.issue(status=1))
        shutil.rmtree(self.authority)
        self.assertIn("muster tls authority", self.issue(status=1))
        self.assertFalse(self.machine.exists())


class RoleTest(NodeTest):
    protocol = "ssl"

    def setUp(self):
        super().setUp()
        self.grid.client_properties = {"Ice.Plugin.IceSSL": "IceSSL:createIceSSL",
                                       "IceSSL.CAs": self.identity("client", "agent")["IceSSL.CAs"]}
        self.master = self.grid.add("Master")

    def identity(self, name, role, checks=True):
        return {**machine_properties(self.grid.directory, name, role), "Muster.Tls.RequireRoles": int(checks)}

    def test_servers_replicate_and_command_the_nodes_of_both_roles(self):
        self.master.start(**self.identity("Master", "server"))
        self.grid.add("b").start(**self.identity("b", "server"))
        wait_active_slaves(self.master, 1)
        self.grid.add_node("node1").start(**self.identity("node1", "agent"))
        self.grid.add_node("node2").start(**self.identity("node2", "server"))

    def test_one_certificate_serves_a_node_and_its_collocated_replica(self):
        properties = self.master.configuration(**self.identity("Master", "server"))
        node = self.grid.add_node("Master", **properties, IceGrid__Node__CollocateRegistry=1).start(wait=False)
        node.wait_log("event=session_opened")

    def assert_slave_refused(self, identity, sentence):
        self.master.start(**self.identity("Master", "server"))
        slave = self.grid.add("b").start(wait=False, **identity)
        self.master.wait_log(f"requires a certificate with the role 'server' from replica 'b', but {sentence}")
        slave.wait_log(sentence)
        self.assertFalse(slave.accepts_clients(), "the slave got a copy")

    def test_an_agent_does_not_replicate(self):
        self.assert_slave_refused(self.identity("b", "agent"), "the certificate of 'b' was made for a client agent")

    def test_a_server_replicates_only_under_its_own_name(self):
        self.assert_slave_refused(self.identity("c", "server"), "its certificate was made for 'c'")

    def assert_master_refused(self, identity, sentence, **of_peers):
        self.master.start(**identity)
        slave = self.grid.add("b").start(wait=False, **{**self.identity("b", "server"), **of_peers})
        node = self.grid.add_node("node1").start(wait=False, **{**self.identity("node1", "agent"), **of_peers})
        for peer in (slave, node):
            peer.wait_log(sentence)
        self.assertFalse(slave.accepts_clients(), "the slave got a copy")
        self.assertNotIn("event=session_opened", node.log())

    def test_neither_a_slave_nor_a_node_obeys_an_agent(self):
        self.assert_master_refused(self.identity("Master", "agent", checks=False),
                                   "the certificate of 'Master' was made for a client agent")

    def test_neither_obeys_a_server_under_another_name(self):
        self.assert_master_refused(self.identity("c", "server", checks=False), "its certificate was made for 'c'")

    def test_neither_obeys_a_server_of_another_authority_even_if_ice_would(self):
        foreign = {**machine_properties(self.grid.scratch, "Master", "server"), "IceSSL.VerifyPeer": 0}
        self.assert_master_refused(foreign, "certificate is not verified", **{"IceSSL.VerifyPeer": 0})

    def assert_node_refused(self, identity, sentence):
        self.master.start(**self.identity("Master", "server"))
        node = self.grid.add_node("node1").start(wait=False, **identity)
        for member in (self.master, node):
            member.wait_log(f"'agent' or 'server' from node 'node1', but {sentence}")
        self.assertEqual(self.admin.getAllNodeNames(), [])

    def test_a_node_opens_its_session_only_under_its_own_name(self):
        self.assert_node_refused(self.identity("node2", "agent"), "its certificate was made for 'node2'")

    def test_a_node_needs_a_certificate_although_clients_do_not(self):
        self.assert_node_refused(self.grid.client_properties, "the peer has sent no certificate")

    def test_a_certificate_without_a_role_opens_no_session(self):
        issuer = Authority(self.grid.directory, "by-openssl")
        shutil.copy(Path(self.grid.directory, "ca/ca.pem"), issuer.path("ca.pem"))
        shutil.copy(Path(self.grid.directory, "ca/ca-key.pem"), issuer.path("ca.key"))
        self.assert_node_refused(issuer.issue("node1"), "the certificate of 'node1' has no role")

    def test_a_connection_without_tls_has_no_role(self):
        self.master.start(**self.identity("Master", "server"),
                          **{"IceGrid.Registry.Internal.Endpoints": f"tcp -h 127.0.0.1 -p {self.master.internal_port}"})
        self.grid.add_node("node1").start(wait=False, **self.identity("node1", "agent", checks=False),
                                          IceGrid__Node__Endpoints="tcp -h 127.0.0.1")
        self.master.wait_log("'agent' or 'server' from node 'node1', but the connection does not use TLS")


class TokenTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.file = Path(self.grid.directory, "admin-token")
        self.grid.properties["IceGrid.Registry.AdminPermissionsVerifier"] = None
        self.master = self.grid.add("Master", Muster__Registry__FirstTokenFile=self.file)

    def start_master(self):
        self.master.start().wait_log("first_token_stored")
        self.token = self.file.read_text().strip()
        return self.api(self.token)

    def api(self, token, replica=None):
        return Api(replica or self.master, f"Bearer {token}")

    def test_the_first_token_is_made_once_and_only_its_user_reads_it(self):
        api = self.start_master()
        self.assertEqual(mode_of(self.file), 0o600)
        self.assertEqual(api.get("/tokens"), [{"name": "admin", "right": "admin"}])
        self.master.stop()
        self.file.unlink()
        self.master.start()
        self.assertEqual(api.get("/caller")["right"], "admin")
        self.assertFalse(self.file.exists())
        self.assertNotIn(self.token, self.master.log())
        self.assertNotIn(self.token.encode(), Path(self.master.database, "data.mdb").read_bytes())

    def test_a_file_that_exists_is_used_unless_its_token_is_weak(self):
        self.file.write_text("secret\n")
        self.master.start().wait_log("has no token of at least 32 characters")
        self.api("secret").get("/caller", status=401)
        self.file.write_text("x" * 32 + "\r\n")
        self.master.wait_log("first_token_stored")
        self.api("x" * 32).get("/tokens")

    def test_all_replicas_accept_a_token_until_it_is_removed(self):
        self.start_master()
        own_file = Path(self.grid.directory, "unused")
        slave = self.grid.add("b", Muster__Registry__FirstTokenFile=own_file).start()
        admin = self.api(self.token, slave)
        token = admin.post("/tokens/web?right=register")["token"]
        streams = []
        for replica in (self.master, slave):
            api = self.api(token, replica)
            api.post("/services/web/register?port=80")
            api.get("/tokens", status=403)
            for caller in (api, Api(replica, login("anyone", token))):
                streams.append(events(self.enterContext(caller.open("GET", "/stream"))))
                next(streams[-1])
        self.assertEqual(len(admin.call("DELETE", "/tokens/web")), 1)
        for replica in (self.master, slave):
            self.api(token, replica).get("/status", status=401)
        admin.post("/applications/sync", XML)
        for stream in streams:
            self.assertFalse(any("applications" in data for _, data in stream))
        self.master.kill()
        admin.get("/tokens")
        self.assertFalse(own_file.exists())

    def test_bad_requests_for_tokens_are_refused(self):
        api = self.start_master()
        api.post("/tokens/admin", status=409)
        for target in ("a%20b", "a?right=none", "a?hash=12", "a?hash="):
            api.post(f"/tokens/{target}", status=400)
        api.call("DELETE", "/tokens/a", status=404)
        self.assertIsNone(api.post(f"/tokens/a?hash={hashlib.sha256(b'own').hexdigest()}")["token"])
        self.assertEqual(self.api("own").get("/caller")["right"], "read")

    def test_the_last_administrator_stays_so_that_a_revoked_first_token_does_not_return(self):
        api = self.start_master()
        api.post("/tokens/reader")
        self.assertIn("first create another", api.call("DELETE", "/tokens/admin", status=409))
        successor = self.api(api.post("/tokens/ann?right=admin")["token"])
        api.call("DELETE", "/tokens/admin")
        self.master.stop()
        self.master.start()
        self.assertEqual([token["name"] for token in successor.get("/tokens")], ["ann", "reader"])
        api.get("/status", status=401)

    def test_only_an_administrators_token_is_a_password_and_the_log_names_it(self):
        api = self.start_master()
        client = self.grid.client()
        with admin_session(client, INSTANCE, user="mallory", password=self.token) as admin:
            admin.addApplication(IceGrid.ApplicationDescriptor(name="app"))
            self.assertEqual(admin.getApplicationInfo("app").createUser, "admin")
        for password in ("", "any", api.post("/tokens/web?right=register")["token"]):
            with self.assertRaises(IceGrid.PermissionDeniedException):
                self.enterContext(admin_session(client, INSTANCE, password=password))
        self.assertEqual(Api(self.master, login("mallory", self.token)).get("/caller")["name"], "admin")
        Api(self.master, login("mallory", "any")).get("/caller", status=401)
        wait_until(lambda: "add_token" in str(api.get("/events")), "the event log has the new token")

    def test_a_verifier_alone_decides_about_ice_sessions(self):
        passwords = self.grid.scratch / "passwords"
        passwords.write_text("ann $6$salt$nothing\n")
        self.master.properties["IceGrid.Registry.AdminCryptPasswords"] = passwords
        self.start_master()
        with self.assertRaises(IceGrid.PermissionDeniedException):
            self.enterContext(admin_session(self.grid.client(), INSTANCE, password=self.token))

    def test_only_callers_on_the_machine_learn_the_path(self):
        api = self.start_master()
        for caller in (api, Api(self.master, None)):
            for headers, path in (({}, str(self.file)), ({"X_Forwarded_For": "10.0.0.9"}, None)):
                with caller.open("GET", "/caller", **headers) as response:
                    self.assertEqual(json.load(response).get("token_file"), path)


if __name__ == "__main__":
    unittest.main()
