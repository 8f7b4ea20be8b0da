"""The base class of the tests in which clients allocate objects."""

from typing import Any

import Ice
from support.descriptors import adapter, server, well_known
from support.grid import INSTANCE, WAIT_MAX_S, Replica, wait_until
from support.ice_client import IceGrid, communicator
from support.node_test import NodeTest

TYPE = "::Test::Hello"
SEAT = Ice.stringToIdentity("seat")
DESK = Ice.stringToIdentity("desk")


def server_with(name: str, *objects: Ice.Identity, **fields: Any) -> IceGrid.ServerDescriptor:
    """A server with these allocatable objects."""
    allocatables = [well_known(identity.name, TYPE) for identity in objects]
    return server(name, adapters=[adapter(allocatables=allocatables)], **fields)


def granted(call: Ice.Future) -> Ice.Identity:
    """Waits for an allocation, and returns the identity of the object."""
    return call.result(WAIT_MAX_S).ice_getIdentity()


class AllocationTest(NodeTest):
    def registry(self, replica: Replica | None = None) -> IceGrid.RegistryPrx:
        """Makes a new client that sends heartbeats. Returns its proxy to this replica (by default the master)."""
        client = self.enterContext(communicator(
            self.grid.locator_of(replica or self.master), Ice__Default__LocatorCacheTimeout=0,
            Ice__ACM__Client__Timeout=1, Ice__ACM__Client__Close=0, Ice__ACM__Client__Heartbeat=3,
            Ice__Default__InvocationTimeout=int(WAIT_MAX_S * 1000), Ice__Override__CloseTimeout=100))
        return IceGrid.RegistryPrx.uncheckedCast(client.stringToProxy(f"{INSTANCE}/Registry"))

    def sessions(self, *users: str) -> list[IceGrid.SessionPrx]:
        return [self.registry().createSession(user, "any") for user in users]

    def wait_metric(self, name: str, value: int) -> None:
        wait_until(lambda: self.master.metrics()[name] == value, f"{name} is {value}")

    def start_allocating(self, session: IceGrid.SessionPrx, target: Ice.Identity | str) -> Ice.Future:
        """Starts to allocate an object by identity or by type, and returns once the registry has queued the request."""
        allocate = session.allocateObjectByTypeAsync if isinstance(target, str) else session.allocateObjectByIdAsync
        call = allocate(target)
        session.keepAlive()  # When this returns, the registry has also handled the earlier request on this connection.
        self.assertFalse(call.done())
        return call

    def assert_refused(self, call: Ice.Future, reason: str) -> None:
        with self.assertRaises(IceGrid.AllocationException) as raised:
            call.result(WAIT_MAX_S)
        self.assertIn(reason, raised.exception.reason)
