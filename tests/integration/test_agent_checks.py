"""The checks that only an agent runs: scripts, and TLS under another name. Also its own failures to run a check."""

import contextlib
import json
import os
import resource
import ssl
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.commands import run
from support.grid import wait_until
from support.nodes import is_alive
from support.services import Web, wait_equal


class AgentCheckTest(unittest.TestCase):
    def setUp(self):
        self.addCleanup(os.umask, os.umask(0o022))
        self.grid = self.enterContext(AgentGrid())
        os.chmod(self.grid.directory, 0o755)
        self.folder = Path(self.grid.directory, "services")
        self.folder.mkdir()
        self.file = self.folder / "checks.json"
        self.agent = self.grid.add_server("a", "--services", self.folder)

    def checks(self, field):
        return {name: check[field] for name, check in self.agent.consul.get("agent/checks").items()}


class ScriptTest(AgentCheckTest):
    def setUp(self):
        super().setUp()
        self.agent.options.append("--script-checks")

    def define(self, **commands):
        self.file.write_text(json.dumps({"checks": [
            {"name": name, "args": ["sh", "-c", text], "interval": "100ms"} for name, text in commands.items()]}))

    def refusal(self):
        status, _, text = self.agent.request("PUT", "/v1/agent/reload")
        self.assertEqual(status, 500, text)
        return text

    def test_the_exit_code_is_the_status_and_both_streams_are_the_output(self):
        self.define(good="echo out; echo err > /dev/stderr", weak="exit 1", bad="echo broken; exit 2",
                    killed="kill -9 $$", flood="head -c 1000000 /dev/zero | tr '\\0' x; echo end")
        self.agent.start()
        wait_equal(lambda: all(self.checks("Output")[name] for name in ("bad", "killed")) and self.checks("Status"),
                   {"good": "passing", "weak": "warning", "bad": "critical", "killed": "critical", "flood": "passing"})
        self.assertEqual(self.checks("Output"), {"good": "out\nerr\n", "weak": "exit code 1", "bad": "broken\n",
                                                 "killed": "signal SIGKILL", "flood": "x" * 4092 + "end\n"})
        self.assertEqual(set(self.checks("Type").values()), {"script"})
        self.assertEqual([member["Status"] for member in self.agent.consul.get("agent/members")], [1])
        self.assertNotIn("exit 1", self.agent.request("GET", "/v1/health/state/any")[2])

    def test_files_load_as_in_consul_and_a_skipped_one_is_logged(self):
        self.file.write_bytes(b'{\r"service": {"name": "db",\r"port": 8080.0}\r}')
        (self.folder / ".hidden.json").write_text("{")
        (self.folder / "b.hcl").write_text(r'''advertise_addr_wan_ipv4 = "10.0.0.1"
            check { name = "c" interval = "1s" args = ["printf", "%s", "\x41${A//\\./"_"}"] }''')
        self.agent.start()
        wait_equal(lambda: self.checks("Output"), {"c": r'A${A//\\./"_"}'})
        self.assertEqual(self.agent.consul.get("agent/services")["db"]["Port"], 8080)
        self.assertIn(".hidden.json': this file is skipped", self.agent.log())

    def test_a_script_runs_as_the_user_of_programs_without_the_token_also_after_a_kill(self):
        self.define(who='echo "$(id -u) $MUSTER_TOKEN"')
        expected = {"who": f"{65534 if os.geteuid() == 0 else os.geteuid()} \n"}
        self.agent.start(env={"MUSTER_TOKEN": "secret"})
        wait_equal(lambda: self.checks("Output"), expected)
        self.agent.kill()
        self.define(who="exit 1")
        self.agent.start()
        wait_equal(lambda: self.checks("Status"), {"who": "warning"})

    def test_a_script_that_hangs_is_killed_with_its_children(self):
        command = ["sh", "-c", "setsid sleep 600 & echo $!; wait"]
        check = {"name": "slow", "args": command, "interval": "1h", "timeout": "2s"}
        self.file.write_text(json.dumps({"check": check}))
        self.agent.start()
        cause, child = wait_until(lambda: self.checks("Output")["slow"], "it has timed out").split(": ")
        self.assertEqual((cause, self.checks("Status")), ("no result within 2s", {"slow": "critical"}))
        wait_until(lambda: not is_alive(int(child)), "its child has ended")

    def test_a_script_that_ends_leaves_no_process_behind(self):
        self.define(parent="sleep 600 & echo $!")
        self.agent.start()
        child = wait_until(lambda: self.checks("Output")["parent"], "it has run")
        wait_until(lambda: not is_alive(int(child)), "its child has ended")

    def test_no_request_defines_a_script(self):
        self.agent.start()
        check = {"Name": "x", "Args": ["true"], "Interval": "1s"}
        self.assertIn("not over HTTP", self.agent.consul.put("check/register", check, status=400))
        self.assertIn("not over HTTP", self.agent.consul.register("web", Check=check, status=400))

    def test_a_script_needs_the_option(self):
        self.agent.options.remove("--script-checks")
        self.agent.start()
        self.define(any="true")
        self.assertIn("--script-checks", self.refusal())

    def test_a_file_that_others_can_change_defines_no_script(self):
        self.agent.start()
        self.define(any="true")
        for path, mode in ((self.file, 0o664), (self.folder, 0o1777), (Path(self.grid.directory), 0o777)):
            before = path.stat().st_mode
            path.chmod(mode)
            self.assertIn(f"may write '{path}'", self.refusal())
            path.chmod(before)
        self.agent.consul.put("reload")
        open_folder = Path(self.grid.directory, "open")
        open_folder.mkdir()
        (open_folder / "link").symlink_to(self.file.rename(self.folder / "kept"))
        self.file.symlink_to("../open/link")
        self.agent.consul.put("reload")
        open_folder.chmod(0o777)
        self.assertIn("/open'", self.refusal())
        wait_equal(lambda: self.checks("Status"), {"any": "passing"})


class ConnectionTest(AgentCheckTest):
    def test_a_healthy_server_passes_under_the_name_in_its_certificate(self):
        pem, key = self.folder / "web.pem", self.folder / "web.key"
        run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=web", "-addext",
            "subjectAltName=DNS:web.test", "-keyout", key, "-out", pem)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pem, key)
        web, plain = self.enterContext(Web(tls=tls)), self.enterContext(Web())
        self.agent.start(env={"SSL_CERT_FILE": str(pem)})
        named = {"TLSServerName": "web.test"}
        for name, check in (("named", {"HTTP": web.url, **named}), ("unnamed", {"HTTP": web.url}),
                            ("other", {"HTTP": web.url, "TLSServerName": "other.test"}),
                            ("tcp", {"TCP": f"127.0.0.1:{web.server_port}", "TCPUseTLS": True, **named}),
                            ("plain", {"TCP": f"127.0.0.1:{plain.server_port}", "TCPUseTLS": True, "Timeout": "1s"})):
            self.agent.consul.put("check/register", {"Name": name, "Interval": "100ms", **check})
        expected = {"named": "passing", "unnamed": "critical", "other": "critical", "tcp": "passing",
                    "plain": "critical"}
        wait_equal(lambda: all(self.checks("Output").values()) and self.checks("Status"), expected)
        self.agent.kill()
        self.agent.start(env={"SSL_CERT_FILE": str(pem)})
        count = len(web.requests)
        wait_until(lambda: len(web.requests) > count + 2, "the stored check runs")
        self.assertEqual(self.checks("Status"), expected)

    @contextlib.contextmanager
    def without_files(self):
        limits = resource.prlimit(self.agent.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(self.agent.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        yield
        resource.prlimit(self.agent.process.pid, resource.RLIMIT_NOFILE, limits)

    def test_an_agent_without_files_does_not_blame_a_healthy_service(self):
        web = self.enterContext(Web())
        self.agent.start().consul.register("web", Check={"HTTP": web.url, "Interval": "100ms"})
        self.agent.wait_health({"a/web": "passing"})
        with self.without_files():
            self.agent.wait_log("check_not_run")
        count = len(web.requests)
        wait_until(lambda: len(web.requests) > count, "the check runs again")
        self.assertNotIn("detail=critical", self.agent.log())


if __name__ == "__main__":
    unittest.main()
