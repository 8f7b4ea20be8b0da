#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "muster/gossip/messages.hpp"

namespace muster::gossip {

/// The recent operations (changes of registrations) of all origins, in arrival order. An *origin* is one incarnation of
/// a node. The oldest operations are dropped when the log exceeds `operations_max` or `bytes_max`. Each operation links
/// to its origin's previous operation, so a lookup skips the other origins.
class operation_log {
 public:
  struct record {
    gossip::operation operation;
    summary after;           ///< version, count and checksum of the node's registrations after the operation
    std::uint64_t previous;  ///< log position of the same node's previous operation, or 0
  };
  /// A position in the log; 0 means none.
  using position = std::uint64_t;

  operation_log(std::size_t operations_max, std::size_t bytes_max) noexcept
      : operations_max_{operations_max}, bytes_max_{bytes_max} {}

  /// Appends an operation and returns its position. `previous` is the position of the same node incarnation's previous
  /// operation, or 0.
  position append(operation operation, const summary& after, position previous);

  /// Returns one node incarnation's operations after version `base`, oldest first. `last` is the position of its latest
  /// operation. Returns `nullopt` if no operation follows `base`, or if the log does not reach back to `base`. The
  /// pointers are valid until the next `append`.
  [[nodiscard]] std::optional<std::vector<const record*>> since(position last, version base) const;

  [[nodiscard]] std::size_t size() const noexcept { return records_.size(); }
  [[nodiscard]] std::size_t size_bytes() const noexcept { return bytes_; }

 private:
  [[nodiscard]] static std::size_t bytes_of(const operation& operation) noexcept;

  std::size_t operations_max_;
  std::size_t bytes_max_;
  std::deque<record> records_;
  position first_{1};  ///< the position of `records_.front()`
  std::size_t bytes_{0};
};

}  // namespace muster::gossip
