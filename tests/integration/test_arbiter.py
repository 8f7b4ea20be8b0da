"""The port to etcd, and its HTTP client."""

import json
import socket
import threading
import unittest

from support.arbiter_test import MISSING, PortTests
from support.arbiters import Etcd, write_file
from support.certificates import Authority
from support.grid import WAIT_MAX_S, wait_until
from support.ports import free_port


class ThreeMembers(PortTests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.arbiter = cls.enterClassContext(Etcd(members=3))

    def listen(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(WAIT_MAX_S)
        return listener, f"http://127.0.0.1:{listener.getsockname()[1]}"

    def serve_once(self, respond):
        """Returns the URL of a server that answers one request with `respond(request)`, and closes."""
        listener, url = self.listen()

        def serve():
            with listener.accept()[0] as connection:
                connection.sendall(respond(connection.recv(65536)))

        server = threading.Thread(target=serve)
        server.start()
        self.addCleanup(server.join)
        return url

    def test_the_port_outlives_a_paused_member(self):
        port = self.port(timeout="500ms")
        self.arbiter.put(self.key, "kept")
        self.addCleanup(self.arbiter.restart)
        self.arbiter.members[0].pause()
        wait_until(lambda: port.read()["value"] == "kept", "another member answers")

    def test_the_port_stays_with_the_endpoint_that_answered(self):
        port = self.port(endpoints=[self.serve_once(lambda _: b""), *self.arbiter.endpoints], timeout="1h")
        self.assertEqual([port.read(), port.read()], [MISSING, MISSING])

    def test_a_write_whose_answer_is_lost_does_not_conflict_with_itself(self):
        def forward_and_lose_answer(request):
            with socket.create_connection(("127.0.0.1", self.arbiter.members[0].port)) as upstream:
                upstream.sendall(request)
                upstream.recv(1)
            return b""

        port = self.port(endpoints=[self.serve_once(forward_and_lose_answer), *self.arbiter.endpoints])
        self.assertEqual(port.replace(MISSING, "written")["error"], "outcome_unknown")
        self.assertEqual(port.read()["value"], "written")

    def test_a_request_is_not_repeated_when_its_reused_connection_closes(self):
        listener, url = self.listen()
        port = self.port(endpoints=[url], timeout="1h")
        port.write_line("{}")
        with listener.accept()[0] as connection:
            connection.recv(65536)
            connection.sendall(b"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n")
            port.wait_line("status 500")
            port.write_line("{}")
            connection.recv(65536)
        port.wait_line("the server has closed the connection")
        listener.setblocking(False)
        self.assertRaises(BlockingIOError, listener.accept)

    def test_another_kind_of_server_is_not_taken_for_an_empty_arbiter(self):
        for response, reason in ((b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}", "no valid answer from etcd"),
                                 (b"HTTP/1.1 200 OK\r\nContent-Length: 2000000\r\n\r\n{}", "the answer is too large"),
                                 (b"SSH-2.0-server\r\n\r\n", "not HTTP; Muster needs etcd's JSON gateway")):
            self.assertIn(reason, self.port(endpoints=[self.serve_once(lambda _: response)]).read()["message"])

    def test_an_error_of_kubernetes_does_not_lack_its_message(self):
        message = "unable to create new content in namespace shop because it is being terminated"
        body = json.dumps({"kind": "Status", "reason": "Any", "message": message})
        for status in (401, 403, 404, 409, 422, 500):
            response = f"HTTP/1.1 {status} No\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
            port = self.port(kind="kubernetes", namespace="shop", endpoints=[self.serve_once(lambda _, r=response: r)])
            self.assertIn(message, port.replace(MISSING, "x")["message"])

    def test_a_failed_handshake_does_not_lack_the_reason_of_openssl(self):
        url = self.serve_once(lambda _: b"HTTP/1.1 400 No\r\n\r\n").replace("http", "https")
        self.assertRegex(self.port(endpoints=[url]).read()["message"], r"TLS has failed: wrong version number$")

    def test_the_same_fault_gives_the_same_message(self):
        closed, silent = f"http://127.0.0.1:{free_port()}", self.listen()[1]
        port = self.port(endpoints=[closed, silent], timeout="300ms")
        message = f"the request to etcd failed at {closed}: Connection refused; at {silent}: Connection timed out"
        self.assertEqual(port.read(), {"error": "unavailable", "message": message})
        self.assertEqual(port.replace(MISSING, "x"), {"error": "outcome_unknown", "message": message})

    def test_the_destructor_ends_a_waiting_call_without_its_callback(self):
        listener, url = self.listen()
        port = self.port(endpoints=[url, url], timeout="1h")
        port.write_line("{}")
        self.enterContext(listener.accept()[0])
        port.end_input()
        self.assertEqual((port.wait_end(), port.lines), (0, []))

    def test_an_endpoint_may_have_a_host_name(self):
        self.assertEqual(self.port(endpoints=[f"http://localhost:{self.arbiter.members[0].port}"]).read(), MISSING)


class TlsAndPassword(PortTests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.arbiter = cls.enterClassContext(Etcd(tls=True, auth=True))

    def test_a_new_etcd_at_the_same_revision_is_a_conflict(self):
        self.arbiter.wipe()
        port = self.port()
        old = port.replace(MISSING, "old")
        self.arbiter.wipe()
        new = self.port().replace(MISSING, "new")
        self.assertEqual(old["version"].split("-")[0], new["version"].split("-")[0])
        self.assertEqual(port.replace(old, "late")["error"], "conflict")
        self.assertNotEqual(port.read()["version"], old["version"])

    def test_a_token_that_is_no_longer_valid_is_replaced_within_the_call(self):
        port = self.port()
        old = port.replace(MISSING, "old")
        self.arbiter.call("auth/user/changepw", name=Etcd.USER, password=Etcd.PASSWORD)
        self.assertEqual(port.replace(old, "new")["value"], "new")

    def test_a_wrong_password_is_not_shown_and_can_be_corrected(self):
        file = write_file(self.arbiter.path("other-password"), "swordfish")
        port = self.port(password_file=file)
        message = port.read()["message"]
        self.assertIn("authentication failed", message)
        self.assertNotIn("swordfish", message)
        write_file(file, Etcd.PASSWORD)
        self.assertEqual(port.read(), MISSING)

    def test_a_certificate_of_another_authority_or_host_is_refused(self):
        stranger = Authority(self.arbiter.directory, "stranger").path("ca.pem")
        for ca_file in (stranger, ""):
            self.assertIn("its certificate is refused", self.port(ca_file=ca_file).read()["message"])
        port = self.port(endpoints=[f"https://localhost:{self.arbiter.members[0].port}"])
        self.assertIn("hostname mismatch", port.read()["message"])

    def test_an_unusable_tls_file_is_refused_at_once(self):
        encrypted = Authority.encrypt(self.arbiter.settings["key-file"], "secret")
        for option in ("ca_file", "cert_file", "key_file"):
            self.port(**{option: encrypted}).wait_line("invalid_argument.*encrypted' must be readable and contain")
