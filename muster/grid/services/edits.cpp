#include "muster/grid/services/edits.hpp"

#include <algorithm>

namespace muster::grid::services {

std::vector<catalog::check_definition*> checks_in(catalog::service_edit& edit) {
  if (auto* added = std::get_if<catalog::put_check>(&edit)) return {&added->check.definition};
  std::vector<catalog::check_definition*> out;
  if (auto* added = std::get_if<catalog::register_instance>(&edit)) {
    for (auto& check : added->wanted.checks) out.push_back(&check.definition);
  }
  return out;
}

result<void> check_report(const catalog::state& stored, const catalog::service_edit& edit) {
  const auto* report = std::get_if<catalog::report_check>(&edit);
  if (report == nullptr) return {};
  const auto* owner = stored.services().find_owner_of_check(report->id);
  if (owner != nullptr && owner->find_check(report->id)->definition.kind == catalog::check_kind::ttl) return {};
  // Do not change this text: several Consul clients match it exactly, and then register again.
  return fail(errc::not_found, R"(CheckID "{}" does not have associated TTL)", report->id);
}

bool affects_whole_host(const catalog::service_edit& edit, const catalog::host& own) {
  const auto is_of_host = [&](const std::string& id) {
    return std::ranges::any_of(own.checks, [&](const auto& check) { return check.definition.id == id; });
  };
  if (const auto* added = std::get_if<catalog::put_check>(&edit)) return added->instance.empty();
  if (const auto* maintained = std::get_if<catalog::set_maintenance>(&edit)) return maintained->instance.empty();
  if (const auto* removed = std::get_if<catalog::remove_check>(&edit)) return is_of_host(removed->id);
  const auto* report = std::get_if<catalog::report_check>(&edit);
  return report != nullptr && report->status != catalog::health::passing && is_of_host(report->id);
}

bool is_removal(const catalog::service_edit& edit) {
  return std::holds_alternative<catalog::deregister_instance>(edit) ||
         std::holds_alternative<catalog::remove_check>(edit) ||
         std::holds_alternative<catalog::deregister_external>(edit);
}

}  // namespace muster::grid::services
