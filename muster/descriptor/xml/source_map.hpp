#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/descriptor/application_part.hpp"
#include "muster/descriptor/xml/position.hpp"

namespace muster::descriptor::xml {

/// Records the file and position of each part of an application, for errors that are found later, during expansion.
class source_map {
 public:
  /// If several elements describe a part, the position of the first is kept.
  void add(const application_part& part, const std::string& file, position at) {
    if (files_.empty() || files_.back() != file) files_.push_back(file);
    places_.emplace(part, place{files_.size() - 1, at});
  }

  /// Returns `file:line:column: sentence`. A part without a recorded position gets the position of the application
  /// element.
  [[nodiscard]] std::string locate(const application_part& part, std::string_view sentence) const {
    const place& found = places_.at(places_.contains(part) ? part : application_part{});
    return with_position(files_[found.file], found.at, sentence);
  }

 private:
  struct place {
    std::size_t file;  ///< an index into `files_`
    position at;
  };

  std::vector<std::string> files_;
  std::map<application_part, place> places_;
};

}  // namespace muster::descriptor::xml
