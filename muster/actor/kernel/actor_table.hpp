#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "muster/actor/kernel/block_cache.hpp"
#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/number_source.hpp"

namespace muster::actor_kernel {

/// The actors of an actor system by path, and the observers of those paths. It holds a reference to each actor.
/// Thread-safe.
///
/// The actor table has shards with a lock each. A generated name selects the shard by its number, and so that of the
/// spawning thread (see `number_source`). Other paths are spread by their hash.
class actor_table {
 public:
  using cell_ptr = boost::intrusive_ptr<cell>;
  using callback = std::function<void()>;
  using observer_key = std::pair<std::string_view, std::uint64_t>;  ///< a path, and a unique number

  /// Which new actors the actor table accepts.
  enum class admits : std::uint8_t { all, children, none };
  enum class add_outcome : std::uint8_t { added, not_admitted, path_taken };

  /// Adds the actor, and appends the observers of its path to `observers`, for the caller to call without a lock.
  [[nodiscard]] add_outcome add(const cell_ptr& added, std::vector<callback>& observers);
  /// Frees the actor's path, and calls the observers of that path.
  void remove(const cell& stopped);
  /// A top-level user actor counts for `has_user_actors` from `add` until this call, which follows `remove`.
  void handle_user_actor_ended(const cell& stopped);
  /// When this returns, `all` includes each actor that the earlier rule has admitted and that has not been removed.
  void admit_only(admits rule);

  void add_observer(observer_key key, callback on_change);
  void remove_observer(observer_key key);

  /// Returns null if there is no such actor. `any_incarnation` matches the actor that currently owns the path.
  [[nodiscard]] cell_ptr find(std::string_view path, actor_incarnation incarnation) const;
  // The following functions visit the shards one after another, so they may miss an actor that starts meanwhile.
  [[nodiscard]] bool has_user_actors() const;
  [[nodiscard]] std::size_t size() const;
  /// The actors that match, in the order of their incarnations. `matches` runs under a lock.
  [[nodiscard]] std::vector<cell_ptr> all(const std::function<bool(const cell&)>& matches) const;
  /// Calls `visit` for each actor, without holding a lock.
  void for_each(const std::function<void(cell&)>& visit) const;

 private:
  struct alignas(cache_line_bytes) shard {
    // The keys point into the cells. A path can occur more than once, because the child of a replaced parent instance
    // may still be running when a new actor takes its name. At most one actor at a path is not superseded (see
    // `life_driver::is_superseded`).
    std::unordered_multimap<std::string_view, cell_ptr, path_hash, std::equal_to<>,
                            short_lived_allocator<std::pair<const std::string_view, cell_ptr>>>
        by_path;
    std::map<observer_key, callback> observers;
    std::size_t user_actor_count{0};
    admits rule{admits::all};

    [[nodiscard]] cell* find(std::string_view path, actor_incarnation incarnation) const;
    void copy_observers(std::string_view path, std::vector<callback>& out) const;
  };

  [[nodiscard]] guarded<shard>& shard_of(std::string_view path) const {
    return shards_[path_hash{}(path) % kernel_shard_count];
  }

  mutable std::array<guarded<shard>, kernel_shard_count> shards_;
};

}  // namespace muster::actor_kernel
