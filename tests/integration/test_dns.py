"""The DNS server, as dig and HAProxy see it."""

import re
import socket
import unittest

from support.grid import WAIT_MAX_S, wait_until
from support.ports import free_port
from support.program import Program
from support.services import ServiceTest, ttl


class DnsTest(ServiceTest):
    def short(self, *words):
        return sorted(self.dig("+short", *words).splitlines())

    def test_names_tags_and_types(self):
        self.start_replicas(Muster__Registry__Dns__Domain="Grid.Example.")
        self.agent.register("a", Address="192.0.2.1", Tags=["v1.2"], Weights={"Passing": 5})
        self.agent.register("b", Address="2001:db8::1", Check=ttl(Status="warning"))
        self.agent.register("c", Address="192.0.2.3", Check=ttl(Status="critical"))
        self.agent.register("d", Name="till-1.Till", Address="host.example")
        first = "1 5 80 c0000201.addr.dc1.consul."
        for name, kind, expected in (
                ("web.service.consul", "A", ["192.0.2.1"]), ("WEB.service.dc1.grid.example", "AAAA", ["2001:db8::1"]),
                ("v1.2.web.service.consul", "SRV", [first]), ("c0000201.addr.dc1.consul", "A", ["192.0.2.1"]),
                ("_web._tcp.service.consul", "SRV", [f"1 1 80 20010db8{1:024}.addr.dc1.consul.", first]),
                ("web.service.dc1.dc.consul", "A", ["192.0.2.1"]), ("_web._v1.2.dc1.dc.consul", "SRV", [first]),
                ("_web._v1.2.dc1.consul", "SRV", [first]), ("_web._tcp.consul", "A", ["192.0.2.1"]),
                ("till-1.Till.service.consul", "SRV", ["1 1 80 host.example."]),
                ("till-1.Till.service.consul", "A", ["host.example."])):
            for carrier in ("+notcp", "+tcp"):
                self.assertEqual(self.short(carrier, name, kind), expected)
        for words, pattern in (
                ("web.service.consul SRV", r"ADDITIONAL SECTION.*A\s+192.0.2.1"), ("example.org", "REFUSED"),
                ("x.service.consul", "NXDOMAIN.*SOA"), ("web.service.consul MX", "NOERROR.*ANSWER: 0.*SOA"),
                ("service.consul", "NOERROR"), ("consul +edns=1 +noednsneg", "BADVERS"),
                ("consul +opcode=5", "NOTIMP")):
            self.assertRegex(self.dig(*words.split()), "(?s)" + pattern)
        self.agent.put("check/pass/service:c")
        self.assertEqual(len({self.dig("+short", "web.service.consul") for _ in range(30)}), 2)

    def test_the_zone_does_not_lack_a_name_server_with_an_address(self):
        self.start_replicas(Muster__Registry__Dns__Domain="grid.example")
        for zone in ("consul", "grid.example"):
            self.assertEqual(self.short(zone, "NS"), [f"ns.{zone}."])
            self.assertEqual(self.short(zone, "SOA")[0].split()[0], f"ns.{zone}.")
            self.assertEqual(self.short(f"NS.{zone}", "A"), ["127.0.0.1"])
            self.assertRegex(self.dig(zone, "NS"), rf"ADDITIONAL SECTION:\nns.{zone}.\s+\d+\s+IN\s+A\s+127.0.0.1")
            self.assertRegex(self.dig(f"ns.{zone}", "AAAA"), "(?s)NOERROR.*ANSWER: 0")

    def test_a_reverse_lookup_gives_the_node_or_else_the_services(self):
        self.start_replicas()
        self.agent.register("a", Address="192.0.2.1")
        self.agent.register("b", Name="db", Address="2001:db8::1")
        self.assertEqual(self.short("-x", "192.0.2.1"), ["web.service.dc1.consul."])
        self.assertEqual(self.short("-x", "2001:db8::1"), ["db.service.dc1.consul."])
        self.agent.call("PUT", "catalog/register", {"Node": "box", "Address": "192.0.2.1"})
        self.assertEqual(self.short("-x", "192.0.2.1"), ["box.node.dc1.consul."])
        for words in ("-x 192.0.2.9", "2.0.192.in-addr.arpa PTR", "1.2.0.192.in-addr.arpa A", "in-addr.arpa PTR"):
            self.assertIn("REFUSED", self.dig(*words.split()))

    def fill(self, name, count):
        for number in range(count):
            self.agent.register(f"{name}-{number}", Name=name, Address=f"127.1.{number // 250}.{number % 250 + 1}")

    def outline(self, words):
        """Whether the reply is truncated, and its numbers of answers and of additional records."""
        flags, answers, additional = re.search(r";; flags:(.*);.*ANSWER: (\d+).*ADDITIONAL: (\d+)",
                                               self.dig("+ignore", *words.split())).groups()
        return "tc" in flags.split(), int(answers), int(additional)

    def test_a_large_service_gives_a_changing_selection_of_addresses_and_all_srv_records(self):
        self.start_replicas()
        self.fill("web", 120)
        for words, is_truncated, answers in (
                ("+noedns A", False, 29), ("+bufsize=8192 A", False, 120), ("+tcp A", False, 120),
                ("+noedns SRV", True, 10), ("+bufsize=512 SRV", False, 10), ("+tcp SRV", False, 120),
                ("+dnssec A", False, 22), ("+dnssec +tcp SRV", False, 100)):
            self.assertEqual(self.outline("web.service.consul " + words)[:2], (is_truncated, answers), words)
        self.assertEqual(len(set(self.short("+noedns", *["web.service.consul"] * 100))), 120)
        # HAProxy would lose all its servers if the selection jumped.
        self.assertIn(len(set(self.short("+bufsize=512", *["web.service.consul", "SRV"] * 32))), (11, 12))

    def test_additional_records_neither_displace_answers_nor_truncate_them(self):
        self.start_replicas()
        self.fill("few", 8)
        self.fill("many", 1600)
        self.assertEqual(self.outline("+noedns few.service.consul SRV"), (False, 8, 4))
        self.assertEqual(self.outline("+noedns +tcp many.service.consul SRV"), (False, 1488, 0))

    def test_haproxy_with_its_defaults_gets_servers_from_a_large_service(self):
        self.start_replicas()
        for count in (30, 1000):
            self.fill(f"s{count}", count)
        self.agent.register("alias", Name="alias", Address="s1000.service.consul")
        names = ["s30.service.consul:80", "s1000.service.consul:80", "alias.service.consul:80",
                 "_s30._tcp.service.consul", "_s1000._tcp.service.consul"]
        file = self.grid.scratch / "haproxy.cfg"
        file.write_text(f"""
            global
              maxconn 100
            resolvers muster
              nameserver master 127.0.0.1:{self.master.dns_port}
            frontend unused
              bind 127.0.0.1:{free_port()}\n""" + "".join(f"""
            backend b{number}
              server-template s 5 {name} resolvers muster init-addr none\n""" for number, name in enumerate(names)))
        haproxy = self.enterContext(Program("/usr/sbin/haproxy", "-f", str(file)))
        change = r"(b\d/s\d)(?: changed its IP|:? IP changed)"  # the words of HAProxy 2.6 and of 3.0
        wait_until(lambda: len(set(re.findall(change, str(haproxy.errors)))) == 5 * len(names),
                   "each server has an address")

    def test_an_alias_of_another_service_resolves(self):
        self.start_replicas(Muster__Registry__Dns__Domain="example")
        for name, address in (("web", "192.0.2.1"), ("one", "WEB.service.example."), ("two", "one.service.consul"),
                              ("far", "host.test"), ("near", "far.service.consul"), ("lost", "x.service.consul"),
                              ("loop", "loop.service.consul")):
            self.agent.register(name, Name=name, Address=address)
        self.assertEqual(self.dig("+short", "two.service.consul").lower().split(),
                         ["one.service.consul.", "web.service.example.", "192.0.2.1"])
        self.assertEqual(self.short("two.service.consul", "CNAME"), ["one.service.consul."])
        self.assertEqual(self.short("near.service.consul"), ["far.service.consul.", "host.test."])
        for words, pattern in (("two.service.consul AAAA", r"NOERROR.*ANSWER: 2.*\nexample\.\s.*SOA"),
                               ("lost.service.consul", "NXDOMAIN.*CNAME.*SOA"), ("loop.service.consul", "SERVFAIL")):
            self.assertRegex(self.dig(*words.split()), "(?s)" + pattern)
        self.agent.register("more", Address="192.0.2.2")
        self.assertIn("192.0.2.2", self.short("two.service.consul"))

    def test_the_parent_of_a_name_with_dots_is_not_nxdomain(self):
        self.start_replicas()
        self.assertIn("NXDOMAIN", self.dig("Till.service.consul"))
        self.agent.register("a", Name="till-1.Till", Address="192.0.2.1", Tags=["v1.2"])
        for name in ("Till", "_prod", "Till._tcp", "2.till-1.Till"):
            self.assertRegex(self.dig(name + ".service.consul"), "(?s)NOERROR.*ANSWER: 0.*SOA")
        for name in ("ill", "x.Till", "1.till-1.Till", "_x._tcp"):
            self.assertIn("NXDOMAIN", self.dig(name + ".service.consul"))
        self.agent.put("service/deregister/a")
        self.assertIn("NXDOMAIN", self.dig("Till.service.consul"))

    def test_only_the_allowed_networks_get_answers_from_the_address_that_they_ask(self):
        self.start_replicas(Muster__Registry__Dns__Networks="127.0.0.2").stop()
        self.master.start(**{"Muster.Registry.Dns.Endpoint": f"0.0.0.0:{self.master.dns_port}"})
        self.assertIn("REFUSED", self.dig("consul"))
        self.assertIn("NOERROR", self.dig("-b", "127.0.0.2", "consul", server="127.0.0.3"))

    def test_a_malformed_query_gets_a_format_error_and_a_response_gets_nothing(self):
        self.start_replicas()
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(WAIT_MAX_S)
            for query in (b"", b"\xff" * 40, b"id\0\0\0\1" + bytes(6) + b"\xc0\x0c\0\1\0\1"):
                client.sendto(query, ("127.0.0.1", self.master.dns_port))
            self.assertEqual(client.recv(512), b"id\x80\1" + bytes(8))


if __name__ == "__main__":
    unittest.main()
