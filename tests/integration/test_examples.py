"""The examples, run as several processes on loopback."""

import contextlib
import os
import sqlite3
import tempfile
import unittest

from support.arbiter_test import check_one_leader_of_two_clusters
from support.arbiters import Etcd
from support.grid import wait_until
from support.program import Program
from support.receptionists import QUICK, Cluster

PROGRAMS = os.environ["MUSTER_CLIENTS"]


class ExampleTest(unittest.TestCase):
    def start(self, example, *arguments, name, seed=None):
        """Starts an example and waits until it listens. Returns the program, with its endpoint in `address`."""
        command = [os.path.join(PROGRAMS, f"example-{example}"), *arguments, "--name", name]
        program = self.enterContext(Program(*command, *(["--seed", seed] if seed else [])))
        program.address = program.wait_line(f"^{name} listens: (.+)$", in_errors=True)[1]
        return program

    def end(self, *programs, how=lambda program: program.process.terminate()):
        for program in programs:
            how(program)
        for program in programs:
            self.assertEqual(program.wait_end(), 0, program.lines)


class HelloTest(ExampleTest):
    def test_a_consumer_finds_the_service_of_another_node_and_is_answered(self):
        anna = self.start("hello", "offer", name="anna")
        bert = self.start("hello", "ask", name="bert", seed=anna.address)
        bert.wait_line("^an answer: Hello bert, I am anna$")
        self.assertEqual(bert.wait_end(), 0)
        anna.wait_line("^bert says hello$")
        self.end(anna)

    def test_a_consumer_that_comes_first_waits_for_the_service(self):
        bert = self.start("hello", "ask", name="bert")
        anna = self.start("hello", "offer", name="anna", seed=bert.address)
        bert.wait_line("^an answer: Hello bert, I am anna$")
        self.assertEqual(bert.wait_end(), 0)
        self.end(anna)


class CachesTest(ExampleTest):
    def test_a_result_cached_for_one_client_serves_another_until_a_client_clears_all_caches(self) -> None:
        anna = self.start("caches", "serve", name="anna")
        bert = self.start("caches", "serve", name="bert", seed=anna.address)
        carl, dora = clients = [self.start("caches", "use", name=name, seed=anna.address) for name in ("carl", "dora")]
        # On the input "?" a client prints the number of caches, and on "!" it clears them.
        for client in clients:
            # `write_line` returns None, so `or` always evaluates its right side.
            wait_until(lambda: client.write_line("?") or "2 caches, 2 subscribed" in client.lines,
                       "both caches are found")
        carl.write_line("apple")
        owner = carl.wait_line("^apple: 5, computed by (anna|bert)$")[1]
        dora.write_line("apple")
        dora.wait_line(f"^apple: 5, remembered by {owner}$")
        carl.write_line("!")
        for cache in (anna, bert):
            cache.wait_line("^cleared by carl$")
        dora.write_line("apple")
        dora.wait_line(f"^apple: 5, computed by {owner}$")
        self.end(anna, bert)
        self.end(*clients, how=Program.end_input)


class WorkersTest(ExampleTest):
    def test_jobs_are_spread_over_the_workers_of_all_nodes(self):
        anna = self.start("workers", "work", name="anna")
        others = [self.start("workers", "work", name=name, seed=anna.address) for name in ("bert", "carl")]
        boss = self.start("workers", "boss", "3", "30", name="dora", seed=anna.address)
        boss.wait_line("^3 of 3 workers are available$")
        boss.wait_line("^all jobs are done, by 3 workers$")
        self.assertEqual(boss.wait_end(), 0)
        results = sorted(line.split(" by ")[0] for line in boss.lines if " by " in line and line.startswith("job"))
        self.assertEqual(results, sorted(f"job {n}: {n * n}" for n in range(1, 31)))
        self.end(anna, *others)

    def test_the_jobs_of_a_lost_worker_are_done_by_others(self):
        anna = self.start("workers", "work", name="anna")
        bert = self.start("workers", "work", name="bert", seed=anna.address)
        # With 5000 jobs, some are still unfinished when the test kills bert.
        boss = self.start("workers", "boss", "2", "5000", name="carl", seed=anna.address)
        boss.wait_line(" by bert$")
        bert.kill()
        boss.wait_line("^all jobs are done, by 2 workers$")
        self.assertEqual(boss.wait_end(), 0)
        jobs = {line.split(":")[0] for line in boss.lines if " by " in line and line.startswith("job")}
        self.assertEqual(len(jobs), 5000)
        self.end(anna)


class CoordinatorTest(ExampleTest):
    def test_another_node_takes_over_when_the_coordinator_is_killed(self):
        anna = self.start("coordinator", name="anna")
        bert = self.start("coordinator", name="bert", seed=anna.address)
        carl = self.start("coordinator", name="carl", seed=anna.address)
        anna.wait_line("^anna coordinates$")
        for node in (bert, carl):
            node.wait_line("^ticket .* from anna$")
        line_counts = {node: len(node.lines) for node in (bert, carl)}
        anna.kill()
        bert.wait_line("^bert coordinates$", after=line_counts[bert])
        for node in (bert, carl):
            first_ticket = int(node.wait_line("^ticket ([0-9]+) from bert$", after=line_counts[node])[1])
            old_tickets = [int(line.split()[1]) for line in node.lines if line.endswith(" from anna")]
            self.assertGreater(first_ticket, max(old_tickets), "the successor continues the numbers of its predecessor")
        self.end(bert, carl)

    def test_another_node_takes_over_immediately_when_the_coordinator_leaves(self):
        anna = self.start("coordinator", name="anna")
        bert = self.start("coordinator", name="bert", seed=anna.address)
        bert.wait_line("^ticket .* from anna$")
        line_count = len(bert.lines)
        self.end(anna)
        bert.wait_line("^ticket .* from bert$", after=line_count)
        self.end(bert)


class CartsTest(ExampleTest):
    def test_carts_keep_their_items_when_their_node_leaves(self) -> None:
        file = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "carts.db")
        anna = self.start("carts", file, name="anna")
        bert = self.start("carts", file, name="bert", seed=anna.address)
        for key in range(1000):
            bert.write_line(f"{key} tea")
            if bert.wait_line(rf"^cart {key}: tea \(on (.*)\)$")[1] == "anna":
                break
        else:
            self.fail("no cart is on anna")
        self.end(anna, how=Program.end_input)
        bert.write_line(f"{key} milk")
        bert.wait_line(rf"^cart {key}: tea, milk \(on bert\)$")
        self.end(bert, how=Program.end_input)

    def test_no_cart_finds_the_database_locked_while_others_load_their_items(self) -> None:
        file = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "carts.db")
        anna = self.start("carts", file, name="anna")
        nodes = [anna, *(self.start("carts", file, name=name, seed=anna.address) for name in ("bert", "carl", "dora"))]
        for node in nodes:
            node.wait_line("^the carts are in ")
        keys = range(200)
        with contextlib.closing(sqlite3.connect(file)) as database, database:  # commits, then closes
            database.executemany("INSERT INTO items VALUES (?, ?, 'x')", ((key, n) for key in keys for n in range(500)))
        for key in keys:
            nodes[key % len(nodes)].write_line(f"{key} tea")
        for key in keys:
            self.assertIn(", tea (on ", nodes[key % len(nodes)].wait_line(f"^cart {key}: .*")[0])
        self.end(*nodes, how=Program.end_input)


class OperatorTest(ExampleTest):
    """The console, `muster receptionist`, inspects an example without knowing the example's message types."""

    def test_a_console_shows_the_services_of_programs_and_when_they_end(self):
        anna = self.start("hello", "offer", name="anna")
        cluster = self.enterContext(Cluster(properties={**dict.fromkeys(QUICK), "cluster.name": "muster"}))
        console = cluster.add("console").start(seeds=[anna.address])
        console.subscribe("hello")
        listing = console.wait_listing("hello", ["anna/user/greeter"])
        self.assertEqual([ref["type"] for ref in listing["refs"]], ["example.hello"])
        self.assertEqual(console.listing("hello")["refs"], listing["refs"])
        self.assertEqual(console.ask("keys", "keys")["keys"], [{"key": "hello", "registrations": 1}])
        # `send` skips the greeter, which cannot decode the console's message type, and counts it in "left_out".
        reply = console.ask("send hello who-are-you", "sent")
        self.assertEqual((reply["count"], reply["left_out"]), (0, 1))
        self.assertEqual(console.ask("watch hello", "watching")["count"], 1)
        since = console.mark()
        self.end(anna)
        console.wait_listing("hello", [], since=since)
        self.assertEqual(console.wait_event("terminated")["ref"]["path"], "/user/greeter")
        self.assertEqual(console.quit(), 0)


class LeaderTest(unittest.TestCase):
    def test_of_two_clusters_that_do_not_know_each_other_the_second_leads_after_sigterm(self):
        check_one_leader_of_two_clusters(self, self.enterContext(Etcd()))


if __name__ == "__main__":
    unittest.main()
