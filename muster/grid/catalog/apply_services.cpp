#include "muster/grid/catalog/apply_services.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include "muster/grid/catalog/apply_external.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/catalog/state_editor.hpp"

namespace muster::grid::catalog {
namespace {

constexpr std::size_t instances_max = 1'000'000;

enum class registration_store : std::uint8_t { database, agent };

/// Returns the address of the machine on which an instance runs. If the instance has a loopback address, which any
/// machine could give, the caller's address is used.
std::string_view machine_of(const registration& record) {
  const auto is_own = [](std::string_view host) { return host == "localhost" || host == "::1" || host == "127.0.0.1"; };
  if (!is_own(record.address())) return record.address();
  return is_own(record.caller) ? "127.0.0.1" : std::string_view{record.caller};
}

bool has_failed(const registration& record) {
  return !record.checks.empty() && std::ranges::all_of(record.checks, [](const service_check& check) {
    return check.last.status == health::critical && !check.last.is_initial;
  });
}

void drop_check(registration& record, std::string_view id) {
  std::erase_if(record.checks, [&](const service_check& check) { return check.definition.id == id; });
}

void sort_checks(registration& record) {
  std::ranges::sort(record.checks, {}, [](const service_check& check) -> const auto& { return check.definition.id; });
}

registration merged(const registration& existing, const register_instance& edit) {
  auto out = edit.wanted;
  out.since_ms = existing.since_ms;
  for (auto& check : out.checks) {
    if (const auto* known = existing.find_check(check.definition.id)) check.last = known->last;
  }
  for (const auto& check : existing.checks) {
    const bool stays = !edit.replaces_checks || check.definition.kind == check_kind::maintenance;
    if (stays && out.find_check(check.definition.id) == nullptr) out.checks.push_back(check);
  }
  sort_checks(out);
  return out;
}

struct service_applier {
  state& current;
  std::int64_t time_ms;
  change_origin origin;
  std::uint64_t serial;
  std::vector<row>& rows;
  registration_store kept_by{registration_store::database};
  service_tables& stored{state_editor{current}.services()};

  result<void> operator()(const register_instance& edit) const {
    if (edit.wanted.instance.id.empty()) return check_rules(edit.wanted);
    const auto* existing = stored.find_instance(edit.wanted.instance.id);
    if (existing == nullptr) return store(edit.wanted);
    if (kept_by == registration_store::agent || machine_of(*existing) == machine_of(edit.wanted)) {
      return store(merged(*existing, edit));
    }
    if (has_failed(*existing)) return store(edit.wanted);
    return fail(errc::conflict,
                "the id '{}' belongs to a live instance at {}; give each instance its own id, or deregister that one",
                existing->instance.id, machine_of(*existing));
  }

  result<void> operator()(const deregister_instance& edit) const {
    const auto* existing = stored.instances.get(edit.id);
    if (existing == nullptr) return refuse_instance(edit.id);
    rows.push_back(erasure_row(table::instances, existing->row_key));
    stored.erase(edit.id);
    return {};
  }

  result<void> operator()(const put_check& edit) const {
    const auto* existing = owner_named(edit.instance);
    if (existing == nullptr) return refuse_instance(edit.instance);
    register_instance addition{*existing};
    addition.wanted.checks = {edit.check};
    return store(merged(*existing, addition));
  }

  result<void> operator()(const remove_check& edit) const {
    const auto* owner = stored.find_owner_of_check(edit.id);
    if (owner == nullptr) return refuse_check(edit.id);
    auto record = *owner;
    drop_check(record, edit.id);
    return store(std::move(record));
  }

  result<void> operator()(const report_check& edit) const {
    const auto* owner = stored.find_owner_of_check(edit.id);
    if (owner == nullptr) return refuse_check(edit.id);
    auto record = *owner;
    for (auto& check : record.checks) {
      if (check.definition.id == edit.id) check.last = {edit.status, edit.output, /*is_initial=*/false};
    }
    return store(std::move(record));
  }

  result<void> operator()(const set_check_output& edit) const {
    const auto* owner = stored.find_owner_of_check(edit.id);
    if (owner == nullptr) return refuse_check(edit.id);
    return (*this)(report_check{edit.id, owner->find_check(edit.id)->last.status, edit.output});
  }

  result<void> operator()(const set_maintenance& edit) const {
    const auto* existing = owner_named(edit.instance);
    if (existing == nullptr) return refuse_instance(edit.instance);
    auto record = *existing;
    const auto id = maintenance_id_of(edit.instance);
    const auto* name = edit.instance.empty() ? "Node Maintenance Mode" : "Service Maintenance Mode";
    drop_check(record, id);
    if (edit.reason) record.checks.push_back({{id, name, *edit.reason, check_kind::maintenance}});
    return store(std::move(record));
  }

  result<void> operator()(const judge_adapter& edit) const {
    const auto* checked = current.find_adapter(edit.id);
    const bool is_withdrawn = stored.withdrawals.find(edit.id) != nullptr;
    if (checked == nullptr || !std::ranges::equal(checked->proxy(), edit.proxy) ||
        is_withdrawn == (edit.verdict == adapter_verdict::dead)) {
      return fail(errc::conflict, "adapter '{}' has changed since its health check, so the check's result is ignored",
                  edit.id);
    }
    end_withdrawal(current, edit.id, rows);
    if (edit.verdict == adapter_verdict::dead) {
      const withdrawal record{edit.id, edit.reason, checked->row_key()};
      rows.push_back(row_of(record));
      stored.withdrawals.put(edit.id, record);
    } else if (edit.verdict == adapter_verdict::gone) {
      rows.push_back(erasure_row(table::adapters, checked->row_key()));
      state_editor{current}.erase_adapter(edit.id);
    }
    return {};
  }

  result<void> operator()(const register_external& edit) const {
    return apply_external(stored, edit, {time_ms, origin, serial}, rows);
  }
  result<void> operator()(const deregister_external& edit) const { return apply_external(stored, edit, rows); }

  [[nodiscard]] const registration* owner_named(std::string_view id) const {
    static const registration host_without_checks;
    const auto* found = stored.find_instance(id);
    return found == nullptr && id.empty() && kept_by == registration_store::agent ? &host_without_checks : found;
  }

  static result<void> refuse_instance(std::string_view id) {
    if (id.empty()) {
      return fail(errc::invalid_argument,
                  "only an agent supports checks and maintenance for a whole node; send the request to an agent, or "
                  "name a service with ServiceID");
    }
    return fail(errc::not_found, "no instance is registered with the id '{}'", id);
  }
  static result<void> refuse_check(std::string_view id) {
    return fail(errc::not_found, "no check has the id '{}'", id);
  }

  [[nodiscard]] result<void> store(registration record) const {
    const auto* existing = stored.instances.get(record.instance.id);
    if (origin == change_origin::proposal) {
      const bool is_of_host = record.instance.id.empty();
      if (auto valid = is_of_host ? check_rules(record.checks, /*instance_id=*/{}) : check_rules(record); !valid) {
        return valid;
      }
      const bool is_at_agent = kept_by == registration_store::agent;
      const auto limit = is_at_agent ? agent_instances_max : instances_max;
      if (existing == nullptr && stored.instances.size() >= limit) {
        return fail(errc::limit_exceeded,
                    "the registration was rejected, because {} holds at most {} registered instances; deregister "
                    "unused instances",
                    is_at_agent ? "an agent" : "a grid", limit);
      }
    }
    for (const auto& check : record.checks) {
      const auto* owner = stored.instance_of_check.get(check.definition.id);
      if (owner == nullptr || *owner == record.instance.id) continue;
      return fail(errc::conflict, "the check '{}' belongs to instance '{}'; give each check its own id",
                  check.definition.id, *owner);
    }
    sort_checks(record);
    const bool keeps_health = existing != nullptr && existing->content->status() == record.status();
    record.since_ms = keeps_health ? existing->content->since_ms : time_ms;
    const stored_registration entry{std::make_shared<const registration>(std::move(record)),
                                    existing != nullptr ? existing->row_key : serial};
    rows.push_back(row_of(entry));
    stored.put(entry);
    return {};
  }
};

}  // namespace

result<void> apply_services(state& current, const change_services& change, change_origin origin, std::uint64_t serial,
                            std::vector<row>& rows) {
  return std::visit(service_applier{current, change.time_ms, origin, serial, rows}, change.edit);
}

result<void> apply_at_agent(state& current, const change_services& change, std::uint64_t serial,
                            std::vector<row>& rows) {
  return std::visit(
      service_applier{current, change.time_ms, change_origin::proposal, serial, rows, registration_store::agent},
      change.edit);
}

bool repeats(const service_tables& stored, const service_edit& edit) {
  if (const auto* external = std::get_if<register_external>(&edit)) return repeats_external(stored, *external);
  if (const auto* report = std::get_if<report_check>(&edit)) {
    const auto* owner = stored.find_owner_of_check(report->id);
    const auto* last = owner != nullptr ? &owner->find_check(report->id)->last : nullptr;
    return last != nullptr && last->status == report->status && !last->is_initial;
  }
  const auto* again = std::get_if<register_instance>(&edit);
  const auto* existing = again != nullptr ? stored.find_instance(again->wanted.instance.id) : nullptr;
  return existing != nullptr && merged(*existing, *again) == *existing;
}

void end_withdrawal(state& current, std::string_view adapter_id, std::vector<row>& rows) {
  const auto ended = state_editor{current}.services().withdrawals.erase(adapter_id);
  if (ended) rows.push_back(erasure_row(table::withdrawals, ended->value.row_key));
}

}  // namespace muster::grid::catalog
