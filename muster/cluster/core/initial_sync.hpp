#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/cluster/options.hpp"
#include "muster/gossip/replicator.hpp"

namespace muster::cluster {

/// Determines when a starting node has found its cluster and has the registrations of all reachable members. Until
/// then, its listings are incomplete, its routers buffer messages, it is not ready, and it hosts no singletons or
/// entities. This class does no I/O. Internal to this folder.
///
///     joining -> awaits_seeds <-> awaits_members -> done
///
/// The first seed that answers may have just started too, so the node waits briefly for the other seeds' member lists.
/// Each member sends a new peer a *greeting* with the version of its registrations, and the node waits until it has
/// that version. It also waits while it cannot know whether a cluster is already running, as after the restart of a
/// seed (see `membership::seed_wait`).
class initial_sync {
 public:
  initial_sync(const options& settings, std::string_view own_address, instant now);

  /// Records that the process at this address has sent its member list.
  void handle_answer(std::string_view address, instant seed_wait_end);
  /// Stops waiting for an answer from the seed at this address.
  void drop_seed(std::string_view address);
  void handle_joined(instant now);
  void handle_reachable(const gossip::origin_id& member);
  void handle_lost(const gossip::origin_id& member) { members_.erase(member); }
  void handle_greeting(const gossip::origin_id& member, gossip::version version);
  /// Updates the stage, and periodically greets the members whose registrations are still missing. Returns true exactly
  /// once, when the initial sync is complete.
  [[nodiscard]] bool advance(gossip::replicator& registrations, instant now);

  [[nodiscard]] bool is_done() const noexcept { return stage_ == stage::done; }
  [[nodiscard]] instant next_deadline() const noexcept { return next_round_; }
  /// The time until which this node's first join requests may be pending. The node should not leave earlier, because a
  /// seed may be admitting it.
  [[nodiscard]] instant calls_seeds_until() const noexcept {
    return stage_ == stage::joining && !seeds_.empty() ? first_calls_end_ : instant::min();
  }
  /// The members whose registrations are missing.
  [[nodiscard]] std::vector<std::string> awaited_names() const;

 private:
  enum class stage : std::uint8_t { joining, awaits_seeds, awaits_members, done };

  [[nodiscard]] bool must_wait(const gossip::replicator& registrations, instant now) const;

  duration timeout_;
  // How many more members this node can wait for individually. In a large cluster, not every member sends the version
  // of its registrations. So once this reaches 0, the node simply waits for `timeout_`.
  std::size_t greetings_left_;
  stage stage_{stage::joining};
  instant first_calls_end_;
  instant seed_wait_end_;
  instant joined_at_{};
  instant next_round_{instant_never};
  std::vector<std::string> seeds_;
  // The members whose registrations this node waits for, each with the version to wait for, if the member has reported
  // it.
  std::map<gossip::origin_id, std::optional<gossip::version>> members_;
};

}  // namespace muster::cluster
