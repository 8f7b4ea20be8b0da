"""What a data directory remembers of earlier starts: the machine's name, and the recovery options that have acted."""

import shutil
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.commands import muster
from support.grid import Grid, wait_until
from support.objects import add, object_names, wait_active_slaves
from support.privileges import needs_namespaces
from support.run_test import RunTest

IGNORED = "event=recovery_option_ignored"


class MachineNameTest(RunTest):
    def start_on(self, host, *options, machine_id="1", wait=True):
        """Starts the agent without --name, on a machine with this host name and this id."""
        if self.agent is None:
            self.agent = self.grid.add_server("a", "--run-programs")
            command = self.agent.command
            self.agent.command = lambda: [word for word in command() if word not in ("--name", "a")]
        (self.folder / "id").write_text(machine_id)
        script = f'hostname {host} && mount --bind {self.folder}/id /etc/machine-id && exec "$@"'
        self.agent.start(*options, wait=wait, prefix=("unshare", "--uts", "--mount", "sh", "-c", script, "sh"))

    def deploy_on(self, host):
        self.start_on(host)
        self.muster("run", "web", "--", "./web")
        self.agent.stop()

    def check_runs_as(self, name):
        self.agent.wait_health({f"{name}/web-1": "passing"})
        self.agent.stop()

    def check_refused(self, host, **options):
        self.start_on(host, wait=False, **options)
        self.assertEqual(self.agent.wait_end(), 1)
        self.assertIn("start once with --name first", self.agent.log().splitlines()[-1])

    @needs_namespaces
    def test_an_agent_with_another_host_name_runs_its_programs_until_it_is_renamed(self):
        self.deploy_on("first")
        self.start_on("second")
        self.check_runs_as("first")
        self.assertIn("keeps the name 'first'", self.agent.log())
        self.start_on("second", "--name", "other")
        self.assertIn("was named 'first'", self.agent.log())
        self.agent.stop()
        self.start_on("third")
        self.assertIn("keeps the name 'other'", self.agent.log())

    @needs_namespaces
    def test_a_server_of_an_earlier_release_takes_its_name_from_its_database(self):
        self.deploy_on("first")
        (self.agent.data / "node/muster/name").unlink()
        self.start_on("second")
        self.check_runs_as("first")

    @needs_namespaces
    def test_a_clone_or_a_copy_does_not_pose_as_the_original(self):
        self.deploy_on("first")
        self.check_refused("clone", machine_id="2")
        original = self.agent.data.rename(self.folder / "original")
        shutil.copytree(original, self.agent.data)
        self.check_refused("copy")
        for options in (["--name", "first"], []):
            self.start_on("copy", *options)
            self.check_runs_as("first")


class RecoveryOptionTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)
        add(self.master, "old")

    def restart(self, *options, **more):
        """Restarts the master, and returns its term."""
        if self.master.is_running():
            self.master.stop()
        self.master.start(*options, **more, **{"Ice.Default.Locator": self.grid.locator})
        return self.master.health()["term"] if more.get("wait", True) else None

    def test_force_acts_again_only_after_a_start_without_it_or_a_restore(self):
        backup = Path(self.grid.directory, "backup")
        term = self.restart("--force")
        self.assertNotIn(IGNORED, self.master.log())
        self.assertEqual([self.restart("--force") for _ in range(2)], [term] * 2)
        self.assertEqual(self.master.log().count(IGNORED), 2)
        self.assertEqual(self.restart(), term)
        self.assertEqual(self.restart("--force"), term + 1)
        muster("db", "backup", self.master.database, backup)
        add(self.master, "new")
        self.master.stop()
        (backup / "data.mdb").replace(Path(self.master.database, "data.mdb"))
        self.restart("--force")
        self.assertEqual((object_names(self.master), self.master.log().count(IGNORED)), ({"old"}, 2))

    def test_a_restart_does_not_copy_the_database_again_and_a_failed_copy_does_not_count(self):
        self.restart("--initdb-from-replica", "absent", wait=False)
        self.assertEqual(self.master.wait_end(), 1)
        self.restart("--initdb-from-replica", "slave1")
        self.assertNotIn(IGNORED, self.master.log())
        self.slave.stop()
        add(self.master, "new")
        self.master.stop()
        self.slave.start(wait=False).wait_accepting()
        self.restart("--initdb-from-replica", "slave1")
        self.assertEqual(object_names(self.master), {"old", "new"})
        self.assertIn(IGNORED, self.master.log())


class ForcedAgentTest(unittest.TestCase):
    def test_a_restart_after_a_reload_does_not_depose_the_successor(self):
        grid = self.enterContext(AgentGrid())
        first = grid.add_server("a").start()
        second = grid.add_server("b", first).start()
        first.stop()
        first.servers = [second]
        first.start("--force")
        wait_until(lambda: second.muster("replicas", "promote", "b", token=first.token), "b is the master")
        first.reload()
        first.kill()
        first.start("--force")
        wait_until(lambda: {one["name"]: one["role"] for one in first.api(first.token).get("/replicas")} ==
                   {"a": "slave", "b": "master"}, "a follows b")
        self.assertEqual(first.log().count(IGNORED), 2)


if __name__ == "__main__":
    unittest.main()
