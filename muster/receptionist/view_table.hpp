#pragma once

#include <atomic>
#include <unordered_map>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/receptionist/registration_store.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// Tracks whether the published listing of each key is complete. The receptionist writes it, and any thread may read
/// it.
///
/// The receptionist calls `lower`, which marks listings as incomplete, before it publishes an update. It calls `raise`,
/// which marks them as complete, afterwards. So a reader's snapshot is complete if `of` says so both before and after
/// the snapshot is read.
class view_table {
 public:
  explicit view_table(registration_store& source)
      : source_{source}, is_guest_{source.is_guest()}, state_{source.begin_view()} {}

  /// Returns whether the key's listing is complete, as a `view_state`. On a guest, the first call for a key also
  /// subscribes to that key at the gateway.
  [[nodiscard]] cluster::view_state of(const any_key& key) { return is_guest_ ? of_followed(key) : state_.load(); }
  [[nodiscard]] bool is_complete(const any_key& key) { return of(key) == cluster::view_state::complete; }
  [[nodiscard]] bool is_guest() const noexcept { return is_guest_; }

  void lower(const cluster::registration_update& update);
  void raise(const cluster::registration_update& update);

 private:
  [[nodiscard]] cluster::view_state of_followed(const any_key& key);

  const registration_store& source_;
  const bool is_guest_;
  std::atomic<cluster::view_state> state_;
  // Used only on a guest: the keys that it subscribes to at its gateway, and whether each key's listing is complete.
  actor_kernel::guarded<std::unordered_map<any_key, bool>> followed_;
};

}  // namespace muster::receptionist
