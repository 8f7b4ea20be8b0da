"""The console's logs, search, login, narrow tables and focus."""

import unittest

import Glacier2
from selenium.webdriver import ActionChains
from support.api import Api
from support.arbiters import Etcd
from support.console import ConsoleCase
from support.descriptors import group, member, server
from support.grid import wait_until
from support.ice_client import communicator
from support.services import plain_server, ttl, wait_equal
from support.takeover import KEY, PATIENT, arbiter_properties


class LogTest(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.start_as_admin()
        self.deploy(server("a"))

    def write(self, stream, *lines):
        with open(self.grid.scratch / f"a.{stream}", "a") as log:
            print(*lines, sep="\n", file=log)

    def test_the_streams_of_an_ice_server_are_not_shown_as_one_sequence(self):
        self.admin.startServer("a")
        self.write("err", "first")
        self.write("out", "second")
        self.open("servers", "a")
        self.page.wait_text("shown separately", "[aria-label=Log]")
        self.page.wait_text("first", ".log[aria-label=stderr]")
        self.page.wait_text("second", ".log[aria-label=stdout]")
        self.assertIn("--- stderr of a: a separate file", self.muster("logs", "a"))

    def test_the_line_that_is_being_read_does_not_slide(self):
        def lines(first, count):
            return [f"line {number} {'x' * 80}" for number in range(first, first + count)]
        self.admin.startServer("a")
        self.write("err", *lines(0, 400))
        self.open("servers", "a")
        self.page.wait_text("line 399 ", ".log")
        log = self.page.one(".log")
        self.page.execute_script("arguments[0].scrollTop = 1000", log)
        wait_until(lambda: not self.page.one("[aria-label=Log] [type=checkbox]").is_selected(), "it does not follow")
        before = log.text
        self.write("err", *lines(400, 2500))
        self.page.wait_text("line 2899 ", ".log")
        self.assertTrue(log.text.startswith(before))
        self.assertEqual(log.get_property("scrollTop"), 1000)
        self.page.one("[aria-label=Log] [type=checkbox]").click()
        wait_until(lambda: len(log.text) <= 200_000, "the oldest lines are dropped")
        self.assertRegex(log.text, r"^line \d+ x{80}\n")

    def test_a_server_that_has_never_run_has_an_empty_log_and_no_error(self):
        self.assertEqual(self.muster("logs", "a"), "")
        self.open("servers", "a")
        self.page.wait_text("This log is empty.", ".log")
        self.assertEqual(Api(self.master).get("/servers/a/logs")["text"], "")
        self.assertNotIn("cannot read", self.page.one("[aria-label=Log]").text)
        self.page.click("Start")
        self.page.wait_text("Start a: done")
        self.write("out", "awake")
        self.page.wait_text("awake", ".log[aria-label=stdout]")


class LoginTest(ConsoleCase):
    def test_the_buttons_do_not_vanish_without_a_word_after_an_automatic_failover(self):
        etcd = self.enterContext(Etcd())
        self.master, second = self.grid.add("first"), self.grid.add("second")
        self.grid.properties = PATIENT | arbiter_properties(etcd)
        self.master.start(**{"Muster.Registry.FoundAlone": 1})
        second.start()
        self.log_in("replicas")
        wait_until(lambda: "slave second" in etcd.get(KEY), "the slave is in sync")
        self.page.confirm("Pause")
        self.page.wait_text("failover is paused", "tbody")
        self.page.confirm("Resume")
        self.page.wait_text("Yes, by itself", "tbody")
        self.master.kill()
        self.page.click("Go to second")
        self.page.wait_text("Each replica needs its own login.")
        self.page.log_in("ann", "any")
        self.page.wait_text("master", "[aria-rowindex='2']")
        self.page.wait_text("second", "[aria-rowindex='2']")
        self.page.wait_text("Forget first", ".page-head")
        self.assertEqual(self.page.current_url, f"http://127.0.0.1:{second.http_port}/ui/#/replicas/")

    def test_a_real_verifier_decides_and_the_form_can_be_cancelled(self):
        class Verifier(Glacier2.PermissionsVerifier):
            def checkPermissions(self, user, password, current):
                return (user, password) == ("änne", "s:cr€t"), "unknown here"
        adapter = self.enterContext(communicator()).createObjectAdapterWithEndpoints("Verifier", "tcp -h 127.0.0.1")
        adapter.activate()
        self.start_replicas(IceGrid__Registry__AdminPermissionsVerifier=str(adapter.addWithUUID(Verifier())))
        self.open("applications")
        self.page.click("Log in")
        self.page.log_in("änne", "wrong")
        self.page.wait_text("not accepted")
        self.page.click("Cancel")
        self.page.wait_text("Applications", "h1")
        self.assertEqual(self.page.all(".button"), [])
        self.page.click("Log in")
        self.page.log_in("änne", "s:cr€t")
        self.page.wait_text("Deploy a file", ".page-head")


class FindingTest(ConsoleCase):
    def find(self, query, kind):
        ActionChains(self.page).send_keys("/").perform()
        self.page.one("dialog input:focus").send_keys(query)
        wait_until(lambda: next(one for one in self.page.all("#hits li") if kind in one.text).click() or True, kind)

    def test_the_search_finds_instances_keys_members_and_replicas(self):
        self.start_replicas("standby", joins=True)
        self.agent.register("Checkout-7")
        self.start_example("coordinator", "anna")
        key = wait_until(lambda: Api(self.master).get("/cluster/singletons"), "the singleton runs")[0]["key"]
        self.open()
        self.page.wait_text("The grid")
        self.find("out-7 check", "instance of web")
        self.page.wait_text("Checkout-7", "h1")
        self.find(key, "key")
        wait_until(lambda: key in self.cells("keys", "Key"), "the key is listed")
        self.find("anna", "member")
        wait_equal(lambda: self.cells("members", "Member"), ["anna"])
        self.find("standby", "replica")
        wait_equal(lambda: self.cells("replicas", "Replica"), ["standby"])

    def test_reasons_and_failures_are_wide_and_in_view_in_a_narrow_window(self):
        self.start_replicas()
        self.start_node()
        self.deploy(plain_server("a", "exit 3", {}, exe="/not/installed"))
        self.agent.register("web-1", Check=ttl())
        self.agent.put("check/fail/service:web-1?note=authentication%20unavailable")
        for page, name, text in (("services", "web", "authentication"), ("servers", "", "/not/installed")):
            self.open(page, name)
            self.page.wait_text(text, "td.prose")
            for width in (390, 1024):
                self.page.resize(width, 800)
                box = self.page.one("td.prose").rect
                self.assertGreater(box["width"], 300)
                self.assertLessEqual(box["x"] + box["width"], width)

    def test_a_refusal_names_the_checkbox_that_overrides_it_and_commands_have_no_backticks(self):
        self.start_as_admin()
        self.deploy(member("a"), groups=[group()])
        self.admin.startServer("a")
        self.open("nodes", "node1")
        self.assertIn("Drain anyway", self.page.confirm("Drain"))
        self.page.wait_text("use “Drain anyway”", ".notices")
        self.page.click("Drain")
        self.page.one("dialog [name=force]").click()
        self.page.click("Drain", "dialog")
        self.page.wait_text("Drain node1: done", ".notices")
        self.open()
        self.page.wait_text("muster nodes resume", ".note code")
        self.assertNotIn("`", self.page.one("main").text)

    def test_a_button_does_not_lose_the_focus_by_its_action(self):
        self.start_as_admin()
        self.deploy(server("a"))
        self.open("servers", "a")
        for press, verb, focused in ((self.page.click, "Start", "Stop"), (self.page.confirm, "Restart", "Restart"),
                                     (self.page.confirm, "Disable", "Enable")):
            press(verb)
            self.page.wait_text(f"{verb} a: done")
            wait_equal(lambda: [one.text for one in self.page.all("button:focus")], [focused])


if __name__ == "__main__":
    unittest.main()
