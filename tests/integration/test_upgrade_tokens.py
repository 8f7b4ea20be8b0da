"""A grid of the released version whose server requires tokens, and whose other agent does not."""

import signal
import unittest

from support.agents import health_of
from support.grid import MUSTER
from support.services import ttl, wait_equal
from test_token_rules import client_of, start_closed, status_of
from test_upgrade import RELEASED
from test_upgrade_agents import AgentsTest


class RequiredTokensTest(AgentsTest):
    def test_the_upgrade_closes_each_agent_and_keeps_its_programs_in_service(self):
        self.start_pair(RELEASED, RELEASED)
        token = self.server.token
        self.command_of(RELEASED, "run", "web", "--on", "n", "--", "./web")
        self.agent.consul.register("db", Name="db", Check=ttl(Status="critical"))
        self.server.stop()
        self.install(self.server, MUSTER)
        start_closed(self.server, token, "--require-token")

        # The old agent keeps working, but the replica rejects what it forwards without a token.
        self.agent.wait_joined()
        wait_equal(lambda: status_of(self.agent, "/api/v1/nodes"), 401)
        self.assertEqual(status_of(self.agent, "/api/v1/nodes", token), 200)

        self.install(self.agent, MUSTER)
        self.agent.signal(signal.SIGUSR2)
        self.agent.wait_for(lambda: status_of(self.agent) == 403, "requires tokens")
        self.agent.consul.put("check/pass/service:db")
        admin = client_of(self.server, token)
        wait_equal(lambda: health_of(admin.get("health/service/db")), {"n/db": "passing"})
        wait_equal(lambda: health_of(admin.get("health/service/web")), {"n/web-1": "passing"})
        self.assertEqual(len(self.starts()), 1)


if __name__ == "__main__":
    unittest.main()
