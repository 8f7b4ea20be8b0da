#include "muster/grid/node/server/process_run.hpp"

#include <algorithm>
#include <ranges>

#include "muster/base/duration_text.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::grid::node {
namespace {

/// How long a server's remaining processes get to exit by themselves after the main process has exited. A helper may
/// have to write the server's last output, and a start script may clean up.
constexpr duration helper_grace = std::chrono::milliseconds{200};
constexpr duration script_grace = std::chrono::seconds{5};
/// Shorter grace periods for the remaining processes of a server that exited unexpectedly, because it should restart
/// soon.
constexpr duration script_grace_after_death = std::chrono::seconds{2};
constexpr duration kill_delay_after_death = std::chrono::seconds{4};
/// How long a non-Ice program keeps serving after it leaves service discovery. Its callers might not retry on another
/// instance, so their proxies need time to drop it.
constexpr duration withdrawal_time = std::chrono::seconds{1};
/// The node refuses the registration of a rival, and expects the rival to exit within this time.
constexpr duration rival_exit_max = std::chrono::seconds{10};

bool is_service_without_ice(const catalog::descriptor::server_plan& plan) {
  const auto value_of = catalog::descriptor::properties_of(plan);
  return !value_of("Muster.Service.Name").empty() && !catalog::descriptor::read_program_traits(value_of).uses_ice;
}

}  // namespace

void process_run::set_state(server_state next) {
  state = next;
  if (effects.shared.settings.traces_servers) {
    effects.log(severity::info, "server_state_changed").with("state", to_string(next));
  }
}

instant process_run::next_deadline() const noexcept {
  const auto leftovers_at = end ? std::min(end->terminate_helpers_at, end->terminate_all_at) : instant_never;
  return std::min({deadline, ask_to_end_at, leftovers_at});
}

// --- Adoption ---

void process_run::resume(const protocol::running_server& record, duration activation_timeout) {
  start_time = effects.now() - server_start_period;
  deadline = effects.now() + activation_timeout;
  checks.failure = record.check_failure;
  for (const auto& [facet, properties] : record.undelivered) {
    for (const auto& [name, value] : properties) delivery.unconfirmed[facet][name] = value;
  }
  delivery.repeats = !delivery.unconfirmed.empty();
  registered.process = record.process;
  for (const auto& [id, proxy] : record.adapters) {
    registered.adapters[id] = proxy;
    registered.ever_seen.insert(id);
  }
  set_state(server_state::activating);
  registered.is_identified = try_activate();
  registered.may_lack_one = !is_active() && record.is_activating;
  // Tell `server_host` that this process has registered. Otherwise, when it exits, `server_host` would treat one of its
  // helper processes as the server's new main process.
  auto proxies = record.adapters;
  if (!record.process.is_null()) proxies.push_back({.proxy = record.process});
  for (const auto& entry : proxies) {
    effects.send_to_host(note_registration{entry.proxy, is_active() && &entry == &proxies.back()});
  }
}

protocol::running_server process_run::describe_for_successor() const {
  protocol::running_server out{.started_plan = *started_plan,
                               .running_plan = *running_plan,
                               .process = registered.process,
                               .check_failure = checks.failure,
                               .is_activating = state == server_state::activating};
  for (const auto& [facet, values] : delivery.unconfirmed) {
    out.undelivered.push_back({facet});
    for (const auto& [name, value] : values) out.undelivered.back().properties.push_back({name, value});
  }
  // Include the final registration, even though its sender is not identified yet. This way the adoption record is
  // complete before the server becomes active.
  auto proxies = registered.adapters;
  const auto* held = registered.held ? &registered.held->command : nullptr;
  if (const auto* process = std::get_if<protocol::register_process>(held)) out.process = process->proxy;
  if (const auto* adapter = std::get_if<protocol::register_adapter>(held)) {
    {
      proxies[adapter->adapter] = adapter->proxy;
    }
  }
  for (const auto& [id, proxy] : proxies) out.adapters.push_back({id, proxy});
  return out;
}

// --- Registrations ---

bool process_run::has_all_registrations(const registration* incoming) const {
  const bool has_process =
      !registered.process.is_null() || std::get_if<protocol::register_process>(incoming) != nullptr;
  const auto* incoming_adapter = std::get_if<protocol::register_adapter>(incoming);
  const auto is_missing = [&](const catalog::descriptor::adapter_plan& adapter) {
    return adapter.has_server_lifetime && !registered.adapters.contains(adapter.id) &&
           (incoming_adapter == nullptr || incoming_adapter->adapter != adapter.id);
  };
  // Begin with the last adapter, because most servers activate theirs in the order of the descriptor.
  return (has_process || !running_plan->registers_process) &&
         std::ranges::none_of(running_plan->adapters | std::views::reverse, is_missing);
}

bool process_run::hold_until_identified(const registration& command, const caller& requester) {
  const auto proxy = std::visit([](const auto& content) { return content.proxy; }, command);
  if (registered.is_identified || !is_running() || proxy.is_null()) return false;
  registered.is_identified = has_all_registrations(&command);
  const auto ticket = effects.send_to_host(note_registration{proxy, /*is_last=*/registered.is_identified});
  if (registered.is_identified) registered.held = {ticket, command, requester};
  return registered.is_identified;
}

result<void> process_run::add_adapter(const protocol::register_adapter& command) {
  auto& proxy = registered.adapters[command.adapter];
  if (is_active() && !proxy.is_null() && proxy != command.proxy && !effects.shared.settings.allows_endpoints_override) {
    registered.rival_exit_deadline = effects.now() + rival_exit_max;
    return fail(errc::already_exists,
                "process {} has already registered adapter '{}' with other endpoints; check that the server is not "
                "running twice",
                pid, command.adapter);
  }
  proxy = command.proxy;
  return {};
}

bool process_run::remove_adapter(const catalog::descriptor::adapter_plan& adapter) {
  // A rival deregisters all adapters as it exits, and the node cannot tell which process is the sender. So the node
  // ignores deregistrations for a while after it has rejected a rival. If the real server deregisters an adapter in
  // that time, the endpoints stay until its process exits.
  if (effects.now() < registered.rival_exit_deadline) return false;
  // A server that deregisters an adapter with `has_server_lifetime` is shutting itself down, for example after
  // Ice.ServerIdleTime.
  if (registered.adapters.erase(adapter.id) == 0 || !adapter.has_server_lifetime || pid == 0) return false;
  begin_deactivation();
  is_stopping_itself = true;
  return true;
}

void process_run::set_process(const catalog::encoded_proxy& proxy) {
  // An active server keeps its `Ice::Process` proxy, so that a second process of the same server cannot replace it.
  if (!registered.process.is_null() && (!is_running() || is_active())) return;
  registered.process = proxy;
  // Do not ask a server to exit if it is already stopping itself. With Ice.Admin.DelayCreation, a server may serve a
  // request and shut itself down before this registration takes effect. Its `Ice::Process` object is closed by then, so
  // a call to it would fail and lead to SIGTERM.
  if (!is_running() && !is_stopping_itself) ask_to_end();
}

bool process_run::try_activate() {
  if (!is_running() || is_active() || pid == 0 || needs_restart) return false;
  if (!has_all_registrations(/*incoming=*/nullptr)) return false;
  deadline = instant_never;
  activation_time = effects.now();
  set_state(server_state::active);
  return true;
}

std::string process_run::time_out_activation(duration timeout, bool is_spawning) {
  const auto& adapters = running_plan->adapters;
  const auto missing = std::ranges::find_if(adapters, [&](const auto& adapter) {
    return adapter.has_server_lifetime && !registered.adapters.contains(adapter.id);
  });
  auto message = is_spawning
                     ? spawn_timeout_text
                     : fmt::format("the activation timed out: the server did not register {} within {}",
                                   missing == adapters.end() ? "its Ice.Admin object" : "adapter '" + missing->id + "'",
                                   to_duration_text(timeout));
  effects.log(severity::warning, "server_activation_timed_out")
      .with("message",
            fmt::format("{}; see `muster servers logs {}`, or raise its activation-timeout", message, effects.id));
  set_state(server_state::activation_timed_out);
  return message;
}

// --- Changed properties ---

bool process_run::is_outdated(const catalog::descriptor::server_plan& desired) const {
  if (!started_plan || !is_running() || needs_restart) return false;
  if (!delivery.unconfirmed.empty()) return true;
  return started_plan->communicators != desired.communicators && !property_changes(*started_plan, desired).empty();
}

void process_run::deliver_properties(const shared_plan& desired) {
  for (const auto& [facet, values] : property_changes(*running_plan, *desired)) {
    for (const auto& [name, value] : values) delivery.unconfirmed[facet][name] = value;
  }
  running_plan = desired;
  delivery.repeats = false;
  delivery.failure.clear();
  if (!registered.process.is_null()) {
    for (const auto& [facet, values] : delivery.unconfirmed) {
      delivery.tickets.insert(effects.call_remote(set_properties{registered.process, facet, values}));
    }
  } else if (property_changes(*started_plan, *desired).empty()) {
    delivery.unconfirmed.clear();
  } else {
    effects.log(severity::warning, "properties_not_delivered")
        .with("message", delivery_failure(desired, /*is_strict=*/true));
  }
}

std::string process_run::delivery_failure(const shared_plan& desired, bool is_strict) const {
  if (!is_running()) return {};
  std::string cause = lacks_properties_of(desired) ? "the server's activation has timed out" : delivery.failure;
  if (cause.empty() && is_strict && !delivery.unconfirmed.empty()) {
    cause = "the server has not registered an Ice.Admin object";
  }
  return cause.empty()
             ? cause
             : fmt::format("the changed properties were not delivered ({}); restart the server to apply them", cause);
}

void process_run::handle(const call_done& done, const shared_plan& desired) {
  if (done.failure && done.ticket == shutdown_ticket) send_stop_signal(signal_scope::server);
  if (delivery.tickets.erase(done.ticket) == 0) return;
  if (done.failure) {
    delivery.failure = done.failure->message;
    effects.log(severity::warning, "properties_not_delivered")
        .with("message", delivery_failure(desired, /*is_strict=*/true));
  } else if (delivery.tickets.empty() && delivery.failure.empty()) {
    delivery.unconfirmed.clear();
  }
}

// --- Stopping ---

void process_run::stop(bool is_listed) {
  const bool has_callers = is_listed && is_active() && checks.failure.empty();
  const auto delay = has_callers && is_service_without_ice(*running_plan) ? withdrawal_time : duration{};
  // A server that is still starting gets time to register its `Ice::Process` object, so that the node can shut it down
  // through that object.
  if (state == server_state::activating && running_plan->registers_process && registered.process.is_null()) {
    ask_to_end_at = std::min(deadline, effects.now() + deactivation_timeout / 2);
  } else if (delay != duration{}) {
    ask_to_end_at = effects.now() + delay;
  } else {
    ask_to_end();
  }
  begin_deactivation();
  deadline += delay;
}

void process_run::begin_deactivation() {
  registered.adapters.clear();
  deadline = effects.now() + deactivation_timeout;
  set_state(server_state::deactivating);
}

void process_run::ask_to_end() {
  ask_to_end_at = instant_never;
  if (registered.process.is_null()) return send_stop_signal(signal_scope::server);
  shutdown_ticket = effects.call_remote(shut_down_process{registered.process, deactivation_timeout});
}

void process_run::wait_for_leftovers(bool is_wanted_again) {
  if (is_running()) begin_deactivation();
  if (is_wanted_again) deadline = std::min(deadline, effects.now() + kill_delay_after_death);
  end->terminate_helpers_at = effects.now() + helper_grace;
  end->terminate_all_at = effects.now() + (is_wanted_again ? script_grace_after_death : script_grace);
  is_stopping_itself = false;
  ask_to_end_at = instant_never;
}

void process_run::advance_stop() {
  if (effects.now() >= ask_to_end_at) ask_to_end();
  const auto terminate_if_due = [&](instant& time, signal_scope scope) {
    if (effects.now() < time) return;
    time = instant_never;
    send_stop_signal(scope);
  };
  if (end) terminate_if_due(end->terminate_helpers_at, signal_scope::helpers);
  if (end) terminate_if_due(end->terminate_all_at, signal_scope::all);
}

void process_run::kill() {
  effects.log(severity::warning, "server_killed")
      .with("pid", pid)
      .with("message", end ? "the server has exited, but its remaining processes did not, so the node kills them"
                           : "the server did not stop within " + to_duration_text(deactivation_timeout) +
                                 ", so the node kills it; if it needs more time, raise its deactivation-timeout "
                                 "(--stop-timeout of `muster run`)");
  effects.send_to_host(signal_process{"SIGKILL"});
}

void process_run::send_stop_signal(signal_scope scope) {
  const auto chosen = running_plan ? catalog::descriptor::properties_of(*running_plan)("Muster.StopSignal") : "";
  effects.send_to_host(
      signal_process{catalog::descriptor::read_stop_signal(chosen).value_or("SIGTERM"), scope, /*asks_to_end=*/true});
}

void process_run::log_end(const process_ended& ended) const {
  const bool is_clean = end->was_expected && !ended.has_failed;
  auto& entry = effects.log(is_clean ? severity::info : severity::warning, "server_ended")
                    .with("pid", pid)
                    .with("cause", ended.cause);
  if (is_clean) return;
  entry.with("message", end->was_expected ? "the server failed while it was stopping; see `muster servers logs`"
                                          : "the server exited unexpectedly; see `muster servers logs`");
}

}  // namespace muster::grid::node
