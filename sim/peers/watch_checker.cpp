#include "sim/peers/watch_checker.hpp"

#include <algorithm>

namespace muster::sim::peers {

namespace {
/// A timeout must last at least this percentage of its configured length. It can end early, because simulated clocks
/// drift by up to 5% in either direction.
constexpr int timeout_percent_min = 90;
}  // namespace

void watch_checker::on_started(node_index at, const actor_node& as) {
  processes_[at] = process{};
  processes_[at].life = ++lives_given_;
  on_renamed(at, as);
}

void watch_checker::on_renamed(node_index at, const actor_node& as) {
  processes_[at].self = as;
  lives_[as] = processes_[at].life;
  std::uint64_t& latest = latest_[as.name];
  latest = std::max(latest, as.incarnation.value());
}

void watch_checker::on_ended(node_index at) { processes_[at] = process{}; }

void watch_checker::on_actor_stopped(node_index at, const cluster::actor_key& key) {
  stopped_.emplace(processes_[at].life, key);
}

bool watch_checker::has_stopped(const actor_address& address) const {
  const auto life = lives_.find(address.node);
  return life != lives_.end() && stopped_.contains({life->second, {address.path, address.incarnation.value()}});
}

bool watch_checker::has_later_incarnation(const actor_node& node) const {
  const auto latest = latest_.find(node.name);
  return latest != latest_.end() && latest->second > node.incarnation.value();
}

watch_number watch_checker::on_watch(node_index at, const actor_address& target) {
  processes_[at].watches.emplace(++watches_given_, watch{target});
  processes_[at].asked_since.try_emplace(target.node, clock_.now());
  return watches_given_;
}

void watch_checker::on_unwatch(node_index at, watch_number number) {
  const auto known = processes_[at].watches.find(number);
  if (known == processes_[at].watches.end() || !known->second.is_open) return;
  known->second.is_open = false;
  // If the watched actor has just ended, `terminated` may still come until the next `on_turn`.
  processes_[at].just_ended.insert(number);
}

const actor_node& watch_checker::node_of(node_index at, watch_number number) const {
  return processes_[at].watches.at(number).target.node;
}

watch_checker::cause watch_checker::on_terminated(node_index at, watch_number number, node_state of_node) {
  process& process = processes_[at];
  watch& known = process.watches.at(number);
  const actor_address& target = known.target;
  require(known.is_open || process.just_ended.erase(number) != 0, at,
          "the end of {} is reported to watch {}, which was cancelled or already got it", target, number);
  known.is_open = false;
  ++ends_reported_;
  if (has_stopped(target)) return cause::stopped;
  if (of_node == node_state::gone) return cause::node_gone;
  if (settings_.has_low_watch_limit()) return cause::other;
  require(of_node != node_state::member, at, "{} is reported as terminated, but it runs and its node is a member",
          target);
  const auto since = process.asked_since.find(target.node);
  require(since != process.asked_since.end() &&
              clock_.now() - since->second >= settings_.node_options.unknown_node_timeout * timeout_percent_min / 100,
          at, "{} is reported as terminated, but its node is not known to be gone", target);
  process.just_given_up.insert(target.node);
  return cause::given_up;
}

void watch_checker::on_turn(node_index at, bool is_member) {
  process& process = processes_[at];
  process.just_ended.clear();
  for (const actor_node& node : process.just_given_up) process.asked_since.erase(node);
  process.just_given_up.clear();
  if (is_member) return;
  for (const auto& [number, watch] : process.watches) {
    require(!watch.is_open, at, "it is no longer a member, but watch {} on {} has not ended", number, watch.target);
  }
}

std::string watch_checker::overdue() const {
  for (const process& host : processes_) {
    for (const auto& [number, watch] : host.watches) {
      if (!watch.is_open) continue;
      const actor_node& where = watch.target.node;
      const bool lives =
          std::ranges::any_of(processes_, [&](const process& candidate) { return candidate.self == where; });
      if (lives && !has_stopped(watch.target)) continue;
      return fmt::format("{} never learned of the end of {} (watch {})", host.self.name, watch.target, number);
    }
  }
  return {};
}

}  // namespace muster::sim::peers
