"""A process reaches its limit on threads: while it starts, or later."""

import itertools
import os
import shutil
import socket
from pathlib import Path

from support.commands import run
from support.grid import MUSTER, wait_until
from support.privileges import needs_users
from support.program import Program
from support.run_test import PLAIN, RunTest, ask

ADVICE = "raise the limit on threads: ulimit -u"
# The limit does not apply to root, and counts all threads of a user. So each test has a user of its own.
FIRST_USER = 41000


class ThreadLimitTest(RunTest):
    def use_own_user(self):
        self.user = FIRST_USER + os.getpid() % 20000
        self.as_user = ["setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--clear-groups"]

    def limited(self, count):
        # LeakSanitizer needs a thread of its own at the exit.
        return [*self.as_user, "prlimit", f"--nproc={count}:", "env", "ASAN_OPTIONS=detect_leaks=0"]

    def add_agent(self, *options):
        self.use_own_user()
        self.agent = self.grid.add_server("a", *options)
        self.agent.program = shutil.copy(MUSTER, self.folder)
        os.chown(self.agent.directory, self.user, self.user)

    def set_limit(self, count):
        result = run(*self.as_user, "prlimit", f"--pid={self.agent.process.pid}", f"--nproc={count}:")
        self.assertEqual(result.returncode, 0, result.stderr)

    def start_agent_with_fewest_threads(self):
        """Raises the limit until the agent starts. Each failed start must name the limit. Returns their number."""
        for count in itertools.count(1):
            Path(self.agent.log_file).write_bytes(b"")
            self.agent.start(wait=False, prefix=self.limited(count))
            wait_until(lambda: not self.agent.is_running() or "Muster agent '" in self.agent.log(), "it starts or ends")
            if self.agent.is_running():
                return count - 1
            self.assertEqual(self.agent.wait_end(), 1, f"with {count} threads: {self.agent.log()}")
            self.assertIn(ADVICE, self.agent.log().splitlines()[-1])

    @needs_users
    def test_an_agent_neither_crashes_nor_stops_its_programs_when_it_starts_with_too_few_threads(self):
        self.add_agent("--run-programs")
        self.agent.start(prefix=self.as_user)
        self.deploy(self.server_xml(PLAIN))
        (port,) = self.wait_ports(1)
        program = ask(port)
        self.agent.kill()
        self.assertGreater(self.start_agent_with_fewest_threads(), 20)
        self.set_limit(1000)
        self.assertEqual(self.wait_ports(1), [port])
        self.assertEqual(ask(port), program)

    @needs_users
    def test_a_running_agent_keeps_serving_and_recovers_when_the_limit_is_raised(self):
        self.add_agent("--run-programs")
        self.agent.start(prefix=self.as_user)
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.set_limit(1)
        self.agent.consul.register("db-1", Name="db",
                                   Check={"TCP": f"localhost:{listener.getsockname()[1]}", "Interval": "1s"})
        self.agent.wait_log(ADVICE)
        self.assertIn("Resource temporarily unavailable", self.deploy(self.server_xml(PLAIN), status=1))
        self.set_limit(1000)
        self.agent.wait_health({"a/db-1": "passing"}, "db")
        self.wait_ports(1)

    @needs_users
    def test_a_stop_at_the_limit_is_not_reported_as_a_failed_start(self):
        self.add_agent()
        self.agent.start(prefix=[*self.as_user, "env", "ASAN_OPTIONS=detect_leaks=0"])
        self.set_limit(1)
        self.assertEqual(self.agent.stop(), 0, self.agent.log())
        self.assertIn("event=stopped", self.agent.log())

    @needs_users
    def test_a_program_with_actors_is_not_terminated_without_a_word(self):
        self.use_own_user()
        program = shutil.copy(Path(MUSTER).with_name("example-workers"), self.folder)
        for count in itertools.count(1):
            with Program(*self.limited(count), program) as started:
                if started.wait_line(f" listens: |error: .*({ADVICE})", in_errors=True)[1] is None:
                    break
                self.assertEqual(started.process.wait(), 1)
        self.assertGreater(count, 2)

    @needs_users
    def test_a_command_names_the_limit(self):
        self.add_agent()
        self.agent.start()
        result = run(*self.limited(1), f"MUSTER_ADDR={self.agent.address}", self.agent.program, "services", "list")
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn(ADVICE, result.stderr)
