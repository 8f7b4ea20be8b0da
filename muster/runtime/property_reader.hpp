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

namespace muster::cluster {

/// Reads the `cluster.*` properties into settings, and keeps the first error. Internal to this folder.
class property_reader {
 public:
  explicit property_reader(const config::property_map& properties) : properties_{properties} {}

  /// Each of these functions parses the property `cluster.<short_name>` into `setting`. If the property is not set,
  /// `setting` keeps its value.
  void text(std::string_view short_name, std::string& setting);
  void time(std::string_view short_name, duration& setting, duration minimum = std::chrono::milliseconds{1},
            std::chrono::hours maximum = std::chrono::hours{24});
  void flag(std::string_view short_name, bool& setting);
  void flag(std::string_view short_name, std::optional<bool>& setting);
  /// `range_text` describes the allowed range for the error message.
  void bytes(std::string_view short_name, std::size_t& setting, std::size_t minimum, std::size_t maximum,
             std::string_view range_text);

  /// Rejects `cluster.*` properties that were never read, which are probably typos. Skips `cluster.receptionist.*`,
  /// because the receptionist checks those.
  void refuse_unknown();
  [[nodiscard]] const result<void>& outcome() const noexcept { return outcome_; }

 private:
  [[nodiscard]] const std::string* find(std::string_view short_name);
  void reject(std::string_view name, std::string_view value, std::string_view expected);

  const config::property_map& properties_;
  std::set<std::string, std::less<>> known_names_;
  result<void> outcome_;
};

}  // namespace muster::cluster
