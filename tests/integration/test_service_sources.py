"""One list for Ice adapters, deployed servers, actors and registered programs, and the programs that read it."""

import unittest

import IceGrid
from support.api import Api
from support.descriptors import group, member, server
from support.ports import free_port
from support.program import Program
from support.proxies import start_prometheus, tell_story
from support.services import ServiceTest, Web, plain_server, wait_equal


class SourceTest(ServiceTest):
    def states(self):
        return {service["name"]: service["state"] for service in self.json("services", "list")}

    def test_adapters_are_services_and_no_problem_before_their_first_start(self):
        self.start_replicas()
        node = self.start_node()
        described = {"Muster.Service.Tags": "a, Host(x,y)", "Muster.Service.Meta.os": "${node.os}"}
        self.deploy(member("m", described), server("lazy"), server("manual", activation="manual"), groups=[group()])
        self.assertEqual(self.ask("group"), "m")
        self.wait_problems()
        self.assertEqual(self.states(), {"group": "passing", "lazy.Hello": "idle", "manual.Hello": "failing"})
        [found] = self.agent.get("catalog/service/group")
        self.assertEqual((found["ServiceTags"], found["ServiceMeta"]), (["a", "Host(x,y)"], {"os": "Linux"}))
        node.kill()
        self.agent.wait_health({}, "group")
        history = self.json("services", "describe", "group")["instances"][0]["history"]
        self.assertEqual([step["reason"] for step in history[-2:]], [None, "its node is down"])
        self.admin.removeApplication("app")
        self.assertEqual(self.states(), {})
        self.wait_problems()

    def test_a_restarted_replica_does_not_report_running_servers_as_gone(self):
        self.start_replicas()
        self.start_node()
        self.deploy(server("a"))
        self.admin.startServer("a")
        self.ask("a.Hello")  # until then it may await the reply to its registration, and would fail with the master
        self.master.kill()
        self.assertEqual(self.master.start().agent.health("a.Hello"), {"a.Hello": "passing"})

    def test_a_deployed_program_passes_only_once_its_check_has(self):
        self.start_replicas()
        self.start_node()
        with self.assertRaisesRegex(IceGrid.DeploymentException, "Muster.Service.Port"):
            self.deploy(plain_server("a", "true", {"Muster.Service.Name": "web"}))
        web = self.enterContext(Web())
        good, web.response = web.response, b""
        self.deploy(plain_server("a", "exec sleep 600", {
            "Muster.Service.Name": "web", "Muster.Service.Port": "80", "Muster.Check": web.url,
            "Muster.Check.Interval": "100ms", "Muster.Check.Failures": "100000"}))
        self.wait_state("a", IceGrid.ServerState.Active)
        self.agent.register("b", Name="WEB")
        self.assertEqual(self.agent.health(), {"a": "critical", "b": "passing"})
        web.response = good
        self.agent.wait_health({"a": "passing", "b": "passing"})
        self.assertIn("disable", self.muster("services", "deregister", "a", status=1))

    def test_a_dead_dynamic_adapter_is_withdrawn_and_then_removed(self):
        slave = self.start_replicas("slave1", Muster__Registry__AdapterCheck__Interval=1,
                                    Muster__Registry__AdapterCheck__RemoveAfter=4)
        ports = {"live": self.enterContext(Web()).server_port, "dead": free_port()}

        def register(name):
            proxy = self.grid.client().stringToProxy(f"x:tcp -h 127.0.0.1 -p {ports[name]}")
            self.locator().getRegistry().setReplicatedAdapterDirectProxy(name, "web", proxy)

        def located():
            return {one.getInfo().port for one in self.locator(slave).findAdapterById("web").ice_getEndpoints()}
        register("live")
        for _ in range(2):
            register("dead")
            self.assertEqual(located(), set(ports.values()))
            slave.agent.wait_health({"live": "passing", "dead": "critical"})
            self.assertEqual(located(), {ports["live"]})
        slave.agent.wait_health({"live": "passing"})

    def test_actors_offer_and_follow_services_without_a_master(self):
        slave = self.start_replicas("slave1", joins=True)
        self.agent.register("python")
        anna = self.start_example("offer", "anna", "web")
        anna.wait_line(r"web has 2: anna:(\d+)=127.0.0.1:\1 python=127.0.0.1:80")
        self.master.kill()
        bert = self.start_example("offer", "bert", "web")
        anna.wait_line("web has 3")
        anna.write_line("stop")
        anna.wait_line("web has 2: bert")
        self.master.start()
        wait_equal(lambda: len(self.agent.health()), 2)
        self.assertEqual(slave.stop(), 0)
        seen = len(anna.lines)
        bert.kill()
        anna.wait_line("web has 1: python", seen)

    def test_an_actor_wakes_the_service_that_it_asks_for(self):
        self.start_replicas(joins=True)
        self.start_node()
        self.deploy(plain_server("a", "exec sleep 600", activation="on-demand", properties={
            "Muster.Service.Name": "reports", "Muster.Service.Port": "81", "Muster.Service.OnDemand": "1"}))
        self.start_example("offer", "anna", "web", "reports").wait_line("reports has 1: a=127.0.0.1:81")

    def test_the_cluster_shows_its_members_keys_and_singletons(self):
        self.start_replicas(joins=True)
        self.start_example("coordinator", "anna")
        api = Api(self.master)
        wait_equal(lambda: [one["nodes"] for one in api.get("/cluster/singletons")], [["anna"]])
        self.assertEqual([one["name"] for one in api.get("/cluster/members")], ["anna", "registry-Master"])
        self.assertEqual(self.json("cluster", "keys"), api.get("/cluster/keys"))
        self.assertRegex(self.muster("cluster", "members"), r"anna +up")

    def test_the_command_line_registers_watches_and_deregisters(self):
        self.start_replicas()
        watch = self.in_background("services", "watch", "web")
        self.muster("services", "register", "web", "--id", "a", "--port", "80", "--tag", "x", "--tag", "y",
                    "--meta", "k=v", "--ttl", "1h", "--remove-after", "1h")
        watch.wait_line("a: passing at 127.0.0.1:80")
        self.assertRegex(self.muster("services", "list", "--tag", "y"), "web +passing +1 .* registered +x,y")
        self.muster("services", "maintenance", "a", "--reason", "disk\x1b[2J")
        self.assertNotIn("\x1b", watch.wait_line("a: critical .* maintenance: disk.*")[0])
        self.assertEqual(self.muster("services", "maintenance", "a", "--end"), "a: in service\n")
        self.muster("services", "deregister", "a")
        watch.wait_line("a: gone")
        self.assertIn("no instance", self.muster("services", "deregister", "a", status=1))
        self.assertIn("cluster.seeds", self.muster("cluster", "members", status=1))


class ReaderTest(ServiceTest):
    def test_prometheus_reads_http_sd(self):
        self.start_replicas().agent.register("a", Address="::1", Meta={"my-key": 'a "b"'})
        targets = start_prometheus(self, "prometheus", http_sd_configs=[
            {"url": f"http://127.0.0.1:{self.agent.port}/api/v1/prometheus?service=web&service=WEB"}])
        wait_equal(lambda: [(one["__address__"], one["__meta_muster_metadata_my_key"]) for one in targets()],
                   [("[::1]:80", 'a "b"')])

    def test_haproxy_reaches_all_kinds_of_programs_through_srv_records(self):
        def start(slave, http_port, ice_port):
            file = self.grid.scratch / "haproxy.cfg"
            file.write_text(f"""
                global
                  maxconn 100
                defaults
                  retries 0
                  timeout connect 5s
                  timeout client 30s
                  timeout server 30s
                  default-server resolvers muster resolve-opts allow-dup-ip init-addr none
                resolvers muster
                  nameserver master 127.0.0.1:{self.master.dns_port}
                  nameserver slave 127.0.0.1:{slave.dns_port}
                  accepted_payload_size 8192
                listen web
                  bind 127.0.0.1:{http_port}
                  server-template web 8 _web._tcp.service.consul
                listen ice
                  bind 127.0.0.1:{ice_port}
                  server-template ice 8 _group._tcp.service.consul\n""")
            self.enterContext(Program("/usr/sbin/haproxy", "-f", str(file)))
        tell_story(self, start)


if __name__ == "__main__":
    unittest.main()
