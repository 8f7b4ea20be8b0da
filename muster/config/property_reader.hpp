#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::config {

/// Reads the properties below one prefix, such as `cluster.`, into settings, and keeps the first error.
class property_reader {
 public:
  /// `properties` must outlive the reader.
  property_reader(const property_map& properties, std::string_view prefix) : properties_{properties}, prefix_{prefix} {}

  /// Each of these functions parses the property `<prefix><short_name>` into `setting`. If the property is not set,
  /// `setting` keeps its value. `range_text` describes the allowed range for the error message.
  void text(std::string_view short_name, std::string& setting);
  void time(std::string_view short_name, duration& setting, duration minimum = std::chrono::milliseconds{1},
            std::chrono::hours maximum = std::chrono::hours{24});
  void time(std::string_view short_name, duration& setting, duration minimum, duration maximum,
            std::string_view range_text);
  void flag(std::string_view short_name, bool& setting);
  void flag(std::string_view short_name, std::optional<bool>& setting);
  void number(std::string_view short_name, std::size_t& setting, std::size_t minimum, std::size_t maximum,
              std::string_view range_text);

  /// Leaves the properties below `<prefix><short_prefix>` to another reader.
  void skip(std::string_view short_prefix) { skipped_ = short_prefix; }
  /// Rejects the properties below the prefix that were neither read nor skipped, which are probably typos. The error
  /// message shows `name_list` as the valid names.
  void refuse_unknown(std::string_view name_list);
  /// The names of the properties that have been read, without the prefix.
  [[nodiscard]] const std::set<std::string, std::less<>>& known_names() const noexcept { return known_names_; }
  [[nodiscard]] const result<void>& outcome() const noexcept { return outcome_; }

 private:
  [[nodiscard]] const std::string* find(std::string_view short_name);
  void reject(std::string_view short_name, std::string_view value, std::string_view expected);

  const property_map& properties_;
  std::string prefix_;
  std::optional<std::string> skipped_;
  std::set<std::string, std::less<>> known_names_;
  result<void> outcome_;
};

}  // namespace muster::config
