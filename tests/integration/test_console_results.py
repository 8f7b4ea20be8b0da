"""The console shows what is true now, and applies only what its user has reviewed."""

import re
import signal
import unittest

from support.api import Api
from support.console import ConsoleCase
from support.descriptors import XML, application, server
from support.grid import wait_until
from support.services import Web, ttl, wait_equal

CHANGED = XML.replace("</server>", '<property name="Greeting" value="${greeting}"/></server>').replace(
    "<server-template", '<variable name="greeting" value="Hello"/><server-template')


class DeploymentTest(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.start_as_admin()
        self.api = Api(self.master)
        self.api.post("/applications/sync", XML)
        self.file = self.grid.scratch / "app.xml"

    def choose(self, text):
        self.file.write_text(text)
        self.page.one("[type=file]").send_keys(str(self.file))

    def add_a_colleagues_server(self):
        more = XML.replace("</node>", '<server-instance template="Hello" id="b"/></node>')
        self.api.post("/applications/sync", more)

    def assert_refused(self, verb):
        self.page.click(verb, "dialog")
        self.page.wait_text("meanwhile", ".notices .bad")
        self.assertEqual(sorted(self.admin.getAllServerIds()), ["a", "b"])

    def test_a_deployment_does_not_remove_a_server_that_was_added_while_its_dialog_was_open(self):
        self.open("deploy")
        self.choose(CHANGED)
        self.page.click("Deploy")
        question = self.page.one("dialog[open]").text
        self.add_a_colleagues_server()
        self.page.wait_text("Removed servers", ".facts")
        self.assertEqual(self.page.one("dialog[open]").text, question)
        self.assert_refused("Deploy")
        self.assertIn("Lose the data of server 'b'", self.page.confirm("Deploy"))

    def test_a_change_that_the_page_has_not_seen_is_not_overwritten(self):
        self.api.post("/applications/sync", CHANGED)
        for page, verb in (("deploy/", "Deploy"), ("applications/app?version=1", "Roll back"),
                           ("applications/app", "Remove")):
            with self.subTest(verb):
                self.api.post("/applications/sync?allow-data-loss=true", CHANGED)
                self.page.get("about:blank")
                self.page.get(f"http://127.0.0.1:{self.master.http_port}/ui/#/{page}")
                if verb == "Deploy":
                    self.choose(XML)
                self.page.click(verb)
                # Hold the request back, so that only the replica can notice the change.
                self.page.execute_script("""const send = fetch, gate = Promise.withResolvers();
                    window.release = gate.resolve;
                    fetch = (url, options) => url.includes("if-tag") ? gate.promise.then(() => send(url, options))
                                                                     : send(url, options);""")
                self.page.click(verb, "dialog")
                self.api.post("/applications/sync", CHANGED.replace("Hello\"/><server-t", "Moin\"/><server-t"))
                tag = self.api.get("/applications/app")["tag"]
                self.page.execute_script("release()")
                self.page.wait_text("was changed by", ".notices .bad")
                self.assertEqual(self.api.get("/applications/app")["tag"], tag)

    def test_a_removal_does_not_take_a_server_that_its_question_did_not_count(self):
        self.open("applications", "app")
        self.page.click("Remove")
        self.add_a_colleagues_server()
        self.page.wait_text("2 of 2", ".toolbar")
        self.assert_refused("Remove")

    def test_spaces_around_an_equals_sign_make_no_other_variable_and_an_unused_one_gets_a_warning(self):
        self.open("deploy")
        self.choose(CHANGED)
        self.page.one("textarea").send_keys("greeting = Hi\ngreting=Ho")
        self.page.wait_text("does not use the variable 'greting'", ".note.warn")
        self.assertEqual(len(self.page.all(".note.warn")), 1)
        self.page.confirm("Deploy")
        self.page.wait_text("is deployed as")
        self.assertEqual(self.ask("a.Hello", property_name="Greeting"), "Hi")
        output = self.muster("app", "sync", str(self.file), "greeting =Hi")
        self.assertIn("does not use the variable 'greeting '", output)

    def test_a_failed_update_is_not_shown_after_a_good_deployment(self):
        self.admin.startServer("a")
        self.open("deploy")
        self.choose(re.sub('exe="[^"]*"', 'exe="/no/such/program"', XML))
        self.page.confirm("Deploy")
        self.page.wait_text("/no/such/program", ".notices .bad")
        self.choose(CHANGED)
        self.page.wait_text("Greeting", ".changes")
        self.page.click("Deploy")
        self.page.one("dialog option[value='restart=true']").click()
        self.page.click("Deploy", "dialog")
        self.page.wait_text("Deploy app: done", ".notices")
        self.assertEqual(self.page.all(".notices .bad"), [])
        self.assertTrue(self.api.get("/rollouts?app=app")[-1]["changed_since"])
        self.open("applications", "app")
        self.page.wait_text("current", "[aria-label=Versions]")
        requests = "return performance.getEntries().filter(one => one.name.includes('rollouts?')).length"
        wait_until(lambda: self.page.execute_script(requests) > 1, "the page has the rollouts")
        self.assertEqual(self.page.all("[aria-label='The last update has failed']"), [])

    def test_a_deployment_that_does_not_roll_is_not_done_while_its_server_cannot_start(self):
        self.open("deploy")
        self.choose(re.sub('exe="[^"]*"', 'exe="/no/such/program"', XML).replace("on-demand", "always"))
        self.page.click("Deploy")
        self.page.one("dialog option[value='restart=true']").click()
        self.page.click("Deploy", "dialog")
        self.page.wait_text("/no/such/program", ".notices .bad")
        self.page.one("main:focus")  # the button has gone

    def test_the_versions_name_a_rollback_and_compare_brings_its_result_into_view(self):
        for text in (CHANGED, XML, CHANGED.replace("Greeting", "Salute")):
            self.api.post("/applications/sync", text)
        self.api.post("/applications/app/rollback?version=2")
        self.page.resize(1400, 500)
        self.open("applications", "app")
        wait_equal(lambda: self.cells("versions", "Note"), ["rollback to version 2", "", "", "", ""])
        self.assertRegex(self.muster("app", "history", "app"), r"5 \(current\) .* rollback to version 2\n")
        self.page.click("Compare version 1")
        is_in_view = "return arguments[0].getBoundingClientRect().bottom <= innerHeight"
        wait_until(lambda: self.page.execute_script(is_in_view, self.page.one(".changes li")), "the change is in view")

    def test_enabling_a_server_of_a_drained_node_does_not_report_done(self):
        self.api.post("/nodes/node1/drain?force=true&delay=0s")
        self.assertIn("muster nodes resume node1", self.muster("servers", "enable", "a"))
        self.open("servers", "a")
        self.page.wait_text("Node node1 is drained")
        self.page.click("Enable")
        self.page.wait_text("stays disabled until you resume", ".notices")
        self.page.click("Resume it on the node’s page")
        self.page.click("Resume")
        wait_until(lambda: self.api.get("/servers/a")["enabled"], "the server is enabled")

    def test_the_overview_counts_a_disabled_server_as_muster_status_does(self):
        self.admin.syncApplication(application(node1=[server("a"), server("b")]))
        self.admin.startServer("a")
        self.admin.enableServer("a", False)
        self.open()
        self.page.one("[aria-label='a: disabled']")
        counted = re.search("(?m)^SERVERS +(.*)", self.muster("status"))[1]
        self.assertCountEqual(self.page.one(".total[href='#/servers'] .shares").text.split(", "), counted.split(", "))


class OutputTest(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.slave = self.start_replicas("slave1")

    def fail_with(self, output):
        self.agent.put("check/update/service:web-1", {"Status": "critical", "Output": output})

    def assert_shown(self, output):
        self.page.wait_text(output, "[aria-label=Checks] pre")
        self.page.wait_text(output, ".page-head p")
        self.assertRegex(self.muster("services", "describe", "web"), f"(?s)reason: [^\n]*{output}.*output: .*{output}")

    def open_instance(self):
        self.open("services", "web")
        self.page.click("web-1")

    def test_a_ttl_check_does_not_keep_its_first_output_even_after_a_restart(self):
        self.agent.register("web-1", Check=ttl())
        self.fail_with("disk full")
        self.open_instance()
        self.assert_shown("disk full")
        self.fail_with("no database")
        self.assert_shown("no database")
        wait_equal(lambda: self.slave.agent.get("health/checks/web")[0]["Output"], "no database")
        self.master.stop()
        self.master.start()
        self.page.refresh()
        self.assert_shown("no database")
        self.assertNotIn("change_output", self.muster("events"))

    def test_an_http_check_does_not_keep_its_first_output(self):
        web = self.enterContext(Web())
        self.agent.register("web-1", Check={"HTTP": web.url, "Interval": "200ms"})
        self.open_instance()
        for cause in ("overloaded", "no database"):
            web.response = f"HTTP/1.0 500 Error\r\n\r\n{cause}".encode()
            self.assert_shown(cause)

    def test_an_output_that_keeps_changing_is_current_at_a_slave_without_waking_watchers(self):
        self.agent.register("web-1", Check=ttl())
        self.agent.get("health/service/web")
        index = self.agent.index
        for number in range(100):
            self.agent.put(f"check/pass/service:web-1?note=run-{number}")
        self.page.get(f"http://127.0.0.1:{self.slave.http_port}/ui/#/services/web?instance=registered/web-1")
        self.page.wait_text("run-99", "[aria-label=Checks] pre")
        self.agent.get("health/service/web")
        self.assertEqual(self.agent.index, index)


class ReplicaTest(ConsoleCase):
    def test_the_advice_for_a_new_slave_does_not_give_it_the_masters_name(self):
        self.start_replicas("slave-1")
        former_master, self.master = self.grid.replicas
        self.log_in("replicas")
        former_master.kill()
        self.page.wait_text("another slave may have more changes", "tbody")
        self.page.confirm("Promote")
        self.page.confirm("Forget Master")
        self.page.wait_text("No slave could take over")
        name = re.search("ReplicaName=(.*)", self.page.one(".empty pre").text)[1]
        self.grid.add(name).start(Ice__Default__Locator=self.grid.locator_of(self.master))
        wait_equal(lambda: self.cells("replicas", "Replica"), ["slave-1", name])

    def test_the_cluster_page_marks_a_dead_node(self):
        self.start_replicas(joins=True, **{"cluster.removal-timeout": "10m"})
        self.open("cluster")
        node = self.start_example("coordinator", "anna")
        wait_equal(lambda: self.cells("singletons", "Runs on"), ["anna"])
        node.process.send_signal(signal.SIGSTOP)
        wait_equal(lambda: self.cells("singletons", "Runs on"), ["anna: unreachable"])


if __name__ == "__main__":
    unittest.main()
