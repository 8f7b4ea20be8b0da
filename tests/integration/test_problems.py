"""What is broken shows in `muster status`, /health, the metrics and the log, and goes when it is repaired."""

import os
import signal
import unittest
from pathlib import Path

from support.certificates import Authority
from support.descriptors import SCRATCH, application, group, member, script, server
from support.grid import wait_until
from support.ice_client import IceGrid
from support.operator_test import OperatorTest
from support.privileges import ONE_USER, needs_prefix


class ProblemTest(OperatorTest):
    def test_a_server_that_fails_at_every_start_shows_everywhere_with_its_status_and_output(self):
        self.start_grid(has_slave=True)
        self.deploy(script("a", f"[ -e {SCRATCH}/mended ] || {{ printf 'one\\nno \\033base\\n' >&2; exit 7; }}",
                           activation="always"))
        for replica in (self.master, self.slave):
            wait_until(lambda: "one | no" in self.problems("-r", replica.name)["server_start_failed a"], "it is quoted")
            self.assertEqual(replica.metrics()['muster_problems{kind="server_start_failed"}'], 1)
            self.assertEqual((replica.health()["status"], replica.health()["trouble"]), ("serving", None))
            self.assertGreaterEqual(replica.health()["problems"], 1)
        self.assertRegex(self.muster("status", status=3), r"server_start_failed .*exit code 7.*no \\x1bbase")
        wait_until(lambda: self.column("restarts", "servers", "list")[0] >= 2, "it has been tried again")
        self.assertEqual(self.master.log().count("event=problem_found kind=server_start_failed"), 1)
        (self.grid.scratch / "mended").touch()
        self.wait_problems()
        self.master.wait_log("event=problem_ended kind=server_start_failed subject=a")
        self.assertEqual(self.master.metrics()['muster_servers{state="active"}'], 1)

    def test_a_wrong_exe_empties_a_group_until_the_descriptor_is_corrected(self):
        self.start_grid()
        self.deploy(member("a", exe="/nowhere", activation="always"), groups=[group()])
        problems = self.wait_problems("server_start_failed a", "group_unavailable group")
        self.assertIn("/nowhere", problems["server_start_failed a"])
        self.sync(member("a"), groups=[group()])
        self.wait_problems()
        self.admin.enableServer("a", False)
        self.assertIn("'a' is disabled", self.wait_problems("group_unavailable group")["group_unavailable group"])
        self.admin.removeApplication("app")
        self.wait_problems()

    def test_a_group_whose_only_member_has_crashed_is_unavailable_until_it_serves_again(self):
        self.start_grid()
        self.deploy(member("a"), groups=[group()])
        self.admin.startServer("a")
        wait_until(lambda: self.column("uptime_s", "servers", "list")[0] >= 2, "it has started for good")
        os.kill(self.admin.getServerPid("a"), signal.SIGKILL)
        self.assertIn("'a' has failed", self.wait_problems("group_unavailable group")["group_unavailable group"])
        self.assertEqual(self.ask("group"), "a")
        self.wait_problems()

    def test_a_server_that_is_killed_again_and_again_keeps_crashing(self):
        self.start_grid()
        self.deploy(server("a", activation="manual"))
        stopped = "service_unavailable a.Hello"
        for _ in range(3):
            self.assertNotIn("server_crashing a", self.problems())
            self.admin.startServer("a")
            wait_until(lambda: self.column("uptime_s", "servers", "list")[0] >= 2, "it has started for good")
            os.kill(self.admin.getServerPid("a"), signal.SIGKILL)
            self.wait_state("a", IceGrid.ServerState.Inactive)
        self.assertIn("SIGKILL", self.wait_problems("server_crashing a", stopped)["server_crashing a"])
        self.admin.startServer("a")
        self.wait_registered("a")
        self.admin.stopServer("a")
        self.wait_problems()

    def test_a_stopped_manual_server_is_no_problem_unless_it_has_crashed(self):
        self.start_grid()
        self.deploy(server("a", activation="manual"), member("b", activation="manual"),
                    member("c", activation="manual"), groups=[group()])
        wait_until(lambda: self.column("state", "servers", "list") == ["inactive"] * 3, "the node has reported them")
        self.wait_problems()
        for name, problem in (("a", "service_unavailable a.Hello"), ("c", "group_unavailable group")):
            self.admin.startServer(name)
            wait_until(lambda: self.column("uptime_s", "servers", "list", name)[0] >= 2, "it has started for good")
            os.kill(self.admin.getServerPid(name), signal.SIGKILL)
            self.assertIn("has failed", self.wait_problems(problem)[problem])
            self.admin.startServer(name)
            self.admin.stopServer(name)
            self.wait_problems()

    def test_a_failed_installation_shows(self):
        self.start_grid()
        self.node.server_directory("a").touch()
        self.assertRaises(IceGrid.DeploymentException, self.deploy, server("a"))
        self.wait_problems("installation_failed a")
        self.node.server_directory("a").unlink()
        self.admin.startServer("a")
        self.wait_problems()

    def test_a_node_is_silent_killed_or_has_never_connected(self):
        self.start_grid()
        self.admin.addApplication(application(node1=[server("a")], typo=[server("b")]))
        self.wait_problems("node_never_connected typo")
        self.sync(server("a"))
        self.node.suspend()
        self.assertIn("does not answer", self.wait_problems("node_down node1")["node_down node1"])
        self.node.kill()
        wait_until(lambda: self.column("state", "servers", "list") == ["unknown"], "the state is unknown")
        self.wait_problems("node_down node1")
        self.node.start()
        self.wait_problems()

    def test_a_slave_is_missed_until_it_is_forgotten_and_a_master_until_it_returns(self):
        self.start_grid(has_slave=True)
        self.master.stop()
        self.wait_problems("no_master slave1", replica="slave1")
        self.assertIn("no_master", self.muster("status", status=3))
        self.master.start()
        self.wait_problems()
        self.assertIn("is running", self.muster("replicas", "forget", "slave1", status=1))
        self.slave.kill()
        self.wait_problems("slave_missing slave1")
        self.muster("replicas", "forget", "slave1")
        self.assertEqual(self.problems(), {})
        self.master.kill()
        self.master.start()
        self.assertEqual(self.column("name", "replicas", "list"), ["Master"])

    def test_a_slave_that_has_yet_to_reconnect_is_not_presented_as_one_to_forget(self):
        self.start_grid(has_slave=True)
        self.slave.kill()
        self.assertRegex(self.wait_problems("slave_missing slave1")["slave_missing slave1"],
                         "normal for a few seconds after a restart or a promotion; if it lasts, .*replicas forget")

    def test_an_old_failure_of_a_running_server_does_not_look_current(self):
        self.start_grid()
        self.deploy(script("a", f"[ -e {SCRATCH}/ran ] || {{ touch {SCRATCH}/ran; exit 7; }}", activation="always"))
        wait_until(lambda: self.column("restarts", "servers", "list") == [1], "it has been started again")
        failure = self.column("last_failure", "servers", "list")[0]
        self.assertIn(f"{failure['cause']} (at {failure['time']})\n", self.muster("servers", "list"))

    def test_the_master_shows_the_expiring_certificates_of_a_slave_and_a_node(self):
        authority = Authority(self.grid.directory, "authority")
        self.grid.add("Master", **authority.issue("Master", days=100)).start()
        self.grid.add("slave1", **authority.issue_expiring("slave1")).start()
        self.grid.add_node("node1", **authority.issue_expiring("node1")).start()
        self.wait_problems("certificate_expiring slave1", "certificate_expiring node1")

    def test_a_certificate_that_lasts_beyond_2049_is_not_called_expired(self):
        authority = Authority(self.grid.directory, "authority")
        master = self.grid.add("Master", **authority.issue("Master", days=36500)).start()
        self.grid.add_node("node1", **authority.issue_expiring("node1")).start()
        self.wait_problems("certificate_expiring node1")
        self.assertNotIn("certificate_lapsed", master.log())

    @needs_prefix(*ONE_USER, "--mount")
    def test_a_disk_that_fills_shows(self):
        self.grid.add("Master").start()
        node = self.grid.add_node("node1")
        mount = ["sh", "-c", 'mount -t tmpfs -o size=1m none "$0" && exec "$@"', node.data]
        node.start(prefix=[*ONE_USER, "--mount", *mount])
        Path(f"/proc/{node.process.pid}/root{node.data}/filler").write_bytes(bytes(980_000))
        self.wait_filling()

    def test_a_database_that_fills_shows(self):
        self.grid.add("Master", Muster__Registry__LMDB__MapSizeMax=1, IceGrid__Registry__LMDB__MapSize=1,
                      Muster__Registry__LMDB__MapWarnPercent=1).start()
        self.wait_filling()

    def test_the_status_does_not_suggest_forgetting_a_slave_whose_disk_is_full(self):
        self.start_grid(has_slave=True)
        full = self.grid.add("full").start(prefix=("prlimit", "--fsize=2097152", "env", "--ignore-signal=XFSZ"))
        for number in range(8):
            large = application(f"large{number}")
            large.description = "x" * 400_000
            self.admin.addApplication(large)

        def message_at(replica):
            return self.problems("-r", replica)["slave_missing full"]
        for replica in (self.master.name, self.slave.name):
            wait_until(lambda: "is full" in (text := message_at(replica)) and "forget" not in text, "it says why")
        full.stop()
        full.start()
        self.wait_problems()
        full.stop()
        wait_until(lambda: "forget" in message_at("Master"), "the disk is no longer the cause")

    def wait_filling(self):
        wait_until(lambda: any(problem["kind"] == "disk_filling" for problem in self.json("status")["problems"]),
                   "the disk is a problem")


if __name__ == "__main__":
    unittest.main()
