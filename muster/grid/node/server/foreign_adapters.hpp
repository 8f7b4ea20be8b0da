#pragma once

#include <set>
#include <string>
#include <utility>

#include "muster/grid/node/server/process_run.hpp"

namespace muster::grid::node {

/// The adapters of a server's process that was started by hand. There are none while the node runs the server itself.
/// The node cannot watch such a process, so this class rejects the registrations that could go stale unnoticed.
class foreign_adapters {
 public:
  explicit foreign_adapters(server_effects effects) : effects_{std::move(effects)} {}

  /// Fails with `not_found` if the node would start the server on demand, or if the registration may be a delayed one
  /// from the node's own last process.
  [[nodiscard]] result<void> add(const protocol::register_adapter& command, bool starts_on_demand);
  void remove(const std::string& adapter) { proxies_.erase(adapter); }
  void clear() noexcept { proxies_.clear(); }
  [[nodiscard]] const process_run::adapter_map& proxies() const noexcept { return proxies_; }

  /// Call it when the node's own process has exited, because its registrations may still be on the way.
  void note_exit(const process_ended& ended, bool was_expected) noexcept;
  /// Records the adapters whose registrations from the node's own last process have arrived.
  void note_arrived(std::set<std::string> adapters) noexcept { arrived_ = std::move(adapters); }

 private:
  const server_effects effects_;
  process_run::adapter_map proxies_;
  std::set<std::string> arrived_;
  instant late_registrations_until_{};
};

}  // namespace muster::grid::node
