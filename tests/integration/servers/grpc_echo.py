#!/usr/bin/python3
"""A gRPC server at $PORT whose method /echo/Version answers with $VERSION and its pid. It stops gracefully."""

import concurrent.futures
import os
import signal

import grpc

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
answer = f"{os.environ['VERSION']} {os.getpid()}".encode()
version = grpc.unary_unary_rpc_method_handler(lambda _request, _context: answer)
server = grpc.server(concurrent.futures.ThreadPoolExecutor(4),
                     [grpc.method_handlers_generic_handler("echo", {"Version": version})])
server.add_insecure_port(f"0.0.0.0:{os.environ['PORT']}")
server.start()
signal.sigwait([signal.SIGTERM])
server.stop(5).wait()
