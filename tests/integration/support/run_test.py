"""The base class of the tests that run servers/plain_web.py on agents."""

import contextlib
import http.client
import json
import os
import shutil
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.commands import run
from support.grid import MUSTER, WAIT_MAX_S, wait_until

PLAIN_WEB = Path(__file__).resolve().parent.parent / "servers" / "plain_web.py"
# The properties of a server that is no Ice program, and whose port the node chooses.
PLAIN = {"Muster.Ice": "0", "Muster.Service.Name": "web", "Muster.Service.Port": "auto"}


def ask(port, path="/"):
    """What the program on this port says about itself."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, WAIT_MAX_S)) as connection:
        connection.request("GET", path)
        return json.load(connection.getresponse())


class RunTest(unittest.TestCase):
    """Commands run in `self.folder`, which has the program as `./web`, and go to `self.agent`."""

    def setUp(self):
        # As root, a node runs programs as nobody, who may be unable to read the source directory.
        self.addCleanup(os.umask, os.umask(0o022))
        self.grid = self.enterContext(AgentGrid())
        os.chmod(self.grid.directory, 0o755)
        self.folder = Path(self.grid.directory, "home").resolve()
        self.folder.mkdir()
        self.folder.chmod(0o777)
        self.web = self.folder / "web"
        shutil.copy(PLAIN_WEB, self.web)
        self.web.chmod(0o755)
        self.agent = None

    def start_server(self, **properties):
        self.agent = self.grid.add_server("a", "--run-programs", **properties).start()
        return self.agent

    def command(self, *words):
        return ["env", "-C", str(self.folder), f"MUSTER_ADDR={self.agent.address}", MUSTER, *map(str, words)]

    def muster(self, *words, status=0):
        """Returns the standard output followed by the standard error."""
        result = run(*self.command(*words))
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def deploy(self, server, name="app", status=0):
        """Deploys the XML of a server on the node `a`."""
        file = self.folder / "app.xml"
        file.write_text(f'<icegrid><application name="{name}"><node name="a">{server}</node></application></icegrid>')
        return self.muster("app", "sync", file, "--wait", status=status)

    def server_xml(self, properties, *options, activation="always", exe=None, more=""):
        """The server `web-1`. A property with the value None is left out."""
        elements = [more, *(f"<option>{option}</option>" for option in options),
                    *(f'<property name="{name}" value="{value}"/>' for name, value in properties.items() if value)]
        return f'<server id="web-1" exe="{exe or self.web}" activation="{activation}">{"".join(elements)}</server>'

    def starts(self):
        """The process ids of all starts of the program so far."""
        file = self.folder / "starts"
        return list(map(int, file.read_text().split())) if file.exists() else []

    def servers(self, field):
        return {server["id"]: server[field] for server in json.loads(self.muster("servers", "list", "--json"))}

    def ports(self, name="web", agent=None):
        """The ports in the SRV records of a service."""
        answer = (agent or self.agent).dig("+short", f"{name}.service.consul", "SRV")
        return sorted(int(line.split()[2]) for line in answer.splitlines())

    def wait_ports(self, count, agent=None):
        """Waits until DNS has so many instances of `web`, and returns their ports."""
        return wait_until(lambda: len(found := self.ports(agent=agent)) == count and [found], f"DNS has {count}")[0]

    def problems(self):
        """The messages by "KIND SUBJECT". A full disk is left out, because this machine's own may be."""
        return {f"{problem['kind']} {problem['subject']}": problem["message"]
                for problem in json.loads(self.agent.muster("status", "--json"))["problems"]
                if problem["kind"] != "disk_filling"}
