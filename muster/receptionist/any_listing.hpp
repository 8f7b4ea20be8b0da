#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/listing.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster {

/// A snapshot of all registrations under a key, of any message type. It is meant for tools that inspect a cluster. Its
/// refs can be compared, printed, watched and stopped; to send messages, use a typed `listing`. It is immutable and
/// cheap to copy, and any thread may use it.
class any_listing {
 public:
  /// Keeps listings from becoming dead letters when they are sent to a subscriber that has stopped. That can happen
  /// until the receptionist learns of the stop; see conflated_ref.hpp.
  static constexpr bool is_subscription_update = true;

  struct entry {
    any_ref ref;
    /// The `message_name` of the actor's message type. It is empty if the type declares none; such messages cannot be
    /// sent to other nodes.
    std::string type;
    /// False if the actor's node is unreachable but not yet removed from the cluster.
    bool is_reachable{true};

    friend bool operator==(const entry&, const entry&) = default;
  };

  any_listing() noexcept = default;
  any_listing(const any_key& listed_key, receptionist::snapshot_ptr rows, bool is_whole = true)
      : key{listed_key}, rows_{std::move(rows)}, is_complete_{is_whole} {}

  /// True if this node has received the key's registrations from all reachable members; see `listing::is_complete`.
  [[nodiscard]] bool is_complete() const noexcept { return is_complete_; }
  [[nodiscard]] bool empty() const noexcept { return rows_ == nullptr; }
  [[nodiscard]] std::size_t size() const noexcept { return rows_ ? rows_->size() : 0; }
  /// Builds the entries, ordered by node and then path. An actor that is registered with several types appears once for
  /// each type.
  [[nodiscard]] std::vector<entry> entries() const;

  /// Returns the typed listing of the same snapshot. It leaves out registrations of other types, and the receptionist
  /// logs and counts these mismatches.
  template <typename T>
  [[nodiscard]] listing<T> as() const {
    return listing<T>{key, rows_, is_complete_};
  }

  any_key key;

 private:
  receptionist::snapshot_ptr rows_;
  bool is_complete_{false};
};

}  // namespace muster
