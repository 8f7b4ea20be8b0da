"""`muster agent` with its fixed ports and default addresses, on machines that are network namespaces."""

import json
import re
import shlex
import shutil
import unittest

import test_agent
from support.commands import run
from support.grid import MUSTER
from support.namespaces import Namespaces
from support.privileges import needs_namespaces, needs_users
from support.services import wait_equal


class Machine:
    """A network namespace, in which an agent has its fixed ports. `Namespaces.add` sets `host` and `prefix`."""

    endpoint = None

    def __init__(self, grid, name):
        self.grid, self.name = grid, name
        self.host, self.prefix = None, []

    def start(self, *options):
        agent = self.grid.add_agent(self.name, *options)
        agent.configuration = dict
        agent.start(wait=False, prefix=self.prefix, env={"TMPDIR": self.grid.directory})
        return agent.wait_for(lambda: "Try:" in agent.log() and self.call("127.0.0.1", "catalog/nodes")[0] == 200,
                              "has joined")

    def run(self, *command):
        return run(*self.prefix, "env", "MUSTER_ADDR=", "no_proxy=*", *command)

    def call(self, host, path, body=None, *options):
        """Returns the status and the text of an answer of Consul's interface. A request with a body is a PUT."""
        put = ["-X", "PUT", "-d", json.dumps(body)] if body else []
        output = self.run("curl", "-s", "-w", "%{http_code}", *put, *options, f"http://{host}:8500/v1/{path}").stdout
        return int(output[-3:]), output[:-3]

    def ports(self):
        return {line.split()[4] for line in self.run("ss", "-Hltun").stdout.splitlines()}


@needs_namespaces
class OwnNetworkTest(test_agent.AgentTest):
    """A machine that has only loopback, so the fixed ports are free and no packet leaves."""

    def setUp(self):
        super().setUp()
        self.machine = Machine(self.grid, "a")
        # This also guards the tests below, which name addresses of other machines.
        self.assertEqual(self.machine.run("ip", "-oneline", "link", "show", "up").stdout.count("\n"), 1)

    def test_beyond_loopback_it_needs_tls_or_insecure(self):
        for words in (["--server", "--bind", "10.0.0.1"], ["--server", "--client", "0.0.0.0"],
                      ["--server", "--client", "::"], ["--join", "10.0.0.1", "--bind", "127.0.0.1"]):
            with self.subTest(words=words):
                self.assert_refused(*words, "--data", self.folder / "d", says="--tls")
        self.assert_refused("--dev", "--client", "0.0.0.0", "--insecure", says="loopback")
        self.assertFalse((self.folder / "d").exists())

    def test_a_property_does_not_take_it_beyond_loopback_either(self):
        for words in (["--dev"], ["--server", "--data", self.folder / "d"]):
            for setting in ("--Muster.Agent.Http.Endpoint=0.0.0.0:8500",
                            "--IceGrid.Registry.Internal.Endpoints=tcp -p 4063"):
                with self.subTest(words=words, setting=setting):
                    self.assert_refused(*words, setting, "--print-config", says="loopback")

    def test_what_the_greeting_suggests_works_without_configuration(self):
        agent = self.machine.start("--dev")
        self.addCleanup(agent.stop)  # a killed agent would leave its programs running
        self.assertIn("http://127.0.0.1:8500/ui/", agent.log())
        lines = re.findall(r"^  ((?:muster|curl|dig) .*)", agent.log(), re.MULTILINE)
        *_, entries, records = [self.machine.run(MUSTER, *words[1:]).stdout if words[0] == "muster"
                                else self.machine.run(*words).stdout for words in map(shlex.split, lines)]
        ports = {entry["Service"]["Port"] for entry in json.loads(entries)}
        self.assertEqual(len(ports), 3)
        self.assertEqual(set(map(int, re.findall(r"SRV\s+1 1 (\d+) ", records))), ports)
        self.assertEqual(self.machine.ports(),
                         {f"127.0.0.1:{port}" for port in (4060, 4061, 4062, 4063, 8500, 8600, *ports)})

    @needs_users
    def test_a_user_keeps_the_data_in_the_home_folder(self):
        self.folder.chmod(0o755)
        result = self.machine.run("env", "-u", "XDG_STATE_HOME", "HOME=/home/ann", "setpriv", "--reuid=65534",
                                  shutil.copy(MUSTER, self.folder), "agent", "--server", "--print-config")
        self.assertIn("IceGrid.Node.Data=/home/ann/.local/state/muster-agent/node\n", result.stdout)

    def test_no_check_may_call_a_link_local_or_public_address(self):
        self.machine.start("--server", "--Muster.Agent.Services.CheckNetworks=private,169.254.0.0/16")
        for host, cause in (("169.254.7.7", "link-local"), ("[fe80::7]", "link-local"),
                            ("[::ffff:169.254.7.7]", "link-local"), ("192.0.2.7", "CheckNetworks")):
            for check in ({"HTTP": f"http://{host}:81/"}, {"TCP": f"{host}:81"}, {"GRPC": f"{host}:81"}):
                check["Interval"] = "1s"
                for path, body in (("service", {"Name": "web", "Check": check}), ("check", {"Name": "node", **check})):
                    with self.subTest(body=body):
                        status, text = self.machine.call("127.0.0.1", f"agent/{path}/register", body)
                        self.assertEqual(status, 403, text)
                        self.assertIn(cause, text)
        private = {"Name": "web", "Check": {"TCP": "10.7.7.7:81", "Interval": "1s"}}
        self.assertEqual(self.machine.call("127.0.0.1", "agent/service/register", private)[0], 200)


@needs_namespaces
class TwoMachinesTest(test_agent.AgentTest):
    def setUp(self):
        super().setUp()
        self.network = self.enterContext(Namespaces())
        self.first, self.second = Machine(self.grid, "a"), Machine(self.grid, "n")
        for machine in (self.first, self.second):
            self.network.add(machine)

    def wait_addresses(self, expected):
        wait_equal(lambda: [entry["Service"]["Address"] for entry in
                            json.loads(self.first.call("127.0.0.1", "health/service/web?passing")[1])], expected)

    def test_with_tls_another_machine_needs_a_token(self):
        first, second = self.first, self.second
        server = first.start("--server", "--bind", first.host, "--client", "0.0.0.0",
                             "--tls", self.grid.certificate("a", "--server", "--host", first.host))
        second.start("--join", first.host, "--tls", self.grid.certificate("n", "--host", second.host))
        self.assertEqual(second.call("127.0.0.1", "agent/service/register", {"Name": "web"})[0], 200)
        self.wait_addresses([second.host])
        self.assertEqual(second.call(first.host, "catalog/services")[0], 403)
        self.assertEqual(second.call(first.host, "catalog/services", None, "-H", "X-Forwarded-For: 127.0.0.1")[0], 403)
        self.assertEqual(second.call(first.host, "catalog/services", None, "-H", "X-Consul-Token: " + server.token)[0],
                         200)
        self.assertEqual(first.call(first.host, "catalog/services")[0], 200)
        self.assertEqual(first.ports(), {"127.0.0.1:4060", "0.0.0.0:8500", "0.0.0.0:8600",
                                         *(f"{first.host}:{port}" for port in (4061, 4062, 4063))})
        self.assertEqual(second.ports(), {"127.0.0.1:4060", "127.0.0.1:8500", "127.0.0.1:8600"})

    def test_an_insecure_grid_says_so_trusts_the_network_and_refuses_deployments(self):
        first, second = self.first, self.second
        server = first.start("--server", "--bind", first.host, "--client", "0.0.0.0", "--insecure", "--run-programs")
        agent = second.start("--join", first.host, "--insecure")
        for member in (server, agent):
            self.assertIn("INSECURE: anybody on the network", member.log())
            self.assertIn("runs no programs", member.log())
        self.assertIn("accepts no deployments", server.log())
        self.assertNotIn("accepts no deployments", agent.log(), "a client agent does not know what its grid accepts")
        self.assertEqual(second.call(first.host, "agent/service/register", {"Name": "web"})[0], 200)
        self.wait_addresses([first.host])
        own_port = {"Name": "db", "Check": {"TCP": "127.0.0.1:8500", "Interval": "1s"}}
        self.assertEqual(second.call(first.host, "agent/service/register", own_port)[0], 403)
        self.assertEqual(second.run(MUSTER, "token", "list", "--agent", first.host).returncode, 1)
        result = first.run(MUSTER, "app", "add", self.application("a"), "--wait", "--allow-down")
        self.assertEqual(result.returncode, 1, result.stdout)
        self.assertIn("--insecure", result.stderr)


if __name__ == "__main__":
    unittest.main()
