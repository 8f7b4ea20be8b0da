#include "muster/cluster/node_names.hpp"

#include <algorithm>

#include "muster/actor/actor_address.hpp"

namespace muster::cluster {

std::string_view stem_of(std::string_view name) noexcept {
  return name.substr(0, std::min(name.find(derived_mark), name.find(guest_mark)));
}

bool allows_name(std::string_view certificate_name, std::string_view name) noexcept {
  if (certificate_name.empty()) return true;
  if (!certificate_name.starts_with(guest_certificate_prefix)) return stem_of(name) == certificate_name;
  return is_guest_name(name) && stem_of(name) == certificate_name.substr(guest_certificate_prefix.size());
}

result<void> check_node_name(std::string_view subject, std::string_view name, std::size_t length_max) {
  using actor_kernel::check_name;
  const std::string_view stem = stem_of(name);
  const bool has_valid_suffix = stem.size() < name.size() && name.size() <= length_max && check_name(subject, stem) &&
                                check_name(subject, name.substr(stem.size() + 1));
  return has_valid_suffix ? result<void>{} : check_name(subject, name, length_max);
}

}  // namespace muster::cluster
