"""What real nodes show of themselves: a trace across three processes, a slow handler, and their pages over HTTP."""

import contextlib
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import unittest

from support.grid import WAIT_MAX_S, wait_until
from support.ports import free_port
from support.program import Program

TRACED = os.path.join(os.environ["MUSTER_CLIENTS"], "example-traced")


class Node(Program):
    def __init__(self, name, *words):
        self.http_port = free_port()
        super().__init__(TRACED, *words, "--name", name, f"--cluster.http=127.0.0.1:{self.http_port}")
        self.address = self.wait_line(f"^{name} listens: (.+)$", in_errors=True)[1]

    def request(self, target, method="GET", body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.http_port, WAIT_MAX_S)) as connection:
            connection.request(method, target, body)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def metric(self, sample):
        return float(re.search(rf"^muster_cluster_{re.escape(sample)} (\S+)$", self.request("/metrics")[1], re.M)[1])


class ShopTest(unittest.TestCase):
    def setUp(self):
        self.stock = self.enterContext(Node("stock", "stock", "--cluster.slow-turn=200ms"))
        self.orders = self.enterContext(Node("orders", "orders", "--seed", self.stock.address))

    def buy(self, article):
        return self.enterContext(Program(TRACED, "buy", article, "--seed", self.stock.address))

    def test_one_request_has_one_trace_in_three_processes(self):
        trace, root = self.buy("tea").wait_line(r"^00-(\w{32})-(\w{16})-01 tea comes from shelf 3$").groups()
        order = self.orders.wait_line(rf"^00-{trace}-(\w+)-01 parent={root} orders example.order: .* handled$")[1]
        self.stock.wait_line(rf"^00-{trace}-\w+-01 parent={order} stock example.reserve: .* handled$")

    def test_a_handler_that_blocks_is_named_by_the_log_the_busiest_actors_and_the_metrics(self):
        buyer = self.buy("caviar")

        def running_actor():
            actor = json.loads(self.stock.request("/actors")[1])["actors"][0]
            return actor["running"] and actor
        actor = wait_until(running_actor, "the handler runs")
        self.assertEqual((actor["key"], actor["running"]["message"]), ("stock", "example.reserve"))
        self.stock.wait_line(r"^\d{4}-\d\d-\d\dT[\d:.]+Z muster: warning: event=slow_turn actor=stock/user/stock\$\S+ "
                             r"key=stock message=example.reserve running_for=.* why=.*cluster.slow-turn",
                             in_errors=True)
        buyer.wait_line("caviar comes from")
        self.stock.wait_line("event=slow_turn_ended .* took=.* why=", in_errors=True)
        for node, name in ((self.stock, "stock"), (self.orders, "orders")):
            self.assertGreater(node.metric(f'request_handler_seconds_sum{{kind="service",name="{name}"}}'), 2.9)
        checked = subprocess.run(["promtool", "check", "metrics"], input=self.stock.request("/metrics")[1], text=True,
                                 capture_output=True, check=False)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_the_log_names_a_member_that_is_killed(self):
        wait_until(lambda: self.stock.metric('members{state="reachable"}') == 2, "both have joined")
        self.orders.process.kill()
        self.stock.wait_line("event=member_unreachable node=stock member=orders ", in_errors=True)


class PagesTest(unittest.TestCase):
    def test_a_node_is_ready_from_its_join_until_it_begins_to_leave_and_live_throughout(self):
        seed = f"127.0.0.1:{free_port()}"
        node = self.enterContext(Node("orders", "orders", "--seed", seed, "--cluster.join-retry-max=500ms",
                                      "--cluster.drain-quiet=1h", "--cluster.drain-timeout=5s"))
        self.assertEqual(node.request("/ready"), (503, "not ready: it has not joined its cluster yet\n"))
        self.assertEqual(node.request("/live")[0], 200)
        stock = self.enterContext(Node("stock", "stock", "--listen", seed))
        wait_until(lambda: node.request("/ready") == (200, "ready\n"), "it is ready")
        self.enterContext(Program(TRACED, "buy", "tea", "--seed", stock.address)).wait_line("comes from")
        node.process.send_signal(signal.SIGTERM)
        wait_until(lambda: node.request("/ready") == (503, "not ready: it is leaving\n"), "it is not ready")
        self.assertEqual(node.request("/live")[0], 200)

    def test_the_port_only_reads_and_outlasts_callers_that_hang_or_send_nonsense(self):
        node = self.enterContext(Node("stock", "stock"))
        address = ("127.0.0.1", node.http_port)
        hanging = [self.enterContext(socket.create_connection(address, WAIT_MAX_S)) for _ in range(100)]
        self.assertEqual(hanging[0].recv(1), b"")
        for nonsense in (b"\x16\x03\x01\n", b"x" * 100_000):
            with socket.create_connection(address, WAIT_MAX_S) as caller:
                caller.sendall(nonsense)
                self.assertIn(b" 400 ", caller.recv(100))
        self.assertEqual(node.request("/ready", "POST", "x" * 100_000)[0], 405)
        self.assertEqual(node.request("/live?verbose", "HEAD"), (200, ""))
        status, text = node.request("/")
        self.assertEqual((status, text.split()[-4:]), (404, ["/actors", "/live", "/metrics", "/ready"]))

    def test_an_address_that_cannot_be_used_ends_the_start_with_one_line(self):
        taken = self.enterContext(Node("stock", "stock")).http_port
        for address, sentence in ((f"127.0.0.1:{taken}", "already in use"), ("9090", "must be HOST:PORT"),
                                  ("127.0.0.1:99999", "must be HOST:PORT"), ("192.0.2.1:9090", "cannot listen")):
            ended = subprocess.run([TRACED, f"--cluster.http={address}"], text=True, capture_output=True, check=False,
                                   timeout=WAIT_MAX_S)
            self.assertEqual(ended.returncode, 1)
            self.assertRegex(ended.stderr, rf"\Aexample-traced: error: cluster.http: [^\n]*{sentence}[^\n]*\n\Z")


if __name__ == "__main__":
    unittest.main()
