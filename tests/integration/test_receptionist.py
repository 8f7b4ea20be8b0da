"""Cluster nodes as real processes. All nodes agree on the registrations, even when nodes leave, pause or crash."""

import os
import signal
import subprocess
import time
import unittest

from support.certificates import Authority
from support.grid import MUSTER, free_port, wait_until
from support.receptionists import QUICK, Cluster, members_of, ref_names, wait_same_listing, wait_all_reachable

# The time limit for steps that take tens of milliseconds. Sanitizers and a busy machine slow everything down.
IMMEDIATE_S = 10 if os.environ.get("MUSTER_SANITIZED") else 1
# The time limit for noticing that a node was killed with kill -9. The node's connections close, so the other nodes
# should notice within milliseconds. With the default timings, the SWIM failure detector needs more than a second. So a
# time below 300 ms shows that the nodes reacted to the closed connections.
KILL_NOTICED_MS = 10_000 if os.environ.get("MUSTER_SANITIZED") else 300


def now_us():
    """The current time, on the clock that the nodes use for the field `t_us` of the events that they print."""
    return time.monotonic_ns() // 1000


def kill_three_times(test, survivors, victim):
    """Kills the victim with SIGKILL three times, and restarts it in between.

    A listing has the reachable actors of a key in `refs`, and all its actors in `all_refs`. After each kill, every
    survivor must immediately drop the victim's actor from `refs`, but keep it in `all_refs`. All survivors must list
    the same actors in the same order.
    """
    surviving_actors = [f"{node.name}/user/of-{node.name}" for node in survivors]
    all_actors = [*surviving_actors, f"{victim.name}/user/of-{victim.name}"]
    for node in survivors:
        node.register("work", f"of-{node.name}")
        node.subscribe("work")
    durations_ms = []
    for attempt in range(3):
        if attempt:
            victim.start()
            wait_all_reachable(*survivors, victim)
        victim.register("work", f"of-{victim.name}")
        wait_same_listing("work", [*survivors, victim], all_actors)
        marks = [node.mark() for node in survivors]
        start_us = now_us()
        victim.kill()
        listings = [node.wait_listing("work", surviving_actors, since=mark) for node, mark in zip(survivors, marks)]
        durations_ms.append((max(event["t_us"] for event in listings) - start_us) / 1000)
        for event in listings:
            test.assertEqual(ref_names(event["all_refs"]), sorted(all_actors), "the victim is still a member")
        wait_same_listing("work", survivors, surviving_actors, all_refs=all_actors)
        for node, mark in zip(survivors, marks):
            node.wait_member(victim.name, "unreachable", since=mark)
    print("kill -9: refs smaller everywhere after", ", ".join(f"{ms:.1f}" for ms in durations_ms), "ms",
          end=" ", flush=True)
    # The test checks the median, because a busy machine may delay one of the three measurements.
    test.assertLess(sorted(durations_ms)[1], KILL_NOTICED_MS)


class KillTest(unittest.TestCase):
    """These nodes use the default timings. `dict.fromkeys(QUICK)` unsets the short timeouts that other tests use."""

    def test_kill_9_immediately_shrinks_refs_equally_at_all_survivors(self):
        cluster = self.enterContext(Cluster(properties=dict.fromkeys(QUICK)))
        *survivors, victim = cluster.start("A", "B", "C", "D", "E")
        kill_three_times(self, survivors, victim)

    def test_kill_9_immediately_shrinks_refs_equally_at_all_survivors_over_ssl(self):
        cluster = self.enterContext(Cluster(protocol="ssl", properties=dict.fromkeys(QUICK)))
        authority = Authority(cluster.directory, "ours")
        *survivors, victim = nodes = [cluster.add(name) for name in "ABC"]
        for node in nodes:
            node.properties.update(authority.issue(node.name))
            node.start()
        wait_all_reachable(*nodes)
        kill_three_times(self, survivors, victim)


class ThreeNodesTest(unittest.TestCase):
    def setUp(self):
        # No node fails in these tests. With the short timings of `QUICK`, a busy node could seem unreachable.
        self.cluster = self.enterContext(Cluster(properties=dict.fromkeys(QUICK)))
        self.a, self.b, self.c = self.nodes = self.cluster.start("A", "B", "C")

    def test_all_nodes_see_a_registration_and_a_deregistration(self):
        for node in self.nodes:
            node.subscribe("printer")
        self.a.register("printer", "laser")
        self.b.register("printer", "ink")
        for node in self.nodes:
            node.wait_listing("printer", ["A/user/laser", "B/user/ink"])
        wait_same_listing("printer", self.nodes, ["A/user/laser", "B/user/ink"])
        self.a.ask("deregister printer laser", "deregistered")
        for node in self.nodes:
            node.wait_listing("printer", ["B/user/ink"])

    def test_keys_may_contain_spaces_and_non_ascii_characters(self):
        self.b.subscribe('"third floor \\u00e9"')
        self.a.tell('register "third floor é" laser')
        self.b.wait_listing("third floor é", ["A/user/laser"])

    def test_a_message_reaches_all_listed_actors_and_is_echoed(self):
        for node, name in ((self.a, "one"), (self.b, "two")):
            node.register("work", name)
        self.c.subscribe("work")
        self.c.wait_listing("work", ["A/user/one", "B/user/two"])
        self.assertEqual(self.c.ask('send work "hello, é"', "sent")["count"], 2)
        for node in (self.a, self.b):
            received = node.wait_event("received")
            self.assertEqual((received["text"], received["from"]), ("hello, é", "C"))
        for name in ("A", "B"):
            self.c.wait_event("echoed", lambda event, name=name: event["ref"]["node"] == name)

    def test_a_stopped_actor_leaves_all_listings_and_its_watchers_are_notified(self):
        self.a.register("work", "goes")
        self.b.subscribe("work")
        self.b.wait_listing("work", ["A/user/goes"])
        self.assertEqual(self.b.ask("watch work", "watching")["count"], 1)
        since = self.b.mark()
        self.a.tell("stop goes")
        self.b.wait_listing("work", [], since=since)
        self.assertEqual(self.b.wait_event("terminated")["ref"]["path"], "/user/goes")

    def test_a_stopped_actor_registered_with_keep_stays_listed_and_its_messages_are_dead_letters(self):
        self.a.tell("register work stays --keep")
        self.b.subscribe("work")
        self.b.wait_listing("work", ["A/user/stays"])
        self.a.ask("stop stays", "terminated")
        self.b.tell("send work x")
        self.assertEqual(self.b.wait_event("dead_letter")["to"]["path"], "/user/stays")
        wait_same_listing("work", self.nodes, ["A/user/stays"])

    def test_a_leave_is_seen_immediately(self):
        self.c.register("work", "goes")
        self.a.subscribe("work")
        self.a.wait_listing("work", ["C/user/goes"])
        since = self.a.mark()
        start_us = now_us()
        self.assertTrue(self.c.ask("leave", "left")["asked"], "the node left on request and was not forced out")
        self.a.wait_listing("work", [], field="all_refs", since=since)
        left_event = self.a.wait_member("C", "left")
        self.assertLess(left_event["t_us"] - start_us, IMMEDIATE_S * 1e6)
        paths = [ref["path"] for ref in self.c.listing("work")["refs"]]
        self.assertEqual(paths, ["/user/goes"], "a node that has left still lists its own actors")
        self.assertEqual(self.c.quit(), 0)

    def test_quit_sigterm_and_end_of_input_each_leave_the_cluster_and_exit_with_0(self):
        self.assertEqual(self.a.quit(), 0)
        self.assertEqual(self.a.errors(), "", "a normal exit logs no warning")
        self.b.process.send_signal(signal.SIGTERM)
        self.assertEqual(self.b.wait_end(), 0)
        self.c.wait_member("A", "left")
        self.c.wait_member("B", "left")
        self.c.process.stdin.close()
        self.assertEqual(self.c.wait_end(), 0)
        self.assertEqual(self.c.events()[-1]["event"], "left")

    def test_a_registration_that_is_refused_leaves_no_actor_behind(self):
        refusal = self.a.ask('register "" nobody', "refused")
        self.assertEqual(refusal["reason"], "invalid_key")
        self.assertEqual(self.a.wait_event("terminated")["ref"], refusal["ref"])

    def test_an_unknown_command_reports_its_line_and_event_times_never_decrease(self):
        error = self.a.ask("regster x", "error")
        self.assertIn("'regster' is not a command; the commands are register", error["sentence"])
        self.assertEqual(error["line"], self.a.lines_sent)
        times = [event["t_us"] for event in self.a.events()]
        self.assertEqual(times, sorted(times))

    def test_a_node_keeps_working_when_its_output_is_not_read(self):
        # The node prints more than a pipe holds, and the test never reads that output.
        with subprocess.Popen([MUSTER, "receptionist", "--json", "--name", "D", "--seed", self.a.endpoint],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
            self.addCleanup(process.kill)
            self.a.wait_member("D", "up")
            process.stdin.write(b"find nothing\n" * 5000)
            process.stdin.write(b"register work heard\n")
            process.stdin.flush()
            self.a.subscribe("work")
            self.a.wait_listing("work", ["D/user/heard"])
            self.assertEqual(self.a.ask("send work still-there", "sent")["count"], 1)
            self.a.wait_event("echoed")
            process.send_signal(signal.SIGTERM)
            self.a.wait_member("D", "left")


class MembersTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())

    def test_nodes_that_start_together_with_the_same_seeds_form_one_cluster(self):
        nodes = [self.cluster.add(name) for name in "ABCDE"]
        for node in nodes:
            node.start(seeds=nodes[:3], wait=False)
        wait_all_reachable(*nodes)
        for node in nodes:
            node.register("work", f"of-{node.name}")
        wait_same_listing("work", nodes, [f"{node.name}/user/of-{node.name}" for node in nodes])

    def test_a_registration_made_before_joining_survives(self):
        a, b = self.cluster.add("A"), self.cluster.add("B")
        b.start(seeds=[a], wait=False)
        b.register("work", "early")
        a.start(seeds=[])
        wait_same_listing("work", (a, b), ["B/user/early"])

    def test_a_node_restarted_at_the_same_address_immediately_replaces_its_old_incarnation(self):
        a, b = self.cluster.start("A", "B")
        b.register("work", "old")
        a.subscribe("work")
        old_ref = a.wait_listing("work", ["B/user/old"])["refs"][0]
        b.kill()
        since = a.mark()
        b.start()
        b.register("work", "new")
        new_ref = a.wait_listing("work", ["B/user/new"], field="all_refs", since=since)["refs"][0]
        self.assertNotEqual(old_ref["node_incarnation"], new_ref["node_incarnation"])
        wait_same_listing("work", (a, b), ["B/user/new"])

    def test_registrations_disappear_when_their_node_is_removed(self):
        self.cluster.properties["cluster.removal-timeout"] = "500ms"
        a, b, c = self.cluster.start("A", "B", "C")
        b.register("work", "gone")
        a.subscribe("work")
        a.wait_listing("work", ["B/user/gone"])
        since = a.mark()
        b.kill()
        a.wait_listing("work", [], field="all_refs", since=since)
        a.wait_member("B", "removed")
        wait_same_listing("work", (a, c), [])

    def test_a_briefly_suspended_node_is_unreachable_and_comes_back(self):
        a, b, c = nodes = self.cluster.start("A", "B", "C")
        b.register("work", "slow")
        a.subscribe("work")
        a.wait_listing("work", ["B/user/slow"])
        since = a.mark()
        b.suspend()
        listing = a.wait_listing("work", [], since=since)
        self.assertEqual(len(listing["all_refs"]), 1)
        c.register("work", "meanwhile")
        b.resume()
        a.wait_member("B", "reachable", since=since)
        wait_all_reachable(*nodes)
        wait_same_listing("work", nodes, ["B/user/slow", "C/user/meanwhile"])

    def test_a_node_suspended_for_long_is_removed_and_comes_back_with_a_new_incarnation(self):
        self.cluster.properties["cluster.removal-timeout"] = "300ms"
        a, b, c = nodes = self.cluster.start("A", "B", "C")
        b.register("work", "slow")
        old_ref = b.listing("work")["refs"][0]
        b.suspend()
        a.wait_member("B", "removed")
        c.wait_member("B", "removed")
        c.register("work", "meanwhile")
        b.resume()
        b.wait_event("renamed")  # B has rejoined with the same name and a new incarnation.
        wait_all_reachable(*nodes)
        wait_same_listing("work", nodes, ["B/user/slow", "C/user/meanwhile"])
        self.assertNotEqual(old_ref["node_incarnation"], b.listing("work")["refs"][0]["node_incarnation"])

    def test_the_older_of_two_nodes_with_one_name_exits_and_names_both_addresses(self):
        a, first = self.cluster.start("A", "twin")
        second = self.cluster.add("twin")
        second.start()
        self.assertEqual(first.wait_end(), 1)
        left_event = first.events("left")[-1]
        self.assertFalse(left_event["asked"])
        for port in (first.port, second.port):
            self.assertIn(f"-p {port}", left_event["sentence"])
        self.assertIn(left_event["sentence"], first.errors())
        wait_all_reachable(a, second)

    def test_a_node_of_another_cluster_is_refused(self):
        a, = self.cluster.start("A")
        foreign_node = self.cluster.add("S", cluster__name="another")
        foreign_node.start(wait=False)
        wait_until(lambda: "refused_to_let_join" in foreign_node.errors(), "the stranger says that it is refused")
        self.assertEqual(members_of(a), ["A"])
        self.assertEqual(members_of(foreign_node), ["S"])

    def test_subscriptions_over_the_total_limit_are_rejected_with_the_name_of_the_limit(self):
        self.cluster.properties["cluster.receptionist.max-subscribers-total"] = "1"
        a, = self.cluster.start("A")
        a.subscribe("one")
        rejection = a.ask("subscribe two", "rejected")
        self.assertEqual((rejection["key"], rejection["reason"], rejection["limit"]),
                         ("two", "max_subscribers_total", 1))
        # The rejected subscription gets no listing, now or later. All other operations keep working.
        a.register("two", "second")
        a.register("one", "first")
        a.wait_listing("one", ["A/user/first"])
        self.assertEqual([ref["path"] for ref in a.listing("two")["refs"]], ["/user/second"])
        self.assertEqual([event for event in a.events("listing")
                          if event["key"] == "two" and event["answers"] == "subscribe"], [])
        a.ask("unsubscribe one", "unsubscribed")
        a.subscribe("two")
        a.wait_listing("two", ["A/user/second"])

    def test_subscriptions_over_the_limit_per_key_are_rejected_until_a_subscriber_stops(self):
        self.cluster.properties.update({"cluster.receptionist.max-subscribers-per-key": "2",
                                        "cluster.receptionist.max-subscribers-total": "3"})
        a, b = self.cluster.start("A", "B")
        for name in ("one", "two", "three"):
            a.register("work", name)
        a.ask("subscribe work one", "listing")
        a.ask("subscribe work two", "listing")
        rejection = a.ask("subscribe work three", "rejected")
        self.assertEqual((rejection["key"], rejection["subscriber"]["path"], rejection["reason"], rejection["limit"]),
                         ("work", "/user/three", "max_subscribers_per_key", 2))
        a.subscribe("elsewhere")
        total_rejection = a.ask("subscribe more three", "rejected")
        self.assertEqual((total_rejection["reason"], total_rejection["limit"]), ("max_subscribers_total", 3))
        # The rejected subscriber gets no listings. The accepted subscribers also see registrations on other nodes.
        b.register("work", "four")
        for name in ("one", "two"):
            a.wait_event("listing", lambda event, name=name: event.get("subscriber", {}).get("path") == f"/user/{name}"
                         and "B/user/four" in ref_names(event["refs"]))
        self.assertEqual([event for event in a.events("listing")
                          if event.get("subscriber", {}).get("path") == "/user/three"], [])
        # As soon as a subscriber stops, it no longer counts towards the limits. It does not have to unsubscribe.
        a.ask("stop one", "terminated")
        a.tell("subscribe work three")
        a.wait_event("listing", lambda event: event.get("subscriber", {}).get("path") == "/user/three")

    def test_the_limit_per_key_applies_to_each_node_separately(self):
        # A `subscribe` command that names no actor subscribes the node's console actor. Each console subscribes to
        # "one" twice, but counts as a single subscriber.
        self.cluster.properties["cluster.receptionist.max-subscribers-per-key"] = "1"
        a, b = self.cluster.start("A", "B")
        for node in (a, b):
            node.subscribe("one")
            node.subscribe("two")
            node.ask("subscribe one", "listing")
        b.register("one", "first")
        for node in (a, b):
            node.wait_listing("one", ["B/user/first"])
            self.assertEqual(node.events("rejected"), [])


class TlsTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(protocol="ssl"))
        self.authority = Authority(self.cluster.directory, "ours")

    def add(self, name, authority=None, common_name=None):
        node = self.cluster.add(name)
        node.properties.update((authority or self.authority).issue(common_name or name))
        return node

    def test_five_nodes_with_certificates_find_each_other(self):
        nodes = [self.add(name) for name in "ABCDE"]
        for node in nodes:
            node.start()
        wait_all_reachable(*nodes)
        for node in nodes:
            node.register("work", f"of-{node.name}")
        wait_same_listing("work", nodes, [f"{node.name}/user/of-{node.name}" for node in nodes])
        nodes[4].kill()
        nodes[0].wait_member("E", "unreachable")

    def test_a_certificate_of_another_authority_or_of_another_name_is_refused(self):
        a, b = self.add("A"), self.add("B")
        a.start()
        b.start()
        wait_all_reachable(a, b)
        wrong_authority = self.add("F", Authority(self.cluster.directory, "theirs"))
        wrong_name = self.add("L", common_name="somebody-else")
        for node in (wrong_authority, wrong_name):
            node.start(wait=False)
        wait_until(lambda: "impersonated" in a.errors(), "A logs the impersonation")
        # A third valid node joins while the two refused nodes keep trying.
        c = self.add("C").start()
        wait_all_reachable(a, b, c)
        for node in (wrong_authority, wrong_name):
            self.assertEqual(members_of(node), [node.name])


class StartTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())

    def start_error(self, *options):
        """Expects that the start fails with one error line, and returns that line."""
        result = subprocess.run([MUSTER, "receptionist", *options], stdin=subprocess.DEVNULL, capture_output=True,
                                text=True, timeout=60, check=False)
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertEqual(result.stderr.count("\n"), 1, result.stderr)
        return result.stderr

    def write_config(self, text, name="node.conf"):
        path = os.path.join(self.cluster.directory, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def test_an_invalid_configuration_fails_the_start_with_one_error_line(self):
        for options, expected in (
                ((), "--name (cluster.node-name) is not set"),
                (("--name", "A", "--nme", "B"), "--nme: no such option"),
                (("--name", "A", "--config", self.write_config("cluster {\n  name = ${x}\n}\n")),
                 "node.conf, line 2, column 10: substitutions"),
                (("--name", "A", "--config", "/none"), "/none"),
                (("--name", "A", "--config", self.write_config("clustr.name = shop\n", "slip.conf")),
                 "clustr.name is 'shop'; only properties below"),
                (("--name", "A", "--cluster.probe-intervall=1s"), "cluster.probe-intervall"),
                (("--name", "A", "--cluster.probe-interval=soon"), "cluster.probe-interval"),
                (("--name", "A", "--cluster.receptionist.max-subscribers-total=0"),
                 "cluster.receptionist.max-subscribers-total is '0'; expected a number from 1"),
                (("--name", "A", "--listen", "tcp -h"), "-h"),
                (("--name", "A", "--seed", "nonsense"),
                 "the seed 'nonsense' has no port; write it as nonsense:PORT"),
                (("--name", "A", "--seed", "udp -h 127.0.0.1 -p 1"),
                 "udp cannot be used here; use tcp, ssl, ws or wss"),
                (("--name", "A", "--Muster.Log.Level=loud"), "Muster.Log.Level")):
            with self.subTest(options=options):
                self.assertIn(expected, self.start_error(*options))

    def test_a_port_in_use_fails_the_start(self):
        a, = self.cluster.start("A")
        self.assertIn(str(a.port), self.start_error("--name", "B", "--listen", a.endpoint))

    def test_a_configuration_file_can_replace_the_command_line_options(self):
        a, = self.cluster.start("A")
        port = free_port()
        path = self.write_config(f"""# A node of the tests.
cluster {{
  node-name = B
  listen = "tcp -h 127.0.0.1 -p {port}"
  seeds = [
    "{a.endpoint}"   // one is enough
    "tcp -h 127.0.0.1 -p {port}"
  ]
  receptionist {{ max-subscribers-total = 1, gossip-interval = 200 ms }}
}}
""")
        b = self.cluster.add("B", port)
        b.run(["--json", "--config", path])
        wait_all_reachable(a, b)
        b.subscribe("one")
        self.assertEqual(b.ask("subscribe two", "rejected")["limit"], 1)

    def test_text_output_has_no_colours_without_a_terminal(self):
        result = subprocess.run([MUSTER, "receptionist", "--name", "A"],
                                input='register printer laser\nsubscribe printer\nhelp\nnonsense\nquit\n',
                                capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertNotIn("\x1b", result.stdout)
        self.assertRegex(result.stdout, r"started +node=A")
        self.assertRegex(result.stdout, r"registered +key=printer ref=A/user/laser")
        self.assertRegex(result.stdout, r"error +line=4 sentence=")
        self.assertIn("register KEY NAME", result.stdout)

    def test_help_shows_an_example_command(self):
        result = subprocess.run([MUSTER, "receptionist", "--help"], capture_output=True, text=True, timeout=60,
                                check=True)
        self.assertIn('muster receptionist --name A --listen "tcp -h 127.0.0.1 -p 4070"', result.stdout)


if __name__ == "__main__":
    unittest.main()
