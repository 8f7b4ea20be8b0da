#include "muster/grid/services/problems/problem_selection.hpp"

#include <ranges>

#include "muster/base/utf8.hpp"

namespace muster::grid::services::problems {
namespace {

std::string shortened(std::string_view text) {
  if (text.size() <= problem_selection::text_bytes_max) return std::string{text};
  const auto start = text.substr(0, problem_selection::text_bytes_max - 3);
  return std::string{start.substr(0, utf8_prefix_length(start))} + "...";
}

}  // namespace

void problem_selection::update(const problem_map& found, instant now) {
  std::erase_if(selected_, [&](const auto& entry) { return found.find(entry.first) == nullptr; });
  if (now >= due_at_) {
    due_at_ = instant_never;
    std::map<std::string_view, const problem*> lasting;
    for (const auto& one : found) {
      if (candidates_.find(one.key) != nullptr) lasting.emplace(one.key, &one);
      if (lasting.size() > problems_max) lasting.erase(std::prev(lasting.end()));
    }
    selected_.clear();
    for (const auto& [key, one] : lasting) {
      selected_[one->key] = {std::string{to_string(one->kind)}, std::string{one->subject_type}, shortened(one->subject),
                             shortened(one->summary), one->since_ms};
    }
  }
  if (due_at_ != instant_never || found.is_same_as(candidates_)) return;
  candidates_ = found;
  due_at_ = now + interval;
}

std::vector<reported_problem> problem_selection::selected() const {
  return selected_ | std::views::values | std::ranges::to<std::vector>();
}

}  // namespace muster::grid::services::problems
