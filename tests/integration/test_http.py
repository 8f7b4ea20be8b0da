"""The endpoints for monitoring: `GET /health` and `GET /metrics`."""

import http.client
import re
import socket
import unittest

from support.grid import Grid, wait_until
from support.ice_client import communicator, locator_of
from support.objects import add, locate, wait_active_slaves
from test_locate import hello_server

# A line with one value in the Prometheus format: name{labels} number.
SAMPLE = re.compile(r'^[a-z_]+(\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\})? -?[0-9.e+-]+$')


def fetch(replica, path, method="GET"):
    connection = http.client.HTTPConnection("127.0.0.1", replica.http_port, timeout=10)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


class HttpTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master")

    def test_health_is_200_for_a_replica_that_serves_and_503_for_one_that_does_not(self):
        slave = self.grid.add("slave1").start(wait=False)
        slave.wait_phase("searching")
        self.assertEqual(fetch(slave, "/health")[0], 503)
        self.master.start()
        slave.wait_serving()
        for replica in (self.master, slave):
            status, _ = fetch(replica, "/health")
            self.assertEqual(status, 200)
            self.assertEqual(replica.health()["master"], "Master")
        self.assertEqual((self.master.health()["role"], slave.health()["role"]), ("master", "slave"))
        # A slave that has lost its master keeps answering clients from its copy of the database.
        self.master.kill()
        wait_until(lambda: slave.health()["master"] is None, "the slave has lost its master")
        self.assertEqual(fetch(slave, "/health")[0], 200)

    def test_metrics_are_in_the_prometheus_format_and_count_requests_and_changes(self):
        self.master.start()
        slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)
        before = self.master.metrics()
        add(self.master, "counted")
        for _ in range(3):
            locate(self.master, "counted")
        with hello_server(self.grid.locator_of(self.master)):
            after = self.master.metrics()

        def increase(name):
            return sum(after[key] - before.get(key, 0) for key in after if key.split("{")[0] == name)

        self.assertEqual(increase("muster_objects"), 1)
        self.assertEqual(increase("muster_adapters"), 1)
        self.assertEqual(increase("muster_changes_committed_total"), 2)
        self.assertEqual(increase("muster_registrations_total"), 1)
        self.assertGreaterEqual(increase("muster_locates_total"), 3)
        self.assertEqual(after["muster_serving"], 1)
        self.assertEqual(after['muster_slave_active{slave="slave1"}'], 1)
        wait_until(lambda: slave.metrics()["muster_serial"] >= after["muster_serial"], "the slave has all changes")

        _, text = fetch(self.master, "/metrics")
        for line in text.splitlines():
            if not line.startswith("# "):
                self.assertRegex(line, SAMPLE)
        typed_names = set(re.findall(r"^# TYPE (\S+)", text, re.MULTILINE))
        samples = {line.split("{")[0].split(" ")[0] for line in text.splitlines() if not line.startswith("#")}
        self.assertEqual({re.sub(r"_(bucket|sum|count)$", "", name) if name not in typed_names else name
                          for name in samples} - typed_names, set())

    def test_unknown_paths_and_methods_are_refused(self):
        self.master.start()
        self.assertEqual(fetch(self.master, "/secret")[0], 404)
        self.assertEqual(fetch(self.master, "/metrics", "POST")[0], 405)

    def test_a_405_of_the_api_says_which_methods_are_allowed(self):
        self.master.start(**{"Muster.Registry.Http.Anonymous": "read"})
        connection = http.client.HTTPConnection("127.0.0.1", self.master.http_port, timeout=10)
        self.addCleanup(connection.close)
        connection.request("OPTIONS", "/api/v1/applications/shop")
        response = connection.getresponse()
        self.assertEqual((response.status, response.headers["Allow"]), (405, "GET, HEAD, DELETE"))

    def test_silent_and_malformed_connections_do_not_block_others(self):
        self.master.start()
        connections = [socket.create_connection(("127.0.0.1", self.master.http_port)) for _ in range(8)]
        try:
            connections[0].sendall(b"GET /metrics HTTP/1.1\r\nX: " + b"x" * 100000)
            connections[1].sendall(bytes(range(256)) * 10)
            self.assertEqual(fetch(self.master, "/health")[0], 200)
        finally:
            for connection in connections:
                connection.close()
        with communicator(self.grid.locator) as client:
            locator_of(client).ice_ping()

    def test_the_http_server_listens_on_loopback_by_default(self):
        port = self.master.http_port
        self.master.start(**{"Muster.Registry.Http.Endpoint": str(port)})
        with open("/proc/net/tcp", encoding="ascii") as file:
            listening = {line.split()[1] for line in file if line.split()[3] == "0A"}  # the state LISTEN
        self.assertIn(f"0100007F:{port:04X}", listening)
        self.assertNotIn(f"00000000:{port:04X}", listening)


if __name__ == "__main__":
    unittest.main()
