#include <algorithm>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/grid/node/server.hpp"

namespace muster::grid_node {
namespace {

/// A *rival* is a second process of an active server. The node refuses its registration, and expects it to exit within
/// this time.
constexpr duration rival_exit_max = std::chrono::seconds{10};

}  // namespace

void server::handle(const node_protocol::activate_adapter& command, const caller& requester) {
  if (find_adapter(command.adapter) == nullptr) {
    shared_.answer(requester, fail(errc::not_found, "server '{}' has no adapter '{}'", effects_.id, command.adapter));
  } else if (const auto allowed = may_start(); !allowed || adapters().contains(command.adapter)) {
    shared_.answer(requester, allowed);
  } else if (is_active()) {
    shared_.answer(requester, fail(errc::unavailable, "server '{}' is running, but has not activated adapter '{}'",
                                   effects_.id, command.adapter));
  } else if (!starts_on_demand() && batches_reports()) {
    // The replica has asked only because its report may be behind. It gets a new one before this answer.
    shared_.answer(requester, {});
  } else if (!starts_on_demand() && !is_running() && !is_start_requested_) {
    shared_.answer(requester, fail(errc::unavailable,
                                   "the server's activation mode is manual; start it with `muster servers start`"));
  } else {
    wait_for_start({requester, command.adapter});
  }
}

void server::handle(const node_protocol::start_server& /*command*/, const caller& requester) {
  // A failure may have disabled the server temporarily. An administrator's start request enables it again.
  if (disabled_until_ != instant_never) disabled_until_.reset();
  if (const auto allowed = may_start(); !allowed) return shared_.answer(requester, allowed);
  if (is_active()) return shared_.answer(requester, fail(errc::conflict, "the server is already active"));
  wait_for_start({requester, {}});
}

void server::wait_for_start(start_waiter waiter) {
  if (state() == server_state::activation_timed_out) {
    if (step_ == step::spawning) return shared_.answer(waiter.requester, fail(errc::timed_out, "{}", stuck_text));
    return shared_.answer(
        waiter.requester,
        fail(errc::timed_out,
             "the server's activation timed out; stop the server with `muster servers stop`, and then try again"));
  }
  if (!is_running()) is_start_requested_ = true;
  start_waiters_.push_back(std::move(waiter));
}

result<void> server::may_start() const {
  if (!desired_plan_) {
    return fail(errc::not_found, "the server was removed from node '{}'", shared_.settings.facts.name);
  }
  if (shared_.drained_at) {
    return fail(errc::unavailable, "node '{}' is drained, and starts no servers until you run `muster nodes resume`",
                shared_.settings.facts.name);
  }
  if (is_disabled_) return fail(errc::unavailable, "the server is disabled");
  if (disabled_until_ == instant_never) {
    return fail(
        errc::unavailable,
        "the server is disabled after a failure, until an administrator enables it with `muster servers enable`");
  }
  if (disabled_until_) {
    return fail(errc::unavailable, "the server is disabled after a failure, and is enabled again in {}",
                to_duration_text(std::chrono::ceil<std::chrono::seconds>(*disabled_until_ - shared_.now)));
  }
  if (shared_.is_stopping) return fail(errc::unavailable, "node '{}' is shutting down", shared_.settings.facts.name);
  if (has_mode(descriptor::activation_mode::session) && desired_plan_->allocation == 0) {
    return fail(errc::unavailable,
                "no session owns the server; its activation mode is session, so a client must allocate it first");
  }
  return {};
}

void server::handle(const node_protocol::stop_server& /*command*/, const caller& requester) {
  const bool was_start_requested = is_start_requested_;
  fail_start({errc::unavailable, "an administrator stopped the server before it was active"});
  if (run_) return stop_waiters_.push_back(requester);
  foreign_adapters_.clear();  // Forget any endpoints that a process started by hand has left registered.
  shared_.answer(requester,
                 was_start_requested ? result<void>{} : fail(errc::conflict, "the server is already inactive"));
}

void server::handle(const node_protocol::signal_server& command, const caller& requester) {
  host_waiters_[effects_.send_to_host(signal_process{command.signal})] = {requester};
}

void server::handle(const node_protocol::inspect& command, const caller& requester) {
  const bool is_facet_call = std::holds_alternative<node_protocol::facet_call>(command.content);
  // The node reads a server's files with the rights of the server's system account. If user names are mapped to
  // accounts, no file may be read until the mapping and the installation have succeeded.
  const bool lacks_account = shared_.settings.maps_users && (step_ == step::mapping || !installed_.failure.empty());
  if (!installed_.mapped_plan || (lacks_account && !is_facet_call)) {
    return shared_.answer(
        requester,
        fail(errc::unavailable, "server '{0}' is not installed on its node yet; see `muster servers describe {0}`",
             effects_.id));
  }
  const auto process = run_ ? run_->registered.process : catalog::encoded_proxy{};
  if (is_facet_call && process.is_null()) {
    return shared_.answer(
        requester,
        fail(errc::unavailable,
             "server '{}' has not registered an Ice.Admin object; check that it is running and has Ice.Admin.Endpoints",
             effects_.id));
  }
  shared_.effects.inspections.push_back(
      {requester.link, requester.request, command.content, installed_.mapped_plan, process});
}

void server::handle(const node_protocol::enable_server& command, const caller& requester) {
  host_waiters_[effects_.send_to_host(store_enabled{command.is_enabled})] = {requester, command.is_enabled};
}

void server::disable_at_once() {
  if (is_disabled_) return;
  set_enabled(false);
  // The request id is 0, which no real request has, so the reply is ignored.
  host_waiters_[effects_.send_to_host(store_enabled{false})] = {{local_link}};
  // Stop the server if it is running: a slave may already have told the node to start it.
  if (run_) handle(node_protocol::stop_server{effects_.id}, {local_link});
}

void server::set_enabled(bool is_enabled) {
  is_disabled_ = !is_enabled;
  forget_failures();
  effects_.log(severity::info, is_enabled ? "server_enabled" : "server_disabled");
}

void server::handle(const node_protocol::register_adapter& command, const caller& requester) {
  if (find_adapter(command.adapter) != nullptr && run_ && run_->hold_until_identified(command, requester)) return;
  const auto outcome = set_adapter(command);
  if (outcome && shared_.settings.traces_adapters) {
    effects_.log(severity::info, command.proxy.is_null() ? "adapter_deactivated" : "adapter_activated")
        .with("adapter", command.adapter)
        .with("endpoints", catalog::endpoints_text(command.proxy.view()));
  }
  shared_.answer(requester, outcome);
}

result<void> server::set_adapter(const node_protocol::register_adapter& command) {
  const auto* adapter = find_adapter(command.adapter);
  if (adapter != nullptr && run_) run_->registered.ever_seen.insert(adapter->id);
  if (run_ && (!is_running() || run_->needs_restart)) return {};  // Do not publish endpoints that are about to close.
  if (adapter == nullptr) return fail(errc::not_found, "server '{}' has no adapter '{}'", effects_.id, command.adapter);

  if (command.proxy.is_null()) {
    // A null proxy deregisters the adapter. A second process of this server, whose registration was rejected,
    // deregisters all adapters as it exits, and the node cannot tell which process is the sender. So the node ignores
    // deregistrations for a while after such a rejection. If the real server deregisters an adapter in that time, the
    // endpoints stay until its process exits.
    if (run_ && shared_.now < run_->registered.rival_exit_deadline) return {};
    // A server that deregisters an adapter with `has_server_lifetime` is shutting itself down, for example after
    // Ice.ServerIdleTime.
    if (adapters().erase(adapter->id) != 0 && adapter->has_server_lifetime && run_ && run_->pid != 0) {
      fail_start({errc::unavailable, fmt::format("the server deactivated adapter '{}' as it started", adapter->id)});
      run_->begin_deactivation();
      run_->is_stopping_itself = true;
    }
    return {};
  }
  // Reject the registration while an on-demand server is inactive. It comes from a process that has exited, or that the
  // node did not start and cannot watch, so the endpoints could go stale unnoticed. They would then prevent a start on
  // demand, because the node starts a server only for an adapter without endpoints.
  if (!run_ && starts_on_demand() && is_enabled()) {
    return fail(errc::not_found,
                "the node did not start the process that registers adapter '{}'; to run server '{}' by hand, disable "
                "it or make its activation manual",
                adapter->id, effects_.id);
  }
  // Refuse a registration that may be a delayed one from the process that has just ended. If that process's
  // registration of this adapter has already arrived, the node assumes that this second one comes from a new process.
  if (!run_ && shared_.now < history_.late_registrations_until && !history_.adapters.contains(adapter->id)) {
    return fail(
        errc::not_found,
        "the registration of adapter '{}' was rejected, because it may come from the server's process that has just "
        "exited; to run server '{}' by hand, wait {}",
        adapter->id, effects_.id,
        to_duration_text(std::chrono::ceil<std::chrono::seconds>(history_.late_registrations_until - shared_.now)));
  }
  // A replica asks only for the adapters that it lacks, so report changed endpoints at once.
  const bool joins_batch = batches_reports() && !adapters().contains(adapter->id);
  auto& registered_proxy = adapters()[adapter->id];
  if (is_active() && !registered_proxy.is_null() && registered_proxy != command.proxy &&
      !shared_.settings.allows_endpoints_override) {
    run_->registered.rival_exit_deadline = shared_.now + rival_exit_max;
    return fail(errc::already_exists,
                "process {} has already registered adapter '{}' with other endpoints; check that the server is not "
                "running twice",
                run_->pid, adapter->id);
  }
  registered_proxy = command.proxy;
  const auto answered = std::erase_if(start_waiters_, [&](const start_waiter& waiter) {
    if (waiter.adapter == adapter->id) shared_.answer(waiter.requester, {});
    return waiter.adapter == adapter->id;
  });
  may_delay_report_ = joins_batch && answered == 0;
  check_activation();
  return {};
}

void server::handle(const node_protocol::register_process& command, const caller& requester) {
  if (!run_) return shared_.answer(requester, {});
  if (run_->hold_until_identified(command, requester)) return;
  // An active server keeps its `Ice::Process` proxy, so that a second process of the same server cannot replace it.
  if (auto& process = run_->registered.process; process.is_null() || (is_running() && !is_active())) {
    process = command.proxy;
    // Do not ask a server to exit if it is already stopping itself. With Ice.Admin.DelayCreation, a server may serve a
    // request and shut itself down before this registration takes effect. Its `Ice::Process` object is closed by then,
    // so a call to it would fail and lead to SIGTERM.
    if (!is_running() && !run_->is_stopping_itself) run_->ask_to_end();
  }
  check_activation();
  shared_.answer(requester, {});
}

void server::handle(const node_protocol::withdraw_server& command, const caller& requester) {
  const auto delay = is_running() ? std::clamp<duration>(command.delay, {}, std::chrono::hours{24}) : duration{};
  readiness_.withdraw(requester, delay);
}

void server::handle(const node_protocol::await_server_ready& /*command*/, const caller& requester) {
  readiness_.await_ready(requester);
  if (!is_running()) is_start_requested_ = true;
}

const descriptor::adapter_plan* server::find_adapter(const std::string& id) const {
  const auto found = std::ranges::find(desired_plan_->adapters, id, &descriptor::adapter_plan::id);
  return found == desired_plan_->adapters.end() ? nullptr : &*found;
}

}  // namespace muster::grid_node
