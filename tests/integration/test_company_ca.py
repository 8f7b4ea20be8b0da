"""Agents with certificates that do not come from `muster tls`."""

import re
import signal
import socket
import ssl
import subprocess
from pathlib import Path

import test_agent
from support.certificates import CompanyCA, properties_for
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.ports import free_port
from support.program import Program

GUIDE = Path(__file__).resolve().parents[2] / "docs/guide/agents.md"


class CompanyCATest(test_agent.AgentTest):
    def setUp(self):
        super().setUp()
        self.ca = CompanyCA(self.folder / "company")
        self.ca.add("upper", "root")
        self.ca.add("lower", "upper")

    def start_alone(self, name, **certificate):
        return self.grid.add_server(name, "--tls", self.ca.issue(name, **certificate)).start(wait=False)

    def wait_problem(self, server, text):
        server.wait_log("event=problem_found kind=certificate_")
        wait_until(lambda: text in " ".join(server.muster("status", status=3).split()), f"the status has {text!r}")

    def follow_recipe(self, name, role):
        section = GUIDE.read_text().split("### Use certificates from another CA")[1]
        request, assembly = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)[:2]
        out = self.folder / f"recipe-{name}"
        out.mkdir()
        subprocess.run(["sh", "-ec", request.replace("server/CN=a", f"{role}/CN={name}")], cwd=out, check=True,
                       capture_output=True)
        self.ca.sign(out / "request.pem", out / "signed.pem", "lower")
        (out / "signed.pem").write_text((out / "signed.pem").read_text().rstrip())  # as Vault writes it
        (out / "intermediates.pem").write_text(self.ca.text_of("lower", "upper"))
        (out / "root.pem").write_text(self.ca.text_of("root"))
        subprocess.run(["sh", "-ec", assembly], cwd=out, check=True)
        return out

    def admits_at_server_endpoints(self, server, directory):
        context = ssl.create_default_context(cafile=self.ca.directory / "root")
        context.check_hostname, context.verify_flags = False, ssl.VERIFY_DEFAULT
        if directory:
            context.load_cert_chain(directory / "cert.pem", directory / "key.pem")
        with socket.create_connection(("127.0.0.1", server.server_port), WAIT_MAX_S) as plain:
            with context.wrap_socket(plain) as connection:
                try:
                    return connection.recv(4) == b"IceP"
                except (ssl.SSLError, ConnectionResetError):
                    return False

    def test_the_guides_recipe_gives_a_grid_with_two_intermediates_and_a_second_ou(self):
        master = self.grid.add_server("a", "--tls", self.follow_recipe("a", "server")).start()
        slave = self.grid.add_server("b", master, "--tls", self.follow_recipe("b", "server")).start()
        files = self.follow_recipe("n", "agent")
        agent = self.grid.add_agent("n", master, "--tls", files).start()
        agent.consul.register("w")
        slave.wait_health({"n/w": "passing"})
        self.assertTrue(self.admits_at_server_endpoints(master, files))
        self.assertNotIn("certificate", master.muster("status"))

    def test_a_missing_line_break_between_two_certificates_is_named(self):
        files = self.ca.issue("a", issuer="upper")
        (files / "cert.pem").write_text(self.ca.text_of("a").rstrip() + self.ca.text_of("upper"))
        self.assert_refused("--server", "--tls", files, "--data", self.folder / "a", says="lacks a line break")

    def test_a_server_agent_joins_a_cluster_of_actors_with_its_certificate(self):
        address = f"127.0.0.1:{free_port()}"
        server = self.grid.add_server("a", "--tls", self.ca.issue("a"), "--cluster.name=shop",
                                      f"--cluster.listen={address}", f"--cluster.seeds={address}").start()
        certificate = [f"--{name}={value}" for name, value in properties_for(self.ca.issue("b")).items()]
        with Program(MUSTER, "receptionist", "--cluster.name=shop", "--listen=127.0.0.1:0", f"--seed={address}",
                     *certificate) as member:
            member.write_line("register printers laser")
            wait_until(lambda: "printers" in server.muster("cluster", "keys"), "the replica has the member's key")
        self.assertRegex(server.muster("cluster", "members"), r"(?m)^a +up")
        self.assertNotIn("has no effect", server.log())

    def test_a_slave_whose_certificate_has_expired_does_not_replace_a_working_master(self):
        master = self.start_alone("a").wait_joined()
        self.grid.add_server("b", master, "--tls", self.ca.issue("b", ends=15 / 86400)).start()
        wait_until(lambda: any(one["subject_type"] == "replica" and "has expired" in one["message"]
                               for one in master.api().get("/problems")), "the master knows of the expiry")
        self.assertIn("replace its certificate", master.muster("replicas", "promote", "b", status=1))
        self.assertRegex(master.muster("replicas", "list"), r"a +master")

    def test_a_second_ou_or_another_ca_gives_no_role(self):
        server = self.start_alone("a").wait_joined()
        self.assertTrue(self.admits_at_server_endpoints(server, self.ca.issue("x", "/OU=agent/OU=Platform")))
        for units in ("", "/OU=Platform", "/OU=servers/OU=Platform", "/OU=x,OU=server", "/O=server"):
            self.assertFalse(self.admits_at_server_endpoints(server, self.ca.issue("x", units)), units)
        self.assertFalse(self.admits_at_server_endpoints(server, None))
        foreign = CompanyCA(self.folder / "foreign").issue("x", chain=["root"])
        self.assertFalse(self.admits_at_server_endpoints(server, foreign))

    def test_an_equals_sign_in_a_subject_does_not_hang_the_connection(self):
        server = self.start_alone("a", units="/O=Example, Inc./OU=team=core/OU=server").wait_joined()
        self.assertTrue(self.admits_at_server_endpoints(server, self.ca.issue("x", "/OU=team=core/OU=agent")))

    def test_the_operators_own_rules_stay(self):
        server = self.grid.add_server("a", "--tls", self.ca.issue("a"), IceSSL__VerifyDepthMax=3,
                                      IceSSL__TrustOnly__Server__IceGrid__Registry__Server="CN=x").start()
        self.assertTrue(self.admits_at_server_endpoints(server, self.ca.issue("x", units="")))
        too_long = self.ca.issue("x", issuer="lower", chain=["lower", "upper"])
        self.assertFalse(self.admits_at_server_endpoints(server, too_long))

    def test_an_agent_that_cannot_connect_to_itself_does_not_report_no_problems(self):
        servers = {"add its issuer '/CN=root'": self.start_alone("a", issuer="upper", trusted=["upper"]),
                   "the issuer '/CN=upper' is missing": self.start_alone("b", issuer="upper"),
                   "clientAuth": self.start_alone("c", usage="serverAuth")}
        for remedy, server in servers.items():
            self.wait_problem(server, remedy)
            self.assertIn("kind=certificate_unusable", server.log())

    def test_the_warning_covers_the_ca_and_spares_a_fresh_certificate_for_one_day(self):
        self.ca.add("aged", "root", ends=1)
        doomed, fresh = self.start_alone("a", issuer="aged", chain=["aged"]), self.start_alone("b", begins=0, ends=1)
        self.wait_problem(doomed, "'/CN=aged' in its chain expires at")
        self.assertNotIn("certificate", fresh.wait_joined().muster("status"))

    def test_an_agent_without_a_replica_needs_no_server_authentication(self):
        server = self.start_alone("a").wait_joined()
        agent = self.grid.add_agent("n", server, "--tls", self.ca.issue("n", "/OU=agent", usage="clientAuth")).start()
        self.assertNotIn("event=certificate_", agent.reload().log())

    def test_a_reload_is_rejected_only_if_it_would_lose_a_usable_certificate(self):
        server = self.start_alone("a", issuer="upper")
        server.wait_log("Muster agent '")
        server.signal(signal.SIGUSR2)
        server.wait_for(lambda: server.log().count("Muster agent '") == 2, "has reloaded")
        self.ca.issue("a", issuer="upper", chain=["upper"])
        self.assertNotIn("certificate", server.reload().muster("status"))
        self.ca.issue("a", usage="serverAuth")
        server.signal(signal.SIGUSR2)
        server.wait_log("event=reload_refused")
        self.assertIn("clientAuth", server.log())
