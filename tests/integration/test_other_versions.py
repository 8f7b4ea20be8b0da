"""Properties, files, scripts and names that other versions of Ice produce or expect."""

import http.client
import json
import re
import struct
import unittest

import Ice
from support.certificates import Authority
from support.commands import muster, run
from support.descriptors import application, server
from support.grid import MUSTER, wait_until
from support.ice_client import locator_of
from support.namespaces import Namespaces
from support.node_test import NodeTest
from support.nodes import NodeGrid
from support.privileges import needs_namespaces

CONNECTION = ("CloseTimeout", "ConnectTimeout", "EnableIdleCheck", "IdleTimeout", "InactivityTimeout", "MaxDispatches")
ADAPTER = ("PublishedHost", "MaxConnections", "AllowedOrigins", *(f"Connection.{name}" for name in CONNECTION))
PROCESS = ("Ice.Trace.Dispatch", "Ice.Warn.Executor", *(f"Ice.Admin.{name}" for name in ADAPTER),
           *(f"Ice.Connection.{side}.{name}" for side in ("Client", "Server") for name in CONNECTION))
TRANSLATED = (r"(Ice.Connection.Client|IceGrid.Registry.(Client|Server).Connection).(IdleTimeout|EnableIdleCheck)|"
              r"Ice.Connection.Client.(Close|Connect)Timeout|IceGrid.Registry.(Client|Server|Internal).PublishedHost")


class OtherVersionsTest(NodeTest):
    def test_each_property_of_ice_3_8_is_translated_or_gets_a_warning(self):
        def values(names):
            return {name: "localhost" if name.endswith("Host") else 60 for name in (*names, *PROCESS)}
        of_registry = [f"IceGrid.Registry.{adapter}.{name}" for name in ADAPTER
                       for adapter in ("Client", "Server", "Internal", "Discovery")]
        of_node = [f"IceGrid.Node.{name}" for name in ADAPTER]
        master = self.grid.add("Master").start(**values(of_registry), **{
            "IceGrid.Registry.ReplicaSessionTimeout": 0, "IceGrid.Registry.Client.ThreadPool.SizeMax": -1,
            "IceGrid.Registry.PermissionsVerifier.Locator.ConnectionCached": 1})
        node = self.grid.add_node("node1").start(**values(of_node))
        for member, names in ((master, of_registry), (node, of_node)):
            lines = member.log().splitlines()
            self.assertNotIn("spelling", member.log())
            for name in values(names):
                has_warning = any(name in line and "no effect" in line for line in lines)
                self.assertNotEqual(has_warning, bool(re.fullmatch(TRANSLATED, name)), name)
        registry = locator_of(self.grid.client()).getLocalRegistry()
        self.assertEqual(registry.getSessionTimeout(), 60)
        self.assertEqual([one.getInfo().host for one in registry.ice_getEndpoints()], ["localhost"])

    @needs_namespaces
    def test_a_certificate_for_the_hosts_name_works_on_all_interfaces_with_a_client_that_checks_names(self):
        authority = Authority(self.grid.directory, "grid")
        certificate, key = authority.issue_for_hosts("master", "DNS:localhost")
        master = self.grid.add("Master")
        self.enterContext(Namespaces()).add(master)
        prefix = [*master.prefix, "unshare", "--uts", "sh", "-c", 'hostname localhost && exec "$@"', "sh"]
        master.properties = {"IceSSL.CertFile": certificate, "IceSSL.KeyFile": key, "IceSSL.VerifyPeer": 0,
                             "IceGrid.Registry.Client.Endpoints": "ssl -p 4061"}

        def list_replicas(host):
            return run(*master.prefix, MUSTER, "replicas", "list", f"--IceSSL.CAs={authority.path('ca.pem')}",
                       "--IceSSL.CheckCertName=1", "--locator", f"{self.grid.instance}/Locator:ssl -h {host} -p 4061")
        for checks_names in (0, 1):
            master.start(f"--IceSSL.CheckCertName={checks_names}", wait=False, prefix=prefix)
            wait_until(lambda: "Master" in list_replicas("localhost").stdout, "the client reaches a published endpoint")
            self.assertIn("TLS", list_replicas(master.host).stderr)
            master.stop()

    def test_under_a_stock_name_version_prints_the_version_of_ice_on_standard_error(self):
        for name in ("icegridnode", "icegridregistry"):
            link = self.grid.programs / name
            link.symlink_to(MUSTER)
            result = run(link, "--version")
            self.assertEqual((result.stderr, result.stdout), (run(name, "--version").stderr, muster("--version")))
            self.assertEqual(result.stderr, Ice.stringVersion() + "\n")
        self.assertEqual(run(MUSTER, "node", "--version").stderr, "")

    def test_the_variable_of_ice_3_8s_templates_has_a_value_that_a_node_may_override(self):
        file = self.grid.scratch / "app.xml"
        file.write_text("""<icegrid><application name="app">
            <node name="new"><server id="a" exe="run-${node.ice.soversion}"/></node>
            <node name="old"><variable name="node.ice.soversion" value="37"/>
              <server id="b" exe="run-${node.ice.soversion}"/></node></application></icegrid>""")
        servers = json.loads(muster("app", "show", file, "--json"))["applications"][0]["servers"]
        self.assertEqual([servers[name]["exe"] for name in "ab"], ["run-38", "run-37"])

    def test_a_file_of_icegriddb_3_8_is_imported(self):
        master = self.grid.add("Master").start()
        self.deploy(server("a"))
        file = self.grid.scratch / "export"
        muster("db", "export", "--icegriddb", master.database, file)
        content = file.read_bytes()  # 3.8 has the same format, with its own version after the word "IceGrid"
        file.write_bytes(content[:8] + struct.pack("<i", 30800) + content[12:])
        self.assertIn("applications: 1", muster("db", "import", file, self.grid.scratch / "db"))

    def test_an_import_names_the_servers_that_are_disabled_in_icegrid(self):
        with NodeGrid(is_stock=True) as stock:
            stock.add("Master").start()
            stock.add_node("node1").start()
            stock.admin().addApplication(application(node1=[server("on"), server("off")], down=[server("away")]))
            stock.admin().enableServer("off", False)
            output = muster("db", "import", "--from-icegrid", stock.locator, self.grid.scratch / "db")
        self.assertRegex(output, "servers are disabled.*: off\n")
        self.assertRegex(output, "whether these servers are disabled.*: away\n")

    def test_names_in_latin_1_do_not_spoil_metrics_or_health(self):
        def text_of(replica, path):
            connection = http.client.HTTPConnection("127.0.0.1", replica.http_port, timeout=5)
            self.addCleanup(connection.close)
            connection.request("GET", path)
            return connection.getresponse().read().decode("utf-8")
        master = self.grid.add("Master").start()
        for number, name in enumerate(("caf\udce9", "caf\udce8")):
            slave = self.grid.add(f"slave{number}").start(f"--IceGrid.Registry.ReplicaName={name}")
        self.assertEqual(json.loads(text_of(slave, "/health"))["replica"], r"caf\xe8")
        wait_until(lambda: all(rf'"caf\\x{code}"' in text_of(master, "/metrics") for code in ("e8", "e9")),
                   "both slaves have their own label")


if __name__ == "__main__":
    unittest.main()
