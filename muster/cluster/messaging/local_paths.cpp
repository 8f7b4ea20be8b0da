#include "muster/cluster/messaging/local_paths.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/cluster/wire/path_messages.hpp"

namespace muster::cluster {
namespace {

bool is_answer_watch(const actor_key& target) { return target.path.starts_with(answer_prefix); }

}  // namespace

actor_incarnation local_paths::occupant(const std::string& path) const {
  const auto found = kernel_->find(path);
  return found ? found->incarnation() : no_actor;
}

actor_incarnation local_paths::answer(const std::string& path) const { return is_leaving_ ? no_actor : occupant(path); }

void local_paths::handle_leaving() {
  is_leaving_ = true;
  for (const auto& [path, entry] : paths_) recheck_(path);
}

bool local_paths::is_path_watch(const actor_key& target) {
  return is_answer_watch(target) || target.incarnation == any_incarnation.value();
}

void local_paths::set_watched(const actor_key& target, bool is_watched) {
  const std::string path = target.path.substr(is_answer_watch(target) ? answer_prefix.size() : 0);
  watched_path& entry = paths_[path];
  if (!is_watched) {
    entry.targets.erase(target);
    if (entry.targets.empty()) paths_.erase(path);
    return;
  }
  // Start observing the path before looking up its actor, so that no change is missed.
  if (!entry.observation) entry.observation.emplace(kernel_, path, std::bind_front(recheck_, path));
  entry.targets.emplace(target, occupant(path));
  recheck_(path);
}

std::vector<actor_key> local_paths::take_ended(const std::string& path) {
  const auto entry = paths_.find(path);
  if (entry == paths_.end()) return {};
  std::vector<actor_key> stale;
  for (const auto& [target, first_occupant] : entry->second.targets) {
    const bool is_current = is_answer_watch(target) ? answer(path).value() == target.incarnation
                                                    : first_occupant != no_actor && occupant(path) == first_occupant;
    if (!is_current) stale.push_back(target);
  }
  for (const actor_key& target : stale) set_watched(target, /*is_watched=*/false);
  return stale;
}

}  // namespace muster::cluster
