#pragma once

namespace muster::bench {

/// Runs only the cluster transport, without membership, registrations or actors. Answers these commands on
/// standard input:
///
///     address        returns this process's address
///     send ADDRESS   sends a frame as large as one registration; returns the send time
///     await N        waits for N frames in total; returns the last arrival time
int serve_as_raw_peer();

}  // namespace muster::bench
