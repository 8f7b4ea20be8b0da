#include "muster/grid/agent_runtime/agent_driver.hpp"

#include <chrono>
#include <future>
#include <utility>
#include "muster/grid/agent_runtime/definition_folder.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/probes/own_machine.hpp"
#include "muster/grid/services/edits.hpp"
#include "muster/os/entropy.hpp"

namespace muster::agent_runtime {
namespace {

constexpr duration want_repeat_interval = std::chrono::minutes{1};
constexpr duration unknown_want_repeat_interval = std::chrono::milliseconds{100};

/// Consul's clients expect a node to keep its id, so it follows from the name.
std::string node_id_of(std::string_view name) {
  std::uint64_t seed = 0;
  for (const char letter : name) seed = prng{seed + static_cast<std::uint8_t>(letter)}();
  prng random{seed};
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
  auto store = service_store::open(options_.directory);
  const auto found = store ? store->load() : fail(store.error());
  if (!found) return fail(found.error());
  store_.emplace(*std::move(store));
  core_.emplace(agents::agent::options{own, options_.settings.services, os::entropy_seed()}, *found,
                os::wall_clock_ms(), strand_.now());
  auto defined = read_definitions().and_then(
      [this](const auto& edits) { return core_->handle_definitions(edits, os::wall_clock_ms(), strand_.now()); });
  if (!defined) return fail(defined.error().code, "Muster.Agent.Services.Directory: {}", defined.error().message);
  std::promise<void> started;
  strand_.post([&] {
    strand_.at_turn_end([this] { apply_effects(); });
    apply_effects();
    started.set_value();
  });
  started.get_future().wait();
  return {};
}

void agent_driver::say_farewell() {
  std::promise<void> said;
  const bool is_posted = strand_.post([&] {
    core_->handle_stop();
    apply_effects();
    said.set_value();
  });
  if (is_posted) said.get_future().wait();
}

void agent_driver::stop() {
  strand_.stop();
  disk_.stop();
}

// --- Inputs ---

void agent_driver::handle_session(agents::session_event happened) {
  strand_.post([this, happened = std::move(happened)] { core_->handle_session(happened, strand_.now()); });
}

void agent_driver::edit(catalog::service_edit wanted, bool is_from_own_machine, const edit_done& done) {
  const auto posted = admit_checks(wanted, is_from_own_machine).and_then([&] {
    return strand_.try_post([this, wanted = std::move(wanted), done]() mutable {
      const agents::ticket caller{++last_number_};
      edits_.emplace(caller, done);
      core_->handle_edit(caller, std::move(wanted), os::wall_clock_ms(), strand_.now());
    });
  });
  if (!posted) done(posted);
}

void agent_driver::reload(const edit_done& done) {
  const auto posted = disk_.try_post([this, done] {
    strand_.post([this, done, edits = read_definitions()] {
      const auto defined =
          edits ? core_->handle_definitions(*edits, os::wall_clock_ms(), strand_.now()) : fail(edits.error());
      apply_effects();
      done(defined);
    });
  });
  if (!posted) done(posted);
}

result<std::vector<catalog::service_edit>> agent_driver::read_definitions() const {
  const auto& folder = options_.settings.definitions_directory;
  if (folder.empty()) return {};
  auto edits = read_definition_folder(folder);
  if (!edits) return edits;
  for (auto& edit : *edits) {
    if (const auto admitted = admit_checks(edit, /*is_from_own_machine=*/true); !admitted) {
      return fail(admitted.error().code, "'{}': {}", summary_of(edit).subject, admitted.error().message);
    }
  }
  return edits;
}

void agent_driver::want(const std::string& topic, bool is_known) {
  const auto now = strand_.now();
  {
    const std::lock_guard lock{wants_mutex_};
    if (wanted_at_.size() > agents::topics_max) wanted_at_.clear();
    const auto [entry, is_new] = wanted_at_.try_emplace(topic, now);
    if (!is_new && now < entry->second + (is_known ? want_repeat_interval : unknown_want_repeat_interval)) return;
    entry->second = now;
  }
  strand_.post([this, topic] { core_->handle_want(topic, strand_.now()); });
}

void agent_driver::call(agents::http_call request, const call_sink& sink) {
  const auto posted = strand_.try_post([this, request = std::move(request), sink]() mutable {
    request.id = ++last_number_;
    calls_.emplace(request.id, sink);
    core_->handle_call(std::move(request));
  });
  if (!posted) sink(fail(posted.error()));
}

// --- Checks ---

probes::address_guard agent_driver::guard_for(const catalog::check_origin& origin) const {
  const auto& settings = options_.settings;
  services::forbidden_targets forbidden{options_.arbiter_endpoints, {settings.http.port}};
  if (settings.https) forbidden.own_ports.push_back(settings.https->port);
  if (const auto facts = current()->facts) {
    forbidden.arbiter_urls.insert(forbidden.arbiter_urls.end(), facts->arbiter_endpoints.begin(),
                                  facts->arbiter_endpoints.end());
  }
  return [&settings, origin, forbidden = std::move(forbidden)](const config::ip_address& address, std::uint16_t port) {
    return services::agent_may_call(address, port, origin, *probes::own_machine(), settings.services, forbidden);
  };
}

result<void> agent_driver::admit_checks(catalog::service_edit& wanted, bool is_from_own_machine) const {
  for (auto* check : services::checks_in(wanted)) {
    check->origin.machine = is_from_own_machine ? options_.name : "";
    // A host name is judged at each run, by the addresses that it has then.
    const auto target = target_of(*check);
    const auto address = target ? config::parse_ip_address(target->host) : std::nullopt;
    if (!address) continue;
    if (auto allowed = guard_for(check->origin)(*address, target->port); !allowed) return allowed;
  }
  return {};
}

// --- Effects ---

void agent_driver::apply_effects() {
  auto effects = core_->poll_ready(os::wall_clock_ms(), strand_.now());
  for (const auto& [links, content] : effects.messages) {
    for (const auto link : links) ports_.send(link, content);
  }
  if (effects.knowledge) {
    current_.store(std::move(effects.knowledge), std::memory_order_release);
    ports_.on_knowledge();
  }
  if (!effects.to_store.empty()) {
    disk_.post([this, changes = std::move(effects.to_store)] {
      strand_.post([this, outcome = store_->store(changes)] { core_->handle_stored(outcome, strand_.now()); });
    });
  }
  for (const auto& wanted : effects.probes) {
    checks_.run(wanted, guard_for(wanted.check.origin), [this, wanted](services::probe_outcome outcome) {
      strand_.post(
          [this, wanted, outcome = std::move(outcome)] { core_->handle_probe(wanted, outcome, strand_.now()); });
    });
  }
  for (const auto& [caller, outcome] : effects.answers) edits_.extract(caller).mapped()(outcome);
  for (auto& [id, answer] : effects.http_answers) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) continue;
    const bool goes_on = answer && answer->is_event;
    if (found->second(std::move(answer)) && goes_on) continue;
    calls_.erase(found);
    if (goes_on) strand_.post([this, gone = id] { core_->handle_cancel(gone); });
  }
  for (const auto& entry : effects.events) ports_.log.write(entry);
  strand_.wake_at(core_->next_deadline());
}

}  // namespace muster::agent_runtime
