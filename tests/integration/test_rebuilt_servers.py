"""All server agents are rebuilt with empty disks, while another machine runs programs."""

import os
import unittest

from support.arbiters import Etcd
from support.commands import muster
from support.equal_servers import EqualServersTest
from support.grid import wait_until
from support.nodes import is_alive


class RebuiltServersTest(EqualServersTest):
    def command(self, *words: object, status: int = 0) -> str:
        return str(self.a.muster(*words, token=self.token, status=status))

    def deploy(self, name: str) -> int:
        self.command("run", name, "--on", "n", "--check", "none", "--dir", "/", "--",
                     "tail", "-f", f"--pid={os.getpid()}", "/dev/null")
        return int(wait_until(lambda: self.a.api().get(f"/servers/{name}-1")["pid"], "the program runs"))

    def deploy_and_lose_all_servers(self) -> None:
        self.agent.start()
        self.pids = {"web": self.deploy("web")}
        self.command("backup", "save", self.folder / "backup")
        self.pids |= {name: self.deploy(name) for name in ("later", "extra")}
        self.wipe(*self.servers)

    def wait_kept(self) -> None:
        for server in self.servers:
            self.wait_status(server, "servers_kept")
        for name, pid in self.pids.items():
            self.agent.wait_health({f"n/{name}-1": "passing"}, name)
            self.assertTrue(is_alive(pid))

    def check_remedies(self) -> None:
        self.wait_kept()
        self.assertRegex(self.command("status"), "(?s)muster backup restore.*muster app remove extra")
        self.assertIn("does not exist", self.command("app", "remove", "unknown", status=1))
        self.command("app", "remove", "extra")
        wait_until(lambda: not is_alive(self.pids["extra"]), "the removed program has stopped")
        self.command("backup", "restore", self.folder / "backup")
        self.assertEqual(self.deploy("later"), self.pids["later"])
        wait_until(lambda: "servers_kept" not in self.command("status"), "the problem has ended")
        self.assertTrue(is_alive(self.pids["web"]))
        self.assertNotIn("extra", self.command("app", "list"))

    def test_a_second_bootstrap_stops_no_program_even_with_force(self) -> None:
        self.bootstrap(self.a)
        self.deploy_and_lose_all_servers()
        self.start(*self.servers)
        self.b.muster("bootstrap", "--force")
        self.token = self.b.token
        self.wait_kept()
        self.agent.reload()
        self.check_remedies()

    def test_neither_a_drain_nor_a_restore_stops_the_last_instance_of_a_kept_program(self) -> None:
        self.bootstrap(self.a)
        self.agent.start()
        self.deploy("web")
        self.command("backup", "save", self.folder / "backup")
        self.command("run", "web", "--keep", "--start-first", "--env", "V=2")
        pid = self.a.api().get("/servers/web-1b")["pid"]
        self.wipe(*self.servers)
        self.bootstrap(self.a)
        self.a.wait_health({"n/web-1b": "passing"}, "web")
        for words in (("nodes", "drain", "n"), ("backup", "restore", self.folder / "backup")):
            self.assertIn("stopping server 'web-1b' would leave 'web'", self.command(*words, status=1))
        self.assertTrue(is_alive(pid))
        self.command("backup", "restore", self.folder / "backup", "--allow-down")
        self.a.wait_health({"n/web-1": "passing"}, "web")

    def test_a_restore_of_an_older_version_does_not_restart_all_kept_copies_at_once(self) -> None:
        def deploy(version: int, *options: str) -> None:
            self.command("run", "web", "--copies", 2, "--on", "n", "--check", "none", "--dir", "/", "--env",
                         f"V={version}", "--delay", "0s", *options, "--", "tail", "-f", f"--pid={os.getpid()}",
                         "/dev/null")

        def pids() -> list[int]:
            return [server["pid"] for server in self.a.api().get("/servers")]

        def rebuild(suffix: str) -> None:
            self.wipe(*self.servers)
            self.bootstrap(self.a)
            self.a.wait_health({f"n/web-{number}{suffix}": "passing" for number in (1, 2)}, "web")
        self.bootstrap(self.a)
        self.agent.start()
        deploy(1)
        self.command("backup", "save", self.folder / "backup")
        for version, options, suffix in ((2, (), ""), (3, ("--start-first",), "b")):
            deploy(version, *options)
            before = pids()
            rebuild(suffix)
            self.assertIn("first deploy the version that is running",
                          self.command("backup", "restore", self.folder / "backup", status=1))
            deploy(version, *options)
            self.assertEqual(pids(), before)
        self.command("backup", "restore", self.folder / "backup", "--force")
        self.a.wait_health({"n/web-1": "passing", "n/web-2": "passing"}, "web")

    def test_allow_down_does_not_move_the_last_instance_of_a_kept_program_to_a_dead_machine(self) -> None:
        self.bootstrap(self.a)
        self.agent.start()
        pid = self.deploy("web")
        exported = self.command("run", "web", "--keep", "--print")
        (self.folder / "moved.xml").write_text(exported.replace('<node name="n"', '<node name="dead"'))
        self.wipe(*self.servers)
        self.bootstrap(self.a)
        self.a.wait_health({"n/web-1": "passing"}, "web")
        self.assertIn("the nodes for that service's new servers are down",
                      self.command("app", "sync", self.folder / "moved.xml", "--rolling", "--allow-down", status=1))
        self.assertTrue(is_alive(pid))

    def test_an_automatic_bootstrap_with_an_empty_arbiter_stops_no_program(self) -> None:
        options = [list(server.options) for server in self.servers]

        def start_with_new_etcd() -> None:
            etcd = self.enterContext(Etcd())
            for server, own in zip(self.servers, options):
                server.options = [*own, "--etcd", etcd.endpoints[0]]
            self.start(*self.servers)
            for server in self.servers:
                server.wait_joined()
            self.token = wait_until(
                lambda: [one.token for one in self.servers if (one.data / "admin-token").exists()], "it has a token")[0]
        start_with_new_etcd()
        self.deploy_and_lose_all_servers()
        start_with_new_etcd()
        self.check_remedies()

    def test_a_forced_promotion_of_a_backup_stops_the_kept_programs_that_it_lacks(self) -> None:
        self.bootstrap(self.a)
        self.deploy_and_lose_all_servers()
        self.bootstrap(self.a)
        self.wait_kept()
        self.wipe(*self.servers)
        self.b.data.mkdir()
        muster("db", "restore", self.folder / "backup", self.b.data / "registry")
        self.start(*self.servers)
        self.wait_status(self.b, "no_master")
        self.b.muster("replicas", "promote", "--force", "b")
        wait_until(lambda: not is_alive(self.pids["later"]), "the node has stopped what was given up")
        self.assertTrue(is_alive(self.pids["web"]))


if __name__ == "__main__":
    unittest.main()
