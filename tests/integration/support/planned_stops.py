"""Stops copies of a service in every planned way, while clients call it through a proxy."""

import contextlib
import http.client
import itertools
import threading

from support.grid import WAIT_MAX_S, wait_until
from support.nodes import is_alive
from support.ports import free_port
from support.recipes import RecipeTest


class Load:
    """Clients that call the host `web` at a port until the `with` block ends. None repeats a request.

    `answers` has the process id from each answer. `losses` describes each request that got no correct answer.
    """

    PAUSE_S = 0.02

    def __init__(self, port):
        self.answers, self.losses = [], []
        self._port = port
        self._is_done = threading.Event()
        self._clients = [threading.Thread(target=self._call, args=habits)
                         for habits in itertools.product(("GET", "POST"), ("keep-alive", "close"))]

    def __enter__(self):
        for client in self._clients:
            client.start()
        return self

    def __exit__(self, *_):
        self._is_done.set()
        for client in self._clients:
            client.join()

    def _call(self, method, persistence):
        body = "an order" if method == "POST" else ""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._port, WAIT_MAX_S)) as connection:
            while not self._is_done.wait(self.PAUSE_S):
                try:
                    connection.request(method, "/", body or None, {"Host": "web", "Connection": persistence})
                    response = connection.getresponse()
                    pid, _, echo = response.read().decode().partition(" ")
                    if (response.status, echo) != (200, body):
                        raise ValueError(f"status {response.status}")
                    self.answers.append(int(pid))
                except (OSError, ValueError, http.client.HTTPException) as error:
                    self.losses.append(f"{method}: {error!r}")
                    connection.close()


class PlannedStopsTest(RecipeTest):
    def assert_no_stop_loses_a_request(self, start_proxy, *options):
        """`start_proxy(agent, port)` must lead the port to the service `web`. The options go to `muster run`."""
        def run(copies, *words):
            return self.muster("run", "web", "--copies", copies, "--check", "/", *options, *words)

        server = self.start_server()
        other = self.grid.add_agent("b", server, "--run-programs").start()
        run(2, "--", "./web", "v1")
        port = free_port()
        start_proxy(server, port)
        with Load(port) as self.load:  # requests fail until the proxy has started
            self.wait_served_by(2)

        with Load(port) as self.load:
            with self.stopping("an update", before=2, ended=2, after=2):
                run(2, "--", "./web", "v2")
            with self.stopping("a restart", before=2, ended=1, after=2):
                self.muster("servers", "restart", "web-1")
            with self.stopping("a stop", before=2, ended=1, after=2):  # the node starts it again
                self.muster("servers", "stop", "web-2")
            with self.stopping("a drain", before=2, ended=1, after=1):
                self.muster("nodes", "drain", "b", "--delay", "1s")
            self.muster("nodes", "resume", "b")
            with self.stopping("the end of another agent", before=2, ended=1, after=1):
                self.assertEqual(other.stop(), 0)
            other.start()
            with self.stopping("fewer copies", before=2, ended=1, after=1):
                run(1, "--", "./web", "v2")
            self.add_second_application(*options)
            with self.stopping("a removal", before=2, ended=1, after=1):
                self.muster("app", "remove", "second")
            self.add_second_application(*options)
            with self.stopping("the end of the proxy's agent", before=2, ended=1, after=1):
                self.assertEqual(server.stop(), 0)
        print(f"{len(self.load.answers)} requests were answered, {len(self.load.losses)} lost")
        self.assertEqual(self.load.losses, [])

    def add_second_application(self, *options):
        """Its only server is another copy of `web`, on the node `b`."""
        printed = self.muster("run", "second", "--print", "--on", "b", "--check", "/", *options, "--", "./web")
        file = self.folder / "second.xml"
        file.write_text(printed.replace('Service.Name" value="second"', 'Service.Name" value="web"'))
        self.muster("app", "sync", file, "--wait")

    @contextlib.contextmanager
    def stopping(self, name, before, ended, after):
        """So many processes serve before the block, end because of it, and serve after it. No request is lost."""
        old, losses = self.wait_served_by(before), len(self.load.losses)
        yield
        wait_until(lambda: sum(not is_alive(pid) for pid in old) == ended, f"{name} has ended {ended} processes")
        self.wait_served_by(after)
        with self.subTest(name):
            self.assertEqual(self.load.losses[losses:], [])

    def wait_served_by(self, count):
        """Waits until 20 new answers in a row come from so many live processes. Returns their ids."""
        first = len(self.load.answers)

        def serving():
            latest = self.load.answers[first:][-20:]
            return len(latest) == 20 and len(pids := set(latest)) == count and all(map(is_alive, pids)) and pids
        return wait_until(serving, f"{count} processes answer")
