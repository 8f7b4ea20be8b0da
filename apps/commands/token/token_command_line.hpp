#pragma once

#include <span>
#include <string>
#include <variant>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::config {

struct make_token {
  std::string name;
  std::string right{"read"};
  std::string file;  ///< if empty, the line for the file is printed
};

using token_command = std::variant<show_text, make_token>;

/// Parses the arguments after `token`. Wrong usage fails with `invalid_argument` and one sentence.
[[nodiscard]] result<token_command> parse_token(std::span<const std::string> arguments);

}  // namespace muster::config
