"""The master dies with the only administrator's token, and an operator follows docs/guide/recovery.md."""

import os
import shutil
import unittest
from pathlib import Path

from support.agents import AgentGrid, AgentProcess
from support.arbiters import Etcd
from support.commands import muster
from support.bootstrapped_grid import APPLICATION
from support.grid import wait_until
from support.nodes import is_alive

PROPERTY = "Muster.Registry.Http.Tokens"


class LostTokenTest(unittest.TestCase):
    def setUp(self) -> None:
        self.grid = self.enterContext(AgentGrid())
        self.folder = Path(self.grid.directory)
        self.folder.chmod(0o755)  # As root, a node runs programs as nobody.
        self.tokens = self.folder / "tokens"
        self.pids: dict[str, int] = {}

    def add(self, name: str, *words: object) -> AgentProcess:
        folder = self.grid.certificate(name, *(["--server"] if "--server" in words else []))
        agent: AgentProcess = self.grid.add_agent(name, *words, "--run-programs", "--tls", folder)
        return agent

    def deploy_on(self, master: AgentProcess, machines: list[AgentProcess]) -> None:
        for machine in machines:
            name = f"on-{machine.name}"
            text = APPLICATION.format(name=name, node=machine.name, pid=os.getpid())
            (self.folder / "app.xml").write_text(text)
            master.muster("app", "add", self.folder / "app.xml", "--wait")
            self.pids[machine.name] = int(master.api().get(f"/servers/{name}-1")["pid"])

    def bootstrap_grid(self) -> tuple[AgentProcess, AgentProcess]:
        """Returns the master and its slave. The slave and a plain agent each run a program."""
        master = self.add("a", "--server").start()
        slave = self.add("b", "--server", master).start()
        self.deploy_on(master, [slave, self.add("n", master).start()])
        return master, slave

    def lose(self, master: AgentProcess) -> None:
        self.lost_token = master.token
        master.kill()
        shutil.rmtree(master.data)

    def make_rescue_token(self) -> str:
        return muster("token", "rescue", "--right", "admin", "--file", self.tokens).strip()

    def kill_and_start_with_the_file(self, server: AgentProcess) -> None:
        server.kill()
        server.start(f"--{PROPERTY}={self.tokens}")

    def replace_the_lost_token(self, server: AgentProcess, rescue: str) -> None:
        token = server.muster("token", "create", "operator", "--right", "admin", token=rescue).split()[0]
        server.muster("token", "remove", "admin", token=rescue)
        self.tokens.write_text("")
        for revoked in (rescue, self.lost_token):
            server.muster("token", "list", token=revoked, status=1)
        self.assertEqual(server.muster("token", "list", "--quiet", token=token).split(), ["operator"])
        self.assert_no_program_has_stopped(server)

    def assert_no_program_has_stopped(self, server: AgentProcess) -> None:
        for node, pid in self.pids.items():
            server.wait_health({f"{node}/on-{node}-1": "passing"}, f"on-{node}")
            self.assertEqual((server.api().get(f"/servers/on-{node}-1")["pid"], is_alive(pid)), (pid, True))

    def test_a_token_that_was_kept_elsewhere_promotes_a_slave(self) -> None:
        master, slave = self.bootstrap_grid()
        kept = master.muster("token", "create", "deployer", "--right", "admin").split()[0]
        self.lose(master)
        self.assertEqual(slave.request("POST", "/api/v1/replicas/b/promote")[0], 401)
        wait_until(lambda: "no_master" in slave.muster("status"), "the slave has noticed the loss")
        slave.muster("replicas", "promote", "b", token=kept)
        self.assert_no_program_has_stopped(slave)

    def test_root_on_a_server_promotes_it_and_makes_a_token(self) -> None:
        master, slave = self.bootstrap_grid()
        self.lose(master)
        wait_until(lambda: "no_master" in slave.muster("status"), "the slave has noticed the loss")
        slave.muster("replicas", "promote", "b")
        token = slave.muster("token", "create", "operator", "--right", "admin").strip()
        self.assertIn("token", slave.muster("token", "remove", "admin", status=1))
        slave.muster("token", "remove", "admin", token=token)
        wait_until(lambda: slave.muster("events").count("root@b") == 2, "the event log shows both uses")
        self.assert_no_program_has_stopped(slave)

    def test_the_secret_of_root_counts_only_at_its_own_server_and_not_after_a_revocation(self) -> None:
        master, slave = self.bootstrap_grid()
        slave.muster("token", "create", "through-a-slave")
        wait_until(lambda: "root@b" in master.muster("events"), "the master's event log shows the use")
        file = Path(slave.data, "root-token")
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        secret = {"Authorization": "Bearer " + file.read_text().strip()}
        self.assertEqual(master.request("POST", "/api/v1/tokens/x", **secret)[0], 401)
        self.assertEqual(slave.request("POST", "/api/v1/tokens/x", Via="proxy", **secret)[0], 401)
        master.muster("nodes", "revoke", "b")
        wait_until(lambda: "revoked" in slave.muster("token", "create", "x", status=1), "b knows why it is refused")
        self.assertIn("revoked", slave.muster("replicas", "promote", "b", "--force", status=1))

    def test_without_tls_root_on_a_slave_gets_no_token_from_the_master(self) -> None:
        master = self.grid.add_server("a").start()
        slave = self.grid.add_server("b", master).start()
        self.assertIn("without --tls, the master cannot trust root", slave.muster("token", "create", "x", status=1))
        self.assertEqual(master.muster("token", "list", "--quiet").split(), ["admin"])

    def test_a_damaged_secret_of_root_admits_nobody(self) -> None:
        server = self.add("a", "--server").start()
        server.kill()
        Path(server.data, "root-token").write_text("short")
        server.start().wait_log("event=tokens_unreadable")
        for secret in ("short", ""):
            self.assertEqual(server.request("POST", "/api/v1/tokens/x", Authorization=f"Bearer {secret}")[0], 401)

    def restore_with_a_removed_token_in(self, file: Path) -> tuple[AgentProcess, str]:
        """Returns the server and that token."""
        removed = "t" * 40
        file.write_text(removed)
        server: AgentProcess = self.grid.add_server("a", Muster__Registry__FirstTokenFile=file).start()
        kept = server.muster("token", "create", "operator", "--right", "admin", token=removed).split()[0]
        server.muster("token", "remove", "admin", token=kept)
        muster("db", "backup", server.data / "registry", self.folder / "backup")
        server.kill()
        shutil.rmtree(server.data / "registry")
        muster("db", "restore", self.folder / "backup", server.data / "registry")
        offset = len(server.log())
        server.start("--force").wait_for(lambda: "event=first_token_" in server.log()[offset:], "has seen to the token")
        return server, removed

    def test_a_restore_makes_a_new_token_and_keeps_all_older_files(self) -> None:
        file = self.folder / "first"
        file.with_suffix(".old").write_text("older")
        server, removed = self.restore_with_a_removed_token_in(file)
        self.assertEqual([file.with_suffix(suffix).read_text() for suffix in (".old", ".old-2")], ["older", removed])
        server.api(removed).get("/tokens", status=401)
        server.api(file.read_text().strip()).get("/tokens")

    def test_a_restore_does_not_revive_a_removed_token_whose_file_cannot_be_renamed(self) -> None:
        # This name has no room for a suffix. Unlike a folder without write permission, that stops root too.
        server, removed = self.restore_with_a_removed_token_in(self.folder / ("x" * 255))
        server.api(removed).get("/tokens", status=401)

    def test_an_import_does_not_revive_tokens_silently(self) -> None:
        master = self.add("a", "--server").start()
        muster("db", "export", master.data / "registry", self.folder / "grid.json")
        self.assertIn("even if you have removed them since the export: admin\n",
                      master.muster("db", "import", self.folder / "grid.json", self.folder / "imported"))

    def test_an_import_over_a_database_revives_no_removed_token_and_drops_no_newer_one(self) -> None:
        master = self.add("a", "--server").start()
        leaked = master.muster("token", "create", "leaked", "--right", "admin").strip()
        muster("db", "export", master.data / "registry", self.folder / "grid.json")
        master.muster("token", "remove", "leaked")
        newer = master.muster("token", "create", "newer", "--right", "admin").strip()
        master.muster("run", "trial", "--on-demand", "--dir", "/", "--", "/bin/true")
        master.kill()
        muster("db", "import", "--replace", self.folder / "grid.json", master.data / "registry")
        master.start()
        self.assertEqual(master.api(newer).get("/applications"), [])
        master.api(leaked).get("/tokens", status=401)

    def test_an_agent_with_a_configuration_file_takes_the_rescue_token_in_a_reload(self) -> None:
        master, slave = self.bootstrap_grid()
        self.lose(master)
        rescue = self.make_rescue_token()
        slave.properties[PROPERTY] = self.tokens
        slave.reload().muster("replicas", "promote", "b", token=rescue)
        self.replace_the_lost_token(slave, rescue)

    def test_an_agent_that_is_killed_takes_it_from_its_options_and_adopts_its_programs(self) -> None:
        master, slave = self.bootstrap_grid()
        self.lose(master)
        rescue = self.make_rescue_token()
        self.kill_and_start_with_the_file(slave)
        slave.muster("replicas", "promote", "b", token=rescue)
        self.replace_the_lost_token(slave, rescue)

    def test_with_an_arbiter_all_servers_get_the_file(self) -> None:
        etcd = self.enterContext(Etcd())
        servers = [self.add(name, "--server", "--etcd", etcd.endpoints[0]) for name in "abc"]
        for server in servers:
            server.servers = servers
            server.start(wait=False)

        def wait_in_sync(living: list[AgentProcess]) -> AgentProcess:
            """Returns the master."""
            def find() -> AgentProcess:
                replicas = {one["name"]: one for one in living[0].api().get("/replicas")}
                [master] = [server for server in living if replicas[server.name]["role"] == "master"]
                for server in living:
                    assert replicas[server.name]["state"] == "active", replicas
                    assert server.request("GET", "/health?writable")[0] == 200, server.name
                return master
            found: AgentProcess = wait_until(find, "one is the master, and the others follow")
            return found

        master = wait_in_sync(servers)
        master.wait_log("event=first_token_stored")
        others = [server.wait_joined() for server in servers if server is not master]
        self.deploy_on(master, others)
        self.lose(master)
        rescue = self.make_rescue_token()
        for server in others:
            wait_in_sync(others)
            self.kill_and_start_with_the_file(server)
        self.replace_the_lost_token(wait_in_sync(others), rescue)


if __name__ == "__main__":
    unittest.main()
