#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::replication {

/// How a search for replicas found an address.
struct trail {
  bool is_configured{false};             ///< the search began at a configured locator
  std::vector<replica_info> recorded{};  ///< the known replicas that had exactly this address
  bool is_listed{false};                 ///< the configuration lists exactly this address
};

enum class answer_verdict : std::uint8_t {
  counts,
  ignored,   ///< the sender has another database or none, but may soon copy the asker's
  stranger,  ///< the replica belongs to another grid; forget its address unless the address is configured
  invited,   ///< like `ignored`, but the asker must send it an `invitation`
};

/// Decides whether the core may see the answer of `sender` to a search by `asker`. Another grid may have reused an
/// address, so an answer from another grid counts only if the operator has configured that address. For `keeps_role`,
/// see `options`.
[[nodiscard]] answer_verdict judge_answer(const self_description& asker, const self_description& sender,
                                          const trail& way, bool keeps_role);

/// Builds the message that asks the empty replica `name` to join the asker's grid. The message lists `name` as a known
/// replica; see resync.hpp.
[[nodiscard]] inline describe invitation(const describe& question, const std::string& name) {
  return {.round = 0, .from = question.from, .remembered = {name}};
}

}  // namespace muster::replication
