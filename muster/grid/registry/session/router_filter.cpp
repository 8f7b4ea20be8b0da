#include "muster/grid/registry/session/router_filter.hpp"

namespace muster::grid::registry::session {

std::vector<filter_call> router_filter::update(filter_entries allocated) {
  constexpr std::size_t length_bytes = 10;  // Ice needs up to 5 bytes each for the lengths of name and category
  allocated.insert(permanent_.begin(), permanent_.end());
  const auto previous = std::exchange(current_, std::move(allocated));

  std::vector<filter_call> calls;
  std::size_t call_bytes = 0;
  for (const bool is_add : {false, true}) {
    for (const auto& entry : is_add ? current_ : previous) {
      if ((is_add ? previous : current_).contains(entry)) continue;
      const auto entry_bytes = entry.name.size() + entry.category.size() + length_bytes;
      const bool matches_last_call = !calls.empty() && calls.back().kind == entry.kind && calls.back().is_add == is_add;
      if (!matches_last_call || call_bytes + entry_bytes > call_bytes_max_) {
        calls.push_back({entry.kind, is_add});
        call_bytes = 0;
      }
      calls.back().entries.push_back(entry);
      call_bytes += entry_bytes;
    }
  }
  return calls;
}

}  // namespace muster::grid::registry::session
