"""Rolling upgrades of a cluster and of a registry, from an earlier release (`RELEASED`) to this build (`MUSTER`)."""

import os
import signal
import subprocess
import unittest

import Ice
from support import descriptors
from support.conversations import KEY
from support.grid import MUSTER, PATIENCE_S, Grid, Replica, wait_until
from support.ice_client import IceGrid, communicator, locator_of
from support.nodes import NodeGrid
from support.objects import wait_active_slaves
from support.receptionists import Cluster, wait_same_listing, wait_all_reachable
from test_admin import APPLICATION

assert "MUSTER_RELEASED" in os.environ, "MUSTER_RELEASED names the released program; ./dev test builds it and sets this"
RELEASED = os.environ["MUSTER_RELEASED"]


class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())

    def start(self, name, program, port=None):
        """Starts a node and registers two actors. With `--keep`, the second stays registered even if it stops."""
        node = self.cluster.add(name, port)
        node.program = program
        node.start()
        node.tell(f"register {KEY} of-{name}", f"register kept of-{name}-too --keep")
        node.subscribe(KEY)
        return node

    def check(self, nodes):
        """Checks that all nodes have the same listings, and that the messages of each node reach all nodes."""
        wait_all_reachable(*nodes)
        wait_same_listing(KEY, nodes, [f"{node.name}/user/of-{node.name}" for node in nodes])
        wait_same_listing("kept", nodes, [f"{node.name}/user/of-{node.name}-too" for node in nodes])
        for key in (KEY, "kept"):
            for node in nodes:
                event_counts = [other.mark() for other in nodes]
                self.assertEqual(node.ask(f"send {key} hello-from-{node.name}", "sent")["count"], len(nodes))
                for other, event_count in zip(nodes, event_counts):
                    other.wait_event("received", lambda event, node=node: event["from"] == node.name, since=event_count)
                    node.wait_event("echoed", lambda event, other=other: event["ref"]["node"] == other.name)

    def test_listings_and_messages_work_at_each_step_of_a_rolling_upgrade(self):
        nodes = [self.start(name, RELEASED) for name in "ABCDE"]
        self.check(nodes)
        for number, old in enumerate(nodes):
            old.process.send_signal(signal.SIGTERM)
            self.assertEqual(old.wait_end(), 0)
            # A new node uses the first of `cluster.nodes` as its seed, so the stopped node must not stay in that list.
            self.cluster.nodes.remove(old)
            nodes[number] = self.start(old.name, MUSTER, old.port)
            self.check(nodes)

    def test_a_killed_node_of_either_version_disappears_from_the_listings_of_both_versions(self):
        programs = {"old-1": RELEASED, "new-1": MUSTER, "old-2": RELEASED, "new-2": MUSTER}
        nodes = [self.start(name, program) for name, program in programs.items()]
        self.check(nodes)
        for victim in nodes[2:]:
            nodes.remove(victim)
            event_counts = [node.mark() for node in nodes]
            victim.kill()
            for node, event_count in zip(nodes, event_counts):
                node.wait_listing(KEY, [f"{other.name}/user/of-{other.name}" for other in nodes], since=event_count)


class RegistryTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())

    def start(self, name, program):
        replica = self.grid.add(name)
        replica.program = program
        return replica.start()

    def run_admin(self, replica, command):
        """Runs a command of the stock icegridadmin against this replica, and returns its output."""
        result = subprocess.run(
            ["icegridadmin", f"--Ice.Default.Locator={self.grid.locator_of(replica)}", "-u", "test", "-p", "any",
             "--replica", replica.replica_name, "-e", command],
            capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(result.returncode, 0, f"{command}: {result.stdout}{result.stderr}")
        return result.stdout

    def add_object(self, replica, name):
        self.run_admin(replica, f'object add "{name}:tcp -h 127.0.0.1 -p 10000" ::Demo::Hello')

    def deploy(self, replica):
        path = os.path.join(self.grid.directory, "shop.xml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(APPLICATION)
        self.run_admin(replica, f'application add "{path}"')

    def content(self, replica):
        """The objects, the application and the adapters, as icegridadmin describes them."""
        names = sorted(self.run_admin(replica, "object list").split())
        return [self.run_admin(replica, command) for command in
                (*(f"object describe {name}" for name in names), "application describe Shop", "adapter list")]

    def check_replication_and_promotion(self, master_program, slave_program):
        master = self.start("Master", master_program)
        self.add_object(master, "before")
        slave = self.start("slave1", slave_program)
        wait_active_slaves(master, 1)
        self.deploy(master)
        self.add_object(master, "with-slave")
        self.assertEqual(self.content(slave), self.content(master))

        master.stop()
        slave.stop()
        slave.replica_name = "Master"
        slave.start(**{"Ice.Default.Locator": self.grid.locator})
        self.add_object(slave, "after")
        master.replica_name = "slave2"
        master.start()
        wait_active_slaves(slave, 1)
        self.assertEqual(self.content(master), self.content(slave))
        names = self.run_admin(master, "object list").split()
        self.assertLessEqual({"before", "with-slave", "after", "shop"}, set(names))

    def test_opening_a_log_file_of_a_released_slave_fails_because_of_its_version(self) -> None:
        master = self.start("Master", MUSTER)
        self.start("old", RELEASED)
        wait_active_slaves(master, 1)
        with communicator(self.grid.locator_of(master)) as client:
            session = locator_of(client).getLocalRegistry().createAdminSession("test", "any")
            wait_until(lambda: session.getAdmin().pingRegistry("old"), "the master lists the slave")
            with self.assertRaises(IceGrid.RegistryUnreachableException) as raised:
                session.openRegistryStdErr("old", 1)
        self.assertIn("version", raised.exception.reason)

    def test_an_upgraded_master_keeps_the_instance_name_of_its_default_locator(self) -> None:
        """Without IceGrid.InstanceName, the master must take the name "TestGrid" from Ice.Default.Locator, which is
        "TestGrid/Locator:...". `add_object` connects to that locator, so it fails if the master has another name."""
        master = self.start("Master", RELEASED)
        master.stop()
        master.program = MUSTER
        master.start(**{"IceGrid.InstanceName": None, "Ice.Default.Locator": self.grid.locator,
                        "IceGrid.Registry.AdminPermissionsVerifier": "IceGrid/NullPermissionsVerifier"})
        self.add_object(master, "hello")

    def test_a_current_slave_copies_a_released_master_and_replaces_it(self):
        self.check_replication_and_promotion(RELEASED, MUSTER)

    def test_a_released_slave_copies_a_current_master_and_replaces_it(self):
        self.check_replication_and_promotion(MUSTER, RELEASED)

    def test_the_current_version_reads_a_database_of_the_released_version_completely(self):
        master = self.start("Master", RELEASED)
        self.deploy(master)
        for name in ("one", "two", "three"):
            self.add_object(master, name)
        self.run_admin(master, "object remove two")
        before = self.content(master)
        self.assertEqual(master.stop(), 0)
        subprocess.run([MUSTER, "db", "check", master.database], check=True, capture_output=True, timeout=PATIENCE_S)
        master.program = MUSTER
        master.start()
        self.assertEqual(self.content(master), before)
        self.add_object(master, "four")
        wait_until(lambda: "four" in self.run_admin(master, "object list").split(), "the master accepts changes")


def from_template(name: str, server: IceGrid.ServerDescriptor, **variables: str) -> IceGrid.ApplicationDescriptor:
    """An application with one instance of a template. The released version does not validate template instances."""
    node = IceGrid.NodeDescriptor(serverInstances=[IceGrid.ServerInstanceDescriptor("T")])
    return IceGrid.ApplicationDescriptor(
        name, variables, serverTemplates={"T": IceGrid.TemplateDescriptor(server)}, nodes={"node1": node})


class InvalidApplicationsTest(unittest.TestCase):
    """A grid of the released version, with applications that the current version would refuse."""

    def setUp(self) -> None:
        self.grid = self.enterContext(NodeGrid())
        self.master = self.start_with(self.grid.add("Master"), RELEASED)
        self.slave = self.start_with(self.grid.add("slave1"), RELEASED)
        self.add_invalid("stored")

    def start_with(self, replica: Replica, program: str) -> Replica:
        if replica.is_running():
            self.assertEqual(replica.stop(), 0)
        replica.program = program
        replica.start()
        wait_active_slaves(self.grid.replicas[0], len(self.grid.replicas) - 1)
        return replica

    def add_invalid(self, name: str) -> None:
        """Adds a valid application with the server `name`, a dynamically registered object `name`, and three invalid
        applications. One has an undefined variable, one reuses the server's id, and one the object's identity."""
        admin = self.grid.admin(self.master)
        admin.addApplication(from_template(f"{name}-undefined", descriptors.server("${missing}")))
        admin.addApplication(from_template(f"{name}-twin", descriptors.server(name)))
        admin.addApplication(descriptors.application(name, node2=[descriptors.server(name)]))
        adapter = descriptors.adapter(objects=[descriptors.well_known(name)])
        admin.addApplication(from_template(f"{name}-object", descriptors.server(f"{name}-2", adapters=[adapter])))
        admin.addObjectWithType(self.grid.client().stringToProxy(f"{name}:tcp -h 127.0.0.1 -p 10000"), "::Dynamic")

    def rename_and_remove_server(self) -> int:
        """Sends one update that both changes a server's id from "old" to "new" and removes the server "old". A master
        of the current version removes the server; a released master keeps it. Returns how many servers remain."""
        admin = self.grid.admin(self.master)
        admin.addApplication(from_template("renamed", descriptors.server("${id}"), id="old"))
        admin.updateApplication(IceGrid.ApplicationUpdateDescriptor(
            "renamed", variables={"id": "new"}, nodes=[IceGrid.NodeUpdateDescriptor("node1", removeServers=["old"])]))
        return len(admin.getApplicationInfo("renamed").descriptor.nodes["node1"].serverInstances)

    def applications(self, replica: Replica) -> dict[str, str]:
        admin = self.grid.admin(replica)
        return {name: str(admin.getApplicationInfo(name)) for name in admin.getAllApplicationNames()}

    def check_owners(self, name: str) -> None:
        """Checks that the invalid applications have taken over neither the server `name` nor the object `name`."""
        for replica in self.grid.replicas:
            self.assertEqual(self.applications(replica), self.applications(self.master))
            admin = self.grid.admin(replica)
            self.assertEqual(admin.getServerInfo(name).application, name)
            self.assertIn(f"{name}.Hello", admin.getAllAdapterIds())
            self.assertEqual(admin.getObjectInfo(Ice.Identity(name)).type, "::Dynamic")

    def check_logs_problems(self, replica: Replica, name: str) -> None:
        self.assertIn(f"{name}-undefined", self.applications(replica))
        replica.wait_log("undefined variable `missing'")
        replica.wait_log(f"server `{name}' is already registered by application `{name}'")
        replica.wait_log(f"object `{name}' is already registered dynamically")
        self.check_owners(name)

    def remove_invalid(self, name: str) -> None:
        for kind in ("undefined", "twin", "object"):
            self.grid.admin(self.master).removeApplication(f"{name}-{kind}")
        self.check_owners(name)

    def test_the_slave_is_upgraded_first(self) -> None:
        self.check_logs_problems(self.start_with(self.slave, MUSTER), "stored")
        self.add_invalid("logged")  # "logged": they reach the slave through the replication log
        self.assertEqual(self.rename_and_remove_server(), 1)
        self.check_logs_problems(self.slave, "logged")
        self.assertNotIn("does not apply", self.slave.log())
        # A new slave gets the applications in a snapshot.
        self.check_logs_problems(self.start_with(self.grid.add("slave2"), MUSTER), "logged")
        self.check_logs_problems(self.start_with(self.master, MUSTER), "logged")
        self.remove_invalid("logged")

    def test_the_master_is_upgraded_first(self) -> None:
        self.check_logs_problems(self.start_with(self.master, MUSTER), "stored")
        self.assertRaises(IceGrid.DeploymentException, self.add_invalid, "proposed")
        self.assertEqual(self.rename_and_remove_server(), 0)
        self.check_owners("stored")
        self.assertNotIn("does not apply", self.slave.log())

        # The slave still runs the released version, which refuses "+2" as a number of replicas. So the slave cannot
        # apply this change, and asks for a snapshot.
        group = descriptors.group(IceGrid.RandomLoadBalancingPolicy("+2"))
        self.grid.admin(self.master).addApplication(descriptors.application("signed", [group]))
        wait_until(lambda: self.applications(self.slave) == self.applications(self.master),
                   "the slave has received a snapshot")
        self.check_logs_problems(self.start_with(self.slave, MUSTER), "stored")
        self.remove_invalid("stored")


if __name__ == "__main__":
    unittest.main()
