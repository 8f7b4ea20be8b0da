#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::tests {

/// The content of a store as plain values. A test gets the actual content of a store with `content_reader`, and
/// computes the expected content with `apply`.
struct store_content {
  bytes meta;                                                    ///< the replica's metadata
  std::map<std::pair<std::uint8_t, std::uint64_t>, bytes> rows;  ///< by table and key
  std::map<std::uint64_t, bytes> log;                            ///< the changes, by serial number

  friend bool operator==(const store_content&, const store_content&) = default;

  void write(const std::vector<grid::replication::row_write>& writes) {
    for (const auto& row : writes) {
      if (row.value) {
        rows[{row.table, row.key}] = *row.value;
      } else {
        rows.erase({row.table, row.key});
      }
    }
  }

  void append_log(const std::vector<grid::replication::log_entry>& entries) {
    for (const auto& entry : entries) {
      const byte_view change = entry.change.view();
      log[entry.number.value()] = bytes{change.begin(), change.end()};
    }
  }

  void apply(const grid::replication::commit& step) {
    write(step.rows);
    append_log(step.log_append);
    log.erase(log.begin(), log.lower_bound(step.log_trim_below.value()));
    meta = step.meta;
  }
};

/// Reads a store into a `store_content`. Fails if the records arrive in an order that `grid::replication::store`
/// forbids.
class content_reader final : public grid::replication::load_visitor {
 public:
  [[nodiscard]] const store_content& content() const noexcept { return content_; }

  result<void> meta(byte_view state) override {
    if (!content_.rows.empty() || !content_.log.empty() || !content_.meta.empty()) {
      return fail(errc::corrupt, "meta must come first, and only once");
    }
    content_.meta.assign(state.begin(), state.end());
    return {};
  }

  result<void> row(std::uint8_t table, std::uint64_t key, byte_view value) override {
    const std::pair row_key{table, key};
    if (!content_.log.empty() || (!content_.rows.empty() && content_.rows.rbegin()->first >= row_key)) {
      return fail(errc::corrupt, "rows must come in the order of table and key, before the log");
    }
    content_.rows.emplace_hint(content_.rows.end(), row_key, bytes{value.begin(), value.end()});
    return {};
  }

  result<void> log(grid::lineage::serial number, byte_view change) override {
    if (!content_.log.empty() && content_.log.rbegin()->first >= number.value()) {
      return fail(errc::corrupt, "the log must come in the order of its numbers");
    }
    content_.log.emplace_hint(content_.log.end(), number.value(), bytes{change.begin(), change.end()});
    return {};
  }

 private:
  store_content content_;
};

}  // namespace muster::tests
