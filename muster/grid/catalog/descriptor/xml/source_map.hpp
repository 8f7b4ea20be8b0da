#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/catalog/descriptor/application_part.hpp"
#include "muster/grid/catalog/descriptor/xml/position.hpp"

namespace muster::grid::catalog::descriptor::xml {

/// Records the file and position of each part of an application, so that errors in the expansion of templates and
/// variables can name a position.
class source_map {
 public:
  /// Records where a part is defined. If a part is added twice, its first position is kept.
  void add(const application_part& part, const std::string& file, position location) {
    if (files_.empty() || files_.back() != file) files_.push_back(file);
    places_.emplace(part, place{files_.size() - 1, location});
  }

  /// Returns `file:line:column: message`. A part without a recorded position gets the position of the application
  /// element.
  [[nodiscard]] std::string with_position_of(const application_part& part, std::string_view message) const {
    const place& found = places_.at(places_.contains(part) ? part : application_part{});
    return with_position(files_[found.file], found.location, message);
  }

 private:
  struct place {
    std::size_t file;  ///< an index into `files_`
    position location;
  };

  std::vector<std::string> files_;
  std::map<application_part, place> places_;
};

}  // namespace muster::grid::catalog::descriptor::xml
