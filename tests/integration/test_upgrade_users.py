"""The users of programs and of peers, beside the released version and across the upgrade."""

import os
import pwd
import shutil
import unittest
from pathlib import Path

from support.privileges import needs_users
from support.run_test import ask
from test_local_users import REFUSAL, as_user
from test_upgrade import RELEASED
from test_upgrade_agents import MUSTER, AgentsTest


class UsersTest(AgentsTest):
    def users(self):
        return {Path(f"/proc/{ask(port)['pid']}").stat().st_uid for port in self.ports()}

    @needs_users
    def test_a_program_that_a_released_agent_has_started_keeps_its_user_and_its_output(self):
        self.start_pair(MUSTER, RELEASED)
        self.command_of(MUSTER, "run", "web", "--on", "n", "--check", "tcp", "--", "./web", "say=hello")
        self.install(self.agent, MUSTER)
        self.agent.reload()
        self.wait_ports(1)
        self.assertEqual((self.command_of(MUSTER, "logs", "web"), len(self.starts())), ("hello\n", 1))
        self.command_of(MUSTER, "run", "web", "--keep", "--env", "A=1")
        self.assertEqual(self.users(), {pwd.getpwnam("nobody").pw_uid})

    @needs_users
    def test_a_released_command_with_keep_does_not_take_a_programs_own_user_away(self):
        self.start_pair(MUSTER, MUSTER)
        self.command_of(MUSTER, "run", "web", "--on", "n", "--check", "tcp", "--", "./web")
        [user] = self.users()
        self.assertRaises(KeyError, pwd.getpwuid, user)
        self.command_of(RELEASED, "run", "web", "--keep", "--env", "A=1")
        self.assertEqual(self.users(), {user})

    @needs_users
    def test_without_tls_a_released_peer_joins_only_as_the_servers_user(self):
        self.start_server()
        own, other, node = (self.grid.add_server("b", self.agent), self.grid.add_server("c", self.agent),
                            self.grid.add_agent("n", self.agent))
        own.program = RELEASED
        own.start()
        for stranger in (other, node):
            stranger.program = shutil.copy(RELEASED, stranger.directory)
            os.chown(stranger.directory, 4000, 4000)
            stranger.start(wait=False, prefix=as_user(4000)).wait_log(REFUSAL)
        self.assertEqual(self.muster("replicas", "list", "-q").split(), ["a", "b"])


if __name__ == "__main__":
    unittest.main()
