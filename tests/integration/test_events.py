"""A replica's event log, which records who changed what, and the command `muster events`, which prints it."""

import json
import os
import subprocess
import unittest
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import Ice
from support.descriptors import application, server
from support.grid import MUSTER, WAIT_MAX_S, Replica, wait_until
from support.ice_client import IceGrid, communicator
from support.node_test import NodeTest
from support.observers import admin_of, open_session
from support.program import Program
from test_glacier2 import ADMIN_SESSIONS, Glacier2, Router


def run_events(*arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run([MUSTER, "events", *arguments], capture_output=True, text=True, timeout=WAIT_MAX_S,
                          check=False)


def events(replica: Replica, *options: str) -> list[dict[str, Any]]:
    """Returns the replica's events, except those about machines, which no request causes."""
    result = run_events(replica.database, "--json", *options)
    assert result.returncode == 0, result.stderr
    return [one for one in map(json.loads, result.stdout.splitlines()) if not one["event"].startswith("machine_")]


def subjects(replica: Replica, *options: str) -> list[str]:
    return [event["subject"] for event in events(replica, *options)]


def event_line(year: int, subject: str) -> str:
    return f'{{"time":"{year}-01-01T00:00:00.000Z","event":"add_object","subject":"{subject}"}}\n'


def local_address(proxy: Ice.ObjectPrx) -> str:
    return f"127.0.0.1:{proxy.ice_getConnection().getInfo().localPort}"


class EventLogTest(NodeTest):
    def proxy(self, name: str) -> Ice.ObjectPrx:
        return self.grid.client().stringToProxy(f"{name}:tcp -h 127.0.0.1 -p 1")

    def add_object(self, name: str) -> None:
        self.admin.addObjectWithType(self.proxy(name), "::T")

    def test_each_change_and_command_is_recorded_with_its_author(self) -> None:
        self.start_grid(has_slave=True)
        user = 'zoë "z"\nevent=forged'
        admin = admin_of(open_session(self.grid.client(), self.master, user))
        admin.addObjectWithType(self.proxy("o"), "::T")
        self.assertRaises(IceGrid.ObjectExistsException, admin.addObjectWithType, self.proxy("o"), "::T")
        admin.removeObject(Ice.Identity("o"))
        admin.addApplication(application(node1=[server("a")]))
        admin.startServer("a")
        admin.sendSignal("a", "SIGCONT")
        self.grid.admin(self.slave).stopServer("a")
        admin.enableServer("a", False)
        admin.removeApplication("app")
        serial = self.master.health()["serial"]
        admin.shutdownNode("node1")
        address = local_address(admin)
        self.slave.stop()
        admin.shutdown()
        self.master.wait_end()

        records = events(self.master)
        self.assertEqual([(event["event"], event["subject"], event.get("serial")) for event in records], [
            ("add_object", "o", serial - 3), ("remove_object", "o", serial - 2),
            ("add_application", "app", serial - 1),
            ("start_server", "a", None), ("signal_server", "a", None), ("disable_server", "a", None),
            ("remove_application", "app", serial), ("shut_down_node", "node1", None),
            ("shut_down_replica", "Master", None)])
        self.assertEqual({(event["user"], event["session"], event["address"]) for event in records},
                         {(user, 2, address)})
        self.assertLess(abs(datetime.now(UTC) - datetime.fromisoformat(records[0]["time"])), timedelta(minutes=10))
        self.assertEqual([event["event"] for event in events(self.slave)], ["stop_server"])
        self.assertIn(f'time={records[4]["time"]} event=signal_server subject=a '
                      rf'user="zoë \"z\"\nevent=forged" session=2 address={address} detail=SIGCONT',
                      run_events(f"--Ice.Config={self.master.configuration_file}").stdout.splitlines())

    def test_changes_through_facets_are_recorded_without_their_values(self) -> None:
        self.start_grid()
        admin = admin_of(open_session(self.grid.client(), self.master, "ann"))
        node = admin.getNodeAdmin("node1").ice_fixed(admin.ice_getConnection())
        properties = Ice.PropertiesAdminPrx.uncheckedCast(node, "Properties")
        properties.setProperties({"Password": "secret"})
        self.assertEqual(properties.getProperty("Password"), "secret")
        Ice.ProcessPrx.uncheckedCast(node, "Process").shutdown()
        self.master.stop()
        self.assertEqual(
            [(event["event"], event["subject"], event["user"], event["detail"]) for event in events(self.master)],
            [("call_facet", "node1", "ann", detail) for detail in ("Properties.setProperties", "Process.shutdown")])

    def test_an_unreadable_file_is_not_mistaken_for_an_empty_one(self) -> None:
        Path(self.grid.directory, "events-1.log").mkdir()
        result = run_events(str(self.grid.directory))
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stderr, "cannot read '.*events-1.log'")

    def test_a_command_whose_node_does_not_answer_has_an_unknown_outcome(self) -> None:
        self.start_grid()
        self.deploy(server("a", {"Test.StartGate": "/nonexistent"}))
        self.admin.startServerAsync("a")
        wait_until(lambda: self.admin.getServerPid("a"), "the node has the command")
        self.node.kill()
        event = wait_until(lambda: events(self.master)[1], "the command is recorded")
        self.assertEqual((event["event"], event["outcome"]), ("start_server", "unknown"))

    def test_a_registration_is_recorded_unless_it_changes_nothing(self) -> None:
        master = self.grid.add("Master").start()
        registry = self.locator().getRegistry()
        for proxy in (self.proxy("dummy"), self.proxy("dummy"), None):
            registry.setAdapterDirectProxy("A", proxy)
        address = local_address(registry)
        master.stop()
        self.assertEqual([(event["event"], event["address"]) for event in events(master)],
                         [("register_adapter", address), ("deregister_adapter", address)])

    def test_a_router_can_pass_on_the_address_of_its_client(self) -> None:
        master = self.grid.add("Master", **ADMIN_SESSIONS).start()
        router_process = self.enterContext(
            Router(self.grid, "AdminSessionManager", **{"Glacier2.AddConnectionContext": 2}))
        with communicator(Ice__Default__Router=router_process.proxy) as client:
            router = Glacier2.RouterPrx.uncheckedCast(client.getDefaultRouter())
            session = IceGrid.AdminSessionPrx.uncheckedCast(router.createSession("alice", "any"))
            session.getAdmin().addApplication(application())
            (event,) = wait_until(lambda: events(master), "the change is recorded")
            self.assertRegex(event["address"], rf"^{local_address(router)} via 127.0.0.1:\d+$")

    def test_follow_misses_nothing_across_rotations_and_restarts_and_the_log_stays_bounded(self) -> None:
        master = self.grid.add("Master", Muster__Registry__EventLogSizeMax=1).start()
        names = [f"{number:01000}" for number in range(1500)]
        with Program(MUSTER, "events", master.database, "--follow", "--json") as follower:
            for start in range(0, len(names), 50):
                for name in names[start:start + 50]:
                    self.admin.addObjectWithTypeAsync(self.proxy(name), "::T")
                wait_until(lambda: len(follower.lines) == start + 50, "the follower has all events")
                if start == 300:
                    master.kill()
                    master.start()
            self.assertEqual([json.loads(line)["subject"] for line in follower.lines], names)
            self.assertEqual(follower.errors, [])
        self.assertLess(sum(file.stat().st_size for file in Path(master.database).glob("events-*")), 1.5 * 2**20)
        kept_names = subjects(master)
        self.assertGreater(len(kept_names), 700)
        self.assertEqual(kept_names, names[-len(kept_names):])

    def test_follow_continues_after_the_log_was_truncated_or_deleted(self) -> None:
        master = self.grid.add("Master").start()
        file = Path(master.database, "events-3.log")
        file.touch()
        with Program(MUSTER, "events", master.database, "--follow", "--json") as follower:
            def add_and_await_event(name: str) -> None:
                self.add_object(name)
                wait_until(lambda: json.loads(follower.lines[-1])["subject"] == name, f"the follower shows {name}")

            add_and_await_event("long" * 20)
            file.write_text("")
            add_and_await_event("truncated")
            for name in ("deleted", "again"):
                master.stop()
                next(Path(master.database).glob("events-*")).unlink()
                master.start()
                add_and_await_event(name)
            self.assertEqual((len(follower.lines), follower.errors), (4, []))

    def test_the_since_option_selects_by_time_and_an_incomplete_line_damages_no_other(self) -> None:
        master = self.grid.add("Master").start()
        Path(master.database, "events-1.log").write_text(
            '{"time":"2020-02-29T10:30:00.000Z","event":"add_object","subject":"old"}\n{"time":"20')
        self.add_object("new")
        master.stop()
        for since in ("2020-02-29", "2020-02-29T10:30Z", "2020-02-29T10:30:00.000Z", "100000d"):
            self.assertEqual(subjects(master, "--since", since), ["old", "new"], since)
        for since in ("2020-02-29T10:30:01", "1h"):
            self.assertEqual(subjects(master, "--since", since), ["new"], since)
        self.assertIn("damaged line", run_events(master.database).stderr)

    def test_a_damaged_line_is_not_skipped_silently_by_a_running_replica(self) -> None:
        master = self.grid.add("Master").start()
        self.assertEqual(run_events("--locator", self.grid.locator).stderr, "")
        Path(master.database, "events-9.log").write_text('{"time":"20\n' + event_line(2022, "after"))
        result = run_events("--locator", self.grid.locator, "--json")
        self.assertIn(event_line(2022, "after"), result.stdout)
        self.assertEqual(result.stderr.count("damaged line"), 1)

    def test_a_follower_does_not_repeat_its_warning_while_all_files_are_gone(self) -> None:
        master = self.grid.add("Master").start()
        self.add_object("first")
        with Program(MUSTER, "events", "--locator", self.grid.locator, "--follow", "--json") as follower:
            wait_until(lambda: any("first" in line for line in follower.lines), "the follower shows the event")
            Path(master.database, "events-1.log").unlink()
            wait_until(lambda: follower.errors, "the follower warns of the gap")
            with self.assertRaises(AssertionError):
                wait_until(lambda: len(follower.errors) > 1, "the follower warns again", timeout_s=1)

    def test_since_misses_no_event_of_a_large_log_after_the_clock_stepped_back(self) -> None:
        master = self.grid.add("Master").start()
        old = event_line(2020, "old" * 100) * 4000
        Path(master.database, "events-1.log").write_text(old + event_line(2022, "a") + old * 16)
        Path(master.database, "events-2.log").write_text(old + '{"time":"20\n' + old + event_line(2022, "b") + old)
        for _ in ("without an index", "with an index"):
            local = run_events(master.database, "--json", "--since", "2021-01-01")
            self.assertEqual(local.stdout, event_line(2022, "a") + event_line(2022, "b"))
            self.assertEqual(local.stderr.count("damaged line"), 1)
        remote = run_events("--locator", self.grid.locator, "--json", "--since", "2021-01-01")
        self.assertEqual(remote.stdout, local.stdout, remote.stderr)

    def test_since_misses_no_event_of_a_file_that_was_truncated_and_has_grown_again(self) -> None:
        file = Path(self.grid.directory, "events-1.log")
        for year, count in ((2020, 0), (2022, 1000)):
            file.write_text(event_line(2020, "first") + event_line(year, "x" * 1000) * 1000)
            self.assertEqual(run_events(str(file.parent), "--since", "2021-01-01").stdout.count("\n"), count)

    def test_since_does_not_read_the_whole_log(self) -> None:
        master = self.grid.add("Master").start()
        try:
            os.setxattr(master.database, "user.test", b"")
        except OSError:
            self.skipTest("the file system has no extended attributes")
        for added in [self.admin.addObjectWithTypeAsync(self.proxy(f"{number:01000}"), "::T") for number in range(600)]:
            added.result()
        master.stop()
        # This damage is in a block that the replica has indexed. Only a command that reads the block can warn of it.
        with Path(master.database, "events-1.log").open("r+b") as file:
            file.seek(100_000)
            file.write(b"\n\n")
        self.assertIn("damaged line", run_events(master.database).stderr)
        result = run_events(master.database, "--since", "2999-01-01")
        self.assertEqual((result.returncode, result.stdout, result.stderr), (0, "", ""))

    def test_a_full_disk_or_a_deleted_file_stops_neither_changes_nor_later_events(self) -> None:
        master = self.grid.add("Master").start()
        file = Path(master.database, "events-1.log")
        file.symlink_to("/dev/full")
        self.add_object("a")
        self.add_object("b")
        wait_until(lambda: master.metrics()["muster_events_lost_total"] == 2, "both events are counted")
        self.assertEqual(master.log().count("event=event_log_failed"), 1)
        for name in "cd":
            file.unlink()
            self.add_object(name)
            wait_until(lambda: subjects(master) == [name], "events are recorded again")

    def test_a_size_of_zero_turns_the_log_off(self) -> None:
        master = self.grid.add("Master", Muster__Registry__EventLogSizeMax=0).start()
        self.add_object("o")
        master.stop()
        self.assertEqual(events(master), [])

    def test_wrong_usage_gets_one_error_line(self) -> None:
        bad_times = ("yesterday", "42", "2021-02-29", "2021-01-01T24:00", "2021-01-01T10:00+02:00")
        for arguments, code, text in [((), 1, "no agent answers"), (("a", "b"), 2, "no further argument"),
                                      (("--Ice.Config=/dev/null",), 2, "no database is specified"),
                                      ((self.grid.directory,), 1, "has no database"), (("/nonexistent",), 1, "No such"),
                                      *((("db", "--since", time), 2, "expected a duration") for time in bad_times)]:
            result = run_events(*arguments)
            self.assertEqual((result.returncode, result.stdout, result.stderr.count("\n")), (code, "", 1), arguments)
            self.assertIn(text, result.stderr)


if __name__ == "__main__":
    unittest.main()
