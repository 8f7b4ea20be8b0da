#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::grid::front_end::api {

/// Paginates a list: keeps the first `limit` items whose ids sort after `after` and contain `match`, ignoring case. It
/// builds the JSON only for those.
class list_page {
 public:
  explicit list_page(const call& asked)
      : asked_{asked},
        after_{asked.parameter("after")},
        match_{in_lower_case(asked.parameter("match"))},
        limit_{config::parse_integer(asked.parameter("limit", "10000")).value_or(0)} {}

  void offer(std::string_view id, std::function<json::object()> describe) {
    if (!has_valid_limit() || id <= after_ || (std::ssize(items_) == limit_ && id > items_.rbegin()->first)) return;
    if (!match_.empty() && !in_lower_case(id).contains(match_)) return;
    items_.emplace(id, std::move(describe));
    if (std::ssize(items_) > limit_) items_.erase(std::prev(items_.end()));
  }

  void answer() const {
    if (!has_valid_limit()) return asked_.refuse({errc::invalid_argument, "'limit' must be 1 to 10000"});
    json::array out;
    for (const auto& [id, describe] : items_) out.emplace_back(describe());
    asked_.answer(std::move(out));
  }

 private:
  [[nodiscard]] bool has_valid_limit() const noexcept { return limit_ >= 1 && limit_ <= 10'000; }

  const call& asked_;
  std::string_view after_;
  std::string match_;
  std::int64_t limit_;
  std::multimap<std::string, std::function<json::object()>> items_;
};

}  // namespace muster::grid::front_end::api
