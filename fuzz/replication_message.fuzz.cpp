// Fuzzes a replica's inputs from peers and files: messages, frames, database metadata and diverged tails (saved changes
// of the replica that its master lacks). Any input that decodes must survive a round trip.
//
// The first byte of the input selects the decoder.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/replication/journal/diverged_tail.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/protocol/framing.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"

namespace fuzz_replication_message {
namespace {

using muster::byte_view;
using muster::bytes;
namespace replication = muster::grid::replication;

void read_message(byte_view content) {
  const auto decoded = replication::decode(content);
  if (!decoded) return;
  const bytes encoded = replication::encode(*decoded, replication::supported_versions.max);
  const auto round_trip = replication::decode(encoded);
  MUSTER_INVARIANT(round_trip.has_value(), "an encoded value can be decoded");
  MUSTER_INVARIANT(*round_trip == *decoded, "a round trip gives the same value");
}

/// Reads the input as a sequence of frames, each preceded by a length byte, and reassembles messages from them.
void read_frames(byte_view content) {
  constexpr std::size_t bytes_max = 4096;
  replication::frame_assembly assembly{bytes_max};
  while (!content.empty()) {
    const std::size_t length = std::min<std::size_t>(content.front(), content.size() - 1);
    if (const auto assembled = assembly.add(content.subspan(1, length)); assembled && *assembled) {
      MUSTER_INVARIANT((*assembled)->size() <= bytes_max, "no message exceeds the bound");
      read_message(**assembled);
    }
    content = content.subspan(1 + length);
  }
}

/// Checks that any bytes can be cut into frames and reassembled.
void cut_and_assemble(byte_view content) {
  const bytes original{content.begin(), content.end()};
  replication::frame_assembly assembly;
  for (const bytes& frame : replication::to_frames(original, /*number=*/1, /*payload_bytes_max=*/7)) {
    const auto assembled = assembly.add(frame);
    MUSTER_INVARIANT(assembled.has_value(), "a frame from to_frames can be read");
    if (*assembled) MUSTER_INVARIANT(**assembled == original, "reassembly gives the original");
  }
}

void read_meta(byte_view content) {
  const auto decoded = replication::decode_meta(content);
  if (!decoded) return;
  const auto round_trip = replication::decode_meta(replication::encode(*decoded));
  MUSTER_INVARIANT(round_trip.has_value() && *round_trip == *decoded, "a round trip gives the same value");
  MUSTER_INVARIANT(replication::mark_restored(content).has_value(), "valid metadata can be marked as restored");
}

void read_tail(byte_view content) {
  const auto decoded = replication::decode_tail(content);
  if (!decoded) return;
  const auto round_trip = replication::decode_tail(replication::encode(*decoded));
  MUSTER_INVARIANT(round_trip.has_value() && *round_trip == *decoded, "a round trip gives the same value");
}

void run(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return;
  const byte_view content{data + 1, size - 1};
  switch (data[0] % 5) {
    case 0: read_message(content); break;
    case 1: read_frames(content); break;
    case 2: cut_and_assemble(content); break;
    case 3: read_meta(content); break;
    default: read_tail(content); break;
  }
}

const fuzz::target registered{"replication_message", run};

}  // namespace
}  // namespace fuzz_replication_message
