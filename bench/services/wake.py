"""Measures how soon a DNS query for a sleeping service is answered once its program listens."""

import getpass
import socket
import statistics
import struct
import subprocess
import tempfile
import time
from pathlib import Path

from agents import started_agent
from sides import Figures, wait_until

WAKES = 40
# It notes when it listens, and ends when that note is gone. Its start takes a varying time, as that of real programs.
PROGRAM = """
import os, random, socket, sys, time
time.sleep(random.uniform(0, 0.05))
listener = socket.create_server(("", int(os.environ["PORT"])))
with open(sys.argv[1], "w") as note:
    note.write(str(time.monotonic()))
while os.path.exists(sys.argv[1]):
    time.sleep(0.05)
"""
QUERY = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + b"\x06sleepy\x07service\x06consul\x00" + struct.pack("!2H", 33, 1)


def measure_wake(muster: str) -> Figures:
    as_this_user = ["--IceGrid.Node.AllowRunningServersAsRoot=1", f"--Muster.Node.DefaultUser={getpass.getuser()}"]
    with (started_agent(muster, options=["--run-programs", *as_this_user]) as (side, _),
          tempfile.TemporaryDirectory() as folder, socket.socket(type=socket.SOCK_DGRAM) as resolver):
        note = Path(folder, "listens")
        subprocess.run([muster, "run", "sleepy", "--on-demand", f"--agent=127.0.0.1:{side.port}", "--",
                        "/usr/bin/python3", "-S", "-c", PROGRAM, note], check=True, stdout=subprocess.DEVNULL)
        resolver.settimeout(10)
        until_listening, until_answer = [], []
        for _ in range(WAKES):
            asked = time.monotonic()
            resolver.sendto(QUERY, ("127.0.0.1", side.dns_port))
            answer, answered = resolver.recv(512), time.monotonic()
            assert struct.unpack("!6H", answer[:12])[3] == 1, answer
            wait_until(lambda: note.exists() and note.read_text() != "", "the program has written its note")
            listening = float(note.read_text())
            until_listening.append(1000 * (listening - asked))
            until_answer.append(1000 * (answered - listening))
            note.unlink()
            wait_until(lambda: not side.get("health/service/sleepy?passing"), "the service sleeps")
            time.sleep(0.2)  # a replica starts a server at most every 0.1 s
    return {"query until the program listens, ms": statistics.median(until_listening),
            "from then until the answer, ms": statistics.median(until_answer),
            "the longest of those, ms": max(until_answer)}
