"""Random requests go to Muster and to a real Consul. They may differ only as docs/reference/consul.md says."""

import contextlib
import json
import os
import random
import unittest
import urllib.parse

from support.agents import AgentGrid
from support.client_scenarios import ClientScenarios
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
    ignored = OTHER_FIELDS | ({"ID", "Address"} if "ServiceAddress" in value else set())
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


def start_consul(test, name, *options):
    """Returns a client of it, which also has its `dns_port` and its `gossip_port`."""
    consul = Agent(free_port())
    consul.dns_port, consul.gossip_port = free_port(), free_port()
    test.enterContext(Program(
        f"{os.environ['MUSTER_PEERS']}/consul", "agent", *options, "-bind=127.0.0.1", f"-node={name}",
        "-hcl=disable_update_check=true", f"-http-port={consul.port}", f"-dns-port={consul.dns_port}",
        f"-server-port={free_port()}", f"-serf-lan-port={consul.gossip_port}", "-serf-wan-port=-1", "-grpc-port=-1"))
    wait_until(lambda: consul.get("health/service/consul") and consul.get("catalog/node/" + name)["Node"]["Meta"],
               f"Consul's agent {name} serves")
    return consul


class ClientAtConsulTest(ClientScenarios, unittest.TestCase):
    def setUp(self):
        self.consul = start_consul(self, "peer", "-dev")


class LikeConsulTest(ServiceTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.start_replicas()
        self.consul = start_consul(self, "peer", "-dev")

    def both(self, *request):
        return [agent.receive(agent.send(*request)) for agent in (self.agent, self.consul)]

    def compare_reads(self, dice):
        for target in READS:
            self.assertEqual(*(comparable(body) if status == 200 else status
                               for status, body in self.both("GET", target)), target)
        question = dice.choice(["web", "x.web", "_web._tcp", "_web._y"]) + ".service.consul", dice.choice(["A", "SRV"])
        self.assertCountEqual(*(run("dig", "@127.0.0.1", "-p", str(port), "+short", *question).stdout.splitlines()
                                for port in (self.master.dns_port, self.consul.dns_port)), question)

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


# Of Raft, of the mesh, and what Consul adds by itself to metadata and to tagged addresses.
UNSERVED_FIELDS = {"CreateIndex", "ModifyIndex", "ContentHash", "Definition", "Proxy", "Connect", "ServiceKind",
                   "ServiceProxy", "ServiceConnect", "Output", "consul-network-segment", "lan_ipv4", "wan_ipv4"}


def comparable_with_nodes(value, node_address="127.0.0.1"):
    if isinstance(value, list):
        return sorted((comparable_with_nodes(item, node_address) for item in value),
                      key=lambda item: json.dumps(item, sort_keys=True))
    if not isinstance(value, dict):
        return value
    if "Addr" in value:
        return [value["Name"], value["Addr"], value["Status"], value["Tags"]["role"], value["Tags"]["dc"]]
    node = value["Node"] if isinstance(value.get("Node"), dict) else value
    node_address = node["Address"] if "Datacenter" in node else node_address
    ignored = set(UNSERVED_FIELDS)
    if "Datacenter" in value:  # A node's id is random. Only Muster gives an external node tagged addresses.
        is_default = value["TaggedAddresses"] == {"lan": node_address, "wan": node_address}
        ignored |= {"ID", "TaggedAddresses"} if is_default and value["Node"].startswith("ext") else {"ID"}
    if "CheckID" in value:
        ignored |= {"ServiceTags"}
    if "AggregatedStatus" in value:
        value = {**value, "Checks": [{**check, "Type": ""} for check in value["Checks"] or []]}
    if "consul" in (value.get("Service"), value.get("ServiceName")):
        ignored |= {"Port", "ServicePort", "Meta", "ServiceMeta"}
    # Muster fills in the node's address, as Consul's clients do.
    value = {key: item or node_address if key in ("Address", "ServiceAddress") else item for key, item in value.items()}
    kept = {key: comparable_with_nodes(item, node_address) for key, item in value.items() if key not in ignored}
    return {key: item for key, item in kept.items() if item or key in ("web", "db", "consul")}


def random_edit_of_a_machine(dice):
    """An edit of an agent's instances or of its node."""
    if dice.random() < 0.3:
        return dice.choice([
            ("check/register", {"Name": "disk", "TTL": "1h", "Status": dice.choice(["passing", "warning"])}),
            (f"check/{dice.choice(['pass', 'warn', 'fail'])}/disk", None), ("check/deregister/disk", None),
            (f"maintenance?enable={dice.choice(['true', 'false', 'false', 'x'])}&reason=why", None)])
    target, body = random_edit(dice)
    if target.startswith("service/register"):
        if dice.random() < 0.5:
            body["TaggedAddresses"] = {dice.choice(["wan", "grpc"]): {"Address": "198.51.100.1", "Port": 9}}
        if dice.random() < 0.3:
            del body["Address"]
    return target, body


def random_edit_of_the_catalog(dice):
    node, instance = dice.choice(["ext1", "ext2"]), dice.choice(["a", "db"])
    status = dice.choice(["passing", "warning", "critical"])
    host = {"Node": node, "Address": f"203.0.113.{dice.randrange(1, 3)}", **dice.choice([
        {}, {"NodeMeta": {"rack": dice.choice("12")}}, {"TaggedAddresses": {"wan": "198.51.100.2"}},
        {"SkipNodeUpdate": True}])}
    service = {"ID": instance, "Service": NAMES[instance], "Port": dice.randrange(1, 9999), **dice.choice([
        {}, {"Address": "192.0.2.200"}, {"Tags": ["x"], "Meta": {"k": "v"}}])}
    check = {"CheckID": f"alive-{instance}", "Name": "Alive", "ServiceID": instance, "Status": status}
    return dice.choice([
        ("register", host), ("register", {**host, "Service": service}),
        ("register", {**host, "Service": service, "Check": check}), ("register", {**host, "Checks": [check]}),
        ("register", {**host, "Check": {"Name": "power", "Status": status}}), ("deregister", {"Node": node}),
        ("deregister", {"Node": node, "ServiceID": instance}),
        ("deregister", {"Node": node, "CheckID": dice.choice(["power", check["CheckID"]])})])


READS_OF_MACHINES = [
    *READS, "agent/members", "agent/health/service/id/a", "agent/health/service/id/c/1?format=text",
    "agent/health/service/name/web", "agent/health/service/name/db?format=text", "catalog/nodes", "catalog/node/client",
    "catalog/node/server", "catalog/node/ext1", "catalog/node/none", "health/node/client", "health/node/ext2",
    "health/state/critical", "health/service/consul", "catalog/service/consul", "kv/a", "kv/?recurse", "kv/a/?keys",
    *(f"{path}?node-meta=rack:1" for path in (
        "catalog/nodes", "catalog/services", "catalog/service/web", "health/service/web", "health/checks/web",
        "health/state/any")),
    *(f"{path}?filter={urllib.parse.quote(expression)}" for path, expression in (
        ("health/service/web", 'Service.Meta.k == "v" or x in Service.Tags'),
        ("health/service/web", "Checks.Status != passing"), ("health/service/web", "not Checks.Status == critical"),
        ("health/service/web", 'Node.Meta.rack != "1" and Service.Tags is not empty'),
        ("health/service/web", "wan in Service.TaggedAddresses"), ("catalog/service/web", 'Node matches "^(cl|ex)"'),
        ("catalog/service/web", "ServiceWeights.Passing == 3"), ("catalog/nodes", "rack not in Meta"),
        ("catalog/node/client", "Service == web"), ("health/state/any", 'ServiceID == ""'),
        ("health/checks/web", "Status == passing"), ("health/node/server", "CheckID != serfHealth"),
        ("agent/services", "Meta is empty"), ("agent/checks", "ServiceName == web")))]


class TwoAgentsLikeConsulTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        grid = self.enterContext(AgentGrid())
        server = grid.add_server("server", "--meta", "rack=1").start()
        client = grid.add_agent("client", server, "--meta", "rack=2").start()
        for ours in (server, client):
            ours.consul.dns_port = ours.dns_port
        their_server = start_consul(self, "server", "-dev", "-node-meta=rack:1")
        their_client = start_consul(self, "client", "-node-meta=rack:2", f"-data-dir={grid.directory}/consul",
                                    f"-join=127.0.0.1:{their_server.gossip_port}")
        self.pairs = {"server": (server.consul, their_server), "client": (client.consul, their_client)}

    def read(self, agent, target):
        if target.startswith("dns "):
            answer = run("dig", "@127.0.0.1", "-p", str(agent.dns_port), "+short", "+tcp", *target.split()[1:]).stdout
            # The target of an SRV record names the node in Consul, if the instance has no address of its own.
            return sorted(line.split()[:3] for line in answer.splitlines())
        with contextlib.closing(agent.send("GET", target)) as connection:
            response = connection.getresponse()
            status, body = response.status, response.read().decode()
        if target.startswith("agent/health/") and status != 404:
            return status, body if "format" in target else comparable_with_nodes(json.loads(body))
        if status != 200:
            return status
        answer = json.loads(body)
        if target.startswith("health/state/any"):  # Only Muster lists an instance without checks here, for Traefik.
            answer = [check for check in answer if check["CheckID"] != f"muster:{check['ServiceID']}"]
        return comparable_with_nodes(answer)

    def compare(self, pair, target):
        """Both systems spread a change in the background."""
        wait_until(lambda: not self.assertEqual(*(self.read(agent, target) for agent in pair)), f"{target} is the same")

    def edit(self, dice):
        name = dice.choice(list(self.pairs))
        is_external = dice.random() < 0.25
        target, body = (random_edit_of_the_catalog if is_external else random_edit_of_a_machine)(dice)
        print(name, target, body)
        pair = self.pairs[name]
        (ours, _), (theirs, sentence) = (
            agent.receive(agent.send("PUT", ("catalog/" if is_external else "agent/") + target, body))
            for agent in pair)
        # This Consul answers 500 for an unknown id.
        refusal = 200 if "deregister" in target else 400 if is_external else 404
        self.assertEqual(ours, refusal if theirs == 500 else theirs, sentence)
        if "replace" in target:  # Only in Consul does that end a maintenance.
            pair[0].put(f"service/maintenance/{body['ID']}?enable=false")

    def test_random_requests_at_a_server_and_at_another_agent_have_the_same_effects(self):
        for seed in SEEDS:
            dice = random.Random(seed)
            for _ in range(30):
                self.edit(dice)
                pair = self.pairs[dice.choice(list(self.pairs))]
                question = dice.choice(["web.service.consul A", "x.web.service.consul SRV", "db.service.consul SRV",
                                        "consul.service.consul A", "client.node.consul A", "ext1.node.consul A"])
                for target in ("health/service/web", "health/state/any", *dice.sample(READS_OF_MACHINES, 20),
                               "dns " + question):
                    self.compare(pair, target)


if __name__ == "__main__":
    unittest.main()
