"""IceGrid observers that record the calls they receive."""

from collections.abc import Callable
from typing import Any

import Ice
from support.grid import Replica, wait_until
from support.ice_client import IceGrid

# The operations of each kind of observer. The kinds are in the order of the parameters of `AdminSession.setObservers`.
OPERATIONS = {
    "Registry": ["registryInit", "registryUp", "registryDown"],
    "Node": ["nodeInit", "nodeUp", "nodeDown", "updateServer", "updateAdapter"],
    "Application": ["applicationInit", "applicationAdded", "applicationUpdated", "applicationRemoved"],
    "Adapter": ["adapterInit", "adapterAdded", "adapterUpdated", "adapterRemoved"],
    "Object": ["objectInit", "objectAdded", "objectUpdated", "objectRemoved"],
}


def open_session(client: Ice.Communicator, replica: Replica, user: str = "test") -> IceGrid.AdminSessionPrx:
    """A session with a connection of its own."""
    suffix = "" if replica.replica_name == "Master" else f"-{replica.replica_name}"
    registry = client.stringToProxy(f"{replica.grid.instance}/Registry{suffix}:{replica.client_endpoint}")
    registry = IceGrid.RegistryPrx.uncheckedCast(registry.ice_connectionId(Ice.generateUUID()))
    session = registry.createAdminSession(user, "any").ice_fixed(registry.ice_getConnection())
    session.ice_getConnection().setACM(10, Ice.ACMClose.CloseOff, Ice.ACMHeartbeat.HeartbeatAlways)
    return session


def admin_of(session: IceGrid.AdminSessionPrx) -> IceGrid.AdminPrx:
    return session.getAdmin().ice_fixed(session.ice_getConnection())


class Observers:
    """One observer of each kind. `calls[kind]` lists the received calls, each as a tuple (operation, *arguments)."""

    def __init__(self, adapter: Ice.ObjectAdapter, category: str = "observer") -> None:
        self.calls: dict[str, list[tuple]] = {kind: [] for kind in OPERATIONS}
        self.answer: Ice.Future | None = None  # if set, a call returns only when this future completes
        self.proxies = []
        for kind, operations in OPERATIONS.items():
            methods = {name: self._recorder(kind, name) for name in operations}
            servant = type(kind, (getattr(IceGrid, f"{kind}Observer"),), methods)()
            proxy = adapter.add(servant, Ice.Identity(Ice.generateUUID(), category))
            self.proxies.append(getattr(IceGrid, f"{kind}ObserverPrx").uncheckedCast(proxy))
        adapter.activate()

    def _recorder(self, kind: str, operation: str) -> Callable[..., Ice.Future | None]:
        def record(_servant: Ice.Object, *arguments: Any) -> Ice.Future | None:
            answer = self.answer
            self.calls[kind].append((operation, *arguments[:-1]))  # without Ice.Current
            return answer
        return record

    def wait(self, kind: str, operation: str, count: int = 1) -> tuple:
        """Waits until the operation has been called `count` times, and returns the arguments of call number `count`."""
        return wait_until(lambda: [call[1:] for call in self.calls[kind] if call[0] == operation][count - 1],
                          f"{operation} is called {count} times")

    def wait_initial_states(self) -> None:
        wait_until(lambda: all(self.calls.values()), "each observer has received its initial state")


def observe(session: IceGrid.AdminSessionPrx) -> Observers:
    """Sets observers that are called over the session's own connection."""
    adapter = session.ice_getCommunicator().createObjectAdapter("")
    observers = Observers(adapter)
    session.ice_getConnection().setAdapter(adapter)
    session.setObserversByIdentity(*(proxy.ice_getIdentity() for proxy in observers.proxies))
    observers.wait_initial_states()
    return observers
