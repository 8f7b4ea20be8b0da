"""A disk hangs or refuses writes. That is a problem, and it stops no program."""

import json
import unittest
from concurrent.futures import ThreadPoolExecutor, wait

from support.bad_disk import hang_disk, set_disk_fails, with_bad_disk
from support.damage import failing_reads
from support.bootstrapped_grid import BootstrappedGridTest
from support.grid import wait_until
from support.nodes import is_alive
from support.services import Agent


class FailingDiskTest(BootstrappedGridTest):
    def restart_with_bad_disk(self, machine):
        machine.kill()
        machine.start(env=with_bad_disk(machine))
        self.wait_problems(self.first_server)

    def wait_writable(self, machine, status):
        wait_until(lambda: machine.request("GET", "/health?writable")[0] == status, f"{machine.name} answers {status}")

    def run_programs_on_the_slave(self):
        """Returns the id of the program's process."""
        self.slave.options.append("--run-programs")
        self.restart_with_bad_disk(self.slave)
        return self.deploy("near", self.slave)

    def test_an_io_error_at_a_slave_does_not_stop_its_programs(self):
        pid = self.run_programs_on_the_slave()
        set_disk_fails(self.slave, True)
        self.first_server.muster("token", "create", "reader", "--right", "read")
        self.assertEqual(self.slave.wait_end(), 1)
        self.assertTrue(is_alive(pid))
        self.slave.start(env=with_bad_disk(self.slave)).wait_log("event=replica_not_started")
        self.wait_problems(self.first_server, "slave_missing", "disk_failing")
        self.first_server.wait_health({"b/near-1": "passing"}, "near")
        self.slave.kill()
        self.slave.start()
        self.wait_problems(self.first_server)
        self.assertTrue(is_alive(pid))

    def test_a_server_that_cannot_read_its_database_still_runs_its_programs(self):
        pid = self.run_programs_on_the_slave()
        self.slave.stop()
        self.assertFalse(is_alive(pid))
        self.slave.start(prefix=failing_reads(self.slave.data / "registry/data.mdb", call="pread64"))
        self.slave.wait_log("event=replica_not_started")
        self.first_server.wait_health({"b/near-1": "passing"}, "near")
        self.wait_problems(self.first_server, "slave_missing")

    def test_a_master_that_is_stuck_in_a_commit_does_not_say_that_it_is_writable(self):
        self.restart_with_bad_disk(self.first_server)
        with hang_disk(self.first_server):
            client = Agent(self.first_server.http_port, headers={"X-Consul-Token": self.token})
            self.addCleanup(client.send("PUT", "catalog/register", {"Node": "x", "Address": "192.0.2.1"}).close)
            self.first_server.wait_for(lambda: "is stuck" in self.first_server.request("GET", "/health")[2],
                                       "tells of it")
            status, _, text = self.first_server.request("GET", "/health")
            self.assertEqual((status, json.loads(text)["status"]), (200, "serving"))
            self.wait_writable(self.first_server, 503)
            wait_until(lambda: "disk_failing" in self.first_server.muster("status"), "the status names the disk")
        self.wait_writable(self.first_server, 200)
        self.wait_problems(self.first_server)

    def test_commands_that_waited_for_a_hanging_disk_do_not_stop_a_program_much_later(self):
        self.restart_with_bad_disk(self.first_server)
        self.slave.stop()  # Otherwise the agent would pass the commands to the slave.
        api = self.first_server.api(self.token)
        with ThreadPoolExecutor() as pool, hang_disk(self.first_server):
            client = Agent(self.first_server.http_port, headers={"X-Consul-Token": self.token})
            self.addCleanup(client.send("PUT", "catalog/register", {"Node": "x", "Address": "192.0.2.1"}).close)
            self.first_server.wait_for(lambda: "is stuck" in self.first_server.request("GET", "/health")[2],
                                       "tells of it")
            commands = [pool.submit(api.post, target, status=503)
                        for target in ("/nodes/n/drain?force=true", "/servers/web-1/stop")]
            wait(commands, timeout=12)  # longer than a command may wait
        for command in commands:
            self.assertIn("was not executed", command.result())
        self.assertTrue(is_alive(self.pid))

    def test_an_update_stops_no_program_on_a_failing_disk(self):
        self.restart_with_bad_disk(self.agent)
        file = self.folder / "app.xml"
        file.write_text(file.read_text().replace("</server>", "<env>A=1</env></server>"))
        update = ("app", "update", file, "--rolling")
        set_disk_fails(self.agent, True)
        self.assertIn("left running", self.first_server.muster(*update, status=1))
        self.assertIn("when their nodes work again: web-1", self.first_server.muster(*update, "--allow-down"))
        self.assertTrue(is_alive(self.pid))
        set_disk_fails(self.agent, False)
        wait_until(lambda: not is_alive(self.pid), "the node carries the update out")
        self.wait_problems(self.first_server)

    def test_the_status_is_not_silent_while_the_disk_of_a_plain_agent_hangs(self):
        self.restart_with_bad_disk(self.agent)
        with hang_disk(self.agent):
            self.wait_problems(self.first_server, "disk_failing")
        self.wait_problems(self.first_server)
        self.assertTrue(is_alive(self.pid))


if __name__ == "__main__":
    unittest.main()
