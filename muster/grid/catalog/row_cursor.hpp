#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog {

/// Returns the rows of a state one by one, for a snapshot or a backup. It holds its own copy of the state, so the
/// catalog may change meanwhile. The rows come in the order of `tables`. Objects, adapters and versions come in the
/// order of their keys, so that a database can append them, and the others in hash order.
class row_cursor {
 public:
  explicit row_cursor(state snapshot);
  row_cursor(const row_cursor&) = delete;
  row_cursor& operator=(const row_cursor&) = delete;
  // A move is safe, because the iterators point to the trie nodes of the state's maps, which are on the heap.
  row_cursor(row_cursor&&) noexcept = default;
  row_cursor& operator=(row_cursor&&) noexcept = default;
  ~row_cursor() = default;

  /// The next row, or nothing after the last one. The row always has a value: it is never an erasure.
  [[nodiscard]] std::optional<row> next();

 private:
  [[nodiscard]] std::optional<row> next_in(table source);

  state state_;
  /// The records that `next` has yet to return, with their row keys, in reverse order.
  std::vector<std::pair<std::uint64_t, const object*>> objects_;
  std::vector<std::pair<std::uint64_t, const adapter*>> adapters_;
  std::vector<std::pair<std::uint64_t, const former_version*>> versions_;
  application_map::iterator application_;
  application_map::iterator rollout_;
  named_map<stored_registration>::iterator instance_{state_.services().instances.begin()};
  named_map<withdrawal>::iterator withdrawal_{state_.services().withdrawals.begin()};
  named_map<stored_host>::iterator host_{state_.services().external_hosts.begin()};
  token_map::iterator token_{state_.tokens().begin()};
  rollout_log::iterator logged_{state_.rollouts().begin()};
};

}  // namespace muster::grid::catalog
