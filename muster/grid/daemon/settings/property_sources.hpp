#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/property_map.hpp"

namespace muster::grid::daemon {

/// Records the file and line of each property, so that errors and warnings can name them. Ice's own parser keeps only
/// the values.
class property_sources {
 public:
  /// Adds a file in Ice's format. Its properties override those of earlier files.
  void add_file(std::string_view file, std::string_view text);
  /// Records that the command line sets this property. `explain` then names no file for it.
  void add_argument(const std::string& name) { locations_.erase(name); }

  /// One warning for each line that sets nothing, or that a later line of the same file overrides.
  [[nodiscard]] const std::vector<std::string>& warnings() const noexcept { return warnings_; }

  /// Takes a message that begins with the name of a property, and appends the property's file and line. If the value is
  /// in quotes or the line lacks `=`, the result points that out too.
  [[nodiscard]] std::string explain(std::string message, const config::property_map& properties) const;

 private:
  std::map<std::string, std::string> locations_;
  std::map<std::string, std::string> locations_without_value_;
  std::vector<std::string> warnings_;
};

/// Adds a warning for each property that has an unknown prefix, belongs to a disabled feature, or has a value that is
/// ignored or is in quotes by mistake.
void warn_of_unused_properties(const config::property_map& properties, std::vector<std::string>& warnings);

}  // namespace muster::grid::daemon
