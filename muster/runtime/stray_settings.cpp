#include "muster/runtime/stray_settings.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "muster/base/ascii.hpp"
#include "muster/runtime/node_arguments.hpp"

namespace muster::cluster {
namespace {

/// Whether the words are equal, or differ by one letter that is missing, wrong, or swapped with the next.
bool is_within_one_typo(std::string_view longer, std::string_view shorter) {
  if (longer.size() < shorter.size()) std::swap(longer, shorter);
  const auto same = static_cast<std::size_t>(std::ranges::mismatch(shorter, longer).in1 - shorter.begin());
  longer.remove_prefix(same);
  shorter.remove_prefix(same);
  if (longer.size() != shorter.size()) return longer.substr(1) == shorter;
  if (longer.empty() || longer.substr(1) == shorter.substr(1)) return true;
  return longer[0] == shorter[1] && longer[1] == shorter[0] && longer.substr(2) == shorter.substr(2);
}

}  // namespace

std::string intended_key(std::string_view key, const std::set<std::string, std::less<>>& node_settings) {
  const auto dot = key.find('.');
  if (dot == std::string_view::npos || key == log_level_property) return {};
  if (in_lower_case(key) == in_lower_case(log_level_property)) return std::string{log_level_property};
  const std::string section = in_lower_case(key.substr(0, dot));
  const std::string_view name = key.substr(dot + 1);
  if (section == "cluster" || section == "icessl") return {};  // read by the node, or logged as being in the wrong case
  const auto is_known = [&](std::string_view one) {
    return node_settings.contains(one) || one.starts_with("receptionist.");
  };
  // A program may well have sections such as `clusters`, `cluster2` or `kafka.cluster`, with a `name` in them.
  const bool is_other_cluster = section.starts_with("cluster") && name == "name";
  if ((is_within_one_typo(section, "cluster") || section == "muster") && is_known(name) && !is_other_cluster) {
    return fmt::format("cluster.{}", name);
  }
  if (is_within_one_typo(section, "icessl")) return fmt::format("IceSSL.{}", name);
  const bool is_outer_section = section == "muster" || section == "pekko" || section == "akka";
  return is_outer_section && (name.starts_with("cluster.") || name.starts_with("IceSSL.")) ? std::string{name} : "";
}

}  // namespace muster::cluster
