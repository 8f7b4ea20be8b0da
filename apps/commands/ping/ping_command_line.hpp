#pragma once

#include <chrono>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

struct ping_replica {
  std::string locator;  ///< a proxy with endpoints; if empty, Ice.Default.Locator is used
  std::chrono::milliseconds timeout{};
  std::vector<std::pair<std::string, std::string>> properties{};  ///< Ice's properties for the connection
  bool writes_json{};
};

using ping_command = std::variant<show_text, ping_replica>;

/// Parses the arguments after `ping`. Wrong usage fails with `invalid_argument` and a one-sentence message.
[[nodiscard]] result<ping_command> parse_ping(std::span<const std::string> arguments);

/// Declares `muster ping`. Parsing the command sets `parsed`.
void declare_ping(verb_parser& verb, ping_command& parsed);

}  // namespace muster::apps
