"""What the users of one machine, and the programs that run there, can learn about each other's secrets."""

import os
import pwd
import shutil
import unittest
from pathlib import Path

from support.commands import run
from support.grid import MUSTER, wait_until
from support.nodes import BINARIES
from support.privileges import needs_users
from support.run_test import PLAIN, RunTest, ask
from test_local_locator import printed_locator

SECRET = "made-up-password"
REFUSAL = "must run as root or as the server's user, or have an administrator's token in MUSTER_TOKEN"


def as_user(user):
    return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]


def has_secret(agent):
    return any(file.is_file() and SECRET.encode() in file.read_bytes() for file in agent.data.rglob("*"))


class JoiningTest(RunTest):
    """Root runs the server agent `a`, whose database has a secret."""

    def start_grid(self, **properties):
        self.start_server(**properties)
        self.muster("run", "web", "--env", f"PASSWORD={SECRET}", "--check", "tcp", "--", "./web")

    def start_as(self, user, agent, token="", program=MUSTER):
        # The user may be unable to read the build directory.
        agent.program = shutil.copy(program, agent.directory)
        os.chown(agent.directory, user, user)
        return agent.start(wait=False, prefix=as_user(user), env={"MUSTER_TOKEN": token})

    def make_token(self, right):
        return run(*self.command("token", "create", right, "--right", right)).stdout.strip()

    @needs_users
    def test_another_user_gets_no_copy_of_the_database_without_an_administrators_token(self):
        self.start_grid()
        for name, token in (("b", ""), ("c", self.make_token("register"))):
            other = self.start_as(4000, self.grid.add_server(name, self.agent), token)
            other.wait_for(lambda: REFUSAL in other.log(), "is told why it is refused")
            other.stop()
            self.assertFalse(has_secret(other))
        self.assertIn("event=local_peer_refused", self.agent.log())
        self.assertEqual(self.muster("replicas", "list", "-q").split(), ["a"])

    @needs_users
    def test_another_user_cannot_offer_a_node_for_deployments(self):
        self.start_grid()
        other = self.start_as(4000, self.grid.add_agent("n", self.agent, "--run-programs"))
        other.wait_for(lambda: REFUSAL in other.log(), "is told why it is refused")
        self.assertEqual(self.muster("nodes", "list", "-q").split(), ["a"])

    @needs_users
    def test_an_administrators_token_admits_another_user_also_after_a_restart_of_the_master(self):
        self.start_grid()
        other = self.start_as(4000, self.grid.add_server("b", self.agent), self.agent.token).wait_joined()
        wait_until(lambda: has_secret(other), "it has the database")
        self.agent.stop()
        self.agent.start()
        wait_until(lambda: [row["state"] for row in self.agent.api().get("/replicas")] == ["active"] * 2,
                   "it follows the master again")
        self.agent.muster("replicas", "promote", "b")
        wait_until(lambda: "1 of 1 passing" in run(*self.command("run", "web", "--keep", "--env", "A=1")).stdout,
                   "root's node obeys the new master")

    @needs_users
    def test_a_server_agent_does_not_trust_another_users_replica_at_the_address_that_it_joins(self):
        other = self.start_as(4000, self.grid.add_server("b")).wait_joined()
        self.agent = self.grid.add_server("a", other, "--run-programs").start(wait=False)
        for event in ("replica_unreachable", "session_failed"):
            self.agent.wait_for(lambda: any(f"event={event}" in line and "belongs to the user 4000" in line
                                            for line in self.agent.log().splitlines()), f"logs {event}")
        self.assertEqual(other.muster("nodes", "list", "-q").split(), ["b"])

    @needs_users
    def test_with_insecure_any_user_may_still_join(self):
        self.agent = self.grid.add_server("a", "--insecure").start()
        self.start_as(4000, self.grid.add_agent("n", self.agent)).wait_joined()


class RegistrationTest(RunTest):
    def unregister(self, locator, prefix=()):
        script = ("import sys, Ice\n"
                  "with Ice.initialize([f'--Ice.Default.Locator={sys.argv[1]}']) as client:\n"
                  "    client.getDefaultLocator().getRegistry().setAdapterDirectProxy('hello', None)")
        return run(*prefix, "/usr/bin/python3", "-c", script, locator)

    @needs_users
    def test_another_user_cannot_unregister_a_deployed_adapter(self):
        self.start_server()
        program = shutil.copy(Path(BINARIES, "test_server"), self.folder)
        self.deploy(f"""<server id="ice-1" exe="{program}" activation="always">
          <adapter name="Hello" id="hello" endpoints="tcp -h 127.0.0.1"/></server>""")
        at_agent = printed_locator(self.agent)
        at_replica = f"{at_agent.split(':')[0]}:tcp -h 127.0.0.1 -p {self.agent.client_port}"
        for locator in (at_agent, at_replica):
            self.assertIn("only the processes of server 'ice-1'", self.unregister(locator, as_user(4000)).stderr)
        self.assertEqual(list(self.agent.health("hello").values()), ["passing"])
        self.assertEqual(self.unregister(at_agent).returncode, 0)


class OwnUserTest(RunTest):
    def start(self, name, *options):
        """Runs a program, and returns the user ids of its copies."""
        self.muster("run", name, "--delay", "0s", *options, "--check", "tcp", "--", "./web", f"say={SECRET}")
        return self.users(name)

    def pids(self, name):
        return [ask(port)["pid"] for port in self.ports(name)]

    def users(self, name):
        return {Path(f"/proc/{pid}").stat().st_uid for pid in self.pids(name)}

    @needs_users
    def test_a_program_cannot_read_the_secrets_of_another(self):
        self.start_server()
        data = self.agent.data / "node/servers/web-1/data"
        self.muster("run", "web", "--env", f"PASSWORD={SECRET}", "--check", "tcp", "--", "sh", "-c",
                    f"echo $PASSWORD | tee written {data}/kept; chmod 644 {data}/kept; exec ./web")
        files = [f"/proc/{self.pids('web')[0]}/environ", self.folder / "written", data / "kept",
                 self.agent.data / "output/web-1.out", self.agent.data / "output/web-1.lines"]
        for file in files:
            self.assertIn(SECRET, Path(file).read_text())
        self.muster("run", "other", "--check", "tcp", "--", "sh", "-c", 'cat "$@"; exec ./web', "sh", *files)
        output = self.muster("logs", "other")
        self.assertEqual(output.count("Permission denied"), len(files), output)
        self.assertEqual(self.muster("logs", "web"), SECRET + "\n")

    @needs_users
    def test_a_program_keeps_its_id_and_no_later_program_inherits_it(self):
        self.start_server()
        [user] = self.start("web", "--copies", 2)
        self.assertRaises(KeyError, pwd.getpwuid, user)
        self.agent.stop()
        self.agent.start()
        self.assertEqual(self.start("web", "--copies", 3, "--start-first", "--env", "A=1"), {user})
        self.muster("app", "remove", "web")
        self.assertEqual((self.agent.data / f"node/muster/users/{user}").read_text(), "web")
        # Let a removed program have the id that the name `web` leads to.
        (self.agent.data / f"node/muster/users/{user}").write_text("removed")
        self.assertNotIn(user, self.start("web"))

    @needs_users
    def test_an_existing_program_keeps_its_user_when_it_is_updated_scaled_or_rolled_back(self):
        self.start_server()
        printed = self.muster("run", "web", "--print", "--check", "tcp", "--", "./web")
        (file := self.folder / "web.xml").write_text(printed.replace("<env>MUSTER_OWN_USER=1</env>", ""))
        self.muster("app", "sync", file, "--wait")
        nobody = {pwd.getpwnam("nobody").pw_uid}
        self.assertEqual(self.start("web", "--start-first"), nobody)
        for words in (("run", "web", "--copies", 2), ("run", "web", "--keep", "--env", "A=1"),
                      ("app", "rollback", "web")):
            self.muster(*words)
            self.assertEqual(self.users("web"), nobody)

    @needs_users
    def test_a_descriptor_cannot_expand_the_agents_secrets_for_another_user(self):
        self.agent = self.grid.add_server("a", "--run-programs").start(env={"KEY": SECRET, "TZ": "UTC"})
        self.deploy(self.server_xml({**PLAIN, "Muster.Ice": None, "Ice.Admin.Enabled": "0"},
                                    more="<env>COPY=$KEY,$TZ</env>"))
        variables = wait_until(lambda: ask(*self.wait_ports(1)), "it answers")["environment"]
        self.assertEqual((variables["COPY"], variables.get("KEY")), (",UTC", None))


if __name__ == "__main__":
    unittest.main()
