#pragma once

#include <span>
#include <string>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

/// The output of `muster completion ARGUMENTS`.
[[nodiscard]] result<std::string> completion_script(std::span<const std::string> arguments);

/// Declares `muster completion` and its verbs. Parsing a verb puts its script into `script`.
void declare_completion(verb_parser& completion, show_text& script);

}  // namespace muster::apps
