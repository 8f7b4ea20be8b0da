"""Callers that hang cannot fill a daemon's memory at any port, nor lock out the others."""

import unittest

from support.agents import AgentGrid
from support.grid import wait_until
from support.hanging import HangingCallers, ice_header
from support.ice_client import communicator
from support.ports import free_port

MIB = 1 << 20
BUDGET_MIB = 128


class FullPortTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(AgentGrid())
        self.locator_port = free_port()
        self.agent = self.grid.add_server("a", Muster__Node__Locator__Endpoint=f"127.0.0.1:{self.locator_port}").start()
        self.callers = self.enterContext(HangingCallers())

    def assert_bounded(self, name, request_mib):
        self.agent.wait_log(
            f'event=port_full port={name} message="the port\'s unfinished requests exceed {BUDGET_MIB} MiB')
        # The deadlines would close all of them, so some must be left.
        left = wait_until(lambda: (count := self.callers.still_open()) * request_mib <= BUDGET_MIB and [count],
                          "the port holds no more than its limit")[0]
        self.assertGreater(left, 0)

    def ping(self, port):
        with communicator() as client:
            client.stringToProxy(f"IceGrid/Locator:tcp -h 127.0.0.1 -p {port}").ice_ping()

    def test_unfinished_requests_do_not_fill_the_memory_of_the_local_locator(self):
        self.callers.add(self.locator_port, 160, ice_header(MIB) + bytes(MIB - 100))
        self.ping(self.locator_port)
        self.assert_bounded("Muster.Node.Locator.Endpoint", 1)

    def test_a_byte_now_and_then_does_not_extend_the_deadline_of_the_local_locator(self):
        self.callers.add(self.locator_port, 1, ice_header(MIB))
        wait_until(lambda: self.callers.send(b"\0") or self.callers.still_open() == 0, "the connection is closed")

    def test_unfinished_bodies_do_not_fill_the_memory_of_the_http_port(self):
        header = f"PUT /v1/agent/service/register HTTP/1.1\r\nHost: localhost\r\nContent-Length: {8 * MIB}\r\n\r\n"
        self.callers.add(self.agent.http_port, 24, header.encode() + bytes(8 * MIB - 100))
        self.agent.consul.register("web")
        self.assert_bounded("Muster.Agent.Http.Endpoint", 8)

    def test_unfinished_requests_do_not_fill_the_memory_of_a_replicas_client_port(self):
        self.callers.add(self.agent.client_port, 160, ice_header(MIB) + bytes(MIB - 100))
        self.assert_bounded("IceGrid.Registry.Client.Endpoints", 1)
        self.ping(self.agent.client_port)

    def test_nor_that_of_its_internal_port_where_the_nodes_keep_their_sessions(self):
        self.callers.add(self.agent.internal_port, 24, ice_header(8 * MIB) + bytes(8 * MIB - 100))
        self.assert_bounded("IceGrid.Registry.Internal.Endpoints", 8)
        self.assertNotIn("event=session_lost", self.agent.log())

    def test_a_port_with_too_many_connections_says_so(self):
        self.callers.add(self.agent.dns_port, 513, b"")
        self.agent.wait_log(
            'event=port_full port=Muster.Agent.Dns.Endpoint message="the port has reached its limit of 512')


if __name__ == "__main__":
    unittest.main()
