"""The master's checks of registered instances, and what stays of them when it is lost."""

import ssl
import time
import unittest

from support.commands import muster, run
from support.grid import wait_until
from support.services import Agent, ServiceTest, Web, ttl


class CheckTest(ServiceTest):
    def check(self, instance, status=200, **fields):
        return self.agent.register(instance, status, Check={"Interval": "100ms", **fields})

    def test_health_follows_the_answers_however_odd_they_are(self):
        self.start_replicas()
        web = self.enterContext(Web())
        self.check("a", HTTP=web.url + "x?key=secret", Method="POST", Body="b", Header={"X-Key": ["k"]})
        for response, health, output in (
                (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n", "passing", "Output: ok"),
                (b"HTTP/1.1 429 Slow\r\n\r\n<b>\xff", "warning", "<b>\\x"),
                (b"HTTP/1.1 500 No\r\nContent-Length: 999999999999\r\n\r\n" + "é".encode() * 9000, "critical", "é"),
                (b"HTTP/1.1 200\n\n", "passing", "200"), (b"SSH-2.0-x\r\n\r\n", "critical", "not HTTP"),
                (b"HTTP/1.1 204 OK\r\nX: " + b"x" * 70000 + b"\r\n\r\n", "passing", "204"),
                (b"HTTP/1.1 307 Again\r\nLocation: x\r\n\r\n", "critical", "307")):
            web.response = response
            self.agent.wait_health({"a": health})
            self.assertIn(output, self.agent.output("a").replace("fine", "ok"))
            self.assertLessEqual(len(self.agent.output("a").encode()), 4096)
        self.assertEqual(web.requests[0], ("POST", "/x?key=secret", "k", b"b"))
        self.assertNotIn("secret", self.muster("services", "describe", "web"))

    def test_a_closed_port_is_a_problem_and_is_removed_if_it_asks_for_that(self):
        self.start_replicas()
        with Web() as web:
            self.check("a", TCP=f"localhost:{web.server_port}")
            self.check("b", TCP=f":{web.server_port}", DeregisterCriticalServiceAfter="1s")
            self.agent.wait_health({"a": "passing", "b": "passing"})
        self.agent.wait_health({"a": "critical"})
        # The first failure may be a reset, if the port was closed during a probe.
        wait_until(lambda: "refused" in self.wait_problems("service_unavailable web")["service_unavailable web"],
                   "the problem names the refused connection")

    def test_a_certificate_is_verified_unless_the_check_says_otherwise(self):
        self.start_replicas()
        pem, key = self.grid.scratch / "web.pem", self.grid.scratch / "web.key"
        run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=web", "-addext",
            "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", pem)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pem, key)
        web = self.enterContext(Web(tls=tls))
        self.check("strict", HTTP=web.url, Status="passing")
        self.check("lax", HTTP=web.url, TLSSkipVerify=True)
        self.agent.wait_health({"strict": "critical", "lax": "passing"})
        self.master.stop()
        self.master.start(prefix=("env", f"SSL_CERT_FILE={pem}"))
        self.agent.wait_health({"strict": "passing", "lax": "passing"})

    def test_a_healthy_server_passes_with_a_trusted_issuer_and_a_space_in_its_url(self):
        self.start_replicas()
        folder, signer = self.grid.scratch, []
        for name in ("root", "issuer", "web"):
            pem, key = folder / f"{name}.pem", folder / f"{name}.key"
            run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", f"/CN={name}", "-addext",
                "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", pem, *signer)
            signer = ["-CA", pem, "-CAkey", key]
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pem, key)
        web = self.enterContext(Web(tls=tls))
        self.master.stop()
        self.master.start(prefix=("env", f"SSL_CERT_FILE={folder}/issuer.pem"))
        self.check("a", HTTP=web.url + "My App", OutputMaxSize=1024)
        self.agent.wait_health({"a": "passing"})
        self.assertEqual(web.requests[0][1], "/My%20App")

    def test_neither_a_redirect_nor_a_name_nor_a_proxy_leads_out_of_the_allowed_networks(self):
        slave = self.start_replicas("slave1", Muster__Registry__Services__CheckNetworks="127.0.0.2/31")
        web, inside, outside = (self.enterContext(Web(f"127.0.0.{number}")) for number in (2, 3, 4))
        self.assertIn("CheckNetworks", self.check("a", 403, HTTP=outside.url))
        proxied = Agent(slave.http_port, headers={"X-Forwarded-For": "192.0.2.1"})
        self.assertIn("loopback", proxied.register("a", 403, Address="h", Check={"HTTP": web.url, "Interval": "1s"}))
        web.response = f"HTTP/1.0 302 Go\r\nLocation: {inside.url}\r\n\r\n".encode()
        self.check("a", HTTP=web.url, Header={"X-Key": ["k"]})
        self.check("b", TCP=f"127.4:{outside.server_port}", Status="passing")  # only the resolver understands this
        self.agent.wait_health({"a": "passing", "b": "critical"})
        web.response = f"HTTP/1.0 302 Go\r\nLocation: {outside.url}\r\n\r\n".encode()
        self.agent.wait_health({"a": "critical", "b": "critical"})
        for instance in "ab":
            self.assertIn("may not call 127.0.0.4", self.agent.output(instance))
        self.assertEqual((inside.requests[0][2], outside.requests), (None, []))


class DurabilityTest(ServiceTest):
    def test_without_a_master_nothing_expires_and_the_next_one_grants_a_full_ttl(self):
        slave = self.start_replicas("slave1")
        slave.agent.register("a", Check=ttl("3s"))
        self.master.suspend()
        slave.agent.put("check/pass/service:a")
        self.master.kill()
        slave.wait_phase("searching")
        slave.agent.put("check/pass/service:a")
        self.assertIn("no master", slave.agent.register("b", 503))
        slave.agent.put("check/fail/service:a", status=503)
        slave.agent.health()
        self.assertTrue(slave.agent.get(f"health/service/web?passing&index={slave.agent.index}&wait=3s"))
        slave.stop()
        slave.replica_name, start = "Master", time.monotonic()
        slave.start()
        slave.agent.wait_health({"a": "critical"})
        self.assertGreaterEqual(time.monotonic() - start, 3)

    def test_removal_pauses_while_most_instances_are_silent(self):
        slave = self.start_replicas("slave1")
        for instance in "abcde":
            self.agent.register(instance, Check=ttl("1s", DeregisterCriticalServiceAfter="3s"))
        self.wait_problems("removal_paused Master", "service_unavailable web", replica="slave1")
        self.agent.wait_health(dict.fromkeys("abcde", "critical"))
        self.assertEqual(len(self.agent.get(f"health/service/web?index={self.agent.index}&wait=3500ms")), 5)
        self.agent.register("a", Check=ttl())
        self.agent.put("check/pass/service:a")
        slave.agent.wait_health({"a": "passing"})
        self.wait_problems()

    def test_a_backup_an_export_and_a_new_slave_have_the_instances(self):
        self.start_replicas()
        self.agent.register("<a>", Tags=["é", ""], Meta={"k": '"'}, Weights={"Passing": 7}, Check=ttl())
        self.agent.put("service/maintenance/%3Ca%3E?enable=true&reason=why")
        expected, folder = self.agent.get("health/service/web"), self.grid.scratch
        muster("db", "backup", self.master.database, folder / "backup")
        self.master.kill()
        muster("db", "restore", folder / "backup", folder / "restored")
        self.assertIn("no damage", muster("db", "check", folder / "restored"))
        self.assertIn("services: 1", muster("db", "export", folder / "restored", folder / "export"))
        self.master.database = str(folder / "imported")
        muster("db", "import", folder / "export", self.master.database)
        self.master.start()
        slave = self.grid.add("slave1", Muster__Registry__Http__Anonymous="read").start()
        self.assertEqual(wait_until(lambda: Agent(slave.http_port).get("health/service/web"), "it answers"), expected)


if __name__ == "__main__":
    unittest.main()
