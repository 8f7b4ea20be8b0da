"""Updates, rollbacks and restarts of `muster run` outlast their master, and stop no copy that they cannot replace."""

import json
import signal
import subprocess
import unittest

from support.grid import WAIT_MAX_S, wait_until
from support.program import Program
from support.run_test import RunTest
from support.services import wait_equal

RESTART = ("servers", "restart", "--delay", "0s")
# The program listens only while the file `closed` is missing.
GATED = ("sh", "-c", "while [ -e closed ]; do sleep 0.05; done; exec ./web")


class RolloutTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()
        self.gate = self.folder / "closed"

    def run_web(self, *options, status=0):
        return self.muster("run", "web", "--check", "/health", "--delay", "0s", *options, "--", *GATED, status=status)

    def start(self, *words):
        command = self.enterContext(subprocess.Popen(["env", "--default-signal=INT", *self.command(*words)], text=True,
                                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(command.kill)
        return command

    def hold(self, *words):
        """Starts a command, whose first new copy does not pass until `release`."""
        self.gate.touch()
        before = {None, *self.servers("pid").values()}
        command = self.start(*words)
        wait_until(lambda: set(self.servers("pid").values()) - before, "a new copy starts")
        return command

    def release(self, command, status=0):
        self.gate.unlink(missing_ok=True)
        text = command.communicate(timeout=WAIT_MAX_S)[0]
        self.assertEqual(command.returncode, status, text)
        return text

    def rollouts(self):
        return [(one["kind"], one["state"]) for one in self.agent.api().get("/rollouts")]

    def variables(self):
        """Those of `--env`."""
        server = self.agent.api(self.agent.token).get(f"/servers/{min(self.servers('id'))}")
        return [variable for variable in server["environment"] if variable != "MUSTER_OWN_USER=1"]


class MasterTest(RolloutTest):
    def setUp(self):
        super().setUp()
        self.run_web("--copies", 2, "--env", "V=1")
        self.update = ("run", "web", "--keep", "--delay", "0s", "--env", "V=2")

    def test_an_update_outlasts_a_reload_and_scripts_can_still_resume_and_undo_it(self):
        command = self.hold(*self.update)
        self.agent.process.send_signal(signal.SIGUSR2)
        self.agent.wait_log("event=rollout_taken_over")
        self.assertIn("2 of 2 passing", self.release(command))
        self.muster("app", "resume", "web")
        self.assertEqual(self.variables(), ["V=2"])
        self.muster("app", "undo", "web")
        self.assertEqual(self.variables(), ["V=1"])
        self.assertIn("no unfinished rollout", self.muster("app", "undo", "web", status=1))

    def test_a_reload_during_the_last_step_does_not_report_a_complete_rollout_as_failed(self):
        stop_slowly = "trap 'touch stopping; while [ -e closed ]; do sleep 0.05; done; exit' TERM; ./web & wait"
        self.muster("run", "slow", "--copies", 2, "--check", "/health", "--", "sh", "-c", stop_slowly)
        self.gate.touch()
        command = self.start("run", "slow", "--copies", 1, "--delay", "0s")
        wait_until((self.folder / "stopping").exists, "the removed copy stops")
        self.agent.reload()
        self.assertIn("1 of 1 passing", self.release(command))

    def retry(self, *words):
        """Kills a command during its rollout, and starts it again."""
        self.hold(*words).kill()
        retry = self.enterContext(Program(*self.command(*words)))
        retry.wait_line("following that rollout", in_errors=True)
        return retry

    def test_a_retried_deployment_does_not_fail_while_its_own_rollout_runs(self):
        for words in (self.update, (*self.update, "--env", "V=3", "--start-first"), ("run", "web", "--copies", 3)):
            count = len(self.rollouts())
            retry = self.retry(*words)
            for other in ((*self.update, "--env", "V=other"), (*words, "--stable", "1s")):
                self.assertIn("unfinished rollout; wait until it finishes", self.muster(*other, status=1))
            self.gate.unlink()
            self.assertEqual(retry.wait_end(), 0, retry.errors)
            retry.wait_line(r"(\d) of \1 passing")
            self.assertEqual(self.rollouts()[count:], [("update", "complete")])

    def test_a_retried_deployment_fails_with_its_rollout(self):
        retry = self.retry(*self.update, "--start-first")
        self.assertNotIn("rollout_target", self.agent.api().get("/applications/web"), "it may contain secrets")
        self.muster("app", "undo", "web")
        self.assertEqual(retry.wait_end(), 1)
        self.assertIn("the rollout has failed and its update was discarded", retry.errors[-1])

    def test_the_stop_of_the_masters_own_programs_does_not_fail_a_rollback(self):
        self.muster(*self.update)
        command = self.hold("app", "rollback", "web", "--delay", "0s")
        self.agent.stop()
        self.agent.start()
        self.assertIn("rolled back to version 1", self.release(command))
        self.assertEqual(self.rollouts(), [("update", "complete"), ("rollback", "complete")])

    def test_a_restart_outlasts_a_handover_and_restarts_each_copy_once(self):
        self.grid.add_agent("b", "--server", self.agent).start()
        command = self.hold(*RESTART, "--app", "web")
        self.assertIn("1 of 2 servers are restarted", self.agent.muster("status"))
        self.muster("replicas", "promote", "b")
        self.assertIn("web-1: active\nweb-2: active\n", self.release(command))
        self.assertEqual(self.servers("restarts"), {"web-1": 1, "web-2": 1})
        self.assertRegex(self.muster("app", "list"), "revision 1 .*version 1")

    def test_a_forced_master_does_not_go_on_by_itself(self):
        slave = self.grid.add_agent("b", "--server", self.agent).start()
        self.hold(*self.update).kill()
        self.agent.kill()
        wait_until(lambda: "no_master" in slave.muster("status"), "the slave misses its master")
        slave.api(self.agent.token).post("/replicas/b/promote?force=true")
        self.agent.start()
        wait_equal(self.rollouts, [("update", "interrupted")])
        self.gate.unlink()
        self.muster("app", "resume", "web")

    def test_ctrl_c_says_that_the_rollout_goes_on_and_undo_ends_it(self):
        pid = self.servers("pid")["web-2"]
        for words in (self.update, (*RESTART, "--app", "web")):
            command = self.hold(*words, "--stable", "1h")
            command.send_signal(signal.SIGINT)
            self.assertRegex(self.release(command, status=-signal.SIGINT), "goes on.*muster app undo web")
            self.muster("app", "undo", "web")
        self.assertEqual(self.rollouts(), [("update", "failed"), ("restart", "failed")])
        self.assertEqual(self.servers("pid")["web-2"], pid)

    def test_a_restart_blocks_no_deployment(self):
        self.hold(*RESTART, "--app", "web", "--stable", "1h")
        self.gate.unlink()
        self.muster(*self.update)
        self.assertEqual(self.rollouts(), [("restart", "running"), ("update", "complete")])

    def test_a_machine_that_is_down_does_not_keep_a_restart_from_the_others(self):
        other = self.grid.add_agent("b", "--run-programs", self.agent).start()
        self.muster("run", "web", "--copies", 3, "--on", "a,b")
        other.stop()
        wait_until(lambda: "node_down b" in self.problems(), "b is down")
        self.assertIn("--allow-down", self.muster(*RESTART, "--app", "web", status=1))
        self.assertIn("web-3 is on a node that is down", self.muster(*RESTART, "--app", "web", "--allow-down"))
        self.assertEqual(self.servers("restarts"), {"web-1": 1, "web-2": 1, "web-3": None})


class OutageTest(RolloutTest):
    def test_an_undo_in_the_last_delay_does_not_leave_the_old_copy_withdrawn(self):
        self.run_web()
        self.start("run", "web", "--keep", "--start-first", "--env", "V=2", "--delay", "6s")
        wait_until(lambda: self.servers("withdrawn")["web-1"], "the old copy is withdrawn")
        self.muster("app", "undo", "web")
        self.assertEqual(self.servers("withdrawn"), {"web-1": False})

    def test_the_old_copy_does_not_stay_hidden_for_the_whole_delay_after_the_new_one_has_crashed(self):
        self.run_web()
        ports = self.wait_ports(1)
        command = self.start("run", "web", "--keep", "--start-first", "--env", "V=2", "--delay", "1h")
        wait_until(lambda: self.servers("withdrawn")["web-1"], "the old copy is withdrawn")
        self.muster("servers", "signal", "web-1b", "SIGSEGV")
        self.assertIn("rolled back", self.release(command, status=1))
        wait_equal(self.ports, ports)

    def test_disabling_the_new_copy_does_not_remove_the_old_one(self):
        self.run_web()
        pids = self.servers("pid")
        command = self.hold("run", "web", "--keep", "--start-first", "--env", "V=2")
        self.muster("servers", "disable", "web-1b")
        self.assertRegex(self.release(command, status=1), "rolled back, because .*'web-1b' is disabled")
        self.assertEqual(self.servers("pid"), pids)

    def test_two_restarts_do_not_withdraw_both_copies(self):
        self.run_web("--copies", 2)
        commands = [self.start("servers", "restart", "--delay", "2s", name) for name in ("web-1", "web-2")]

        def have_ended():
            self.assertIn(False, self.servers("withdrawn").values())
            return all(command.poll() == 0 for command in commands)
        wait_until(have_ended, "both restarts succeed")

    def test_an_undo_stops_no_copy_whose_previous_program_cannot_start(self):
        file = self.folder / "env"
        file.touch()
        self.run_web("--env-file", file)
        self.hold("run", "web", "--replace", "--check", "/health", "--stable", "1h", "--", "./web")
        self.wait_ports(1)
        pids = self.servers("pid")
        file.unlink()
        self.assertIn("left running", self.muster("app", "undo", "web", status=1))
        self.assertEqual(self.servers("pid"), pids)


class CheckTest(RolloutTest):
    def test_no_rollout_stops_a_copy_that_cannot_start_again(self):
        file = self.folder / "env"
        file.write_text("A=1\nB='s3cret' # old\n")
        text = self.run_web("--env-file", file)
        self.assertIn("line 2 is part of the value", text)
        self.assertNotIn("s3cret", text)
        pids = self.servers("pid")
        for options in (("--dir", "/missing"), ("--env-file", "/missing"), ("--", "/missing"), ("--", file)):
            self.assertRegex(self.muster("run", "web", "--keep", *options, status=1), f"left running.*{options[1]}")
        script = self.folder / "script"
        script.write_bytes(b"#!/bin/sh\r\nexec ./web\r\n")
        script.chmod(0o755)
        self.assertRegex(self.muster("run", "web", "--keep", "--", script, status=1), "left running.*its interpreter")
        file.write_text("A='1\n")
        self.assertIn("no closing quote", self.muster(*RESTART, "web-1", status=1))
        self.assertIn("no closing quote", self.agent.api(self.agent.token).post("/servers/web-1/restart", status=503))
        self.assertEqual(self.servers("pid"), pids)

    def test_the_failure_of_a_copy_that_is_gone_can_still_be_read(self):
        self.run_web()
        self.muster("run", "web", "--keep", "--start-first", "--", "sh", "-c", "echo no licence; exit 3", status=1)
        self.assertRegex(self.muster("app", "rollouts", "web"), "update by admin: failed\n.*web-1b.*code 3.*no licence")
        wait_until(lambda: "undo_rollout" in str(self.agent.api().get("/events")), "the event is written")
        undone = [one for one in self.agent.api().get("/events")["events"] if one["event"] == "undo_rollout"]
        self.assertRegex(undone[0]["detail"], "exit code 3$")

    def test_the_output_of_a_failed_update_reaches_no_reader_and_no_event_log(self):
        self.run_web()
        self.muster("run", "web", "--keep", "--start-first", "--", "sh", "-c", "echo s3cret; exit 3", status=1)
        admin, reader = self.agent.api(self.agent.token), self.agent.api()
        self.assertIn("s3cret", str(admin.get("/rollouts")))
        self.assertIn("exit code 3", str(reader.get("/rollouts")))
        wait_until(lambda: "undo_rollout" in str(admin.get("/events")), "the event is written")
        self.assertNotIn("s3cret", str(admin.get("/events")))
        for target in ("/rollouts", "/applications", "/applications/web", "/problems", "/status", "/servers"):
            self.assertNotIn("s3cret", str(reader.get(target)), target)

    def test_the_whole_output_of_a_failed_update_that_started_first_can_be_read(self):
        self.run_web()
        self.grid.add_agent("b", "--run-programs", self.agent).start()
        for node in "ba":
            script = f"echo no module {node}; seq 12; exit 3"
            self.muster("run", "web", "--keep", "--start-first", "--on", node, "--", "sh", "-c", script, status=1)
            self.assertIn(f"web-1b | no module {node}\n", self.muster("logs", "web"))
        self.agent.reload()
        self.muster("run", "web", "--keep", "--env", "V=2")
        self.assertNotIn("no module", self.muster("logs", "web"))
        self.assertIn("no module a\n", self.muster("logs", "web-1b"))
        self.agent.api(self.agent.token).get("/servers/..%2Foutput%2Fweb-1b/logs?node=a&file=stdout", status=400)


class OptionsTest(RolloutTest):
    def test_keep_does_not_silently_run_a_new_release_in_the_old_directory(self):
        self.run_web()
        self.assertNotIn("--dir", self.muster("run", "web", "--keep", "--dry-run", "--", "./web"))
        self.folder /= "v2"
        self.folder.mkdir()
        self.assertIn("--dir", self.muster("run", "web", "--keep", "--", *GATED))
        for options in (("--env", "V=2"), ("--dir", ".", "--", "./start")):
            self.assertNotIn("--dir", self.muster("run", "web", "--keep", "--dry-run", *options))

    def test_keep_changes_only_what_the_line_names(self):
        options = ("--copies", 2, "--on", "a", "--tag", "x", "--grace", "9s", "--stop-signal", "INT", "--stop-timeout",
                   "2s", "--restart-failing", "--env", "A=$${a}$$")
        self.run_web(*options, "--env", "B=1")
        self.assertIn("Nothing has changed", self.muster("run", "web", "--keep", "--tag", "x"))
        self.assertEqual(self.muster("run", "web", "--keep", "--env", "B=2", "--tag", "y", "--print"),
                         self.muster("run", "web", "--check", "/health", *options, "--env", "B=2", "--tag", "y",
                                     "--print", "--", *GATED))

    def test_a_new_release_does_not_silently_drop_the_copies_and_variables(self):
        self.run_web("--copies", 2, "--env", "PASSWORD=s3cret", "--env", "V=1")
        pids = self.servers("pid")
        for options in ((), ("--dry-run",)):
            refusal = self.run_web("--env", "V=2", *options, status=1)
            self.assertRegex(refusal, "would drop them: --copies 2, --env PASSWORD; .*--keep.*--replace")
            self.assertNotIn("s3cret", refusal)
        self.assertEqual(self.servers("pid"), pids)
        self.assertIn("excludes", self.run_web("--keep", "--replace", status=2))
        self.assertIn("the program must follow", self.muster("run", "web", "--replace", "--copies", 1, status=2))
        self.assertIn("- variable PASSWORD", self.run_web("--replace", "--env", "V=2"))
        self.assertEqual(list(self.servers("id")), ["web-1"])

    def test_a_rollback_brings_back_the_copies_of_a_forgotten_option(self):
        self.run_web("--copies", 3)
        self.assertIn("changed from 3 to 1", self.run_web("--replace", "--env", "V=2"))
        self.assertIn("Nothing has changed", self.run_web("--env", "V=2"))
        self.assertIn("added: web-2, web-3", self.muster("app", "rollback", "web", "--dry-run"))
        self.muster("run", "web", "--copies", 2)
        self.assertNotIn("added", self.muster("app", "rollback", "web", "--dry-run"))
        self.assertNotIn("warning", self.run_web("--env", "V=3", "--copies", 1))
        self.assertNotIn("added", self.muster("app", "rollback", "web", "--dry-run"))
        listed = json.loads(self.muster("app", "list", "--json"))["applications"][0]
        self.assertEqual((listed["version"], listed["revision"]), (3, 5))

    def test_the_rollback_of_an_update_that_started_first_has_no_outage(self):
        self.run_web()
        self.run_web("--start-first", "--env", "V=2")
        ports = self.wait_ports(1)
        self.assertIn("restarted: web-1b", self.muster("app", "rollback", "web", "--stop-first", "--dry-run"))
        command = self.hold("app", "rollback", "web", "--delay", "0s")
        self.assertEqual(self.ports(), ports)
        self.release(command)
        self.assertEqual((list(self.servers("id")), self.variables()), (["web-1"], []))


if __name__ == "__main__":
    unittest.main()
