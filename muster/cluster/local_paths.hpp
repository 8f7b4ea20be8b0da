#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/path_observation.hpp"
#include "muster/cluster/actor_messages.hpp"

namespace muster::cluster {

/// Looks up the actor at a local path. Also keeps the remote watches that depend on this lookup: watches with
/// `any_incarnation`, and watches of a `path_answer`. The limit on watches also limits this object's size. Use it only
/// on the node's turn. Internal to this folder.
class local_paths {
 public:
  /// `recheck` is called on any thread. It must make the node call `take_ended` for that path.
  local_paths(std::shared_ptr<actor_kernel::kernel_state> kernel, std::function<void(const std::string& path)> recheck)
      : kernel_{std::move(kernel)}, recheck_{std::move(recheck)} {}

  /// The incarnation for a `path_answer`.
  [[nodiscard]] actor_incarnation answer(const std::string& path) const;
  /// From now on, every answer is `vacant`.
  void handle_leaving();

  [[nodiscard]] static bool is_about_path(const actor_key& target);
  void set_watched(const actor_key& target, bool is_watched);
  /// Removes and returns the watched targets of this path that have ended.
  [[nodiscard]] std::vector<actor_key> take_ended(const std::string& path);

 private:
  struct watched_path {
    std::optional<actor_kernel::path_observation> observation;
    std::map<actor_key, actor_incarnation> targets;  ///< each with the path's actor at the start of the watch
  };

  [[nodiscard]] actor_incarnation occupant(const std::string& path) const;

  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
  const std::function<void(const std::string& path)> recheck_;
  std::map<std::string, watched_path> paths_;
  bool is_leaving_{false};
};

}  // namespace muster::cluster
