#include "muster/grid/services/agents/report_table.hpp"

#include <algorithm>
#include <memory>
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/registration_rules.hpp"

namespace muster::grid::services::agents {
namespace {

/// Agents that stop responding within this time count as failing together. Their pings are not synchronised, so the
/// timeouts caused by one partition can be up to a second apart.
constexpr duration loss_gap_max = std::chrono::seconds{2};
/// How long the replica still counts as partitioned after the first machine has returned, because the others reconnect
/// one by one.
constexpr duration return_time_max = std::chrono::seconds{5};
constexpr duration removal_retry_interval = std::chrono::seconds{1};

}  // namespace

result<void> report_table::handle_report(const std::string& agent, versioned_report received, instant now) {
  auto& report = received.report;
  restore(agent, now);
  const bool is_new = !agents_.contains(agent);
  if ((is_new || report.is_whole) && !(report.is_whole && report.host)) {
    return fail(errc::invalid_argument,
                "the agent's first report does not contain its full state; check that the agent and the replica run "
                "compatible versions of Muster");
  }
  if (is_new && agents_.size() >= agents_max) {
    return fail(errc::limit_exceeded,
                "the replica cannot accept another agent, because it has reached its limit of {} agents", agents_max);
  }
  if (report.host) {
    report.host->name = agent;  // use the name that the session has verified
    report.host->role = std::max(report.host->role, catalog::host_role::agent);
    if (auto valid = check_rules(*report.host); !valid) return valid;
  }
  auto& known = agents_[agent];
  known.version = received.version;
  if (is_new) note_heard(agent, now);
  if (report.is_whole && !is_new) {
    known.has_session = true;
    known.is_leaving = false;
    set_silent(agent, known, /*is_silent=*/false, now);
    set_deadline(agent, known, instant_never);
  }
  auto shown = is_new ? catalog::hosted{} : *shown_.get(agent);
  if (report.host && (is_new || *report.host != known.host)) {
    known.host = *std::move(report.host);
    shown.host = with_presence(known.host, !known.is_silent);
  }
  if (report.is_whole) note_presence(agent, known);
  show_instances(agent, std::move(report), shown);
  shown_.put(agent, std::move(shown));
  if (is_new && wait_) wait_->handle_arrival(agent, now);
  return {};
}

void report_table::show_instances(const std::string& agent, machine_report report, catalog::hosted& shown) {
  if (report.is_whole) shown.instances = {};
  for (const auto& id : report.removed) shown.instances.erase(id);
  for (auto& record : report.changed) {
    auto valid = check_rules(record);
    shown.instances.erase(record.instance.id);
    if (valid && shown.instances.size() >= catalog::agent_instances_max) {
      valid =
          fail(errc::limit_exceeded, "the agent has too many instances; the limit is {}", catalog::agent_instances_max);
    }
    if (valid) {
      const auto content = std::make_shared<const catalog::registration>(std::move(record));
      shown.instances.put(content->instance.id, {content});
    } else {
      events_.push_back(event{severity::warning, "instance_ignored"}
                            .with("node", agent)
                            .with("message", "this replica ignores an instance that the agent has reported: " +
                                                 valid.error().message));
    }
  }
}

void report_table::restore(const std::string& agent, instant now) {
  auto hidden = hidden_.extract(agent);
  if (hidden.empty()) return;
  auto& [known, shown] = hidden.mapped();
  if (known.is_silent) ++silent_count_;
  shown_.put(agent, std::move(shown));
  // Set a deadline, at which the agent is removed again unless it has answered a ping.
  set_deadline(agent, agents_.emplace(agent, std::move(known)).first->second, now + grace);
}

void report_table::handle_leave_notice(const std::string& agent) {
  const auto found = agents_.find(agent);
  if (found == agents_.end()) return;
  found->second.is_leaving = true;
  note_presence(agent, found->second);
}

void report_table::forget(const std::string& agent) {
  if (const auto found = agents_.find(agent); found != agents_.end() && found->second.is_silent) remove(agent);
}

void report_table::note_presence(const std::string& agent, const entry& known) {
  // Report another server agent as `gone`, so that it never counts as a lost agent: its failure is already reported as
  // a missing replica.
  const bool is_gone = known.is_leaving || (known.host.role == catalog::host_role::server && agent != own_name_);
  const auto otherwise = known.is_silent ? presence::lost : presence::heard;
  presence_changes_.push_back({agent, is_gone ? presence::gone : otherwise});
}

void report_table::handle_silence(const std::string& agent, bool is_silent, instant now) {
  if (!is_silent) restore(agent, now);
  const auto found = agents_.find(agent);
  if (found == agents_.end()) return;
  auto& known = found->second;
  // Treat an agent that has announced its shutdown as disconnected rather than failed, even if its pings time out
  // before its session closes.
  if (is_silent && known.is_leaving) return begin_grace(agent, known, now);
  set_silent(agent, known, is_silent, now);
  is_silent ? note_missed_pings(agent, now) : set_deadline(agent, known, instant_never);
}

void report_table::note_missed_pings(const std::string& agent, instant now) {
  if (agent == own_name_) return;
  if (now > std::exchange(last_loss_at_, now) + loss_gap_max && !is_partitioned_) lost_together_.clear();
  lost_together_.insert(agent);
  const auto proves_network = [&](const auto& other) {
    const auto& known = other.second;
    const bool has_just_closed = !known.has_session && known.deadline - grace > now - loss_gap_max;
    return other.first != own_name_ && !known.is_silent && (known.has_session || has_just_closed);
  };
  if (lost_together_.size() < 2 || std::ranges::any_of(agents_, proves_network)) return;
  is_partitioned_ = true;
  partition_ends_at_ = instant_never;
}

void report_table::note_heard(const std::string& agent, instant now) {
  if (agent == own_name_) return;
  lost_together_.erase(agent);
  if (is_partitioned_) partition_ends_at_ = std::min(partition_ends_at_, now + return_time_max);
}

void report_table::handle_closed(const std::string& agent, instant now) {
  hidden_.erase(agent);
  const auto found = agents_.find(agent);
  if (found == agents_.end()) return;
  auto& known = found->second;
  known.has_session = false;
  if (!known.is_silent || known.is_leaving) begin_grace(agent, known, now);
}

void report_table::begin_grace(const std::string& agent, entry& known, instant now) {
  set_deadline(agent, known, std::min(known.deadline, now + grace));
}

void report_table::handle_tick(instant now) {
  if (wait_ && now >= wait_->end()) wait_.reset();
  if (now >= partition_ends_at_) {
    partition_ends_at_ = instant_never;
    is_partitioned_ = false;
  }
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    const auto agent = deadlines_.begin()->second;
    auto& known = agents_.at(agent);
    if (is_partitioned_ && known.is_silent) {
      set_deadline(agent, known, now + removal_retry_interval);
    } else if (known.is_silent || known.is_leaving) {
      remove(agent);
    } else {
      set_silent(agent, known, /*is_silent=*/true, now);
    }
  }
}

instant report_table::next_deadline() const noexcept {
  return std::min({wait_ ? wait_->end() : instant_never, partition_ends_at_,
                   deadlines_.empty() ? instant_never : deadlines_.begin()->first});
}

machine_stamp report_table::stamp_of(const std::string& agent) const {
  const auto found = agents_.find(agent);
  if (found == agents_.end()) return {agent};
  const auto& known = found->second;
  const auto unless_silent = known.has_session ? contact_state::heard : contact_state::closed;
  return {agent, known.is_silent ? contact_state::silent : unless_silent, known.version};
}

std::vector<std::string> report_table::names_heard() const {
  std::vector<std::string> out;
  for (const auto& [agent, known] : agents_) {
    if (!known.is_silent) out.push_back(agent);
  }
  MUSTER_INVARIANT(out.size() == agents_heard(), "the silent agents are counted");
  return out;
}

std::uint64_t report_table::digest() const {
  std::uint64_t out = 0;
  for (const auto& agent : names_heard()) out ^= hash_of_name(agent);
  return out;
}

void report_table::set_silent(const std::string& agent, entry& known, bool is_silent, instant now) {
  if (std::exchange(known.is_silent, is_silent) == is_silent) return;
  is_silent ? ++silent_count_ : --silent_count_;
  if (!is_silent) note_heard(agent, now);
  note_presence(agent, known);
  set_deadline(agent, known, is_silent ? now + remove_after_ : instant_never);
  shown_.put(agent, {with_presence(known.host, !is_silent), shown_.get(agent)->instances});
  events_.push_back((is_silent ? event{severity::warning, "agent_failed"} : event{severity::info, "agent_returned"})
                        .with("node", agent));
  if (is_silent) {
    events_.back().with("message",
                        "the agent does not respond, so its instances are critical; check its process and the network");
  }
}

void report_table::set_deadline(const std::string& agent, entry& known, instant deadline) {
  deadlines_.erase({std::exchange(known.deadline, deadline), agent});
  if (deadline != instant_never) deadlines_.emplace(deadline, agent);
}

void report_table::remove(const std::string& agent) {
  const auto known = std::move(agents_.extract(agent).mapped());
  deadlines_.erase({known.deadline, agent});
  if (known.is_silent) --silent_count_;
  if (known.has_session) hidden_.try_emplace(agent, known, *shown_.get(agent));
  shown_.erase(agent);
  MUSTER_INVARIANT(shown_.size() == agents_.size() && silent_count_ <= agents_.size(), "each known agent is shown");
  // Stop assuming a partition once fewer than two of the machines that failed together are left. By removing them, an
  // operator confirms that they are really dead.
  if (lost_together_.erase(agent) != 0 && lost_together_.size() < 2) is_partitioned_ = false;
  events_.push_back(event{severity::info, known.is_leaving ? "agent_left" : "agent_removed"}.with("node", agent));
}

}  // namespace muster::grid::services::agents
