#include "muster/base/service_instance.hpp"

#include <algorithm>
#include "muster/base/ascii.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/utf8.hpp"

namespace muster {

std::size_t encoded_bytes_of(const service_instance& instance) noexcept {
  constexpr std::size_t length_bytes = 5;
  std::size_t total = 8 * length_bytes + instance.name.size() + instance.address.size() + instance.id.size();
  for (const auto& tag : instance.tags) total += length_bytes + tag.size();
  for (const auto& [key, value] : instance.meta) total += 2 * length_bytes + key.size() + value.size();
  return total;
}

result<void> check_line(std::string_view subject, std::string_view text, std::size_t bytes_max) {
  if (text.size() > bytes_max) {
    return fail(errc::invalid_argument, "{} is too long ({} bytes); it may have at most {} bytes", subject, text.size(),
                bytes_max);
  }
  const bool has_control = std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  if (!has_control && utf8_prefix_length(text) == text.size()) return {};
  return fail(errc::invalid_argument, "{} must be UTF-8 without control characters", subject);
}

result<void> check_limits(const service_instance& instance) {
  constexpr std::size_t tags_max = 128;
  constexpr std::size_t tag_bytes_max = 2048;
  constexpr std::size_t pairs_max = 64;
  constexpr std::size_t key_bytes_max = 128;
  constexpr std::size_t meta_value_bytes_max = 512;
  constexpr std::size_t total_bytes_max = 65'536;
  if (instance.name.empty()) return fail(errc::invalid_argument, "a service needs a name");
  if (auto valid = check_line("a service's name", instance.name, service_name_bytes_max); !valid) return valid;
  if (auto valid = check_line("an instance's id", instance.id, service_name_bytes_max); !valid) return valid;
  if (instance.address.size() > service_name_bytes_max || !is_word_with(".:-_%", instance.address) ||
      std::ranges::count(instance.address, ':') == 1 || instance.address == "0.0.0.0" || instance.address == "::") {
    return fail(
        errc::invalid_argument,
        "the address is invalid; it must be a host name or an IP address, without a port, and not 0.0.0.0 or ::");
  }
  if (instance.tags.size() > tags_max || instance.meta.size() > pairs_max ||
      encoded_bytes_of(instance) > total_bytes_max) {
    return fail(errc::invalid_argument,
                "the registration is too large, with {} tags, {} metadata keys and {} bytes; it may have at most {} "
                "tags, {} metadata keys and {} bytes",
                instance.tags.size(), instance.meta.size(), encoded_bytes_of(instance), tags_max, pairs_max,
                total_bytes_max);
  }
  for (const auto& tag : instance.tags) {
    if (auto valid = check_line("a tag", tag, tag_bytes_max); !valid) return valid;
  }
  for (const auto& [key, value] : instance.meta) {
    if (key.empty() || key.size() > key_bytes_max || !is_word_with("-_", key)) {
      return fail(errc::invalid_argument,
                  "the metadata key '{}' is invalid; it must have 1 to {} letters, digits, - or _",
                  printable(key.substr(0, key_bytes_max)), key_bytes_max);
    }
    if (auto valid = check_line("a metadata value", value, meta_value_bytes_max); !valid) return valid;
  }
  return {};
}

}  // namespace muster
