#include "sim/peers/watch_checker.hpp"

#include <algorithm>

namespace muster::sim::peers {

namespace {
/// A process's clock may run up to 5% fast, so its timeouts may expire early. A timeout must still last
/// this percentage of its configured length.
constexpr int timeout_percent_min = 90;
}  // namespace

void watch_checker::on_started(node_index index, const actor_node& identity) {
  processes_[index] = process{};
  processes_[index].id = ++last_process_id_;
  on_new_incarnation(index, identity);
}

void watch_checker::on_new_incarnation(node_index index, const actor_node& identity) {
  processes_[index].self = identity;
  process_ids_[identity] = processes_[index].id;
  std::uint64_t& latest = latest_incarnations_[identity.name];
  latest = std::max(latest, identity.incarnation.value());
}

void watch_checker::on_ended(node_index index) { processes_[index] = process{}; }

void watch_checker::on_actor_stopped(node_index index, const cluster::actor_key& key) {
  stopped_.emplace(processes_[index].id, key);
}

bool watch_checker::has_stopped(const actor_address& address) const {
  const auto found = process_ids_.find(address.node);
  return found != process_ids_.end() && stopped_.contains({found->second, {address.path, address.incarnation.value()}});
}

bool watch_checker::has_later_incarnation(const actor_node& node) const {
  const auto latest = latest_incarnations_.find(node.name);
  return latest != latest_incarnations_.end() && latest->second > node.incarnation.value();
}

watch_number watch_checker::on_watch(node_index index, const actor_address& target) {
  processes_[index].watches.emplace(++last_watch_number_, watch{target});
  processes_[index].watched_since.try_emplace(target.node, clock_.now());
  return last_watch_number_;
}

void watch_checker::on_unwatch(node_index index, watch_number number) {
  const auto found = processes_[index].watches.find(number);
  if (found == processes_[index].watches.end() || !found->second.is_open) return;
  found->second.is_open = false;
  // If the watched actor has just ended, `terminated` may still come until the next `on_turn`.
  processes_[index].just_cancelled.insert(number);
}

const actor_node& watch_checker::watched_node_of(node_index index, watch_number number) const {
  return processes_[index].watches.at(number).target.node;
}

watch_checker::cause watch_checker::on_terminated(node_index index, watch_number number, node_state target_state) {
  process& process = processes_[index];
  watch& entry = process.watches.at(number);
  const actor_address& target = entry.target;
  require(entry.is_open || process.just_cancelled.erase(number) != 0, index,
          "the end of {} is reported to watch {}, which was cancelled or already got it", target, number);
  entry.is_open = false;
  ++ends_reported_;
  if (has_stopped(target)) return cause::stopped;
  if (target_state == node_state::gone) return cause::node_gone;
  // A watch beyond `watches_per_node_max` ends at once, even if its actor runs.
  if (settings_.has_low_watch_limit()) return cause::other;
  require(target_state != node_state::member, index,
          "{} is reported as terminated, but it runs and its node is a member", target);
  const auto since = process.watched_since.find(target.node);
  require(since != process.watched_since.end() &&
              clock_.now() - since->second >= settings_.node_options.unknown_node_timeout * timeout_percent_min / 100,
          index, "{} is reported as terminated, but its node is not known to be gone", target);
  process.just_timed_out.insert(target.node);
  return cause::given_up;
}

void watch_checker::on_turn(node_index index, bool is_member) {
  process& process = processes_[index];
  process.just_cancelled.clear();
  for (const actor_node& node : process.just_timed_out) process.watched_since.erase(node);
  process.just_timed_out.clear();
  if (is_member) return;
  for (const auto& [number, watch] : process.watches) {
    require(!watch.is_open, index, "it is no longer a member, but watch {} on {} has not ended", number, watch.target);
  }
}

std::string watch_checker::overdue() const {
  for (const process& watcher : processes_) {
    for (const auto& [number, watch] : watcher.watches) {
      if (!watch.is_open) continue;
      const actor_node& target_node = watch.target.node;
      const bool is_running =
          std::ranges::any_of(processes_, [&](const process& candidate) { return candidate.self == target_node; });
      if (is_running && !has_stopped(watch.target)) continue;
      return fmt::format("{} never learned of the end of {} (watch {})", watcher.self.name, watch.target, number);
    }
  }
  return {};
}

}  // namespace muster::sim::peers
