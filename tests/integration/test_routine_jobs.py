"""Routine jobs that must not take a service down, and a crash loop that must not look healthy."""

import os
import shutil
import signal
import unittest

from support.bootstrapped_grid import APPLICATION, BootstrappedGridTest
from support.grid import wait_until

FOREVER = ("tail", "-f", f"--pid={os.getpid()}", "/dev/null")


class RegisteredServiceTest(BootstrappedGridTest):
    def setUp(self):
        super().setUp()
        self.agent.muster("services", "register", "api", "--port", 80)
        self.first_server.wait_health({"n/api": "passing"}, "api")
        self.file = self.folder / "api.xml"
        self.file.write_text(APPLICATION.format(name="api", node="n", pid=os.getpid()))

    def run_api(self, *options, status=0):
        return self.first_server.muster("run", "api", "--on", "n", "--check", "none", "--dir", "/", *options,
                                        "--", *FOREVER, status=status)

    def test_a_first_deployment_does_not_hide_the_registered_instances(self):
        self.assertRegex(self.run_api("--dry-run"), "warning: .*'api' of service 'api'.*--allow-down")
        self.assertIn("--allow-down", self.run_api(status=1))
        self.assertIn("--allow-down", self.first_server.muster("app", "sync", self.file, "--rolling", status=1))
        self.assertEqual(self.first_server.health("api"), {"n/api": "passing"})
        self.run_api("--allow-down")
        self.first_server.wait_health({"n/api-1": "passing"}, "api")
        self.assertRegex(self.first_server.muster("services", "describe", "api"), "(?s)hidden:.*belongs to a deployed")
        self.run_api("--env", "V=2")

    def test_an_update_that_takes_the_name_is_rejected_too(self):
        self.file.write_text(APPLICATION.format(name="web", node="n", pid=os.getpid()).replace('"web"/>', '"API"/>'))
        self.assertIn("hides registered", self.first_server.muster("app", "sync", self.file, "--rolling", status=1))

    def test_a_plain_sync_does_not_hide_the_registered_instances(self):
        self.assertIn("--allow-down", self.first_server.muster("app", "sync", self.file, status=1))
        self.assertEqual(self.first_server.health("api"), {"n/api": "passing"})
        for options in (["--dry-run"], ["--wait", "--allow-down"]):
            self.assertRegex(self.first_server.muster("app", "sync", self.file, *options),
                             "warning: .*hides registered")

    def test_an_instance_that_fails_does_not_block_the_deployment(self):
        self.agent.muster("services", "maintenance", "api", "--reason", "test")
        self.first_server.wait_health({"n/api": "critical"}, "api")
        self.run_api()

    def test_an_agent_does_not_accept_an_id_that_the_replicas_then_hide(self):
        def register():
            return self.agent.request("PUT", "/v1/agent/service/register", {"Name": "metrics", "ID": "web-1"})
        self.assertEqual(register()[0], 409)
        self.first_server.muster("app", "remove", "web")
        wait_until(lambda: register()[0] == 200, "the id is free")

    def test_an_agent_hides_an_earlier_instance_with_a_deployed_id_as_the_replicas_do(self):
        self.agent.request("PUT", "/v1/agent/service/register", {"Name": "metrics", "ID": "later-1"})
        self.first_server.wait_health({"n/later-1": "passing"}, "metrics")
        self.deploy("later", options=("--allow-down",))
        for machine in (self.first_server, self.agent):
            machine.wait_health({}, "metrics")
        self.assertIn("later-1", self.first_server.muster("services", "describe", "metrics"))
        self.first_server.muster("app", "remove", "later")
        self.agent.wait_health({"n/later-1": "passing"}, "metrics")


class ForeignAuthorityTest(BootstrappedGridTest):
    def install_foreign_certificate(self, machine):
        foreign = self.grid.certificate(machine.name, *["--server"] * machine.is_server, authority="other")
        shutil.copytree(foreign, self.folder / f"ca-{machine.name}", dirs_exist_ok=True)

    def test_a_reload_with_a_foreign_ca_does_not_drop_the_machine(self):
        for machine in (self.agent, self.first_server):
            self.install_foreign_certificate(machine)
            machine.signal(signal.SIGUSR2)
            machine.wait_log("lacks the CA of the certificate that this daemon is using")
        self.wait_problems(self.slave, "reload_refused", "reload_refused")
        self.slave.wait_health({"n/web-1": "passing"})

    def test_a_machine_that_is_alone_may_change_its_ca(self):
        alone = self.add("alone", "--server").start()
        self.install_foreign_certificate(alone)
        alone.reload()


class CrashLoopTest(BootstrappedGridTest):
    def state(self):
        return self.first_server.api().get("/services/api")["state"]

    def is_unavailable(self):
        return 'muster_problems{kind="service_unavailable"} 1' in self.first_server.request("GET", "/metrics")[2]

    def deploy_api(self, *properties, activation="always"):
        """The program passes its check only if it finds the file `mended` at its start."""
        script = f"[ -e {self.folder}/mended ] && exec /usr/bin/python3 -m http.server $PORT; exec {' '.join(FOREVER)}"
        lines = "".join(f'<property name="Muster.{name}" value="{value}"/>' for name, value in (
            ("Ice", 0), ("Service.Name", "api"), ("Service.Port", "auto"), ("Check", "tcp:{port}"), *properties))
        (self.folder / "api.xml").write_text(
            f'<icegrid><application name="api"><node name="n"><server id="api-1" exe="/bin/sh" '
            f'activation="{activation}"><option>-c</option><option>{script.replace("&", "&amp;")}</option>{lines}'
            f'</server></node></application></icegrid>')
        self.first_server.muster("app", "add", self.folder / "api.xml")

    def wait_run(self, old_pid=None):
        def new_pid():
            server = self.first_server.api().get("/servers/api-1")
            return server["pid"] != old_pid and server["uptime_s"] >= 2 and server["pid"]
        return wait_until(new_pid, "a new process has run for a while")

    def test_a_restart_does_not_end_the_problem_of_a_crash_loop(self):
        self.deploy_api()
        pid = self.wait_run()
        self.assertEqual((self.state(), self.is_unavailable()), ("starting", False))
        for _ in range(3):
            os.kill(pid, signal.SIGKILL)
            pid = self.wait_run(pid)
            self.assertEqual((self.state(), self.is_unavailable()), ("failing", True))
        self.assertNotIn("problem_ended kind=service_unavailable", self.first_server.log())
        self.assertRegex(self.first_server.muster("servers", "list"), "api-1 .*,failing")
        self.assertRegex(self.first_server.muster("app", "list"), "api .*1 server is failing")
        (self.folder / "mended").touch()
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: (self.state(), self.is_unavailable()) == ("passing", False), "the service is back")

    def test_a_failed_on_demand_service_is_not_idle_and_still_wakes(self):
        self.deploy_api(("Service.OnDemand", 1), activation="on-demand")
        wait_until(lambda: self.state() == "idle", "it sleeps")
        self.first_server.muster("servers", "start", "api-1")
        os.kill(self.wait_run(), signal.SIGKILL)
        wait_until(lambda: (self.state(), self.is_unavailable()) == ("failing", True), "it has failed")
        (self.folder / "mended").touch()
        wait_until(lambda: self.agent.dig("+short", "api.service.consul").strip(), "a query has woken it")


if __name__ == "__main__":
    unittest.main()
