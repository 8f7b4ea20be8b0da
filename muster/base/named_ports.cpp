#include "muster/base/named_ports.hpp"

#include <charconv>

#include "muster/base/ascii.hpp"

namespace muster {
namespace {

constexpr std::string_view port_key_prefix = "muster-port-";

}  // namespace

named_ports ports_of(const service_instance& instance) {
  named_ports out;
  for (const auto& [key, value] : instance.meta) {
    if (!key.starts_with(port_key_prefix)) continue;
    const auto name = key.substr(port_key_prefix.size());
    const std::string_view digits = value;
    std::uint16_t number = 0;
    const bool is_number = std::from_chars(digits.begin(), digits.end(), number).ptr == digits.end();
    if (is_number && number != 0 && is_port_name(name)) out.emplace(name, number);
  }
  return out;
}

void set_ports(service_instance& instance, const named_ports& ports) {
  std::erase_if(instance.meta, [](const auto& entry) { return entry.first.starts_with(port_key_prefix); });
  for (const auto& [name, number] : ports) instance.meta[std::string{port_key_prefix} + name] = std::to_string(number);
}

bool is_port_name(std::string_view name) {
  constexpr std::size_t label_bytes_max = 63;
  return !name.empty() && name.size() <= label_bytes_max && is_word_with("-_", name);
}

}  // namespace muster
