"""What an update says, how it is taken back, and how it goes on while a machine is away."""

import http.server
import json
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.api import Api
from support.descriptors import server
from support.grid import wait_until
from support.node_test import NodeTest
from support.run_test import PLAIN, RunTest, ask
from support.services import wait_equal


class ProgramTest(RunTest):
    def run_web(self, argument, *options, status=0):
        return self.muster("run", "web", "--check", "/health", "--delay", "0s", *options, "--", "./web", argument,
                           status=status)

    def arguments(self, copies):
        return [ask(port)["arguments"][0] for port in self.wait_ports(copies)]

    def history(self, name="web"):
        return json.loads(self.muster("app", "history", name, "--json"))["applications"][0]["versions"]


class VersionTest(ProgramTest):
    def setUp(self):
        super().setUp()
        self.start_server()

    def test_an_added_argument_is_not_shown_as_if_there_had_been_none(self):
        self.muster("run", "web", "--", "./web", "red", "green")
        for arguments, line in ((("red", "green", "blue"), 'adds ["blue"]'), (("red",), 'removes ["green"]'),
                                (("green", "red"), "in another order")):
            self.assertIn(f"~ arguments: {line}\n", self.muster("run", "web", "--dry-run", "--", "./web", *arguments))

    def test_a_rollback_keeps_the_copies_and_the_versions_outlast_the_master(self):
        self.run_web("red")
        self.assertIn("keeps no earlier version", self.muster("app", "rollback", "web", status=1))
        self.run_web("blue")
        self.muster("run", "web", "--copies", 2)
        self.run_web("exit=1", "--copies", 2, status=1)
        before = self.history()
        self.assertEqual([(one["version"], one["command"][1]) for one in before], [(1, "red"), (2, "blue")])
        self.assertRegex(self.muster("app", "history", "web"), r"\n2 \(current\) +20\S+ +admin +\S+/web blue\n")

        slave = self.grid.add_agent("b", "--server", self.agent).start()
        self.muster("replicas", "promote", "b")
        self.assertEqual(slave.api(self.agent.token).get("/applications/web/versions"), before)
        self.assertIn('options: ["blue"] -> ["red"]', self.muster("app", "rollback", "web", "--dry-run"))
        self.assertEqual(self.arguments(2), ["blue"] * 2)
        self.assertIn("rolled back to version 1", self.muster("app", "rollback", "web", "--delay", "0s"))
        self.assertEqual(self.arguments(2), ["red"] * 2)
        self.assertEqual(len(self.history()), 3)
        self.assertIn("no version 9", self.muster("app", "rollback", "web", 9, status=1))

    def test_a_rollback_deletes_data_only_with_force(self):
        self.deploy("")
        self.deploy(self.server_xml(PLAIN))
        self.assertIn("the data of server 'web-1'; add --force", self.muster("app", "rollback", "app", status=1))
        self.assertTrue((self.agent.data / "node/servers/web-1").exists())
        self.muster("app", "rollback", "app", "--force", "--delay", "0s")
        wait_until(lambda: not (self.agent.data / "node/servers/web-1").exists(), "its data is gone")

    def test_the_same_command_from_another_folder_says_so_and_prints_no_secret(self):
        self.run_web("red", "--env", "PASSWORD=s3cret", "--env", "MOOD=good")
        change = ("red", "--env", "PASSWORD=s3cret", "--env", "MOOD=better", "--dir", "/")
        pid = self.servers("pid")
        self.assertEqual(self.run_web(*change, "--dry-run"),
                         f"web would change:\n  ~ folder: {self.folder} -> /\n  ~ variable MOOD: good -> better\n")
        printed = self.run_web(*change, "--print").removesuffix("muster: warning: --delay has no effect with --print\n")
        (self.folder / "web.xml").write_text(printed)
        difference = self.muster("app", "diff", "web.xml")
        self.assertIn('["MOOD=good"] -> ["MOOD=better"]', difference)
        self.assertNotIn("s3cret", difference)
        self.assertEqual(self.servers("pid"), pid)
        said = self.run_web(*change)
        self.assertIn(f"folder: {self.folder} -> /\n  ~ variable MOOD: (hidden) -> (hidden)\n", said)
        self.assertIn("Nothing would change", self.run_web(*change, "--dry-run"))

    def test_what_was_read_before_another_deployment_is_not_written_back(self):
        api = self.agent.api(self.agent.token)
        self.run_web("red")
        tag, scaled = api.get("/applications/web")["tag"], self.muster("run", "web", "--copies", 2, "--print")
        self.run_web("blue")
        for query in (f"rolling=true&if-tag={tag}", f"if-tag={tag}", "if-tag=none"):
            self.assertIn("changed by 'admin' meanwhile", api.post(f"/applications/sync?{query}", scaled, status=409))
        self.assertEqual(self.arguments(1), ["blue"])
        self.muster("app", "remove", "web")
        self.assertIn("removed meanwhile", api.post(f"/applications/sync?if-tag={tag}", scaled, status=409))

    def test_scaling_at_a_slave_does_not_undo_a_concurrent_update_while_a_replica_is_down(self):
        slave, other = (self.grid.add_server(name, self.agent).start() for name in "bc")
        self.run_web("red")
        other.kill()
        wait_until(lambda: "slave_missing" in slave.muster("status"), "the slave knows that a replica is down")
        test = self

        class Proxy(http.server.BaseHTTPRequestHandler):
            """Lets another update overtake the command's."""

            def do_GET(self):
                if self.command == "POST":
                    test.run_web("blue")
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                code, _, text = slave.request(self.command, self.path, body, Authorization=f"Bearer {test.agent.token}")
                self.send_response_only(code)
                self.end_headers()
                self.wfile.write(text.encode())
            do_POST = do_GET
        proxy = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Proxy))
        threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
        self.addCleanup(proxy.shutdown)
        said = self.muster("run", "web", "--copies", 2, "--agent", f"127.0.0.1:{proxy.server_port}", status=1)
        self.assertIn("meanwhile", said)
        self.assertEqual(self.arguments(1), ["blue"])

    def test_a_version_that_fails_after_it_has_passed_is_taken_back_with_its_last_lines(self):
        def run_worker(text, *options, status=0):
            return self.muster("run", "worker", "--check", "none", "--delay", "0s", *options, "--", "sh", "-c", text,
                               status=status)

        run_worker("exec ./web good", "--stable", "100ms")
        failure = run_worker("sleep 2; echo no database; exit 1", "--stable", "50s", status=1)
        self.assertRegex(failure, "update was rolled back, because .*exit code 1.* ends with: no database\n")
        self.assertEqual(len(self.history("worker")), 1)

    def test_an_update_that_runs_but_fails_its_check_shows_its_own_last_lines(self):
        self.run_web("say=the old version")
        failure = self.muster("run", "web", "--check", "/missing", "--grace", "500ms", "--delay", "0s", "--", "./web",
                              "say=wrong path", status=1)
        self.assertRegex(failure, "fails its check: .* ends with: wrong path\n")

    def test_a_check_that_fails_at_the_end_of_the_stable_time_is_waited_for(self):
        def sync(argument, *options, status=0):
            check = {"Muster.Check": "tcp:{port}", "Muster.Check.Interval": "1s", "Muster.Check.Failures": 6}
            script = self.server_xml(PLAIN | check, "-c", argument, exe="/bin/sh")
            file = self.folder / "app.xml"
            file.write_text(f'<icegrid><application name="app"><node name="a">{script}</node></application></icegrid>')
            return self.muster("app", "sync", file, "--rolling", "--delay", "0s", *options, status=status)

        sync(f"exec {self.web}")
        hangs_later = f"{self.web} &amp; until [ -e {self.folder}/stop ]; do sleep 0.02; done; kill $!; exec sleep 60"
        with ThreadPoolExecutor() as pool:
            update = pool.submit(sync, hangs_later, "--stable", "3s", status=1)
            wait_until(lambda: len(self.starts()) == 2 and self.ports(), "the new version has passed")
            (self.folder / "stop").touch()
        self.assertIn("fails its check", update.result())

    def test_an_undo_does_not_wait_for_the_stable_time(self):
        self.run_web("red")
        with subprocess.Popen(self.command("run", "web", "--replace", "--stable", "1h", "--", "./web", "blue"),
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as update:
            wait_equal(lambda: self.arguments(1), ["blue"])
            self.muster("app", "undo", "web")
        self.assertEqual((update.returncode, self.arguments(1)), (1, ["red"]))


class AwayTest(ProgramTest):
    """`web-1` runs on `b`, and `web-2` on `c`."""

    def setUp(self):
        super().setUp()
        self.agent = self.grid.add_server("a").start()
        self.first, self.second = (self.grid.add_agent(name, "--run-programs", self.agent).start() for name in "bc")
        self.run_web("red", "--copies", 2, "--on", "b,c")

    def lose_first(self):
        self.first.kill()
        self.wait_ports(1)

    def test_fewer_copies_drops_the_one_that_does_not_serve(self):
        pid = self.servers("pid")["web-2"]
        self.lose_first()
        self.assertIn("- copy web-1: on b", self.muster("run", "web", "--copies", 1))
        self.assertEqual(self.servers("pid"), {"web-2": pid})
        self.first.start()
        self.muster("run", "web", "--copies", 2)
        self.assertEqual((self.servers("node"), self.servers("pid")["web-2"]), ({"web-1": "b", "web-2": "c"}, pid))

    def test_a_fix_is_shipped_and_taken_back_while_a_machine_is_down(self):
        self.lose_first()
        fix = ("--copies", 2, "--on", "b,c")
        self.assertIn("with --allow-down", self.run_web("blue", *fix, status=1))
        self.run_web("exit=1", *fix, "--allow-down", status=1)
        self.assertIn("'web-1' will run this version when node 'b' is back",
                      self.run_web("green", *fix, "--allow-down"))
        self.run_web("blue", *fix, "--allow-down")
        self.assertIn("with --allow-down", self.muster("app", "rollback", "web", status=1))
        self.muster("app", "rollback", "web", "--allow-down")
        self.assertEqual(self.arguments(1), ["green"])
        self.first.start()
        wait_equal(lambda: self.arguments(2), ["green"] * 2)

    def test_a_machine_that_dies_during_an_update_does_not_keep_the_others_from_going_back(self):
        words = ("run", "web", "--replace", "--copies", 2, "--delay", "0s", "--stable", "3s", "--", "./web", "blue")
        with subprocess.Popen(self.command(*words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as run:
            wait_equal(lambda: self.arguments(2), ["blue"] * 2)
            self.second.kill()
            self.assertIn("the update was rolled back", run.stdout.read())
        self.assertEqual(self.arguments(1), ["red"])

    def test_a_fix_for_copies_that_are_all_away_is_stored(self):
        self.muster("run", "web", "--copies", 1, "--on", "b")
        self.first.kill()
        self.wait_ports(0)
        self.assertIn("0 of 1 passing", self.run_web("blue", "--on", "b", "--allow-down"))
        self.first.start()
        wait_equal(lambda: self.arguments(1), ["blue"])

    def test_a_drained_machine_gets_a_fix_when_it_is_resumed(self):
        self.muster("nodes", "drain", "b", "--delay", "0s")
        self.assertIn("1 of 2 passing", self.run_web("blue", "--copies", 2, "--on", "b,c", "--allow-down"))
        self.muster("nodes", "resume", "b")
        self.assertEqual(self.arguments(2), ["blue"] * 2)


class IceGridAdminTest(NodeTest):
    def test_its_changes_are_versions_too(self):
        self.start_grid()
        self.deploy(server("a"), server("b"))
        self.grid.icegridadmin("server remove b")
        api = Api(self.master)
        self.assertEqual(len(api.get("/applications/app/versions")), 2)
        self.assertEqual(api.post("/applications/app/rollback")["servers"]["added"], ["b"])
        self.assertCountEqual(self.admin.getAllServerIds(), ["a", "b"])


if __name__ == "__main__":
    unittest.main()
