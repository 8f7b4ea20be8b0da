#pragma once

#include <flat_set>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>

#include "muster/grid/catalog/adapter.hpp"
#include "muster/grid/catalog/counted.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/interned.hpp"
#include "muster/grid/catalog/persistent_map.hpp"

namespace muster::grid::catalog {

/// An adapter of a server that an application describes. Only the node that runs the server knows its endpoints.
struct deployed_adapter final : counted<deployed_adapter> {
  deployed_adapter(descriptor::adapter_entry in_entry, ref<interned> in_application)
      : entry{std::move(in_entry)}, application{std::move(in_application)} {}

  [[nodiscard]] std::string_view id() const noexcept { return entry.id; }

  descriptor::adapter_entry entry;
  ref<interned> application;
};

/// A server that an application describes.
struct deployed_server final : counted<deployed_server> {
  deployed_server(descriptor::server_entry in_entry, ref<interned> in_application)
      : entry{std::move(in_entry)}, application{std::move(in_application)} {}

  [[nodiscard]] std::string_view id() const noexcept { return entry.id; }

  descriptor::server_entry entry;
  ref<interned> application;
};

/// A replica group as an application describes it.
struct group_deployment {
  descriptor::replica_group_entry entry;
  ref<interned> application;
};

using adapter_map = persistent_map<by_id<adapter>>;
using deployed_adapter_map = persistent_map<by_id<deployed_adapter>>;

/// Orders a group's members by their ids, the shorter ones first, as IceGrid does. With `ByPriority`, the ids decide
/// only between equal priorities.
template <bool ByPriority>
struct member_order {
  [[nodiscard]] static auto key_of(const deployed_adapter* member) noexcept {
    return std::tuple{ByPriority ? member->entry.priority : 0, member->id().size(), member->id()};
  }
  bool operator()(const deployed_adapter* left, const deployed_adapter* right) const noexcept {
    return key_of(left) < key_of(right);
  }
};

/// A replica group is *deployed* if an application describes it. Otherwise it is *dynamic*: its members are adapters
/// that registered themselves with the group's id, and it is removed with its last member.
struct replica_group final : counted<replica_group> {
  explicit replica_group(std::string_view id) : name{id} {}
  replica_group(const replica_group& other)
      : counted<replica_group>{},
        name{other.name},
        deployment{other.deployment},
        members{other.members},
        deployed_members{other.deployed_members},
        in_id_order{other.in_id_order},
        in_priority_order{other.in_priority_order} {}

  [[nodiscard]] std::string_view id() const noexcept { return name; }
  [[nodiscard]] bool is_deployed() const noexcept { return deployment != nullptr; }

  std::string name;
  std::shared_ptr<const group_deployment> deployment;  ///< null for a dynamic group
  adapter_map members;                                 ///< adapters of a dynamic group
  deployed_adapter_map deployed_members;               ///< adapters of a deployed group
  /// These two point to the records in `deployed_members`, so that a locate request neither reads nor sorts them all.
  std::flat_set<const deployed_adapter*, member_order</*ByPriority=*/false>> in_id_order;
  std::flat_set<const deployed_adapter*, member_order</*ByPriority=*/true>> in_priority_order;
};

}  // namespace muster::grid::catalog
