"""Random requests go to Muster and to a real Consul. They may differ only as docs/grid/consul.md says."""

import json
import os
import random
import unittest

from support.commands import run
from support.grid import wait_until
from support.ports import free_port
from support.program import Program
from support.services import Agent, ServiceTest

SEEDS = range(int(os.environ.get("MUSTER_SEEDS", 3)))
NAMES = {"a": "web", "b": "web", "c/1": "web", "db": "db"}
# Of nodes, of Raft and of the mesh. Output is compared apart, when a status has changed.
OTHER_FIELDS = {"Node", "NodeMeta", "TaggedAddresses", "ServiceTaggedAddresses", "CreateIndex", "ModifyIndex",
                "ContentHash", "Definition", "Proxy", "Connect", "ServiceKind", "ServiceProxy", "ServiceConnect",
                "Output"}


def comparable(value):
    if isinstance(value, list):
        kept = (item for item in value
                if not (isinstance(item, dict) and item.get("CheckID", "").startswith(("serfHealth", "muster:"))))
        return sorted(map(comparable, kept), key=lambda item: json.dumps(item, sort_keys=True))
    if not isinstance(value, dict):
        return value
    ignored = OTHER_FIELDS | {"consul"} | ({"ID", "Address"} if "ServiceAddress" in value else set())
    # Consul's agent keeps the tags that the service had when the check was made.
    ignored |= {"ServiceTags"} if "CheckID" in value else set()
    return {key: comparable(item) or None for key, item in value.items() if key not in ignored}


def random_edit(dice):
    instance = dice.choice(list(NAMES))
    check = dice.choice([f"service:{instance}"] * 3 + [f"service:{instance}:2", f"extra-{instance}"])

    def some(**fields):
        return {dice.choice([key, key.lower()]): value for key, value in fields.items() if dice.random() < 0.5}

    def ttl():
        return {"TTL": "1h30m", **some(Status=dice.choice(["passing", "warning"]), Notes="<é>")}
    service = {"ID": instance, "Name": NAMES[instance], "Address": f"192.0.2.{ord(instance[0])}", **some(
        Port=dice.randrange(1, 9999), Tags=dice.sample("xyz", 2), Meta={"k": dice.choice("vw")}, Check=ttl(),
        Checks=[ttl()], Weights={"Passing": 3, "Warning": 2}, EnableTagOverride=False)}
    flaw = dice.choice([{"Name": ""}, {"Bogus": 1}, {"Address": "0.0.0.0"}, {"Name": 1}])
    return dice.choice([
        ("service/register", service), ("service/register?replace-existing-checks=true", service),
        ("service/register", {**service, **flaw}), (f"service/deregister/{instance}", None),
        (f"service/maintenance/{instance}?enable={dice.choice(['true', 'false', 'x'])}&reason=why", None),
        (f"check/pass/{check}?note=n", None), (f"check/{dice.choice(['warn', 'fail'])}/{check}", None),
        (f"check/update/{check}", {"Status": dice.choice(["passing", "critical", "bad"]), "Output": "o"}),
        ("check/register", {"Name": f"extra-{instance}", "ServiceID": instance, **ttl()}),
        (f"check/deregister/{check}", None)])


READS = ["agent/services", "agent/checks", "agent/service/a", "catalog/services", "catalog/datacenters",
         "catalog/service/web", "catalog/service/web?tag=X", "health/checks/web", "health/state/any",
         "health/state/warning", "health/service/none", "health/service/DB",
         *("health/service/web?" + query for query in (
             "passing", "passing=0", "passing=x", "tag=x&tag=y", "node-meta=k:v", "dc=dc1", "index=x", "wait=2",
             "stale&consistent", "index=1&wait=1m"))]


class LikeConsulTest(ServiceTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.start_replicas()
        self.consul, self.dns_port = Agent(free_port()), free_port()
        self.enterContext(Program(
            f"{os.environ['MUSTER_PEERS']}/consul", "agent", "-dev", "-bind=127.0.0.1", "-node=peer",
            "-hcl=disable_update_check=true", f"-http-port={self.consul.port}", f"-dns-port={self.dns_port}",
            f"-server-port={free_port()}", f"-serf-lan-port={free_port()}", "-serf-wan-port=-1", "-grpc-port=-1"))
        wait_until(lambda: self.consul.get("health/service/consul"), "Consul serves")

    def both(self, *request):
        return [agent.receive(agent.send(*request)) for agent in (self.agent, self.consul)]

    def compare_reads(self, dice):
        for target in READS:
            self.assertEqual(*(comparable(body) if status == 200 else status
                               for status, body in self.both("GET", target)), target)
        question = dice.choice(["web", "x.web", "_web._tcp", "_web._y"]) + ".service.consul", dice.choice(["A", "SRV"])
        self.assertCountEqual(*(run("dig", "@127.0.0.1", "-p", str(port), "+short", *question).stdout.splitlines()
                                for port in (self.master.dns_port, self.dns_port)), question)

    def test_random_requests_have_the_same_effects(self):
        for seed in SEEDS:
            dice = random.Random(seed)
            for _ in range(100):
                target, body = random_edit(dice)
                print(seed, target, body)
                before = self.agent.get("agent/checks")
                (ours, _), (theirs, sentence) = self.both("PUT", "agent/" + target, body)
                # This Consul answers 500 for an unknown id.
                self.assertIn(ours, [200 if "deregister" in target else 404] if theirs == 500 else [theirs], sentence)
                if "replace" in target:  # Only in Consul does that end a maintenance.
                    self.agent.put(f"service/maintenance/{body['ID']}?enable=false")
                self.compare_reads(dice)
                (_, ours), (_, theirs) = self.both("GET", "agent/checks")
                for key in ours.keys() & before.keys():
                    if ours[key]["Status"] != before[key]["Status"]:
                        self.assertEqual(ours[key]["Output"], theirs[key]["Output"])


if __name__ == "__main__":
    unittest.main()
