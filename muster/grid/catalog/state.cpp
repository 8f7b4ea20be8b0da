#include "muster/grid/catalog/state.hpp"

#include <algorithm>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/catalog/versions.hpp"

namespace muster::grid::catalog {

namespace {

[[nodiscard]] bool same(const object& left, const object& right) {
  return std::ranges::equal(left.proxy(), right.proxy()) && left.type() == right.type() &&
         left.row_key() == right.row_key() && left.application() == right.application();
}

[[nodiscard]] bool same(const adapter& left, const adapter& right) {
  return left.replica_group() == right.replica_group() && std::ranges::equal(left.proxy(), right.proxy()) &&
         left.row_key() == right.row_key();
}

[[nodiscard]] bool same(const application& left, const application& right) {
  const auto rollout_of = [](const application& record) { return record.rollout ? encode(*record.rollout) : bytes{}; };
  const auto row_of_version = [](const auto& version) { return row_of(*version); };
  return left.row_key == right.row_key && rollout_of(left) == rollout_of(right) && left.strategy == right.strategy &&
         std::ranges::equal(left.history, right.history, {}, row_of_version, row_of_version) &&
         left.owned->problems == right.owned->problems &&
         (left.info == right.info || descriptor::encode(*left.info) == descriptor::encode(*right.info));
}

// The functions above compare objects, adapters and applications in full. All other records are derived from those, so
// the functions below only spot-check a few fields.

[[nodiscard]] bool same(const objects_of_type& left, const objects_of_type& right) {
  return left.objects.size() == right.objects.size();
}

[[nodiscard]] bool same(const replica_group& left, const replica_group& right) {
  return left.is_deployed() == right.is_deployed() && left.members.size() == right.members.size() &&
         left.deployed_members.size() == right.deployed_members.size();
}

[[nodiscard]] bool same(const deployed_adapter& left, const deployed_adapter& right) {
  return left.application->text() == right.application->text() && left.entry.server == right.entry.server;
}

[[nodiscard]] bool same(const deployed_server& left, const deployed_server& right) {
  return left.application->text() == right.application->text() && left.entry == right.entry;
}

template <typename Value>
[[nodiscard]] bool same(const named<Value>& left, const named<Value>& right) {
  return row_of(left.value) == row_of(right.value);
}

template <typename Index>
[[nodiscard]] bool same(const persistent_map<Index>& left, const persistent_map<Index>& right) {
  if (left.size() != right.size()) return false;
  for (const auto& record : left) {
    const auto* other = right.find(Index::key_of(record));
    if (other == nullptr) return false;
    if (other != &record && !same(record, *other)) return false;
  }
  return true;
}

}  // namespace

bool operator==(const state& left, const state& right) {
  return same(left.objects_, right.objects_) && same(left.types_, right.types_) &&
         same(left.allocatables_, right.allocatables_) && same(left.adapters_, right.adapters_) &&
         same(left.deployed_adapters_, right.deployed_adapters_) && same(left.groups_, right.groups_) &&
         same(left.applications_, right.applications_) && same(left.servers_, right.servers_) &&
         same(left.services_.instances, right.services_.instances) &&
         same(left.services_.withdrawals, right.services_.withdrawals) &&
         same(left.services_.external_hosts, right.services_.external_hosts) && same(left.tokens_, right.tokens_) &&
         same(left.rollouts_, right.rollouts_);
}

}  // namespace muster::grid::catalog
