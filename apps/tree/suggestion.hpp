#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::apps {

/// The names that the user may have meant by `word`, in their given order. These are the name itself, or else its
/// synonyms (`list` for `ls`), or else the nearest names by spelling. The result is empty if none is near.
[[nodiscard]] std::vector<std::string> names_like(std::string_view word, const std::vector<std::string>& names);

/// Formats a suggestion such as "did you mean a, b or c?". `choices` must not be empty.
[[nodiscard]] std::string did_you_mean(std::vector<std::string> choices);

}  // namespace muster::apps
