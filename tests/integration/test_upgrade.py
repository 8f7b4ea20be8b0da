"""Rolling upgrades of a cluster and of a registry, from the latest release (`RELEASED`) to this build (`MUSTER`).

Earlier releases are covered by what they stored: see test_stored_data*.py.
"""

import json
import os
import signal
import subprocess
import unittest

from support.certificates import Authority
from support.commands import muster, run
from support.conversations import KEY
from support.grid import MUSTER, WAIT_MAX_S, Grid, wait_until
from support.ice_client import communicator, locator_of
from support.members import MEMBER, PATIENT, Member, MemberTest, once_each
from support.objects import wait_active_slaves
from support.placement_test import PlacementTest, start_serving, wait_served
from support.receptionists import UNSUSPECTING, Cluster, wait_same_listing, wait_all_reachable
from test_admin import APPLICATION
import test_callers as callers
import test_routing as routing

assert "MUSTER_RELEASED" in os.environ, "MUSTER_RELEASED names the released program; ./dev test builds it and sets this"
RELEASED = os.environ["MUSTER_RELEASED"]
RELEASED_MEMBER = os.path.join(os.path.dirname(RELEASED), "test_member")


def version_of(program):
    return run(program, "--version").stdout.split()[1]


def wait_same_digest(*databases):
    """Waits until these databases of running replicas have the same digest of their rows."""
    def is_same():
        [digest] = {json.loads(muster("db", "stat", path, "--json"))["digest"] for path in databases}
        return digest is not None
    wait_until(is_same, "the replicas have the same digest")


class ClusterTest(unittest.TestCase):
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

    def test_a_guest_of_either_version_lists_and_calls_all_members_through_one_of_the_other(self):
        old, new = self.start("A", RELEASED), self.start("B", MUSTER)
        self.check([old, new])
        for program, seed in ((MUSTER, old), (RELEASED, new)):
            keys = run(program, "receptionist", "keys", "kept", "--seed", seed.endpoint)
            self.assertEqual((keys.returncode, keys.stdout), (0, "kept\t2\n"), keys.stderr)
            guest = self.cluster.add(f"guest-of-{seed.name}")
            guest.program = program
            guest.start("--cluster.guest=true", seeds=[seed]).subscribe(KEY)
            guest.wait_listing(KEY, ["A/user/of-A", "B/user/of-B"])
            guest.tell(f"send {KEY} hello")
            for name in "AB":
                guest.wait_event("echoed", lambda event, name=name: event["ref"]["node"] == name)

    def check_derived_name(self, seed_program, joining_program):
        cluster = self.enterContext(Cluster("ssl", UNSUSPECTING))
        authority = Authority(cluster.directory, "shop")
        seed = cluster.add("A", **authority.issue("A"))
        seed.program = seed_program
        seed.start().register(KEY, "of-A")
        joining = callers.start_unnamed(cluster, seed, authority.issue("till"), joining_program)
        self.assertRegex(joining.wait_event("joined")["node"], r"^till\+")
        self.assertEqual(joining.ask(f"send {KEY} hello", "echoed")["ref"]["node"], "A")

    def test_a_current_member_with_a_derived_name_joins_a_released_one(self):
        self.check_derived_name(RELEASED, MUSTER)

    def test_a_released_member_with_a_derived_name_joins_a_current_one(self):
        self.check_derived_name(MUSTER, RELEASED)


class MixedMembersTest(MemberTest):
    def test_a_node_of_the_released_version_delays_nothing_and_lists_the_singleton(self) -> None:
        members = self.start_members("AB", PATIENT)
        old_node = self.cluster.add("old")
        old_node.program = RELEASED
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
        old_node.program = RELEASED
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


class MembersUnderLoadTest(PlacementTest):
    """Programs that are built with either version of the library host a singleton and entities, and call them."""

    def start_mixed(self, released_names, properties):
        """Starts the members A to D, in this order. So A is the oldest, and runs the singleton."""
        self.cluster = self.enterContext(Cluster(properties=properties))
        members = []
        for name in "ABCD":
            members.append(Member(self.cluster, name))
            if name in released_names:
                members[-1].program = RELEASED_MEMBER
            members[-1].join()
        for member in members:
            member.wait_value("reachable", once_each(members))
        return members

    def assert_no_call_has_failed(self, *members):
        for member in members:
            member.do("rest")
            self.assertEqual(member.failures(), [], member.errors())

    def test_no_call_fails_during_a_rolling_upgrade(self):
        self.check_rolling_upgrade({**PATIENT, "cluster.keep-majority": "true", "cluster.majority-delay": "30s"})

    def test_no_call_fails_when_an_upgrade_brings_in_the_majority_of_the_hosts(self):
        self.check_rolling_upgrade(PATIENT)

    def check_rolling_upgrade(self, properties):
        members = self.start_mixed("ABCD", properties)
        start_serving(members, timeout_ms=25_000)
        for _ in range(len(members)):
            wait_served(members)
            oldest = members.pop(0)
            members[0].wait_answers(f"singleton on {oldest.name}", count=3)
            self.assert_no_call_has_failed(oldest)
            self.assertEqual(oldest.quit(), 0, oldest.errors())
            oldest.program = MEMBER
            oldest.join()
            start_serving([oldest], timeout_ms=25_000)
            members.append(oldest)
        wait_served(members)
        self.assert_no_call_has_failed(*members)
        self.assert_exclusive()

    def check_failover(self, released_names):
        """Delivery is at-most-once, so a call to an actor of the killed member may fail. Only `watcher` makes such
        calls. The other survivors call each other throughout, and the singleton and the entities once those are back.
        """
        killed, *survivors = members = self.start_mixed(released_names, PATIENT)
        *callers_of_survivors, watcher = survivors
        for member in members:
            member.do("host 25000")
        routing.start_serving(*survivors)
        routing.wait_connected(survivors)
        for member in callers_of_survivors:
            member.do("load jobs")
        watcher.do("load placed")
        wait_served(members)
        watcher.wait_answers("singleton on A", count=3)

        killed.kill()
        watcher.wait_answers("singleton on B", count=3)
        wait_served(survivors)
        for member in callers_of_survivors:
            member.wait_value("reachable", once_each(survivors))
            member.do("load placed")
            for responder in ("singleton on B", *(other.name for other in survivors)):
                member.wait_answers(responder, count=3)
        self.assert_no_call_has_failed(*callers_of_survivors)
        self.assert_exclusive()

    def test_a_current_member_takes_over_from_a_killed_released_one_and_no_call_to_a_survivor_fails(self):
        self.check_failover("AC")

    def test_a_released_member_takes_over_from_a_killed_current_one_and_no_call_to_a_survivor_fails(self):
        self.check_failover("BD")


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
        wait_same_digest(master.database, slave.database)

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
        self.check_log_file_of_a_slave(MUSTER, RELEASED)

    def test_a_released_master_opens_a_log_file_of_a_current_slave(self):
        self.check_log_file_of_a_slave(RELEASED, MUSTER)

    def test_the_current_version_reads_the_event_log_and_an_export_of_the_released_version(self):
        master = self.start("Master", RELEASED)
        self.deploy(master)
        self.add_object(master, "one")
        before = self.content(master)
        self.assertEqual(master.stop(), 0)
        events = run(RELEASED, "events", master.database).stdout
        self.assertIn("event=add_object subject=one", events)
        self.assertEqual(muster("events", master.database), events)

        export = os.path.join(self.grid.directory, "export.json")
        self.assertEqual(run(RELEASED, "db", "export", master.database, export).returncode, 0)
        master.database += "-imported"
        muster("db", "import", export, master.database)
        master.program = MUSTER
        self.assertEqual(self.content(master.start()), before)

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
        subprocess.run([MUSTER, "db", "check", master.database], check=True, capture_output=True, timeout=WAIT_MAX_S)
        master.program = MUSTER
        master.start()
        self.assertEqual(self.content(master), before)
        self.add_object(master, "four")
        wait_until(lambda: "four" in self.run_admin(master, "object list").split(), "the master accepts changes")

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
        self.check_rejoin(MUSTER, RELEASED)

    def test_a_current_slave_rejoins_a_released_master(self):
        self.check_rejoin(RELEASED, MUSTER)

    def test_the_current_command_saves_and_restores_a_backup_of_a_released_master(self):
        master = self.start("Master", RELEASED)
        self.deploy(master)
        saved = os.path.join(self.grid.directory, "saved")
        muster("backup", "save", saved, "--locator", self.grid.locator)
        self.run_admin(master, "application remove Shop")
        muster("backup", "restore", saved, "--allow-down", "--locator", self.grid.locator)
        self.assertIn("shop", self.run_admin(master, "object list").split())


if __name__ == "__main__":
    unittest.main()
