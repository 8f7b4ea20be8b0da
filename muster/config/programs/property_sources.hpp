#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/property_map.hpp"

namespace muster::config {

/// Knows the file and line of each property, for messages. Ice reads the values, but does not keep their places.
class property_sources {
 public:
  /// Adds a file in Ice's format, which overrides earlier ones.
  void add_file(std::string_view file, std::string_view text);
  /// The command line overrides the files.
  void add_argument(const std::string& name) { places_.erase(name); }

  /// A sentence for each line that sets nothing, or that a later line of its file replaces.
  [[nodiscard]] const std::vector<std::string>& warnings() const noexcept { return warnings_; }

  /// Completes a sentence that begins with the name of a property: with its place, and with quotes around its value or
  /// a missing `=` as the likely cause.
  [[nodiscard]] std::string explain(std::string sentence, const property_map& properties) const;

 private:
  std::map<std::string, std::string> places_;
  std::map<std::string, std::string> places_without_value_;
  std::vector<std::string> warnings_;
};

/// Warns of names that belong to no part of a daemon or to one that is off, of values that are not used, and of names
/// and paths in quotes.
void warn_of_stray_properties(const property_map& properties, std::vector<std::string>& warnings);

}  // namespace muster::config
