#pragma once

#include <string>

#include "muster/actor/remote.hpp"
#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"

namespace muster::cluster {

/// Reads why another node will not answer an `ask`, from the rest of the notice that `report_unanswered` sends.
/// Malformed input is tolerated.
[[nodiscard]] inline error read_missing_answer(byte_reader& reader) {
  using actor_kernel::unanswered_reason;
  const unanswered_reason reason{reader.u8()};
  if (reason == unanswered_reason::refused) {
    // Read the error code as a plain number, because a later release may send a code that this release does not know.
    const int code = reader.u8();
    return {code <= static_cast<int>(errc::unsupported) ? static_cast<errc>(code) : errc::outcome_unknown,
            std::string{reader.string()}, /*has_reached_no_handler=*/!reader.at_end() && reader.u8() == 1};
  }
  if (reason == unanswered_reason::beyond_limit) {
    if (!reader.at_end()) return {errc::limit_exceeded, std::string{reader.string()}};
    return {errc::limit_exceeded,
            "the answer was dropped, because it is larger than cluster.frame-bytes-max, or the answering node's send "
            "queue is full"};
  }
  return {errc::unsupported,
          "the answer cannot be sent: its type needs a message_name and serialisable members, or a muster::codec"};
}

}  // namespace muster::cluster
