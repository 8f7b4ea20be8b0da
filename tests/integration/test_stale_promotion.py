"""The slave `b` is down during a deployment. Then the master dies, and `b` is all that is left."""

import os
import signal
import unittest

from support.bootstrapped_grid import APPLICATION, BootstrappedGridTest
from support.grid import wait_until
from support.nodes import is_alive


class StalePromotionTest(BootstrappedGridTest):
    def setUp(self):
        super().setUp()
        self.slave.stop()
        self.later_pid = self.deploy("later")
        self.first_server.kill()

    def promote(self, *options, status=0):
        return self.slave.muster("replicas", "promote", "b", *options, token=self.token, status=status)

    def problems(self):
        return {one["kind"]: one["message"] for one in self.slave.api(self.token).get("/problems")}

    def promote_while_the_node_is_silent(self):
        self.agent.suspend()
        self.slave.start(wait=False).wait_log("event=no_master")
        wait_until(lambda: "b: master" in self.promote(), "b is the master")
        self.agent.resume()
        wait_until(lambda: "later-1" in self.problems()["servers_kept"], "a problem names the program")

    def test_a_promotion_that_would_stop_a_program_needs_force(self):
        self.slave.start(wait=False).wait_log("event=no_master")
        refusal = self.promote(status=1)
        self.assertRegex(refusal, "known to node .*'n'.* server 'later-1'.* --force")
        self.assertTrue(is_alive(self.later_pid))
        self.assertIn("could not be asked, and may have changes that the new master lacks: a", self.promote("--force"))
        wait_until(lambda: not is_alive(self.later_pid), "the node has stopped what was given up")
        self.assertTrue(is_alive(self.pid))

    def test_a_node_that_could_not_object_keeps_its_program_until_that_is_deployed_again(self):
        self.promote_while_the_node_is_silent()
        for name in ("new", "later"):
            (self.folder / "app.xml").write_text(APPLICATION.format(name=name, node="n", pid=os.getpid()))
            self.slave.muster("app", "add", self.folder / "app.xml", "--wait", token=self.token)
        wait_until(lambda: "servers_kept" not in self.problems(), "the problem has ended")
        self.assertTrue(is_alive(self.later_pid))

    def test_a_kept_program_is_listed_until_another_application_takes_its_name(self):
        self.promote_while_the_node_is_silent()
        for machine in (self.slave, self.agent):
            machine.wait_health({"n/later-1": "passing"}, "later")
        other = APPLICATION.format(name="other", node="n", pid=os.getpid()).replace('value="other"', 'value="Later"')
        (self.folder / "app.xml").write_text(other)
        self.slave.muster("app", "add", self.folder / "app.xml", "--wait", token=self.token)
        self.slave.wait_health({"n/other-1": "passing"}, "later")

    def test_a_kept_program_does_not_block_its_deployment_on_another_node(self):
        self.slave.options.append("--run-programs")
        self.promote_while_the_node_is_silent()
        (self.folder / "app.xml").write_text(APPLICATION.format(name="later", node="b", pid=os.getpid()))
        self.slave.muster("app", "add", self.folder / "app.xml", "--wait", token=self.token)
        self.assertFalse(is_alive(self.later_pid))
        self.slave.wait_health({"b/later-1": "passing"}, "later")

    def test_a_start_with_force_gives_a_kept_program_up(self):
        self.promote_while_the_node_is_silent()
        self.slave.stop()
        self.slave.start("--force")
        wait_until(lambda: not is_alive(self.later_pid), "the node has stopped what was given up")
        self.assertTrue(is_alive(self.pid))

    def test_after_a_power_cut_the_stale_slave_does_not_cost_a_program(self):
        self.agent.kill()
        for pid in (self.pid, self.later_pid):
            os.kill(pid, signal.SIGKILL)
        self.slave.start(wait=False).wait_log("event=no_master")
        self.agent.start(wait=False)
        self.agent.wait_for(lambda: self.agent.log().count("event=server_started server=later-1") == 2, "runs it again")
        self.agent.wait_for(lambda: self.agent.request("GET", "/v1/health/service/web")[0] == 200, "answers")
        self.assertIn("X-Muster-Stale", self.agent.request("GET", "/v1/health/service/web")[1])

    def test_a_stale_slave_does_not_hide_a_program_from_its_own_agent(self):
        self.slave.start(wait=False).wait_log("event=no_master")
        self.slave.wait_for(lambda: self.slave.consul.register("of-b", Name="marker") is not None, "has an instance")
        self.agent.wait_health({"b/of-b": "passing"}, "marker")
        self.agent.wait_health({"n/later-1": "passing"}, "later")
        self.assertEqual(self.agent.request("GET", "/health?writable")[0], 503)


if __name__ == "__main__":
    unittest.main()
