"""Runs Ice's own icegridadmin against a Muster master and slave."""

import os
import subprocess
import unittest

from support.descriptors import application, server
from support.grid import INSTANCE, wait_until
from support.nodes import NodeGrid
from support.objects import wait_active_slaves

APPLICATION = """<icegrid>
  <application name="Shop">
    <replica-group id="ShopGroup">
      <load-balancing type="round-robin" n-replicas="1"/>
      <object identity="shop" type="::Shop::Service"/>
    </replica-group>
    <node name="node1">
      <server id="shop-1" exe="/bin/shop" activation="manual">
        <adapter name="Shop" endpoints="tcp" id="ShopAdapter-1" replica-group="ShopGroup"/>
      </server>
    </node>
  </application>
</icegrid>
"""

TEMPLATES = """<icegrid>
  <application name="Defaults">
    <server-template id="Till">
      <parameter name="index"/>
      <server id="till-${index}" exe="/bin/till"/>
    </server-template>
  </application>
</icegrid>
"""


class AdminTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(NodeGrid())
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_until(lambda: "slave1" in self.admin("registry list").split(), "the master knows the slave's registry")

    def admin(self, command, *options, succeeds=True):
        result = subprocess.run(
            ["icegridadmin", f"--Ice.Default.Locator={self.grid.locator}", "-u", "test", "-p", "any", *options,
             "-e", command],
            capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(result.returncode == 0, succeeds, f"{command}: {result.stdout}{result.stderr}")
        return (result.stdout + result.stderr).strip()

    def on_slave(self, command, succeeds=True):
        return self.admin(command, "--replica", "slave1", succeeds=succeeds)

    def test_objects_added_on_the_master_are_listed_by_the_slave(self):
        self.admin('object add "hello:tcp -h 127.0.0.1 -p 10000" ::Demo::Hello')
        for ask in (self.admin, self.on_slave):
            self.assertIn("hello", ask("object list").split())
            self.assertEqual(ask("object describe hello"),
                             "proxy = `hello -t -e 1.1:tcp -h 127.0.0.1 -p 10000 -t 60000'\ntype = `::Demo::Hello'")
            self.assertIn("hello", ask("object find ::Demo::Hello"))
        self.assertIn("already exists", self.admin('object add "hello:tcp -p 1" ::Demo::Hello', succeeds=False))
        self.admin("object remove hello")
        self.assertIn("couldn't find object `hello'", self.on_slave("object describe hello", succeeds=False))

    def test_icegridadmin_uses_a_slave_when_the_master_is_down(self):
        self.admin('object add "hello:tcp -h 127.0.0.1 -p 10000" ::Demo::Hello')
        self.master.kill()
        self.slave.wait_phase("searching")
        self.assertIn("using slave `slave1'", self.admin("object list"))
        self.slave.kill()
        self.slave.start(wait=False)
        wait_until(self.slave.accepts_clients, "the slave serves its copy")
        output = self.admin("object list")
        self.assertIn("using slave `slave1'", output)
        self.assertIn("hello", output.split())

    def test_a_slave_refuses_changes_and_names_the_master(self):
        output = self.on_slave('object add "hello:tcp -h 127.0.0.1 -p 10000" ::Demo::Hello', succeeds=False)
        self.assertIn("DeploymentException", output)
        self.assertIn("'Master'", output)

    def test_registries_are_listed_described_pinged_and_shut_down(self):
        self.assertEqual(sorted(self.admin("registry list").split()), ["Master", "slave1"])
        self.assertIn("host name", self.admin("registry describe slave1"))
        self.assertEqual(self.admin("registry ping slave1"), "registry is up")
        self.assertIn("couldn't find registry", self.admin("registry ping nobody", succeeds=False))
        self.admin("registry shutdown slave1")
        self.assertEqual(self.slave.wait_end(), 0)
        wait_until(lambda: self.admin("registry list").split() == ["Master"], "the slave is gone from the list")

    def test_an_application_is_stored_and_its_servers_are_on_an_unreachable_node(self):
        path = os.path.join(self.grid.directory, "shop.xml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(APPLICATION)
        self.admin(f'application add "{path}"')
        for ask in (self.admin, self.on_slave):
            self.assertEqual(ask("application list"), "Shop")
            self.assertIn("round-robin", ask("application describe Shop"))
            self.assertEqual(ask("server list"), "shop-1")
            self.assertIn("node 'node1' is not active", ask("server state shop-1", succeeds=False))
            self.assertIn("shop", ask("object find ::Shop::Service"))
            self.assertEqual(sorted(ask("adapter list").split()), ["ShopAdapter-1", "ShopGroup"])
        self.assertIn("already exists", self.admin(f'application add "{path}"', succeeds=False))
        with open(path, "w", encoding="utf-8") as file:
            file.write(APPLICATION.replace("round-robin", "random"))
        self.admin(f'application update "{path}"')
        self.assertIn("random", self.on_slave("application describe Shop"))
        self.admin("application remove Shop")
        self.assertEqual(self.on_slave("application list"), "")
        self.assertNotIn("shop", self.admin("object list").split())

    def test_default_templates_are_read_at_each_request_and_can_be_instantiated(self) -> None:
        templates, shop = self.grid.scratch / "templates.xml", self.grid.scratch / "shop.xml"
        shop.write_text(APPLICATION.replace('name="Shop">', 'name="Shop" import-default-templates="true">'))
        self.master.stop()
        self.master.start(f"--IceGrid.Registry.DefaultTemplates={templates}")
        wait_active_slaves(self.master, 1)  # icegridadmin may ask the slave for the master
        self.assertIn(str(templates), self.admin(f'application add "{shop}"', succeeds=False))
        templates.write_text(TEMPLATES)
        self.admin(f'application add "{shop}"')
        self.admin("server template instantiate Shop node1 Till index=7")
        self.assertIn("/bin/till", self.admin("server describe till-7"))

    def test_a_slave_without_its_master_administers_servers_and_nodes(self) -> None:
        node = self.grid.add_node("node1").start()
        self.grid.admin().addApplication(application(node1=[server("hello")]))
        self.master.kill()
        self.on_slave("server start hello")
        self.assertRegex(self.on_slave("server state hello"), r"^active \(pid = [1-9]\d*, enabled\)")
        self.on_slave("server signal hello SIGCONT")
        self.assertIn("SIGNONE", self.on_slave("server signal hello SIGNONE", succeeds=False))
        self.on_slave("server disable hello")
        self.on_slave("server stop hello")
        self.assertEqual(self.on_slave("server state hello"), "inactive (disabled)")
        self.assertIn(os.uname().release, self.on_slave("node describe node1"))
        self.assertIn("load average", self.on_slave("node load node1"))
        self.on_slave("node shutdown node1")
        self.assertEqual(node.wait_end(), 0)

    def test_adapters_are_listed_and_removed(self):
        from test_locate import hello_server  # pylint: disable=import-outside-toplevel
        with hello_server(self.grid.locator, "HelloAdapter", "HelloGroup"):
            self.assertEqual(sorted(self.on_slave("adapter list").split()), ["HelloAdapter", "HelloGroup"])
            self.assertIn("tcp -h 127.0.0.1", self.on_slave("adapter endpoints HelloAdapter"))
            self.admin("adapter remove HelloAdapter")
            self.assertEqual(self.on_slave("adapter list"), "")

    def test_an_unknown_replica_name_is_reported(self):
        self.assertIn("no active registry replica named `zz'",
                      self.admin("registry list", "--replica", "zz", succeeds=False))

    def test_an_administrator_can_shut_down_the_master(self):
        self.admin("registry shutdown Master")
        self.assertEqual(self.master.wait_end(), 0)

    def test_objects_in_the_category_of_the_instance_are_refused(self):
        output = self.admin(f'object add "{INSTANCE}/mine:tcp -h 127.0.0.1 -p 1" ::Mine', succeeds=False)
        self.assertIn("managed by", output)


if __name__ == "__main__":
    unittest.main()
