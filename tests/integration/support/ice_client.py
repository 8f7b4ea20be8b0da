"""Creates communicators and administrative sessions with Ice for Python (python3-zeroc-ice)."""

import contextlib

import Ice

_SLICE = Ice.getSliceDir()
Ice.loadSlice(f"-I{_SLICE} --all {_SLICE}/IceGrid/Registry.ice {_SLICE}/IceGrid/UserAccountMapper.ice")
import IceGrid  # noqa: E402  pylint: disable=wrong-import-position


@contextlib.contextmanager
def communicator(locator=None, **properties):
    """A communicator with this default locator. In the names of properties, `__` stands for a dot."""
    data = Ice.InitializationData()
    data.properties = Ice.createProperties()
    data.properties.setProperty("Ice.Warn.Connections", "0")
    if locator:
        data.properties.setProperty("Ice.Default.Locator", locator)
    for name, value in properties.items():
        data.properties.setProperty(name.replace("__", "."), str(value))
    client = Ice.initialize(data)
    try:
        yield client
    finally:
        client.destroy()


def locator_of(client):
    return IceGrid.LocatorPrx.uncheckedCast(client.getDefaultLocator())


@contextlib.contextmanager
def admin_session(client, instance, replica="Master", user="test", password="any"):
    """Opens an administrative session with one replica, and yields its Admin object."""
    suffix = "" if replica == "Master" else f"-{replica}"
    registry = IceGrid.RegistryPrx.uncheckedCast(
        client.stringToProxy(f"{instance}/Registry{suffix}").ice_locatorCacheTimeout(0))
    session = registry.createAdminSession(user, password)
    # Heartbeats keep an idle session alive. Ice sends two of them within each session timeout.
    session.ice_getConnection().setACM(registry.getSessionTimeout(), Ice.ACMClose.CloseOff,
                                       Ice.ACMHeartbeat.HeartbeatAlways)
    try:
        yield session.getAdmin()
    finally:
        with contextlib.suppress(Ice.LocalException):
            session.destroy()
