"""`./dev run` and `./dev run --cluster` in a terminal, with the programs of the tested build."""

import contextlib
import fcntl
import os
import pathlib
import pty
import pwd
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest

import Ice
from support.commands import muster, run as run_program
from support.grid import MUSTER, WAIT_MAX_S, wait_until
from support.ice_client import admin_session, communicator, locator_of
from support.nodes import is_alive
from support.ports import free_ports
from support.privileges import needs_users
from support.program import Program
from support.small_project import write_small_project

SOURCES = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# Neither the demonstrations nor the commands that they suggest may use these settings of a company.
COMPANY = {"http_proxy": f"http://127.0.0.1:{free_ports(1)}", "ICE_CONFIG": "/nonexistent/client.conf"}
ENVIRONMENT = {**os.environ, **COMPANY, "MUSTER_BIN": os.path.dirname(MUSTER)}


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def dev(*arguments, **environment):
    return subprocess.run([os.path.join(SOURCES, "dev"), *arguments], env={**ENVIRONMENT, **environment},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_MAX_S, check=False)


class Run(Program):
    """A running `./dev run`, in a terminal of its own."""

    def __init__(self, *options):
        keyboard, terminal = pty.openpty()
        # If this test runs in the background, SIGINT is ignored. A script cannot re-enable the signal, but `env` can.
        super().__init__("env", "--default-signal=INT", os.path.join(SOURCES, "dev"), "run", *options, stdin=terminal,
                         start_new_session=True, env=ENVIRONMENT)
        os.close(terminal)
        self.process.stdin = os.fdopen(keyboard, "w", buffering=1)

    def __exit__(self, *exception):
        if self.process.poll() is None:  # On SIGTERM the script ends the processes that it started.
            self.process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(WAIT_MAX_S)
        super().__exit__(*exception)

    def wait_ready(self, last=3):
        self.wait_line(rf"^  {last}\. ")  # Once ready, ./dev prints numbered suggestions of what to try.
        return self

    def suggestion_numbers(self):
        return [match[1] for line in self.lines if (match := re.match(r"  (\d)\. ", line))]

    def run_suggestion(self, number: int) -> str:
        """Runs in a shell the commands that `./dev run` suggests under this number, and returns their output."""
        commands = re.search(rf"^  {number}\. .*\n((?: {{7}}.*\n)+)", "\n".join(self.lines), re.MULTILINE)[1]
        return subprocess.check_output(["bash", "-ec", commands], stdin=subprocess.DEVNULL, text=True,
                                       env=ENVIRONMENT, timeout=WAIT_MAX_S)

    def locators(self):
        return [line.removeprefix("Ice.Default.Locator=") for line in self.lines if "Ice.Default.Locator=" in line[:20]]

    def wait_story(self, program, sentence, after=0):
        self.wait_line("^" + re.escape(f"[{program}] {sentence}"), after)

    def raw_log_lines(self):
        return [line for line in self.lines + self.errors if re.search(" (event|refs)=", line)]

    def listening_hosts(self):
        """The addresses of the TCP and UDP ports of all processes that the script has started."""
        pids = [str(self.process.pid)]
        for pid in pids:
            with contextlib.suppress(OSError):  # the process has exited meanwhile
                for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
                    pids += (thread / "children").read_text("ascii").split()
        return {line.split()[4].rpartition(":")[0] for line in run_program("ss", "-Hltunp").stdout.splitlines()
                if set(re.findall(r"pid=(\d+)", line)) & set(pids)}

    def wait_error(self, text):
        wait_until(lambda: any(text in line for line in self.errors), f"./dev run says {text!r}")

    def press_ctrl_c(self):
        """Sends SIGINT to all processes of the terminal, as Ctrl-C does. Returns the exit code."""
        os.killpg(self.process.pid, signal.SIGINT)
        return self.wait_end()


class DevTest(unittest.TestCase):
    def setUp(self):
        self.data = self.enterContext(tempfile.TemporaryDirectory(prefix="muster-dev-"))

    def read(self, *path):
        with open(os.path.join(self.data, *path), encoding="utf-8") as file:
            return file.read()


class RunTest(DevTest):
    def add_object(self, locator, name):
        login = {"user": "admin", "password": re.search("Password=(.*)", self.read("client.conf"))[1]}
        with communicator(locator) as client, admin_session(client, "MusterGrid", **login) as admin:
            admin.addObjectWithType(client.stringToProxy(f"{name}:tcp -h 127.0.0.1 -p 10000"), "::Test::Object")

    def find_object(self, port, name):
        with communicator(f"MusterGrid/Locator:tcp -h 127.0.0.1 -p {port}") as client:
            return locator_of(client).findObjectById(Ice.Identity(name=name))

    def test_with_failover_a_slave_takes_over_and_the_killed_master_returns(self):
        first_port = free_ports(33)
        with Run("--failover", "--data", self.data, "--port", str(first_port)) as run:
            run.wait_ready()
            self.assertEqual(run.run_suggestion(1).count(" in_sync"), 3)
            tls = f"{self.data}/failover/etcd-tls/own"
            for etcd_port in (first_port + 10, first_port + 11):
                curl = ("curl", "--silent", "--insecure", "--http1.1", f"https://127.0.0.1:{etcd_port}/version")
                self.assertEqual(run_program(*curl).stdout, "")
                self.assertIn("etcdserver",
                              run_program(*curl, "--cert", f"{tls}/cert.pem", "--key", f"{tls}/key.pem").stdout)
            run.run_suggestion(2)
            master = run.wait_line(r"^\[(replica-.)\] Took over from the old master")[1]
            run.wait_story(master, "This replica is now the master.")
            wait_until(lambda: "has closed its connection" in run.run_suggestion(3), "the event has the reason")
            run.wait_error("again")
            wait_until(lambda: run.run_suggestion(1).count(" in_sync") == 3, "the old master is back")
            for slave in {"replica-1", "replica-2", "replica-3"} - {master}:
                run.wait_story(master, f"{slave} is now a slave of this master")
            self.assertEqual(run.raw_log_lines(), [])
            self.assertEqual(run.press_ctrl_c(), 130)

    def test_two_replicas_answer_until_ctrl_c_and_keep_their_data_for_the_next_run(self):
        first_port = free_ports(32)
        locator = f"MusterGrid/Locator:tcp -h 127.0.0.1 -p {first_port}:tcp -h 127.0.0.1 -p {first_port + 1}"
        options = ("--data", self.data, "--port", str(first_port))
        with Run(*options) as run:
            run.wait_ready(5)
            self.assertIn(f"http://127.0.0.1:{first_port + 20}/ui/", next(line for line in run.lines if line))
            self.assertEqual(run.locators(), [locator])
            self.assertEqual(run.suggestion_numbers(), ["1", "2", "3", "4", "5"])
            self.add_object(locator, "kept")
            for port in (first_port, first_port + 1):
                self.assertIsNotNone(self.find_object(port, "kept"))
            self.assertEqual(run.press_ctrl_c(), 130)
            run.wait_error("all programs have stopped")
        for port, name in ((first_port, "master"), (first_port + 1, "slave-1")):
            self.assertFalse(is_listening(port))
            self.assertIn("event=stopped", self.read(name, "log").splitlines()[-1])
        with Run(*options) as run:
            run.wait_ready(5)
            run.wait_error("the data of the previous run")
            for port in (first_port, first_port + 1):
                self.assertIsNotNone(self.find_object(port, "kept"))
            self.assertEqual(run.press_ctrl_c(), 130)

    def test_a_restart_neither_deletes_added_servers_nor_mistakes_the_promoted_master(self):
        options = ("--data", self.data, "--port", str(free_ports(32)))
        login = f"--Ice.Config={self.data}/client.conf"
        with Run(*options) as run:
            run.wait_ready(5)
            muster("app", "sync", login, f"{SOURCES}/examples/grid/hello.xml", f"folder={SOURCES}/examples/grid",
                   f"user={pwd.getpwuid(os.getuid()).pw_name}", "second")
            self.assertIn(f"muster app remove web {login}\n", muster("run", "web", login, "--copies", "3"))
            muster("replicas", "promote", "slave-1", login)
            self.assertEqual(run.press_ctrl_c(), 130)
        with Run(*options) as run:
            run.wait_ready(5)
            self.assertRegex(muster("servers", "list", login), r"(?s)hello-2 .*web-3 +node-1 +active")
            run.wait_line(f"kill -9 {int(self.read('slave-1', 'pid'))}$")

    def test_the_suggested_commands_start_the_server_with_and_without_the_master(self):
        first_port = free_ports(32)
        with Run("--data", self.data, "--port", str(first_port)) as run:
            run.wait_ready(5)
            self.add_object(run.locators()[0], "kept")
            greeting = r"Hello, world! This is hello-1, process (\d+)\.\n"
            old_pid = re.fullmatch(greeting + r"ID .*\nhello-1 +node-1 +active +\1 .*\n(web-. .* active .*\n){2}",
                                   run.run_suggestion(1))[1]
            new_pid = re.fullmatch("hello-1: inactive\n" + greeting, run.run_suggestion(2))[1]
            self.assertNotEqual(new_pid, old_pid)
            run.wait_story("node-1", f"Started the server hello-1 (process {old_pid}).")
            run.wait_story("slave-1", "The master is gone.")
            run.wait_story("node-1", "The server hello-1 has exited (exit code 0).")
            run.wait_story("node-1", f"Started the server hello-1 (process {new_pid}) at a slave's request")
            self.assertEqual(run.raw_log_lines(), [])
            self.assertIn(" event=master_lost ", self.read("slave-1", "log"))
            self.assertRegex(run.run_suggestion(3), r'"Port":(\d+).*1 1 \1 7f000001.addr.dc1.consul.\nHello from ')
            run.wait_error("master has exited (exit code 137)")
            self.assertFalse([line for line in run.errors if "Killed" in line], "bash must not print Killed")
            self.assertIsNotNone(self.find_object(first_port + 1, "kept"))
            self.assertEqual(run.press_ctrl_c(), 130)
        self.assertFalse(is_alive(int(new_pid)))

    def test_a_subscriber_and_the_registry_notice_the_suggested_kill_of_a_cluster_node(self):
        with Run("--data", self.data, "--port", str(free_ports(32))) as run:
            run.wait_ready(5)
            self.assertRegex(run.run_suggestion(4), r"(?s)shop-a.*shop-b.*shop-c")
            run.wait_story("shop-a", "Node shop-c is unreachable.")
            run.wait_story("shop-a", 'The listing of "checkout" now has 2 actors: till on shop-a, till on shop-b.')
            command = [MUSTER, "cluster", "members", f"--Ice.Config={self.data}/client.conf"]
            wait_until(lambda: re.search("shop-c .*unreachable", subprocess.check_output(command, text=True)),
                       "the registry sees the failure")

    def test_the_grid_accepts_only_the_password_that_it_prints_and_keeps_private(self):
        file, port = pathlib.Path(self.data, "client.conf"), free_ports(32)
        file.write_text("# from an earlier run")
        file.chmod(0o644)
        with Run("--data", self.data, "--port", str(port)) as run:
            run.wait_ready(5)
            password = run.wait_line(r"log in as admin, with the password (\w{24})\)")[1]
            self.assertEqual(file.stat().st_mode & 0o777, 0o600)
            for tried, status in ((password, 0), ("any", 1)):
                for where in (f"--locator={run.locators()[0]}", f"--agent=http://127.0.0.1:{port + 20}"):
                    result = run_program(MUSTER, "token", "list", where, "--username=admin", f"--password={tried}")
                    self.assertEqual(result.returncode, status, result.stderr)

    @needs_users
    def test_another_user_cannot_join_the_grid_as_a_replica(self):
        os.chmod(self.data, 0o755)
        home = pathlib.Path(self.data, "other")
        home.mkdir()
        os.chown(home, 4000, 4000)
        with Run("--data", self.data, "--port", str(free_ports(32))) as run:
            run.wait_ready(5)
            with Program("setpriv", "--reuid=4000", "--regid=4000", "--clear-groups", shutil.copy(MUSTER, home),
                         "registry", f"--Ice.Default.Locator={run.locators()[0]}", "--IceGrid.Registry.ReplicaName=x",
                         f"--IceGrid.Registry.LMDB.Path={home}/db", "--IceGrid.Registry.Discovery.Enabled=0",
                         *(f"--IceGrid.Registry.{adapter}.Endpoints=tcp -h 127.0.0.1"
                           for adapter in ("Client", "Server", "Internal"))):
                wait_until(lambda: "event=local_peer_refused" in self.read("master", "log"), "the master refuses")

    def test_a_second_run_on_other_ports_does_not_overwrite_the_files_of_the_first(self):
        with Run("--data", self.data, "--port", str(free_ports(32))) as run:
            run.wait_ready(5)
            files = {name: self.read("master", name) for name in ("pid", "registry.conf")}
            second = dev("run", "--data", self.data, "--port", str(free_ports(32)))
            self.assertEqual(second.returncode, 1)
            self.assertIn("--data DIR", second.stderr)
            self.assertEqual({name: self.read("master", name) for name in files}, files)

    def test_no_program_of_the_grid_is_reachable_from_other_machines(self):
        with Run("--data", self.data, "--port", str(free_ports(32))) as run:
            run.wait_ready(5)
            run.run_suggestion(1)  # starts the Ice server
            self.assertEqual(run.listening_hosts(), {"127.0.0.1"})

    def test_the_grid_does_not_outlive_a_killed_script(self):
        with Run("--data", self.data, "--port", str(free_ports(32))) as run:
            run.wait_ready(5)
            pids = [int(self.read(name, "pid")) for name in ("master", "slave-1", "node-1", "shop-a")]
            run.process.kill()
            wait_until(lambda: not any(map(is_alive, pids)), "the replicas and the node have exited")

    def test_with_one_replica_the_suggestions_mention_no_slave(self):
        first_port = free_ports(32)
        with Run("--replicas", "1", "--data", self.data, "--port", str(first_port)) as run:
            run.wait_ready(5)
            self.assertEqual(run.locators(), [f"MusterGrid/Locator:tcp -h 127.0.0.1 -p {first_port}"])
            self.assertEqual(run.suggestion_numbers(), ["1", "2", "3", "4", "5"])
            self.assertFalse([line for line in run.lines if "slave" in line or "Kill the master" in line])
            self.assertEqual(run.press_ctrl_c(), 130)
        self.assertFalse(is_listening(first_port))


class ClusterTest(DevTest):
    def test_actors_come_and_go_on_three_nodes_until_ctrl_c(self):
        first_port = free_ports(7)
        with Run("--cluster", "--data", self.data, "--port", str(first_port)) as run:
            run.wait_ready()
            self.assertEqual(run.suggestion_numbers(), ["1", "2", "3"])
            # The script has registered one actor on each node (till-a, till-b, till-c) and then stopped till-b.
            listing = 'The listing of "shop" now has'
            for node in "abc":
                run.wait_story(node, f"{listing} 3 actors: till-a on a, till-b on b, till-c on c.")
                run.wait_story(node, f"{listing} 2 actors: till-a on a, till-c on c.")
            line_count = len(run.lines)
            run.write_line("b register shop till-9")
            run.wait_story("a", f"{listing} 3 actors: till-a on a, till-9 on b, till-c on c.", line_count)
            os.kill(int(run.wait_line(r"kill -9 (\d+)")[1]), signal.SIGKILL)
            run.wait_story("a", f"{listing} 2 actors: till-a on a, till-9 on b.", line_count)
            run.wait_error("c has exited (exit code 137)")
            run.write_line("a send shop hello from=z [*]")
            run.wait_story("b", 'The actor till-9 received "hello from=z [*]" from node a.')
            line_count = len(run.lines)
            for command, answer in (("find shop", f"{listing} 2 actors"), ("members", "members: "),
                                    ("help", "register KEY NAME"), ("frobnicate", "error: ")):
                run.write_line(f"a {command}")
                run.wait_story("a", answer, line_count)
            self.assertEqual(run.raw_log_lines(), [])
            run.write_line("nobody find shop")
            run.wait_error("type the name of a node")
            self.assertEqual(run.press_ctrl_c(), 130)
        for port in range(first_port, first_port + 7):
            self.assertFalse(is_listening(port))


class RefusalTest(DevTest):
    def assert_refused(self, result, code, *words):
        self.assertEqual((result.returncode, result.stdout), (code, ""), result.stderr)
        self.assertEqual(len(result.stderr.splitlines()), 1, result.stderr)
        for word in words:
            self.assertIn(word, result.stderr)
        self.assertEqual(os.listdir(self.data), [])

    def test_a_wrong_option_gets_one_error_line_that_names_it(self):
        for options in (["--replicas", "0"], ["--replicas", "10"], ["--replicas", "two"], ["--replicas"],
                        ["--port", "65001"], ["--port", ""], ["--data", ""], ["--nodes", "3"],
                        ["--cluster", "--nodes", "1"], ["--cluster", "--replicas", "2"], ["--wrong"]):
            with self.subTest(options=options):
                bad_option = options[-2] if len(options) > 1 and not options[-1].startswith("--") else options[-1]
                self.assert_refused(dev("run", "--data", self.data, *options), 2, bad_option, "./dev run --help")

    def test_a_port_in_use_is_named_before_anything_starts(self):
        for options in ([], ["--cluster"]):
            with socket.socket() as listener:
                first_port = free_ports(32)
                listener.bind(("127.0.0.1", first_port + 1))
                listener.listen()
                self.assert_refused(dev("run", *options, "--data", self.data, "--port", str(first_port)), 1,
                                    f"port {first_port + 1} on 127.0.0.1 is in use", "--port P")

    def test_a_folder_without_the_programs_is_named(self):
        first_port = str(free_ports(32))
        for options in ([], ["--cluster"]):
            result = dev("run", *options, "--data", self.data, "--port", first_port, MUSTER_BIN=self.data)
            self.assert_refused(result, 1, f"no program muster in the directory {self.data}", "MUSTER_BIN")


class StoryTest(unittest.TestCase):
    def test_bash_does_not_print_killed_if_a_program_dies_while_the_story_is_told(self):
        script = """set -eu; source tools/demo/story.sh
                    tail -f /dev/null & kill -9 $!
                    while [ -e /proc/$! ]; do :; done
                    tell_line a 'time=1 event=master_lost'; tell_line a '0.1  listing key=k refs=[b/user/c(d)]'
                    { wait $! || :; } 2>/dev/null"""
        done = subprocess.run(["bash", "-s"], input=f"main() {{ {script}; }}; main; exit", cwd=SOURCES, text=True,
                              capture_output=True, check=True)
        self.assertEqual((len(done.stdout.splitlines()), done.stderr), (2, ""))


class SelectionTest(DevTest):
    """What `./dev test --filter` builds."""

    def targets(self, regex):
        return subprocess.check_output([os.path.join(SOURCES, "tools/test-targets"), os.environ["MUSTER_BUILD"], regex],
                                       text=True, timeout=WAIT_MAX_S).split()

    def test_only_the_programs_of_matching_tests_are_built(self):
        self.assertEqual(self.targets(r"^catalog\."), ["catalog_test"])
        self.assertEqual(self.targets("never_gives_the_same_turn_to_two_threads"), ["locator_test"])
        self.assertEqual(self.targets(r"\.nodes/cluster_of\."), ["cluster_test"])
        self.assertEqual(self.targets("seeds_of_nodes|fuzz.hocon"), ["muster-sim", "replay"])
        self.assertEqual(self.targets("^no such test$"), [])

    def guide_tests(self, guide):
        return subprocess.run([os.path.join(SOURCES, "tools/test/guide_tests.py"), guide, os.environ["MUSTER_BUILD"],
                               self.data], capture_output=True, text=True, timeout=WAIT_MAX_S, check=False)

    def test_each_test_that_the_two_guides_name_exists(self):
        for guide, target in (("receptionist", "receptionist_test"), ("replication", "muster")):
            result = self.guide_tests(os.path.join(SOURCES, f"docs/guide/{guide}.md"))
            self.assertEqual(result.stderr, "")
            self.assertIn(target, result.stdout.split())

    def test_a_guide_that_names_a_missing_test_or_none_fails(self):
        guide = pathlib.Path(self.data, "guide.md")
        for cell in ("`test_dev.test_nothing`", "`test_nothing.test_it`", "`receptionist.no.test`", "later"):
            guide.write_text(f"| behaviour | test |\n| --- | --- |\n| it works | {cell} |\n", "utf-8")
            result = self.guide_tests(guide)
            self.assertEqual((result.returncode, result.stdout), (1, ""))
            self.assertIn("names no test" if cell == "later" else f"{cell.strip('`')} does not exist", result.stderr)


class SmallProjectTest(DevTest):
    """Runs a copy of ./dev outside any git repository, on a project that needs no packages and no compiler."""

    def make_project(self, commands):
        return write_small_project(self.data, commands)

    def run_tests(self, *options):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_RELEASED")}
        return subprocess.run([os.path.join(self.data, "dev"), "test", "release", *options], capture_output=True,
                              env={**environment, "XDG_CACHE_HOME": os.path.join(self.data, "cache")}, text=True,
                              timeout=WAIT_MAX_S, check=False)

    def test_without_the_released_commit_the_upgrade_tests_fail(self):
        self.make_project("add_test(integration.upgrade true)")
        result = self.run_tests("--all")
        self.assertEqual(result.returncode, 1)
        self.assertIn("the upgrade tests need the released commit", result.stderr)

    def test_the_released_programs_in_the_cache_are_not_built_again(self):
        self.make_project('add_test(integration.upgrade sh -c "$MUSTER_RELEASED")')
        # The first run only makes the release's folder, because this project has no history.
        self.assertEqual(self.run_tests("--all").returncode, 1)
        [folder] = pathlib.Path(self.data, "cache/muster/released").iterdir()
        (folder / "build/release/bin").mkdir(parents=True)
        for program in ("muster", "test_member"):
            (folder / "build/release/bin" / program).symlink_to(shutil.which("true"))
        (folder / "built").touch()
        self.assertRegex(self.run_tests("--all").stdout, r"integration\.upgrade \.+ +Passed")

    def test_the_long_tests_run_only_with_all_or_with_their_group(self):
        self.make_project("add_test(integration.locate true)\nadd_test(integration.subproject true)\n"
                          "add_test(sim.more_seeds_of_nodes true)\nfile(TOUCH ${PROJECT_BINARY_DIR}/test-targets.tsv)")
        long_tests = ["more_seeds_of_nodes", "subproject"]
        for options, expected in (([], ["locate"]), (["--all"], ["locate", *long_tests]),
                                  (["--all", "--added"], long_tests), (["seeds", "subprojects"], long_tests),
                                  (["subprojects"], ["subproject"])):
            result = self.run_tests(*options)
            self.assertEqual(sorted(re.findall(r"\.(\w+) \.+ +Passed", result.stdout)), expected)
            self.assertNotIn("\x1b", result.stderr, "only a terminal gets the progress")

    def test_the_tests_that_need_root_and_a_debian_tree_run_only_with_all(self):
        self.make_project("add_test(integration.locate true)\nadd_test(integration.bare_debian true)\n"
                          "add_test(integration.systemd true)")
        result = self.run_tests()
        self.assertEqual((result.returncode, re.findall(r"integration\.(\w+) \.+", result.stdout)), (0, ["locate"]))

    def test_a_build_shows_its_steps_and_its_time_on_a_terminal(self):
        gate = pathlib.Path(self.data, "gate")
        script = self.make_project(f"add_custom_target(first COMMAND true)\nadd_test(unit true)\n"
                                   f"add_custom_target(second ALL COMMAND flock {gate} true DEPENDS first)")
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        os.set_blocking(screen, False)
        lock = gate.open("wb")
        fcntl.flock(lock, fcntl.LOCK_EX)
        process = subprocess.Popen([script, "test", "release"], stdin=subprocess.DEVNULL, stdout=terminal,
                                   stderr=terminal, env={**os.environ, "TERM": "xterm"})
        os.close(terminal)
        shown = bytearray()
        with process, lock:  # The second step waits for this lock.
            wait_until(lambda: shown.extend(os.read(screen, 4096)) or re.search(rb"\r +1 of 2 steps, 0:\d\d", shown),
                       "the progress is shown")
        self.assertEqual(process.returncode, 0)

    def test_the_greeter_can_be_tried_while_the_rest_compiles_and_a_pipe_gets_the_progress(self):
        gate, fast_sleep = pathlib.Path(self.data, "gate"), pathlib.Path(self.data, "sleep")
        script = self.make_project("add_custom_command(OUTPUT bin/greeter COMMAND touch bin/greeter)\n"
                                   "add_custom_target(greeter DEPENDS ${PROJECT_BINARY_DIR}/bin/greeter)\n"
                                   f"add_custom_target(installable COMMAND flock {gate} true DEPENDS greeter)")
        fast_sleep.symlink_to(shutil.which("true"))  # so that a minute passes at once
        lock = self.enterContext(gate.open("wb"))
        fcntl.flock(lock, fcntl.LOCK_EX)
        with Program(script, "run", "--port", str(free_ports(32)),
                     env={**os.environ, "PATH": f"{self.data}:{os.environ['PATH']}"}) as run:
            wait_until(lambda: re.search(r"(?s)try the README.*\n +1 of 2 steps, 0:\d\d", "\n".join(run.errors)),
                       "the hint and the progress are printed")
            self.assertTrue(os.path.exists(os.path.join(self.data, "build/release/bin/greeter")))
            self.assertTrue(os.path.isdir(os.path.join(self.data, "var")))
            lock.close()
            run.wait_end()


class HelpTest(unittest.TestCase):
    def test_each_listed_verb_has_its_own_help(self):
        verbs = re.findall(r"^  ([a-z]+) ", dev("help").stdout, re.MULTILINE)
        self.assertIn("run", verbs)
        for verb in verbs:
            result = dev(verb, "--help")
            self.assertEqual((result.returncode, result.stderr), (0, ""), verb)
            self.assertTrue(result.stdout.startswith(f"./dev {verb}"), result.stdout)

    def test_an_unknown_verb_is_wrong_usage(self):
        result = dev("walk")
        self.assertEqual((result.returncode, result.stdout), (2, ""))
        self.assertIn('there is no verb "walk"', result.stderr)


if __name__ == "__main__":
    unittest.main()
