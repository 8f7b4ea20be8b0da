"""A grid with ten nodes, and a check for leaks over many starts and stops of servers."""

import os
import re
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.descriptors import application, group, member, server
from support.grid import Member, wait_until
from support.node_test import IS_SANITIZED, NodeTest

CYCLES = 100 if IS_SANITIZED else 1000
SERVER_NAMES = "abcd"


def open_file_count(program: Member) -> int:
    return len(os.listdir(f"/proc/{program.process.pid}/fd"))


def memory_kib(program: Member) -> int:
    return int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{program.process.pid}/status").read_text())[1])


def child_pids(program: Member) -> str:
    threads = Path(f"/proc/{program.process.pid}/task")
    # Retry, because reading a thread's file fails if that thread has just ended.
    return "".join(wait_until(lambda: [file.read_text() for file in threads.glob("*/children")], "all files are read"))


class ScaleTest(NodeTest):
    def test_a_slave_without_master_updates_a_replica_group_when_five_of_ten_nodes_die_and_return(self) -> None:
        master, slave = self.grid.add("Master").start(), self.grid.add("slave1").start()
        nodes = [self.grid.add_node(f"node{number}").start(wait=False) for number in range(10)]
        self.admin.addApplication(application(groups=[group()], **{node.name: [member(node.name)] for node in nodes}))

        def wait_members(count: int) -> None:
            wait_until(lambda: len(self.locator(slave).findAdapterById("group").ice_getEndpoints()) == count,
                       f"the group has {count} members")
        wait_members(10)
        master.kill()
        for node in nodes[:5]:
            node.kill_with_servers()
        wait_members(5)
        for node in nodes[:5]:
            node.start(wait=False)
        wait_members(10)

    def run_cycles(self, count: int) -> None:
        def start_and_stop(name: str) -> None:
            for _ in range(count // len(SERVER_NAMES)):
                self.admin.startServer(name)
                self.admin.stopServer(name)
        with ThreadPoolExecutor(len(SERVER_NAMES)) as pool:
            list(pool.map(start_and_stop, SERVER_NAMES))

    def test_starts_and_stops_leak_no_files_no_zombies_and_no_memory(self) -> None:
        # Ice's connection management holds closed connections for up to 30 s, which would look like a leak.
        self.grid.properties = {f"IceGrid.Registry.{name}.ACM.Timeout": "0" for name in ("Client", "Server")}
        self.start_grid(Ice__ACM__Timeout=0)
        self.deploy(*map(server, SERVER_NAMES))
        self.run_cycles(CYCLES // 5)
        baseline = {program: (open_file_count(program), memory_kib(program)) for program in (self.node, self.master)}
        self.run_cycles(CYCLES)
        self.assertEqual(child_pids(self.node), "")
        for program, (file_count, memory) in baseline.items():
            wait_until(lambda: open_file_count(program) <= file_count,
                       f"{program.name} has at most {file_count} open files")
            # AddressSanitizer holds on to freed memory, so the process grows even without a leak. In such a build a
            # leak makes the exit code nonzero instead.
            if not IS_SANITIZED:
                self.assertLess(memory_kib(program) - memory, 256, program.name)
            self.assertEqual(program.stop(), 0)


if __name__ == "__main__":
    unittest.main()
