#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include "muster/grid/catalog/named_map.hpp"

namespace muster::grid::catalog {

struct host;
struct registration;

struct stored_registration {
  std::shared_ptr<const registration> content;
  std::uint64_t row_key{0};
};

/// A host and its service instances, which are keyed by id. Copying this struct is cheap.
struct hosted {
  std::shared_ptr<const catalog::host> host{};
  named_map<stored_registration> instances{};
};

/// An external host (one without an agent) and its instances, which are stored together in one row.
struct stored_host {
  hosted content;
  std::uint64_t row_key{0};
};

/// Records that a dynamic adapter is excluded from its group's lookups, because the master cannot reach it. The
/// record's row has the same key as the adapter's row.
struct withdrawal {
  std::string adapter{};
  std::string reason{};
  std::uint64_t row_key{0};
};

/// The service discovery data of a `state`, such as the registered instances. `change_services` edits it.
struct service_tables {
  named_map<stored_registration> instances;
  named_map<std::string> instance_of_check;
  /// Dynamic adapters that are excluded from lookups of their replica groups, keyed by the id of an existing adapter.
  named_map<withdrawal> withdrawals;
  named_map<stored_host> external_hosts;

  /// Find an instance by its own id, or by the id of one of its checks. Both return null if there is no such instance.
  [[nodiscard]] const registration* find_instance(std::string_view id) const noexcept;
  [[nodiscard]] const registration* find_owner_of_check(std::string_view check_id) const noexcept;

  void put(const stored_registration& record);
  void erase(std::string_view id);
};

}  // namespace muster::grid::catalog
