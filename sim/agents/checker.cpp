#include "sim/agents/checker.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <chrono>

namespace muster::sim::agents {
namespace {

using grid::catalog::health;
using grid::services::service;
using grid::services::agents::agent_snapshot;

/// Enough to reconnect, to notice silence, for the grace to end, and to change the source.
constexpr duration settling_time = std::chrono::seconds{8};
/// The same, and a comparison of the lists of live agents.
constexpr duration confirmation_time = std::chrono::seconds{14};
/// The manual's limit for detecting a failed agent while a replica is starting.
constexpr duration detection_time_at_start = std::chrono::seconds{11};
constexpr duration spreading_time = std::chrono::milliseconds{200};
/// Two writes of the slowest disk, and the wait for the source.
constexpr duration answer_time_max = std::chrono::seconds{7};
/// The TTL, and a renewal or a probe.
constexpr duration health_time_max = std::chrono::seconds{6};

std::uint16_t version_in(const grid::catalog::hosted& local, const std::string& key) {
  if (const auto* found = local.instances.get(key)) return found->content->instance.port;
  for (const auto& [check, last] : local.host->checks) {
    if (check.id == key) return static_cast<std::uint16_t>(std::stoi(check.notes));
  }
  return 0;
}

health status_on(const grid::catalog::host& host, const grid::catalog::registration& record) {
  const auto* worst = grid::catalog::worst_of(host.checks);
  return std::max(record.status(), worst != nullptr ? worst->last.status : health::passing);
}

bool have_same_content(const service& left, const service& right) {
  if (left.instances.size() != right.instances.size()) return false;
  for (const auto& entry : left.instances) {
    const auto& one = entry.value;
    const auto* other = right.instances.get(entry.name);
    if (other == nullptr || *other->record != *one.record || *other->host != *one.host) return false;
  }
  return true;
}

}  // namespace

void checker::require(bool holds, std::size_t agent, std::string_view problem, std::string_view subject) {
  if (holds || !violation_.empty()) return;
  violation_ = fmt::format("{}: {}{}{}", name_of(at_agent, agent), problem, subject.empty() ? "" : ": ", subject);
}

// --- What happens ---

void checker::on_started(std::size_t agent, const std::shared_ptr<const agent_snapshot>& first, bool remembers) {
  histories_.record(first->snapshot.local);
  if (!remembers) histories_.forget_reader(agent);
  auto& self = agents_.at(agent);
  self.keys.try_emplace(std::string{steady}, key_state{.answered = {.version = 1}});
  for (auto& [key, state] : self.keys) {
    const auto found = version_in(first->snapshot.local, key);
    const auto answered_ticket = state.answered.ticket;
    const bool was_unanswered = std::ranges::any_of(
        state.unanswered, [&](const auto& entry) { return entry.first > answered_ticket && entry.second == found; });
    require(found == state.answered.version || was_unanswered, agent, "a restart has lost an answered edit", key);
    state = {.answered = {0, found}, .is_healthy = state.is_healthy, .changed_at = clock_.now()};
  }
  self = {.known = first, .keys = std::move(self.keys), .changed_at = clock_.now()};
}

void checker::on_stopped(std::size_t agent, bool is_clean) {
  auto& self = agents_.at(agent);
  self.has_left = is_clean;
  for (std::size_t replica = 0; replica < options_.replicas; ++replica) {
    self.has_left &= contact_of(agent, replica) == contact::heard;
  }
  self.known = nullptr;
  self.changed_at = clock_.now();
}

void checker::on_serving(std::size_t replica, bool serves) {
  serves_since_.at(replica) = serves ? std::optional{clock_.now()} : std::nullopt;
}

void checker::on_edit(std::size_t agent, std::uint64_t ticket, const std::string& key, std::uint16_t version) {
  auto& self = agents_.at(agent);
  self.calls.emplace(ticket, call{key, clock_.now(), /*is_edit=*/true});
  auto& state = self.keys[key];
  state.unanswered.emplace(ticket, version);
  state.has_reported_failure = false;
  state.changed_at = clock_.now();
}

void checker::on_report(std::size_t agent, std::uint64_t ticket, const std::string& id, health status) {
  auto& self = agents_.at(agent);
  self.calls.emplace(ticket, call{id, clock_.now(), /*is_edit=*/false});
  self.keys[id].has_reported_failure = status == health::critical;
}

void checker::on_answer(std::size_t agent, std::uint64_t ticket, bool has_succeeded) {
  auto& self = agents_.at(agent);
  const auto found = self.calls.extract(ticket);
  if (found.empty()) return require(false, agent, "a caller has got a second answer");
  auto& state = self.keys.at(found.mapped().key);
  if (!found.mapped().is_edit) {
    state.has_reported_failure &= has_succeeded;
    return;
  }
  const auto version = state.unanswered.extract(ticket).mapped();
  if (has_succeeded && ticket > state.answered.ticket) state.answered = {ticket, version};
  if (!has_succeeded) state.changed_at = clock_.now();
}

void checker::on_program(std::size_t agent, const std::string& id, bool is_healthy) {
  auto& state = agents_.at(agent).keys[id];
  state.is_healthy = is_healthy;
  state.changed_at = clock_.now();
}

void checker::on_want(std::size_t agent, const std::string& topic) {
  agents_.at(agent).wanted_since.try_emplace(topic, clock_.now());
}

// --- After each turn ---

void checker::on_turn(std::size_t agent, const std::shared_ptr<const agent_snapshot>& next, std::size_t inputs) {
  auto& self = agents_.at(agent);
  if (next) {
    const auto before = std::exchange(self.known, next);
    if (!before->snapshot.local.instances.is_same_as(next->snapshot.local.instances) ||
        before->snapshot.local.host != next->snapshot.local.host) {
      self.changed_at = clock_.now();
      histories_.record(next->snapshot.local);
    }
    const auto older = histories_.find_regression(agent, *next);
    require(older.empty(), agent, "it shows an older state after a newer one", older);
    check_indices(agent, before->snapshot.services, next->snapshot.services, inputs);
    if (options_.is_gentle) check_steadiness(agent);
  }
  check_own(agent);
}

void checker::check_own(std::size_t agent) {
  const auto& self = agents_.at(agent);
  const auto& local = self.known->snapshot.local;
  for (const auto& [key, state] : self.keys) {
    auto last = state.answered;
    if (!state.unanswered.empty() && state.unanswered.rbegin()->first > last.ticket) {
      last.version = state.unanswered.rbegin()->second;
    }
    require(version_in(local, key) == last.version, agent, "it does not show the last edit that it has accepted", key);
    const auto* found = state.has_reported_failure ? local.instances.get(key) : nullptr;
    require(found == nullptr || found->content->status() == health::critical, agent, "a failure is taken back", key);
  }
}

void checker::check_indices(std::size_t agent, const grid::services::view& before, const grid::services::view& after,
                            std::size_t inputs) {
  require(after.index >= before.index && after.catalog_index >= before.catalog_index, agent, "an index has fallen");
  for (const auto* view : {&before, &after}) {
    for (const auto& entry : view->by_name) {
      const auto* old_one = before.by_name.get(entry.name);
      const auto* next = after.by_name.get(entry.name);
      if (old_one == next) continue;
      const auto old_index = before.index_of(entry.name);
      const auto index = after.index_of(entry.name);
      if (old_one != nullptr && next != nullptr && have_same_content(*old_one, *next)) {
        require(index == old_index || (inputs > 1 && index > old_index), agent, "only the index has changed",
                entry.name);
      } else {
        require(index > old_index, agent, "the index has not risen with a change", entry.name);
      }
    }
  }
}

void checker::check_steadiness(std::size_t agent) {
  auto& self = agents_.at(agent);
  const auto* shown = self.known->snapshot.services.find(steady);
  if (shown == nullptr) return require(false, agent, "its own steady instance is gone");
  std::set<std::string> passing;
  for (const auto* one : shown->callable(health::passing)) passing.insert(one->host_name());
  for (std::size_t owner = 0; owner < agents_.size(); ++owner) {
    const auto name = name_of(at_agent, owner);
    const bool may_fail = has_node_checks(owner) || is_isolated(owner);
    require(may_fail || passing.contains(name) || !self.steady_hosts.contains(name), agent, "a healthy instance flaps",
            name);
  }
  // What comes from the disk may be old.
  if (self.known->has_source) self.steady_hosts = std::move(passing);
}

bool checker::is_isolated(std::size_t agent) const {
  return isolation_ && isolation_->server == agent && clock_.now() < isolation_->end + settling_time;
}

// --- What must happen in time ---

std::size_t checker::check_progress() {
  std::size_t judged = 0;
  for (std::size_t reader = 0; reader < agents_.size(); ++reader) {
    const auto& self = agents_[reader];
    if (!self.known) continue;
    require(self.calls.empty() || clock_.now() < self.calls.begin()->second.made_at + answer_time_max, reader,
            "a caller has got no answer");
    check_health(reader);
    if (is_isolated(reader)) {
      const bool has_noticed = clock_.now() > isolation_->start + settling_time && clock_.now() < isolation_->end;
      require(!has_noticed || !self.known->has_source, reader, "it is cut off, and does not say that it is stale");
      continue;
    }
    for (std::size_t owner = 0; owner < agents_.size(); ++owner) {
      const auto expected = owner == reader ? contact::heard : contact_between(reader, owner);
      if (expected == contact::unsettled) continue;
      if (owner != reader && clock_.now() < agents_[owner].changed_at + spreading_time) continue;
      check_mirror(reader, owner, expected);
      ++judged;
    }
  }
  return judged;
}

void checker::check_health(std::size_t agent) {
  const auto& self = agents_.at(agent);
  for (const auto& [key, state] : self.keys) {
    const auto* found = self.known->snapshot.local.instances.get(key);
    if (found == nullptr || clock_.now() < state.changed_at + health_time_max) continue;
    require((found->content->status() == health::passing) == state.is_healthy, agent, "its health is wrong", key);
  }
}

checker::contact checker::contact_of(std::size_t agent, std::size_t replica) const {
  const auto& [is_cut_towards, changed_at] = network_.between(agent, replica);
  const auto& serves_since = serves_since_.at(replica);
  const auto age = clock_.now() - std::max(changed_at, serves_since.value_or(instant{}));
  const auto& self = agents_.at(agent);
  if (age < settling_time || !serves_since) return contact::unsettled;
  if (self.known && !is_cut_towards[at_replica]) return is_cut_towards[at_agent] ? contact::unsettled : contact::heard;
  // A cut soon after the stop may have held the leave notice back.
  const bool has_left = self.has_left && changed_at == self.changed_at;
  return has_left || age > settling_time + options_.remove_after ? contact::removed : contact::lost;
}

checker::contact checker::contact_between(std::size_t reader, std::size_t owner) const {
  std::set<contact> found;
  instant changed_at{};
  instant lost_at{};
  bool has_starting_replica = false;
  for (std::size_t replica = 0; replica < options_.replicas; ++replica) {
    const auto& path = network_.between(reader, replica);
    changed_at = std::max({changed_at, path.changed_at, network_.between(owner, replica).changed_at,
                           serves_since_[replica].value_or(instant{})});
    const bool is_out_of_reach = !serves_since_[replica] || path.is_cut_towards[at_agent];
    has_starting_replica |= !serves_since_[replica] && network_.is_up(at_replica, replica);
    if (is_out_of_reach && clock_.now() >= path.changed_at + settling_time) continue;
    lost_at = std::max(lost_at, network_.between(owner, replica).changed_at);
    found.insert(contact_of(reader, replica) == contact::heard ? contact_of(owner, replica) : contact::unsettled);
  }
  // "The failure is detected after about 5 s, or up to 6 s later while a replica is starting."
  const bool may_be_undetected = has_starting_replica && clock_.now() < lost_at + detection_time_at_start;
  if (may_be_undetected && found == std::set{contact::lost}) return contact::unsettled;
  if (found.size() > 1 && found.contains(contact::heard) && !found.contains(contact::unsettled)) {
    return clock_.now() >= changed_at + confirmation_time ? contact::heard : contact::unsettled;
  }
  if (found == std::set{contact::lost, contact::removed}) return contact::lost;
  return found.size() == 1 ? *found.begin() : contact::unsettled;
}

void checker::check_mirror(std::size_t reader, std::size_t owner, contact expected) {
  const auto& self = agents_.at(reader);
  const auto& view = self.known->snapshot.services;
  const auto name = name_of(at_agent, owner);
  require(owner == reader || self.known->has_source, reader, "it reaches a replica, but has no source");
  const auto is_due = [&](const std::string& topic) {
    const auto wanted = self.wanted_since.find(topic);
    const bool is_wanted = wanted != self.wanted_since.end() && clock_.now() > wanted->second + spreading_time;
    return owner == reader || is_wanted || self.known->topics.get(grid::services::agents::everything) != nullptr;
  };
  std::map<std::string, const grid::services::instance*> shown;
  for (const auto& entry : view.by_name) {
    if (!is_due(entry.name)) continue;
    for (const auto* one : entry.value.sorted()) {
      if (one->host_name() != name) continue;
      require(shown.emplace(one->id(), one).second, reader, "an instance is in two services", name);
      require(expected != contact::removed, reader, "a silent agent is not removed", name);
      require(expected != contact::lost || one->verdict.status == health::critical, reader, "a silent agent passes",
              name);
    }
  }
  if (expected != contact::heard) return;
  const auto& local = agents_.at(owner).known->snapshot.local;
  for (const auto& entry : local.instances) {
    const auto& record = *entry.value.content;
    require(view.has(record.instance.name), reader, "the mirror lacks a service", record.instance.name);
    if (!is_due(record.instance.name)) continue;
    const auto found = shown.extract(entry.name);
    require(
        found && *found.mapped()->record == record && found.mapped()->verdict.status == status_on(*local.host, record),
        reader, "the mirror differs from the owner", name + "/" + entry.name);
  }
  require(shown.empty(), reader, "the mirror has more than the owner", name);
}

}  // namespace muster::sim::agents
