"""How checks speak HTTP and gRPC, and that no check delays another."""

import contextlib
import http.client
import os
import socket
import socketserver
import threading
import time
import unittest

from support.certificates import Authority
from support.grid import wait_until
from support.grpc_health import NOT_SERVING, SERVING, GrpcHealth
from support.services import ServiceTest, plain_server

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


def redirect(location, status=302):
    return f"HTTP/1.1 {status} Go\r\nLocation: {location}\r\nContent-Length: 0\r\n\r\n".encode()


class Site(socketserver.ThreadingTCPServer):
    """Sends the bytes that `pages` has for a target. After those of a target that ends in "hangs", it stays silent."""

    daemon_threads, request_queue_size = True, 1024

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            with contextlib.suppress(ConnectionError):
                lines = [line.decode().strip() for line in iter(lambda: self.rfile.readline().strip(), b"")]
                if not lines:
                    return
                target, headers = lines[0].split()[1], dict(line.split(": ", 1) for line in lines[1:])
                body = self.rfile.read(int(headers.get("Content-Length", 0)))
                self.server.requests[target] = (lines[0].split()[0], headers, body)
                self.wfile.write(self.server.pages.get(target, b"HTTP/1.1 404 No\r\n\r\n"))
                if target.endswith("hangs"):
                    self.rfile.read()

    def __init__(self, pages):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.pages, self.requests, self.port = pages, {}, self.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class ProtocolTest(ServiceTest):
    def check(self, instance, **fields):
        self.agent.register(instance, Check={"Interval": "200ms", **fields})

    def expect(self, instance, status, output=""):
        """Waits for a result, which the initial status is not."""
        def has_result():
            found = self.agent.get("agent/checks")["service:" + instance]
            assert found["Status"] == status and found["Output"] and output in found["Output"], found
            return True
        wait_until(has_result, f"{instance} is {status}")


class HttpTest(ProtocolTest):
    def check_pages(self, pages, **fields):
        self.start_replicas()
        site = self.enterContext(Site(pages))
        for target in pages:
            self.check(target, HTTP=site.url + target, **{"Status": "warning", **fields})
        return site

    def test_a_server_that_hangs_or_dies_in_its_header_does_not_pass(self):
        begun = b"HTTP/1.1 200 OK\r\nServer: x\r\n"
        self.check_pages({"/hangs": begun, "/dies": begun, "/endless": begun + b"X: y\r\n" * 30000,
                          "/body-hangs": OK[:-1]}, Timeout="1s")
        self.expect("/hangs", "critical", "no answer within 1s")
        self.expect("/dies", "critical", "closed the connection")
        self.expect("/endless", "critical", "too long")
        self.expect("/body-hangs", "passing", "Output: o")

    def test_an_interim_response_is_not_taken_for_the_answer(self):
        hints = b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLocation: /ok\r\n\r\n"
        self.check_pages({"/ok": hints + OK, "/only": hints, "/stays": hints + b"HTTP/1.1 302 No\r\n\r\n"})
        self.expect("/ok", "passing", "200 Output: ok")
        self.expect("/only", "critical", "closed the connection")
        self.expect("/stays", "critical", "302")

    def test_ordinary_redirects_do_not_fail_a_check(self):
        good = {"/a/up": "../ok", "/dot": "./ok#top", "/space": "/my page", "/accent": "/café", "/query": "?{x}"}
        site = self.check_pages({**{target: redirect(to) for target, to in good.items()}, "/other": redirect("tcp:1"),
                                 **dict.fromkeys(("/ok", "/my%20page", "/caf%C3%A9", "/caf%c3%a9", "/query?{x}"), OK)})
        for target in good:
            self.expect(target, "passing")
        self.expect("/other", "critical", "302")
        self.check("stays", HTTP=site.url + "/dot", DisableRedirects=True, Status="passing")
        self.expect("stays", "critical", "302")

    def test_only_a_redirect_to_the_same_host_carries_the_headers_of_the_check(self):
        self.start_replicas()
        site = self.enterContext(Site(dict.fromkeys(("/same", "/short", "/other"), OK)))
        site.pages.update({"/to-same": redirect(site.url + "/same"), "/to-short": redirect("short"),
                           "/to-other": redirect(f"http://localhost:{site.port}/other")})
        for name, host in (("same", "127.0.0.1"), ("short", "127.1"), ("other", "127.0.0.1")):
            self.check(name, HTTP=f"http://u:secret@{host}:{site.port}/to-{name}", Header={"X-Key": ["k"]})
            self.expect(name, "passing")
        secrets = {"Authorization", "X-Key"}
        self.assertEqual([secrets & site.requests[target][1].keys() for target in ("/same", "/short", "/other")],
                         [secrets, secrets, set()])

    def test_only_307_and_308_repeat_the_method_and_the_body(self):
        self.start_replicas()
        site = self.enterContext(Site({f"/{status}": redirect(f"/after{status}", status) for status in (303, 307)}))
        for status in ("303", "307"):
            self.check(status, HTTP=f"{site.url}/{status}", Method="PUT", Body="b", Header={"Content-Length": ["1"]},
                       Status="passing")
            self.expect(status, "critical", "404")
        self.assertEqual((site.requests["/after303"][::2], site.requests["/after307"][::2]),
                         (("GET", b""), ("PUT", b"b")))

    def test_the_host_header_names_the_target_unless_the_check_has_its_own(self):
        self.start_replicas()
        site = self.enterContext(Site({"/a": OK, "/b": OK}))
        self.check("a", HTTP=f"http://localhost:{site.port}/a", Method="HEAD")
        self.check("b", HTTP=site.url + "/b", Header={"host": ["shop.example"]})
        self.agent.wait_health({"a": "passing", "b": "passing"})
        self.assertEqual([site.requests[target][1]["Host"] for target in ("/a", "/b")],
                         [f"localhost:{site.port}", "shop.example"])

    def test_a_login_in_the_url_is_sent_and_not_shown(self):
        self.start_replicas()
        site = self.enterContext(Site({"/": OK}))
        self.muster("services", "register", "web", "--port", "80", "--interval", "200ms",
                    "--http", site.url.replace("//", "//u:secret@"))
        self.expect("web", "passing")
        self.assertEqual(site.requests["/"][1]["Authorization"], "Basic dTpzZWNyZXQ=")
        self.assertNotIn("secret", self.muster("services", "describe", "web"))

    def test_a_refused_address_of_a_name_does_not_hide_an_allowed_one(self):
        self.start_replicas(Muster__Registry__Services__CheckNetworks="127.0.0.1")
        site = self.enterContext(Site({"/": OK}))
        self.check("a", HTTP=f"http://localhost:{site.port}/")  # ::1 comes first
        self.expect("a", "passing")

    def test_a_proxy_in_the_environment_is_not_used(self):
        self.start_replicas()
        site, proxy = self.enterContext(Site({"/": OK})), self.enterContext(Site({}))
        self.master.stop()
        self.master.start(prefix=("env", f"http_proxy={proxy.url}", f"all_proxy={proxy.url}", "no_proxy=", "NO_PROXY="))
        self.check("a", HTTP=site.url)
        self.expect("a", "passing")
        self.assertEqual(proxy.requests, {})


class IndependenceTest(ProtocolTest):
    def test_hundreds_of_silent_servers_delay_no_other_check(self):
        self.start_replicas()
        site = self.enterContext(Site({"/": OK, **{f"/{number}hangs": b"" for number in range(320)}}))
        for first in range(0, 320, 16):
            self.agent.register(f"silent{first}", Name="silent", Checks=[
                {"HTTP": f"{site.url}/{first + number}hangs", "Interval": "1s", "Timeout": "60s"}
                for number in range(16)])
        wait_until(lambda: len(site.requests) == 320, "all checks run at once")
        self.check("a", HTTP=site.url)
        self.expect("a", "passing")

    def test_a_silent_name_server_delays_neither_other_names_nor_a_stop(self):
        self.start_replicas()
        site = self.enterContext(Site({"/": OK}))
        # The resolver opens this file before it asks for a name without a dot, and blocks because nobody writes.
        os.mkfifo(aliases := self.grid.scratch / "aliases")
        self.master.stop()
        self.master.start(prefix=("env", f"HOSTALIASES={aliases}"))
        for number in range(20):
            self.check(f"slow{number}", TCP=f"slow{number}:{site.port}", Timeout="200ms", Status="passing")
        for number in range(20):
            self.expect(f"slow{number}", "critical", "no answer from the name servers")
        self.check("a", HTTP=f"http://LocalHost:{site.port}/")  # this spelling is looked up in /etc/hosts
        self.expect("a", "passing")
        start = time.monotonic()
        self.master.stop()
        self.assertLess(time.monotonic() - start, 10)


class GrpcTest(ProtocolTest):
    def check_grpc(self, instance, target):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.master.http_port)) as connection:
            connection.request("POST", f"/api/v1/services/web/register?id={instance}&port=80&interval=200ms"
                                       f"&grpc={target}")
            response = connection.getresponse()
            self.assertEqual(response.status, 200, response.read())

    def test_health_follows_the_serving_status(self):
        self.start_replicas()
        server, name = self.enterContext(GrpcHealth()), "shop." + "x" * 200
        self.check_grpc("whole", server.address)
        self.check_grpc("one", f"{server.address}/{name}")
        self.expect("whole", "passing", "success")
        for response, status, output in (
                (SERVING, "passing", "success"), (NOT_SERVING, "critical", "NOT_SERVING"),
                (b"\x12\x02\x08\x02" + SERVING + b"\x18\x02", "passing", ""), (b"", "critical", "UNKNOWN"),
                (SERVING, "passing", ""), (SERVING + b"\x12\x7f", "critical", "not a valid"), (SERVING, "passing", "")):
            server.responses[name] = response
            self.expect("one", status, output)
        del server.responses[name]
        self.expect("one", "critical", "NOT_FOUND: 100% unknown")

    def test_a_certificate_is_verified(self):
        self.start_replicas()
        trusted, unknown = (Authority(self.grid.directory, name) for name in ("trusted", "unknown"))
        self.master.stop()
        self.master.start(prefix=("env", f"SSL_CERT_FILE={trusted.path('ca.pem')}"))
        for instance, authority, host in (("good", trusted, "IP:127.0.0.1"), ("stranger", unknown, "IP:127.0.0.1"),
                                          ("misnamed", trusted, "DNS:other")):
            server = self.enterContext(GrpcHealth(authority.issue_for_hosts(instance, host)))
            self.check_grpc(instance, "grpcs:" + server.address)
        self.expect("good", "passing")
        self.expect("stranger", "critical", "certificate is refused")
        self.expect("misnamed", "critical", "mismatch")

    def test_a_node_checks_its_servers_with_and_without_tls(self):
        self.start_replicas()
        self.start_node()
        plain = self.enterContext(GrpcHealth())
        secure = self.enterContext(GrpcHealth(Authority(self.grid.directory, "any").issue_for_hosts("b", "DNS:b")))
        plain.responses["till"] = secure.responses[""] = NOT_SERVING
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        web = self.enterContext(Site({"*": OK}))
        targets = {"a": f"grpc:{plain.address}/till", "b": f"grpcs:{secure.address}",
                   "c": f"grpc:127.0.0.1:{silent.getsockname()[1]}", "d": f"grpc:127.0.0.1:{web.port}"}
        self.deploy(*(plain_server(name, "exec sleep 600", {
            "Muster.Check": target, "Muster.Check.Interval": "100ms"}) for name, target in targets.items()))
        problems = self.wait_problems(*(f"server_check_failed {name}" for name in targets))
        for name, reason in zip(targets, ("NOT_SERVING", "NOT_SERVING", "no answer within", f"127.0.0.1:{web.port}: ")):
            self.assertIn(reason, problems[f"server_check_failed {name}"])
        plain.responses["till"] = secure.responses[""] = SERVING
        self.wait_problems("server_check_failed c", "server_check_failed d")


if __name__ == "__main__":
    unittest.main()
