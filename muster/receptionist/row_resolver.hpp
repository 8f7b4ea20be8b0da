#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/ref_target.hpp"
#include "muster/receptionist/key_snapshot.hpp"

namespace muster::receptionist {

/// Totals since the receptionist started.
struct counters {
  std::uint64_t registered{0};              ///< new registrations of this node
  std::uint64_t deregistered{0};            ///< local registrations removed, unless the node was forced out
  std::uint64_t refused{0};                 ///< registrations that were refused
  std::uint64_t subscriptions_rejected{0};  ///< `subscribe` requests that exceeded a limit on subscribers
  std::uint64_t listings_told{0};           ///< listings sent, in answer to `find` or to a subscriber
  /// Cases in which a key was requested with one message type but registered with another. Repeats are not counted.
  std::uint64_t mismatched_types{0};
  std::uint64_t messages_without_use{0};  ///< `find` or `subscribe` requests whose reply ref was null
  std::uint64_t failures{0};              ///< exceptions while handling a message; each is logged as an error
};

/// Finds the actor that a `row` (one stored registration) refers to. It also logs an error if a caller looks up a key
/// with one message type, but an actor is registered under that key with another. Any thread may use it.
class row_resolver {
 public:
  explicit row_resolver(std::shared_ptr<actor_kernel::kernel_state> system) noexcept;
  row_resolver(const row_resolver&) = delete;
  row_resolver& operator=(const row_resolver&) = delete;
  ~row_resolver();

  [[nodiscard]] const std::shared_ptr<actor_kernel::kernel_state>& system() const noexcept { return system_; }
  [[nodiscard]] actor_address address_of(const row& registration) const;
  /// Returns the local actor that the row names, or null if that actor has stopped.
  [[nodiscard]] actor_kernel::ref_target_ptr find_own(const row& registration) const;

  /// Records a registration whose type differs from the requested one. Logs once for each combination of key and types.
  void note_mismatch(const gossip::shared_text& key, std::string_view requested_type, const row& registration);
  [[nodiscard]] std::uint64_t mismatches() const noexcept { return mismatches_.load(std::memory_order_relaxed); }

 private:
  const std::shared_ptr<actor_kernel::kernel_state> system_;
  std::atomic<std::uint64_t> mismatches_{0};
  /// The type mismatches that have been logged, as (key, requested type, registered type). Once the set reaches its
  /// size limit, new mismatches are ignored.
  actor_kernel::guarded<std::set<std::tuple<std::string, std::string, std::string>>> logged_;
};

}  // namespace muster::receptionist
