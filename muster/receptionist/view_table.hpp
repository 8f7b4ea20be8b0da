#pragma once

#include <atomic>
#include <unordered_map>

#include "muster/actor/guarded.hpp"
#include "muster/receptionist/directory.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// Says whether the published listing of a key is complete. The receptionist writes it, and any thread may read it.
/// The receptionist calls `lower` before it publishes the rows of an update, and `raise` afterwards. So rows are
/// complete if `of` says so both before and after they are read.
class view_table {
 public:
  explicit view_table(directory& source) : source_{source}, is_guest_{source.is_guest()}, state_{source.begin_view()} {}

  /// On a guest, the first call for a key begins to follow it.
  [[nodiscard]] cluster::view_state of(const any_key& key) { return is_guest_ ? of_followed(key) : state_.load(); }
  [[nodiscard]] bool is_complete(const any_key& key) { return of(key) == cluster::view_state::complete; }
  [[nodiscard]] bool is_guest() const noexcept { return is_guest_; }

  void lower(const directory_update& update);
  void raise(const directory_update& update);

 private:
  [[nodiscard]] cluster::view_state of_followed(const any_key& key);

  const directory& source_;
  const bool is_guest_;
  std::atomic<cluster::view_state> state_;
  actor_kernel::guarded<std::unordered_map<any_key, bool>> followed_;  // whether each is complete
};

}  // namespace muster::receptionist
