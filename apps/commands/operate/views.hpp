#pragma once

#include <string>
#include <string_view>

#include "apps/commands/operate/api_client.hpp"

/// These functions format the API's JSON answers as human-readable text.
namespace muster::apps::operate {

/// Formats the items as a table. `noun` selects the columns, and is the last word of the route, such as "servers".
[[nodiscard]] std::string list_view(std::string_view noun, const json::array& items);
/// Formats the status for one screen. Long lists are cut short, and nodes that are not up come first.
[[nodiscard]] std::string status_view(const json::value& status);
/// Formats all non-empty members of an object as indented `key: value` lines.
[[nodiscard]] std::string detail_view(const json::value& item, const std::string& indent = {});
/// Formats an item's state, such as "active" or "inactive,disabled".
[[nodiscard]] std::string state_text(const json::value& item);
/// Formats a rollout's progress, such as "running, begun by ann; 1 of 3 servers have the new descriptor".
[[nodiscard]] std::string rollout_text(const json::value& rollout);

[[nodiscard]] std::string json_line(const json::value& value);

/// Returns the servers that a rollout has skipped, separated by commas. `rollout` is an item of `/api/v1/rollouts`.
[[nodiscard]] std::string left_out_text(const json::value& rollout);

}  // namespace muster::apps::operate
