#pragma once

#include <string>
#include <vector>
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/grid/services/agents/messages.hpp"

namespace muster::grid::agent {

/// The addresses that an agent needs after a restart, before it has reached a replica. The file has one line for each
/// entry: `server HOST:PORT` or `arbiter URL`.
struct stored_addresses {
  std::vector<std::string> servers{};  ///< the most recently learnt first
  std::vector<std::string> arbiter_urls{};

  /// Reads the saved addresses. The result is empty if the file is missing or unusable.
  [[nodiscard]] static stored_addresses load(const node::processes::state_file& file, event_log& log);
  [[nodiscard]] result<void> save(const node::processes::state_file& file) const;
  /// Returns a copy that includes the addresses in `facts`. It keeps a limited number of server agents that are down
  /// now, because they may be the only ones running at the next start.
  [[nodiscard]] stored_addresses with(const services::agents::grid_facts& facts) const;

  friend bool operator==(const stored_addresses&, const stored_addresses&) = default;
};

}  // namespace muster::grid::agent
