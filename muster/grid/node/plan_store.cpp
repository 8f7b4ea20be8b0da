#include "muster/grid/node/plan_store.hpp"

#include <utility>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::grid::node {
namespace {

constexpr duration replica_wait = std::chrono::seconds{5};

bool may_start_alone(const catalog::descriptor::server_plan& plan, const configuration& node_settings) {
  using enum catalog::descriptor::activation_mode;
  if (catalog::descriptor::properties_of(plan)("Muster.StartsWithoutReplica") == "0") return false;
  if (plan.adapters.empty() && !plan.registers_process) return plan.activation == always;
  // An Ice server needs the local locator to start without a replica. Otherwise it would try to register with a
  // replica, and crash.
  return (plan.activation == always || plan.activation == on_demand) && uses_local_locator(plan, node_settings);
}

}  // namespace

plan_store::plan_store(context& shared) : shared_{shared}, file_{shared, event{severity::warning, "plans_not_stored"}} {
  const auto& settings = shared.settings;
  if (settings.stored_plans.empty()) return;
  if (settings.grid) database_ = settings.grid->database;
  // If starting without a replica is turned off, clear the file of stored plans. Otherwise the node would run stale
  // plans when the option is turned on again.
  if (!settings.starts_without_replica) {
    file_.note_change();
    return;
  }
  for (const auto& plan : settings.stored_plans) plans_.emplace(plan.id, plan);
  // The plans of a former grid are used only if the next grid keeps their servers.
  if (settings.grid) due_at_ = shared.now + replica_wait;
}

void plan_store::note(const protocol::assignment& message, const std::set<std::string>& kept) {
  due_at_ = instant_never;
  if (!shared_.settings.starts_without_replica) return;
  const auto before = message.is_complete ? plans_ : plan_map{};
  if (message.is_complete) std::erase_if(plans_, [&](const auto& entry) { return !kept.contains(entry.first); });
  bool has_changed = false;
  for (const auto& id : message.dropped) has_changed |= plans_.erase(id) != 0;
  for (const auto& [id, service] : message.removed) has_changed |= service.empty() && plans_.erase(id) != 0;
  for (const auto& plan : message.servers) {
    if (may_start_alone(plan, shared_.settings.server_configuration)) {
      plans_[plan.id] = plan;
      has_changed = true;
    } else {
      has_changed |= plans_.erase(plan.id) != 0;
    }
  }
  // Also rewrite the file if only the database id has changed, which happens after an import.
  const auto& database = message.log_position.database;
  if (std::exchange(database_, database) != database || (message.is_complete ? plans_ != before : has_changed)) {
    file_.note_change();
  }
}

bool plan_store::poll_due(bool hears_source) {
  if (shared_.now < due_at_) return false;
  due_at_ = hears_source ? shared_.now + replica_wait : instant_never;
  return !hears_source;
}

void plan_store::store() {
  if (!file_.is_due()) return;
  protocol::stored_plans content{.database = database_};
  for (const auto& [id, plan] : plans_) content.servers.push_back(plan);
  file_.store(store_plans{protocol::encode_stored_plans(content)});
}

}  // namespace muster::grid::node
