#include "muster/grid/daemon/settings/value_reader.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "muster/base/invariant.hpp"
#include "muster/config/number_text.hpp"

namespace muster::grid::daemon {

std::string_view value_reader::raw(std::string_view name) const {
  const auto found = properties_.find(name);
  return found == properties_.end() ? std::string_view{} : std::string_view{found->second};
}

std::string value_reader::text(std::string_view name) {
  const property_spec* spec = find_property(name);
  MUSTER_INVARIANT(spec != nullptr, "a property that the program reads must be in the property table");
  const std::string_view value = raw(name);
  if (value.empty()) return std::string{spec->default_value};
  if (auto status = check_value(name, *spec, value); !status) {
    if (outcome_) outcome_ = std::move(status);  // keep only the first error
    return std::string{spec->default_value};
  }
  return std::string{value};
}

std::int64_t value_reader::number(std::string_view name) { return config::parse_integer(text(name)).value_or(0); }

result<void> value_reader::outcome() const { return outcome_; }

std::vector<std::string> value_reader::list(std::string_view name) {
  auto value = text(name);
  std::ranges::replace(value, ',', ' ');
  std::istringstream words{value};
  return {std::istream_iterator<std::string>{words}, {}};
}

}  // namespace muster::grid::daemon
