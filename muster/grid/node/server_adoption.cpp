// How a server's process passes from one process of the node to the next.

#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/node/server.hpp"

namespace muster::grid_node {

bool server::adopt(const bytes& record) {
  auto found = node_protocol::decode_running_server(record);
  if (!found || found->running_plan.id != id_) return false;
  log(severity::info, "server_adopted").with("pid", pid_);
  adoption_record_ = record;
  started_plan_ = std::make_shared<descriptor::server_plan>(std::move(found->started_plan));
  desired_plan_ = running_plan_ = std::make_shared<descriptor::server_plan>(std::move(found->running_plan));
  assigned_properties_ = found->assigned_properties;
  for (const auto& [facet, properties] : found->undelivered) {
    for (const auto& [name, value] : properties) undelivered_[facet][name] = value;
  }
  repeats_delivery_ = !undelivered_.empty();
  process_ = found->process;
  for (const auto& [id, proxy] : found->adapters) {
    adapters_[id] = proxy;
    ever_registered_adapters_.insert(id);
  }
  condition_.started_at_ms = found->started_at_ms;
  condition_.starts = found->starts;
  start_time_ = shared_.now - start_period;
  deactivation_timeout_ = timeout_or_default(running_plan_->deactivation_timeout_s);
  deadline_ = shared_.now + timeout_or_default(running_plan_->activation_timeout_s);
  configure_check();
  condition_.check_failure = found->check_failure;
  set_state(state::activating);
  check_activation();
  is_identified_ = state_ == state::active;
  may_lack_registration_ = !is_identified_ && found->is_activating;
  // The host must know that this process has registered. Otherwise a helper would take its place when it exits.
  auto proxies = std::move(found->adapters);
  if (!process_.is_null()) proxies.push_back({.proxy = process_});
  for (const auto& entry : proxies) {
    send_to_host(note_registration{entry.proxy, is_identified_ && &entry == &proxies.back()});
  }
  return true;
}

bytes server::describe_for_successor() const {
  if (!is_running() || is_outdated_) return {};
  node_protocol::running_server out{.started_plan = *started_plan_,
                                    .running_plan = *running_plan_,
                                    .assigned_properties = assigned_properties_,
                                    .process = process_,
                                    .started_at_ms = condition_.started_at_ms,
                                    .starts = condition_.starts,
                                    .check_failure = condition_.check_failure,
                                    .is_activating = state_ == state::activating};
  for (const auto& [facet, values] : undelivered_) {
    out.undelivered.push_back({facet});
    for (const auto& [name, value] : values) out.undelivered.back().properties.push_back({name, value});
  }
  // The last registration is held until the host has acted. So the record is complete before the server is active.
  auto adapters = adapters_;
  const auto* held = held_registration_ ? &held_registration_->command : nullptr;
  if (const auto* process = std::get_if<node_protocol::register_process>(held)) out.process = process->proxy;
  if (const auto* adapter = std::get_if<node_protocol::register_adapter>(held)) {
    adapters[adapter->adapter] = adapter->proxy;
  }
  for (const auto& [id, proxy] : adapters) out.adapters.push_back({id, proxy});
  return encode_running_server(out);
}

void server::update_adoption_record() {
  auto record = describe_for_successor();
  if (record == adoption_record_) return;
  adoption_record_ = record;
  shared_.effects.records.push_back({id_, std::move(record)});
}

}  // namespace muster::grid_node
