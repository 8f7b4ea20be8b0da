"""`muster run` with programs as people write them: with a port of their own, with children, or hanging."""

import os
import signal
import time
import unittest

from support.grid import wait_until
from support.nodes import is_alive
from support.ports import free_port
from support.run_test import RunTest, ask


class RealProgramTest(RunTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def test_an_update_that_never_listens_does_not_replace_the_copies_that_use_port(self):
        self.muster("run", "web", "--copies", 2, "--grace", "3s", "--", "./web")
        ports = self.wait_ports(2)
        wait_until(lambda: [ask(port) for port in ports], "both copies listen")
        self.muster("servers", "restart", "--app", "web")  # by its end, the node has seen them listen
        output = self.muster("run", "web", "--copies", 2, "--grace", "3s", "--", "./web", "gate=never", status=1)
        self.assertIn("fails its check", output)
        self.assertEqual([ask(port)["arguments"] for port in self.wait_ports(2)], [[], []])
        self.assertIn("2 of 2 passing", self.muster("run", "web", "--copies", 2, "--check", "none", "--", "./web",
                                                    "gate=never"))

    def test_a_worker_passes_without_a_port(self):
        self.assertIn("1 of 1 passing", self.muster("run", "web", "--grace", "100ms", "--", "./web", "gate=never"))
        self.assertEqual(self.problems(), {})

    def test_a_program_with_its_own_port_is_listed_there(self):
        port = free_port()
        self.muster("run", "web", "--port", port, "--check", "/health", "--", "./web", "given={port}")
        self.assertEqual((self.ports(), ask(port)["arguments"]), ([port], [f"given={port}"]))
        self.assertIn("a node of its own", self.muster("run", "web", "--port", port, "--copies", 2, "--", "./web",
                                                       status=1))

    def test_a_worker_that_has_ended_does_not_pass_while_its_child_lives(self):
        self.muster("run", "worker", "--", "sh", "-c", "./web gate=never & sleep 6")
        wait_until(lambda: len(self.starts()) == 2, "the worker has started again")
        self.assertFalse(is_alive(self.starts()[0]))

    def test_a_program_that_daemonises_goes_on(self):
        self.muster("run", "web", "--check", "tcp", "--", "sh", "-c", "./web &")
        self.assertEqual([ask(port)["pid"] for port in self.ports()], self.starts())

    def test_a_hung_copy_is_replaced(self):
        file = self.folder / "web.xml"
        printed = self.muster("run", "web", "--print", "--restart-failing", "--check", "/health", "--", "./web")
        file.write_text(printed.replace("</server>", '<property name="Muster.Check.Interval" value="100ms"/>'
                                                     '<property name="Muster.Check.Timeout" value="1s"/></server>'))
        self.muster("app", "sync", file, "--wait")
        [port] = self.wait_ports(1)
        hung = ask(port)["pid"]
        os.kill(hung, signal.SIGSTOP)
        wait_until(lambda: not is_alive(hung) and ask(port)["pid"] != hung, "another process serves")

    def test_a_stopping_agent_withdraws_its_copy_before_it_ends_it(self):
        other = self.grid.add_agent("b", self.agent, "--run-programs").start()
        self.muster("run", "web", "--on", "b", "--check", "tcp", "--", "./web")
        [pid] = self.starts()
        stopped_at = time.monotonic()
        other.signal(signal.SIGTERM)
        wait_until(lambda: not is_alive(pid), "the copy has ended")
        self.assertGreaterEqual(time.monotonic() - stopped_at, 1)
        self.assertEqual((self.ports(), other.wait_end()), ([], 0))


if __name__ == "__main__":
    unittest.main()
