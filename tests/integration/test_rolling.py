"""Updates that wait for their servers, and updates and restarts that roll."""

import contextlib
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import Ice
from support.api import Api
from support.commands import muster, run
from support.descriptors import GATE, PROGRAMS
from support.grid import MUSTER, wait_until
from support.ice_client import IceGrid, communicator
from support.node_test import State
from support.operator_test import OperatorTest
from support.ports import free_port

ROLLING = ("--rolling", "--delay", "100ms")


def server_xml(name, properties, exe, activation):
    return f"""<server id="{name}" exe="{PROGRAMS}/{exe}" activation="{activation}">
      <adapter name="Hello" endpoints="tcp -h 127.0.0.1" replica-group="group"/>
      {"".join(f'<property name="{key}" value="{value}"/>' for key, value in properties.items())}</server>"""


class RollingTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.start_grid(has_slave=True)

    def file(self, version, names="abc", exe="test_server", activation="always", **properties_of):
        servers = [server_xml(name, {"Version": version, **properties_of.get(name, {})}, exe, activation)
                   for name in names]
        path = self.grid.scratch / f"{version}.xml"
        path.write_text(f"""<icegrid><application name="app">
          <replica-group id="group"><load-balancing type="round-robin" n-replicas="1"/></replica-group>
          <node name="node1">{"".join(servers)}</node></application></icegrid>""")
        return str(path)

    def update(self, file, *options, status=0):
        return self.muster("app", "sync", file, *options, status=status)

    def versions(self):
        return {name: self.ask(f"{name}.Hello", property_name="Version") for name in self.admin.getAllServerIds()}

    def pids(self):
        return self.column("pid", "servers", "list")

    @contextlib.contextmanager
    def clients(self):
        """Calls the group throughout, and fails if a call does. Yields the versions that have answered."""
        seen, is_over = set(), threading.Event()

        def call(replica, caches):
            with communicator(self.grid.locator_of(replica), Ice__RetryIntervals=0) as client:
                proxy = Ice.PropertiesAdminPrx.uncheckedCast(client.stringToProxy("any@group"))
                proxy = proxy.ice_locatorCacheTimeout(-1 if caches else 0).ice_connectionCached(caches)
                while not is_over.wait(0.002):
                    seen.add(proxy.getProperty("Version"))
        with ThreadPoolExecutor() as pool:
            callers = [pool.submit(call, *how) for how in ((self.master, True), (self.slave, False))]
            try:
                wait_until(lambda: seen, "the group answers")
                yield seen
            finally:
                is_over.set()
            for caller in callers:
                caller.result()

    def hold_at_b(self, *options):
        """Begins a rollout to version 2, in which `b` does not become active until its gate opens."""
        self.update(self.file("1"), "--wait")
        command = self.in_background("app", "sync", self.file("2", b={"Test.StartGate": GATE}), *ROLLING, *options)
        self.wait_state("b", State.Activating)
        return command

    def test_no_call_fails_during_a_good_update_a_bad_update_and_a_restart(self):
        self.update(self.file("1"), "--wait")
        with self.clients() as seen:
            self.assertIn("restarted: a, b, c", self.update(self.file("2"), *ROLLING))
            pids = self.pids()
            self.assertRegex(self.update(self.file("3", exe="missing"), *ROLLING, status=1),
                             "rolled back.*'a'.*missing")
            self.assertEqual(self.pids(), pids)
            self.muster("servers", "restart", "--group", "group", "--delay", "100ms")
            self.assertFalse(set(pids) & set(self.pids()))
        self.assertEqual(seen, {"1", "2"})
        self.assertIn("unchanged", self.muster("app", "diff", self.file("2")))
        self.wait_problems()
        self.assertNotIn("rollout_interrupted", self.master.log() + self.slave.log())

    def check_withdrawal_before_the_stop(self, *command):
        self.update(self.file("1"), "--wait")
        pids = self.pids()
        self.in_background(*command, "--delay", "1h")
        for replica in (self.master, self.slave):
            wait_until(lambda: Api(replica).get("/servers/a")["withdrawn"], f"{replica.name} knows the withdrawal")
            self.assertEqual({self.ask("group", replica) for _ in range(6)}, {"b", "c"})
        self.assertEqual(self.pids(), pids)

    def test_an_update_takes_a_member_out_of_its_group_while_it_still_runs(self):
        self.check_withdrawal_before_the_stop("app", "sync", self.file("2"), "--rolling")

    def test_a_restart_takes_a_member_out_of_its_group_while_it_still_runs(self):
        self.check_withdrawal_before_the_stop("servers", "restart", "--group", "group")

    def test_a_restart_of_a_group_begins_with_a_stopped_member_and_leaves_out_a_disabled_one(self):
        self.update(self.file("1", activation="manual"))
        self.muster("servers", "start", "a")
        self.muster("servers", "disable", "b")
        self.assertEqual(self.column("id", "servers", "restart", "--group", "group", "--delay", "0"), ["c", "a"])

    def test_a_member_that_fails_its_check_gets_no_call(self):
        self.update(self.file("1"), "--wait")
        check = {"Muster.Check": f"tcp:{free_port()}", "Muster.Check.Interval": "100ms", "Muster.Check.Grace": "1s"}
        with self.clients() as seen:
            self.assertIn("fails its check", self.update(self.file("2", a=check), *ROLLING, status=1))
        self.assertEqual(seen, {"1"})

    def test_servers_are_removed_last_and_a_failure_takes_all_steps_back(self):
        self.update(self.file("1", activation="manual"))
        self.muster("servers", "start", "*")
        pid = self.admin.getServerPid("c")
        options = (*ROLLING, "--allow-data-loss")
        self.assertIn("exit code 4", self.update(self.file("2", "abd", b={"Test.ExitCode": 4}), *options, status=1))
        self.assertEqual((self.versions(), self.admin.getServerPid("c")), (dict.fromkeys("abc", "1"), pid))
        self.assertTrue(self.node.server_directory("d").exists())
        self.update(self.file("2", "ab"), *options)
        self.assertEqual(self.versions(), dict.fromkeys("ab", "2"))
        self.assertFalse(self.node.server_directory("c").exists())

    def test_a_wrong_program_does_not_pass_because_its_group_is_idle(self):
        self.update(self.file("1", activation="on-demand"), "--wait")
        self.assertEqual(self.pids(), [None] * 3)
        self.update(self.file("2", activation="on-demand", exe="missing"), *ROLLING, status=1)

    def test_wait_fails_with_the_reason_each_time(self):
        for _ in range(2):
            self.assertRegex(self.update(self.file("1", b={"Test.ExitCode": 4}), "--wait", status=1),
                             "stored, but server 'b'.*exit code 4")
        self.update(self.file("2"), "--wait")
        self.assertEqual(self.column("state", "servers", "list"), ["active"] * 3)
        self.node.stop()
        self.assertIn("node1", self.update(self.file("3"), "--wait", status=1))
        self.assertIn("cannot roll", self.update(self.file("4"), *ROLLING, status=1))

    def test_a_restore_that_cannot_roll_does_not_stop_all_running_servers_without_consent(self):
        def deploy(version, holder):
            path = Path(self.file(version, names="ab"))
            adapter = '<adapter name="Hello" id="moving"'
            start = path.read_text().index(f'<server id="{holder}"')
            text = path.read_text()
            path.write_text(text[:start] + text[start:].replace('<adapter name="Hello"', adapter, 1))
            self.update(str(path), "--wait", "--restart")
        deploy("1", holder="a")
        saved = str(self.grid.scratch / "saved")
        self.muster("backup", "save", saved)
        deploy("2", holder="b")
        pids = self.pids()
        self.assertRegex(self.muster("backup", "restore", saved, "--force", status=1), "moves from.* --allow-down")
        self.assertEqual(self.pids(), pids)
        self.muster("backup", "restore", saved, "--force", "--allow-down")
        self.assertEqual(self.ask("moving", property_name="Version"), "1")

    def test_wait_does_not_pass_manual_servers_that_the_last_update_has_left_down(self):
        self.update(self.file("1", activation="manual"))
        self.muster("servers", "start", "*")
        for _ in range(2):
            self.update(self.file("2", activation="manual", exe="missing"), "--wait", status=1)
        self.update(self.file("3", activation="manual"), "--wait")
        self.assertEqual(self.versions(), dict.fromkeys("abc", "3"))

    def test_a_member_that_crashes_after_it_has_passed_stops_the_rollout(self):
        command = self.hold_at_b()
        pids = self.pids()
        self.admin.sendSignal("a", "SIGSEGV")
        self.wait_new_process("a", pids[0])
        self.grid.open_gate("b")
        self.assertEqual((command.process.wait(), self.versions(), self.pids()[2]),
                         (1, dict.fromkeys("abc", "1"), pids[2]))

    def test_going_back_stops_no_member_that_serves_if_the_previous_descriptor_fails_too(self):
        broken = {"Test.ExitCode": 4}
        self.update(self.file("1", "b", b=broken))
        self.assertIn("interrupted", self.update(self.file("2", "ab", b=broken), *ROLLING, status=1))
        self.assertEqual(self.ask("group"), "a")
        self.assertIn("rolled back; but the previous version fails too: server 'b'",
                      self.muster("app", "undo", "app", status=1))

    def test_a_retried_sync_does_not_fail_while_its_own_rollout_runs(self):
        self.hold_at_b().process.kill()
        retry = self.in_background("app", "sync", self.file("2", b={"Test.StartGate": GATE}), *ROLLING)
        retry.wait_line("following that rollout", in_errors=True)
        self.grid.open_gate("b")
        self.assertEqual((retry.wait_end(), self.versions()), (0, dict.fromkeys("abc", "2")))
        self.assertIn("application 'app' updated", retry.lines)

    def test_the_master_goes_on_without_the_command(self):
        self.hold_at_b().process.kill()
        self.assertIn("unfinished rollout", self.update(self.file("3"), *ROLLING, status=1))
        self.grid.open_gate("b")
        wait_until(lambda: self.admin.getApplicationInfo("app").revision == 2, "the rollout is complete")
        self.assertEqual(self.versions(), dict.fromkeys("abc", "2"))

    def test_status_and_app_list_are_not_silent_about_a_running_rollout(self):
        self.hold_at_b("-u", "ann").process.kill()
        progress = "running, begun by ann; 2 of 3 servers"
        for replica in ("Master", "slave1"):
            wait_until(lambda: progress in self.muster("app", "list", "--replica", replica), f"{replica} shows it")
        self.assertRegex(run(MUSTER, "status", "--locator", self.grid.locator).stdout, f"ROLLOUT.*\napp +{progress}")
        rollout = {"application": "app", "switched": 2, "total": 3, "failure": None, "running": True, "begun_by": "ann",
                   "kind": "update", "waiting": None, "id": Api(self.master).get("/rollouts")[0]["id"]}
        self.assertEqual(Api(self.slave).get("/status")["rollouts"], [rollout])
        self.assertEqual(self.json("app", "list")["applications"][0]["rollout"], rollout)
        self.assertEqual(self.problems(), {})
        self.master.kill()
        wait_until(lambda: "interrupted; 2 of 3" in self.muster("app", "list"), "the slave knows that it has stopped")

    def test_status_does_not_advise_resuming_a_rollout_before_there_is_a_master(self):
        self.hold_at_b().process.kill()
        wait_until(lambda: "2 of 3" in self.muster("app", "list", "--replica", "slave1"), "the slave has the rollout")
        self.master.kill()
        problems = self.wait_problems("no_master slave1", "rollout_interrupted app", replica="slave1")
        self.assertIn("continues once there is a master again", problems["rollout_interrupted app"])
        self.muster("replicas", "promote", "slave1")
        self.grid.open_gate("b")
        wait_until(lambda: "rollout_interrupted app" not in self.problems(), "the new master continues the rollout")
        wait_until(lambda: self.json("app", "list")["applications"][0]["rollout"] is None, "the rollout is complete")

    def test_an_interrupted_rollout_is_a_problem_and_can_be_resumed(self):
        command = self.hold_at_b()
        pid = self.admin.getServerPid("c")
        self.grid.session(self.master).startUpdate()  # The update lock makes the next step fail.
        self.grid.open_gate("b")
        self.assertEqual(command.process.wait(), 1)
        self.master.kill()
        self.assertIn("unfinished rollout", muster("db", "export", self.master.database, "-"))
        self.master.start()
        self.node.wait_up(self.master)
        for replica in ("Master", "slave1"):
            wait_until(lambda: "2 of 3" in self.problems("--replica", replica).get("rollout_interrupted app", ""),
                       f"{replica} has the problem")
        self.assertEqual(self.admin.getServerPid("c"), pid)
        self.assertIsNone(Api(self.master).post("/applications/app/resume")[0]["rollout"])
        self.assertEqual(self.versions(), dict.fromkeys("abc", "2"))
        self.assertIn("no unfinished rollout", self.muster("app", "resume", "app", status=1))
        self.wait_problems()

    def test_a_command_with_a_locator_follows_its_rollout_to_the_restarted_master(self):
        command = self.hold_at_b()
        self.master.kill()
        self.master.start()
        self.grid.open_gate("b")
        self.assertEqual((command.process.wait(), self.versions()), (0, dict.fromkeys("abc", "2")))

    def restart_the_master_without_its_slave(self):
        self.slave.kill()
        self.master.kill()
        self.master.start()
        self.node.wait_up(self.master)
        self.grid.open_gate("b")
        self.wait_state("b", State.Active)
        self.assertRegex(run(MUSTER, "status", "--locator", self.grid.locator).stdout,
                         "app +waiting.*2 of 3.*may have been replaced")
        self.assertNotIn("rollout_taken_over", self.master.log())

    def test_a_restarted_master_that_may_have_been_replaced_waits_for_a_slave(self):
        self.hold_at_b().process.kill()
        self.restart_the_master_without_its_slave()
        self.slave.start()
        wait_until(lambda: Api(self.master).get("/rollouts")[0]["state"] == "complete", "the rollout goes on")

    def test_an_operator_resumes_the_restart_of_a_master_that_waits_for_a_slave(self):
        self.update(self.file("1"), "--wait")
        pids = self.pids()
        command = self.in_background("servers", "restart", "--app", "app", "--delay", "0s", "--stable", "3s")
        self.wait_new_process("b", pids[1])
        command.process.kill()
        self.restart_the_master_without_its_slave()
        self.assertIn("is complete", self.muster("app", "resume", "app"))
        self.assertFalse(set(pids) & set(self.pids()))

    def test_a_healthy_member_does_not_stay_hidden_after_the_master_has_died(self):
        self.update(self.file("1"), "--wait")
        self.in_background("app", "sync", self.file("2"), "--rolling", "--delay", "3s")
        wait_until(lambda: Api(self.slave).get("/servers/a")["withdrawn"], "a is withdrawn")
        self.master.kill()
        wait_until(lambda: self.ask("group", self.slave) == "a", "a is back in its group")

    def test_a_rolling_sync_stores_its_times_and_a_plain_one_keeps_them(self):
        self.update(self.file("1", "a"), *ROLLING, "--stable", "200ms")
        self.update(self.file("2", "a"))
        self.assertIn("delay: 100ms\n    stable: 200ms", self.muster("app", "describe", "app"))

    def test_a_late_undo_does_not_delete_the_data_of_an_added_server(self):
        self.update(self.file("1", "a"), "--wait")
        command = self.in_background("app", "sync", self.file("2", "ab", b={"Test.StartGate": GATE}), *ROLLING)
        wait_until(lambda: "activating" in self.column("state", "servers", "list"), "b starts")
        self.master.kill()
        self.master.start()
        self.grid.open_gate("b")
        self.assertEqual(command.process.wait(), 0)
        self.muster("app", "undo", "app")
        self.assertEqual(self.versions(), {"a": "1"})
        self.assertTrue(self.node.server_directory("b").exists())

    def test_a_restart_needs_no_master(self):
        self.update(self.file("1"), "--wait")
        pids = self.pids()
        self.master.kill()
        self.muster("servers", "restart", "--app", "app", "--delay", "0")
        self.assertFalse(set(pids) & set(self.pids()))

    def test_a_promoted_slave_undoes_a_rollout_that_it_has_from_a_snapshot(self):
        self.hold_at_b()
        late = self.grid.add("late").start()
        self.node.wait_up(late)
        self.master.kill()
        late.stop()
        late.replica_name = "Master"
        late.start()
        self.node.wait_up(late)
        self.grid.open_gate("b")
        Api(late).post("/applications/app/undo")
        self.assertEqual([self.ask(f"{name}.Hello", late, property_name="Version") for name in "abc"], ["1"] * 3)

    def test_undo_turns_a_running_rollout_back_without_waiting_for_a_start(self):
        command = self.hold_at_b()
        self.assertIn("restored", self.muster("app", "undo", "app"))
        self.assertEqual((command.process.wait(), self.versions()), (1, dict.fromkeys("abc", "1")))

    def test_a_plain_sync_does_not_overrun_a_running_rollout(self):
        command = self.hold_at_b("-u", "ann")
        file, other = self.file("3"), self.grid.scratch / "other.xml"
        other.write_text('<icegrid><application name="other"/></icegrid>')
        self.assertRegex(self.update(str(other), file, status=1), "begun by ann; 2 of 3.*--force")
        self.assertEqual(self.admin.getAllApplicationNames(), ["app"])
        self.assertIn("needs --force", self.muster("app", "diff", file))
        self.assertRegex(Api(self.slave).post("/applications/sync", Path(file).read_text(), status=409),
                         "begun by 'ann', and 2 of 3")
        # The command's request, if the rollout begins after the command has looked.
        with self.assertRaisesRegex(IceGrid.DeploymentException, "running rollout"):
            self.admin.syncApplication(self.admin.getApplicationInfo("app").descriptor, {"Muster.Update": "live"})
        self.grid.open_gate("b")
        self.assertEqual((command.process.wait(), self.versions()), (0, dict.fromkeys("abc", "2")))

    def test_the_api_ends_a_running_rollout_if_it_is_forced(self):
        command = self.hold_at_b()
        api, body = Api(self.master), Path(self.file("3")).read_text()
        api.post("/applications/sync?force=true&rolling=true", body, status=400)
        api.post("/applications/sync?force=true&restart=true&wait=true", body)
        self.assertEqual((command.process.wait(), self.versions()), (1, dict.fromkeys("abc", "3")))

    def test_icegrids_sync_ends_a_running_rollout(self):
        command = self.hold_at_b()
        self.admin.syncApplication(self.admin.getApplicationInfo("app").descriptor)
        self.assertEqual((command.process.wait(), Api(self.master).get("/status")["rollouts"]), (1, []))

    def test_a_plain_sync_ends_an_interrupted_rollout(self):
        broken = {"Test.ExitCode": 4}
        self.update(self.file("1", "b", b=broken))
        self.update(self.file("2", "ab", b=broken), *ROLLING, status=1)
        self.assertRegex(self.update(self.file("3")), "interrupted.*this change cancels the rollout")

    def test_a_forced_sync_ends_a_rollout_and_a_partial_update_is_refused(self):
        command = self.hold_at_b()
        with self.assertRaises(IceGrid.DeploymentException):
            self.admin.updateApplication(IceGrid.ApplicationUpdateDescriptor("app"))
        self.assertIn("unfinished rollout", self.update(self.file("3"), "--restart", "--wait", "--force"))
        self.assertEqual((command.process.wait(), self.versions()), (1, dict.fromkeys("abc", "3")))
        self.master.stop()
        self.assertIsNone(Api(self.master.start()).get("/applications")[0]["rollout"])


if __name__ == "__main__":
    unittest.main()
