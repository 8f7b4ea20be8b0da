"""A virtual network: each node has a network namespace, and one bridge connects them.

A test that uses it needs the decorator `needs_namespaces` of support/privileges.py.
"""

import itertools
import subprocess

_network_numbers = itertools.count()


def _ip(*arguments):
    subprocess.run(["ip", *arguments], capture_output=True, text=True, timeout=60, check=True)


class Namespaces:
    """A network that can be partitioned. A partition drops packets silently, so connections stay open."""

    # States of a port of the bridge: 0 drops all packets, 3 forwards them.
    DISABLED, FORWARDING = "0", "3"

    def __init__(self):
        number = next(_network_numbers)
        self._name = f"mu{number}"
        self._subnet = f"10.64.{number}"
        self._nodes = {}
        self._isolated = ()
        _ip("link", "add", self._name, "type", "bridge")
        _ip("link", "set", self._name, "up")

    def add(self, node):
        """Creates a namespace and an address for a node that has not started yet. Returns the node's endpoint."""
        number = len(self._nodes) + 1
        namespace, interface = f"{self._name}-{number}", f"{self._name}p{number}"
        self._nodes[node.name] = (namespace, interface)
        _ip("netns", "add", namespace)
        _ip("link", "add", interface, "type", "veth", "peer", "name", "eth0", "netns", namespace)
        _ip("link", "set", interface, "master", self._name, "up")
        node.host = f"{self._subnet}.{number}"
        node.prefix = ["ip", "netns", "exec", namespace]
        _ip("-n", namespace, "address", "add", f"{node.host}/24", "dev", "eth0")
        _ip("-n", namespace, "link", "set", "eth0", "up")
        _ip("-n", namespace, "link", "set", "lo", "up")
        return node.endpoint

    def add_docker_bridge(self, node):
        """Gives the node's machine the address 172.17.0.1, which every machine with Docker has."""
        namespace = self._nodes[node.name][0]
        _ip("-n", namespace, "link", "add", "docker0", "type", "bridge")
        _ip("-n", namespace, "address", "add", "172.17.0.1/16", "dev", "docker0")
        _ip("-n", namespace, "link", "set", "docker0", "up")

    def _set_state(self, names, state):
        for name in names:
            subprocess.run(["bridge", "link", "set", "dev", self._nodes[name][1], "state", state], timeout=60,
                           check=True)

    def cut(self, name):
        """Drops all packets between this node and the others from now on."""
        self._isolated = (name,)
        self._set_state(self._isolated, self.DISABLED)

    def heal(self):
        self._set_state(self._isolated, self.FORWARDING)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for namespace, interface in self._nodes.values():
            _ip("link", "delete", interface)
            _ip("netns", "delete", namespace)
        _ip("link", "delete", self._name)
