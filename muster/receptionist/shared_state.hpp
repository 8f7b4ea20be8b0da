#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "muster/receptionist/early_messages.hpp"
#include "muster/receptionist/options.hpp"
#include "muster/receptionist/registration_store.hpp"
#include "muster/receptionist/row_resolver.hpp"
#include "muster/receptionist/snapshot_table.hpp"
#include "muster/receptionist/view_table.hpp"

namespace muster::receptionist {

/// The state that the receptionist's actor shares with each `receptionist::handle`. Only the actor writes the snapshots
/// and counters, and any thread may read them.
struct shared_state {
  /// The receptionist's counters, as atomics that any thread may read. `receptionist::counters` in row_resolver.hpp
  /// documents the fields.
  struct atomic_counters {
    std::atomic<std::uint64_t> registered{0};
    std::atomic<std::uint64_t> deregistered{0};
    std::atomic<std::uint64_t> refused{0};
    std::atomic<std::uint64_t> subscriptions_rejected{0};
    std::atomic<std::uint64_t> listings_told{0};
    std::atomic<std::uint64_t> messages_without_use{0};  ///< counts `find` and `subscribe` with a null reply ref
    std::atomic<std::uint64_t> failures{0};
  };

  receptionist::settings settings;
  std::shared_ptr<row_resolver> resolver;  ///< finds the actor that a stored registration refers to
  std::shared_ptr<snapshot_table> snapshots;
  std::shared_ptr<receptionist::registration_store> store;
  std::unique_ptr<view_table> views;
  std::shared_ptr<early_messages> early;
  bool is_local{true};  ///< true if the receptionist was started without a cluster
  atomic_counters counters;
};

}  // namespace muster::receptionist
