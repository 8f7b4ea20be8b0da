"""Rolling upgrades of a cluster and of a registry, from the latest release (`RELEASED`) to this build (`MUSTER`).

Subclasses repeat the tests with each release from 0.7.0 (`RELEASED_0_7`) back to 0.2.0 (`RELEASED_0_2`).
The other releases are covered by what they stored and sent: see test_stored_data*.py.
"""

import os
import signal
import subprocess
import unittest

from support.certificates import Authority
from support.commands import muster, run
from support.conversations import KEY
from support.grid import MUSTER, WAIT_MAX_S, Grid, wait_until
from support.ice_client import communicator, locator_of
from support.members import PATIENT, Member, MemberTest, once_each
from support.objects import wait_active_slaves
from support.placement_test import start_serving, wait_served
from support.privileges import needs_namespaces
from support.receptionists import UNSUSPECTING, Cluster, wait_same_listing, wait_all_reachable
from test_admin import APPLICATION
from test_bridge_addresses import ThreeReplicasTest
import test_callers as callers
import test_routing as routing

for variable in ("MUSTER_RELEASED", "MUSTER_RELEASED_0_7", "MUSTER_RELEASED_0_6", "MUSTER_RELEASED_0_5",
                 "MUSTER_RELEASED_0_4", "MUSTER_RELEASED_0_3", "MUSTER_RELEASED_0_2"):
    assert variable in os.environ, f"{variable} names a released program; ./dev test builds it and sets this"
RELEASED = os.environ["MUSTER_RELEASED"]
RELEASED_0_7 = os.environ["MUSTER_RELEASED_0_7"]
RELEASED_0_6 = os.environ["MUSTER_RELEASED_0_6"]
RELEASED_0_5 = os.environ["MUSTER_RELEASED_0_5"]
RELEASED_0_4 = os.environ["MUSTER_RELEASED_0_4"]
RELEASED_0_3 = os.environ["MUSTER_RELEASED_0_3"]
RELEASED_0_2 = os.environ["MUSTER_RELEASED_0_2"]


def version_of(program):
    return run(program, "--version").stdout.split()[1]


class EachCluster:
    """The tests of a cluster that hold for every release. `released` is its program."""

    def setUp(self):
        self.cluster = self.enterContext(Cluster(properties=UNSUSPECTING))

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
        nodes = [self.start(name, self.released) for name in "ABCDE"]
        self.check(nodes)
        for number, old in enumerate(nodes):
            old.process.send_signal(signal.SIGTERM)
            self.assertEqual(old.wait_end(), 0)
            # A new node uses the first of `cluster.nodes` as its seed, so the stopped node must not stay in that list.
            self.cluster.nodes.remove(old)
            nodes[number] = self.start(old.name, MUSTER, old.port)
            self.check(nodes)

    def test_a_killed_node_of_either_version_disappears_from_the_listings_of_both_versions(self):
        programs = {"old-1": self.released, "new-1": MUSTER, "old-2": self.released, "new-2": MUSTER}
        nodes = [self.start(name, program) for name, program in programs.items()]
        self.check(nodes)
        for victim in nodes[2:]:
            nodes.remove(victim)
            event_counts = [node.mark() for node in nodes]
            victim.kill()
            for node, event_count in zip(nodes, event_counts):
                node.wait_listing(KEY, [f"{other.name}/user/of-{other.name}" for other in nodes], since=event_count)


class ClusterTest(EachCluster, unittest.TestCase):
    released = RELEASED

    def test_a_guest_of_either_version_lists_and_calls_all_members_through_one_of_the_other(self):
        old, new = self.start("A", self.released), self.start("B", MUSTER)
        self.check([old, new])
        for program, seed in ((MUSTER, old), (self.released, new)):
            keys = run(program, "receptionist", "keys", "kept", "--seed", seed.endpoint)
            self.assertEqual((keys.returncode, keys.stdout), (0, "kept\t2\n"), keys.stderr)
            guest = self.cluster.add(f"guest-of-{seed.name}")
            guest.program = program
            guest.start("--cluster.guest=true", seeds=[seed]).subscribe(KEY)
            guest.wait_listing(KEY, ["A/user/of-A", "B/user/of-B"])
            guest.tell(f"send {KEY} hello")
            for name in "AB":
                guest.wait_event("echoed", lambda event, name=name: event["ref"]["node"] == name)

    def test_a_member_with_a_derived_name_joins_a_released_one(self):
        cluster = self.enterContext(Cluster("ssl", UNSUSPECTING))
        authority = Authority(cluster.directory, "shop")
        old = cluster.add("A", **authority.issue("A"))
        old.program = self.released
        old.start().register(KEY, "of-A")
        new = callers.start_unnamed(cluster, old, authority.issue("till"))
        self.assertRegex(new.wait_event("joined")["node"], r"^till\+")
        self.assertEqual(new.ask(f"send {KEY} hello", "echoed")["ref"]["node"], "A")


class MixedMembersTest(MemberTest):
    released = RELEASED

    def test_a_node_of_the_released_version_delays_nothing_and_lists_the_singleton(self) -> None:
        members = self.start_members("AB", PATIENT)
        old_node = self.cluster.add("old")
        old_node.program = self.released
        old_node.start()
        start_serving(members, timeout_ms=25_000)
        wait_served(members)
        members[0].quit()
        # The singleton registers under the key "leader".
        wait_until(lambda: [ref["node"] for ref in old_node.listing("leader")["refs"]] == ["B"],
                   "the released node lists the singleton on B")
        members[1].do("rest")
        self.assertEqual(members[1].failures(), [])
        self.assertNotIn("offence", old_node.errors())  # the old node has logged no violation of the protocol

    def test_a_node_of_the_released_version_passes_on_the_roles_of_others_and_is_a_routee(self) -> None:
        [first] = self.start_members("A", PATIENT)
        old_node = self.cluster.add("old")
        old_node.program = self.released
        old_node.start().register("work", "worker")
        second = Member(self.cluster, "B")
        second.properties = {"cluster.roles": "web,heavy", "cluster.seeds": old_node.endpoint}
        second.join()
        first.wait_value("reachable", once_each([first, second, old_node]))
        routing.start_serving(first, second)
        first.wait_value("routees", once_each([first, second, old_node]))
        first.do("route heavy")
        first.wait_value("routees", {"B": 1})
        self.assertEqual(first.do("dead-letters"), 0)
        self.assertEqual(old_node.quit(), 0)
        self.assertNotIn("offence", old_node.errors())  # the old node has logged no violation of the protocol


class EachRegistry:
    """The tests of a registry that hold for every release. `released` is its program."""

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
            capture_output=True, text=True, timeout=WAIT_MAX_S, check=False)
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

    def check_log_file_of_a_slave(self, master_program, slave_program):
        master = self.start("Master", master_program)
        slave = self.grid.add("slave1")
        slave.program = slave_program
        slave.start(**{"Ice.StdErr": os.path.join(slave.directory, "stderr")})
        wait_active_slaves(master, 1)
        with communicator(self.grid.locator_of(master)) as client:
            session = locator_of(client).getLocalRegistry().createAdminSession("test", "any")
            wait_until(lambda: session.getAdmin().pingRegistry("slave1"), "the master lists the slave")
            self.assertNotEqual(session.openRegistryStdErr("slave1", -1).read(10_000)[1], [])

    def test_a_current_master_opens_a_log_file_of_a_released_slave(self):
        self.check_log_file_of_a_slave(MUSTER, self.released)

    def test_a_released_master_opens_a_log_file_of_a_current_slave(self):
        self.check_log_file_of_a_slave(self.released, MUSTER)

    def test_the_current_version_reads_the_event_log_and_an_export_of_the_released_version(self):
        master = self.start("Master", self.released)
        self.deploy(master)
        self.add_object(master, "one")
        before = self.content(master)
        self.assertEqual(master.stop(), 0)
        events = run(self.released, "events", master.database).stdout
        self.assertIn("event=add_object subject=one", events)
        self.assertEqual(muster("events", master.database), events)

        export = os.path.join(self.grid.directory, "export.json")
        self.assertEqual(run(self.released, "db", "export", master.database, export).returncode, 0)
        master.database += "-imported"
        muster("db", "import", export, master.database)
        master.program = MUSTER
        self.assertEqual(self.content(master.start()), before)

    def test_an_upgraded_master_keeps_the_instance_name_of_its_default_locator(self) -> None:
        """Without IceGrid.InstanceName, the master must take the name "TestGrid" from Ice.Default.Locator, which is
        "TestGrid/Locator:...". `add_object` connects to that locator, so it fails if the master has another name."""
        master = self.start("Master", self.released)
        master.stop()
        master.program = MUSTER
        master.start(**{"IceGrid.InstanceName": None, "Ice.Default.Locator": self.grid.locator,
                        "IceGrid.Registry.AdminPermissionsVerifier": "IceGrid/NullPermissionsVerifier"})
        self.add_object(master, "hello")

    def test_a_current_slave_copies_a_released_master_and_replaces_it(self):
        self.check_replication_and_promotion(self.released, MUSTER)

    def test_a_released_slave_copies_a_current_master_and_replaces_it(self):
        self.check_replication_and_promotion(MUSTER, self.released)

    def test_the_current_version_reads_a_database_of_the_released_version_completely(self):
        master = self.start("Master", self.released)
        self.deploy(master)
        for name in ("one", "two", "three"):
            self.add_object(master, name)
        self.run_admin(master, "object remove two")
        before = self.content(master)
        self.assertEqual(master.stop(), 0)
        subprocess.run([MUSTER, "db", "check", master.database], check=True, capture_output=True, timeout=WAIT_MAX_S)
        master.program = MUSTER
        master.start()
        self.assertEqual(self.content(master), before)
        self.add_object(master, "four")
        wait_until(lambda: "four" in self.run_admin(master, "object list").split(), "the master accepts changes")


class RegistryTest(EachRegistry, unittest.TestCase):
    released = RELEASED

    def check_rejoin(self, master_program, slave_program):
        master, slave = self.start("Master", master_program), self.start("slave1", slave_program)
        self.add_object(master, "old")
        master.stop()
        master.database += "-new"
        self.add_object(master.start("--force"), "new")
        slave.wait_log("event=replica_passed_over")
        muster("replicas", "rejoin", "slave1", "--locator", self.grid.locator_of(master))
        self.assertEqual({"old", "new"} & set(self.run_admin(slave, "object list").split()), {"new"})

    def test_a_released_slave_rejoins_a_current_master(self):
        self.check_rejoin(MUSTER, self.released)

    def test_a_current_slave_rejoins_a_released_master(self):
        self.check_rejoin(self.released, MUSTER)

    def test_the_current_command_saves_and_restores_a_backup_of_a_released_master(self):
        master = self.start("Master", self.released)
        self.deploy(master)
        saved = os.path.join(self.grid.directory, "saved")
        muster("backup", "save", saved, "--locator", self.grid.locator)
        self.run_admin(master, "application remove Shop")
        muster("backup", "restore", saved, "--allow-down", "--locator", self.grid.locator)
        self.assertIn("shop", self.run_admin(master, "object list").split())


class ClusterWith070Test(ClusterTest):
    released = RELEASED_0_7


class MixedMembersWith070Test(MixedMembersTest):
    released = RELEASED_0_7


class RegistryWith070Test(RegistryTest):
    released = RELEASED_0_7


@needs_namespaces
class BridgesWith070Test(ThreeReplicasTest):
    def test_a_replica_that_cannot_identify_itself_is_reached_among_its_dead_addresses(self):
        self.lose_master_after_a_change()
        self.newer.stop()
        self.newer.program = RELEASED_0_7
        self.newer.start(wait=False).wait_accepting()
        self.assert_start_as_master_is_refused("slave 'newer' holds")
        self.stale.start(wait=False).wait_accepting()
        self.add_node(self.stale.machine).start().wait_log("event=session_opened replica=newer")


class ClusterWith060Test(ClusterTest):
    released = RELEASED_0_6


class MixedMembersWith060Test(MixedMembersTest):
    released = RELEASED_0_6


class RegistryWith060Test(RegistryTest):
    released = RELEASED_0_6


class ClusterWith050Test(EachCluster, unittest.TestCase):
    released = RELEASED_0_5
    refusal_of_guests = "before 0.6.0"

    def test_a_guest_is_told_that_its_seed_is_old_and_lists_its_actors_through_a_new_one(self):
        old, new = self.start("A", self.released), self.start("B", MUSTER)
        self.check([old, new])
        self.assertIn(self.refusal_of_guests, muster("receptionist", "keys", "--seed", old.endpoint, status=1))
        self.assertIn("A/user/of-A", muster("receptionist", "find", KEY, "--seed", new.endpoint))

    def test_a_derived_name_is_refused_while_an_old_member_exists(self):
        cluster = self.enterContext(Cluster("ssl", UNSUSPECTING))
        authority = Authority(cluster.directory, "shop")
        old, new = (cluster.add(name, **authority.issue(name)) for name in "AB")
        old.program = self.released
        wait_all_reachable(old.start(), new.start())
        certificate = authority.issue("till")
        for seed in (old, new):
            refused = callers.start_unnamed(cluster, seed, certificate)
            self.assertEqual(refused.wait_end(), 1)
            self.assertIn(f"{old.endpoint} runs a release before 0.6.0", refused.errors())
        old.quit()
        wait_all_reachable(new)
        callers.start_unnamed(cluster, new, certificate).wait_event("joined")


class MixedMembersWith050Test(MixedMembersTest):
    released = RELEASED_0_5


class RegistryWith050Test(EachRegistry, unittest.TestCase):
    released = RELEASED_0_5

    def test_an_old_slave_gets_no_order_to_rejoin(self):
        master = self.start("Master", MUSTER)
        self.start("slave1", self.released)
        wait_active_slaves(master, 1)
        refusal = muster("replicas", "rejoin", "slave1", "--locator", self.grid.locator_of(master), status=1)
        self.assertIn("--initdb-from-replica Master", refusal)


class ClusterWith040Test(ClusterWith050Test):
    released = RELEASED_0_4


class MixedMembersWith040Test(MixedMembersTest):
    released = RELEASED_0_4


class RegistryWith040Test(RegistryWith050Test):
    released = RELEASED_0_4


class ClusterWith030Test(ClusterWith050Test):
    released = RELEASED_0_3


class MixedMembersWith030Test(MixedMembersTest):
    released = RELEASED_0_3


class RegistryWith030Test(RegistryWith050Test):
    released = RELEASED_0_3


class ClusterWith020Test(ClusterWith050Test):
    released = RELEASED_0_2
    refusal_of_guests = "it has closed the connection"  # 0.2.0 does not answer a request that it does not know


class MixedMembersWith020Test(MixedMembersTest):
    released = RELEASED_0_2


class RegistryWith020Test(RegistryWith050Test):
    released = RELEASED_0_2


if __name__ == "__main__":
    unittest.main()
