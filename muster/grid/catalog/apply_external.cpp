#include "muster/grid/catalog/apply_external.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/service_codec.hpp"

namespace muster::grid::catalog {
namespace {

constexpr std::size_t external_hosts_max = 100'000;
/// The limit of instances on one host. It is low because each change rewrites the host's whole database row.
constexpr std::size_t external_instances_max = 1024;
constexpr std::size_t external_row_bytes_max = std::size_t{4} << 20U;

bool has_check(const std::vector<service_check>& checks, std::string_view id) {
  return std::ranges::any_of(checks, [&](const service_check& check) { return check.definition.id == id; });
}

void erase_check(std::vector<service_check>& checks, std::string_view id) {
  std::erase_if(checks, [&](const service_check& check) { return check.definition.id == id; });
}

void insert_check(std::vector<service_check>& checks, const service_check& check) {
  const auto id_of = [](const service_check& one) -> const auto& { return one.definition.id; };
  checks.insert(std::ranges::upper_bound(checks, check.definition.id, {}, id_of), check);
}

/// Removes the check `id`, which is unique on its host, from the host or its instances. Returns whether the check
/// existed.
bool remove_check_from(host_listing& listing, std::string_view id) {
  bool was_there = has_check(listing.host.checks, id);
  erase_check(listing.host.checks, id);
  for (auto& record : listing.instances) {
    was_there = was_there || has_check(record.checks, id);
    erase_check(record.checks, id);
  }
  return was_there;
}

registration* find_listed(host_listing& listing, std::string_view id) {
  const auto found =
      std::ranges::find_if(listing.instances, [&](const registration& record) { return record.instance.id == id; });
  return found != listing.instances.end() ? &*found : nullptr;
}

result<host_listing> edited(const stored_host* existing, const register_external& edit, std::int64_t time_ms) {
  auto out = existing != nullptr ? listing_of(existing->content) : host_listing{};
  if (existing == nullptr || !edit.keeps_host) {
    auto checks = std::move(out.host.checks);
    out.host = edit.host;
    out.host.checks = std::move(checks);
    out.host.role = host_role::external;
  }
  if (edit.instance) {
    auto* listed = find_listed(out, edit.instance->instance.id);
    if (listed == nullptr) listed = &out.instances.emplace_back();
    auto checks = std::move(listed->checks);
    *listed = *edit.instance;
    listed->checks = std::move(checks);
  }
  for (const auto& [instance_id, check] : edit.checks) {
    auto* owner = find_listed(out, instance_id);
    if (owner == nullptr && !instance_id.empty()) {
      return fail(errc::invalid_argument, "node '{}' has no instance with the id '{}'", out.host.name, instance_id);
    }
    remove_check_from(out, check.definition.id);
    insert_check(owner != nullptr ? owner->checks : out.host.checks, check);
  }
  for (auto& record : out.instances) {
    const auto* before = existing != nullptr ? existing->content.instances.get(record.instance.id) : nullptr;
    const bool keeps_health = before != nullptr && before->content->status() == record.status();
    record.since_ms = keeps_health ? before->content->since_ms : time_ms;
    record.caller = out.host.address;
  }
  return out;
}

result<void> check_listing(const host_listing& listing) {
  if (auto valid = check_rules(listing.host); !valid) return valid;
  if (listing.instances.size() > external_instances_max) {
    return fail(errc::limit_exceeded,
                "the registration at node '{}' was rejected, because a node without an agent may have at most {} "
                "instances; deregister some, or use another node",
                listing.host.name, external_instances_max);
  }
  for (const auto& record : listing.instances) {
    if (auto valid = check_rules(record); !valid) return valid;
  }
  return {};
}

}  // namespace

result<void> apply_external(service_tables& stored, const register_external& edit, const change_context& context,
                            std::vector<row>& rows) {
  const auto* existing = stored.external_hosts.get(edit.host.name);
  auto listing = edited(existing, edit, context.time_ms);
  if (!listing) return fail(listing.error());
  const bool is_proposal = context.origin == change_origin::proposal;
  if (auto valid = is_proposal ? check_listing(*listing) : result<void>{}; !valid) return valid;
  if (is_proposal && existing == nullptr && stored.external_hosts.size() >= external_hosts_max) {
    return fail(
        errc::limit_exceeded,
        "node '{}' was not registered, because a grid holds at most {} nodes without an agent; deregister unused nodes",
        edit.host.name, external_hosts_max);
  }
  const stored_host entry{hosted_of(*std::move(listing)), existing != nullptr ? existing->row_key : context.serial};
  auto written = row_of(entry);
  if (is_proposal && written.value.value_or(bytes{}).size() > external_row_bytes_max) {
    return fail(errc::limit_exceeded,
                "the registration at node '{}' was rejected, because a node without an agent may have at most {} bytes "
                "of instances, checks and metadata; shorten them, or spread the instances over more nodes",
                edit.host.name, external_row_bytes_max);
  }
  rows.push_back(std::move(written));
  stored.external_hosts.put(edit.host.name, entry);
  return {};
}

result<void> apply_external(service_tables& stored, const deregister_external& edit, std::vector<row>& rows) {
  const auto* existing = stored.external_hosts.get(edit.host);
  if (existing == nullptr) return fail(errc::not_found, "the catalog has no external node '{}'", edit.host);
  if (edit.instance.empty() && edit.check.empty()) {
    rows.push_back(erasure_row(table::external_hosts, existing->row_key));
    stored.external_hosts.erase(edit.host);
    return {};
  }
  auto listing = listing_of(existing->content);
  const auto is_named = [&](const registration& record) { return record.instance.id == edit.instance; };
  const bool was_there =
      edit.instance.empty() ? remove_check_from(listing, edit.check) : std::erase_if(listing.instances, is_named) != 0;
  if (!was_there) {
    return fail(errc::not_found, "node '{}' has no such instance or check: '{}'", edit.host,
                edit.instance.empty() ? edit.check : edit.instance);
  }
  const stored_host entry{hosted_of(std::move(listing)), existing->row_key};
  rows.push_back(row_of(entry));
  stored.external_hosts.put(edit.host, entry);
  return {};
}

bool repeats_external(const service_tables& stored, const register_external& edit) {
  const auto* existing = stored.external_hosts.get(edit.host.name);
  if (existing == nullptr) return false;
  const auto listing = edited(existing, edit, /*time_ms=*/0);
  return listing && row_of(stored_host{hosted_of(*listing), existing->row_key}) == row_of(*existing);
}

}  // namespace muster::grid::catalog
