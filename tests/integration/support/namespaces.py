"""A virtual network: each node has a network namespace, and one bridge connects them.

The hosts resemble those of a company. Besides its real address, each has the addresses of Docker's bridges: 172.17.0.1,
which leads every host back to itself, and three that the other hosts cannot reach. Packets to those get no answer.

A test that uses it needs the decorator `needs_namespaces` of support/privileges.py.
"""

import itertools
import os
import subprocess
import tempfile
from pathlib import Path

_network_numbers = itertools.count()
UNUSED_HARDWARE_ADDRESS = "02:00:00:00:00:01"
# No host has these, and packets to them get no answer.
DEAD_ADDRESSES = ("172.30.0.1", "172.30.0.2", "172.30.0.3")
CONTAINER_ADDRESS = "172.17.0.2"


def _ip(*arguments):
    subprocess.run(["ip", *arguments], capture_output=True, text=True, timeout=60, check=True)


def _configure(namespace, *commands):
    subprocess.run(["ip", "-n", namespace, "-batch", "-"], input="\n".join(commands), text=True, timeout=60, check=True)


class Namespaces:
    """A network that can be partitioned. A partition drops packets silently, so connections stay open."""

    # States of a port of the bridge: 0 drops all packets, 3 forwards them.
    DISABLED, FORWARDING = "0", "3"

    def __init__(self):
        number = next(_network_numbers)
        self._name = f"mu{number}"
        self._subnet = f"10.64.{number}"
        self._ipv6_prefix = f"fd00:64:{number + 1}:"
        self._nodes = {}
        self._containers = []
        self._isolated = ()
        _ip("link", "add", self._name, "type", "bridge")
        _ip("link", "set", self._name, "up")
        self._names = {}
        self._other_names = Path("/etc/hosts").read_text()
        self._hosts_file = tempfile.NamedTemporaryFile()
        os.chmod(self._hosts_file.name, 0o644)
        self._write_names()
        subprocess.run(["mount", "--bind", self._hosts_file.name, "/etc/hosts"], timeout=60, check=True)

    def add(self, node, has_bridges=True, bridges_first=False):
        """Creates a namespace and an address for a node that has not started yet. Returns the node's endpoint.

        With `bridges_first`, the real address is the last that the host lists.
        """
        number = len(self._nodes) + 1
        namespace, interface = f"{self._name}-{number}", f"{self._name}p{number}"
        self._nodes[node.name] = (namespace, interface)
        _ip("netns", "add", namespace)
        if has_bridges:
            _configure(namespace, f"link add docker0 index {2 if bridges_first else 1000} type bridge",
                       "address add 172.17.0.1/16 dev docker0",
                       *(f"address add 172.{second}.{number}.1/24 dev docker0" for second in (18, 19, 20)),
                       "link set docker0 up")
        _ip("link", "add", interface, "type", "veth", "peer", "name", "eth0", "netns", namespace)
        _ip("link", "set", interface, "master", self._name, "up")
        node.host = f"{self._subnet}.{number}"
        node.prefix = ["ip", "netns", "exec", namespace]
        gateway = f"{self._subnet}.253"
        _configure(namespace, f"address add {node.host}/24 dev eth0", "link set eth0 up", "link set lo up",
                   f"neighbour add {gateway} dev eth0 lladdr {UNUSED_HARDWARE_ADDRESS} nud permanent",
                   f"route add 172.16.0.0/12 via {gateway}")
        return node.endpoint

    def put_behind_nat(self, node):
        """Moves a node without bridges into a container whose ports its host publishes.

        Inside, every container has `CONTAINER_ADDRESS`, and cannot reach its own published ports.
        """
        host = self._nodes[node.name][0]
        self._containers.append(container := f"{host}-container")
        _ip("netns", "add", container)
        _configure(host, f"link add inner type veth peer name eth0 netns {container}",
                   "address add 172.17.0.1/16 dev inner", "link set inner up")
        _configure(container, f"address add {CONTAINER_ADDRESS}/16 dev eth0", "link set eth0 up", "link set lo up",
                   "route add default via 172.17.0.1")
        rules = f"""table ip nat {{
            chain inbound {{ type nat hook prerouting priority -100; iifname eth0 dnat to {CONTAINER_ADDRESS}; }}
            chain outbound {{ type nat hook postrouting priority 100; oifname eth0 masquerade; }}
        }}"""
        subprocess.run([*node.prefix, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward && nft -f -"], input=rules,
                       text=True, timeout=60, check=True)
        node.prefix = ["ip", "netns", "exec", container]

    def add_own_address(self, number=254):
        """Returns a new address at which the hosts reach the test's own namespace."""
        address = f"{self._subnet}.{number}"
        _ip("link", "set", self._name, "address", "02:00:00:00:00:fe")  # otherwise it changes with each new host
        _ip("address", "add", f"{address}/24", "dev", self._name)
        return address

    def add_ipv6_address(self, node):
        """Returns a new address at which the other hosts with such an address reach this one."""
        address = f"{self._ipv6_prefix}:{node.host.rpartition('.')[2]}"
        _configure(self._nodes[node.name][0], f"address add {address}/64 dev eth0 nodad")
        return address

    def set_name(self, name, *addresses):
        """From now on, the name has these addresses on all hosts. Without any, it does not resolve."""
        self._names[name] = addresses
        self._write_names()

    def _write_names(self):
        lines = [f"{address} {name}\n" for name, addresses in self._names.items() for address in addresses]
        # A mounted file cannot be replaced, and a reader must not find it truncated.
        os.pwrite(self._hosts_file.fileno(), ("".join(lines) + self._other_names).ljust(4096, "\n").encode(), 0)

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
        for container in self._containers:
            _ip("netns", "delete", container)
        for namespace, interface in self._nodes.values():
            _ip("link", "delete", interface)
            _ip("netns", "delete", namespace)
        _ip("link", "delete", self._name)
        subprocess.run(["umount", "--lazy", "/etc/hosts"], timeout=60, check=True)
        self._hosts_file.close()
