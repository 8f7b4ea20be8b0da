"""Server agents run in containers with published ports, so that none has the address at which the others reach it."""

import os
import unittest

from support.hosts import ALL_SERVERS, HostsTest, run_on
from support.namespaces import CONTAINER_ADDRESS
from support.privileges import needs_namespaces

LISTENER = ("import socket, sys; port = socket.create_server((sys.argv[2], int(sys.argv[1]))); "
            "any(port.accept()[0].close() for _ in iter(int, 1))")


@needs_namespaces
class NatTest(HostsTest):
    has_bridges = False

    def add_container(self, name, *options, advertises=False):
        machine = self.add_machine(name)
        self.network.put_behind_nat(machine)
        advertise = ["--advertise", machine.host] if advertises else []
        return self.add_agent(name, *options, *advertise, machine=machine)

    def add_servers(self, *names, **options):
        servers = [self.add_container(name, "--server", **options) for name in names]
        self.network.set_name(ALL_SERVERS, *(server.machine.host for server in servers))
        return servers

    def test_servers_behind_nat_do_not_bootstrap_a_grid_each(self):
        servers = [server.start() for server in self.add_servers("a", "b", "c")]
        for server in servers:
            server.wait_log("event=behind_nat")
            self.wait(lambda: "--advertise" in server.muster("status", status=1), "the status names the option")
        for server in servers[:2]:
            self.assertRegex(server.muster("bootstrap", status=1), "--join.*--advertise.*--force")

    def test_with_advertise_they_form_one_grid_without_reaching_their_own_addresses(self):
        servers = self.add_servers("a", "b", "c", advertises=True)
        self.bootstrap(*servers)
        client = self.add_container("n", advertises=True).start()
        for machine in (servers[0], client):
            self.wait(lambda: machine.muster("services", "register", "web", "--port", "80"), "it has registered")
        for machine in (*servers, client):
            self.wait(lambda: sorted(run_on(machine.machine, "dig", "+short", "@127.0.0.1", "-p", "8600",
                                            "web.service.consul").split())
                      == sorted(one.machine.host for one in (servers[0], client)), "it finds the public addresses")
        servers[1].muster("replicas", "promote", "b", token=servers[0].token)
        self.wait(lambda: servers[0].roles() == {"a": "slave", "b": "master", "c": "slave"}, "b is the master")
        self.assertNotIn("behind_nat", self.grid.last_logs())

    def test_an_update_that_listens_only_on_loopback_does_not_pass_behind_nat(self):
        server = self.add_container("a", "--server", "--run-programs", "--bind", CONTAINER_ADDRESS, advertises=True)
        self.network.set_name(ALL_SERVERS, server.machine.host)
        self.bootstrap(server)
        os.chmod(self.grid.directory, 0o755)  # as root, a node runs programs as another user
        program = ("--dir", "/", "--grace", "2s", "--", "/usr/bin/python3", "-c", LISTENER, "{port}")
        self.wait(lambda: server.muster("run", "web", *program, "0.0.0.0"), "the program passes")
        self.assertIn("listens only on loopback", server.muster("run", "web", *program, "127.0.0.1", status=1))

    def test_an_agent_behind_nat_names_the_option(self):
        server = self.add_agent("a", "--server")
        self.network.set_name(ALL_SERVERS, server.machine.host)
        self.bootstrap(server)
        client = self.add_container("n").start()
        client.wait_log("event=behind_nat")
        self.assertRegex(client.log(), f"sees this agent at {client.machine.host}.*--advertise")

    def test_force_still_creates_a_grid_behind_a_forwarded_address(self):
        first, second = (server.start() for server in self.add_servers("a", "b"))
        first.wait_log("event=behind_nat")
        first.muster("bootstrap", "--force")
        self.assertIn("exactly one", second.muster("bootstrap", status=1))


if __name__ == "__main__":
    unittest.main()
