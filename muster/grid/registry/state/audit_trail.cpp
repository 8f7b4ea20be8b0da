#include "muster/grid/registry/state/audit_trail.hpp"
#include "muster/grid/services/problems/redaction.hpp"

#include <variant>

#include <IceGrid/Descriptor.h>

namespace muster::grid::registry {
namespace {

constexpr duration audit_write_interval = std::chrono::milliseconds{50};

std::string location_of(const catalog::proxy_view& proxy) {
  return proxy.adapter_id.empty() ? catalog::endpoints_text(proxy) : fmt::format("@ {}", proxy.adapter_id);
}

audit_record record_of_object(std::string_view action, const catalog::proxy_view& proxy) {
  return {.action = action, .subject = catalog::to_text(proxy.identity), .detail = location_of(proxy)};
}

struct change_recorder {
  audit_record operator()(const catalog::add_object& change) const {
    return record_of_object("add_object", change.proxy.view());
  }
  audit_record operator()(const catalog::update_object& change) const {
    return record_of_object("update_object", change.proxy.view());
  }
  audit_record operator()(const catalog::remove_object& change) const {
    return {.action = "remove_object", .subject = catalog::to_text(catalog::view_of(change.id))};
  }
  audit_record operator()(const catalog::set_adapter& change) const {
    return {.action = "register_adapter", .subject = change.id, .detail = location_of(change.proxy.view())};
  }
  audit_record operator()(const catalog::unset_adapter& change) const {
    return {.action = "deregister_adapter", .subject = change.id};
  }
  audit_record operator()(const catalog::remove_adapter& change) const {
    return {.action = "remove_adapter", .subject = change.id};
  }
  audit_record operator()(const catalog::add_application& change) const {
    return {.action = "add_application", .subject = change.descriptor->name};
  }
  audit_record operator()(const catalog::sync_application& change) const {
    return {.action = "sync_application", .subject = change.descriptor->name};
  }
  audit_record operator()(const catalog::update_application& change) const {
    return {.action = "update_application", .subject = change.update->name};
  }
  audit_record operator()(const catalog::remove_application& change) const {
    return {.action = "remove_application", .subject = change.name};
  }
  audit_record operator()(const catalog::set_rollout& change) const {
    return {.action = "roll_application",
            .subject = change.rollout->target->name,
            .detail = progress_text(*change.rollout)};
  }
  audit_record operator()(const catalog::record_rollout& change) const {
    const auto& record = *change.record;
    auto detail = fmt::format("{}; {}", to_string(record.stage), progress_text(record));
    if (!record.failure.empty()) detail.append("; ").append(services::problems::read_failure(record.failure).summary);
    return {.action = record.is_restart() ? "roll_restart" : "roll_application",
            .subject = fmt::to_string(fmt::join(record.applications, ",")),
            .detail = std::move(detail)};
  }
  audit_record operator()(const catalog::remove_rollout& change) const {
    return {.action = "undo_rollout", .subject = change.application};
  }
  audit_record operator()(const catalog::change_services& change) const {
    auto [action, subject, detail] = summary_of(change.edit);
    return {.action = action, .subject = std::move(subject), .detail = std::move(detail)};
  }
  audit_record operator()(const catalog::put_token& change) const {
    return {.action = "add_token", .subject = change.token.name, .detail = change.token.right};
  }
  audit_record operator()(const catalog::remove_token& change) const {
    return {.action = "remove_token", .subject = change.name};
  }
};

}  // namespace

audit_record audit_record_of(requester caller, const catalog::change& change) {
  auto record = std::visit(change_recorder{}, change);
  record.caller = std::move(caller);
  return record;
}

void audit_trail::add(audit_record record) {
  if (!sink_) return;
  record.time = strand_.now();
  records_.push_back(std::move(record));
}

void audit_trail::add(audit_record record, const result<lineage::serial>& outcome) {
  if (!outcome && outcome.error().code != errc::outcome_unknown) return;
  record.serial = outcome.value_or(lineage::serial{});
  record.is_confirmed = outcome.has_value();
  add(std::move(record));
}

void audit_trail::tick(instant now) {
  if (now < next_deadline()) return;
  flush();
  next_write_ = now + audit_write_interval;
}

void audit_trail::flush() {
  if (records_.empty()) return;
  sink_(records_);
  records_.clear();
}

}  // namespace muster::grid::registry
