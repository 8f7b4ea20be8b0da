"""What a deployed program inherits from its agent, and what holds if processes cannot read each other's files."""

import json
import os
import shutil
import signal
import socket
import unittest
from pathlib import Path

import Ice
from support.commands import run
from support.descriptors import application, python_server, script
from support.bootstrapped_grid import APPLICATION
from support.grid import MUSTER, wait_until
from support.nodes import NodeGrid
from support.ports import free_port
from support.privileges import needs_users
from support.run_test import RunTest
from support.terminal import Terminal
from test_local_locator import LocatorTest, ask

# Like a program with a capability, it hides its open files from all who lack CAP_SYS_PTRACE.
HIDDEN_SERVER = """import ctypes, sys, Ice
ctypes.CDLL(None).prctl(4, 0)  # PR_SET_DUMPABLE
with Ice.initialize(sys.argv) as c:
    c.createObjectAdapter("Hello").activate()
    c.waitForShutdown()
"""
WITHOUT_TRACING = ("setpriv", "--bounding-set=-sys_ptrace")


class InheritanceTest(LocatorTest):
    def test_an_ice_server_does_not_get_the_operators_token(self):
        self.agent.stop()
        self.agent.start(env={"MUSTER_TOKEN": "s3cret", "CONSUL_HTTP_TOKEN": "s3cret", "TZ": "UTC"})
        self.deploy(script("s", f"env > {self.folder}/scratch/env", envs=["COPY=$MUSTER_TOKEN"]))
        self.admin.startServer("s")
        variables = (self.folder / "scratch/env").read_text()
        self.assertIn("TZ=UTC", variables)
        self.assertNotIn("s3cret", variables)

    @needs_users
    def test_a_server_whose_files_are_hidden_registers_and_another_user_does_not(self):
        self.agent.stop()
        self.agent.start(prefix=WITHOUT_TRACING)
        (self.folder / "programs/python_server.py").write_text(HIDDEN_SERVER)
        self.deploy(python_server("s"))
        self.admin.startServer("s")
        with self.assertRaises(Ice.UnknownException) as raised:
            self.locator.getRegistry().setAdapterDirectProxy("s.Hello", None)
        self.assertIn("only the processes of server 's'", raised.exception.unknown)
        self.assertRaises(Ice.ObjectNotExistException, ask, self.client, "any@s.Hello")


class TerminalTest(unittest.TestCase):
    def test_a_program_cannot_use_the_nodes_terminal_but_its_output_goes_there(self):
        grid = self.enterContext(NodeGrid())
        grid.add("Master").start()
        node = grid.add_node("n")
        configuration = node.write_configuration(node.configuration())
        terminal = self.enterContext(Terminal(*node.command, f"--Ice.Config={configuration}", cwd=grid.directory))
        terminal.read_until("event=session_opened")
        program = """if True:
            import os
            def fails(action):
                try: action()
                except OSError: return True
                return False
            print("verdict", fails(lambda: open("/dev/tty")), fails(lambda: os.read(1, 1)), fails(os.setpgrp))"""
        (grid.programs / "asker.py").write_text(program)
        grid.admin().addApplication(application(n=[script("s", f"/usr/bin/python3 {grid.programs}/asker.py")]))
        wait_until(lambda: grid.admin().pingNode("n"), "the node is up")
        grid.admin().startServer("s")
        terminal.read_until("verdict ")
        self.assertEqual(terminal.read_until("\n"), "True True False")


class CapabilityTest(RunTest):
    @needs_users
    def test_an_agent_with_a_capability_reloads_but_not_onto_a_port_of_another(self):
        self.agent = self.grid.add_server("a")
        self.agent.program = shutil.copy(MUSTER, self.folder)
        self.assertEqual(run("/usr/sbin/setcap", "cap_net_bind_service=ep", self.agent.program).returncode, 0)
        os.chown(self.agent.directory, 65534, 65534)
        # `env` starts it without any capability, as a shell does.
        self.agent.start(prefix=["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env"])
        self.assertEqual(Path(f"/proc/{self.agent.process.pid}/fd").stat().st_uid, 0)
        self.agent.reload()
        os.seteuid(65534)
        try:
            taken = self.enterContext(socket.create_server(("127.0.0.1", free_port())))
        finally:
            os.seteuid(0)
        self.agent.properties["Muster.Agent.Dns.Endpoint"] = f"127.0.0.1:{taken.getsockname()[1]}"
        self.agent.write_configuration(self.agent.configuration())
        self.agent.signal(signal.SIGUSR2)
        self.agent.wait_log("event=reload_refused")
        self.assertIn("Address already in use", self.agent.log())


class ControlCharacterTest(RunTest):
    def test_the_second_range_reaches_neither_json_nor_a_log_nor_a_terminal(self):
        self.start_server()
        text = "a\u009b31m\x7f"
        self.agent.consul.register("w", Check={"TTL": "1h", "Notes": text})
        failure = self.muster("run", "web", "--check", "none", "--", "sh", "-c", f"echo {text} >&2; exit 3", status=1)
        self.assertIn("\\xc2\\x9b", failure)
        (self.folder / "app.xml").write_text(APPLICATION.format(name="bad", node="a", pid=1).replace("tail", "\u009b"))
        self.muster("app", "add", self.folder / "app.xml")
        self.agent.wait_log("/usr/bin/\\xc2\\x9b")
        checks = self.agent.request("GET", "/v1/agent/checks")[2]
        self.assertEqual(json.loads(checks)["service:w"]["Notes"], text)
        for output in (checks, failure, self.agent.log(), self.agent.muster("status", "--json"),
                       self.muster("events", "--json"), self.muster("app", "describe", text, status=1),
                       self.agent.request("GET", "/api/v1/servers/%C2%9B")[2]):
            self.assertNotRegex(output, "[\x7f-\x9f]")


if __name__ == "__main__":
    unittest.main()
