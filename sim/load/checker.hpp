#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/trace.hpp"
#include "sim/programs/run_state.hpp"

namespace muster::sim::load {

/// Follows each request from its caller to its handler and back, and checks these promises:
///
/// 1. Without a fault, each request that a handler has begun is finished, and no request is begun twice.
/// 2. A request that is called safe to repeat is never handled.
/// 3. A hash key has one worker while the members stay the same.
/// 4. While the cluster is calm, each request is answered.
/// 5. A handler runs in the trace of its request from its beginning to its end.
/// 6. When all requests have ended, the metrics of no node count a queued one.
class checker {
 public:
  /// Lives in a handler from its beginning to its end.
  class handling {
   public:
    handling(checker& checks, std::uint64_t number, const programs::process& host);
    handling(const handling&) = delete;
    handling& operator=(const handling&) = delete;
    /// Reports a handler that is destroyed before `finish`.
    ~handling();

    /// `failure` says which of the handler's own requests has failed, or is empty.
    void finish(std::string_view failure = {});

   private:
    void report_end(std::string_view failure);

    checker& checker_;
    const std::uint64_t number_;
    const programs::process& host_;
    const instant begun_at_;
    bool is_finished_{false};
  };

  explicit checker(programs::run_state& run) noexcept : run_{run} {}

  /// Returns the number of the request. `hash_key` is empty unless a hash router sends it.
  [[nodiscard]] std::uint64_t handle_send(const programs::process& from, std::string_view what,
                                          std::string hash_key = {});
  /// The same for a request that a handler makes.
  [[nodiscard]] std::uint64_t handle_step(const programs::process& from, std::string_view what);
  /// The sender of a request sets this. Every third request has no trace.
  [[nodiscard]] static std::optional<trace_context> trace_of(std::uint64_t number);
  void handle_outcome(std::uint64_t number, const result<void>& outcome);

  /// Both take `instant_never` while nodes come and go, and the second also during a peak.
  void set_members_stable_since(instant start);
  void set_calm_since(instant start) noexcept { calm_since_ = start; }

  void check_at_end();
  void check_metrics_at_end(const programs::process& host);

 private:
  struct request {
    const programs::process* caller;
    std::string_view what;
    std::string hash_key;
    instant sent_at;
    bool is_step{false};
    bool is_begun{false};
    bool is_called_safe{false};
    bool has_outcome{false};
    bool has_timed_out{false};
  };

  void handle_begin(std::uint64_t number, const programs::process& host);
  void check_trace(std::uint64_t number);
  void check_not_both_safe_and_begun(std::uint64_t number);

  programs::run_state& run_;
  std::vector<request> requests_;
  std::map<std::string, const programs::process*> worker_of_key_;
  instant members_stable_since_{instant_never};
  instant calm_since_{instant_never};
};

}  // namespace muster::sim::load
