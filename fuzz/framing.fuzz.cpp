// The input of a connection between nodes. The first byte chooses the size of the pieces in which the rest arrives.

#include "muster/net/framing.hpp"
#include "fuzz/target.hpp"

#include <algorithm>

#include "muster/base/invariant.hpp"
#include "muster/net/test_framing.hpp"

namespace fuzz_framing {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  constexpr std::size_t frame_bytes_max = 1024;
  if (size == 0) return;
  byte_view input{data + 1, size - 1};
  net::decoded_messages at_once;
  const auto outcome = net::message_decoder{frame_bytes_max}.decode(input, at_once);

  net::message_decoder decoder{frame_bytes_max};
  net::decoded_messages in_pieces;
  bool is_valid = true;
  while (is_valid && !input.empty()) {
    const byte_view piece = input.first(std::min(input.size(), std::size_t{data[0]} + 1));
    is_valid = decoder.decode(piece, in_pieces).has_value();
    input = input.subspan(piece.size());
  }
  MUSTER_INVARIANT(is_valid == outcome.has_value() && in_pieces == at_once, "the pieces make no difference");
  MUSTER_INVARIANT(at_once.replies.size() <= 4 * size, "replies are not much larger than their requests");

  bytes encoded;
  for (const bytes& frame : at_once.frames) net::append_request(encoded, frame);
  net::decoded_messages again;
  is_valid = net::message_decoder{frame_bytes_max}.decode(encoded, again).has_value();
  MUSTER_INVARIANT(is_valid && again.frames == at_once.frames, "decoded frames can be sent on");
}

const fuzz::target registered{"framing", run};

}  // namespace
}  // namespace fuzz_framing
