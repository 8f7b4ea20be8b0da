"""What protects a service that an application deploys."""

import unittest

from support.descriptors import application
from support.ports import free_port
from support.services import ServiceTest, plain_server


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
        self.assertIn("could serve in: web", self.muster("nodes", "drain", "node1", status=1))
        self.admin.syncApplication(application(node1=[web("a", 81)], node2=[web("b", 82)]))
        self.agent.wait_health({"a": "passing", "b": "passing"})
        self.muster("nodes", "drain", "node1", "--delay", "0s")
        self.assertIn("could serve in: web", self.muster("nodes", "drain", "node2", status=1))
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


if __name__ == "__main__":
    unittest.main()
