#include "muster/grid/front_end/dns/zone.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <optional>
#include "muster/base/ascii.hpp"

namespace muster::grid::front_end::dns {
namespace {

/// Removes the last labels if they are `suffix`.
bool take_suffix(std::string_view& name, std::string_view suffix) {
  if (!name.ends_with(suffix) || (name != suffix && name[name.size() - suffix.size() - 1] != '.')) return false;
  name.remove_suffix(std::min(name.size(), suffix.size() + 1));
  return true;
}

std::optional<config::ip_address> read_hexadecimal(std::string_view digits) {
  if (digits.size() != 8 && digits.size() != 32) return std::nullopt;
  std::string text = digits.size() == 8 ? ":::ffff" : "";
  for (; !digits.empty(); digits.remove_prefix(4)) text.append(":").append(digits.substr(0, 4));
  return config::parse_ip_address(text.substr(1));
}

/// Where `._TAG` begins in `_NAME._TAG`, the form of RFC 2782. `npos` for other forms.
std::size_t protocol_position(std::string_view prefix) {
  return prefix.starts_with('_') ? prefix.rfind("._") : prefix.npos;
}

template <typename Value>
bool has_names_below(std::string_view parent, const catalog::named_map<Value>& names) {
  for (const auto& entry : names) {
    if (is_below(entry.id(), parent)) return true;
  }
  return false;
}

}  // namespace

zone_name interpret(std::string_view name, const daemon::service_settings& settings) {
  using enum zone_name::kind;
  const auto lowered = in_lower_case(name);
  std::string_view rest = lowered;
  const std::string domain = take_suffix(rest, settings.dns.domain) ? settings.dns.domain
                             : take_suffix(rest, "consul")          ? "consul"
                                                                    : "";
  if (domain.empty()) return {};
  if (rest.empty()) return {apex, domain};
  if (rest == name_server_label) return {name_server, domain};
  if (rest == "dc") return {branch, domain};
  if (!take_suffix(rest, settings.datacenter + ".dc")) take_suffix(rest, settings.datacenter);
  std::string port;
  if (take_suffix(rest, "port")) {
    port = rest.substr(rest.rfind('.') + 1);
    take_suffix(rest, port);
  }
  if (rest.empty() || rest == "service" || rest == "near" || rest == "addr" || rest == "node") return {branch, domain};
  if (port.empty() && take_suffix(rest, "node")) return {node, domain, std::string{rest}};
  const bool wants_nearest = take_suffix(rest, "near");
  if (wants_nearest || take_suffix(rest, "service") || rest.starts_with('_')) {
    return {service, domain, std::string{rest}, /*address=*/{}, port, wants_nearest};
  }
  const auto parsed = port.empty() && take_suffix(rest, "addr") ? read_hexadecimal(rest) : std::nullopt;
  return {.meaning = parsed ? address : missing, .domain = domain, .address = parsed.value_or(config::ip_address{})};
}

std::optional<zone_name> interpret_reverse(std::string_view name) {
  const auto lowered = in_lower_case(name);
  std::string_view rest = lowered;
  const bool is_version_4 = take_suffix(rest, "in-addr.arpa");
  if (!is_version_4 && !take_suffix(rest, "ip6.arpa")) return std::nullopt;
  std::vector<std::string_view> labels;
  for (auto dot = rest.rfind('.'); dot != rest.npos; dot = rest.rfind('.')) {
    labels.push_back(rest.substr(dot + 1));
    rest = rest.substr(0, dot);
  }
  labels.push_back(rest);
  const auto text = fmt::to_string(fmt::join(labels, is_version_4 ? "." : ""));
  if (labels.size() != (is_version_4 ? 4 : 32)) return std::nullopt;
  const auto address = is_version_4 ? config::parse_ip_address(text) : read_hexadecimal(text);
  if (!address) return std::nullopt;
  return zone_name{.meaning = zone_name::kind::reverse, .address = *address};
}

service_choice choose_service(std::string_view prefix, const services::view& view) {
  if (const auto split = protocol_position(prefix); split != prefix.npos) {
    const std::string tag{prefix.substr(split + 2)};  // the tag takes the place of RFC 2782's protocol
    return {view.find(prefix.substr(1, split - 1)), tag == "tcp" ? std::vector<std::string>{} : std::vector{tag}};
  }
  if (const auto* whole = view.find(prefix)) return {whole};
  for (auto dot = prefix.find('.'); dot != prefix.npos; dot = prefix.find('.', dot + 1)) {
    if (const auto* found = view.find(prefix.substr(dot + 1))) return {found, {std::string{prefix.substr(0, dot)}}};
  }
  return {};
}

std::vector<std::string_view> service_names_in(std::string_view prefix, const services::view& view) {
  if (const auto split = protocol_position(prefix); split != prefix.npos) return {prefix.substr(1, split - 1)};
  std::vector<std::string_view> names{prefix};
  while (!view.has(names.back()) && names.back().contains('.')) {
    names.push_back(names.back().substr(names.back().find('.') + 1));
  }
  return names;
}

bool has_services_below(std::string_view prefix, const services::view& view) {
  const auto split = prefix.rfind("._");
  if (split == prefix.npos && prefix.starts_with('_')) return true;  // any `_TAG` may have a `_NAME._TAG` below it
  const auto is_parent = [&](std::string_view name) {
    return has_names_below(name, view.by_name) || has_names_below(name, view.summaries);
  };
  return is_parent(prefix) || (split != prefix.npos && is_parent(prefix.substr(0, split)));
}

bool has_nodes_below(std::string_view prefix, const services::view& view) {
  return has_names_below(prefix, view.hosts);
}

bool is_below(std::string_view name, std::string_view parent) {
  if (name.size() <= parent.size() || name[name.size() - parent.size() - 1] != '.') return false;
  return in_lower_case(name.substr(name.size() - parent.size())) == parent;
}

std::string name_of(const config::ip_address& address, std::string_view datacenter, std::string_view domain) {
  return fmt::format("{:02x}.addr.{}.{}", fmt::join(short_form(address), ""), datacenter, domain);
}

byte_view short_form(const config::ip_address& address) {
  return byte_view{address.octets}.last(address.is_version_4() ? 4 : 16);
}

}  // namespace muster::grid::front_end::dns
