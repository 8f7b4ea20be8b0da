#include "apps/tree/prose.hpp"

#include <algorithm>

#include <fmt/ranges.h>

#include "muster/base/trim.hpp"

namespace muster::apps {
namespace {

bool is_code_word(std::string_view word) {
  const bool is_property = word.contains('.') && (word.starts_with("Ice") || word.starts_with("Muster"));
  return word.starts_with('-') || word.starts_with("cluster.") || is_property ||
         word.find_first_of("<*_$~{/=") != word.npos;
}

}  // namespace

std::vector<std::string> split_at(char separator, std::string_view text) {
  if (text.empty()) return {};
  std::vector<std::string> parts(1);
  for (const char c : text) {
    if (c == separator) {
      parts.emplace_back();
    } else {
      parts.back() += c;
    }
  }
  return parts;
}

std::vector<std::string> wrapped(std::string_view paragraph, std::size_t columns) {
  std::vector<std::string> lines;
  for (const auto& word : split_at(' ', paragraph)) {
    if (lines.empty() || lines.back().size() + 1 + word.size() > columns) {
      lines.push_back(word);
    } else {
      lines.back().append(" ").append(word);
    }
  }
  return lines;
}

std::string in_capitals(std::string text) {
  for (char& c : text) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return text;
}

std::string with_code_marked(std::string_view paragraph) {
  auto words = split_at(' ', paragraph);
  bool is_in_backticks = false;
  for (auto& word : words) {
    const auto backticks = std::ranges::count(word, '`');
    if (backticks % 2 != 0) is_in_backticks = !is_in_backticks;
    if (backticks != 0 || is_in_backticks) continue;
    const std::size_t begin = word.starts_with('(') ? 1 : 0;
    const auto bare = trim_back(std::string_view{word}.substr(begin), ".,;:)");
    if (is_code_word(bare)) word.replace(begin, bare.size(), fmt::format("`{}`", bare));
  }
  return fmt::to_string(fmt::join(words, " "));
}

}  // namespace muster::apps
