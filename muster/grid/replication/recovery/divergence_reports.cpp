#include "muster/grid/replication/recovery/divergence_reports.hpp"

#include "muster/grid/replication/checks/copy_checks.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {
namespace {

struct finding {
  enum class kind : std::uint8_t { agree, rows_not_comparable, rows_differ, roles_conflict };
  kind found;
  std::string message{};
};

/// Why `other` cannot follow its successor `self`. Nothing if it can. Also nothing if `self` rejects it, because the
/// rejection is reported separately.
std::optional<std::string> find_blocker(const self_description& self, const self_description& other) {
  if (!is_serving_master(self) || !lineage::compare(other.history, self.history).is_successor()) return std::nullopt;
  if (other.name == self.name && other.role == role::master && other.phase != phase::read_only) {
    return "a former master has the same name as the current master, so it cannot follow; restart the former master "
           "with an IceGrid.Registry.ReplicaName of its own";
  }
  const auto verdict = check_follow(other, self);
  if (other.phase != phase::refused || verdict.refused || !verdict.has_tail) return std::nullopt;
  return "the replica cannot save its unreplicated changes, so it cannot follow the master (see its log); to back up "
         "its data and copy the master's, run " +
         rejoin_command(other.name);
}

finding compare_replicas(const self_description& self, const self_description& other) {
  using enum finding::kind;
  if (auto blocker = find_blocker(self, other)) return {roles_conflict, *std::move(blocker)};
  const auto found = lineage::compare(self.history, other.history);
  if (!found.has_same_database()) return {agree};
  const bool has_started_as_master = other.phase == phase::serving || other.phase == phase::stepped_down;
  const bool is_clone = self.role == role::master && found.has_same_terms();
  if (has_started_as_master && (is_clone || found.copy == lineage::copy_side::other) &&
      (self.phase == phase::serving || self.phase == phase::active)) {
    return {roles_conflict,
            "a second master runs under this name on a restored or cloned database; " +
                (other.name == self.name ? "stop it" : "stop it, or run " + rejoin_command(other.name))};
  }
  if (!self.evidence.digest || !other.evidence.digest) return {agree};
  if (other.history.last != found.fork || self.history.last != found.fork) return {rows_not_comparable};
  if (self.evidence.digest == other.evidence.digest) return {agree};
  return {
      rows_differ,
      fmt::format("its rows differ from those of '{}' after the same change; compare their `muster db export`, and "
                  "then run {} or {} for the replica with the wrong data; if that is the master, first promote a slave",
                  self.name, rejoin_command(other.name), rejoin_command(self.name))};
}

}  // namespace

void divergence_reports::observe(const self_description& other, instant now) {
  std::erase_if(by_incarnation_, [&](const auto& entry) {
    // Drop the report about a slave that has restarted, because it may have the right data now.
    const bool is_replaced = entry.second.name == other.name && other.name != shared_.options.name &&
                             entry.first != other.incarnation && other.role == role::slave;
    return now >= entry.second.ends_at || is_replaced;
  });
  if (!shared_.history().has_database()) return;
  const auto [found, text] = compare_replicas(shared_.describe_self(), other);
  const bool is_known = found != finding::kind::rows_not_comparable;
  const auto earlier = by_incarnation_.find(other.incarnation);
  const bool is_over =
      is_known ? found == finding::kind::agree : earlier != by_incarnation_.end() && !earlier->second.is_about_rows;
  if (is_over) {
    by_incarnation_.erase(other.incarnation);
    return;
  }
  if (is_known && !by_incarnation_.contains(other.incarnation) &&
      by_incarnation_.size() < shared_.options.known_replicas_max) {
    const auto message = text + shared_.location_suffix(other);
    by_incarnation_[other.incarnation] = {other.name, message, found == finding::kind::rows_differ, now};
    shared_.report(event_kind::data_differs, other.name, message);
  }
  // Keep the report for two announce intervals, because a master announces itself at least every 1.5 intervals.
  if (const auto known = by_incarnation_.find(other.incarnation); known != by_incarnation_.end()) {
    known->second.ends_at = now + 2 * shared_.options.announce_interval;
  }
}

std::map<std::string, std::string> divergence_reports::current(instant now) const {
  std::map<std::string, std::string> out;
  for (const auto& [incarnation, one] : by_incarnation_) {
    if (now < one.ends_at) out.emplace(one.name, one.message);
  }
  return out;
}

}  // namespace muster::grid::replication
