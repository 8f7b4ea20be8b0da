"""Reserves ports, so that no other test takes the port of a server while that server restarts."""

import atexit
import contextlib
import random
import socket

# The kernel picks only higher ports for outgoing connections: see ip_local_port_range in ip(7). Nodes choose
# ports for their servers from 20000 on.
_FIRST_PORT, _END_PORT = 10100, 20000
# The data in tests/released has these ports. A replica or node that starts from it connects to them, and would take
# another test's replica for one of its own grid. Write the data of a new release with ports below _FIRST_PORT.
_STORED_PORTS = {*range(14060, 14100), 15307, 15454, 15939, 17317, 18212}
_reservations = contextlib.ExitStack()
atexit.register(_reservations.close)


def free_ports(count):
    """Reserves `count` consecutive ports that are free for TCP and UDP on loopback, and returns the first.

    To reserve a port, a process binds an abstract socket (unix(7)) named after the port. The socket stays open until
    the process exits, and no other process can bind that name. tests/support/free_port.hpp uses the same names.
    """
    while True:
        first = random.randrange(_FIRST_PORT, _END_PORT - count)
        ports = range(first, first + count)
        if _STORED_PORTS.intersection(ports):
            continue
        with contextlib.suppress(OSError), contextlib.ExitStack() as sockets:
            for port in ports:
                sockets.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0muster-test-port-{port}")
                for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                    with socket.socket(socket.AF_INET, kind) as probe:
                        probe.bind(("127.0.0.1", port))
            _reservations.enter_context(sockets.pop_all())
            return first


def keep_from_the_kernel(port):
    """Keeps the kernel from reusing the ephemeral port of a server that has ended. A server can still bind it."""
    holder = _reservations.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", port))


def free_port():
    return free_ports(1)
