#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/descriptor/application_part.hpp"
#include "muster/descriptor/xml/position.hpp"

namespace muster::descriptor::xml {

/// Where the parts of an application are written, for errors that only its expansion shows.
class source_map {
 public:
  /// If several elements describe a part, the first one counts.
  void add(const application_part& part, const std::string& file, position at) {
    if (files_.empty() || files_.back() != file) files_.push_back(file);
    places_.emplace(part, place{files_.size() - 1, at});
  }

  /// `file:line:column: sentence`. A part that no file has, such as an imported one, counts as the application.
  [[nodiscard]] std::string locate(const application_part& part, std::string_view sentence) const {
    const place& found = places_.at(places_.contains(part) ? part : application_part{});
    return located(files_[found.file], found.at, sentence);
  }

 private:
  struct place {
    std::size_t file;  ///< in `files_`
    position at;
  };

  std::vector<std::string> files_;
  std::map<application_part, place> places_;
};

}  // namespace muster::descriptor::xml
