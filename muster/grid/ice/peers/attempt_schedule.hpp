#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::grid::ice {

/// Decides when to try which address of a peer, and when to give up. The class does no I/O itself.
///
/// As in Happy Eyeballs (RFC 8305), an attempt starts when an earlier one fails or after a delay, and the earlier ones
/// continue. All attempts start within one `stagger`, so the last address has most of the timeout, however many dead
/// ones precede it.
class attempt_schedule {
 public:
  static constexpr duration stagger = std::chrono::milliseconds{250};
  /// How long the other addresses may still answer once the peer seems to be down.
  static constexpr duration down_grace = std::chrono::milliseconds{500};
  static constexpr std::size_t attempts_max = 64;

  struct candidate {
    unsigned rank{0};  ///< lower ranks start first; equal ranks start in the order in which they were added
    /// If true, this address is tried only when all addresses that are not fallbacks have failed, or after half of the
    /// timeout. So a plain connection does not win against one with TLS merely because it is faster.
    bool is_fallback{false};
  };

  /// `lookups` is the number of calls of `handle_lookup` that will follow.
  attempt_schedule(std::size_t lookups, duration timeout, instant now) noexcept;

  /// Adds the addresses of one endpoint. All candidates are numbered from 0, in the order of their arrival.
  void handle_lookup(std::span<const candidate> found, instant now);
  void handle_failure(std::size_t number, instant now);
  /// Makes all eligible candidates due now, and leaves all attempts at most `down_grace` to finish. Call this when the
  /// peer's host has refused a connection.
  void handle_peer_down(instant now) noexcept;

  /// Returns the number of an address that should be tried now. Call this repeatedly until it returns nullopt.
  [[nodiscard]] std::optional<std::size_t> poll_attempt(instant now);
  [[nodiscard]] bool has_failed(instant now) const;
  [[nodiscard]] instant next_deadline(instant now) const;

 private:
  enum class progress : std::uint8_t { queued, running, failed };
  struct attempt {
    candidate address;
    progress state{progress::queued};
  };

  [[nodiscard]] std::size_t count(progress state) const;
  /// The numbers of the queued candidates that may start at this time.
  [[nodiscard]] std::vector<std::size_t> startable(instant now) const;

  std::vector<attempt> attempts_;
  std::size_t pending_lookups_;
  instant next_start_;
  instant last_start_;  ///< the time by which all eligible candidates must have started
  instant fallback_at_;
  instant deadline_;
};

}  // namespace muster::grid::ice
