"""Allocation with thousands of sessions."""

import resource
import subprocess
import sys
import unittest

import Ice
from support.allocation_test import DESK, SEAT, TYPE, AllocationTest, granted, server_with
from support.grid import suspend
from support.ice_client import IceGrid
from support.node_test import IS_SANITIZED

# A client that allocates the object "desk", and then waits for "lamp". The test suspends it, and later kills it.
VANISHING_CLIENT = """
import sys, Ice
from support.ice_client import IceGrid, communicator
with communicator(sys.argv[1]) as client:
    session = IceGrid.LocatorPrx.uncheckedCast(client.getDefaultLocator()).getLocalRegistry().createSession("gone", "")
    session.allocateObjectById(Ice.stringToIdentity("desk"))
    session.allocateObjectById(Ice.stringToIdentity("lamp"))
"""
LAMP = Ice.stringToIdentity("lamp")


def create_sessions(registry: IceGrid.RegistryPrx, count: int) -> list[IceGrid.SessionPrx]:
    return [call.result() for call in [registry.createSessionAsync("ann", "") for _ in range(count)]]


class ScaleTest(AllocationTest):
    def setUp(self) -> None:
        super().setUp()
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(files_max, 65536), files_max))
        self.master = self.grid.add("Master", IceGrid__Registry__SessionTimeout=600).start(
            **{"Muster.Registry.SessionsMax": "10001"})

    def test_ten_thousand_waiters_are_served_in_order(self) -> None:
        self.deploy(server_with("a", SEAT))
        sessions = create_sessions(self.registry(), 10001)
        calls = [session.allocateObjectByIdAsync(SEAT) if number % 3 else session.allocateObjectByTypeAsync(TYPE)
                 for number, session in enumerate(sessions)]
        self.wait_metric("muster_allocations_waiting", 10000)
        # A release fails unless its session holds the object, so this loop checks that the sessions get it in order.
        for release in [session.releaseObjectAsync(SEAT) for session in sessions]:
            release.result()
        self.assertEqual({granted(call).name for call in calls}, {"seat"})

    def test_one_vanished_client_among_a_thousand_delays_no_other(self) -> None:
        self.deploy(server_with("a", SEAT, DESK, LAMP))
        registry = self.grid.client().stringToProxy(f"{self.grid.instance}/Registry:{self.master.client_endpoint}")
        sessions = [IceGrid.RegistryPrx.uncheckedCast(registry.ice_connectionId(name)).createSession(name, "")
                    .ice_connectionId(name) for name in map(str, range(999))]
        sessions[0].allocateObjectById(LAMP)
        client = self.enterContext(subprocess.Popen([sys.executable, "-c", VANISHING_CLIENT, self.grid.locator]))
        self.addCleanup(client.kill)
        self.wait_metric("muster_allocations_waiting", 1)
        suspend(client)
        sessions[0].releaseObject(LAMP)
        for session in sessions:
            with self.assert_duration():  # fails if the block takes more than a few seconds
                session.releaseObject(session.allocateObjectByType(TYPE).ice_getIdentity())
        self.wait_metric('muster_sessions{kind="client"}', 1000)
        waiters = [self.start_allocating(sessions[1], identity) for identity in (DESK, LAMP)]
        client.kill()
        self.assertEqual([granted(call) for call in waiters], [DESK, LAMP])

    def test_memory_stays_flat_when_allocating_sessions_come_and_go(self) -> None:
        self.deploy(server_with("a", SEAT, allocatable=True))
        registry = self.registry()

        def run_cycles(count: int) -> None:
            for _ in range(count // 100):
                sessions = create_sessions(registry, 100)
                allocations = [session.allocateObjectByTypeAsync(TYPE) for session in sessions]
                for call in allocations + [session.destroyAsync() for session in sessions]:
                    call.result()

        run_cycles(5000)
        # A sanitizer holds on to freed memory, so the master's size says nothing about leaks. In such a build, the
        # sanitizer reports leaks when the master exits.
        if not IS_SANITIZED:
            before = self.master.anonymous_kb()
            run_cycles(100000)
            self.assertLess(self.master.anonymous_kb() - before, 2000)
        self.assertEqual(self.master.stop(), 0)


if __name__ == "__main__":
    unittest.main()
