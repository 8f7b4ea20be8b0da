"""Common steps of the tests: add objects to a grid, one or many at a time, and ask replicas for them."""

import contextlib
import threading
import time

import Ice
from support.grid import WAIT_MAX_S, wait_until
from support.ice_client import admin_session, communicator, locator_of

TYPE = "::Test::Object"
IN_FLIGHT = 16


def dummy_proxy(client, name):
    """A proxy with this identity, and with an endpoint at which no server listens."""
    return client.stringToProxy("x:tcp -h 127.0.0.1 -p 10000").ice_identity(Ice.Identity(name=name))


def add(replica, name):
    with administration(replica) as (client, admin):
        admin.addObjectWithType(dummy_proxy(client, name), TYPE)


def object_names(replica):
    """The names of all objects of type `TYPE` on this replica."""
    with administration(replica) as (_, admin):
        return {info.proxy.ice_getIdentity().name for info in admin.getObjectInfosByType(TYPE)}


def locate(replica, name):
    with communicator(replica.grid.locator_of(replica)) as client:
        return locator_of(client).findObjectById(Ice.Identity(name=name))


@contextlib.contextmanager
def administration(replica, **properties):
    """Yields a communicator and the Admin object of a session with this replica. Failed calls are not retried."""
    properties = {"Ice__RetryIntervals": "-1", "Ice__MessageSizeMax": "0", **properties}
    with communicator(replica.grid.locator_of(replica), **properties) as client, \
            admin_session(client, replica.grid.instance, replica.replica_name) as admin:
        yield client, admin


def duration_s(work):
    start_time = time.monotonic()
    work()
    return time.monotonic() - start_time


def wait_active_slaves(master, count):
    wait_until(lambda: master.metrics()["muster_active_slaves"] == count, f"{count} slaves are active")


class ObjectAdder:
    """Keeps adding objects from a background thread, until the `with` block ends or a call fails."""

    def __init__(self, replica, prefix):
        self.replica = replica
        self.prefix = prefix
        self.attempted = set()
        self.acknowledged = set()  # the names of the objects whose call has succeeded
        self.lock = threading.Lock()
        self.is_stopped = threading.Event()
        self.free_slots = threading.Semaphore(IN_FLIGHT)
        self.thread = threading.Thread(target=self._run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_stopped.set()
        self.thread.join(WAIT_MAX_S)
        assert not self.thread.is_alive(), "a call neither returned nor failed"

    def acknowledged_now(self):
        with self.lock:
            return set(self.acknowledged)

    def wait_acknowledged(self, count):
        wait_until(lambda: len(self.acknowledged_now()) >= count, f"{count} objects of {self.prefix} are acknowledged")

    def _run(self):
        with contextlib.suppress(Ice.LocalException), administration(self.replica) as (client, admin):
            while not self.is_stopped.is_set():
                self.free_slots.acquire()
                self._start_add(client, admin)
            for _ in range(IN_FLIGHT):  # waits for the calls in flight
                self.free_slots.acquire()

    def _start_add(self, client, admin):
        name = f"{self.prefix}-{len(self.attempted)}"
        self.attempted.add(name)

        def on_done(future):
            if future.exception(0) is None:
                with self.lock:
                    self.acknowledged.add(name)
            else:
                self.is_stopped.set()
            self.free_slots.release()

        try:
            admin.addObjectWithTypeAsync(dummy_proxy(client, name), TYPE).add_done_callback(on_done)
        except Ice.Exception:
            self.is_stopped.set()
            self.free_slots.release()
