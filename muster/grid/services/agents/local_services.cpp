#include "muster/grid/services/agents/local_services.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include "muster/grid/catalog/apply_services.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/catalog/state_editor.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"
#include "muster/grid/services/edits.hpp"

namespace muster::grid::services::agents {
namespace {

constexpr duration write_retry_delay = std::chrono::seconds{5};
constexpr std::size_t waiting_callers_max = 65'536;

// Markers for whether a service or check was registered by a caller or defined in a file. They are stored in
// `registration::caller` and `check_origin::address`. The agent's address is not stored there, because it may change.
constexpr std::string_view from_caller = "caller";
constexpr std::string_view from_file = "file";
/// Replaces `from_caller` while the grid requires tokens.
constexpr std::string_view from_token_holder = "token";
/// Replaces `from_caller` until the agent has reached a replica. The hash of the caller's token, if any, is appended.
constexpr std::string_view from_unverified = "unverified-";

std::string source_of(std::string_view token_hash, const grid_facts* facts) {
  if (facts == nullptr) return fmt::format("{}{}", from_unverified, token_hash);
  return std::string{facts->requires_token() ? from_token_holder : from_caller};
}

/// Whether the edit renews a check that was registered while that needed no token.
bool renews_check_without_token(const catalog::state& state, const catalog::service_edit& edit) {
  const auto* report = std::get_if<catalog::report_check>(&edit);
  const auto* owner = report != nullptr ? state.services().find_owner_of_check(report->id) : nullptr;
  if (owner == nullptr || report->status != catalog::health::passing) return false;
  const auto& source = owner->find_check(report->id)->definition.origin.address;
  return source == from_caller || source == from_unverified;
}

void put_record(catalog::state& state, catalog::registration record) {
  catalog::state_editor{state}.services().put({std::make_shared<const catalog::registration>(std::move(record))});
}

result<void> apply_to(catalog::state& state, const catalog::service_edit& edit, std::int64_t wall_clock_ms) {
  std::vector<catalog::row> unused_rows;
  return catalog::apply_at_agent(state, {wall_clock_ms, edit}, /*serial=*/0, unused_rows);
}

result<void> prepare(catalog::service_edit& edit, std::string_view source) {
  if (auto* added = std::get_if<catalog::register_instance>(&edit)) added->wanted.caller = source;
  if (auto* added = std::get_if<catalog::put_check>(&edit); added != nullptr && added->instance.empty()) {
    added->check.definition.remove_after_ms = 0;  // a check of the host has no instance to deregister
  }
  for (auto* check : checks_in(edit)) {
    if (check->id == presence_check_id) {
      return fail(errc::invalid_argument, "the id '{}' is reserved for the agent's built-in check; use another id",
                  check->id);
    }
    check->origin.address = source;
  }
  return {};
}

/// Returns the edits that remove the entries which have disappeared from the service definition files.
std::vector<catalog::service_edit> removals_for(const catalog::state& state,
                                                std::vector<catalog::service_edit>& edits) {
  std::set<std::string> instances;
  std::set<std::pair<std::string, std::string>> checks;
  for (auto& edit : edits) {
    const auto* added = std::get_if<catalog::register_instance>(&edit);
    const auto owner = added != nullptr ? added->wanted.instance.id : std::get<catalog::put_check>(edit).instance;
    if (added != nullptr) instances.insert(owner);
    for (const auto* check : checks_in(edit)) checks.emplace(owner, check->id);
  }
  std::vector<catalog::service_edit> out;
  for (const auto& stored : state.services().instances) {
    const auto& record = *stored.value.content;
    if (record.caller == from_file && !instances.contains(stored.name)) {
      out.emplace_back(catalog::deregister_instance{stored.name});
      continue;
    }
    for (const auto& [check, last] : record.checks) {
      if (check.origin.address != from_file || checks.contains({stored.name, check.id})) continue;
      out.emplace_back(catalog::remove_check{check.id});
    }
  }
  return out;
}

}  // namespace

local_services::local_services(catalog::host own, daemon::service_settings settings, const stored_services& found,
                               instant now)
    : own_{std::move(own)}, monitor_{std::move(settings)}, shown_{std::make_shared<const catalog::host>(own_)} {
  for (const auto& record : found.records) put_record(stored_, record);
  current_ = stored_;
  for (auto record : found.is_from_earlier_boot ? found.records : std::vector<catalog::registration>{}) {
    for (auto& check : record.checks) check.last = {};
    put_record(current_, std::move(record));
  }
  monitor_.handle_state(current_, /*is_master=*/true, now);
  show_changes();
}

void local_services::handle_edit(ticket caller, catalog::service_edit edit, std::string_view token_hash,
                                 const grid_facts* facts, std::int64_t wall_clock_ms, instant now) {
  apply_proposals(wall_clock_ms, now);
  auto admitted = prepare(edit, source_of(token_hash, facts)).and_then([&] { return check_report(current_, edit); });
  if (facts != nullptr && !facts->lets_register(token_hash) && !renews_check_without_token(current_, edit)) {
    admitted = fail(errc::permission_denied, "this agent requires a token with the right 'register'");
  }
  const bool needs_disk = !std::holds_alternative<catalog::report_check>(edit);
  if (admitted && needs_disk && waiting_.callers.size() >= waiting_callers_max) {
    admitted = fail(errc::unavailable, "too many changes are waiting for the agent's disk; try again later");
  }
  const auto proposed = admitted ? monitor_.handle_request(std::move(edit), now) : std::nullopt;
  if (!proposed) {
    ready_.answers.emplace_back(caller, admitted);
    return;
  }
  const auto& id = proposed->subject;
  const auto previous = current_.services().instances;
  const auto applied = apply(*proposed, wall_clock_ms, now);
  if (needs_disk && !previous.is_same_as(current_.services().instances)) {
    const auto* before = previous.get(id);
    waiting_.before.try_emplace(id, before != nullptr ? before->content : nullptr);
  }
  if (auto* deciding = needs_disk ? batch_for(*proposed, applied) : nullptr) {
    deciding->callers.push_back(caller);
  } else {
    ready_.answers.emplace_back(caller, applied);
  }
}

void local_services::handle_first_facts(const grid_facts& facts, std::int64_t wall_clock_ms, instant now) {
  apply_proposals(wall_clock_ms, now);
  const auto remove_if_refused = [&](std::string_view source, catalog::service_edit removal) {
    if (!source.starts_with(from_unverified) || facts.lets_register(source.substr(from_unverified.size()))) return;
    (void)apply(monitor_.handle_request(std::move(removal), now).value(), wall_clock_ms, now);
  };
  for (const auto before = current_; const auto& stored : before.services().instances) {
    const auto& record = *stored.value.content;
    remove_if_refused(record.caller, catalog::deregister_instance{stored.name, "the grid requires a valid token"});
    for (const auto& [check, last] : record.checks)
      remove_if_refused(check.origin.address, catalog::remove_check{check.id});
  }
}

local_services::batch* local_services::batch_for(const proposal& proposed, const result<void>& applied) {
  // Answer a failed edit immediately, except for a removal that got `not_found`. It may be a retry, and like any
  // retried edit it must wait until the original is on disk.
  if (!applied && !(applied.error().code == errc::not_found && is_removal(proposed.edit))) return nullptr;
  const auto* lost_check = applied ? nullptr : std::get_if<catalog::remove_check>(&proposed.edit);
  const auto had_check = [&](const auto& entry) { return entry.second && entry.second->find_check(lost_check->id); };
  for (auto* one : {&waiting_, &writing_}) {
    const auto& before = one->before;
    if (lost_check != nullptr ? std::ranges::any_of(before, had_check) : before.contains(proposed.subject)) return one;
  }
  return nullptr;
}

/// Applies the monitor's pending results. Call it before each edit. Otherwise a probe's result could be applied to a
/// newer check with the same id.
void local_services::apply_proposals(std::int64_t wall_clock_ms, instant now) {
  auto effects = monitor_.poll_ready();
  for (const auto& proposed : effects.proposals) (void)apply(proposed, wall_clock_ms, now);
  for (auto& probe : effects.probes) ready_.probes.push_back(std::move(probe));
}

result<void> local_services::apply(const proposal& proposed, std::int64_t wall_clock_ms, instant now) {
  const bool repeats = catalog::repeats(current_.services(), proposed.edit);
  auto applied = repeats ? result<void>{} : apply_to(current_, proposed.edit, wall_clock_ms);
  monitor_.handle_state(current_, /*is_master=*/true, now);
  monitor_.handle_outcome(proposed, applied.has_value(), now);
  if (applied && !repeats && !std::holds_alternative<catalog::set_check_output>(proposed.edit)) {
    auto logged = proposed.edit;
    if (auto* added = std::get_if<catalog::register_instance>(&logged)) added->wanted.caller = own_.address;
    const auto [action, subject, detail] = summary_of(logged);
    ready_.events.push_back(
        event{severity::info, "services_changed"}.with("action", action).with("id", subject).with("detail", detail));
  }
  return applied;
}

result<void> local_services::handle_definitions(std::vector<catalog::service_edit> edits, std::int64_t wall_clock_ms,
                                                instant now) {
  for (auto& edit : edits) {
    if (auto prepared = prepare(edit, from_file); !prepared) return prepared;
  }
  apply_proposals(wall_clock_ms, now);
  definitions wanted{std::move(edits), wall_clock_ms};
  if (auto defined = define(wanted); !defined) return defined;
  waiting_.defined = std::move(wanted);
  monitor_.handle_state(current_, /*is_master=*/true, now);
  return {};
}

result<void> local_services::define(definitions wanted) {
  auto& [edits, wall_clock_ms] = wanted;
  auto next = current_;
  auto all = removals_for(current_, edits);
  all.append_range(edits);
  for (const auto& edit : all) {
    const auto applied = catalog::repeats(next.services(), edit) ? result<void>{} : apply_to(next, edit, wall_clock_ms);
    if (!applied) return fail(applied.error().code, "'{}': {}", summary_of(edit).subject, applied.error().message);
  }
  current_ = std::move(next);
  return {};
}

void local_services::handle_probe(const services::probe& finished, const probe_outcome& outcome, instant now) {
  monitor_.handle_probe(finished, outcome, now);
}

void local_services::handle_stored(const result<void>& outcome, instant now) {
  auto written = std::exchange(being_stored_, std::nullopt);
  auto done = std::exchange(writing_, {});
  if (std::exchange(has_disk_failed_, !outcome) != !outcome) {
    ready_.events.push_back(
        outcome ? event{severity::info, "storage_recovered"}
                : event{severity::error, "storage_refused"}.with(
                      "message", "the agent cannot store registrations (check the disk): " + outcome.error().message));
  }
  if (outcome && written) {
    stored_ = *std::move(written);
  } else {
    // The later edits may depend on those that have failed, so they fail too.
    done.callers.append_range(waiting_.callers);
    if (waiting_.defined) done.defined = std::move(waiting_.defined);
    done.before.merge(std::exchange(waiting_, {}).before);
    roll_back(done);
    monitor_.handle_state(current_, /*is_master=*/true, now);
    retry_at_ = now + write_retry_delay;
  }
  for (const auto caller : done.callers) ready_.answers.emplace_back(caller, outcome);
}

void local_services::roll_back(const batch& failed) {
  if (failed.before.empty()) return;
  const auto latest = current_;
  auto& tables = catalog::state_editor{current_}.services();
  // A check may have moved to another instance, so erase all edited instances before restoring any.
  for (const auto& [id, record] : failed.before) tables.erase(id);
  for (const auto& [id, record] : failed.before) {
    if (!record) continue;
    auto restored = *record;
    const auto* edited = latest.services().find_instance(id);
    for (auto& [check, last] : restored.checks) {
      const auto* newer = edited != nullptr ? edited->find_check(check.id) : nullptr;
      if (newer != nullptr && newer->definition.kind == check.kind && !newer->last.is_initial) last = newer->last;
    }
    put_record(current_, std::move(restored));
  }
  // The rollback may also have undone definitions from files, which were already accepted. Apply them again.
  if (const auto defined = failed.defined ? define(*failed.defined) : result<void>{}; !defined) {
    ready_.events.push_back(event{severity::error, "definitions_lost"}.with(
        "message",
        "the services from the definition files could not be applied again after a failed disk write (check the disk, "
        "and reload the agent): " +
            defined.error().message));
  }
}

local_services::ready local_services::poll_ready(std::int64_t wall_clock_ms, instant now) {
  monitor_.handle_tick(now);
  apply_proposals(wall_clock_ms, now);
  begin_write(now);
  show_changes();
  return std::exchange(ready_, {});
}

void local_services::begin_write(instant now) {
  if (being_stored_ || (now < retry_at_ && waiting_.callers.empty())) return;
  retry_at_ = {};
  deployment::observation::for_each_changed(
      stored_.services().instances, current_.services().instances, [this](std::string_view id, const auto* record) {
        ready_.to_store.push_back({std::string{id}, record != nullptr ? row_of(record->value).value : std::nullopt});
      });
  being_stored_ = current_;
  writing_ = std::exchange(waiting_, {});
  if (!ready_.to_store.empty()) return;
  // There is nothing to write: there were no edits, or they have cancelled each other out.
  being_stored_.reset();
  for (const auto caller : std::exchange(writing_, {}).callers) ready_.answers.emplace_back(caller, result<void>{});
}

void local_services::show_changes() {
  const auto previous = std::exchange(shown_state_, current_);
  deployment::observation::for_each_changed(
      previous.services().instances, current_.services().instances, [this](std::string_view id, const auto* stored) {
        auto record = stored != nullptr ? *stored->value.content : catalog::registration{};
        for (auto& check : record.checks) check = without_request(check);
        record.caller = own_.address;
        if (id.empty()) {
          own_.checks = std::move(record.checks);
          show_host();
        } else if (stored != nullptr) {
          shown_.instances.put(id, {std::make_shared<const catalog::registration>(std::move(record))});
        } else {
          shown_.instances.erase(id);
        }
      });
}

void local_services::handle_machine(machine_state state) {
  if (std::exchange(machine_, state) != state) show_host();
}

void local_services::show_host() {
  auto host = own_;
  // Adds a critical check to the host. It replaces another check if necessary, because replicas reject a host with
  // duplicate check ids or too many checks.
  const auto add_failure = [&](catalog::check_definition check) {
    std::erase_if(host.checks, [&](const auto& other) { return other.definition.id == check.id; });
    if (host.checks.size() >= catalog::machine_checks_max) host.checks.resize(catalog::machine_checks_max - 1);
    const catalog::check_result failure{catalog::health::critical, check.notes, /*is_initial=*/false};
    host.checks.insert(host.checks.begin(), {std::move(check), failure});
  };
  if (machine_.has_lost_address) {
    add_failure({std::string{address_check_id}, "Address of the machine",
                 "the machine no longer has the address " + own_.address, catalog::check_kind::external});
  }
  if (machine_.is_drained) {
    add_failure({catalog::maintenance_id_of(/*instance_id=*/{}), "Node Maintenance Mode", "it is drained",
                 catalog::check_kind::maintenance});
  }
  shown_.host = std::make_shared<const catalog::host>(std::move(host));
}

instant local_services::next_deadline() const noexcept {
  const bool awaits_retry = !being_stored_ && retry_at_ != instant{};
  return std::min(monitor_.next_deadline(), awaits_retry ? retry_at_ : instant_never);
}

}  // namespace muster::grid::services::agents
