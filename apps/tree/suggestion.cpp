#include "apps/tree/suggestion.hpp"

#include <algorithm>
#include <array>
#include <limits>

#include <fmt/ranges.h>

#include "apps/tree/prose.hpp"
#include "muster/base/ascii.hpp"
#include "muster/base/edit_distance.hpp"
#include "muster/base/trim.hpp"

namespace muster::apps {
namespace {

/// Synonyms for "did you mean" suggestions. Each row has words that Muster and other tools use for the same thing.
constexpr auto synonym_rows = std::to_array<std::string_view>({
    "list ls ps",
    "remove rm delete del revoke destroy deregister forget",
    "describe show get info inspect",
    "create new add register",
    "sync apply deploy",
    "stop kill",
    "logs tail",
    "--copies --replicas --scale",
    "--follow --watch",
});

bool are_synonyms(std::string_view word, std::string_view name) {
  return std::ranges::any_of(synonym_rows, [&](std::string_view row) {
    const auto words = split_at(' ', row);
    return std::ranges::count(words, word) != 0 && std::ranges::count(words, name) != 0;
  });
}

constexpr std::size_t unrelated = std::numeric_limits<std::size_t>::max();

/// Rates how far `word` is from `name`: 0 if they are equal, 1 for a synonym, 2 plus the number of typos, or
/// `unrelated`.
std::size_t remoteness(std::string_view word, std::string_view name) {
  if (word == name) return 0;
  if (are_synonyms(word, name)) return 1;
  // Ignore leading dashes when comparing, so that `-json` is similar to `--json`, but `--x` is not similar to `--on`.
  const auto typed = trim_front(word, "-");
  const auto meant = trim_front(name, "-");
  const std::size_t typos = typed.size() >= 3 && meant.starts_with(typed) ? 1 : edit_distance(typed, meant);
  const std::size_t typos_max = std::min<std::size_t>(typed.size() / 3, 2);
  return typos <= typos_max ? 2 + typos : unrelated;
}

}  // namespace

std::vector<std::string> names_like(std::string_view word, const std::vector<std::string>& names) {
  std::vector<std::string> nearest;
  std::size_t least = unrelated;
  for (const auto& name : names) {
    const std::size_t distance = remoteness(in_lower_case(word), name);
    if (distance == unrelated || distance > least) continue;
    if (distance < least) nearest.clear();
    least = distance;
    nearest.push_back(name);
  }
  return nearest;
}

std::string did_you_mean(std::vector<std::string> choices) {
  const std::string last = choices.back();
  choices.pop_back();
  return fmt::format("did you mean {}{}{}?", fmt::join(choices, ", "), choices.empty() ? "" : " or ", last);
}

}  // namespace muster::apps
