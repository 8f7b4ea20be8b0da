#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/codec.hpp"
#include "muster/grid/replication/journal/checksum.hpp"
#include "muster/grid/replication/state_machine.hpp"

/// For tests: a minimal state machine and store.
namespace muster::grid::replication::testing {

inline bytes text(std::string_view content) { return {content.begin(), content.end()}; }
inline std::string text(byte_view content) { return {content.begin(), content.end()}; }

/// A value, and the serial of the change that wrote it. The store uses that serial as the key of the value's row.
struct stored_value {
  serial written_at;
  std::string value;
  friend bool operator==(const stored_value&, const stored_value&) = default;
};
using key_values = std::map<std::string, stored_value>;

inline bytes encode_row(const std::string& key, const std::string& value) {
  byte_writer out;
  out.string(key);
  out.string(value);
  return std::move(out).take();
}

/// Keys and their values. The change "key=value" sets a value. "key=" erases it, and is refused if the key does not
/// exist. Any other change is refused. A test sets `poisoned` to a change that only this replica refuses, as if the
/// replica had a bug or ran another version.
class key_value_machine final : public state_machine {
 public:
  key_values published;
  key_values staged;
  std::string poisoned;
  int installs{0};

  result<void> stage(serial number, byte_view change, std::vector<row_write>& rows) override {
    const std::string assignment = text(change);
    const std::size_t equals_sign = assignment.find('=');
    if (equals_sign == std::string::npos || equals_sign == 0 || (!poisoned.empty() && assignment == poisoned)) {
      return fail(errc::invalid_argument, "'{}' is no change", assignment);
    }
    const std::string key = assignment.substr(0, equals_sign);
    std::string value = assignment.substr(equals_sign + 1);
    const auto old = staged.find(key);
    if (value.empty() && old == staged.end()) return fail(errc::not_found, "there is no '{}'", key);
    if (old != staged.end() && old->second.value == value) return {};
    if (old != staged.end()) rows.push_back({/*table=*/1, old->second.written_at.value(), std::nullopt});
    if (value.empty()) {
      staged.erase(key);
      return {};
    }
    rows.push_back({/*table=*/1, number.value(), encode_row(key, value)});
    staged[key] = {number, std::move(value)};
    return {};
  }
  void publish() override { published = staged; }
  void discard() override { staged = published; }
  [[nodiscard]] bool has_user_data() const override { return !published.empty(); }

  std::unique_ptr<snapshot_source> capture() const override { return std::make_unique<source>(published); }
  std::unique_ptr<snapshot_sink> begin_install() override { return std::make_unique<sink>(); }
  void install(std::unique_ptr<snapshot_sink> filled_sink) override {
    published = dynamic_cast<sink&>(*filled_sink).built;
    staged = published;
    ++installs;
  }

  result<void> load_row(std::uint64_t key, byte_view value) {
    byte_reader in{value};
    const std::string name{in.string()};
    published[name] = {serial{key}, std::string{in.string()}};
    staged = published;
    return in.finish("row");
  }

 private:
  class source final : public snapshot_source {
   public:
    explicit source(key_values values) : values_{std::move(values)}, position_{values_.begin()} {}
    std::optional<bytes> next_chunk(std::size_t bytes_max) override {
      byte_writer out;
      while (position_ != values_.end() &&
             (out.written_bytes() == 0 || out.written_bytes() + position_->first.size() < bytes_max)) {
        out.size(position_->second.written_at.value());
        out.string(position_->first);
        out.string(position_->second.value);
        ++position_;
      }
      if (out.written_bytes() == 0) return std::nullopt;
      return std::move(out).take();
    }

   private:
    key_values values_;
    key_values::const_iterator position_;
  };

  class sink final : public snapshot_sink {
   public:
    key_values built;
    result<void> add(byte_view chunk, std::vector<row_write>& rows) override {
      byte_reader in{chunk};
      while (!in.at_end() && !in.failed()) {
        const serial written_at{in.size()};
        const std::string key{in.string()};
        const std::string value{in.string()};
        rows.push_back({/*table=*/1, written_at.value(), encode_row(key, value)});
        built[key] = {written_at, value};
      }
      return in.finish("chunk");
    }
    result<void> finish() override { return {}; }
  };
};

/// A disk on which each step (one call of `commit`) is durable immediately. It can be set to refuse steps.
class memory_store final : public store {
 public:
  struct copy {
    std::map<std::pair<std::uint8_t, std::uint64_t>, bytes> rows;
    std::map<serial, shared_bytes> log;
    std::optional<bytes> meta;
  };

  copy live_copy;                     ///< the database in use
  std::optional<copy> replacement;    ///< the snapshot that is arriving
  std::optional<error> commit_error;  ///< if set, every step fails with this error
  int steps{0};                       ///< the successful steps, without those of kind `replacement_rows`
  bool is_short_of_space{false};      ///< if set, log entries below `commit::log_needed_from` are erased
  bool has_digest{true};

  result<void> commit(replication::commit&& step) override {
    if (commit_error) {
      replacement.reset();
      return fail(*commit_error);
    }
    if (step.operation != commit::kind::changes && (step.replacement_begins || !replacement)) replacement.emplace();
    copy& target = step.operation == commit::kind::changes ? live_copy : *replacement;
    for (auto& row : step.rows) {
      if (row.value) {
        target.rows[{row.table, row.key}] = *std::move(row.value);
      } else {
        target.rows.erase({row.table, row.key});
      }
    }
    if (step.operation == commit::kind::replacement_rows) return {};
    for (auto& entry : step.log_append) {
      target.log[entry.number] = entry.change;
    }
    target.log.erase(target.log.begin(), target.log.lower_bound(step.log_trim_below));
    if (is_short_of_space && step.operation == commit::kind::changes) {
      target.log.erase(target.log.begin(), target.log.lower_bound(step.log_needed_from));
    }
    target.meta = std::move(step.meta);
    if (step.operation == commit::kind::replacement_swap) live_copy = *std::exchange(replacement, std::nullopt);
    ++steps;
    return {};
  }

  [[nodiscard]] std::optional<std::uint64_t> digest() const override {
    if (!has_digest) return std::nullopt;
    std::uint64_t sum = 0;
    for (const auto& [key, value] : live_copy.rows) sum += row_checksum(key.first, key.second, value);
    return sum;
  }

  result<void> load(load_visitor& visitor) override {
    replacement.reset();
    if (!live_copy.meta) return {};
    if (auto visited = visitor.meta(*live_copy.meta); !visited) return visited;
    for (const auto& [key, value] : live_copy.rows) {
      if (auto visited = visitor.row(key.first, key.second, value); !visited) return visited;
    }
    for (const auto& [number, change] : live_copy.log) {
      if (auto visited = visitor.log(number, change.view()); !visited) return visited;
    }
    return {};
  }
};

}  // namespace muster::grid::replication::testing
