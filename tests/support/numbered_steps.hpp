#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/grid/replication/store.hpp"
#include "tests/support/store_content.hpp"

namespace muster::tests {

/// Returns the commits of step `number` of a fixed test workload, which uses every kind of commit. Most steps are one
/// commit. Every ninth step has three, which build a replacement for the store's whole content and swap it in. Step n
/// stores the text `state <n>` as the store's metadata (`meta`), which thus shows how many steps were applied.
inline std::vector<grid::replication::commit> numbered_step(std::uint64_t number) {
  using grid::replication::commit;
  const auto make_value = [number](std::uint64_t key) {
    const std::uint64_t size = key % 7 == 0 ? 20'000 : 40 + key % 200;
    return bytes(size, static_cast<std::uint8_t>(number + key));
  };
  const std::string name = "state " + std::to_string(number);
  const bytes meta{name.begin(), name.end()};
  std::vector<commit> out(1);
  out.front().meta = meta;
  if (number % 9 != 0) {
    commit& part = out.front();
    // Each row is {table, key, value}. A row without a value erases the key.
    part.rows = {{1, number, make_value(number)}, {2, number % 3, make_value(number + 1)}};
    if (number > 4) part.rows.push_back({1, number - 4, std::nullopt});
    part.log_append = {{grid::lineage::serial{number}, grid::replication::shared_bytes{make_value(number + 2)}}};
    part.log_trim_below = grid::lineage::serial{number > 6 ? number - 6 : 0};
    return out;
  }
  out.resize(3);
  for (std::uint64_t i = 0; i < out.size(); ++i) {
    out[i].operation = i + 1 < out.size() ? commit::kind::replacement_rows : commit::kind::replacement_swap;
    out[i].replacement_begins = i == 0;
    out[i].meta = meta;
    for (std::uint64_t key = 10; key > 0; --key) {
      out[i].rows.push_back({1, number * 100 + key * 10 + i, make_value(key)});
    }
  }
  out.back().log_append = {{grid::lineage::serial{number}, grid::replication::shared_bytes{make_value(number)}}};
  return out;
}

/// The content of a store after steps 1 to `last`.
inline store_content content_after(std::uint64_t last) {
  store_content out;
  for (std::uint64_t number = 1; number <= last; ++number) {
    for (const auto& part : numbered_step(number)) {
      if (part.operation == grid::replication::commit::kind::changes) {
        out.apply(part);
        continue;
      }
      if (part.replacement_begins) out = {};
      out.write(part.rows);
      out.append_log(part.log_append);
      out.meta = part.meta;
    }
  }
  return out;
}

/// The number of the last step that was applied to this content, or 0 if there was none.
inline std::uint64_t last_step_in(const store_content& content) {
  const std::string meta{content.meta.begin(), content.meta.end()};
  return meta.empty() ? 0 : std::stoull(meta.substr(meta.find(' ') + 1));
}

}  // namespace muster::tests
