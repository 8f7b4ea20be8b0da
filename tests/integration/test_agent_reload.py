"""A reload of an agent fails no request, and what the agent knows outlasts its process."""

import concurrent.futures
import contextlib
import http.client
import os
import re
import shutil
import signal
import socket
import ssl
import struct
import threading
import unittest
from pathlib import Path

import test_agent
from support.damage import change_envelope, checksum
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.ports import free_port
from support.services import wait_equal

DNS_QUERY = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + b"\x03web\x07service\x06consul\x00" + struct.pack("!2H", 33, 1)


def answer_count(reply):
    return struct.unpack("!H", reply[6:8])[0]


class ReloadTest(test_agent.GridTest):
    def connect(self, agent):
        connection = http.client.HTTPConnection("127.0.0.1", agent.http_port, WAIT_MAX_S)
        return self.enterContext(contextlib.closing(connection))

    def assert_served_during(self, action, requests):
        """Repeats each request without a pause until the action is over."""
        is_done = threading.Event()

        def repeat(request):
            while not is_done.is_set():
                request()

        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
            results = [pool.submit(repeat, request) for request in requests]
            try:
                action()
            finally:
                is_done.set()
        for result in results:
            result.result()

    def call(self, connection, method, target, body=None, expected=b""):
        connection.request(method, target, body)
        response = connection.getresponse()
        text = response.read()
        self.assertEqual((response.status, expected in text), (200, True), f"{target}: {text}")

    def requests_at(self, agent):
        reader, writer, operator = (self.connect(agent) for _ in range(3))
        datagrams = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        datagrams.settimeout(WAIT_MAX_S)
        stream = self.enterContext(socket.create_connection(("127.0.0.1", agent.dns_port), WAIT_MAX_S))

        def resolve():
            datagrams.sendto(DNS_QUERY, ("127.0.0.1", agent.dns_port))
            self.assertEqual(answer_count(datagrams.recv(4096)), 2)
            stream.sendall(struct.pack("!H", len(DNS_QUERY)) + DNS_QUERY)
            self.assertEqual(answer_count(stream.recv(4096)[2:]), 2)

        return [resolve, lambda: self.assertEqual(agent.health(), {"a/w": "passing", "n/w": "passing"}),
                lambda: self.call(reader, "GET", "/v1/health/service/web?passing", expected=b'"Node":"a"'),
                lambda: self.call(writer, "PUT", "/v1/agent/service/register", '{"Name": "db"}'),
                lambda: self.call(operator, "GET", "/api/v1/services/web")]

    def test_no_request_over_http_or_dns_fails_while_an_agent_or_its_only_server_reloads(self):
        for port, agent in enumerate(self.both, 8080):
            agent.consul.register("w", Port=port)
        for agent in self.both:
            agent.wait_health({"a/w": "passing", "n/w": "passing"})
        self.assert_served_during(lambda: [agent.reload() for agent in (self.agent, self.server, self.agent)],
                                  [*self.requests_at(self.agent), *self.requests_at(self.server)])

    def test_a_blocking_query_returns_early_and_its_connection_stays_usable(self):
        self.agent.consul.register("w")
        index = self.agent.request("GET", "/v1/health/service/web")[1]["X-Consul-Index"]
        watcher = self.connect(self.agent)
        self.call(watcher, "GET", "/v1/agent/services")
        watcher.request("GET", f"/v1/health/service/web?index={index}&wait=10m")
        self.agent.reload()
        self.assertIn(b'"ID":"w"', watcher.getresponse().read())
        self.call(watcher, "GET", "/v1/agent/services")

    def test_reloads_do_not_keep_a_dead_instance_passing(self):
        self.agent.consul.register("w", Check={"TTL": "5s", "Status": "passing"})

        def health_after_reload():
            self.agent.reload()
            return self.agent.health()

        self.assertEqual(health_after_reload(), {"n/w": "passing"})
        wait_equal(health_after_reload, {"n/w": "critical"})

    def test_a_busy_client_of_https_is_told_to_connect_again(self):
        folder, port = self.grid.certificate("t", "--server", "--host", "127.0.0.1"), free_port()
        agent = self.grid.add_server("t", "--tls", folder, Muster__Agent__Https__Endpoint=f"127.0.0.1:{port}").start()
        trust = ssl.create_default_context(cafile=folder / "ca.pem")
        agent.reload()  # no client has connected yet
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", port, context=trust)) as connection:
            self.assert_served_during(agent.reload, [lambda: self.call(connection, "GET", "/v1/agent/services")])

    def test_the_agent_listens_only_where_its_new_configuration_says(self):
        old_port, self.agent.dns_port = self.agent.dns_port, free_port()
        self.agent.properties["Ice.StdOut"] = self.folder / "output"
        self.agent.consul.register("w")
        self.agent.write_configuration(self.agent.configuration())
        self.agent.wait_log("event=serving")
        self.agent.signal(signal.SIGUSR2)
        self.agent.wait_for(lambda: self.agent.log().count("event=serving") == 2, "serves again")
        self.assertIn("status: NOERROR", self.agent.dig("web.service.consul"))
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", old_port))


class RefusalTest(test_agent.AgentTest):
    def assert_refused_reload(self, agent, reason):
        count = agent.log().count("event=reload_refused")
        agent.write_configuration(agent.configuration())
        agent.signal(signal.SIGUSR2)
        agent.wait_for(lambda: agent.log().count("event=reload_refused") > count, "has refused the reload")
        self.assertIn(reason, agent.log().split("event=reload_refused")[-1])
        self.assertEqual(agent.request("GET", "/v1/agent/services")[0], 200)

    def test_the_status_does_not_omit_a_rejected_reload(self):
        agent = self.grid.add_server("a").start()
        agent.properties = {"IceGrid.Node.UserAccounts": "/no/such/file"}
        self.assert_refused_reload(agent, "/no/such/file")
        agent.wait_for(lambda: "reload_refused" in agent.muster("status"), "shows the problem")
        self.assertIn("/no/such/file", agent.muster("status"))
        agent.properties = {}
        agent.reload()
        agent.wait_for(lambda: "reload_refused" not in agent.muster("status"), "shows it no longer")

    def test_what_the_new_process_would_refuse_does_not_end_the_old_one(self):
        folder = self.grid.certificate("a", "--server")
        agent = self.grid.add_server("a", "--tls", folder).start()
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for name, value, reason in (("Muster.Agent.Dns.Endpoint", f"127.0.0.1:{taken}", "in use"),
                                    ("IceGrid.Registry.Server.Endpoints", agent.endpoint(taken), "in use"),
                                    ("IceGrid.Registry.CryptPasswords", "/no/such/file", "/no/such/file"),
                                    ("IceGrid.Node.UserAccounts", "/no/such/file", "/no/such/file")):
            agent.properties = {name: value}
            self.assert_refused_reload(agent, reason)
        agent.properties = {}
        shutil.copy(self.grid.certificate("b", "--server") / "key.pem", folder)
        self.assert_refused_reload(agent, "key")

    def test_the_certificate_of_another_machine_does_not_end_the_agent(self):
        folder = self.grid.certificate("a", "--server")
        agent = self.grid.add_server("a", "--tls", folder).start()
        shutil.copytree(self.grid.certificate("b", "--server"), folder, dirs_exist_ok=True)
        self.assert_refused_reload(agent, "'b'")

    def test_a_certificate_of_another_authority_does_not_take_the_machine_off_the_grid(self):
        folder = self.grid.certificate("a", "--server")
        agent = self.grid.add_server("a", "--tls", folder).start()
        foreign = self.grid.certificate("a", "--server", authority="other")
        for name in ("cert.pem", "key.pem"):
            shutil.copy(foreign / name, folder)
        self.assert_refused_reload(agent, "would refuse it: unable to get local issuer certificate")

    def test_a_program_that_cannot_read_the_state_files_does_not_replace_the_running_one(self):
        agent = self.grid.add_server("a")
        agent.program = program = self.folder / "muster"
        program.symlink_to(MUSTER)
        agent.start()
        change_envelope(agent.data / "node/muster/address", 8, b"\x03")
        self.assert_refused_reload(agent, "address': a later release has written it in format 3")
        program.unlink()
        program.write_text("#!/bin/sh\necho muster 0.8.0\n")
        program.chmod(0o755)
        self.assert_refused_reload(agent, "muster 0.8.0, but this release can be reloaded only into 0.9.0 or later")

    def test_a_program_that_cannot_read_the_database_does_not_replace_the_running_one(self):
        agent = self.grid.add_server("a").start()
        with (agent.data / "registry/data.mdb").open("r+b") as file:
            record = re.compile(b"(muster registry)\x02.{8}", re.DOTALL)
            for found in record.finditer(file.read()):
                file.seek(found.end(1))
                file.write(b"\x03" + checksum(b"another record"))
        self.assert_refused_reload(agent, "a database in format 3")

    def test_a_broken_program_does_not_replace_the_running_one(self):
        agent = self.grid.add_server("a")
        agent.program = program = self.folder / "muster"
        program.symlink_to(MUSTER)
        agent.start()
        program.unlink()
        program.write_text("#!/bin/sh\necho 'a library is missing' >&2\nexit 127\n")
        program.chmod(0o755)
        self.assert_refused_reload(agent, "a library is missing")


class StoredKnowledgeTest(test_agent.AgentTest):
    def setUp(self):
        super().setUp()
        self.server = self.grid.add_server("a").start()
        self.agent = self.grid.add_agent("n", self.server, "--run-programs").start()
        self.file = self.agent.data / "node/muster/services/knowledge"
        self.server.consul.register("w")
        self.agent.wait_health({"a/w": "passing"})

    def test_an_agent_answers_as_stale_after_a_crash_without_a_server(self):
        wait_until(lambda: b"a\n/w" in self.file.read_bytes(), "the instance is stored")
        self.server.kill()
        self.agent.kill()
        self.agent.start(wait=False).wait_listening()
        status, headers, _ = self.agent.request("GET", "/v1/health/service/web", X_Consul_Token=self.server.token)
        self.assertEqual((status, headers["X-Muster-Stale"]), (200, "true"))
        self.assertEqual(self.agent.health(), {"a/w": "passing"})
        self.assertEqual(self.agent.request("GET", "/metrics", Authorization="Bearer " + self.server.token,
                                            **test_agent.ELSEWHERE)[0], 200)
        self.server.start().consul.put("service/deregister/w")
        self.agent.wait_health({})

    def test_a_change_of_the_tokens_does_not_stay_unsaved_for_minutes_after_a_failed_write(self):
        # After writing a file of this size, the agent pauses for more than three minutes.
        for number in range(64):
            self.server.consul.register(f"big{number}", Name="big", Meta={f"k{key}": "x" * 500 for key in range(64)})
        self.agent.wait_health({f"a/big{number}": "passing" for number in range(64)}, "big")
        self.agent.suspend()
        self.file.unlink(missing_ok=True)
        self.file.mkdir()
        self.agent.resume()
        self.server.muster("tokens", "create", "new-token", token=self.server.token)
        self.agent.wait_log("event=knowledge_not_stored")
        self.file.rmdir()
        wait_until(lambda: b"new-token" in self.file.read_bytes(), "the token is stored")

    def test_a_damaged_file_is_ignored(self):
        self.agent.stop()
        self.file.write_bytes(self.file.read_bytes().replace(b"web", b"wet"))
        self.agent.start().wait_health({"a/w": "passing"})
        self.assertIn("wrong checksum", self.agent.log())

    def test_the_snapshot_of_another_grid_is_ignored(self):
        self.agent.stop()
        self.server.kill()
        grid = (self.agent.data / "node/muster/grid").read_bytes()
        self.assertEqual(self.file.read_bytes()[9:25], grid[9:25])
        change_envelope(self.file, 9, b"another database")
        self.agent.start(wait=False).wait_listening()
        self.assertFalse(self.file.exists())

    def test_each_small_file_that_is_damaged_is_named_in_the_log(self):
        files = [self.agent.data / "node/muster" / name
                 for name in ("address", "locator-port", "locator-answers", "locator-objects", "services/grid")]
        for agent, damaged in ((self.agent, files), (self.server, [self.server.data / "registry/agents"])):
            agent.stop()
            for number, file in enumerate(damaged):
                file.write_bytes(bytes(40 * (number % 2)))
            agent.start()
            for file in damaged:
                self.assertIn(f"{file}': it is corrupt", agent.log())

    def test_a_deployed_copy_is_shown_as_it_is_without_a_server(self):
        self.server.consul.put("service/deregister/w")
        gate = self.folder / "scratch/closed"
        file = self.application("n")
        file.write_text(file.read_text().replace("echo $$", f"test -e {gate} &amp;&amp; exit 1; echo $$"))
        self.server.muster("app", "add", file, token=self.server.token)
        self.agent.wait_health({"n/web-1": "passing"})
        self.server.kill()
        # A program without a check is passing as soon as it is started, which may be before it has written its id.
        first_program = self.program_id()
        (self.scratch / "pid").unlink()
        gate.touch()
        os.kill(first_program, signal.SIGKILL)
        self.agent.wait_health({"n/web-1": "critical"})
        self.agent.stop()
        gate.unlink()
        self.agent.start(wait=False).wait_listening()
        wait_equal(self.agent.health, {"n/web-1": "passing"})
        self.assertTrue(Path(f"/proc/{self.program_id()}").exists())


if __name__ == "__main__":
    unittest.main()
