"""The console in Chromium, against a real grid."""

import os
import re
import signal
import unittest
from urllib.parse import quote

from selenium.webdriver import ActionChains
from support.agents import AgentGrid
from support.api import Api
from support.arbiters import Etcd
from support.commands import muster, run
from support.console import ConsoleCase
from support.descriptors import GATE, XML, adapter, application, group, member, server
from support.grid import wait_until
from support.services import plain_server, ttl, wait_equal
from support.takeover import KEY, PATIENT, arbiter_properties

IS_CUT = "return [...document.querySelectorAll('html, td')].some(e => e.scrollWidth > e.clientWidth)"
PAGES = ("overview", "services", "servers", "nodes", "applications", "replicas", "cluster", "events")


class ConsoleTest(ConsoleCase):
    def test_a_login_decides_which_buttons_there_are(self):
        tokens, passwords = self.grid.scratch / "tokens", self.grid.scratch / "passwords"
        token = muster("token", "viewer", "--right", "read", "--file", tokens).split()[0]
        passwords.write_text("ann " + run("openssl", "passwd", "-6", "secret").stdout)
        self.start_replicas(Muster__Registry__Http__Anonymous="none", Muster__Registry__Http__Tokens=tokens,
                            IceGrid__Registry__AdminPermissionsVerifier=None,
                            IceGrid__Registry__AdminCryptPasswords=passwords)
        Api(self.master).post("/applications/sync", XML)
        self.open("servers", "a")
        self.page.log_in("ann", "wrong")
        self.page.wait_text("not accepted")
        self.page.log_in("ann", "secret")
        self.page.wait_text("Restart", ".page-head")
        self.page.refresh()
        self.page.click("Log out")
        self.page.log_in("", token)
        for page, name in (("servers", "a"), ("nodes", "node1"), ("applications", "app")):
            self.open(page, name)
            self.page.wait_text(name, "h1")
            self.assertEqual(self.page.all(".button"), [])
        tokens.write_text("")
        self.page.wait_text("Log in to Muster")

    def test_a_rollback_shows_values_only_when_asked(self):
        self.start_as_admin()
        self.deploy(server("a", envs=["PASSWORD=first"]))
        self.admin.syncApplication(application(node1=[server("a", envs=["PASSWORD=second"]), server("b")]))
        self.open("applications", "app")
        self.page.click("Compare version 1")
        self.page.wait_text("(hidden)", ".changes")
        self.assertNotIn("PASSWORD", self.page.page_source)
        self.page.one("[type=checkbox]").click()
        self.page.wait_text("PASSWORD=first", ".changes")
        self.assertIn("deletes the data of server 'b'", self.page.confirm("Roll back"))
        self.page.wait_text("The application already matches this version.")
        self.assertEqual(self.admin.getAllServerIds(), ["a"])

    def test_a_servers_page_shows_the_values_of_its_environment_only_when_asked(self):
        self.start_as_admin()
        self.deploy(server("a", envs=["PASSWORD=sesame=1"]), server("b", envs=["TOKEN=tulip"]))
        self.open("servers", "a")
        self.page.wait_text("PASSWORD=(hidden)")
        self.assertNotIn("sesame", self.page.page_source)
        self.page.one(".facts [type=checkbox]").click()
        self.page.wait_text("PASSWORD=sesame=1")
        self.open("servers", "b")
        self.page.wait_text("TOKEN=(hidden)")

    def test_a_services_table_links_to_the_node_of_each_instance(self):
        self.start_as_admin()
        self.deploy(member("a"), groups=[group()])
        self.open("services", "group")
        self.page.click("node1", "table[aria-label=instances]")
        self.page.wait_text("node1", "h1")

    def test_an_instances_address_is_not_cut_off_at_1280_pixels(self):
        self.start_replicas()
        self.agent.register("web-1", Address="127.100.100.100", Port=28080)
        self.page.resize(1280, 800)
        self.open("services", "web")
        self.page.wait_text("127.100.100.100:28080", "tbody")
        self.assertFalse(self.page.execute_script(IS_CUT))

    def test_events_are_not_cut_off_at_1280_pixels_and_scrolling_reaches_the_oldest(self):
        self.start_replicas()
        for number in range(100):
            self.agent.register(f"{'long' * 15}-{number}-end")
        self.page.resize(1280, 800)
        self.open("events")
        self.page.wait_text("-99-end", "tbody")
        self.assertFalse(self.page.execute_script(IS_CUT))
        scroll_down = "scrollTo(0, 1e9); return document.body.innerText"
        wait_until(lambda: "-0-end" in self.page.execute_script(scroll_down), "the oldest event is shown")

    def test_a_killed_server_becomes_a_problem_and_recovers(self):
        self.start_as_admin()
        self.deploy(member("a", activation="manual"), groups=[group()])
        self.admin.startServer("a")
        self.page.one("[aria-label='a: active']")
        os.kill(self.admin.getServerPid("a"), signal.SIGKILL)
        self.page.click("group", ".problems")
        self.page.click("a.Hello")
        self.page.click("a", ".facts")
        self.page.wait_text("signal", "[aria-label='Last failure']")
        self.page.click("Start")
        self.page.wait_text("Start a: done")
        self.open()
        self.page.one("[aria-label='a: active']")
        self.assertNotIn("unavailable", self.page.one("main").text)

    def test_actions_ask_first_and_show_a_refusal(self):
        self.start_as_admin()
        self.deploy(member("a"), groups=[group()])
        self.open("servers", "a")
        self.page.click("Start")
        self.page.wait_text("Start a: done")
        self.page.click("Stop")
        self.page.click("Cancel")
        self.assertIn("Restart a?", self.page.confirm("Restart"))
        self.page.wait_text("Restart a: done")
        self.page.confirm("Disable")
        self.page.click("Enable")
        self.page.wait_text("Enable a: done")
        self.open("nodes", "node1")
        self.assertIn("1 running server", self.page.confirm("Drain"))
        refusal = Api(self.master).post("/nodes/node1/drain", status=409)
        self.page.wait_text(refusal.replace("--force", "“Drain anyway”"))
        self.agent.register("web-1")
        self.open("services", "web")
        self.page.click("web-1")
        self.page.confirm("Begin maintenance")
        self.page.wait_text("in maintenance", "[aria-label=History]")
        self.page.click("End maintenance")
        self.agent.wait_health({"web-1": "passing"})
        self.page.confirm("Deregister")
        self.agent.wait_health({})
        wait_until(lambda: "instance=" not in self.page.current_url, "the console has left the instance's page")
        self.open("events")
        self.page.one("[type=search]").send_keys("ann maintenance")
        self.page.refresh()
        self.page.wait_text("2 of ", ".toolbar")

    def test_a_deliberate_restart_is_not_counted_as_a_crash(self):
        self.start_as_admin()
        self.deploy(server("a"))
        for step in (self.admin.startServer, self.admin.stopServer, self.admin.startServer):
            step("a")
        self.open("servers")
        wait_equal(lambda: self.cells("servers", "Crashes"), ["0"])
        os.kill(self.admin.getServerPid("a"), signal.SIGKILL)
        wait_equal(lambda: self.cells("servers", "Crashes"), ["1"])

    def test_a_log_shows_no_colour_codes_even_if_one_arrives_in_two_pieces(self):
        self.start_as_admin()
        self.deploy(server("a"))
        self.admin.startServer("a")
        self.open("servers", "a")
        for piece, shown in (("<\x1b[1;31mred\x1b[", "<red"), ("0m\x1b(B [ok]>\n", "<red [ok]>")):
            with open(self.grid.scratch / "a.err", "a") as log:
                log.write(piece)
            wait_until(lambda: self.page.one(".log").text.endswith(shown), f"the log ends with {shown}")

    def test_the_actors_of_an_unreachable_node_are_not_counted_as_running(self):
        self.start_replicas(joins=True, **{"cluster.removal-timeout": "10m"})
        self.open("cluster")
        node = self.start_example("coordinator", "anna")
        wait_equal(lambda: self.cells("singletons", "Actors"), ["1"])
        node.process.send_signal(signal.SIGSTOP)
        wait_equal(lambda: self.cells("singletons", "Actors") + self.cells("singletons", "Unreachable"), ["0", "1"])

    def test_a_restarting_server_does_not_look_disabled_nor_its_service_idle(self):
        self.start_as_admin()
        self.deploy(member("a", {"Test.StopGate": GATE}), server("lazy"), server("off"), groups=[group()])
        self.admin.enableServer("off", False)
        self.admin.startServer("a")
        self.open("servers", "a")
        self.page.confirm("Restart")
        self.open()
        icons = [self.page.one(f"[aria-label='{label}'] .icon") for label in ("a: restarting", "off: disabled")]
        self.assertNotEqual(*(icon.value_of_css_property("color") for icon in icons))
        self.assertNotEqual(*(icon.get_property("innerHTML") for icon in icons))
        self.open("services")
        self.page.wait_text("1 starting", "tbody")
        for service, state in (("lazy.Hello", "idle"), ("group", "starting")):
            self.open("services", service)
            self.page.wait_text(service, "h1")
            self.page.wait_text(state, ".page-head .state")
            self.page.wait_text(state, "tbody .state")
        self.grid.open_gate("a")
        self.page.wait_text("passing", ".page-head .state")

    def test_a_server_without_ice_has_no_empty_card_for_adapters(self):
        self.start_as_admin()
        self.deploy(server("a"), plain_server("plain", "true", {}, activation="manual"))
        self.open("servers", "a")
        self.page.wait_text("a.Hello", "[aria-label=Adapters]")
        self.open("servers", "plain")
        self.page.wait_text("/bin/sh", "[aria-label=Process]")
        self.assertEqual(self.page.all("[aria-label=Adapters]"), [])

    def test_a_programs_page_shows_both_streams_its_port_and_its_service(self):
        self.start_as_admin()
        self.deploy(plain_server("a", "echo to out; echo to err >&2; exec sleep 600",
                                 {"Muster.Ice": "0", "Muster.Service.Name": "web", "Muster.Service.Port": "8123"}))
        self.open("servers", "a")
        wait_equal(lambda: sorted(self.page.one(".log").text.splitlines()), ["to err", "to out"])
        self.page.wait_text("8123", "[aria-label=Process]")
        self.assertEqual(self.page.title, "a · Muster")
        self.page.click("web", "[aria-label=Process]")
        self.page.wait_text("web", "h1")

    def test_names_and_failures_are_not_cut_off_on_a_phone_or_a_desktop(self):
        self.start_replicas()
        self.start_node()
        self.deploy(plain_server("checkout-frontend-1", "exit 3", {}, exe="/a/program/that/is/not/installed"))
        self.open("servers")
        self.page.wait_text("/a/program/that/is/not/installed", "tbody")
        for width in (400, 1400):
            self.page.resize(width, 800)
            self.assertFalse(self.page.execute_script(IS_CUT), width)
            self.assertGreater(self.page.one("tbody td").size["width"], 130, width)

    def test_an_applications_page_shows_its_running_restart_and_its_failed_update(self):
        self.start_replicas()
        self.start_node()
        self.deploy(server("a"))
        self.admin.startServer("a")
        self.open("applications", "app")
        self.in_background("servers", "restart", "a", "--delay", "3s", "--allow-down")
        self.page.wait_text("Rolling restart of app")
        wait_until(lambda: not self.page.all("progress"), "the restart has ended")
        file = self.grid.scratch / "app.xml"
        file.write_text(re.sub('exe="[^"]*"', 'exe="/bin/false"', XML))
        self.muster("app", "sync", str(file), "--rolling", "--delay", "0s", status=1)
        self.page.wait_text("'a'", "[aria-label='The last update has failed']")

    def test_a_nodes_page_lists_the_services_that_are_registered_there(self):
        with AgentGrid() as grid:
            agent = grid.add_server("a").start()
            agent.consul.register("web-1", Port=8123)
            self.page.get(f"http://127.0.0.1:{agent.http_port}/ui/#/nodes/a")
            self.page.wait_text("8123", "[aria-label='Registered services']")
            self.page.get("about:blank")

    def test_a_slave_that_has_each_change_shows_no_unknown_lag(self):
        slave = self.start_replicas("slave1")
        self.page.get(f"http://127.0.0.1:{slave.http_port}/ui/#/replicas")
        self.page.wait_text("Only if you promote it", "tbody")
        self.page.wait_text("up to date", "tbody")
        self.master.kill()
        self.page.wait_text("lag unknown", "tbody")

    def test_a_bad_file_shows_its_line_and_a_good_one_rolls_out(self):
        self.start_as_admin()
        self.open("deploy")
        file = self.grid.scratch / "app.xml"
        file.write_text(XML.replace("on-demand", "never"))
        self.page.one("[type=file]").send_keys(str(file))
        self.page.wait_text("app.xml:9:")
        self.page.wait_text("server-instance", ".excerpt .bad")
        file.write_text('<?xml version="1.0" encoding="ISO-8859-1"?><!-- é -->' + XML, "utf-8")
        self.page.one("[type=file]").send_keys(str(file))
        self.page.wait_text("app.xml:1:1: the file declares the encoding ISO-8859-1")
        good = XML.replace("</server>", f'<property name="Test.StartGate" value="{file}"/></server>')
        file.write_text('<?xml version="1.0" encoding="UTF-16"?>' + good, "utf-16", newline="\r\n")
        self.page.one("[type=file]").send_keys(str(file))
        self.assertIn("adds 1 server", self.page.confirm("Deploy"))
        self.page.wait_text("is deployed as")
        self.admin.startServer("a")
        file.unlink()
        self.page.one("textarea").send_keys("loud")
        self.page.wait_text("(hidden)", ".changes")
        self.page.one("main [type=checkbox]").click()
        self.page.wait_text("Volume", ".changes")
        self.page.confirm("Deploy")
        self.page.wait_text("1 of 1 server switched")
        file.touch()
        self.page.wait_text("is deployed as")
        self.assertEqual(self.ask("a.Hello", property_name="Volume"), "11")

    def test_a_deployment_does_not_remove_a_server_until_the_loss_of_its_data_is_confirmed(self):
        self.start_as_admin()
        self.deploy(server("a"), server("store"))
        self.open("deploy")
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        self.page.one("[type=file]").send_keys(str(file))
        self.assertIn("Lose the data of server 'store'", self.page.confirm("Deploy"))
        self.assertEqual(sorted(self.admin.getAllServerIds()), ["a", "store"])
        self.page.one("dialog[open] [name=loss]:invalid").click()
        self.page.click("Deploy", "dialog")
        self.page.wait_text("is deployed as")
        self.assertEqual(self.admin.getAllServerIds(), ["a"])

    def test_the_overview_is_not_silent_about_a_running_rollout(self):
        self.start_replicas()
        self.start_node()
        self.deploy(server("a"))
        self.admin.startServer("a")
        self.open()
        self.page.wait_text("The grid")
        file = self.grid.scratch / "app.xml"
        file.write_text(XML.replace("</server>", f'<property name="Test.StartGate" value="{file}.gate"/></server>'))
        self.in_background("app", "sync", str(file), "--rolling", "-u", "joe")
        self.page.wait_text("1 of 1 server switched · begun by joe")

    def test_a_lost_replica_leaves_an_old_snapshot_and_a_way_on(self):
        slave = self.start_replicas("slave1")
        self.agent.register("a")
        self.open("services")
        for lose, bring_back in ((self.master.kill, self.master.start), (self.master.suspend, self.master.resume)):
            self.page.wait_text("web", "main:not(.old)")
            lose()
            self.page.wait_text("web", "main.old")
            if lose == self.master.kill:
                self.assertIn(f":{slave.http_port}/ui/#/services", self.page.one(".lost a").get_attribute("href"))
            bring_back()
        self.agent.register("b", Name="newcomer")
        self.page.wait_text("newcomer", "main:not(.old)")

    def test_markup_in_names_and_in_a_followed_log_stays_text(self):
        name = "<b onclick=x>&lt;%41?"
        self.start_as_admin(node=name, user=name)
        odd = server(name, {"Note": name}, adapters=[adapter(id="x")])
        self.admin.addApplication(application(name, **{name: [odd]}))
        self.admin.startServer(name)
        self.agent.register(name, Name=name, Tags=[name], Meta={"k": name}, Check=ttl(CheckID="c", Notes=name))
        self.agent.register("odd", Name="__proto__")
        self.agent.put("check/fail/c?note=" + quote(name))

        def check(selector):
            self.page.wait_text(name, selector)
            self.assertEqual(self.page.all("b"), [])
        check(".problems")
        for page in ("events", "nodes", "applications", "services", "servers"):
            self.open(page)
            check(f"table[aria-label={page}]")
            self.page.click(name, "table")
            check("h1")
            if page == "services":
                self.page.click(name, "table")
                check("[aria-label=Checks] pre")
        for number in range(2):
            with open(self.grid.scratch / f"{name}.err", "a") as log:
                print(number, name, file=log)
            self.page.wait_text(f"{number} {name}", ".log")
        check("[aria-label=Properties]")

    def test_ten_thousand_servers_draw_few_rows_and_the_keyboard_finds_each(self):
        self.start_replicas(Ice__MessageSizeMax=0)
        instances = "".join(f'<server-instance template="Hello" id="s{number}"/>' for number in range(10000))
        Api(self.master).post("/applications/sync", XML.replace("</node>", instances + "</node>"))
        self.open("servers")
        self.page.wait_text("10,001", ".toolbar")
        self.page.execute_script("scrollTo(0, 1e9)")
        self.page.wait_text("s9999", "tbody")
        self.assertLess(len(self.page.all("tr")), 100)
        ActionChains(self.page).send_keys("/").perform()
        self.page.one("dialog input:focus").send_keys("s4711\n")
        self.page.wait_text("s4711", "h1")

    def test_each_page_fits_a_narrow_window_and_says_how_to_fill_it(self):
        self.start_replicas()
        self.page.resize(380, 800)
        for page in PAGES:
            self.open(page)
            self.page.wait_text(page.capitalize(), "h1")
            self.assertTrue(self.page.one(".empty p").text)
            self.assertLessEqual(self.page.execute_script("return document.documentElement.scrollWidth"), 380)
        self.page.one(".theme").click()
        self.page.refresh()
        self.page.one("[data-theme=dark]")

    def test_the_master_hands_over(self):
        self.start_as_admin()
        self.grid.add("slave1").start()
        self.open("replicas")
        self.page.wait_text("Only if you promote it", "tbody")
        self.assertIn("hands over", self.page.confirm("Promote"))
        self.page.wait_text("Promote a slave: done")
        self.page.wait_text("slave1", "[aria-rowindex='2']")

    def test_a_dead_master_does_not_vanish_from_the_overview(self):
        self.start_replicas("slave1")
        former_master, self.master = self.grid.replicas
        self.open()
        self.page.wait_text("master · term 1", ".replica-boxes")
        former_master.kill()
        self.page.wait_text("does not answer", ".replica-boxes")
        self.page.wait_text("1 missing")

    def test_takeover_is_paused_and_resumed_and_the_page_shows_the_new_master(self):
        etcd = self.enterContext(Etcd())
        first, self.master = self.grid.add("first"), self.grid.add("second")
        self.grid.properties = PATIENT | arbiter_properties(etcd)
        first.start(**{"Muster.Registry.FoundAlone": 1})
        self.master.start()
        self.open("replicas")
        self.page.click("Log in")
        self.page.log_in("ann", "any")
        wait_until(lambda: "slave second" in etcd.get(KEY), "the slave is in sync")
        self.assertIn("until you resume", self.page.confirm("Pause"))
        self.page.wait_text("failover is paused", "tbody")
        self.page.confirm("Resume")
        self.page.wait_text("Yes, by itself", "tbody")
        first.kill()
        self.page.wait_text("not connected", "tbody")
        self.page.wait_text("second", "[aria-rowindex='2']")
        self.open("events")
        self.page.wait_text("master 'first' has closed its connection")

    def test_the_cluster_and_the_rates_are_live(self):
        self.start_replicas(joins=True)
        self.open("cluster")
        self.start_example("coordinator", "anna")
        self.page.wait_text("anna", "[aria-label=Singletons]")
        self.open("replicas")
        chart = self.page.one("[aria-label='Locates at Master']")
        locator = self.locator()
        wait_until(lambda: locator.findObjectById(locator.ice_getIdentity()) and "peak 0" not in chart.text, "it rises")
        wait_equal(lambda: len(self.page.all(".chart .line")), 2)


if __name__ == "__main__":
    unittest.main()
