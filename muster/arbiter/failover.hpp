#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "muster/arbiter/back_end.hpp"

namespace muster::arbiter {

/// Executes a request at the first endpoint that answers. One thread calls it, and blocks meanwhile.
class failover {
 public:
  /// `settings` must have its defaults filled in by `complete_options`. `clients` has one HTTP client for each
  /// endpoint.
  failover(options settings, duration lease, std::vector<std::unique_ptr<http_client>> clients);

  /// Reads or replaces the arbiter's record, trying each endpoint in turn. `connect` documents the errors.
  [[nodiscard]] result<record> call(const request& wanted);
  /// Returns and resets the longest `Retry-After` delay that an endpoint has sent; zero if there was none.
  [[nodiscard]] duration take_retry_after();
  /// Makes the current and all later calls fail at once. Any thread may call this.
  void interrupt();

 private:
  [[nodiscard]] result<stored_record> call_at(back_end& server, const request& wanted) const;

  const options settings_;
  const std::vector<std::unique_ptr<http_client>> clients_;
  std::vector<std::unique_ptr<back_end>> servers_;
  std::size_t preferred_{0};
  stored_record latest_;  ///< the last record seen; replacing this version needs no read first
};

}  // namespace muster::arbiter
