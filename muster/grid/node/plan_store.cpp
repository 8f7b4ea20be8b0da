#include "muster/grid/node/plan_store.hpp"

#include <utility>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::grid_node {
namespace {

constexpr duration replica_wait = std::chrono::seconds{5};
constexpr duration plans_retry_delay = std::chrono::seconds{5};

bool may_start_alone(const descriptor::server_plan& plan, const configuration& node_settings) {
  using enum descriptor::activation_mode;
  if (descriptor::properties_of(plan)("Muster.StartsWithoutReplica") == "0") return false;
  if (plan.adapters.empty() && !plan.registers_process) return plan.activation == always;
  // A server that registers with a replica would only crash.
  return (plan.activation == always || plan.activation == on_demand) && uses_local_locator(plan, node_settings);
}

}  // namespace

plan_store::plan_store(context& shared) : shared_{shared} {
  for (const auto& plan : shared.settings.stored_plans) plans_.emplace(plan.id, plan);
  if (shared.settings.starts_without_replica && !plans_.empty()) due_at_ = shared.now + replica_wait;
}

void plan_store::note(const node_protocol::assignment& message) {
  due_at_ = instant_never;
  auto before = message.is_complete ? std::exchange(plans_, {}) : decltype(plans_){};
  bool has_changed = false;
  for (const auto& id : message.dropped) has_changed |= plans_.erase(id) != 0;
  for (const auto& [id, service] : message.removed) has_changed |= service.empty() && plans_.erase(id) != 0;
  for (const auto& plan : message.servers) {
    if (shared_.settings.starts_without_replica && may_start_alone(plan, shared_.settings.server_configuration)) {
      plans_[plan.id] = plan;
      has_changed = true;
    } else {
      has_changed |= plans_.erase(plan.id) != 0;
    }
  }
  // A node that holds no plans may have failed to read them, so its file may still have some.
  if (message.is_complete) has_changed = before.empty() ? shared_.settings.starts_without_replica : plans_ != before;
  if (has_changed) is_stored_ = false;
}

std::vector<descriptor::server_plan> plan_store::poll_due(bool has_session) {
  if (shared_.now < due_at_) return {};
  due_at_ = has_session ? shared_.now + replica_wait : instant_never;
  return has_session ? std::vector<descriptor::server_plan>{} : all();
}

std::vector<descriptor::server_plan> plan_store::all() const {
  std::vector<descriptor::server_plan> out;
  out.reserve(plans_.size());
  for (const auto& [id, plan] : plans_) out.push_back(plan);
  return out;
}

void plan_store::store(const std::optional<uuid>& database) {
  if (is_stored_ || ticket_ || !database || shared_.now < retry_at_) return;
  is_stored_ = true;
  ticket_ = ++shared_.last_ticket;
  shared_.effects.actions.push_back(
      {/*server=*/{}, *ticket_,
       store_plans{node_protocol::encode_stored_plans({.database = *database, .servers = all()})}});
}

bool plan_store::handle(const action_done& done) {
  if (done.ticket != ticket_) return false;
  ticket_.reset();
  const bool had_failed = std::exchange(has_failed_, done.failure.has_value());
  if (!done.failure) return true;
  if (!had_failed) {
    shared_.effects.events.push_back(
        event{severity::warning, "plans_not_stored"}.with("message", done.failure->message));
  }
  is_stored_ = false;
  retry_at_ = shared_.now + plans_retry_delay;
  return true;
}

}  // namespace muster::grid_node
