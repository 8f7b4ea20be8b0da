"""`Muster.Check`: a server that hangs leaves its groups."""

import http.server
import os
import signal
import ssl
import threading
import unittest

from support.certificates import Authority
from support.descriptors import group, member, server
from support.grid import wait_until
from support.ice_client import IceGrid
from support.operator_test import OperatorTest
from support.ports import free_port


def check(target, **more):
    settings = {"Interval": "100ms", "Timeout": "1s", "Failures": "2", **more}
    return {"Muster.Check": target, **{f"Muster.Check.{name}": value for name, value in settings.items()}}


class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        self.send_response(self.server.status)
        self.end_headers()

    def log_message(self, *_):
        pass


class CheckTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.start_grid()

    def hang(self, name):
        self.wait_registered(name)
        pid = self.admin.getServerPid(name)
        os.kill(pid, signal.SIGSTOP)
        return pid

    def endpoints(self, adapter):
        return {str(endpoint) for endpoint in self.locator().findAdapterById(adapter).ice_getEndpoints()}

    def test_a_hung_server_is_left_out_of_its_group_unless_all_members_fail(self):
        self.deploy(member("a", check("ice")), member("b", check("ice")), server("unchecked"), groups=[group()])
        self.hang("unchecked")
        pid = self.hang("a")
        self.assertIn("within 1s", self.wait_problems("server_check_failed a")["server_check_failed a"])
        self.assertEqual(self.endpoints("group"), self.endpoints("b.Hello"))
        self.hang("b")
        self.wait_problems("server_check_failed a", "server_check_failed b", "group_unavailable group")
        self.assertEqual(len(self.endpoints("group")), 2)
        os.kill(pid, signal.SIGCONT)
        self.wait_problems("server_check_failed b")
        self.assertEqual(self.endpoints("group"), self.endpoints("a.Hello"))

    def test_a_hung_server_is_restarted_if_its_descriptor_says_so(self):
        self.deploy(server("a", check("ice", Restart="1", Grace="100ms")))
        self.wait_new_process("a", self.hang("a"))
        self.assertIn("failed its check", self.column("last_failure", "servers", "list")[0]["cause"])
        self.wait_problems()

    def test_a_server_whose_port_has_never_been_open_is_not_restarted_during_its_grace(self):
        self.deploy(server("a", check(f"tcp:{free_port()}", Restart="1", Grace="1h")))
        pids = self.column("pid", "servers", "start", "a")
        self.assertIn("refused", self.wait_problems("server_check_failed a")["server_check_failed a"])
        self.assertEqual(self.column("pid", "servers", "list"), pids)

    def test_http_and_https_checks_judge_the_status_and_a_tcp_check_does_not(self):
        self.deploy()
        for scheme in ("http", "https"):
            web = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Health))
            web.paths, web.status = [], 503
            if scheme == "https":
                files = Authority(self.grid.directory, "authority").issue("web")
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(files["IceSSL.CertFile"], files["IceSSL.KeyFile"])
                web.socket = context.wrap_socket(web.socket, server_side=True)
            threading.Thread(target=web.serve_forever).start()
            self.addCleanup(web.shutdown)
            self.sync(server("a", check(f"{scheme}://localhost:{web.server_port}/up?x=1"), activation="always"),
                      server("b", check(f"tcp:{web.server_port}"), activation="always"))
            wait_until(lambda: "status 503" in self.problems()["server_check_failed a"], "the status is a problem")
            web.status = 204
            self.wait_problems()
            self.assertEqual(set(web.paths), {"/up?x=1"})

    def test_an_invalid_check_is_refused_at_the_deployment(self):
        with self.assertRaisesRegex(IceGrid.DeploymentException, "Muster.Check=yes: expected ice"):
            self.deploy(server("a", {"Muster.Check": "yes"}))


if __name__ == "__main__":
    unittest.main()
