"""The base class of the tests of replicas that have etcd as their arbiter."""

import contextlib
import http.client
import itertools
import json
import threading
import time

from support.api import Api
from support.arbiters import Etcd
from support.commands import muster
from support.grid import INSTANCE, wait_until
from support.links import Links
from support.node_test import IS_SANITIZED
from support.services import Agent, ServiceTest

KEY = INSTANCE.lower()
TIMEOUT_MS = 3000 if IS_SANITIZED else 1500
# For tests that wait for a timeout. On a busy machine, the role may then move at any time.
HASTY = {"Muster.Registry.TakeoverTimeout": TIMEOUT_MS, "Muster.Registry.ReplicationTimeout": TIMEOUT_MS // 2,
         "Muster.Registry.MasterSilenceTimeout": TIMEOUT_MS // 2, "Muster.Registry.DiscoveryTimeout": TIMEOUT_MS // 3,
         "Muster.Registry.HeartbeatInterval": TIMEOUT_MS // 10}
# No timeout expires, so the role moves only when the test moves it.
PATIENT = {f"Muster.Registry.{name}Timeout": 30_000
           for name in ("Takeover", "Replication", "MasterSilence", "Arbiter.")}
# Trouble with the arbiter shows soon, but a slow slave stays in sync.
PATIENT_WITH_PEERS = PATIENT | {"Muster.Registry.TakeoverTimeout": TIMEOUT_MS}
# For tests that wait for a renewal of the record, which then comes once a second.
RENEWING = PATIENT | {"Muster.Registry.TakeoverTimeout": 5000}
ONE_SLAVE = {"Muster.Registry.MinActiveSlaves": 1}


def arbiter_properties(etcd):
    return {"Muster.Registry.Arbiter": "etcd", "Muster.Registry.Arbiter.Endpoints": ",".join(etcd.endpoints)}


def changes_on(replica):
    return set(replica.agent.health("changes"))


def last_takeover(replica):
    """The replica's last event `take_over`, as a line of JSON."""
    def find():
        lines = muster("events", replica.database, "--json").splitlines()
        return [line for line in lines if "take_over" in json.loads(line).values()][-1]
    return wait_until(find, f"{replica.name} has recorded a takeover")


class TakeoverTest(ServiceTest):
    etcd_options = {}

    def setUp(self):
        self.etcd = self.enterContext(Etcd(**self.etcd_options))
        super().setUp()
        self.acknowledged = set()
        self._numbers = itertools.count()

    @property
    def admin(self):
        return self.grid.admin(self.settle()[0])

    def add_replicas(self, properties, names="abc"):
        for name in names:
            replica = self.grid.add(name)
            replica.agent = Agent(replica.http_port)
        self.grid.properties.update({**arbiter_properties(self.etcd), "Ice.Default.Locator": self.grid.locator,
                                     "Muster.Registry.Http.Anonymous": "register", **properties})
        return self.grid.replicas

    def start_all(self):
        for replica in self.grid.replicas:
            if not replica.is_running():
                replica.start(wait=False)
        return self.settle(*self.grid.replicas)

    def found(self, properties, names="abc"):
        self.add_replicas(properties, names)
        return self.start_all()

    def listed(self):
        """The names in the arbiter's record, the master's first."""
        return [line.split()[1] for line in self.etcd.get(KEY).splitlines() if line.startswith(("holder ", "slave "))]

    def settle(self, *replicas):
        """Waits until these replicas, or all that run, are in sync and take a change. Returns them, the master first.

        Each must have all changes that were acknowledged before.
        """
        by_name = {replica.name: replica for replica in replicas or self.grid.running_replicas()}
        expected = set(self.acknowledged)

        def check():
            self.assertCountEqual(names := self.listed(), by_name)
            ordered = [by_name[name] for name in names]
            self.assertEqual([(health["phase"], health["status"]) for health in (one.health() for one in ordered)],
                             [("serving", "serving")] + [("active", "serving")] * (len(names) - 1))
            return self.try_change(ordered[0]) and ordered
        ordered = wait_until(check, f"{list(by_name)} are in sync")
        for replica in ordered:
            self.assertEqual(expected - changes_on(replica), set(), f"{replica.name} has lost changes")
        return ordered

    def try_change(self, replica):
        """Registers a new instance through this replica. Returns its id if that is acknowledged."""
        name = f"change-{next(self._numbers)}"
        with contextlib.suppress(OSError, http.client.HTTPException):
            sent = replica.agent.send("PUT", "agent/service/register", {"ID": name, "Name": "changes", "Port": 80})
            if replica.agent.receive(sent)[0] == 200:
                self.acknowledged.add(name)
                return name
        return None

    def start_load(self):
        """Sends changes to each replica until the test ends, so that a second master would get some too."""
        has_ended = threading.Event()

        def write(replica):
            while not has_ended.wait(0.02):
                self.try_change(replica)
        for replica in self.grid.replicas:
            writer = threading.Thread(target=write, args=(replica,))
            writer.start()
            self.addCleanup(writer.join)
        self.addCleanup(has_ended.set)
        self.wait_progress()

    def wait_progress(self):
        count = len(self.acknowledged) + 10
        wait_until(lambda: len(self.acknowledged) >= count, "further changes are acknowledged")

    def command(self, *words):
        """Repeats `muster replicas ...` while the replicas refuse it, as they do during a change of roles."""
        wait_until(lambda: [self.muster("replicas", *words)], f"`replicas {' '.join(words)}` succeeds")

    def wait_trouble(self, replica, text):
        def check():
            self.assertIn(text, self.problems("--replica", replica.name)[f"replica_in_trouble {replica.name}"])
            return True
        wait_until(check, f"{replica.name} has the problem {text!r}")

    def takeover_column(self, replica):
        return {row["name"]: row["takeover"] for row in Api(replica).get("/replicas")}

    def assert_nobody_takes_over(self, *replicas):
        """Tries changes for longer than a takeover with `HASTY` needs, and than empty replicas need to found a grid."""
        end = time.monotonic() + 2 * TIMEOUT_MS / 1000
        wait_until(lambda: any(map(self.try_change, replicas)) or time.monotonic() > end, "a takeover is overdue")
        self.assertEqual({replica.health()["role"] for replica in replicas}, {"slave"})


class PartitionedTakeoverTest(TakeoverTest):
    """`peers` and `arbiter` can cut a replica's ways to the other replicas and to etcd."""

    def found(self, properties, names="abc"):
        self.peers, self.arbiter = self.enterContext(Links()), self.enterContext(Links())
        for number, replica in enumerate(self.add_replicas(properties, names), 2):
            replica.host = f"127.0.0.{number}"
            peer_port = self.peers.add(replica.host, replica.internal_port)
            arbiter_port = self.arbiter.add(replica.host, self.etcd.members[0].port)
            replica.properties = {"Ice.Default.SourceAddress": replica.host,
                                  "IceGrid.Registry.Internal.PublishedEndpoints": replica.endpoint(peer_port),
                                  "Muster.Registry.Arbiter.Endpoints": f"http://127.0.0.1:{arbiter_port}"}
        return self.start_all()
