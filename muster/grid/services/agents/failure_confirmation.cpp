#include "muster/grid/services/agents/failure_confirmation.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <tuple>
#include <utility>
#include "muster/grid/services/agents/differences.hpp"

namespace muster::grid::services::agents {
namespace {

/// How long a replica needs to notice that it is partitioned, given that its sessions time out up to a second apart.
constexpr duration partition_notice_time = std::chrono::milliseconds{1500};
constexpr duration confirmer_wait_max = std::chrono::seconds{6};
/// How long a replica must report a machine as alive with an older incarnation before the agent believes it, unless the
/// agent already shows that machine as unresponsive. A dead process is never reported as alive for this long, so the
/// process must be a new one whose clock was set back.
constexpr duration incarnation_proof_time = std::chrono::seconds{10};
/// How long the hashes of two replicas' agent lists must differ before the agent requests the full lists. Brief
/// differences are normal: replicas notice an arrival or a failure at different times, and report only once a second.
constexpr duration list_request_delay = std::chrono::seconds{2};
constexpr duration list_request_delay_max = std::chrono::seconds{15};
/// Limits how many machines the agent verifies with other replicas because the replica that it reads from does not list
/// them. If that replica lacks more, the agent will soon switch to another one anyway.
constexpr std::size_t suspects_from_lists_max = 1024;

}  // namespace

void failure_confirmation::handle(link_id link, machine_status given, instant now) {
  const auto found = confirmers_.find(link);
  const auto& machine = given.stamp.name;
  if (found == confirmers_.end() || !found->second.asked.contains(machine)) return;
  auto& statements = found->second.statements;
  auto& update = given.update;
  if (update.is_whole) statements[machine] = {.since = now};
  if (!statements.contains(machine)) return;  // ignore a late update from an earlier subscription
  auto& [snapshot, since, is_shown] = statements.at(machine);
  const auto before = std::exchange(snapshot.stamp, given.stamp);
  if (before.contact_state != given.stamp.contact_state ||
      before.version.incarnation != given.stamp.version.incarnation) {
    since = now;
  }
  is_shown = false;
  for (auto& [service, key] : update.removed) snapshot.instances.erase({std::move(service), std::move(key)});
  for (auto& [at, one] : take_instances(update)) {
    if (one.machine() == machine) snapshot.instances.insert_or_assign(std::move(at), std::move(one));
  }
  if (!update.removed_hosts.empty()) snapshot.host = nullptr;
  for (auto& host : update.changed_hosts) snapshot.host = std::make_shared<const catalog::host>(std::move(host));
}

void failure_confirmation::handle(link_id link, const live_agents& given) {
  if (!confirmers_.contains(link)) return;
  confirmers_.at(link).heard.emplace(given.heard.begin(), given.heard.end());
  const auto source = confirmers_.find(replicas_.source().value_or(link_id{}));
  if (source == confirmers_.end() || !source->second.heard) return;
  for (auto& [other, one] : confirmers_) {
    if (other == source->first || !one.heard) continue;
    for (const auto& machine : *one.heard) {
      const bool has_room = mirror_.suspects().size() < suspects_from_lists_max;
      if (has_room && !source->second.heard->contains(machine)) mirror_.suspect(machine);
    }
    one.heard.reset();
  }
}

std::vector<outgoing> failure_confirmation::advance(instant now) {
  deadline_ = instant_never;
  std::erase_if(confirmers_, [this](const auto& entry) { return !replicas_.has(entry.first); });
  if (!replicas_.is_source_heard()) return {};
  const auto present = replicas_.confirmers(now);
  for (const auto& [link, digest] : present) confirmers_.try_emplace(link);
  const bool can_source_confirm = present.contains(*replicas_.source());
  const auto suspects = mirror_.suspects();
  for (const auto& machine : suspects) {
    if (!can_source_confirm || decide(machine, present, now)) mirror_.settle(machine);
  }
  std::vector<outgoing> messages;
  request_live_agents(can_source_confirm ? present : confirmer_list{}, now, messages);
  for (const auto& [link, digest] : present) ask(link, messages);
  return messages;
}

void failure_confirmation::ask(link_id link, std::vector<outgoing>& messages) {
  auto& [asked, statements, heard] = confirmers_.at(link);
  const auto& suspects = mirror_.suspects();
  change_machine_watches changes;
  std::ranges::set_difference(asked, suspects, std::back_inserter(changes.dropped));
  std::ranges::set_difference(suspects, asked, std::back_inserter(changes.added));
  if (changes.dropped.empty() && changes.added.empty()) return;
  for (const auto& machine : changes.dropped) statements.erase(machine);
  asked = {suspects.begin(), suspects.end()};
  messages.push_back({{link}, encode(std::move(changes))});
}

bool failure_confirmation::decide(const std::string& machine, const confirmer_list& present, instant now) {
  const auto source = *replicas_.source();
  const auto rank = [&](const statement& one, link_id link) {
    const auto& stamp = one.snapshot.stamp;
    return std::tuple{stamp.contact_state, link == source, stamp.version};
  };
  statement* of_source = nullptr;
  statement* best = nullptr;
  link_id best_link;
  bool have_all_answered = true;
  bool is_silent_for_all = true;
  for (const auto& [link, digest] : present) {
    auto& statements = confirmers_.at(link).statements;
    const auto found = statements.find(machine);
    have_all_answered &= found != statements.end();
    if (found == statements.end()) continue;
    auto& one = found->second;
    if (link == source) of_source = &one;
    if (one.snapshot.stamp.contact_state < contact_state::closed) continue;
    is_silent_for_all = false;
    if (!is_recent_enough(one, now) || (best != nullptr && rank(one, link) < rank(*best, best_link))) continue;
    best = &one;
    best_link = link;
  }
  if (best == nullptr) {
    return have_all_answered && is_silent_for_all && accept_silence(*of_source, present.size() == 1, now);
  }
  if (best->snapshot.stamp.contact_state != contact_state::heard && !have_all_answered) return false;
  const auto* shown = mirror_.stamps().get(machine);
  if (best == of_source || !best->is_shown || shown == nullptr || *shown != best->snapshot.stamp) {
    best->is_shown = mirror_.show(best->snapshot, best == of_source);
  }
  return best == of_source;
}

bool failure_confirmation::is_recent_enough(const statement& heard, instant now) {
  const auto& told = heard.snapshot.stamp;
  const auto* shown = mirror_.stamps().get(told.name);
  if (shown == nullptr || told.version >= shown->version) return true;
  if (told.version.incarnation == shown->version.incarnation) return false;
  return shown->contact_state == contact_state::silent || is_due(heard.since + incarnation_proof_time, now);
}

bool failure_confirmation::accept_silence(const statement& of_source, bool is_only_confirmer, instant now) {
  const auto& told = of_source.snapshot.stamp;
  const auto* shown = mirror_.stamps().get(told.name);
  if (shown != nullptr && replicas_.is_source_doubted()) return false;
  if (told.contact_state == contact_state::silent && shown != nullptr) {
    if (replicas_.is_source_partitioned()) return false;
    // Before treating the machine as failed, wait for replicas that may still connect. Perhaps only one replica's link
    // to the machine is broken, and those that can reach it are being reloaded.
    if (shown->contact_state >= contact_state::closed && !is_due(replicas_.confirmers_due_at(now), now)) return false;
    const bool may_be_partitioned = is_only_confirmer && replicas_.is_source_own();
    if (may_be_partitioned && !is_due(of_source.since + partition_notice_time, now)) return false;
    if (told.version < shown->version) {
      mirror_.show_as_silent(told.name);
      return false;
    }
  }
  // Wait for another replica before removing the machine, because a replica that has just started knows only the
  // machines that can reach it.
  const bool is_doubtful =
      told.contact_state == contact_state::absent && shown != nullptr && shown->contact_state >= contact_state::closed;
  if (is_doubtful && replicas_.awaits_confirmer(now) && !is_due(of_source.since + confirmer_wait_max, now)) {
    return false;
  }
  mirror_.show(of_source.snapshot, /*is_from_source=*/true);
  // Force a new comparison of the replicas' agent lists. The silent machine may have reconnected to another replica
  // between two of that replica's reports. The hash of that replica's list is then unchanged, and would not trigger a
  // comparison.
  differences_.clear();
  return true;
}

bool failure_confirmation::is_due(instant time, instant now) {
  if (now < time) deadline_ = std::min(deadline_, time);
  return now >= time;
}

void failure_confirmation::request_live_agents(const confirmer_list& present, instant now,
                                               std::vector<outgoing>& messages) {
  confirmer_list differences;
  for (const auto& [link, digest] : present) {
    if (const auto difference = digest ^ present.at(*replicas_.source()); difference != 0) {
      differences.emplace(link, difference);
    }
  }
  if (differences.empty()) {
    list_request_at_ = list_request_latest_ = instant_never;
  } else if (differences != differences_) {
    list_request_latest_ = std::min(list_request_latest_, now + list_request_delay_max);
    list_request_at_ = std::min(list_request_latest_, now + list_request_delay);
  }
  differences_ = std::move(differences);
  if (!is_due(list_request_at_, now)) return;
  list_request_at_ = list_request_latest_ = instant_never;
  std::vector<link_id> links{*replicas_.source()};
  for (const auto& [link, difference] : differences_) links.push_back(link);
  for (auto& [link, one] : confirmers_) one.heard.reset();
  messages.push_back({std::move(links), encode(live_agents_request{})});
}

}  // namespace muster::grid::services::agents
