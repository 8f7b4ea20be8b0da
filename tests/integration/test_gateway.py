"""The service in examples/gateway, whose processes are restarted under load."""

import contextlib
import http.client
import os
import signal
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.commands import run
from support.grid import WAIT_MAX_S, wait_until
from support.ports import free_port
from support.privileges import IS_ROOT, ONE_USER, needs_prefix
from support.program import Program

AS_PROCESS_1 = (*(("unshare",) if IS_ROOT else ONE_USER), "--pid", "--fork", "--kill-child")


def program(name):
    return os.path.join(os.environ["MUSTER_CLIENTS"], name)


def get(port, target):
    try:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, WAIT_MAX_S)) as connection:
            connection.request("GET", target)
            response = connection.getresponse()
            return response.status, response.read().decode().strip()
    except OSError as failure:
        return None, str(failure)


class Process:
    def __init__(self, is_gateway):
        self.cluster_port, self.status_port = free_port(), free_port()
        self.port = free_port() if is_gateway else None
        self.running = None

    def is_ready(self):
        return get(self.status_port, "/ready")[0] == 200


class GatewayTest(unittest.TestCase):
    def setUp(self):
        self.workers = [Process(is_gateway=False) for _ in range(2)]
        self.gateways = [Process(is_gateway=True) for _ in range(2)]
        self.answers = []

    def start(self, *processes):
        seeds = [f"--seed=127.0.0.1:{one.cluster_port}" for one in self.workers]
        for one in processes:
            command = (program("example-gateway"), "127.0.0.1", str(one.port)) if one.port else (
                program("example-gateway-worker"),)
            one.running = self.enterContext(Program(*command, *seeds, f"--listen=127.0.0.1:{one.cluster_port}",
                                                    f"--cluster.http=127.0.0.1:{one.status_port}"))
        for one in processes:
            wait_until(one.is_ready, "the process is ready")

    def send_requests(self, is_done):
        """Acts as a load balancer, which uses the gateways that are ready."""
        while not is_done.is_set():
            for gateway in self.gateways:
                if gateway.is_ready():
                    self.answers.append(get(gateway.port, "/primes/20000"))

    def wait_for_more_answers(self):
        wanted = len(self.answers) + 100
        wait_until(lambda: len(self.answers) >= wanted, "the service answers")

    def test_no_request_fails_while_each_process_is_restarted(self):
        self.start(*self.workers, *self.gateways)
        is_done = threading.Event()
        with ThreadPoolExecutor() as pool:
            clients = [pool.submit(self.send_requests, is_done) for _ in range(4)]
            try:
                for one in self.workers + self.gateways:
                    self.wait_for_more_answers()
                    one.running.process.terminate()
                    self.assertEqual(one.running.wait_end(), 0, one.running.errors)
                    self.start(one)
                self.wait_for_more_answers()
            finally:
                is_done.set()
        for client in clients:
            client.result()
        self.assertEqual(set(self.answers), {(200, "2262")})

    def test_an_expired_request_frees_its_workers(self):
        self.start(*self.workers, self.gateways[0])
        port = self.gateways[0].port
        self.assertEqual(get(port, "/primes/x")[0], 404)
        with ThreadPoolExecutor() as pool:
            self.assertEqual({status for status, _ in pool.map(get, [port] * 2, ["/primes/4000000000"] * 2)}, {503})
        wait_until(lambda: get(port, "/primes/1000") == (200, "168"), "the workers have cancelled their counts")

    @needs_prefix(*AS_PROCESS_1)
    def test_process_1_does_not_ignore_sigterm_during_its_start(self):
        settings = Path(self.enterContext(tempfile.TemporaryDirectory()), "settings")
        os.mkfifo(settings)
        pod = self.enterContext(Program(*AS_PROCESS_1, program("example-gateway-worker"), f"--config={settings}"))
        with settings.open("w"):  # The worker now waits for the content.
            pid = pod.process.pid
            os.kill(int(Path(f"/proc/{pid}/task/{pid}/children").read_text()), signal.SIGTERM)
            self.assertEqual(pod.wait_end(), 128 + signal.SIGTERM)

    def test_its_own_tests_pass(self):
        result = run(program("example-gateway-test"))
        self.assertEqual(result.returncode, 0, result.stdout)

    def test_the_log_level_is_an_option(self):
        with Program(program("example-gateway-worker"), "--Muster.Log.Level=info") as worker:
            worker.wait_line("muster: info: ", in_errors=True)
        result = run(program("example-gateway-worker"), "--Muster.Log.Level=loud")
        self.assertEqual(result.returncode, 1)
        self.assertIn("Muster.Log.Level is 'loud'", result.stderr)


if __name__ == "__main__":
    unittest.main()
