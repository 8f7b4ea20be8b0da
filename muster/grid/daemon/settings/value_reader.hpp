#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {

/// Reads properties by name, with the defaults and limits from property_table.hpp. For an invalid value the reader
/// returns the default. It remembers the first such error, so a caller can read all values and check `outcome` once at
/// the end. Only `raw` and `is_set` accept a name that is not in the table.
class value_reader {
 public:
  explicit value_reader(const config::property_map& properties) : properties_{properties} {}

  /// Splits the property's value at commas and spaces.
  [[nodiscard]] std::vector<std::string> list(std::string_view name);
  [[nodiscard]] std::string text(std::string_view name);
  [[nodiscard]] bool boolean(std::string_view name) { return number(name) > 0; }
  [[nodiscard]] std::int64_t number(std::string_view name);
  template <typename Integer>
  [[nodiscard]] Integer number_as(std::string_view name) {
    return static_cast<Integer>(number(name));
  }
  [[nodiscard]] std::chrono::seconds seconds(std::string_view name) { return std::chrono::seconds{number(name)}; }
  [[nodiscard]] std::chrono::milliseconds milliseconds(std::string_view name) {
    return std::chrono::milliseconds{number(name)};
  }

  [[nodiscard]] bool is_set(std::string_view name) const { return !raw(name).empty(); }
  /// The unchecked value of any property, even one that is not in the table; empty if it is not set.
  [[nodiscard]] std::string_view raw(std::string_view name) const;

  [[nodiscard]] result<void> outcome() const;

 private:
  const config::property_map& properties_;
  result<void> outcome_;
};

}  // namespace muster::grid::daemon
