#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::replication {

/// How a search for replicas has come to an address.
struct trail {
  bool is_configured{false};             ///< it began at a configured locator
  std::vector<replica_info> recorded{};  ///< the known replicas that had this very address
  bool is_listed{false};                 ///< the configuration has this very address
};

enum class answer_verdict : std::uint8_t {
  counts,
  ignored,   ///< the replica has another database or none, but may soon have this one's
  stranger,  ///< it belongs to another grid, so forget its address unless that is configured
  invited,   ///< like `ignored`, but the asker must send it an `invitation`
};

/// Whether the core may see what `sender` has answered to the search of `asker`. An address proves nothing about which
/// grid answers there, so another grid counts only where the operator has pointed at it. For `keeps_role`, see
/// `options`.
[[nodiscard]] answer_verdict judge_answer(const self_description& asker, const self_description& sender,
                                          const trail& way, bool keeps_role);

/// Asks an empty replica to give way to the grid of the `question`, as if that remembered it; see resync.hpp.
[[nodiscard]] inline describe invitation(const describe& question, const std::string& name) {
  return {.round = 0, .from = question.from, .remembered = {name}};
}

}  // namespace muster::replication
