"""A real gRPC server with the health protocol. Debian has no stubs for it, so the messages are bytes."""

import concurrent.futures
import pathlib

import grpc

SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"


class GrpcHealth:
    """`responses` has a HealthCheckResponse for each known service. `tls` is a certificate's file and its key's."""

    def __init__(self, tls=None, port=0):
        self.responses = {"": SERVING}
        handler = grpc.method_handlers_generic_handler(
            "grpc.health.v1.Health", {"Check": grpc.unary_unary_rpc_method_handler(self._check)})
        self._server = grpc.server(concurrent.futures.ThreadPoolExecutor(4), [handler])
        if tls:
            certificate, key = (pathlib.Path(file).read_bytes() for file in tls)
            port = self._server.add_secure_port(f"127.0.0.1:{port}", grpc.ssl_server_credentials([(key, certificate)]))
        else:
            port = self._server.add_insecure_port(f"127.0.0.1:{port}")
        self.address = f"127.0.0.1:{port}"

    def _check(self, request, context):
        for service, response in list(self.responses.items()):
            size = len(service)
            length = bytes([size] if size < 128 else [size % 128 + 128, size // 128])
            if request == (b"\x0a" + length + service.encode() if service else b""):
                return response
        context.abort(grpc.StatusCode.NOT_FOUND, "100% unknown")

    def __enter__(self):
        self._server.start()
        return self

    def __exit__(self, *_):
        self._server.stop(0).wait()
