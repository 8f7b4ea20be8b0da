"""A C++ program that uses unmodified Ice (tests/integration/clients/hello.cpp), as server and as client."""

import contextlib
import os
import subprocess
import unittest

from support.grid import WAIT_MAX_S, Grid
from support.ice_client import communicator
from support.objects import administration, wait_active_slaves
from test_locate import hello_server, ping

HELLO_CLIENT = os.path.join(os.environ["MUSTER_CLIENTS"], "hello_client")


class Program:
    """A running `hello_client`, controlled by lines of text."""

    def __init__(self, locator, *arguments, **properties):
        self.process = subprocess.Popen(
            [HELLO_CLIENT, f"--Ice.Default.Locator={locator}",
             *(f"--{name.replace('__', '.')}={value}" for name, value in properties.items()), *arguments],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def read_line(self):
        return self.process.stdout.readline().strip()

    def write_line(self, line):
        self.process.stdin.write(f"{line}\n")
        self.process.stdin.flush()

    def end(self):
        self.process.terminate()
        self.process.communicate(timeout=WAIT_MAX_S)


@contextlib.contextmanager
def server(locator, adapter_id, group=""):
    program = Program(locator, "serve", "hello", Hello__Endpoints="tcp -h 127.0.0.1", Hello__AdapterId=adapter_id,
                      Hello__ReplicaGroupId=group)
    try:
        assert program.read_line() == "ready", "the adapter was not activated"
        yield program
    finally:
        program.end()


class Pinger:
    """A client that locates the object again for every request."""

    def __init__(self, locator, proxy):
        self.program = Program(locator, "ping", proxy)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.program.end()

    def begin(self, count):
        self.program.write_line(count)

    def outcome(self):
        succeeded, failed, slowest_ms = self.program.read_line().split()
        return int(succeeded), int(failed), int(slowest_ms)

    def ping(self, count):
        """Pings `count` times. Returns the numbers of successes and of failures."""
        self.begin(count)
        return self.outcome()[:2]


class StockCppTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)

    def test_a_cpp_server_registers_through_the_slave_and_is_found_from_both_languages(self):
        with server(self.grid.locator_of(self.slave), "HelloAdapter", "HelloGroup"):
            with administration(self.master) as (python_client, admin):
                admin.addObject(python_client.stringToProxy("hello@HelloGroup"))
            for replica in (self.master, self.slave):
                for proxy in ("hello@HelloAdapter", "hello@HelloGroup", "hello"):
                    with Pinger(self.grid.locator_of(replica), proxy) as client:
                        self.assertEqual(client.ping(10), (10, 0), (replica.name, proxy))
                    with communicator(self.grid.locator_of(replica)) as python_client:
                        self.assertTrue(ping(python_client, proxy))

    def test_a_cpp_client_finds_a_python_server(self):
        with hello_server(self.grid.locator), Pinger(self.grid.locator, "hello@HelloAdapter") as client:
            self.assertEqual(client.ping(10), (10, 0))

    def test_no_request_fails_if_the_master_is_killed_while_a_client_keeps_locating(self):
        with server(self.grid.locator, "HelloAdapter"), \
                Pinger(self.grid.locator_of(self.master, self.slave), "hello@HelloAdapter") as client:
            self.assertEqual(client.ping(10), (10, 0))
            client.begin(3000)
            self.master.kill()
            succeeded, failed, slowest_ms = client.outcome()
            self.assertEqual((succeeded, failed), (3000, 0))
            # The limit is generous. It only shows that no ping has waited for a timeout.
            self.assertLess(slowest_ms, 1000)
            self.master.start()
            wait_active_slaves(self.master, 1)
            with server(self.grid.locator_of(self.slave), "AnotherAdapter"), \
                    Pinger(self.grid.locator_of(self.master), "hello@AnotherAdapter") as other:
                self.assertEqual(other.ping(10), (10, 0))
            self.assertEqual(client.ping(100), (100, 0))

    def test_a_server_that_ends_unregisters_its_adapter(self):
        with server(self.grid.locator, "HelloAdapter"):
            pass
        with Pinger(self.grid.locator_of(self.slave), "hello@HelloAdapter") as client:
            self.assertEqual(client.ping(1), (0, 1))


if __name__ == "__main__":
    unittest.main()
