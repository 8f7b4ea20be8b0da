#pragma once

#include <span>
#include <string>
#include <variant>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

struct make_token {
  std::string name;
  std::string right{"read"};
  std::string file;  ///< the token file to append to; if empty, the new entry is printed instead
  bool writes_json{};
  std::string suggestion{};  ///< a "did you mean" hint, if the name resembles a verb of `muster token`
};

using token_command = std::variant<show_text, make_token>;

/// Parses the arguments after `token`. Wrong usage fails with `invalid_argument` and a one-sentence message.
[[nodiscard]] result<token_command> parse_token(std::span<const std::string> arguments);

/// Declares `muster token` and its verbs. Parsing `muster token NAME` sets `parsed`. The verbs are parsed by
/// `parse_operate_command_line`.
void declare_token(verb_parser& verb, token_command& parsed);

}  // namespace muster::apps
