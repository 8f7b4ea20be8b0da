// Adoption: how a restarted node takes over the servers that its previous process left running.

#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/node/server.hpp"

namespace muster::grid_node {

bool server::adopt(const found_server& directory) {
  auto found = node_protocol::decode_running_server(directory.adoption);
  if (!found || found->running_plan.id != effects_.id) return false;
  effects_.log(severity::info, "server_adopted").with("pid", directory.pid);
  adoption_record_ = directory.adoption;
  desired_plan_ = std::make_shared<descriptor::server_plan>(std::move(found->running_plan));
  assigned_properties_ = found->assigned_properties;
  history_.started_at_ms = found->started_at_ms;
  history_.starts = found->starts;
  configure_check();

  auto& run = run_.emplace(effects_, std::make_shared<descriptor::server_plan>(std::move(found->started_plan)),
                           timeout_or_default(desired_plan_->deactivation_timeout_s));
  run.pid = directory.pid;
  run.running_plan = desired_plan_;
  run.start_time = shared_.now - server_start_period;
  run.deadline = shared_.now + timeout_or_default(desired_plan_->activation_timeout_s);
  run.checks.failure = found->check_failure;
  for (const auto& [facet, properties] : found->undelivered) {
    for (const auto& [name, value] : properties) run.delivery.unconfirmed[facet][name] = value;
  }
  run.delivery.repeats = !run.delivery.unconfirmed.empty();
  run.registered.process = found->process;
  for (const auto& [id, proxy] : found->adapters) {
    run.registered.adapters[id] = proxy;
    run.registered.ever_seen.insert(id);
  }
  run.set_state(server_state::activating);
  check_activation();
  run.registered.is_identified = run.is_active();
  run.registered.may_lack_one = !run.is_active() && found->is_activating;
  // Tell `server_host` that this process has registered. Otherwise, when it exits, `server_host` would treat one of its
  // helper processes as the server's new main process.
  auto proxies = std::move(found->adapters);
  if (!found->process.is_null()) proxies.push_back({.proxy = found->process});
  for (const auto& entry : proxies) {
    effects_.send_to_host(note_registration{entry.proxy, run.is_active() && &entry == &proxies.back()});
  }
  return true;
}

bytes server::describe_for_successor() const {
  if (!is_running() || run_->needs_restart) return {};
  node_protocol::running_server out{.started_plan = *run_->started_plan,
                                    .running_plan = *run_->running_plan,
                                    .assigned_properties = assigned_properties_,
                                    .process = run_->registered.process,
                                    .started_at_ms = history_.started_at_ms,
                                    .starts = history_.starts,
                                    .check_failure = run_->checks.failure,
                                    .is_activating = state() == server_state::activating};
  for (const auto& [facet, values] : run_->delivery.unconfirmed) {
    out.undelivered.push_back({facet});
    for (const auto& [name, value] : values) out.undelivered.back().properties.push_back({name, value});
  }
  // Include the final registration, even though its sender is not identified yet. This way the adoption record is
  // complete before the server becomes active.
  auto proxies = run_->registered.adapters;
  const auto* held = run_->registered.held ? &run_->registered.held->command : nullptr;
  if (const auto* process = std::get_if<node_protocol::register_process>(held)) out.process = process->proxy;
  if (const auto* adapter = std::get_if<node_protocol::register_adapter>(held)) {
    proxies[adapter->adapter] = adapter->proxy;
  }
  for (const auto& [id, proxy] : proxies) out.adapters.push_back({id, proxy});
  return encode_running_server(out);
}

void server::update_adoption_record() {
  auto record = describe_for_successor();
  if (record == adoption_record_) return;
  adoption_record_ = record;
  shared_.effects.records.push_back({effects_.id, std::move(record)});
}

}  // namespace muster::grid_node
