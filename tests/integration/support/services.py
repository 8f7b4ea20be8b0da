"""A client of Consul's interface, a web server to check, and the base class of the tests of services."""

import contextlib
import http.client
import http.server
import json
import os
import threading

from support.commands import run
from support.descriptors import server
from support.grid import WAIT_MAX_S, wait_until
from support.operator_test import OperatorTest
from support.ports import free_port
from support.program import Program


def without_indexes(item):
    """The indexes of an instance are each process's own, so they would keep answers from being compared."""
    if not item.get("ModifyIndex"):
        return item
    rest = {key: value for key, value in item.items() if key not in ("CreateIndex", "ModifyIndex")}
    return rest | {"CreateIndex": 0, "ModifyIndex": 0} if "ServiceID" in item else rest


class Agent:
    def __init__(self, port, source="127.0.0.1", headers=None):
        self.port, self.source, self.headers = port, source, headers or {}

    def send(self, method, target, body=None):
        """Returns the connection, without waiting for the answer."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, WAIT_MAX_S, (self.source, 0))
        connection.request(method, "/v1/" + target, json.dumps(body) if isinstance(body, dict) else body, self.headers)
        return connection

    def receive(self, connection):
        """Returns the status and the body, and keeps the index."""
        with contextlib.closing(connection):
            response = connection.getresponse()
            self.index = int(dict(response.getheaders()).get("X-Consul-Index", 0))
            text = response.read().decode()
        is_json = response.status == 200 and text
        return response.status, json.loads(text, object_hook=without_indexes) if is_json else text

    def call(self, method, target, body=None, status=200):
        found, answer = self.receive(self.send(method, target, body))
        assert found == status, f"{method} {target}: {found} {answer}"
        return answer

    def get(self, target, **options):
        return self.call("GET", target, **options)

    def put(self, target, body=None, **options):
        return self.call("PUT", "agent/" + target, body, **options)

    def register(self, instance, status=200, **fields):
        return self.put("service/register", {"ID": instance, "Name": "web", "Port": 80, **fields}, status=status)

    def health(self, service="web"):
        """The worst status of each instance."""
        return {entry["Service"]["ID"]: max((check["Status"] for check in entry["Checks"]),
                                            key=["passing", "warning", "critical"].index)
                for entry in self.get("health/service/" + service)}

    def wait_health(self, expected, service="web"):
        wait_equal(lambda: self.health(service), expected)

    def output(self, instance):
        return self.get("agent/checks")["service:" + instance]["Output"]


def wait_equal(function, expected):
    def check():
        assert (found := function()) == expected, found
        return True
    wait_until(check, f"the answer is {expected}")


def ttl(time="1h", **fields):
    return {"TTL": time, "Status": "passing", **fields}


class Web(http.server.ThreadingHTTPServer):
    """Answers each request with the bytes of `response`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.server.requests.append((self.command, self.path, self.headers["X-Key"], body))
            with contextlib.suppress(ConnectionError):
                self.wfile.write(self.server.response)

        do_POST = do_GET

    def __init__(self, host="127.0.0.1", tls=None, port=0):
        super().__init__((host, port), self.Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://{host}:{self.server_port}/"
        self.requests, self.response = [], b"HTTP/1.0 200 OK\r\n\r\nfine"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def plain_server(name, script, properties, **fields):
    """A deployed shell script that is no Ice program."""
    return server(name, {"Ice.Admin.Enabled": "0", **properties},
                  **{"exe": "/bin/sh", "options": ["-c", script], "adapters": [], "activation": "always", **fields})


class ServiceTest(OperatorTest):
    def start_replicas(self, *names, joins=False, **properties):
        """Starts `self.master` and these slaves, each with an `agent` and a `dns_port`. Returns the last one."""
        self.seeds = [f"tcp -h 127.0.0.1 -p {free_port()}" for _ in range(1 + len(names))]
        for name, seed in zip(("Master", *names), self.seeds):
            port = free_port()
            cluster = {"cluster.listen": seed, "cluster.seeds": ",".join(self.seeds)}
            replica = self.grid.add(name, **{
                "Muster.Registry.Http.Anonymous": "register", "Muster.Registry.Dns.Endpoint": str(port),
                "Muster.Registry.Services.RemoveAfterMin": "0", **(cluster if joins else {}), **properties}).start()
            replica.agent, replica.dns_port = Agent(replica.http_port), port
            if name == "Master":
                self.master, self.agent = replica, replica.agent
        return replica

    def start_node(self, name="node1"):
        return self.grid.add_node(name).start(IceGrid__Node__Output=self.grid.scratch)

    def start_example(self, example, name, *words):
        seeds = [word for seed in self.seeds for word in ("--seed", seed)]
        return self.enterContext(
            Program(f"{os.environ['MUSTER_CLIENTS']}/example-{example}", *words, "--name", name, *seeds))

    def dig(self, *words, server="127.0.0.1"):
        return run("dig", "@" + server, "-p", str(self.master.dns_port), *words).stdout
