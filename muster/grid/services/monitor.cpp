#include "muster/grid/services/monitor.hpp"

#include <algorithm>
#include <limits>
#include "muster/base/duration_text.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::services {
namespace {

using catalog::adapter_verdict;
using catalog::health;
using std::chrono::milliseconds;

constexpr duration monitor_tick_interval = milliseconds{500};
/// A gap between ticks that is longer than this counts as a stall: the process was paused or waited for its disk. It
/// may have missed TTL renewals, so the TTLs restart.
constexpr duration stall_min = milliseconds{1500};
/// Limits the restarts of a TTL after stalls. Otherwise a master that stalls often would never let a long TTL expire.
constexpr int grants_max = 3;
constexpr duration retry_delay = milliseconds{100};
/// Staggers the checks: each one's first probe starts this long after the previous one's, modulo the check's interval.
/// No usual interval is a multiple of 101 ms, so the start times do not coincide.
constexpr duration probe_spacing = milliseconds{101};
/// How long a check that cannot be run keeps passing. Then it turns into a warning, because its last result is too old.
constexpr duration unchecked_time_max = std::chrono::minutes{1};
constexpr int probes_at_once = 5;
constexpr std::size_t pending_proposals_max = 2048;
constexpr std::size_t running_probes_max = 2048;
constexpr std::int64_t timeout_ms_default = 10'000;
constexpr std::int64_t timeout_ms_max = 60'000;
constexpr std::uint16_t adapter_failures = 3;

std::string watch_key(std::string_view id, bool is_of_adapter = false) {
  return (is_of_adapter ? "a" : "c") + std::string{id};
}

std::vector<catalog::descriptor::health_check> targets_of(const catalog::adapter& adapter) {
  std::vector<catalog::descriptor::health_check> out;
  for (const auto& endpoint : catalog::ip_endpoints_of(catalog::trusted_view(adapter.proxy()))) {
    if (!endpoint.uses_tcp()) continue;
    out.push_back({catalog::descriptor::check_protocol::tcp, std::string{endpoint.host},
                   static_cast<std::uint16_t>(endpoint.port)});
  }
  return out;
}

catalog::judge_adapter judgement_of(const catalog::adapter& adapter, adapter_verdict found, std::string reason) {
  return {std::string{adapter.id()}, {adapter.proxy().begin(), adapter.proxy().end()}, found, std::move(reason)};
}

/// If the edit reports a check or an adapter as alive, returns its key in `watches_`. Otherwise returns an empty
/// string.
std::string revived_by(const catalog::service_edit& edit) {
  const auto* report = std::get_if<catalog::report_check>(&edit);
  if (report != nullptr && report->status != health::critical) return watch_key(report->id);
  const auto* judged = std::get_if<catalog::judge_adapter>(&edit);
  const bool is_alive = judged != nullptr && judged->verdict == adapter_verdict::alive;
  return is_alive ? watch_key(judged->id, /*is_of_adapter=*/true) : "";
}

std::string subject_of(const catalog::state& stored, const catalog::service_edit& edit) {
  if (const auto* added = std::get_if<catalog::put_check>(&edit)) return added->instance;
  auto id = summary_of(edit).subject;
  const bool names_check =
      std::holds_alternative<catalog::report_check>(edit) || std::holds_alternative<catalog::remove_check>(edit);
  const auto* owner = names_check ? stored.services().find_owner_of_check(id) : nullptr;
  return owner != nullptr ? owner->instance.id : id;
}

}  // namespace

bool is_renewal(const catalog::state& stored, const catalog::service_edit& edit) {
  const auto* report = std::get_if<catalog::report_check>(&edit);
  const auto* owner = report != nullptr ? stored.services().find_owner_of_check(report->id) : nullptr;
  if (owner == nullptr) return false;
  const auto& [definition, last] = *owner->find_check(report->id);
  const bool is_first_failure = last.is_initial && last.status == health::critical;
  return definition.kind == catalog::check_kind::ttl && last.status == report->status && !is_first_failure;
}

// --- What is watched ---

void monitor::handle_state(const catalog::state& stored, bool is_master, instant now) {
  now_ = now;
  auto previous = std::exchange(stored_, stored);
  if (std::exchange(is_master_, is_master) != is_master) {
    previous = {};
    timers_.clear();
    watches_.clear();
    unstored_ = {};
    of_ttls_ = of_probes_ = {};
    grant_full_time();
  }
  if (!is_master) return;
  if (watches_.empty()) last_tick_ = now;
  const auto& tables = stored_.services();
  deployment::observation::for_each_difference(previous.services().instances, tables.instances,
                                               [&](const auto* before, const auto* after) {
                                                 if (before != nullptr) {
                                                   for (const auto& check : before->value.content->checks) {
                                                     if (tables.find_owner_of_check(check.definition.id) == nullptr) {
                                                       this->forget(watch_key(check.definition.id));
                                                     }
                                                   }
                                                 }
                                                 if (after == nullptr) return;
                                                 for (const auto& check : after->value.content->checks) {
                                                   if (check.definition.kind == catalog::check_kind::maintenance) {
                                                     continue;
                                                   }
                                                   this->follow({.owner = after->value.content, .check = &check});
                                                 }
                                               });
  if (settings_.adapter_check_interval == duration{}) return;
  const auto on_adapter = [this](std::string_view id, const auto*) { this->follow_adapter(id); };
  deployment::observation::for_each_changed(previous.adapters(), stored_.adapters(), on_adapter);
  deployment::observation::for_each_changed(previous.services().withdrawals, tables.withdrawals, on_adapter);
}

void monitor::follow_adapter(std::string_view id) {
  const auto* adapter = stored_.find_adapter(id);
  if (adapter == nullptr || targets_of(*adapter).empty()) return forget(watch_key(id, /*is_of_adapter=*/true));
  const auto owner = std::make_shared<catalog::registration>();
  owner->instance.id = id;
  auto& check = owner->checks.emplace_back();
  check.definition = {.id = std::string{id},
                      .kind = catalog::check_kind::tcp,
                      .interval_ms = milliseconds{settings_.adapter_check_interval}.count(),
                      .remove_after_ms = milliseconds{settings_.adapter_remove_after}.count(),
                      .failures_before_critical = adapter_failures};
  const bool is_withdrawn = stored_.services().withdrawals.find(id) != nullptr;
  check.last = {.status = is_withdrawn ? health::critical : health::passing, .is_initial = false};
  follow({.owner = owner, .check = &check, .adapter = adapter});
}

void monitor::follow(watch wanted) {
  const auto key = watch_key(wanted.check->definition.id, wanted.adapter != nullptr);
  auto known = watches_.find(key);
  if (known != watches_.end() && known->second.check->definition == wanted.check->definition &&
      known->second.adapter == wanted.adapter) {
    const auto& [check, last] = *wanted.check;
    const bool keeps_status = known->second.check->last.status == last.status;
    if (!keeps_status) known->second.outputs = {last.status, now_};
    const auto* unstored = wanted.adapter ? nullptr : unstored_.get(check.id);
    if (unstored != nullptr && (!keeps_status || *unstored == last)) unstored_.erase(check.id);
    known->second.owner = wanted.owner;
    known->second.check = wanted.check;
  } else {
    forget(key);
    wanted.outputs = {wanted.check->last.status, now_};
    wanted.number = ++last_number_;
    wanted.due_at = now_ + (wanted.has_ttl() ? wanted.interval() : first_probe_delay(wanted) % wanted.interval());
    silence_of(wanted).add(wanted.silent_since);
    known = watches_.emplace(key, std::move(wanted)).first;
  }
  auto& one = known->second;
  one.critical_since = one.shows(health::critical) ? std::min(one.critical_since, now_) : instant_never;
  // Restart the TTL if the check is not critical but has no deadline. That happens when storing a report took longer
  // than the TTL.
  if (one.has_ttl() && one.due_at == instant_never && !one.shows(health::critical)) renew(one);
  arm(one);
}

/// Returns the delay before a check's first probe. A single new check runs immediately. Checks that arrive in bulk, or
/// that a new master inherits, are staggered.
duration monitor::first_probe_delay(const watch& one) {
  if (!one.check->last.is_initial) return probe_spacing * static_cast<std::int64_t>(one.number - 1);
  if (now_ - std::exchange(last_new_probe_at_, now_) > probe_spacing) next_probe_at_ = now_;
  next_probe_at_ = std::max(next_probe_at_, now_) + probe_spacing;
  return std::max(next_probe_at_ - now_ - probes_at_once * probe_spacing, duration{});
}

void monitor::forget(const std::string& key) {
  const auto found = watches_.find(key);
  if (found == watches_.end()) return;
  const auto& one = found->second;
  timers_.erase({one.timer_at, one.number});
  silence_of(one).remove(one.silent_since);
  if (!one.adapter) unstored_.erase(one.check->definition.id);
  watches_.erase(found);
}

// --- Callers and probes ---

std::optional<proposal> monitor::handle_request(catalog::service_edit edit, instant now) {
  now_ = now;
  auto subject = subject_of(stored_, edit);
  if (const auto* report = std::get_if<catalog::report_check>(&edit)) {
    if (const auto found = watches_.find(watch_key(report->id)); found != watches_.end()) {
      renew(found->second);
      if (is_renewal(stored_, edit)) note_output(found->second, report->output);
    }
    // Skip storing a mere TTL renewal, unless a change of the same instance is pending. That change may be the check's
    // expiry, which the renewal must then override.
    if (is_renewal(stored_, edit) && !(is_master_ && pending_proposals_.contains(subject))) return std::nullopt;
  }
  ++pending_proposals_[subject];
  return proposal{std::move(edit), std::move(subject)};
}

void monitor::handle_outcome(const proposal& proposed, bool has_succeeded, instant now) {
  now_ = now;
  is_refused_ = !has_succeeded;
  if (--pending_proposals_.at(proposed.subject) == 0) pending_proposals_.erase(proposed.subject);
  const auto restart = [this](const catalog::service_check& check) {
    const auto found = watches_.find(watch_key(check.definition.id));
    if (found == watches_.end()) return;
    found->second.critical_since = std::max(found->second.critical_since, now_);
    renew(found->second);
  };
  if (!has_succeeded) {
    // Postpone the removal of an instance that has recovered, even if its recovery could not be stored.
    if (const auto found = watches_.find(revived_by(proposed.edit)); found != watches_.end()) {
      found->second.critical_since = std::max(found->second.critical_since, now + found->second.interval());
    }
    return;
  }
  // Restart the check timers only for a registration that was stored successfully. Otherwise another host's failed
  // attempts to register the same id would keep a dead instance alive.
  if (const auto* added = std::get_if<catalog::put_check>(&proposed.edit)) restart(added->check);
  if (const auto* again = std::get_if<catalog::register_instance>(&proposed.edit)) {
    std::ranges::for_each(again->wanted.checks, restart);
  }
}

void monitor::handle_probe(const probe& finished, const probe_outcome& outcome, instant now) {
  now_ = now;
  --running_probes_;
  const auto found = watches_.find(finished.key);
  if (found == watches_.end() || found->second.number != finished.watch_number) return;
  auto& one = found->second;
  const auto& [check, last] = *one.check;
  one.due_at = now + one.interval();
  arm(one);
  one.unchecked_since = outcome.is_own_failure ? std::min(one.unchecked_since, now) : instant_never;
  if (outcome.is_own_failure) {
    const bool is_doubtful = last.status == health::passing && now - one.unchecked_since >= unchecked_time_max;
    if (is_doubtful) report(one, health::warning, "Muster cannot run this check: " + outcome.output);
    return;
  }
  set_silent(one, !outcome.was_heard);
  constexpr int streak_max = std::numeric_limits<std::uint16_t>::max();
  const bool has_failed = outcome.status == health::critical;
  one.streak = has_failed ? std::clamp(one.streak - 1, -streak_max, -1) : std::clamp(one.streak + 1, 1, streak_max);
  if (has_failed ? -one.streak >= check.failures_before_critical : one.streak >= check.successes_before_passing) {
    report(one, outcome.status, outcome.output);
  } else if (check.failures_before_warning != 0 && -one.streak >= check.failures_before_warning &&
             last.status == health::passing) {
    report(one, health::warning, outcome.output);
  }
}

void monitor::renew(watch& one) {
  if (!one.has_ttl()) return;
  one.due_at = now_ + one.interval();
  one.grants = 0;
  set_silent(one, false);
  arm(one);
}

void monitor::set_silent(watch& one, bool is_silent) {
  if (is_silent == (one.silent_since != instant_never)) return;
  // When detecting a mass outage, ignore a check that is already critical and whose instance is never removed. A new
  // master inherits such checks, and they do not indicate a new outage.
  const bool was_critical = one.shows(health::critical) && one.check->definition.remove_after_ms == 0;
  silence_of(one).remove(one.silent_since);
  one.silent_since = is_silent ? (was_critical ? instant::min() : now_) : instant_never;
  silence_of(one).add(one.silent_since);
}

// --- Time ---

void monitor::handle_tick(instant now) {
  now_ = now;
  if (now - std::exchange(last_tick_, now) > stall_min && !watches_.empty()) grant_full_time();
  std::vector<watch*> due;
  for (; !timers_.empty() && timers_.begin()->first.first <= now; timers_.erase(timers_.begin())) {
    due.emplace_back(timers_.begin()->second)->timer_at = instant_never;
  }
  std::ranges::stable_sort(due, {}, &watch::due_at);  // concurrent probes are limited, so start the most overdue first
  for (auto* one : due) {
    if (one->due_at <= now) one->has_ttl() ? expire(*one) : start_probe(*one);
  }
  // Before removing any instance, determine whether most checks have stopped responding together, which pauses
  // removals.
  if (settings_.pauses_removal) {
    of_ttls_.judge(now);
    of_probes_.judge(now);
  }
  for (auto* one : due) {
    remove_if_due(*one);
    store_output_if_due(*one);
    arm(*one);
  }
}

void monitor::grant_full_time() {
  for (auto& [key, one] : watches_) {
    if (one.has_ttl() && one.silent_since == instant_never && one.grants++ < grants_max) {
      one.due_at = now_ + one.interval();
    }
  }
  of_ttls_.restart(now_);
  of_probes_.restart(now_);
}

ttl_remainders monitor::remainders(ttl_scope scope, instant now) const {
  ttl_remainders out;
  for (const auto& [key, one] : watches_) {
    if (!one.has_ttl() || one.due_at == instant_never || (scope == ttl_scope::extended && one.grants == 0)) continue;
    out.emplace(one.check->definition.id, (one.due_at - now) / milliseconds{1});
  }
  return out;
}

void monitor::resume(const ttl_remainders& left, ttl_scope scope, instant now) {
  now_ = now;
  for (const auto& [id, left_ms] : left) {
    const auto found = watches_.find(watch_key(id));
    if (found == watches_.end() || !found->second.has_ttl()) continue;
    auto& one = found->second;
    one.due_at = now + milliseconds{std::clamp<std::int64_t>(left_ms, 0, one.check->definition.interval_ms)};
    if (scope == ttl_scope::extended) {
      one.grants = 1;
      if (left_ms <= 0) expire(one);  // before the first answer, because this process may be short-lived too
    }
    arm(one);
  }
}

void monitor::expire(watch& one) {
  set_silent(one, true);
  if (one.shows(health::critical)) {
    one.due_at = instant_never;
  } else if (may_propose(one)) {
    report(one, health::critical, "TTL expired");
  }
}

void monitor::start_probe(watch& one) {
  if (running_probes_ >= running_probes_max) return;
  ++running_probes_;
  one.due_at = instant_never;
  auto check = one.check->definition;
  if (check.timeout_ms == 0) check.timeout_ms = timeout_ms_default;
  if (check.kind != catalog::check_kind::script) check.timeout_ms = std::min(check.timeout_ms, timeout_ms_max);
  const bool is_of_adapter = one.adapter != nullptr;
  auto targets = is_of_adapter ? targets_of(*one.adapter)
                               : std::vector{target_of(check).value_or(catalog::descriptor::health_check{})};
  ready_.probes.push_back({watch_key(check.id, is_of_adapter), one.number, check, std::move(targets), is_of_adapter});
}

instant monitor::removal_time(const watch& one) {
  duration wait = milliseconds{one.check->definition.remove_after_ms};
  if (wait == duration{} || one.critical_since == instant_never) return instant_never;
  if (!one.adapter) wait = std::max<duration>(wait, settings_.remove_after_min);
  const auto calm_since = std::min(silence_of(one).calm_since(), one.critical_since + silence_count::memory);
  return std::max(one.critical_since + wait, calm_since + std::max(wait, one.interval()));
}

void monitor::remove_if_due(watch& one) {
  if (removal_time(one) > now_ || !may_propose(one)) return;
  const auto time = to_duration_text(std::chrono::floor<std::chrono::seconds>(now_ - one.critical_since));
  if (one.adapter) return propose(one, judgement_of(*one.adapter, adapter_verdict::gone, "unreachable for " + time));
  propose(one, catalog::deregister_instance{one.owner->instance.id, "critical for " + time});
}

void monitor::arm(watch& one) {
  auto next = std::min({one.due_at, removal_time(one), output_time(one)});
  // If one of these is overdue, schedule a retry. This repeats until the action has taken effect.
  if (next <= now_) next = now_ + (is_refused_ ? 10 * retry_delay : retry_delay);
  if (next >= one.timer_at) return;
  timers_.erase({std::exchange(one.timer_at, next), one.number});
  timers_.emplace(std::pair{next, one.number}, &one);
}

instant monitor::next_deadline() const noexcept {
  if (watches_.empty() && !pauses_removal()) return instant_never;
  return std::min(last_tick_ + monitor_tick_interval, timers_.empty() ? instant_never : timers_.begin()->first.first);
}

// --- Proposals ---

bool monitor::may_propose(const watch& one) const {
  return pending_proposals_.size() < pending_proposals_max && !pending_proposals_.contains(one.owner->instance.id);
}

void monitor::report(watch& one, health status, std::string_view output) {
  auto text = catalog::to_check_output(output);
  if (one.shows(status)) return note_output(one, std::move(text));
  if (!one.adapter) return propose(one, catalog::report_check{one.check->definition.id, status, std::move(text)});
  const auto found = status == health::critical ? adapter_verdict::dead : adapter_verdict::alive;
  propose(one, judgement_of(*one.adapter, found, std::move(text)));
}

void monitor::note_output(watch& one, std::string output) {
  if (one.adapter) return;
  const auto& [check, last] = *one.check;
  const auto* unstored = unstored_.get(check.id);
  // An output that equals the stored one counts too, because the write of another may be pending.
  if (output == (unstored != nullptr ? *unstored : last).output) return;
  unstored_.put(check.id, {last.status, std::move(output), /*is_initial=*/false});
  arm(one);
}

instant monitor::output_time(const watch& one) const {
  return !one.adapter && unstored_.get(one.check->definition.id) != nullptr ? one.outputs.due_at() : instant_never;
}

void monitor::store_output_if_due(watch& one) {
  if (output_time(one) > now_ || !may_propose(one)) return;
  const auto& id = one.check->definition.id;
  one.outputs.handle_write(now_);
  propose(one, catalog::set_check_output{id, unstored_.get(id)->output});
}

void monitor::propose(const watch& one, catalog::service_edit edit) {
  ++pending_proposals_[one.owner->instance.id];
  ready_.proposals.push_back({std::move(edit), one.owner->instance.id});
}

}  // namespace muster::grid::services
