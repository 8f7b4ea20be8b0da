#pragma once

#include <string>
#include <string_view>
#include <utility>
#include "muster/grid/catalog/adapter.hpp"
#include "muster/grid/catalog/persistent_map.hpp"

namespace muster::grid::catalog {

/// A pair of a name and a value, stored as a record in a `persistent_map`.
template <typename Value>
struct named final : counted<named<Value>> {
  named(std::string_view in_name, Value in_value) : name{in_name}, value{std::move(in_value)} {}
  [[nodiscard]] std::string_view id() const noexcept { return name; }

  std::string name;
  Value value;
};

/// A `persistent_map` from names to values.
template <typename Value>
class named_map : public persistent_map<by_id<named<Value>>> {
 public:
  /// Returns the value for `name`, or null if there is none.
  [[nodiscard]] const Value* get(std::string_view name) const noexcept {
    const auto* found = this->find(name);
    return found != nullptr ? &found->value : nullptr;
  }
  void put(std::string_view name, Value value) { this->set(new named<Value>{name, std::move(value)}); }
};

}  // namespace muster::grid::catalog
