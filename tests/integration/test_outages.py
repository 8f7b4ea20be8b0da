"""What an operator sees, and can do, while server agents are down."""

import json
import os
import re
import shutil
import subprocess
import unittest

from support.commands import muster
from support.equal_servers import EqualServersTest, replicas_at
from support.grid import MUSTER, wait_until
from support.services import wait_equal


class OutageTest(EqualServersTest):
    def setUp(self):
        super().setUp()
        self.bootstrap(self.a)
        self.agent.start()

    def test_dead_replicas_do_not_vanish_from_the_list(self):
        self.b.kill()
        wait_equal(lambda: replicas_at(self.c), {"a": "master active", "b": "slave missing", "c": "slave active"})
        self.a.kill()
        for restart in (lambda: None, self.c.reload):
            restart()
            wait_equal(lambda: replicas_at(self.c),
                       {"a": "unknown missing", "b": "unknown missing", "c": "slave active"})
            self.wait_status(self.c, "the last master, 'a',")

    def test_a_slave_is_promoted_from_any_machine_with_the_credentials_of_the_guide(self):
        for master, successor, machine, token in ((self.a, self.b, self.c, ""),
                                                  (self.b, self.c, self.agent, self.token),
                                                  (self.c, self.a, self.agent, self.token)):
            master.kill()
            for other in {*self.servers, self.agent} - {master}:
                self.wait_status(other, "no_master")
            self.assertIn("token", self.agent.muster("replicas", "promote", successor.name, status=1))
            self.assertIn(f"'{master.name}'", machine.muster("replicas", "promote", master.name, token=token, status=1))
            machine.muster("replicas", "promote", successor.name, token=token)
            self.start(master)
            self.wait_master(successor)

    def test_the_other_steps_of_the_guide_work_from_each_machine(self):
        for machine in (*self.servers, self.agent):
            backup = self.folder / f"backup-{machine.name}"
            self.wait_status(machine, "master  active")
            machine.muster("backup", "save", backup, token=self.token)
            machine.muster("backup", "restore", backup, token=self.token)
            machine.muster("replicas", "rejoin", "c", token="" if machine.is_server else self.token)
            self.wait_master(self.a)

    def test_events_from_before_a_promotion_are_shown_or_their_log_is_named(self):
        self.a.muster("token", "create", "before")
        self.a.muster("replicas", "promote", "b")
        self.wait_master(self.b)
        self.b.muster("token", "create", "after")
        for machine in (*self.servers, self.agent):
            wait_equal(lambda: re.findall("subject=before|subject=after|promote_replica|warning",
                                          machine.muster("events", "--since", "1h")),
                       ["subject=before", "promote_replica", "subject=after"])
        self.assertEqual(len(re.findall("machine_joined.*subject=n", self.c.muster("events"))), 1)
        self.assertNotIn("subject=before", self.b.muster("events", "--replica", "b"))
        self.b.kill()
        self.wait_status(self.c, "no_master")
        wait_until(lambda: "subject=before" in self.c.muster("events"), "one slave reads the log of the other")
        self.assertIn("the log of replica 'b' cannot be read", self.c.muster("events"))

    def test_following_events_does_not_end_when_each_replica_has_failed_once(self):
        output = self.folder / "events"
        with output.open("w") as file, subprocess.Popen([MUSTER, "events", "--follow", "--agent", self.agent.address],
                                                        stdout=file, stderr=file) as follower:
            try:
                wait_until(lambda: "bootstrap_grid" in output.read_text(), "the command follows")
                for server in reversed(self.servers):
                    server.kill()
                    wait_until(lambda: f"replica '{server.name}' cannot be read" in output.read_text(), "it warns")
                    server.start()
                    self.wait_master(self.a)
                self.a.muster("token", "create", "afterwards")
                wait_until(lambda: "subject=afterwards" in output.read_text(), "it shows the new event")
            finally:
                follower.kill()

    def test_a_backup_is_an_event_and_warns_if_the_master_reaches_no_slave(self):
        self.b.kill()
        self.assertNotIn("warning", self.a.muster("backup", "save", self.folder / "1"))
        self.c.kill()
        self.assertIn("reaches none of its slaves", self.a.muster("backup", "save", self.folder / "2"))
        self.a.muster("backup", "restore", self.folder / "2", "--dry-run")
        wait_equal(lambda: self.a.muster("events").count("save_backup"), 2)
        self.a.kill()
        self.b.start().muster("backup", "save", "--stale", self.folder / "3", token=self.token)
        wait_until(lambda: re.search("save_backup.*stale", self.b.muster("events")), "the slave has recorded it")

    def test_services_are_managed_at_an_agent_that_reaches_no_replica(self):
        self.a.consul.register("w")
        self.agent.wait_health({"a/w": "passing"})
        for server in reversed(self.servers):
            server.kill()
        self.agent.muster("services", "register", "db", "--port", 5432)
        self.assertRegex(self.agent.muster("services", "list"), r"(?s)\ndb +passing.*\nweb .*reaches no replica")
        self.agent.muster("services", "maintenance", "db")
        self.assertEqual(self.agent.health("db"), {"n/db": "critical"})
        self.agent.muster("services", "deregister", "db")
        listed = json.loads(self.agent.muster("services", "list", "--json").splitlines()[0])
        self.assertEqual([(one["name"], one["stale"]) for one in listed], [("web", True)])

    def test_an_agent_does_not_list_services_from_a_restored_replica_that_lacks_some(self):
        self.a.muster("backup", "save", self.folder / "backup")
        self.a.muster("run", "web", "--check", "none", "--dir", "/", "--", "tail", "-f", f"--pid={os.getpid()}",
                      "/dev/null")
        self.agent.wait_health({"n/web-1": "passing"})
        self.wipe(*self.servers)
        self.b.data.mkdir()
        muster("db", "restore", self.folder / "backup", self.b.data / "registry")
        self.start(self.b)
        self.wait_status(self.agent, "no_master")
        self.assertRegex(self.agent.muster("services", "list"), r"(?s)\nweb +passing.*stale")

    def test_status_says_why_slaves_ignore_a_master_that_was_copied_to_a_new_address(self):
        self.a.stop()
        moved = self.grid.add_agent("moved", *self.a.options, self.b, self.c)
        moved.name = "a"
        shutil.copytree(self.a.data, moved.data)
        self.start(moved)
        for machine in (self.b, moved):
            self.wait_status(machine, "runs on a copied or restored database")
            self.assertIn("--join", machine.muster("status"))
        self.servers[0] = moved
        for slave in (self.b, self.c):
            slave.reload()
        self.wait_master(moved)
        self.assertNotIn("copied", self.c.muster("status"))


if __name__ == "__main__":
    unittest.main()
