#include "muster/grid/replication/recovery/disputes.hpp"

#include "muster/grid/replication/recovery/copy_checks.hpp"
#include "muster/grid/replication/startup/history_checks.hpp"

namespace muster::replication {
namespace {

constexpr std::string_view rows_lead = "its rows differ";

/// Why `other` cannot follow its successor `self`. Empty if it can, or if `self` refuses it and so reports it anyway.
std::string find_obstacle(const self_description& self, const self_description& other) {
  if (!is_serving_master(self) || !compare(other.history, self.history).is_successor()) return "";
  if (other.name == self.name && other.role == role::master && other.phase != phase::read_only) {
    return "a former master has this name too, so it cannot follow; restart it with an IceGrid.Registry.ReplicaName of "
           "its own";
  }
  const auto verdict = check_follow(other, self);
  if (other.phase != phase::refused || verdict.refused || !verdict.has_tail) return "";
  return "it cannot save the changes that only it has, and its log says why; to set its data aside, run " +
         rejoin_command(other.name);
}

/// An empty text if the two agree, and nothing if that cannot be told now.
std::optional<std::string> find_dispute(const self_description& self, const self_description& other) {
  const auto found = compare(self.history, other.history);
  if (!found.has_same_database()) return "";
  const bool has_started_as_master = other.phase == phase::serving || other.phase == phase::stepped_down;
  const bool is_twin = self.role == role::master && found.has_same_terms();
  if (has_started_as_master && (is_twin || found.copy == copy_side::other) &&
      (self.phase == phase::serving || self.phase == phase::active)) {
    return "a second master runs under this name on a restored or cloned database; " +
           (other.name == self.name ? "stop it" : "stop it, or run " + rejoin_command(other.name));
  }
  if (!self.evidence.digest || !other.evidence.digest) return "";
  if (other.history.last != found.fork || self.history.last != found.fork) return std::nullopt;
  if (self.evidence.digest == other.evidence.digest) return "";
  return fmt::format(
      "{} from those of '{}' after the same change; compare their `muster db export`, and then run {} or {} for the "
      "wrong "
      "one; if that is the master, first promote a slave",
      rows_lead, self.name, rejoin_command(other.name), rejoin_command(self.name));
}

}  // namespace

void disputes::observe(const self_description& other, instant now) {
  std::erase_if(by_incarnation_, [&](const auto& entry) {
    // A slave has restarted, perhaps with the right data.
    const bool is_replaced = entry.second.name == other.name && other.name != shared_.options.name &&
                             entry.first != other.incarnation && other.role == role::slave;
    return now >= entry.second.ends_at || is_replaced;
  });
  if (!shared_.history().has_database()) return;
  const auto self = shared_.describe_self();
  const auto obstacle = find_obstacle(self, other);
  const auto found = obstacle.empty() ? find_dispute(self, other) : obstacle;
  const auto earlier = by_incarnation_.find(other.incarnation);
  const bool is_over = found ? found->empty() : earlier != by_incarnation_.end() && !earlier->second.is_about_rows;
  if (is_over) {
    by_incarnation_.erase(other.incarnation);
    return;
  }
  if (found && !by_incarnation_.contains(other.incarnation) &&
      by_incarnation_.size() < shared_.options.known_replicas_max) {
    const auto message = *found + shared_.location_suffix(other);
    by_incarnation_[other.incarnation] = {other.name, message, found->starts_with(rows_lead), now};
    shared_.report(event_kind::data_differs, other.name, message);
  }
  // A master announces itself at least once in 1.5 intervals.
  if (const auto known = by_incarnation_.find(other.incarnation); known != by_incarnation_.end()) {
    known->second.ends_at = now + 2 * shared_.options.announce_interval;
  }
}

std::map<std::string, std::string> disputes::current(instant now) const {
  std::map<std::string, std::string> out;
  for (const auto& [incarnation, one] : by_incarnation_) {
    if (now < one.ends_at) out.emplace(one.name, one.message);
  }
  return out;
}

}  // namespace muster::replication
