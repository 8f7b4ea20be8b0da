#include "muster/grid/agent/agent_driver.hpp"

#include <chrono>
#include <future>
#include <utility>
#include "muster/grid/agent/definition_folder.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/os/entropy.hpp"

namespace muster::grid::agent {
namespace {

constexpr duration want_repeat_interval = std::chrono::minutes{1};
constexpr duration unknown_want_repeat_interval = std::chrono::milliseconds{100};
constexpr duration script_result_delay_max = std::chrono::seconds{2};

/// Derives a node id from the agent's name, because Consul's clients expect that id to stay the same across restarts.
std::string node_id_of(std::string_view name) {
  prng random{services::agents::hash_of_name(name)};
  return uuid::random(random).str();
}

}  // namespace

agent_driver::agent_driver(options settings, ports dependencies)
    : options_{std::move(settings)}, ports_{std::move(dependencies)} {}

result<void> agent_driver::open() {
  const catalog::host own{.name = options_.name,
                          .address = options_.settings.address,
                          .id = node_id_of(options_.name),
                          .meta = options_.settings.meta,
                          .role = options_.is_server ? catalog::host_role::server : catalog::host_role::agent};
  if (auto valid = check_rules(own); !valid) return valid;
  auto store = service_store::open(options_.directory, ports_.log);
  const auto found = store ? store->load() : fail(store.error());
  if (!found) return fail(found.error());
  store_.emplace(*std::move(store));
  core_.emplace(services::agents::agent::options{own, options_.settings.services, os::entropy_seed()}, *found,
                os::wall_clock_ms(), strand_.now());
  auto stored = snapshot_file_.load();
  if (stored && ports_.database().is_none()) stored->facts.reset();
  if (!stored || !stored->facts) snapshot_file_.remove();
  has_resumed_ = stored && core_->restore(*std::move(stored), os::wall_clock_ms(), strand_.now());
  core_->limit_ttls(found->extended_ttls, has_resumed_, strand_.now());
  auto edits = read_definition_folder(options_.settings, &ports_.log);
  if (!edits && !has_resumed_) {
    return fail(edits.error().code, "Muster.Agent.Services.Directory: {}", edits.error().message);
  }
  // Start even if the definition files cannot be applied. Valid files may conflict with an id that a caller has
  // registered, and only a running agent can deregister that id.
  const auto defined =
      edits ? core_->handle_definitions(*std::move(edits), os::wall_clock_ms(), strand_.now()) : fail(edits.error());
  if (!defined) {
    ports_.log.write(event{severity::error, "definitions_refused"}.with(
        "message", "the service definition files were not applied; fix this error, and reload the agent: " +
                       defined.error().message));
  }
  keep_marking_alive();
  std::promise<void> started;
  strand_.post([&] {
    strand_.at_turn_end([this] { apply_effects(); });
    apply_effects();
    started.set_value();
  });
  started.get_future().wait();
  snapshot_file_.start();
  return {};
}

void agent_driver::announce_shutdown() {
  std::promise<void> said;
  const bool is_posted = strand_.post([&] {
    core_->handle_stop();
    apply_effects();
    said.set_value();
  });
  if (is_posted) said.get_future().wait();
}

void agent_driver::stop(bool is_reload) {
  strand_.stop();
  disk_.stop();
  snapshot_file_.stop(is_reload ? std::optional{core_->ttls(services::ttl_scope::all, strand_.now())} : std::nullopt);
}

// --- Inputs ---

void agent_driver::handle_session(services::agents::session_event happened) {
  strand_.post([this, happened = std::move(happened)] { core_->handle_session(happened, strand_.now()); });
}

void agent_driver::handle_drained(bool is_drained) {
  strand_.post([this, is_drained] { machine_.is_drained = is_drained; });
}

void agent_driver::handle_servers(std::vector<node::protocol::server_status> changed) {
  strand_.post([this, changed = std::move(changed)] {
    for (const auto& status : changed) core_->handle_server(status);
  });
}

void agent_driver::handle_address_lost(bool is_lost) {
  strand_.post([this, is_lost] { machine_.has_lost_address = is_lost; });
}

void agent_driver::edit(catalog::service_edit wanted, bool is_from_own_machine, std::string token_hash,
                        const edit_done& done) {
  const auto posted = current_guard().admit(wanted, is_from_own_machine).and_then([&] {
    return strand_.try_post([this, wanted = std::move(wanted), token_hash = std::move(token_hash), done]() mutable {
      const services::agents::ticket caller{++last_number_};
      edits_.emplace(caller, with_deadline(done));
      core_->handle_edit(caller, std::move(wanted), os::wall_clock_ms(), strand_.now(), token_hash);
    });
  });
  if (!posted) done(posted);
}

void agent_driver::reload(const edit_done& done) {
  const auto answer = with_deadline(done);
  const auto posted = disk_.try_post([this, answer] {
    strand_.post([this, answer, edits = read_definition_folder(options_.settings, &ports_.log)] {
      const auto defined =
          edits ? core_->handle_definitions(*edits, os::wall_clock_ms(), strand_.now()) : fail(edits.error());
      apply_effects();
      answer(defined);
    });
  });
  if (!posted) answer(posted);
}

agent_driver::edit_done agent_driver::with_deadline(const edit_done& done) {
  const auto timer = strand_.at(strand_.now() + node::protocol::disk_timeout, [done] {
    done(fail(errc::outcome_unknown,
              "the agent's disk hangs, so the change may not last; check the disk, and try again"));
  });
  return [this, timer, done](const result<void>& outcome) {
    if (strand_.cancel(timer)) done(outcome);
  };
}

void agent_driver::want(const std::string& topic, bool is_known) {
  const auto now = strand_.now();
  {
    const mutex_guard lock{wants_mutex_};
    if (now >= wants_expire_at_ || wanted_at_.size() > services::agents::topics_max) {
      wanted_at_.clear();
      wants_expire_at_ = now + want_repeat_interval;
    }
    const auto [entry, is_new] = wanted_at_.try_emplace(topic, now);
    if (!is_new && (is_known || now < entry->second + unknown_want_repeat_interval)) return;
    entry->second = now;
  }
  strand_.post([this, topic] { core_->handle_want(topic, strand_.now()); });
}

void agent_driver::start_service(const services::wake_request& wanted) {
  (void)strand_.try_post([this, wanted] { core_->handle_wake(wanted); });
}

void agent_driver::call(services::agents::http_call request, const call_sink& sink) {
  const auto posted = strand_.try_post([this, request = std::move(request), sink]() mutable {
    request.id = ++last_number_;
    calls_.emplace(request.id, sink);
    core_->handle_call(std::move(request));
  });
  if (!posted) sink(fail(posted.error()));
}

// --- Effects ---

check_guard agent_driver::current_guard() const {
  const auto facts = current()->facts;
  auto urls = facts ? facts->arbiter_endpoints : found_addresses_.arbiter_urls;
  urls.append_range(options_.arbiter_endpoints);
  return {options_.settings, std::move(urls)};
}

void agent_driver::keep_marking_alive() {
  static constexpr std::chrono::seconds interval{1};
  strand_.post([this] {
    // Count the coming interval now, so that the TTLs also expire if each process ends before its second mark.
    disk_.post([this, extended = core_->ttls(services::ttl_scope::extended, strand_.now() + interval)] {
      store_->mark_alive({extended});
      disk_.at(disk_.now() + interval, [this] { keep_marking_alive(); });
    });
  });
}

void agent_driver::store_addresses(const services::agents::grid_facts& facts) {
  auto next = addresses_.with(facts);
  if (next == addresses_) return;
  addresses_ = std::move(next);
  disk_.post([this, addresses = addresses_] {
    if (const auto saved = addresses.save(addresses_file_); !saved) {
      ports_.log.write(event{severity::error, "storage_refused"}.with(
          "message", "cannot save the replicas' addresses (check the disk): " + saved.error().message));
    }
  });
}

void agent_driver::start_probe(const services::probe& wanted) {
  const auto done = [this, wanted](services::probe_outcome outcome) {
    strand_.post([this, wanted, outcome = std::move(outcome)] { finish_probe(wanted, outcome); });
  };
  if (wanted.check.kind != catalog::check_kind::script) {
    return checks_.run(wanted, current_guard().guard_for(wanted.check.origin), done);
  }
  // Run a script only if script checks are enabled now. One may still be stored from an earlier start, if the
  // definition files could not be applied since.
  options_.settings.runs_scripts
      ? start_script(wanted)
      : done({.output = "this agent runs no scripts, because it was started without --script-checks"});
}

/// The runner kills a script at its timeout, but the runner's own thread can hang in a file system. The check then
/// fails until that thread returns, and takes no further thread.
void agent_driver::start_script(const services::probe& wanted) {
  const bool is_first = running_scripts_.insert(wanted.watch_number).second;
  const auto deadline = strand_.now() + std::chrono::milliseconds{wanted.check.timeout_ms} + script_result_delay_max;
  const auto timer = strand_.at(deadline, [this, wanted] {
    finish_probe(wanted, {.output = "the script hangs in its start; check the disks and network mounts that it uses"});
  });
  if (!is_first) return;
  scripts_.run(wanted.check, [this, wanted, timer](services::probe_outcome outcome) {
    strand_.post([this, wanted, timer, outcome = std::move(outcome)] {
      running_scripts_.erase(wanted.watch_number);
      if (strand_.cancel(timer)) finish_probe(wanted, outcome);
    });
  });
}

void agent_driver::finish_probe(const services::probe& wanted, const services::probe_outcome& outcome) {
  const auto now = strand_.now();
  if (outcome.is_own_failure && now >= next_own_failure_event_at_) {
    next_own_failure_event_at_ = now + std::chrono::minutes{1};
    ports_.log.write(event{severity::warning, "check_not_run"}.with(
        "message", "the agent lacks file descriptors, threads or memory to run a health check: " + outcome.output));
  }
  core_->handle_probe(wanted, outcome, now);
}

void agent_driver::apply_effects() {
  core_->handle_machine(machine_);
  auto effects = core_->poll_ready(os::wall_clock_ms(), strand_.now());
  for (const auto& [links, content] : effects.messages) {
    for (const auto link : links) ports_.send(link, content);
  }
  if (effects.agent_snapshot) {
    const auto& facts = effects.agent_snapshot->facts;
    if (facts && facts != current()->facts) store_addresses(*facts);
    current_.store(std::move(effects.agent_snapshot), std::memory_order_release);
    ports_.on_snapshot();
  }
  if (!effects.to_store.empty()) {
    disk_.post([this, changes = std::move(effects.to_store)] {
      strand_.post([this, outcome = store_->store(changes)] { core_->handle_stored(outcome, strand_.now()); });
    });
  }
  for (const auto& wanted : effects.probes) start_probe(wanted);
  for (const auto& [caller, outcome] : effects.answers) edits_.extract(caller).mapped()(outcome);
  for (auto& [id, answer] : effects.http_answers) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) continue;
    const bool goes_on = answer && answer->is_event;
    if (found->second(std::move(answer)) && goes_on) continue;
    calls_.erase(found);
    if (goes_on) strand_.post([this, gone = id] { core_->handle_cancel(gone); });
  }
  for (const auto link : effects.links_to_close) ports_.close(link);
  for (const auto& entry : effects.events) ports_.log.write(entry);
  strand_.wake_at(core_->next_deadline());
}

}  // namespace muster::grid::agent
