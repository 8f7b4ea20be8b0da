#include "muster/grid/daemon/settings/property_table.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <limits>
#include <vector>

#include "muster/base/edit_distance.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/process_properties.hpp"

namespace muster::grid::daemon {
namespace {

constexpr std::array<std::string_view, 5> log_levels{"error", "warning", "info", "debug", "trace"};

/// The rest of `name` after `prefix` and a dot.
std::optional<std::string_view> suffix_after(std::string_view name, std::string_view prefix) {
  if (name.size() <= prefix.size() + 1 || !name.starts_with(prefix) || name[prefix.size()] != '.') return std::nullopt;
  return name.substr(prefix.size() + 1);
}

bool matches_name(const property_spec& spec, std::string_view name) {
  if (spec.name.ends_with(".*")) {
    const std::string_view prefix = spec.name.substr(0, spec.name.size() - 1);
    return name.size() > prefix.size() && name.starts_with(prefix);
  }
  return spec.name == name;
}

const property_spec* find_in(std::span<const property_spec> specs, std::string_view name) {
  const auto found =
      std::find_if(specs.begin(), specs.end(), [&](const property_spec& spec) { return matches_name(spec, name); });
  return found == specs.end() ? nullptr : &*found;
}

/// Looks up `suffix` in `specs`. The suffixes `Locator` and `Router` hold a proxy, so the suffixes of a proxy may
/// follow them, as in `<adapter>.Locator.PreferSecure`.
const property_spec* find_suffix(std::span<const property_spec> specs, std::string_view suffix) {
  while (const auto rest = suffix_after(suffix, suffix.starts_with("Router") ? "Router" : "Locator")) {
    specs = proxy_suffixes();
    suffix = *rest;
  }
  return find_in(specs, suffix);
}

/// If `name` is `<prefix>.<suffix>` for one of `prefixes`, looks up the suffix in `specs`.
const property_spec* find_by_suffix(std::span<const std::string_view> prefixes, std::span<const property_spec> specs,
                                    std::string_view name) {
  for (const std::string_view prefix : prefixes) {
    if (const auto suffix = suffix_after(name, prefix)) return find_suffix(specs, *suffix);
  }
  return nullptr;
}

std::string to_lower_case(std::string_view text) {
  std::string out{text};
  std::transform(out.begin(), out.end(), out.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return out;
}

template <typename Visit>
void for_each_known_name(const Visit& visit) {
  for (const property_spec& spec : registry_properties()) visit(std::string{spec.name});
  const auto visit_suffixes = [&](std::string_view owner, std::span<const property_spec> specs) {
    for (const property_spec& spec : specs) visit(std::string{owner} + "." + std::string{spec.name});
  };
  for (const std::string_view adapter : registry_adapters()) visit_suffixes(adapter, adapter_suffixes());
  for (const std::string_view proxy : registry_proxies()) visit_suffixes(proxy, proxy_suffixes());
  for (const property_spec& spec : node_properties()) visit(std::string{spec.name});
  for (const property_spec& spec : agent_properties()) visit(std::string{spec.name});
  visit_suffixes(node_adapter, adapter_suffixes());
  visit_suffixes(node_proxy, proxy_suffixes());
}

bool is_numeric_kind(value_kind kind) {
  switch (kind) {
    case value_kind::boolean:
    case value_kind::integer:
    case value_kind::seconds:
    case value_kind::milliseconds:
    case value_kind::mebibytes:
    case value_kind::bytes:
    case value_kind::percent: return true;
    default: return false;
  }
}

result<void> check_form(const property_spec& spec, std::string_view value) {
  if (is_numeric_kind(spec.kind)) {
    const auto number = config::parse_integer(value);
    if (!number || *number < spec.min || *number > spec.max) return fail(errc::invalid_argument, "");
    return {};
  }
  switch (spec.kind) {
    case value_kind::endpoints:
      if (auto parsed = config::parse_endpoints(value); !parsed) return fail(parsed.error());
      return {};
    case value_kind::proxy:
      if (auto parsed = config::parse_proxy(value); !parsed) return fail(parsed.error());
      return {};
    case value_kind::proxy_options:
      // Check the options by parsing them as part of a proxy with the dummy identity "any".
      if (auto parsed = config::parse_proxy("any " + std::string{value}); !parsed) return fail(parsed.error());
      return {};
    case value_kind::host_port:
      if (auto parsed = parse_host_port(value); !parsed) return fail(parsed.error());
      return {};
    case value_kind::level:
      if (std::find(log_levels.begin(), log_levels.end(), value) == log_levels.end()) {
        return fail(errc::invalid_argument, "");
      }
      return {};
    case value_kind::identity:
    case value_kind::path:
      if (std::any_of(value.begin(), value.end(), [](unsigned char c) { return std::iscntrl(c) != 0; })) {
        return fail(errc::invalid_argument, "it contains a control character");
      }
      return {};
    default: return {};
  }
}

std::string number_range(const property_spec& spec, std::string_view unit) {
  return fmt::format("a whole number{}{}", unit, range_suffix(spec));
}

}  // namespace

const property_spec* find_property(std::string_view name) {
  if (name.starts_with("Ice.")) return find_in(process_properties(), name);
  if (name.starts_with("Muster.Agent.")) return find_in(agent_properties(), name);
  const bool is_for_node = name.starts_with(node_adapter) || name.starts_with("Muster.Node.");
  const auto adapters = is_for_node ? std::span{&node_adapter, 1} : registry_adapters();
  if (const property_spec* spec = find_in(is_for_node ? node_properties() : registry_properties(), name)) return spec;
  if (const property_spec* spec = find_by_suffix(adapters, adapter_suffixes(), name)) return spec;
  return find_by_suffix(is_for_node ? std::span{&node_proxy, 1} : registry_proxies(), proxy_suffixes(), name);
}

std::optional<std::string> nearest_property(std::string_view name) {
  // A name that differs in more than about a quarter of its letters does not count as a typo. `length_max` limits the
  // time that the search takes.
  constexpr std::size_t length_max = 200;
  if (name.size() > length_max) return std::nullopt;
  const std::string lower_name = to_lower_case(name);
  std::optional<std::string> nearest;
  std::size_t min_distance = std::max<std::size_t>(2, name.size() / 4) + 1;
  for_each_known_name([&](std::string candidate) {
    if (const std::size_t distance = edit_distance(lower_name, to_lower_case(candidate)); distance < min_distance) {
      min_distance = distance;
      nearest = std::move(candidate);
    }
  });
  return nearest;
}

std::string range_suffix(const property_spec& spec) {
  constexpr auto unbounded = std::int64_t{std::numeric_limits<std::int32_t>::max()};
  if (spec.min <= -unbounded && spec.max >= unbounded) return {};
  if (spec.min <= -unbounded) return fmt::format(" up to {}", spec.max);
  if (spec.max >= unbounded && spec.max <= unbounded + 1) return fmt::format(", at least {}", spec.min);
  return fmt::format(" from {} to {}", spec.min, spec.max);
}

std::string allowed_values(const property_spec& spec) {
  switch (spec.kind) {
    case value_kind::boolean: return "0 (off) or 1 (on)";
    case value_kind::integer: return number_range(spec, "");
    case value_kind::seconds: return number_range(spec, " of seconds");
    case value_kind::milliseconds: return number_range(spec, " of milliseconds");
    case value_kind::mebibytes: return number_range(spec, " of MB (2^20 bytes)");
    case value_kind::bytes: return number_range(spec, " of bytes");
    case value_kind::percent: return fmt::format("a percentage, as {}", number_range(spec, ""));
    case value_kind::text: return "any text";
    case value_kind::identity: return "a name without control characters";
    case value_kind::path: return "the path of a file or directory";
    case value_kind::endpoints: return "Ice endpoints such as tcp -h host -p 4061, separated by ':'";
    case value_kind::proxy:
      return "a proxy such as category/name, category/name@adapter or category/name:tcp -h host -p port";
    case value_kind::proxy_options: return "proxy options such as -t or -e 1.1";
    case value_kind::host_port: return "host:port, [IPv6 address]:port or a port";
    case value_kind::level: return "error, warning, info, debug or trace";
  }
  return {};
}

result<void> check_value(std::string_view name, const property_spec& spec, std::string_view value) {
  const auto status = check_form(spec, value);
  if (status) return {};
  const std::string& reason = status.error().message;
  return fail(errc::invalid_argument, "{}={}: {}{}expected {}", name, value, reason, reason.empty() ? "" : "; ",
              allowed_values(spec));
}

}  // namespace muster::grid::daemon
