#pragma once

#include <string>
#include <string_view>

#include "apps/commands/operate/api_client.hpp"

/// The answers of the routes as text for people.
namespace muster::apps::operate {

/// `noun` is the last word of the route, such as "servers".
[[nodiscard]] std::string list_view(std::string_view noun, const json::array& items);
/// Formats the status for one screen. Long lists are cut short, and nodes that are not up come first.
[[nodiscard]] std::string status_view(const json::value& status);
/// Every member of an object.
[[nodiscard]] std::string detail_view(const json::value& item, const std::string& indent = {});
/// Such as "active" or "inactive,disabled".
[[nodiscard]] std::string state_text(const json::value& item);
/// Such as "running, begun by ann; 1 of 3 servers have the new descriptor".
[[nodiscard]] std::string rollout_text(const json::value& rollout);

[[nodiscard]] std::string json_line(const json::value& value);

/// For an item of `/api/v1/rollouts`: the servers that it has left out, separated by commas.
[[nodiscard]] std::string left_out_text(const json::value& rollout);

}  // namespace muster::apps::operate
