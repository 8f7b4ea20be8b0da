"""What protects a service that an application deploys."""

import os
import signal
import unittest

from support.descriptors import application, group, member
from support.grid import MUSTER, wait_until
from support.node_test import State
from support.ports import free_port
from support.services import ServiceTest, Web, plain_server, wait_equal


def web(name, port, **properties):
    return plain_server(name, "exec sleep 600", {
        "Muster.Service.Name": "web", "Muster.Service.Port": str(port),
        **{key.replace("_", "."): value for key, value in properties.items()}})


class ProtectionTest(ServiceTest):
    def setUp(self):
        super().setUp()
        self.start_replicas()
        self.node = self.start_node()

    def test_a_drain_does_not_stop_the_last_instance(self):
        self.start_node("node2")
        self.deploy(web("a", 81), node2=[web("b", 82, Muster_Check=f"tcp:{free_port()}",
                                             Muster_Check_Failures="100000")])
        self.agent.wait_health({"a": "passing", "b": "critical"})
        self.wait_new_process("b")
        self.assertIn("leave 'web' without", self.muster("nodes", "drain", "node1", status=1))
        self.admin.syncApplication(application(node1=[web("a", 81)], node2=[web("b", 82)]))
        self.agent.wait_health({"a": "passing", "b": "passing"})
        self.muster("nodes", "drain", "node1", "--delay", "0s")
        self.assertIn("leave 'web' without", self.muster("nodes", "drain", "node2", status=1))
        self.assertEqual(self.agent.health(), {"a": "critical", "b": "passing"})
        self.muster("nodes", "drain", "node2", "--force", "--delay", "0s")
        self.wait_problems("service_unavailable web")

    def test_a_restart_takes_the_name_of_a_service_and_withdraws_an_instance_while_it_still_runs(self):
        self.deploy(web("a", 81), web("b", 82), plain_server("other", "exec sleep 600", {}))
        self.agent.wait_health({"a": "passing", "b": "passing"})
        self.assertEqual(self.column("id", "servers", "restart", "--group", "web", "--delay", "0"), ["a", "b"])
        pid = self.admin.getServerPid("a")
        self.in_background("servers", "restart", "--group", "web", "--delay", "1h")
        self.agent.wait_health({"a": "critical", "b": "passing"})
        self.assertEqual(self.admin.getServerPid("a"), pid)
        self.agent.register("c", Name="mail")
        self.assertIn("no replica group or deployed", self.muster("servers", "list", "--group", "mail", status=1))

    def history(self, service):
        return [step["health"] for step in self.json("services", "describe", service)["instances"][0]["history"]]

    def reload(self):
        count = self.node.log().count("event=serving")
        self.node.signal(signal.SIGUSR2)
        wait_until(lambda: self.node.log().count("event=serving") > count, "the node serves again")
        self.node.wait_up()

    def test_a_reload_of_the_node_does_not_empty_dns(self):
        checked = self.enterContext(Web())
        self.deploy(web("a", 81, Muster_Check=checked.url, Muster_Check_Interval="100ms",
                        Muster_Check_Failures="100000"), member("m", activation="always"), groups=[group()])
        self.agent.wait_health({"a": "passing"})
        self.assertEqual(self.ask("group"), "m")
        histories = self.history("web"), self.history("group")
        checked.response = b""  # the reloaded node never sees the check pass, but tolerates the failures
        for _ in range(2):
            self.reload()
            self.wait_state("a", State.Active)
        self.assertIn(" 81 ", self.dig("+short", "web.service.consul", "SRV"))
        self.assertEqual((self.history("web"), self.history("group")), histories)
        pid = self.admin.getServerPid("a")
        os.kill(pid, signal.SIGKILL)
        self.wait_new_process("a", pid)
        self.assertEqual(self.agent.health(), {"a": "critical"})

    def test_a_node_that_does_not_return_from_its_reload_is_down(self):
        program = self.grid.scratch / "muster"
        program.symlink_to(MUSTER)
        self.node.stop()
        self.node.command = [program, "node"]
        self.node.start()
        self.deploy(web("a", 81))
        self.agent.wait_health({"a": "passing"})
        self.addCleanup(os.kill, self.admin.getServerPid("a"), signal.SIGKILL)
        program.unlink()
        program.write_text(f'#!/bin/sh\ntest "$MUSTER_IS_ON_TRIAL" && exec "{MUSTER}" "$@"\nexit 1\n')
        program.chmod(0o755)
        self.node.signal(signal.SIGUSR2)
        wait_equal(lambda: self.dig("+short", "web.service.consul", "SRV"), "")
        self.node.wait_end()


class ImpostorTest(ServiceTest):
    def register_adapter(self, name, group_name=""):
        proxy = self.grid.client().stringToProxy("x:tcp -h 127.0.0.1 -p 9")
        self.locator().getRegistry().setReplicatedAdapterDirectProxy(name, group_name, proxy)

    def test_nothing_adds_itself_to_an_exclusive_service(self):
        slave = self.start_replicas("slave1", Muster__Registry__Services__Exclusive=1)
        self.start_node()
        self.agent.register("early", Name="WEB")
        self.deploy(web("a", 81, Muster_Service_Tags="blue"), member("m"), groups=[group()])
        self.assertIn("Exclusive", self.agent.register("late", status=409))
        slave.agent.register("late", Name="Group", status=409)
        self.muster("services", "register", "mail", "--port", "80")
        for name, group_name in (("web", ""), ("x", "Web"), ("blue.web", ""), ("y", "GROUP")):
            self.register_adapter(name, group_name)
        for replica in (self.master, slave):
            replica.agent.wait_health({"a": "passing"})
            replica.wait_log("event=instance_excluded service=GROUP instance=y")
        for name in ("web", "blue.web"):
            self.assertRegex(self.dig("+short", f"{name}.service.consul", "SRV"), r"\A1 1 81 \S+\n\Z")
        self.assertEqual(self.column("name", "services", "list"), ["group", "mail", "web"])
        self.assertEqual(self.agent.health("group"), {})
        self.assertIsNotNone(self.locator().findAdapterById("web"))
        self.admin.removeAdapter("x")
        self.admin.removeApplication("app")
        self.assertEqual(self.agent.health(), {"early": "passing", "web": "passing"})

    def test_an_actor_does_not_join_an_exclusive_service(self):
        self.start_replicas(joins=True, Muster__Registry__Services__Exclusive=1)
        self.start_node()
        self.deploy(web("a", 81))
        self.start_example("offer", "anna", "web")
        self.master.wait_log("source=actors")
        self.agent.wait_health({"a": "passing"})

    def test_a_registration_does_not_take_the_id_of_a_deployed_instance(self):
        self.start_replicas()
        self.start_node()
        self.agent.register("a", Name="early", Address="127.0.0.1")
        self.deploy(web("a", 81), web("b", 82))
        self.agent.wait_health({"a": "passing", "b": "passing"})
        self.assertEqual(self.agent.health("early"), {})
        for name in ("web", "other"):
            self.assertIn("deployed instance", self.agent.register("b", Name=name, Address="127.0.0.1", status=409))
        self.register_adapter("b", "web")
        self.agent.register("b", Address="127.0.0.2")
        self.assertCountEqual([(one["Address"], one["ServicePort"]) for one in self.agent.get("catalog/service/web")],
                              [("127.0.0.1", 81), ("127.0.0.1", 82), ("127.0.0.2", 80)])
        self.admin.removeApplication("app")
        self.assertEqual(self.agent.health("early"), {"a": "passing"})


if __name__ == "__main__":
    unittest.main()
