#!/usr/bin/python3 -IS
"""A web program that knows nothing of Ice or Muster. It ignores all arguments but these:

  port=N      listens on this port instead of $PORT
  host=HOST   listens on this address instead of 127.0.0.1
  say=TEXT    first writes the text to standard error
  gate=NAME   listens only once the file NAME exists
  exit=N      exits with N instead of listening
  needs=NAME  exits with 3 instead of listening, unless the file NAME exists

Its files are in its own folder. At each start it appends its process id to the file `starts`. It ends when its folder
is deleted, so no test leaves it behind. Each GET returns JSON that describes the process. Afterwards,

  /exit             exits with 0
  /to/PATH          has redirected to /PATH
  /write/FROM/TO    writes the lines with these numbers to standard output, each of 1,024 bytes
"""

import contextlib
import json
import os
import select
import socket
import sys

FOLDER = os.path.dirname(os.path.abspath(__file__))
SWITCHES = dict(word.split("=", 1) for word in sys.argv[1:] if "=" in word)


def has_file(name):
    return os.path.exists(os.path.join(FOLDER, name))


def can_read(sockets, timeout_s):
    if not os.path.exists(__file__):
        sys.exit(0)
    return bool(select.select(sockets, [], [], timeout_s)[0])


def answer(connection):
    """Returns the path of the request. A TCP check sends none."""
    with connection, connection.makefile("rb") as lines, contextlib.suppress(OSError, IndexError):
        path = lines.readline().split()[1].decode()
        while lines.readline().strip():
            pass
        body = json.dumps({"pid": os.getpid(), "program": sys.argv[0], "arguments": sys.argv[1:],
                           "environment": dict(os.environ), "directory": os.getcwd()})
        status = "404 Not Found" if path == "/missing" else "200 OK"
        if path.startswith("/to/"):
            status = "302 Found\r\nLocation: " + path.removeprefix("/to")
        connection.sendall(f"HTTP/1.0 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        return path
    return ""


def serve(port):
    with socket.create_server((SWITCHES.get("host", "127.0.0.1"), port)) as listener:
        while True:
            path = answer(listener.accept()[0]) if can_read([listener], 0.2) else ""
            if path == "/exit":
                return
            if path.startswith("/write/"):
                first, last = map(int, path.split("/")[2:])
                sys.stdout.writelines(f"{number:.>1023}\n" for number in range(first, last + 1))
                sys.stdout.flush()


def main():
    os.umask(0)
    with open(os.path.join(FOLDER, "starts"), "a", encoding="ascii") as starts:
        starts.write(f"{os.getpid()}\n")
    if "say" in SWITCHES:
        print(SWITCHES["say"], file=sys.stderr, flush=True)
    while not has_file(SWITCHES.get("gate", ".")):
        can_read([], 0.02)
    if "exit" in SWITCHES or not has_file(SWITCHES.get("needs", ".")):
        sys.exit(int(SWITCHES.get("exit", 3)))
    serve(int(SWITCHES.get("port") or os.environ["PORT"]))


if __name__ == "__main__":
    main()
