"""Everyday jobs on machines: replacing one, renewing its certificate, forgetting it, and shrinking the grid."""

import json
import os
import shutil
import signal
import subprocess
import time
import unittest
from pathlib import Path

from support.agents import AgentGrid, AgentProcess
from support.arbiters import Etcd
from support.bootstrapped_grid import APPLICATION, BootstrappedGridTest
from support.certificates import CompanyCA
from support.commands import muster, run
from support.equal_servers import replicas_at
from support.grid import wait_until
from support.ports import free_port
from support.run_test import RunTest, ask
from support.services import wait_equal

FOREVER = ("tail", "-f", f"--pid={os.getpid()}", "/dev/null")


class ReplaceTest(RunTest):
    """The server agent `a` and the agents `b` and `c` run programs."""

    def setUp(self):
        super().setUp()
        self.start_server()
        self.old = self.grid.add_agent("b", self.agent, "--run-programs").start()
        self.new = self.grid.add_agent("c", self.agent, "--run-programs").start()

    def run_web(self, *options):
        self.muster("run", "web", "--delay", 0, *options, "--", "./web", "port={port}")

    def run_worker(self, name, *options, program=FOREVER):
        self.muster("run", name, "--delay", 0, "--check", "none", *options, "--", *program)

    def replace(self, *options, status=0):
        return self.muster("nodes", "replace", "b", "c", *options, status=status)

    def application(self):
        return self.agent.api(self.agent.token).get("/applications/web")

    def test_the_copies_of_a_dead_machine_move_with_their_settings(self):
        self.run_web("--copies", 3, "--on", "a,b,c", "--env", "V=1", "--stable", "100ms")
        self.run_worker("elsewhere", "--on", "a")
        self.muster("run", "elsewhere", "--copies", 1, "--on", "a,b")
        self.run_worker("stopped", "--on", "b")
        self.muster("run", "stopped", "--copies", 0)
        pids, strategy = self.servers("pid"), self.application()["strategy"]
        self.old.kill()
        os.kill(pids.pop("web-2"), signal.SIGKILL)
        wait_until(lambda: "node_down b" in self.problems(), "b is down")
        self.assertIn("web-2: would move to 'c'", self.replace("--dry-run"))
        self.assertEqual(self.servers("node")["web-2"], "b")

        self.assertEqual(self.replace().splitlines(),
                         ["web-2: moved to 'c'", "The programs' files and data stay on node 'b'.",
                          "muster nodes replace: warning: node 'b' is unreachable, so these servers may keep running "
                          "there until it connects: web-2"])
        self.assertEqual(self.servers("node"), {"elsewhere-1": "a", "web-1": "a", "web-2": "c", "web-3": "c"})
        self.assertLess(pids.items(), self.servers("pid").items(), "the other copies keep running")
        self.assertEqual([ask(port)["environment"]["V"] for port in self.wait_ports(3)], ["1"] * 3)
        self.assertEqual(self.application()["strategy"], strategy)
        self.assertEqual(json.loads(self.replace("--json")), {"moved": [], "remaining": [], "dry_run": False})
        for name in ("web", "elsewhere"):
            self.assertIn("Nothing has changed", self.muster("run", name, "--keep"))
        self.muster("run", "stopped", "--copies", 1)
        self.assertEqual(self.servers("node")["stopped-1"], "c")

        wait_equal(lambda: self.muster("nodes", "forget", "b"), "b: forgotten\n")
        self.assertEqual(self.muster("nodes", "forget", "b"), "b: already forgotten, or never known\n")
        wait_equal(self.problems, {})

    def test_a_drained_machine_keeps_the_data_of_its_copies(self):
        self.run_web("--copies", 2, "--on", "a,b", "--start-first")
        pid = self.servers("pid")["web-1"]
        file = self.old.data / "node/servers/web-2/data/orders"
        file.parent.mkdir(exist_ok=True)
        file.write_text("42")
        self.muster("nodes", "drain", "b", "--delay", 0)
        self.replace()
        self.assertEqual(self.servers("node"), {"web-1": "a", "web-2": "c"})
        self.wait_ports(2)
        self.assertEqual((self.servers("pid")["web-1"], file.read_text()), (pid, "42"))

    def test_the_only_copy_of_a_start_first_program_starts_before_it_stops(self):
        self.run_web("--on", "b", "--start-first")
        self.assertIn("web-1: moved to 'c' as web-1b", self.replace())
        self.assertEqual(self.servers("node"), {"web-1b": "c"})

    def test_a_node_that_cannot_take_copies_is_refused(self):
        self.run_web("--on", "b")
        self.grid.add_agent("idle", self.agent).start()
        self.muster("nodes", "drain", "c", "--delay", 0)
        for new, status, words in (("b", 2, "different nodes"), ("c", 1, "is drained"), ("x", 1, "no node 'x'"),
                                   ("idle", 1, "runs no programs")):
            self.assertIn(words, self.muster("nodes", "replace", "b", new, status=status))
        reader = self.muster("token", "create", "reader").strip()
        self.assertIn("administrator", self.agent.muster("nodes", "replace", "b", "a", token=reader, status=1))
        self.assertEqual(self.servers("node"), {"web-1": "b"})

    def test_what_cannot_move_is_named_and_the_rest_moves(self):
        self.run_worker("fixed", "--copies", 2, "--on", "b,c", "--port", free_port())
        script = self.folder / "script"
        script.write_text(f"#!/bin/sh\nexec {' '.join(FOREVER)}\n")
        script.chmod(0o755)
        self.run_worker("lacking", "--on", "b", program=[script])
        script.unlink()
        file = self.folder / "app.xml"
        file.write_text(APPLICATION.format(name="shop", node="b", pid=os.getpid()))
        self.muster("app", "add", file, "--wait")
        printed = self.muster("run", "edited", "--print", "--on", "b", "--check", "none", "--", *FOREVER)
        file.write_text(printed.replace("</application>", '<variable name="mine" value="1"/></application>'))
        self.muster("app", "add", file, "--wait")
        self.run_web("--on", "b")
        pids = self.servers("pid")

        self.assertIn("fixed port", self.replace("--dry-run", status=1))
        output = self.replace(status=1)
        for words in ("cannot move 'fixed': it has a fixed port", "cannot move 'lacking'", "web-1: moved to 'c'",
                      "cannot move 'edited': its descriptor has been edited",
                      "server 'shop-1' of application 'shop' stays on node 'b'; change its node"):
            self.assertIn(words, output)
        del pids["web-1"]
        self.assertLess(pids.items(), self.servers("pid").items(), "the servers that stay keep running")

    def test_the_last_available_instance_moves_only_with_allow_down(self):
        self.run_web("--copies", 2, "--on", "a,b")
        self.muster("nodes", "drain", "a", "--delay", 0)
        self.assertIn("--allow-down", self.replace(status=1))
        self.assertEqual(self.servers("node")["web-2"], "b")
        self.replace("--allow-down")
        self.assertEqual(self.servers("node")["web-2"], "c")

    def start_gated(self, *words):
        """Starts a command whose rollout waits until the test creates the file `open`."""
        (self.folder / "open").unlink()
        return self.start_command(*words, until=lambda: self.application()["rollout"])

    def start_command(self, *words, until):
        process = self.enterContext(subprocess.Popen(self.command(*words), stdout=subprocess.PIPE,
                                                     stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        wait_until(until, "the command is under way")
        return process

    def replace_during_rollout(self):
        process = self.start_command("nodes", "replace", "b", "c", until=lambda: True)
        self.assertIn("has not finished the rollout", process.stderr.readline())
        (self.folder / "open").touch()
        self.assertEqual(process.wait(), 0, process.stderr.read())
        self.assertIsNone(self.application()["rollout"])
        self.assertEqual(self.servers("node"), {"web-1": "a", "web-2": "c"})

    def run_gated_web(self):
        (self.folder / "open").touch()
        self.muster("run", "web", "--copies", 2, "--on", "a,b", "--delay", 0, "--", "./web", "port={port}", "gate=open")

    def test_a_repetition_waits_for_the_rollout_of_an_interrupted_command(self):
        self.run_gated_web()
        first = self.start_gated("nodes", "replace", "b", "c")
        wait_until(lambda: self.servers("node")["web-2"] == "c", "the copy is being tested on c")
        first.kill()
        self.replace_during_rollout()

    def test_the_update_of_another_operator_is_not_lost(self):
        self.run_gated_web()
        other = self.start_gated("run", "web", "--keep", "--env", "V=2")
        self.replace_during_rollout()
        other.wait()
        self.assertEqual([ask(port)["environment"]["V"] for port in self.wait_ports(2)], ["2"] * 2)

    def test_an_agent_that_has_just_died_is_not_reported_as_already_forgotten(self):
        self.old.kill()
        wait_equal(lambda: self.muster("nodes", "forget", "b"), "b: forgotten\n")


def openssl_text(folder, *options):
    return run("openssl", "x509", "-in", Path(folder, "cert.pem"), "-noout", *options).stdout


class RenewTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory)
        self.out = self.folder / "new"

    def renew(self, existing, *options, authority="ca", status=0):
        return muster("tls", "renew", existing, "--ca", self.folder / authority, "--out", self.out, *options,
                      status=status)

    def assert_renewed(self, existing):
        same = ("-subject", "-ext", "subjectAltName,keyUsage,extendedKeyUsage,basicConstraints")
        self.assertEqual(openssl_text(self.out, *same), openssl_text(existing, *same))
        key = run("openssl", "pkey", "-in", self.out / "key.pem", "-pubout").stdout
        self.assertEqual(openssl_text(self.out, "-pubkey"), key)
        self.assertNotEqual(openssl_text(existing, "-pubkey"), key)
        verified = run("openssl", "verify", "-CAfile", self.out / "ca.pem", self.out / "cert.pem")
        self.assertEqual(verified.returncode, 0, verified.stderr)

    def test_the_name_role_hosts_restrictions_and_lifetime_stay(self):
        existing = self.grid.certificate("a", "--server", "--no-programs", "--host", "10.0.0.1,fd00::1,*.example.org",
                                         "--days", "30")
        before = {file: file.read_bytes() for file in existing.iterdir()}
        days = [time.strftime("%F", time.gmtime(time.time() + 30 * 86400 + later_s)) for later_s in (0, 600)]
        renewed = json.loads(self.renew(existing, "--json"))
        self.assertIn(renewed.pop("valid_until"), days)
        self.assertEqual(renewed, {"folder": str(self.out), "name": "a", "role": "server", "may_run_programs": False,
                                   "hosts": ["10.0.0.1", "fd00::1", "*.example.org", "a", "localhost", "127.0.0.1",
                                             "::1"]})
        self.assert_renewed(existing)
        self.out = existing
        self.assertIn("never replaced", self.renew(existing, status=1))
        self.assertEqual({file: file.read_bytes() for file in existing.iterdir()}, before)

    def test_an_expired_certificate_of_another_tool_keeps_its_subject_and_its_key_usage(self):
        company = CompanyCA(self.folder / "ca")
        existing = company.issue("n", units="/O=Example/OU=agent/OU=Shop", usage="clientAuth", ends=-1)
        shutil.copy(company.directory / "root", company.directory / "ca.pem")
        shutil.copy(company.directory / "root.key", company.directory / "ca-key.pem")
        self.renew(existing / "cert.pem", "--days", "5")
        self.assert_renewed(existing)

    def test_a_certificate_of_another_ca_needs_that_ca_to_be_named(self):
        own, foreign = self.grid.certificate("a"), self.grid.certificate("b", "--server", authority="other")
        self.assertIn("has not signed", self.renew(foreign, status=1))
        self.assertIn("has not signed", self.renew(own, "--old-ca", self.folder / "other", status=1))
        for file, words in (("ca/ca.pem", "lacks a name"), ("ca/ca-key.pem", "no certificate"), ("none", "none")):
            self.assertIn(words, self.renew(self.folder / file, status=1))
        self.assertFalse(self.out.exists())
        self.renew(foreign, "--old-ca", self.folder / "other")
        self.assert_renewed(foreign)
        self.assertEqual((self.out / "ca.pem").read_text(), (own / "ca.pem").read_text())


class CertificateInUseTest(BootstrappedGridTest):
    def listed(self):
        return {node["name"]: node for node in json.loads(self.first_server.muster("nodes", "list", "--json"))}

    def test_the_list_shows_addresses_and_the_renewed_certificate_of_a_revoked_machine(self):
        self.add("far", self.first_server, "--advertise", "127.0.0.9").start()
        self.assertEqual({name: node["address"] for name, node in self.listed().items()},
                         {"a": "127.0.0.1", "b": "127.0.0.1", "n": "127.0.0.1", "far": "127.0.0.9"})
        for name in "abn":
            end = openssl_text(self.folder / f"ca-{name}", "-enddate", "-dateopt", "iso_8601").strip()
            self.assertEqual(self.listed()[name]["certificate_expires"],
                             end.removeprefix("notAfter=").replace(" ", "T").replace("Z", ".000Z"))

        self.first_server.muster("nodes", "revoke", "n")
        wait_equal(lambda: (self.listed()["n"]["state"], self.listed()["n"]["certificate_expires"]), ("down", None))
        renewed = json.loads(muster("tls", "renew", self.folder / "ca-n", "--ca", self.folder / "ca", "--out",
                                    self.folder / "new", "--days", "100", "--json"))
        shutil.copytree(self.folder / "new", self.folder / "ca-n", dirs_exist_ok=True)
        self.agent.reload()
        self.first_server.wait_health({"n/web-1": "passing"})
        self.assertRegex(self.first_server.muster("nodes", "list"),
                         rf"(?s)ADDRESS +CERTIFICATE EXPIRES\n.*\nn +up [^\n]* 127.0.0.1 +{renewed['valid_until']}\n")


class ShrinkTest(unittest.TestCase):
    """Follows the guide, and shrinks a grid of the server agents `a`, `b` and `c` and the agent `n` to one of them."""

    def start_grid(self, *options):
        self.grid = self.enterContext(AgentGrid())
        os.chmod(self.grid.directory, 0o755)
        self.servers = [self.grid.add_server(name, "--run-programs", "--tls", self.grid.certificate(name, "--server"),
                                             *options) for name in "abc"]
        self.agent = self.grid.add_agent("n", "--tls", self.grid.certificate("n"))
        for machine in (*self.servers, self.agent):
            machine.servers = self.servers
            machine.start(wait=False)
        for server in self.servers:
            server.wait_listening()
        if not options:
            self.servers[0].muster("bootstrap")
        [master] = wait_until(lambda: [one for one in self.servers if (one.data / "admin-token").exists()], "a master")
        self.token = master.token
        self.kept, slave = (one for one in self.servers if one is not master)
        self.leaving = [master, slave]
        wait_equal(lambda: len([one for one in master.api().get("/nodes") if one["state"] == "up"]), 4)
        self.wait_clean()
        self.muster("run", "web", "--copies", 3, "--delay", 0, "--check", "none", "--dir", "/", "--", *FOREVER)

    def muster(self, *words):
        return self.kept.muster(*words, token=self.token)

    def wait_clean(self):
        def problems():
            found = json.loads(self.muster("status", "--json"))["problems"]
            return [one["message"] for one in found if one["kind"] != "disk_filling"]
        wait_equal(problems, [])

    def retire(self, server, end):
        self.muster("nodes", "replace", server.name, self.kept.name)
        end(server)
        wait_until(lambda: self.muster("replicas", "forget", server.name), "the master has forgotten it")
        self.servers.remove(server)  # from the --join of every machine, at its next start
        self.wait_clean()

    def assert_stays_clean(self, name):
        """Restarts all machines, and makes a change."""
        self.kept.stop()
        self.kept.start()
        self.agent.wait_joined()
        self.wait_clean()
        self.agent.stop()
        self.agent.start()
        self.muster("token", "create", name)
        self.agent.wait_health({f"{self.kept.name}/web-{number}": "passing" for number in (1, 2, 3)})
        self.wait_clean()
        log_size = len(self.kept.log())
        wait_until(lambda: self.kept.api().get("/servers/web-1")["uptime_s"] >= 15, "absent machines would be missed")
        self.assertNotRegex(self.kept.log()[log_size:], "problem_found kind=(?!disk_filling)")
        self.wait_clean()
        self.assertEqual(replicas_at(self.kept), {self.kept.name: "master active"})

    def shrink(self, end=AgentProcess.stop):
        self.muster("replicas", "promote", self.kept.name)
        self.wait_clean()
        for server in self.leaving:
            self.retire(server, end)

    def test_without_an_arbiter(self):
        self.start_grid()
        self.shrink()
        self.assert_stays_clean("first")

    def test_killed_servers_whose_addresses_stay_in_join_are_not_missed(self):
        self.start_grid()
        self.kept.servers = self.agent.servers = list(self.servers)
        self.shrink(end=AgentProcess.kill)
        self.assert_stays_clean("first")

    def test_with_an_arbiter_that_is_removed_at_the_end(self):
        etcd = self.enterContext(Etcd())
        self.start_grid("--etcd", etcd.endpoints[0])
        self.shrink()
        self.assert_stays_clean("first")
        self.muster("replicas", "pause")
        self.kept.stop()
        etcd.delete("icegrid")
        etcd.kill()
        del self.kept.options[-2:]
        self.kept.start()
        self.assert_stays_clean("second")

    def test_a_server_agent_can_stay_as_an_ordinary_agent(self):
        self.start_grid()
        self.shrink()
        former = self.leaving[0]
        former.options.remove("--server")
        shutil.rmtree(former.data / "registry")
        former.start()
        self.assert_stays_clean("first")
        self.assertIn(former.name, self.muster("nodes", "list", "--quiet").split())


if __name__ == "__main__":
    unittest.main()
