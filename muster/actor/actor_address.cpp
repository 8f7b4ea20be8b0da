#include "muster/actor/actor_address.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <ostream>

namespace muster {

std::ostream& operator<<(std::ostream& out, printing::streamed<actor_address> address) {
  return out << to_string(address.value);
}

std::string to_string(const actor_address& address) {
  return fmt::format("{}{}#{}", address.node.name, address.path, address.incarnation.value());
}

namespace actor_kernel {

constexpr std::string_view name_punctuation = "_-.:@";

bool is_name_letter(char c) noexcept {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || name_punctuation.contains(c);
}

result<void> check_name(std::string_view subject, std::string_view name, std::size_t length_max) {
  if (name.empty() || name.size() > length_max || !std::all_of(name.begin(), name.end(), is_name_letter)) {
    return fail(errc::invalid_argument, "{} '{}' must be 1 to {} letters, digits or any of {}", subject,
                name.substr(0, length_max), length_max, name_punctuation);
  }
  return {};
}

std::string numbered_path(std::string_view parent, std::string_view prefix, std::uint64_t number) {
  std::array<char, std::numeric_limits<std::uint64_t>::digits10 + 1> digits{};
  char* const digits_end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
  std::string path(parent.size() + prefix.size() + static_cast<std::size_t>(digits_end - digits.data()), '\0');
  std::copy(digits.data(), digits_end, std::ranges::copy(prefix, std::ranges::copy(parent, path.data()).out).out);
  return path;
}

std::size_t path_hash::operator()(std::string_view path) const {
  std::size_t number = 0;
  std::size_t weight = 1;
  auto next = path.rbegin();
  for (; next != path.rend() && *next >= '0' && *next <= '9'; ++next, weight *= 10) {
    number += weight * static_cast<std::size_t>(*next - '0');
  }
  return next != path.rend() && *next == '$' ? number : std::hash<std::string_view>{}(path);
}

}  // namespace actor_kernel
}  // namespace muster
