#include "muster/config/property_map.hpp"

namespace muster::config {

std::string value_of(const property_map& properties, std::string_view name) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string{} : found->second;
}

}  // namespace muster::config
