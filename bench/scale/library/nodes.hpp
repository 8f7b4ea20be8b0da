#pragma once

// The set-up that several features share: nodes, and the actors on them.

#include <cstddef>
#include <type_traits>
#include <utility>
#include <vector>

#include "bench/scale/library/actors.hpp"

namespace muster::bench::scale {

/// Starts a node that is never destroyed. Without a seed in `settings`, it forms a cluster of its own.
[[nodiscard]] node& start_node(cluster::join_options settings = {});
/// Starts another such node in this process, and waits until it has joined `seed` over loopback.
[[nodiscard]] node& join_node(const node& seed);
/// Throws if the shutdown fails.
void shut_down(node& home);

/// Spawns workers, and waits until they have started.
[[nodiscard]] std::vector<actor_ref<job>> spawn_workers(node& home, std::size_t count);
/// Also registers the workers under `jobs`, and waits until their node lists them.
std::vector<actor_ref<job>> offer_workers(node& home, std::size_t count);
/// Spawns actors that count the end of `target`, and waits until all watch it.
void spawn_watchers(node& home, const any_ref& target, std::size_t count);
/// Spawns an actor that counts each listing, without reading it.
[[nodiscard]] actor_ref<listing<job>> spawn_listing_counter(node& home);
/// Spawns an actor whose mailbox stays full.
[[nodiscard]] actor_ref<query> spawn_full_actor(node& home);

/// How many actors the node lists under the key. Unlike a typed lookup, this creates no refs.
[[nodiscard]] std::size_t listed_count(const node& reader, const any_key& key = jobs);
void await_listed(const node& reader, std::size_t count, const any_key& key = jobs);

/// Returns the value of `outcome`, or throws its error, which fails the row.
template <typename T>
T checked(result<T> outcome) {
  if (!outcome) throw refused{std::move(outcome).error()};
  if constexpr (!std::is_void_v<T>) return *std::move(outcome);
}

/// Throws unless the ask has failed because each actor's mailbox is full.
void check_rejected(const result<int>& answer);

/// Changes the key `jobs`: it registers and deregisters one worker in turns.
class key_changer {
 public:
  explicit key_changer(node& home) : key_changer{home, home.spawn<worker>("")} {}
  key_changer(node& home, actor_ref<job> subject) : home_{home}, subject_{std::move(subject)} {}

  /// Makes one change, and waits until the receptionist has acknowledged it.
  void change();
  [[nodiscard]] bool is_registered() const { return is_registered_; }

 private:
  node& home_;
  actor_ref<job> subject_;
  bool is_registered_{false};
};

}  // namespace muster::bench::scale
