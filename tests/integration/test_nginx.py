"""The example configuration of nginx, in a real nginx in front of an agent."""

import contextlib
import http.client
import json
import os
import pwd
import re
import shutil
import socket
import ssl
import tempfile
import time
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.api import events
from support.browser import Browser
from support.certificates import Authority
from support.grid import WAIT_MAX_S, wait_until
from support.ports import free_port
from support.program import Program

BLOCK = (Path(__file__).parents[2] / "examples/proxies/nginx.conf").read_text("utf-8")
NAME = "grid.example.com"  # It appears only in headers.
BLOCKING_QUERY_MINUTES_MAX = 10

# This stands in for Debian's nginx.conf. It runs one process, which writes only to its own folder.
CONFIGURATION = """
daemon off;
master_process off;
pid pid;
error_log stderr;
events {}
http {
    access_log off;
    client_body_temp_path body;
    proxy_temp_path proxy;
    fastcgi_temp_path fastcgi;
    scgi_temp_path scgi;
    uwsgi_temp_path uwsgi;
    include block.conf;
}
"""


class NginxTest(unittest.TestCase):
    def setUp(self):
        grid = self.enterContext(AgentGrid())
        self.server = grid.add_server("a").start()
        self.agent = grid.add_agent("n", self.server).start()
        self.port = free_port()
        self.origin = f"https://{NAME}:{self.port}"
        self.token = {"Authorization": f"Bearer {self.server.token}"}
        authority = Authority(grid.directory, "proxy")
        self.tls = ssl.create_default_context(cafile=authority.path("ca.pem"))
        self.start_nginx(*authority.issue_for_hosts("nginx", "IP:127.0.0.1"))
        wait_until(lambda: self.agent.api(self.server.token).get("/tokens"), "the agent knows the token")

    def start_nginx(self, certificate, key):
        program = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")
        self.assertTrue(program, "nginx is not on the PATH; ./dev test unpacks it")
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-nginx-")))
        block = BLOCK
        for old, new in (("listen 8443", f"listen 127.0.0.1:{self.port}"), ("127.0.0.1:8500", self.agent.address),
                         ("/etc/nginx/", f"{folder}/")):
            self.assertIn(old, block)
            block = block.replace(old, new)
        (folder / "block.conf").write_text(block)
        (folder / "nginx.conf").write_text(CONFIGURATION)
        # The program is copied too, because another user may be unable to enter the checkout.
        for source, name in ((certificate, "muster.pem"), (key, "muster.key"), (program, "nginx")):
            shutil.copy(source, folder / name)
        user = {}
        if os.geteuid() == 0:
            account = pwd.getpwnam("nobody")
            user = {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}
            for path in (folder, *folder.iterdir()):
                os.chown(path, account.pw_uid, account.pw_gid)
        nginx = self.enterContext(Program(f"{folder}/nginx", "-p", f"{folder}/", "-c", "nginx.conf", **user))

        def has_ended_or_listens():
            if nginx.process.poll() is None:
                socket.create_connection(("127.0.0.1", self.port), WAIT_MAX_S).close()
            return True
        wait_until(has_ended_or_listens, "nginx listens")
        if nginx.process.poll() is not None:
            self.fail(f"nginx has ended with {nginx.wait_end()}: {nginx.errors}")

    def request(self, method, target, body=None, **headers):
        """Returns the response. In the names of headers, `_` stands for a hyphen."""
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=WAIT_MAX_S, context=self.tls)
        self.enterContext(contextlib.closing(connection))
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request(method, target, body, {"Host": f"{NAME}:{self.port}", **headers})
        return self.enterContext(connection.getresponse())

    def test_the_console_loads(self):
        self.assertEqual(self.request("GET", "/").headers["Location"], "ui/")
        page = self.request("GET", "/ui/")
        self.assertEqual(page.status, 200)
        self.assertIn(b"<html", page.read())
        self.assertEqual(self.request("GET", "/ui/main.js").read().decode(),
                         self.agent.request("GET", "/ui/main.js")[2])

    def test_a_browser_logs_in_over_tls_sees_a_change_and_makes_one(self):
        page = self.enterContext(Browser())
        page.execute_cdp_cmd("Security.setIgnoreCertificateErrors", {"ignore": True})  # it lacks the test's CA
        page.get(f"https://127.0.0.1:{self.port}/#/nodes")
        page.log_in("", self.server.token)
        page.click("n", "table")
        self.agent.consul.register("web-1", Port=8123)
        page.wait_text("8123", "[aria-label='Registered services']")
        page.confirm("Drain")
        page.wait_text("drained", ".page-head .state")
        self.assertEqual([entry for entry in page.get_log("browser") if entry["source"] != "network"], [])

    def test_a_caller_without_a_token_is_refused_even_if_its_host_looks_local(self):
        for target, status in (("/api/v1/nodes", 401), ("/v1/agent/services", 403)):
            self.assertEqual(self.agent.request("GET", target)[0], 200)
            self.assertEqual(self.request("GET", target).status, 403)
            self.assertEqual(self.request("GET", target, Host=self.agent.address).status, status)

    def test_the_console_may_post_with_a_token(self):
        for headers in ({"Sec_Fetch_Site": "same-origin"}, {}):
            answer = self.request("POST", "/api/v1/nodes/n/resume", Origin=self.origin, **headers, **self.token)
            self.assertEqual(answer.status, 200, answer.read())

    def test_a_page_from_another_origin_may_not_post(self):
        for origin, site in (("https://example.org", "cross-site"), (f"https://{NAME}:1", "same-site")):
            answer = self.request("POST", "/api/v1/nodes/n/resume", Origin=origin, Sec_Fetch_Site=site, **self.token)
            self.assertEqual(answer.status, 403)
            self.assertIn("another origin", json.load(answer)["error"])

    def test_a_file_above_the_default_limit_of_nginx_can_be_deployed(self):
        file = f'<icegrid><!--{" " * 2**21}--><application name="large"/></icegrid>'
        answer = self.request("POST", "/api/v1/applications/sync", file, **self.token)
        self.assertEqual(answer.status, 200, answer.read())

    def test_the_stream_delivers_each_event_without_waiting_for_more(self):
        # A proxy that buffers would hold these few bytes back for much longer than the test waits.
        stream = events(self.request("GET", "/api/v1/stream", **self.token))
        self.assertEqual(next(stream)[0], "picture")
        self.server.consul.register("w")
        self.assertTrue(any("web" in data.get("services", {}) for _, data in stream))

    def test_a_blocking_query_may_wait_as_long_as_the_agent_allows(self):
        # The default of nginx is one minute, which is too long to wait for here.
        [minutes] = re.findall(r"^ *proxy_read_timeout (\d+)m;", BLOCK, re.MULTILINE)
        self.assertGreater(int(minutes), BLOCKING_QUERY_MINUTES_MAX)

        def has_waited():
            index = self.request("GET", "/v1/health/service/web", **self.token).headers["X-Consul-Index"]
            start = time.monotonic()
            answer = self.request("GET", f"/v1/health/service/web?index={index}&wait=500ms", **self.token)
            return answer.status == 200 and time.monotonic() - start >= 0.5
        wait_until(has_waited, "a blocking query lasts its whole time")


if __name__ == "__main__":
    unittest.main()
