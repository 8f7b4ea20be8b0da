"""The manual's recipes for resolvers and gRPC: clients reach a service by its name, on two machines."""

import os
import shlex
import shutil
import unittest

from support.commands import run
from support.grid import wait_until
from support.machines import Machine
from support.namespaces import Namespaces
from support.privileges import needs_namespaces
from support.program import Program
from support.recipes import RecipeTest, recipe
from support.run_test import PLAIN_WEB

# A user namespace may have no other user than root.
COMMANDS = recipe("muster run", {" -- ": " --as root --env HOST=0.0.0.0 -- "})
MUSTER_RUN, CURL = map(shlex.split, COMMANDS.splitlines())
CURL_CANNOT_RESOLVE = 6
# It keeps calling, and prints each failure, and each new answer.
GRPC_CLIENT = "import grpc\n" + recipe("channel = grpc") + """
call, seen = channel.unary_unary("/echo/Version"), set()
while True:
    try:
        outcome = call(b"", timeout=10).decode()
    except grpc.RpcError as failure:
        outcome = f"failed: {failure.code()}"
    if outcome not in seen or outcome.startswith("failed"):
        print(outcome, flush=True)
    seen.add(outcome)
"""


@needs_namespaces
class ResolverTest(RecipeTest):
    """The resolver and curl run on the machine `a`, and see `self.etc` in place of /etc."""

    def setUp(self):
        self.network = self.enterContext(Namespaces())
        super().setUp()
        self.etc = self.folder / "etc"
        self.write_etc("nsswitch.conf", "hosts: dns\n")
        # The resolvers look up these users.
        self.write_etc("passwd", "systemd-resolve:x:0:0::/:\nnobody:x:0:0::/:\n")
        other, self.machine = Machine("b"), Machine("a")
        for machine in (self.machine, other):
            self.network.add(machine)
        self.agent = self.start_agent(self.machine, "--server")
        self.start_agent(other, "--join", self.machine.host)
        self.enterContext(self.machine.inside())

    def start_agent(self, machine, *options):
        tls = self.grid.certificate(machine.name, "--server", "--host", machine.host)
        agent = self.grid.add_agent(machine.name, "--bind", machine.host, "--tls", tls, "--run-programs", *options)
        # The agent keeps its default ports, so that the recipes apply unchanged.
        agent.configuration = lambda: {"IceGrid.Node.AllowRunningServersAsRoot": 1}
        agent.http_port, agent.address, agent.consul.port = 8500, "127.0.0.1:8500", 8500
        with machine.inside():
            return agent.start(wait=False).wait_joined()

    def write_etc(self, name, text):
        (self.etc / name).parent.mkdir(parents=True, exist_ok=True)
        (self.etc / name).write_text(text)

    def with_own_etc(self, *command):
        """The environment is empty, so that curl uses no proxy."""
        program = shutil.which(command[0])
        self.assertTrue(program, f"{command[0]} is not on the PATH; ./dev test provides it")
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc && exec env -i "$@"', str(self.etc),
                program, *command[1:]]

    def start_resolver(self, address, *command):
        # On a busy machine, the program may start slowly. Only a failed query is repeated, not one that finds no name.
        self.write_etc("resolv.conf", f"nameserver {address}\noptions attempts:5\n")
        resolver = self.enterContext(Program(*self.with_own_etc(*command)))

        def forwards():
            answer = run("dig", f"@{address}", "a.node.consul").stdout
            assert self.machine.host in answer, (answer, resolver.errors)
            return True
        wait_until(forwards, "the resolver forwards to the agent")

    def assert_curl_wakes(self, server):
        self.assertEqual(set(self.servers("pid").values()), {None})
        result = run(*self.with_own_etc(*CURL))
        self.assertEqual((result.returncode, result.stdout), (0, f"{self.servers('pid')[server]} "),
                         result.stderr + self.grid.last_logs())

    def assert_curl_follows_the_service(self):
        # curl is never repeated, so a resolver that kept this answer, or a later one, would fail the test.
        self.assertEqual(run(*self.with_own_etc(*CURL)).returncode, CURL_CANNOT_RESOLVE)
        self.muster(*MUSTER_RUN[1:])
        self.assertEqual(self.servers("node"), {"web-1": "a", "web-2": "b"})
        self.muster("servers", "disable", "web-2")
        self.assert_curl_wakes("web-1")

        self.muster("servers", "disable", "web-1")
        self.muster("servers", "enable", "web-2")
        self.muster("servers", "stop", "web-1")
        self.assert_curl_wakes("web-2")

    def test_systemd_resolved(self):
        self.write_etc("systemd/resolved.conf.d/muster.conf", recipe("[Resolve]"))
        os.mkdir("/run/systemd")  # needs_namespaces has mounted an empty /run
        self.write_etc("machine-id", 32 * "1" + "\n")
        self.start_resolver("127.0.0.53", "systemd-resolved")
        self.assert_curl_follows_the_service()

    def start_dnsmasq(self):
        self.write_etc("dnsmasq.d/muster.conf", recipe("server="))
        self.start_resolver("127.0.0.1", "dnsmasq", "--no-daemon", "--conf-dir=/etc/dnsmasq.d")

    def test_dnsmasq(self):
        self.start_dnsmasq()
        self.assert_curl_follows_the_service()

    def test_dnsmasq_does_not_follow_the_cname_of_a_service_with_a_host_name(self):
        self.write_etc("dnsmasq.d/external.conf", "host-record=db.example,192.0.2.7\n")
        self.start_dnsmasq()
        self.muster("services", "register", "db", "--port", 5432, "--address", "db.example")

        def answers(name):
            return run("dig", "@127.0.0.1", "+short", name).stdout.split()
        self.assertEqual(answers("db.example"), ["192.0.2.7"])
        self.assertEqual(wait_until(lambda: answers("db.service.consul"), "the service is known"), ["db.example."])

    def start_unbound(self, configuration):
        # This stands in for Debian's unbound.conf. It runs one process, which writes no files.
        self.write_etc("unbound.conf", configuration + 'server:\n  username: ""\n  pidfile: ""\n  directory: ""\n'
                       "  use-syslog: no\n  interface: 127.0.0.1\n")
        self.start_resolver("127.0.0.1", "unbound", "-d", "-c", "/etc/unbound.conf")

    def test_unbound(self):
        self.start_unbound(recipe("server:"))
        self.assert_curl_follows_the_service()

    def test_unbound_does_not_fail_to_prime_its_stub_zone(self):
        """It then asks the address of the zone's name server, which is always at port 53."""
        configuration = self.agent.configuration()
        self.agent.configuration = lambda: {**configuration, "Muster.Agent.Dns.Endpoint": f"{self.machine.host}:53"}
        self.agent.reload()
        self.start_unbound(recipe("server:", {"127.0.0.1@8600": f"{self.machine.host}\n  stub-prime: yes"}))
        self.assertEqual(run("dig", "@127.0.0.1", "+short", "consul", "NS").stdout, "ns.consul.\n")
        self.assert_curl_follows_the_service()

    def test_grpc_has_no_outage_when_its_only_known_copy_stops_or_in_a_rolling_update(self):
        def deploy(version):
            self.muster("run", "rpc", "--copies", 2, "--port", 50051, "--as", "root", "--env", f"VERSION={version}",
                        "--", "./web")
        both = {"a/rpc-1": "passing", "b/rpc-2": "passing"}
        shutil.copyfile(PLAIN_WEB.with_name("grpc_echo.py"), self.web)
        self.start_dnsmasq()
        deploy("v1")
        # A client that has asked in the middle of an update knows only one copy.
        self.muster("servers", "disable", "rpc-1")
        self.muster("servers", "stop", "rpc-1")
        client = self.enterContext(Program(*self.with_own_etc("/usr/bin/python3", "-c", GRPC_CLIENT)))
        client.wait_line("v1")
        self.muster("servers", "enable", "rpc-1")
        self.agent.wait_health(both, "rpc")
        self.muster("servers", "disable", "rpc-2")
        self.muster("servers", "stop", "rpc-2")
        client.wait_line(f"v1 {self.servers('pid')['rpc-1']}$")
        self.muster("servers", "enable", "rpc-2")
        self.agent.wait_health(both, "rpc")
        deploy("v2")
        client.wait_line("v2")
        # Each of the three servers that have stopped may have cancelled the call that it had just received.
        failures = [line for line in client.lines if line.startswith("failed")]
        self.assertEqual(failures, ["failed: StatusCode.CANCELLED"] * min(len(failures), 3))


if __name__ == "__main__":
    unittest.main()
