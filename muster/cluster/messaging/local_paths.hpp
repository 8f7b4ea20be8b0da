#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/kernel/path_observation.hpp"
#include "muster/cluster/wire/actor_messages.hpp"

namespace muster::cluster {

/// Tells other nodes which actor lives at a local path, and keeps their watches of paths. There are two kinds:
/// - A watch of "/user/worker" with `any_incarnation` ends when the actor that was at that path is gone.
/// - A watch of "?/user/worker" ("?" is `answer_prefix`) tells a router when a `path_answer` becomes stale. It names
///   the incarnation in that answer, which may be `no_actor`. It ends when `answer("/user/worker")` returns another.
///
/// Both kinds count towards `options::watches_per_node_max`, so this object's size is bounded. Only the actor that owns
/// the enclosing `exchange` may use this object. Internal to this folder.
class local_paths {
 public:
  /// `recheck` is called, on any thread, when a watch of a path may have ended. It must make the node call `take_ended`
  /// for that path.
  local_paths(std::shared_ptr<actor_kernel::kernel_state> kernel, std::function<void(const std::string& path)> recheck)
      : kernel_{std::move(kernel)}, recheck_{std::move(recheck)} {}

  /// The incarnation of the actor at this path, or `no_actor` if there is none. It is sent in a `path_answer`.
  [[nodiscard]] actor_incarnation answer(const std::string& path) const;
  /// Call this when the node is leaving the cluster. From now on, `answer` returns `no_actor` for every path.
  void handle_leaving();

  /// Whether a watch of `target` is a watch of a path, which this class manages, rather than of one specific actor.
  [[nodiscard]] static bool is_path_watch(const actor_key& target);
  void set_watched(const actor_key& target, bool is_watched);
  /// Removes the watches of this path that have ended, and returns their targets.
  [[nodiscard]] std::vector<actor_key> take_ended(const std::string& path);

 private:
  struct watched_path {
    std::optional<actor_kernel::path_observation> observation;
    std::map<actor_key, actor_incarnation> targets;  ///< for each target: the actor at the path when the watch began
  };

  [[nodiscard]] actor_incarnation occupant(const std::string& path) const;

  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
  const std::function<void(const std::string& path)> recheck_;
  std::map<std::string, watched_path> paths_;
  bool is_leaving_{false};
};

}  // namespace muster::cluster
