"""The behaviours of docs/guide/replication.md, with the clients, servers and tools of Ice 3.8."""

import getpass
import os
import shlex
import unittest
from pathlib import Path

from support.certificates import Authority
from support.commands import muster, run
from support.grid import wait_until
from support.node_test import NodeTest
from support.ports import free_port
from support.program import Program

ICE_38 = Path(os.environ["MUSTER_ICE_38"])
EXAMPLE = Path(__file__).resolve().parents[2] / "examples" / "grid"
# Evaluates each line of its input, and prints the value or the type of the exception.
EVALUATOR = """
import sys, time, Ice, IceGrid, Glacier2
assert Ice.intVersion() // 100 == 308
with Ice.initialize(sys.argv) as client:
    client.getProperties().parseCommandLineOptions("Own", sys.argv)
    hello = Ice.ObjectPrx(client, "hello").ice_locatorCacheTimeout(0)
    for line in sys.stdin:
        try:
            print(repr(eval(line)), flush=True)
        except Exception as failure:
            print(type(failure).__name__, flush=True)
"""
SEAT = """<icegrid><application name="Seats"><node name="node-1"><server id="hall" exe="/bin/true">
  <adapter name="Hall" endpoints="tcp"><allocatable identity="seat" type="::Seat"/></adapter>
</server></node></application></icegrid>"""


class Ice38Test(NodeTest):
    def setUp(self):
        super().setUp()
        self.master, self.slave = self.grid.add("Master"), self.grid.add("slave1")
        self.instance = self.grid.instance

    def start_all(self):
        self.master.start()
        self.slave.start()
        self.node = self.grid.add_node("node-1", IceGrid__Node__AllowRunningServersAsRoot=1).start()
        server = self.grid.programs / "server.py"
        server.write_text(f'#!/bin/sh\nexec {shlex.join([f"{ICE_38}/python3", f"{EXAMPLE}/server.py"])} "$@"\n')
        server.chmod(0o755)
        self.icegridadmin(f'application add "{EXAMPLE}/hello.xml" second "folder={self.grid.programs}" '
                          f'user={getpass.getuser()}')

    def icegridadmin(self, command, *options, status=0):
        result = run(ICE_38 / "icegridadmin", f"--Ice.Default.Locator={self.grid.locator}", "-u", "me", "-p", "any",
                     *options, "-e", command)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def greet(self, *replicas):
        result = run(ICE_38 / "python3", EXAMPLE / "client.py",
                     f"--Ice.Default.Locator={self.grid.locator_of(*replicas)}")
        return result.stdout + result.stderr

    def client(self, *options):
        """Returns a function that evaluates an expression in a client."""
        program = self.enterContext(Program(f"{ICE_38}/python3", "-c", EVALUATOR,
                                            f"--Ice.Default.Locator={self.grid.locator}", *options))

        def evaluate(expression):
            count = len(program.lines)
            program.write_line(expression)
            return program.wait_line(".+", after=count)[0]
        return evaluate

    def test_each_replica_locates_and_starts_the_members_of_a_group(self):
        self.start_all()
        self.assertCountEqual(self.icegridadmin("registry list").split(), ["Master", "slave1"])
        for replica in (self.master, self.slave):
            for name in ("hello-1", "hello-2"):
                wait_until(lambda: f"Hello, world! This is {name}," in self.greet(replica), f"{name} answers")
            self.icegridadmin("server stop hello-1; server stop hello-2", "-r", replica.name)
        self.icegridadmin("application remove Hello")
        self.assertIn("does not answer: NotRegisteredException", self.greet(self.slave))

    def test_a_slave_serves_without_the_master_and_takes_changes_after_its_promotion(self):
        self.start_all()
        client = self.client()
        query = f"IceGrid.QueryPrx(client, '{self.instance}/Query').findObjectByType('::Demo::Hello')"
        self.assertRegex(client(query), "hello.* @ HelloGroup")
        self.master.kill()
        self.assertRegex(client(query), "hello.* @ HelloGroup")
        self.icegridadmin("server disable hello-1", "-r", "slave1")
        self.assertIn("hello-2", self.greet(self.master, self.slave))
        self.assertIn("master", self.icegridadmin("application remove Hello", "-r", "slave1", status=1))
        wait_until(lambda: muster("replicas", "promote", "slave1", "--locator", self.grid.locator), "it is promoted")
        self.icegridadmin("application remove Hello")

    def test_the_client_does_not_refuse_the_configuration_of_the_demo(self):
        self.start_all()
        script = 'source "$1" && data=$2 locator=$3 password=secret write_client_configs'
        run("bash", "-c", script, "bash", EXAMPLE.parents[1] / "tools/demo/grid.sh",
            self.grid.scratch, self.grid.locator).check_returncode()
        result = run(ICE_38 / "python3", EXAMPLE / "client.py", f"--Ice.Config={self.grid.scratch}/locator.conf")
        self.assertIn("Hello, world!", result.stdout + result.stderr)

    def test_a_slave_forwards_a_registration(self):
        self.start_all()
        server = self.client(f"--Ice.Default.Locator={self.grid.locator_of(self.slave)}", "--Own.AdapterId=own",
                             "--Own.Endpoints=tcp -h 127.0.0.1")
        self.assertEqual(server("client.createObjectAdapter('Own').activate()"), "None")
        self.assertIn("tcp -h 127.0.0.1", self.icegridadmin("adapter endpoints own"))

    def test_an_idle_client_with_a_long_idle_timeout_keeps_its_session_and_its_allocation(self):
        self.grid.properties["Ice.Connection.Server.IdleTimeout"] = 120
        self.start_all()
        (self.grid.scratch / "seat.xml").write_text(SEAT)
        self.icegridadmin(f'application add "{self.grid.scratch}/seat.xml"')
        client = self.client("--Ice.Connection.Client.IdleTimeout=120")
        create = "(session := IceGrid.RegistryPrx(client, '{}/{}').createSession('me', 'any'))".format
        self.assertEqual(client(create(self.instance, "Registry-slave1")), "PermissionDeniedException")
        client(create(self.instance, "Registry"))
        self.assertEqual(client("session.allocateObjectByType('::Seat').ice_getIdentity().name"), "'seat'")
        client("time.sleep(50)")  # with the default SessionTimeout, a session ends after a silence of 45 s
        self.assertEqual(client("session.releaseObject(Ice.Identity('seat'))"), "None")

    def test_a_router_with_a_short_idle_timeout_gets_and_keeps_a_session(self):
        self.grid.properties |= {"Ice.Connection.Server.IdleTimeout": 4,
                                 "IceGrid.Registry.SessionManager.Endpoints": "tcp -h 127.0.0.1"}
        self.start_all()
        endpoint = f"tcp -h 127.0.0.1 -p {free_port()}"
        router = self.enterContext(Program(
            f"{ICE_38}/glacier2router", f"--Glacier2.Client.Endpoints={endpoint}", "--Ice.PrintAdapterReady=1",
            f"--Ice.Default.Locator={self.grid.locator}", f"--Glacier2.SessionManager={self.instance}/SessionManager",
            "--Glacier2.PermissionsVerifier=Glacier2/NullPermissionsVerifier", "--Ice.Connection.Client.IdleTimeout=4"))
        router.wait_line("Glacier2.Client ready")
        client = self.client("--Ice.Default.Locator=", f"--Ice.Default.Router=Glacier2/router:{endpoint}")
        client("(session := Glacier2.RouterPrx.uncheckedCast(client.getDefaultRouter()).createSession('me', 'any'))")
        client("time.sleep(12)")
        self.assertEqual(client("session.ice_ping(), hello.ice_ping()"), "(None, None)")

    def test_multicast_replaces_the_list_of_replicas(self):
        port = free_port()
        self.grid.properties |= {f"IceGrid.Registry.Discovery.{name}": value for name, value in
                                 (("Enabled", 1), ("Interface", "127.0.0.1"), ("Port", port))}
        self.start_all()
        client = self.client("--Ice.Default.Locator=", "--Ice.Plugin.IceLocatorDiscovery=1",
                             "--IceLocatorDiscovery.Interface=127.0.0.1", f"--IceLocatorDiscovery.Port={port}")
        self.assertEqual(client("hello.ice_ping()"), "None")

    def test_a_client_that_checks_names_reaches_the_published_host(self):
        authority = Authority(self.grid.directory, "grid")
        certificate, key = authority.issue_for_hosts("master", "DNS:localhost")
        self.master.protocol = "ssl"
        self.master.start(**{"IceSSL.CertFile": certificate, "IceSSL.KeyFile": key, "IceSSL.VerifyPeer": 0,
                             "IceGrid.Registry.Client.PublishedHost": "localhost"})
        locator = f"{self.instance}/Locator:ssl -h localhost -p {self.master.client_port}"
        self.assertIn("Master", self.icegridadmin("registry list", f"--Ice.Default.Locator={locator}",
                                                  f"--IceSSL.CAs={authority.path('ca.pem')}",
                                                  "--IceSSL.CheckCertName=1"))


if __name__ == "__main__":
    unittest.main()
