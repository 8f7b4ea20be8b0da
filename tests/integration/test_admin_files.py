"""The files of servers, nodes and replicas, read through administrative sessions."""

import os
import re
from collections.abc import Callable
from pathlib import Path

import Ice
from support.descriptors import server
from support.grid import Member, wait_until
from support.ice_client import IceGrid
from support.node_test import IS_SANITIZED, NodeTest
from support.privileges import IS_ROOT, also_as_root


def read_rest(iterator: IceGrid.FileIteratorPrx, size: int = 1 << 20) -> str:
    text, is_at_end = "", False
    while not is_at_end:
        is_at_end, lines = iterator.read(size)
        text += "\n".join(lines)
    return text


def proc_status(member: Member, field: str) -> int:
    return int(re.search(rf"{field}:\s*(\d+)", Path(f"/proc/{member.process.pid}/status").read_text())[1])


class FileTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid(has_slave=True)
        self.file = self.grid.scratch / "app.log"
        self.file.write_text("1\n2\n3\n")
        self.deploy(server("a", {"Ice.StdOut": "app.log"}, logs=[str(self.file)], pwd=str(self.grid.scratch)))
        self.session = self.grid.session(self.slave)

    def open_log(self, last_lines: int = -1) -> IceGrid.FileIteratorPrx:
        return self.session.openServerLog("a", str(self.file), last_lines)

    def refusal_reason(self, call: Callable[..., object], *arguments: object) -> str:
        with self.assertRaises(IceGrid.FileNotAvailableException) as raised:
            call(*arguments)
        return raised.exception.reason

    def test_a_log_is_followed_without_a_master_through_rotation_truncation_and_a_restart_of_its_node(self) -> None:
        self.master.kill()
        log = self.open_log(2)
        self.assertEqual([log.read(100), log.read(100)], [(True, ["2", "3", ""]), (True, [])])
        with self.file.open("a") as old_file:
            old_file.write("4\n")
        self.file.rename(f"{self.file}.1")
        self.file.write_text("a line of some length\n")
        self.assertEqual(read_rest(log, 10), "4\na line of some length\n")
        self.file.write_text("5\n")
        self.node.kill()
        self.assertIn("node1", self.refusal_reason(log.read, 100))
        self.node.start()
        self.assertEqual(read_rest(log), "5\n")

    def test_reading_a_big_file_takes_little_memory_and_leaks_no_thread(self) -> None:
        peaks_kb = {member: proc_status(member, "VmHWM") for member in (self.node, self.slave)}
        os.truncate(self.file, 5 << 30)
        with self.file.open("a") as file:
            file.write("\nlast\n")
        self.assertEqual(read_rest(self.open_log(1)), "last\n")
        log = self.open_log()
        for _ in range(3 if IS_SANITIZED else 40):
            self.assertGreater(len(log.read(2**31 - 1)[1][-1]), 1_000_000)
        for member, peak_kb in peaks_kb.items():
            self.assertLess(proc_status(member, "VmHWM") - peak_kb, 200_000 if IS_SANITIZED else 30_000)
        threads = Path(f"/proc/{self.node.process.pid}/task")
        wait_until(lambda: [comm.read_text() for comm in threads.glob("*/comm")].count("server-jobs\n") == 1,
                   "only the thread that starts servers is left")

    def test_only_regular_files_that_the_descriptor_names_can_be_read(self) -> None:
        self.assertEqual(read_rest(self.session.openServerStdOut("a", 1)), "3\n")
        self.assertIn("Ice.StdErr", self.refusal_reason(self.session.openServerStdErr, "a", 1))
        for path in self.node.configuration_file, f"{self.file}/../../node1/node.conf", f"{self.file}\0", "":
            self.assertIn("<log>", self.refusal_reason(self.session.openServerLog, "a", path, 1))
        self.file.unlink()
        self.assertIn("No such file", self.refusal_reason(self.open_log))
        os.mkfifo(self.file)
        self.assertIn("not a regular file", self.refusal_reason(self.open_log))

    @also_as_root
    def test_a_symlink_exposes_no_file_that_the_server_cannot_read(self) -> None:
        private_file = self.file.rename(self.grid.scratch / "private")
        self.file.symlink_to(private_file)
        self.assertEqual(read_rest(self.open_log(1)), "3\n")
        private_file.chmod(0o640 if IS_ROOT else 0)
        reason = self.refusal_reason(self.open_log)
        self.assertIn("Permission denied", reason)
        self.assertEqual("as the server's user, 'nobody'" in reason, IS_ROOT, reason)

    def test_no_file_can_be_read_if_the_servers_user_is_mapped_to_no_account(self) -> None:
        accounts = self.grid.scratch / "accounts"
        # Each line is `account user`. So the server's user, "nobody", has no mapping, although it names a real account.
        accounts.write_text("nobody alice\n")
        self.node.stop()
        self.sync(server("a", logs=[str(self.file)], user="nobody"))
        self.node.start(IceGrid__Node__UserAccounts=accounts)
        self.assertIn("not installed", self.refusal_reason(self.open_log))

    def test_iterators_are_limited_and_belong_to_their_session(self) -> None:
        logs = [self.open_log() for _ in range(256)]
        self.assertIn("256", self.refusal_reason(self.open_log))
        logs[0].destroy()
        self.assertRaises(Ice.ObjectNotExistException, logs[0].read, 100)
        log = self.open_log()
        self.assertIn("at least 10", self.refusal_reason(log.read, -1))
        self.assertRaises(Ice.ObjectNotExistException, log.ice_connectionId("another").read, 100)
        self.node.suspend()
        pending_read = log.readAsync(100)
        self.assertIn("still reading", self.refusal_reason(log.read, 100))
        self.node.resume()
        self.assertTrue(pending_read.result()[0])
        self.session.destroy()
        self.assertRaises(Ice.ObjectNotExistException, log.read, 100)

    def test_daemons_offer_their_stderr_but_a_slave_cannot_read_the_stderr_of_its_master(self) -> None:
        self.assertRaises(IceGrid.RegistryUnreachableException, self.session.openRegistryStdErr, "Master", 1)
        session = self.grid.session(self.master)
        for member, open_file in (self.slave, session.openRegistryStdErr), (self.node, session.openNodeStdErr):
            member.stop()
            member.start(**{"Ice.StdErr": "errors"})
            wait_until(lambda: "event=serving" in read_rest(open_file(member.name, -1)), "the file shows the start")
