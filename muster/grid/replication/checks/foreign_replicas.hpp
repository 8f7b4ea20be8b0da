#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// How a search for replicas found an address.
struct address_origin {
  bool is_configured{false};  ///< the search began at a configured locator
  /// The replicas met earlier whose stored address equals the address that was found.
  std::vector<replica_info> recorded{};
  bool is_listed{false};                 ///< the address that was found is itself in the configuration
  std::vector<std::string> forgotten{};  ///< the names of the forgotten replicas that had this host
};

enum class answer_verdict : std::uint8_t {
  counts,
  ignored,  ///< drop the answer but keep the address, because the sender may soon join the asker's grid
  foreign,  ///< the replica belongs to another grid; forget its address unless the address is configured
  invited,  ///< drop the answer, and send the sender an `invitation` to join the asker's grid
};

/// Decides whether to accept the answer of `sender` to a search for replicas by `asker`. Another grid may have reused
/// an old address, so an answer from another grid counts only if the operator has configured that address. `keeps_role`
/// is the asker's `options::keeps_role`.
[[nodiscard]] answer_verdict judge_answer(const self_description& asker, const self_description& sender,
                                          const address_origin& way, bool keeps_role);

/// Builds the message that asks the empty replica `name` to join the asker's grid. It lists `name` as a known replica,
/// which makes the receiver copy the asker's database (see resync.hpp).
[[nodiscard]] inline describe invitation(const describe& question, const std::string& name) {
  return {.round = 0, .from = question.from, .remembered = {name}};
}

}  // namespace muster::grid::replication
