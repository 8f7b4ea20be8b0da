"""An HTTP proxy that makes a real etcd look slow or overloaded."""

import contextlib
import http.server
import json
import threading


class ArbiterProxy:
    """Runs during a `with` block. Clients reach it at `endpoints`.

    `operations` lists the requests so far, such as "authenticate" and "range". Each request is delayed by `latency_s`,
    and a login also waits for the event `may_log_in`. While `rejection` is a status and headers, that is the response.
    """

    def __init__(self, etcd, latency_s=0):
        self.operations = []
        self.latency_s = latency_s
        self.rejection = None
        self.may_log_in = threading.Event()
        self.may_log_in.set()
        self._member = etcd.members[0]
        self._has_ended = threading.Event()
        serve = self._serve

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                with contextlib.suppress(OSError):  # the client may have stopped waiting
                    serve(self)

            do_PUT = do_POST

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.endpoints = [f"http://127.0.0.1:{self._server.server_port}"]

    def __enter__(self):
        threading.Thread(target=self._server.serve_forever, args=(0.05,)).start()
        return self

    def __exit__(self, *_):
        self._has_ended.set()
        self.may_log_in.set()
        self._server.shutdown()
        self._server.server_close()

    @property
    def login_count(self):
        return self.operations.count("authenticate")

    def _serve(self, request):
        fields = json.loads(request.rfile.read(int(request.headers["Content-Length"])))
        operation = request.path.rpartition("/")[2]
        self.operations.append(operation)
        self._has_ended.wait(self.latency_s)
        if operation == "authenticate":
            self.may_log_in.wait()
        if rejection := self.rejection:
            (status, headers), body = rejection, b""
        else:
            token = {name: value for name, value in request.headers.items() if name == "Authorization"}
            (status, body), headers = self._member.request("POST", request.path, fields, token), {}
        request.send_response_only(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            request.send_header(name, value)
        request.end_headers()
        request.wfile.write(body)
