"""How commands find a grid without Ice's configuration. A replica's HTTP port stands in for the agent."""

import http.server
import json
import os
import shutil
import threading
import unittest
from pathlib import Path

from support.certificates import machine_properties
from support.commands import run
from support.descriptors import XML
from support.grid import MUSTER, wait_until
from support.node_test import NodeTest
from support.ports import free_port
from support.privileges import needs_namespaces, needs_users
from support.program import Program

NOBODY = 65534


class LocalAgentTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.file = Path(self.grid.directory, "admin-token")
        self.grid.properties["IceGrid.Registry.AdminPermissionsVerifier"] = None
        self.master = self.grid.add("Master", Muster__Registry__FirstTokenFile=self.file)
        self.address = f"127.0.0.1:{self.master.http_port}"
        self.xml = self.grid.scratch / "app.xml"
        self.xml.write_text(XML)

    def start_master(self, **properties):
        self.master.start(wait=False, **properties).wait_log("first_token_stored")
        self.master.wait_accepting()
        return self.file.read_text().strip()

    def muster(self, *words, status=0, **variables):
        variables = {"MUSTER_ADDR": self.address, **variables}
        result = run("env", *(f"{name}={value}" for name, value in variables.items()), MUSTER, *words)
        self.assertIn(result.returncode, (0, 3) if words[0] == "status" and status == 0 else (status,), result.stderr)
        return result.stdout + result.stderr

    def test_all_commands_work_with_the_first_token(self):
        self.start_master()
        self.assertIn("Master", self.muster("status"))
        self.assertIn("added", self.muster("app", "add", self.xml))
        self.assertIn("by admin", self.muster("app", "list"))
        self.muster("services", "register", "web", "--port", "80")
        self.assertIn("web", self.muster("services", "list", "-q").split())
        self.assertIn(": up, ", self.muster("ping"))
        wait_until(lambda: "add_application" in self.muster("events"), "the event is there")

    def test_tokens_are_created_listed_and_removed(self):
        first = self.start_master()
        token = self.muster("token", "create", "viewer").strip()
        self.assertRegex(self.muster("token", "list"), r"NAME +RIGHT\nadmin +admin\nviewer +read\n")
        self.muster("nodes", "list", MUSTER_TOKEN=token)
        self.assertIn("needs the right 'admin'", self.muster("token", "list", status=1, MUSTER_TOKEN=token))
        self.assertIn("needs an administrator", self.muster("app", "list", status=1, MUSTER_TOKEN=token))
        over_ice = ("--locator", self.grid.locator, "-p", first)
        self.assertEqual(json.loads(self.muster("token", "create", "b", "--json", *over_ice))["right"], "read")
        self.assertEqual(self.muster("token", "remove", "viewer"), "viewer: removed\n")
        self.assertIn("MUSTER_TOKEN", self.muster("nodes", "list", status=1, MUSTER_TOKEN=token))
        tokens = self.grid.scratch / "tokens"
        self.muster("token", "list", "--file", tokens)
        self.assertRegex(tokens.read_text(), "^list read ")

    def test_a_slave_passes_changes_on_and_a_replica_can_be_named(self):
        token = self.start_master()
        slave = self.grid.add("b").start()
        self.assertEqual(json.loads(self.muster("status", "--json", "-r", "b"))["replica"], "b")
        self.address = f"http://localhost:{slave.http_port}/"
        self.assertIn("MUSTER_TOKEN", self.muster("status", status=1))
        self.muster("app", "add", self.xml, MUSTER_TOKEN=token)
        self.muster("token", "create", "x", "-p", token)
        self.muster("replicas", "promote", "b", MUSTER_TOKEN=token)
        self.muster("replicas", "promote", "Master", MUSTER_TOKEN=token)

    def test_a_removed_first_token_leaves_the_rights_of_anonymous_callers(self):
        self.start_master(**{"Muster.Registry.Http.Anonymous": "read"})
        self.muster("token", "create", "ann", "--right", "admin")
        self.muster("token", "remove", "admin")
        self.muster("status")
        self.assertIn("MUSTER_TOKEN", self.muster("token", "list", status=1))

    def test_the_option_wins_over_the_variable_and_ice_over_both(self):
        token = self.start_master()
        closed = f"127.0.0.1:{free_port()}"
        self.muster("status", "--agent", self.address, MUSTER_ADDR=closed)
        self.assertIn("--agent is ignored",
                      self.muster("status", "--agent", closed, "--locator", self.grid.locator, "-p", token))
        configuration = self.grid.scratch / "conf"
        configuration.write_text("Ice.Trace.Retry=0\n")
        self.assertIn("no registry is specified", self.muster("status", status=1, ICE_CONFIG=configuration))
        self.assertIn("no registry is specified", self.muster("status", "--locator", "", status=1))
        self.muster("app", "list", "--agent", self.address, ICE_CONFIG=configuration)

    def test_ice_config_does_not_silently_override_muster_addr(self):
        listing = ("app", "list", "-p", self.start_master())
        file = self.grid.scratch / "conf"
        file.write_text(f"Ice.Default.Locator={self.grid.locator}\n")
        self.assertEqual(self.muster(*listing, ICE_CONFIG=file).count("MUSTER_ADDR is ignored"), 1)
        self.assertNotIn("ignored", self.muster(*listing, ICE_CONFIG=file, MUSTER_ADDR=""))
        self.assertNotIn("ignored", self.muster(*listing, f"--Ice.Config={file}", ICE_CONFIG=file))

    def test_without_an_agent_one_sentence_says_how_to_start_one(self):
        for words in (["status"], ["app", "list"], ["events"], ["ping"], ["token", "list"], ["services", "watch"]):
            self.assertRegex(self.muster(*words, status=1),
                             rf"\Amuster [^\n]*no agent answers at http://{self.address} .*`muster agent --dev`.*\n\Z")
        self.assertIn("take a URL", self.muster("status", status=1, MUSTER_ADDR="ftp://127.0.0.1"))
        self.assertIn("one word", self.muster("status", status=1, MUSTER_TOKEN="a\nb"))

    def test_a_watch_outlasts_a_restart(self):
        self.start_master()
        watch = self.enterContext(Program(MUSTER, "status", "--watch", "--json", "--agent", self.address))
        watch.wait_line("Master")
        self.master.stop()
        self.master.start()
        self.muster("app", "add", self.xml)
        watch.wait_line("node1")

    def test_tls_needs_no_configuration_on_the_replicas_machine(self):
        self.master.protocol = "ssl"
        identity = machine_properties(self.grid.directory, "Master", "server")
        self.start_master(**identity)
        self.muster("app", "add", self.xml)
        self.assertIn("ssl", self.muster("ping"))
        self.master.stop()
        self.master.start(wait=False, **identity, **{"Muster.Registry.Http.Tls": 1}).wait_accepting()
        self.address = f"https://{self.address}"
        wait_until(lambda: self.muster("app", "list", MUSTER_CACERT=identity["IceSSL.CAs"]), "it serves again")
        self.assertIn("MUSTER_CACERT", self.muster("status", status=1))

    @needs_namespaces
    def test_the_default_address_is_port_8500_of_loopback(self):
        self.assertIn("http://127.0.0.1:8500", self.muster("status", status=1, MUSTER_ADDR=""))
        self.master.start(wait=False, **{"Muster.Registry.Http.Endpoint": "127.0.0.1:8500"})
        self.master.wait_log("first_token_stored")
        self.assertIn("admin", self.muster("token", "list", MUSTER_ADDR=""))


class TokenFileTest(NodeTest):
    """A program other than the agent names a file, and records the tokens that it gets."""

    TOKEN = "t" * 40

    def setUp(self):
        super().setUp()
        self.file = self.grid.scratch / "admin-token"
        self.file.write_text(self.TOKEN)

    def is_sent(self, path, listener=None, program=(MUSTER,)):
        received = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                received.append(self.headers["Authorization"])
                self.send_response(401)
                self.end_headers()
                self.wfile.write(json.dumps({"error": "no", "token_file": str(path)}).encode())

            def log_message(self, *_):
                pass
        os.seteuid(listener or os.getuid())
        try:
            server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        finally:
            os.seteuid(os.getuid())
        with server:
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            result = run(*program, "status", "--agent", f"127.0.0.1:{server.server_port}")
            server.shutdown()
        self.assertTrue(received, result.stderr)
        return f"Bearer {self.TOKEN}" in received

    def test_only_a_plain_file_with_that_name_is_read(self):
        self.assertTrue(self.is_sent(self.file))
        other = self.file.rename(self.file.with_name("secret"))
        self.assertFalse(self.is_sent(other))
        self.file.symlink_to(other)
        self.assertFalse(self.is_sent(self.file))
        self.file.unlink()
        os.mkfifo(self.file)
        self.assertFalse(self.is_sent(self.file))

    @needs_users
    def test_the_token_stays_with_its_user(self):
        self.assertFalse(self.is_sent(self.file, listener=NOBODY))
        as_nobody = ("setpriv", f"--reuid={NOBODY}", shutil.copy(MUSTER, self.grid.programs))
        self.assertFalse(self.is_sent(self.file, program=as_nobody))
        os.chown(self.file, NOBODY, -1)
        self.assertTrue(self.is_sent(self.file, program=as_nobody))
        self.assertTrue(self.is_sent(self.file, listener=NOBODY))


class UnexpectedAnswerTest(unittest.TestCase):
    def run_against(self, body, *words, **versions):
        self.requests = requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                greeting = {"replica": "Master", "version": "99.0.0", "right": "admin", **versions}
                requests.append(self.path)
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps(greeting if self.path == "/api/v1/caller" else body).encode())

            def log_message(self, *_):
                pass
        with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            result = run(MUSTER, *words, "--agent", f"127.0.0.1:{server.server_port}")
            server.shutdown()
        return result

    def test_a_command_does_not_abort_if_an_answer_lacks_a_member(self):
        for words in (["status"], ["status", "--json"], ["services", "list"], ["nodes", "list"], ["app", "list"]):
            for body in ({}, 7):
                with self.subTest(words=words, body=body):
                    result = self.run_against(body, *words)
                    self.assertEqual(result.returncode, 1, result.stderr)
                    self.assertIn("does not have the form that this command expects", result.stderr)

    def test_a_grid_before_0_9_0_is_refused_before_the_first_request(self):
        for versions, refused in (({"version": "0.8.0"}, "'Master' runs Muster 0.8.0"),
                                  ({"version": None}, "'Master' runs Muster 0.3.0 or earlier"),
                                  ({"master": "m", "master_version": "0.7.1"}, "'m' runs Muster 0.7.1")):
            with self.subTest(refused):
                result = self.run_against([], "nodes", "list", **versions)
                self.assertEqual((result.returncode, self.requests), (1, ["/api/v1/caller"]))
                self.assertIn(f"{refused}; this release needs 0.9.0 or later. Upgrade it to 0.9.0", result.stderr)

    def test_a_master_that_has_not_announced_its_version_yet_is_not_refused(self):
        result = self.run_against([], "nodes", "list", version="0.9.0", master="m", master_version=None)
        self.assertEqual(result.returncode, 0, result.stderr)


if __name__ == "__main__":
    unittest.main()
