"""`muster nodes revoke`, certificates without programs, and the events about machines."""

import http.server
import json
import shutil
import ssl
import threading
import unittest
from pathlib import Path

import Ice
from support.agents import AgentGrid
from support.commands import muster, run
from support.bootstrapped_grid import APPLICATION, BootstrappedGridTest
from support.grid import wait_until
from support.ice_client import communicator
from support.nodes import is_alive
from support.raw_caller import Caller
from support.services import wait_equal


class TheftTest(BootstrappedGridTest):
    def revoke(self, name, *options, at=None, status=0):
        return (at or self.first_server).muster("nodes", "revoke", name, *options, token=self.token, status=status)

    def steal(self, name):
        return shutil.copytree(self.folder / f"ca-{name}", self.folder / f"stolen-{name}")

    def renew(self, machine, *options):
        shutil.rmtree(self.folder / f"ca-{machine.name}")
        self.grid.certificate(machine.name, *(["--server"] if machine.is_server else []), *options)

    def client_with(self, certificate, **properties):
        return self.enterContext(communicator(
            Ice__Plugin__IceSSL="IceSSL:createIceSSL", IceSSL__DefaultDir=certificate, IceSSL__CAs="ca.pem",
            IceSSL__CertFile="cert.pem", IceSSL__KeyFile="key.pem", Ice__RetryIntervals=-1, **properties))

    def connect(self, certificate, server):
        locator = self.client_with(certificate).stringToProxy(f"IceGrid/Locator:{server.endpoint(server.client_port)}")
        locator = locator.ice_fixed(locator.ice_getConnection())
        locator.ice_ping()
        return locator

    def assert_refused(self, certificate, *servers):
        for server in servers:
            self.connect(self.folder / "ca-a", server)
            self.assertRaises(Ice.LocalException, self.connect, certificate, server)

    def events(self, machine, kind):
        found = machine.api().get("/events")["events"]
        return [(one["subject"], one.get("detail", "")) for one in found if one["event"] == kind]


class RevocationTest(TheftTest):
    def test_a_stolen_certificate_ends_everywhere_and_a_new_one_works_at_once(self):
        stolen = self.steal("n")
        self.deploy("gone")
        self.first_server.muster("app", "remove", "gone")
        self.deploy("other", self.add("m", "--run-programs", self.first_server).start())
        connections = [self.connect(stolen, server) for server in (self.first_server, self.slave)]
        output = self.revoke("n", at=self.slave)
        self.assertIn("  gone: gone-1\n  web: web-1\n", output)
        self.assertNotRegex(output, "other|warning")
        for connection in connections:
            self.assertRaises(Ice.LocalException, connection.ice_ping)
        self.assert_refused(stolen, self.first_server, self.slave)
        self.first_server.wait_log("event=revoked_certificate_refused name=n address=127.0.0.1")
        self.agent.wait_log("event=own_certificate_revoked")
        wait_equal(lambda: self.events(self.first_server, "revoke_certificates"), [("n", "")])

        self.renew(self.agent)
        self.agent.reload()
        self.wait_problems(self.first_server)
        self.assertTrue(is_alive(self.pid))
        self.assert_refused(stolen, self.first_server, self.slave)

    def test_a_session_that_is_resumed_does_not_get_around_it(self):
        stolen = self.steal("n")
        context = ssl.create_default_context(cafile=stolen / "ca.pem")
        context.load_cert_chain(stolen / "cert.pem", stolen / "key.pem")

        def greeting(session=None):
            with context.wrap_socket(ssl.socket(), server_hostname="localhost", session=session) as connection:
                connection.connect(("127.0.0.1", self.first_server.client_port))
                return connection.session_reused, connection.recv(4), connection.session

        session = greeting()[2]
        self.assertEqual(greeting(session)[:2], (True, b"IceP"))
        self.revoke("n")
        try:
            self.assertEqual(greeting(session)[1], b"")
        except (ssl.SSLError, ConnectionError):
            pass  # which of these comes depends on the timing

    def test_a_revoked_server_is_refused_by_agents_after_a_restart_without_any_other_server(self):
        self.assertIn("the whole database", self.revoke("b"))
        self.wait_problems(self.first_server, "slave_missing")
        self.first_server.kill()
        self.agent.kill()
        sessions = self.agent.log().count("event=session_opened")
        refusals = self.agent.log().count("event=revoked_certificate_refused name=b")
        self.agent.servers.append(self.slave)
        self.agent.start(wait=False)
        wait_until(lambda: self.agent.log().count("event=revoked_certificate_refused name=b") > refusals, "n refuses b")
        self.assertEqual(self.agent.log().count("event=session_opened"), sessions)
        self.renew(self.slave)
        self.slave.reload()
        self.agent.wait_joined()

    def test_it_works_without_a_master_and_reaches_one_that_returns(self):
        stolen = self.steal("n")
        self.first_server.kill()
        self.wait_problems(self.slave, "no_master")
        self.assertIn("'a' is the master", self.revoke("a", at=self.slave, status=1))
        self.assertIn("get the revocation when they reconnect: replica 'a'", self.revoke("n", at=self.slave))
        self.slave.kill()
        self.slave.start(wait=False)  # It hears no other machine, so it stays stale.
        wait_until(lambda: self.slave.api(self.token).get("/replicas"), "b serves")
        self.assert_refused(stolen, self.slave)
        self.first_server.start()
        self.assert_refused(stolen, self.first_server)

    def test_a_revoked_server_is_not_promoted_to_bring_back_its_own_data_later(self):
        self.assertIn("Empty its data directory", self.revoke("b"))
        self.slave.wait_log("event=no_master")
        self.assertIn("as revoked", self.slave.muster("replicas", "promote", "b", token=self.token, status=1))

    def test_an_agent_that_was_stopped_and_may_run_programs_is_named_as_away(self):
        self.add("s", "--run-programs", self.first_server).start().stop()
        self.assertIn("when they reconnect: node 's'", self.revoke("b"))

    def test_the_command_says_what_it_cannot_do(self):
        self.assertIn("'a' is the master", self.revoke("a", status=1))
        self.assertIn("check the name", self.revoke("typo"))
        self.assertIn("milliseconds", self.revoke("n", "--until", "soon", status=1))
        self.assertIn("at most a day ahead", self.revoke("n", "--until", 10**15, status=1))
        self.assertIn("stays valid", self.revoke("b", "--until", 1_800_000_000))
        self.agent.suspend()
        self.addCleanup(self.agent.resume)
        self.assertEqual(self.first_server.api(self.token).post("/nodes/x/revoke")["pending"],
                         [{"kind": "node", "name": "n", "reason": "unconfirmed"}])
        self.assertEqual([one["name"] for one in self.slave.api().get("/revocations")], ["b", "typo", "x"])

    def test_a_revocation_that_cannot_be_stored_holds_and_is_stored_later(self):
        file = self.first_server.data / "registry/revocations"
        file.unlink(missing_ok=True)
        file.mkdir()
        self.assertIn("cannot store it yet", self.revoke("n", status=1))
        self.assert_refused(self.folder / "ca-n", self.first_server)
        file.rmdir()
        wait_until(file.is_file, "the revocation is stored")
        for machine in (self.slave, self.first_server):
            machine.kill()
        shutil.rmtree(self.first_server.data / "node")  # which has a copy
        self.first_server.start("--force")
        self.assert_refused(self.folder / "ca-n", self.first_server)

    def test_a_revocation_is_not_lost_if_the_replica_stops_before_it_retries_the_write(self):
        file = self.first_server.data / "registry/revocations"
        file.unlink(missing_ok=True)
        file.mkdir()
        self.assertIn("cannot store it yet", self.revoke("n", status=1))
        file.rmdir()
        self.first_server.stop()
        self.slave.kill()
        shutil.rmtree(self.first_server.data / "node")  # which has a copy
        self.first_server.start("--force")
        self.assert_refused(self.folder / "ca-n", self.first_server)

    def revoke_and_lose_the_first_answer(self, later_token, status):
        """Revokes `n` through a proxy, which uses `later_token` after the loss."""
        first_server, tokens = self.first_server, [self.token]

        class Proxy(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                code, _, text = first_server.request(self.command, self.path, Authorization=f"Bearer {tokens[-1]}")
                if self.command == "POST" and len(tokens) == 1:
                    tokens.append(later_token)
                    return
                self.send_response_only(code)
                self.end_headers()
                self.wfile.write(text.encode())
            do_POST = do_GET
        proxy = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Proxy))
        threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
        self.addCleanup(proxy.shutdown)
        output = self.revoke("n", "--agent", f"127.0.0.1:{proxy.server_port}", status=status)
        self.assertEqual(len(tokens), 2, output)
        return output

    def test_the_command_asks_again_if_the_answer_is_lost(self):
        self.assertIn("  web: web-1\n", self.revoke_and_lose_the_first_answer(self.token, status=0))

    def test_a_refusal_after_a_lost_answer_leaves_the_outcome_open(self):
        self.assertRegex(self.revoke_and_lose_the_first_answer("removed", status=1), "answer was lost.*not accepted")

    def test_a_grid_without_roles_refuses_it(self):
        server = self.enterContext(AgentGrid()).add_server("a").start()
        self.assertIn("has no roles", server.muster("nodes", "revoke", "n", status=1))

    def test_a_certificate_from_a_clock_that_is_ahead_is_revoked_too(self):
        folder = self.folder / "ca-n"
        begin = run("date", "-u", "-d", "-1 min", "+%Y%m%d%H%M%SZ").stdout.strip()
        ahead_ms = run("date", "-d", "+30 min", "+%s000").stdout.strip()
        (self.folder / "index").touch()
        (self.folder / "ca.cnf").write_text(
            f"[ca]\ndefault_ca=d\n[d]\ndatabase={self.folder}/index\nnew_certs_dir={self.folder}\nrand_serial=yes\n"
            f"default_md=sha256\npolicy=p\nx509_extensions=e\n[p]\nOU=supplied\nCN=supplied\n"
            f"[e]\nnsComment=made_ms={ahead_ms}\n")
        run("openssl", "req", "-new", "-key", folder / "key.pem", "-subj", "/OU=agent/CN=n", "-out", folder / "request")
        signed = run("openssl", "ca", "-batch", "-notext", "-config", self.folder / "ca.cnf", "-in", folder / "request",
                     "-cert", self.folder / "ca/ca.pem", "-keyfile", self.folder / "ca/ca-key.pem",
                     "-startdate", begin, "-days", "1", "-out", folder / "cert.pem")
        self.assertEqual(signed.returncode, 0, signed.stderr)
        self.agent.reload()
        self.assertEqual(json.loads(self.revoke("n", "--json"))["until_ms"], int(ahead_ms))
        self.assert_refused(folder, self.first_server, self.slave)

    def test_the_command_does_not_claim_to_revoke_the_postdated_certificates_of_other_tools(self):
        self.assertIn("is revoked only if its validity began by then", self.revoke("n"))


class RestoreTest(TheftTest):
    def setUp(self):
        super().setUp()
        self.first_server.muster("nodes", "revoke", self.grid.certificate("early").name.removeprefix("ca-"))
        muster("db", "backup", self.first_server.data / "registry", self.folder / "backup")
        self.stolen = self.grid.certificate("late")
        self.revoke("late")

    def restore(self, *lost):
        self.first_server.kill()
        for folder in lost:
            shutil.rmtree(self.first_server.data / folder)
        muster("db", "restore", self.folder / "backup", self.first_server.data / "registry")
        self.first_server.start("--force")

    def test_a_restored_master_learns_it_from_a_slave_before_it_serves(self):
        self.restore("registry", "node")
        self.assert_refused(self.stolen, self.first_server)

    def test_the_only_server_learns_it_from_its_own_node(self):
        self.slave.kill()
        self.restore("registry")
        self.assert_refused(self.stolen, self.first_server)

    def test_if_only_an_agent_has_it_the_operator_is_told_what_to_run(self):
        self.slave.kill()
        self.restore("registry", "node")
        self.assert_refused(self.folder / "ca-early", self.first_server)

        def advice():
            problems = self.first_server.api().get("/problems")
            return [one["message"] for one in problems if one["kind"] == "revocation_missing"]

        command = wait_until(advice, "the problem appears")[0].split("`")[1].split()
        self.connect(self.stolen, self.first_server)
        self.first_server.muster(*command[1:])
        self.assert_refused(self.stolen, self.first_server)
        wait_equal(advice, [])


class MachineTest(TheftTest):
    def test_a_machine_that_may_run_no_programs_gets_no_plan_whatever_it_declares(self):
        self.renew(self.agent, "--no-programs")
        self.agent.properties["Muster.Node.RunsPrograms"] = 1
        self.agent.reload()
        self.wait_problems(self.first_server, "installation_failed")
        wait_until(lambda: not is_alive(self.pid), "its program has ended")
        self.assertIs(self.first_server.api().get("/nodes/n")["runs_programs"], False)
        file = self.folder / "app.xml"
        file.write_text(APPLICATION.format(name="s3cret", node="n", pid=1))
        self.assertIn("does not allow it to run programs", self.first_server.muster("app", "add", file, status=1))
        self.assertFalse(Path(self.agent.data, "node/servers/s3cret-1").exists())
        self.agent.consul.register("db", Name="db")
        self.first_server.wait_health({"n/db": "passing"}, "db")

    def test_a_machine_is_an_event_when_it_joins_moves_or_begins_to_run_programs(self):
        joined = [("a", "node"), ("b", "node"), ("b", "replica"), ("n", "node")]
        wait_equal(lambda: sorted(self.events(self.first_server, "machine_joined")), joined)
        for machine in (self.first_server, self.agent):
            machine.stop()
        self.first_server.start()
        self.slave.options.append("--run-programs")
        self.slave.stop()
        self.slave.start()
        thief = Caller(self.client_with(self.steal("n"), Ice__Default__SourceAddress="127.0.0.7"),
                       self.first_server, "n")
        thief.greet_as_node("n")
        self.agent.start()
        wait_equal(lambda: self.events(self.first_server, "machine_moved"),
                   [("n", "node, before at 127.0.0.1"), ("n", "node, before at 127.0.0.7")])
        wait_equal(lambda: self.events(self.first_server, "machine_runs_programs"), [("n", ""), ("b", "")])
        self.assertEqual(sorted(self.events(self.first_server, "machine_joined")), joined)

        self.first_server.muster("app", "remove", "web")
        self.agent.kill()
        self.wait_problems(self.first_server, "agent_missing")
        self.first_server.muster("nodes", "forget", "n")
        self.agent.start()
        wait_equal(lambda: self.events(self.first_server, "machine_joined").count(("n", "node")), 2)


if __name__ == "__main__":
    unittest.main()
