#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace muster::apps {

/// The parts of a text between the separators, including empty ones. An empty text has none.
[[nodiscard]] std::vector<std::string> split_at(char separator, std::string_view text);

/// Breaks a paragraph at spaces into lines of up to `columns`. A longer word gets a line of its own.
[[nodiscard]] std::vector<std::string> wrapped(std::string_view paragraph, std::size_t columns);

[[nodiscard]] std::string in_capitals(std::string text);

/// Puts backticks around the words that can only be code: options, properties, paths, variables and patterns.
[[nodiscard]] std::string with_code_marked(std::string_view paragraph);

}  // namespace muster::apps
