#include "muster/actor/actor_address.hpp"

#include <algorithm>

namespace muster {

std::string to_string(const actor_address& address) {
  return fmt::format("{}{}#{}", address.node.name, address.path, address.incarnation.value());
}

namespace actor_kernel {

result<void> check_name(std::string_view subject, std::string_view name, std::size_t length_max) {
  constexpr std::string_view punctuation = "_-.:@";
  const auto is_allowed = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           punctuation.find(c) != punctuation.npos;
  };
  if (name.empty() || name.size() > length_max || !std::all_of(name.begin(), name.end(), is_allowed)) {
    return fail(errc::invalid_argument, "{} '{}' must be 1 to {} letters, digits or any of {}", subject,
                name.substr(0, length_max), length_max, punctuation);
  }
  return {};
}

}  // namespace actor_kernel
}  // namespace muster
