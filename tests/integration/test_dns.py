"""The DNS server, as dig sees it."""

import socket
import unittest

from support.grid import PATIENCE_S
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

    def test_a_long_answer_is_marked_as_cut_and_comes_whole_over_tcp(self):
        self.start_replicas()
        for number in range(60):
            self.agent.register(str(number), Address=f"192.0.2.{number}")
        for kind in ("A", "SRV"):
            self.assertRegex(self.dig("+noedns", "+ignore", "web.service.consul", kind), r"(?s) tc .*rcvd: [45]\d\d\n")
            self.assertEqual(len(self.short("+noedns", "web.service.consul", kind)), 60)
            self.assertEqual(len(self.short("+bufsize=8192", "+ignore", "web.service.consul", kind)), 60)

    def test_only_the_allowed_networks_get_answers_from_the_address_that_they_ask(self):
        self.start_replicas(Muster__Registry__Dns__Networks="127.0.0.2").stop()
        self.master.start(**{"Muster.Registry.Dns.Endpoint": f"0.0.0.0:{self.master.dns_port}"})
        self.assertIn("REFUSED", self.dig("consul"))
        self.assertIn("NOERROR", self.dig("-b", "127.0.0.2", "consul", server="127.0.0.3"))

    def test_a_malformed_query_gets_a_format_error_and_a_response_gets_nothing(self):
        self.start_replicas()
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(PATIENCE_S)
            for query in (b"", b"\xff" * 40, b"id\0\0\0\1" + bytes(6) + b"\xc0\x0c\0\1\0\1"):
                client.sendto(query, ("127.0.0.1", self.master.dns_port))
            self.assertEqual(client.recv(512), b"id\x80\1" + bytes(8))


if __name__ == "__main__":
    unittest.main()
