#!/usr/bin/python3 -IS
"""A web program that answers GET and POST at $PORT with its process id, a space, and the body of the request.
It listens on $HOST, or else on loopback.

It keeps connections open, and SIGTERM ends it at once, even within a request. So only a proxy that has already turned
away from it loses nothing. It ends when its file is deleted, so no test leaves it behind.
"""

import http.server
import os
import socketserver
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        body = b"%d %s" % (os.getpid(), self.rfile.read(int(self.headers.get("Content-Length", 0))))
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128

    def service_actions(self):
        if not os.path.exists(__file__):
            sys.exit(0)


if __name__ == "__main__":
    Server((os.environ.get("HOST", "127.0.0.1"), int(os.environ["PORT"])), Handler).serve_forever()
