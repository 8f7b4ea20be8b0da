"""All server agents have the same command line, and an operator bootstraps the grid once."""

import concurrent.futures
import os
import re
import socket
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.commands import muster, run
from support.equal_servers import EqualServersTest, replicas_at
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.nodes import is_alive


class BootstrapTest(EqualServersTest):
    def test_empty_servers_name_the_command_and_deny_no_service_until_it_has_run(self):
        self.start(*self.servers, self.agent)
        for server in self.servers:
            server.wait_log("`muster bootstrap` once on one of them")
            self.assertIn("muster bootstrap", server.muster("status", status=1))
            self.assertEqual(server.request("GET", "/v1/health/service/web")[0], 503)
        self.c.muster("services", "register", "web", "--port", 80)
        self.assertRegex(self.b.muster("bootstrap", token="of-another-grid"),
                         r"b +master +active.*\na +slave +active.*\nc +slave +active")
        self.assertEqual(self.b.muster("token", "list", "--quiet"), "admin\n")
        self.agent.wait_health({"c/web": "passing"})
        wait_until(lambda: re.search("bootstrap_grid.*root@b", self.agent.muster("events")), "the event is recorded")

    def test_the_set_up_in_the_production_guide_is_safe_to_run_twice(self):
        guide = (Path(__file__).resolve().parents[2] / "docs/guide/production.md").read_text()
        (home := self.folder / "set-up").mkdir()
        script = ("env", "-C", home, f"PATH={os.path.dirname(MUSTER)}:{os.environ['PATH']}",
                  f"MUSTER_ADDR={self.a.address}", "sh", "-c", re.search(r"(?s)```sh\n(set -eu.*?)```", guide)[1])
        self.start(*self.servers)
        for rejections in (0, 4):
            result = run(*script)
            self.assertEqual((result.returncode, result.stderr.count("error:")), (0, rejections), result.stderr)
            self.assertEqual((home / "tokens.json").read_text().count('"token"'), 1)
        self.a.stop()
        self.assertEqual(run(*script).returncode, 1)

    def test_a_waiting_server_does_not_block_systemctl_start(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind(str(self.folder / "notify"))
            systemd.settimeout(WAIT_MAX_S)
            self.a.start(wait=False, env={"NOTIFY_SOCKET": systemd.getsockname()})
            self.assertIn(b"READY=1", systemd.recv(4096))
            self.assertIn(b"STATUS=waiting: ", systemd.recv(4096))

    def test_only_the_servers_own_root_token_authorises_it(self):
        self.start(*self.servers, self.agent)
        own, other = ("Bearer " + (server.data / "root-token").read_text().strip() for server in (self.a, self.b))
        for headers in ({}, {"Authorization": other}, {"Authorization": own, "Via": "proxy"}):
            self.assertEqual(self.a.request("POST", "/api/v1/bootstrap", **headers)[0], 503)
        self.assertIn("root-token", self.agent.muster("bootstrap", status=1))
        self.assertEqual(self.a.request("POST", "/api/v1/bootstrap", Authorization=own)[0], 200)

    def test_a_silent_server_needs_force_and_one_with_data_forbids_it(self):
        self.start(self.a, self.b)
        self.assertRegex(self.a.muster("bootstrap", status=1), f"at `[^`]*{self.c.client_port}[^`]*`;.*--force")
        self.a.muster("bootstrap", "--force")
        self.assertIn("'a' has a database", self.a.muster("bootstrap", "--force", status=1))
        self.wipe(self.a)
        self.start(self.a, self.c)
        for server in self.servers:
            self.assertIn("'b' has a database", server.muster("bootstrap", "--force", status=1))

    def test_concurrent_commands_create_one_grid(self):
        self.start(*self.servers)
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            results = list(pool.map(lambda server: run(MUSTER, "bootstrap", "--agent", server.address), self.servers))
        statuses = [result.returncode for result in results]
        self.assertEqual(sorted(statuses), [0, 1, 1], results)
        self.wait_master(self.servers[statuses.index(0)])

    def check_each_role(self, first, second, third):
        """The first is bootstrapped and rebuilt, the second is promoted, and the third is rebuilt and restored."""
        self.bootstrap(first)
        self.agent.start()
        first.muster("run", "web", "--check", "none", "--dir", "/", "--",
                     "tail", "-f", f"--pid={os.getpid()}", "/dev/null")
        pid = first.api().get("/servers/web-1")["pid"]

        self.wipe(first, third)
        self.start(first, third)
        self.wait_status(third, "no_master")
        self.wait_status(first, "no_master")
        first.muster("replicas", "promote", second.name)
        self.wait_master(second)

        self.agent.muster("backup", "save", self.folder / "backup", token=self.token)
        second.muster("token", "create", "after-the-backup")
        self.wipe(*self.servers)
        self.start(second)
        third.data.mkdir()
        muster("db", "restore", self.folder / "backup", third.data / "registry")
        self.start(third, first)
        self.wait_status(third, "no_master")
        third.muster("replicas", "promote", "--force", third.name)
        self.wait_master(third)
        wait_until(lambda: third.muster("token", "list"), "the new master has an administrator's token")
        for server in self.servers:
            server.wait_health({"n/web-1": "passing"})
        self.assertTrue(is_alive(pid))

    def test_each_role_with_a_first(self):
        self.check_each_role(self.a, self.b, self.c)

    def test_each_role_with_b_first(self):
        self.check_each_role(self.b, self.c, self.a)

    def test_each_role_with_c_first(self):
        self.check_each_role(self.c, self.a, self.b)

    def test_an_agent_with_dev_does_not_take_the_data_of_a_grid_that_lists_it(self):
        grid = self.enterContext(AgentGrid())
        trial, empty, real = grid.add_agent("t", "--dev"), grid.add_server("e"), grid.add_server("r")
        for machine in (trial, empty, real):
            machine.start()
        real.muster("token", "create", "deployer")
        real.servers = [trial, empty]
        real.reload()
        empty.wait_log("event=slave_caught_up")
        self.assertEqual(replicas_at(trial), {"t": "master active"})


if __name__ == "__main__":
    unittest.main()
