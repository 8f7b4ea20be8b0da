"""An etcd with a password that pauses, answers slowly or sheds load."""

import os
import time
import unittest

from support.arbiter_proxy import ArbiterProxy
from support.arbiter_test import MISSING, Port
from support.arbiters import Etcd
from support.grid import wait_until
from support.program import Program
from support.takeover import TakeoverTest, arbiter_properties


class PortTest(unittest.TestCase):
    def setUp(self):
        self.etcd = self.enterContext(Etcd(auth=True))
        self.proxy = self.enterContext(ArbiterProxy(self.etcd))

    def port(self, **overrides):
        settings = {**self.etcd.settings, "endpoints": self.proxy.endpoints, "key": "record", "timeout": "30s",
                    "lease": "1h", **overrides}
        return self.enterContext(Port(settings, {}))

    def wait_answer(self, port):
        wait_until(lambda: port.read() == MISSING, "etcd answers")

    def test_a_short_pause_made_each_host_log_in_again(self):
        port = self.port(timeout="200ms")
        self.wait_answer(port)
        self.etcd.pause()
        for _ in range(3):
            self.assertIn("timed out", port.read()["message"])
        self.etcd.resume()
        self.wait_answer(port)
        self.assertEqual(self.proxy.login_count, 1)

    def test_an_overloaded_etcd_made_each_host_log_in_again(self):
        port = self.port()
        self.wait_answer(port)
        for status in (429, 503, 504):
            self.proxy.rejection = status, {}
            self.assertIn(f"status {status}", port.read()["message"])
        self.proxy.rejection = None
        self.assertEqual((port.read(), self.proxy.login_count), (MISSING, 1))

    def test_a_slow_login_was_abandoned_and_repeated(self):
        self.proxy.may_log_in.clear()
        port = self.port(timeout="200ms")
        for _ in range(3):
            self.assertIn("timed out", port.read()["message"])
        self.proxy.may_log_in.set()
        self.wait_answer(port)
        self.assertEqual(self.proxy.login_count, 1)

    def test_a_login_that_hangs_does_not_hide_the_next_endpoint(self):
        self.proxy.may_log_in.clear()
        self.wait_answer(self.port(timeout="200ms", endpoints=self.proxy.endpoints + self.etcd.endpoints))

    def test_the_destructor_ends_a_login(self):
        self.proxy.may_log_in.clear()
        port = self.port(timeout="1h")
        port.write_line("{}")
        wait_until(lambda: self.proxy.login_count, "the login has begun")
        port.end_input()
        self.assertEqual((port.wait_end(), port.lines), (0, []))

    def test_the_destructor_ends_a_backoff(self):
        self.proxy.rejection = 429, {"Retry-After": 3600}
        port = self.port()
        port.read()
        port.write_line("{}")
        port.end_input()
        self.assertEqual((port.wait_end(), len(port.lines)), (0, 1))

    def test_a_token_that_a_restored_etcd_holds_is_replaced(self):
        for _ in range(50):  # a token contains the index of etcd's log
            self.etcd.put("filler", "x")
        port = self.port(timeout="200ms", lease="1s", endpoints=self.etcd.endpoints)
        self.wait_answer(port)
        self.etcd.wipe()
        self.assertIn("timed out", port.read()["message"])
        self.wait_answer(port)

    def test_retry_after_was_ignored(self):
        self.proxy.rejection = 429, {"Retry-After": 1}
        kubernetes = {"kind": "kubernetes", "namespace": "shop", "user": "", "password-file": ""}
        for port in (self.port(), self.port(**kubernetes)):
            began = time.monotonic()
            for _ in range(2):
                self.assertIn("status 429", port.replace(MISSING, "x")["message"])
            self.assertGreaterEqual(time.monotonic() - began, 1)  # a busy machine cannot break a lower bound

    def test_an_excessive_or_malformed_retry_after_does_not_stop_the_calls(self):
        port = self.port(lease="1s")
        for value in (2**63 - 1, -5, "Fri, 31 Dec 2100 23:59:59 GMT"):
            self.proxy.rejection = 503, {"Retry-After": value}
            self.assertIn("status 503", port.read()["message"])
        self.proxy.rejection = None
        self.assertEqual(port.read(), MISSING)


class SlowArbiterTest(TakeoverTest):
    """Each request takes 1.2 s, and all timeouts have their defaults."""

    etcd_options = {"auth": True}

    def setUp(self):
        super().setUp()
        self.proxy = self.enterContext(ArbiterProxy(self.etcd, latency_s=1.2))

    def test_no_singleton_ran(self):
        self.etcd.put("cluster-examples", "muster-roster 1\nstamp 1\n")  # a new record would delay the first lease
        settings = {**self.etcd.settings, "endpoints": self.proxy.endpoints[0]}
        host = self.enterContext(Program(os.path.join(os.environ["MUSTER_CLIENTS"], "example-leader"),
                                         *(f"--cluster.arbiter.{name}={value}" for name, value in settings.items())))
        host.wait_line(" leads$")

    def test_no_replica_became_master(self):
        login = {"Muster.Registry.Arbiter.User": Etcd.USER,
                 "Muster.Registry.Arbiter.PasswordFile": self.etcd.settings["password-file"]}
        master, slave = self.found(arbiter_properties(self.proxy) | login, "ab")
        master.kill()
        self.settle(slave)
