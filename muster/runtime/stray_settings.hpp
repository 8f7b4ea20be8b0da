#pragma once

#include <set>
#include <string>
#include <string_view>

namespace muster::cluster {

/// A node ignores the properties outside its sections, because they may belong to the program. If `key` is probably
/// meant for the node all the same, this returns the right key, and otherwise an empty string. `node_settings` are the
/// names below `cluster.`.
[[nodiscard]] std::string intended_key(std::string_view key, const std::set<std::string, std::less<>>& node_settings);

}  // namespace muster::cluster
