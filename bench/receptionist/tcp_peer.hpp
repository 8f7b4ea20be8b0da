#pragma once

namespace muster::bench {

/// Runs one blocking TCP socket without any framework, as a baseline for a round trip. Answers these commands on
/// standard input:
///
///     publish               listens on loopback and returns the port; then returns all bytes of the first connection
///     connect PORT          connects to such a process
///     bursts N 1 1          makes N round trips of 16 bytes; returns nanoseconds
///     payload-asks N BYTES  the same with BYTES, which must fit in the socket's buffers
int serve_as_tcp_peer();

}  // namespace muster::bench
