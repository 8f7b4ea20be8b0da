#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>
#include "muster/grid/services/agents/source_choice.hpp"

namespace muster::grid::services::agents {

/// Forwards HTTP requests from an agent to its *source*, the replica from which it reads. Sans-IO, and owned by one
/// strand.
///
/// For some seconds after the agent's start or its last contact, requests wait for a source. So a reload of either side
/// fails no request. A `GET` is retried once if its replica is lost or answers with 503.
class http_forwarder {
 public:
  struct ready {
    std::vector<outgoing> messages;
    std::vector<std::pair<std::uint64_t, result<http_answer>>> answers;  ///< by `http_call::id`
  };

  explicit http_forwarder(const source_choice& replicas) : replicas_{replicas} {}

  /// Starts forwarding a request. Its id must be unique and not 0. The call yields zero or more stream events, and then
  /// one final answer unless it is cancelled. It fails with `unavailable` if no replica is available, and with
  /// `outcome_unknown` if the replica is lost before it answers.
  void handle_call(http_call request);
  void handle_cancel(std::uint64_t id);
  void handle_answer(link_id link, http_answer given, instant now);

  /// Returns the messages to send and the answers for callers. Call it after `source_choice::advance`.
  [[nodiscard]] ready poll_ready(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }

 private:
  struct call {
    http_call request;
    bool may_repeat{false};
    std::optional<link_id> sent_to{};
    instant not_before{};
  };

  /// Sends or retries the call if that is due. Returns false if the call has failed.
  [[nodiscard]] bool advance(call& open, instant now);
  void cancel_at_replica(call& open);

  const source_choice& replicas_;
  std::map<std::uint64_t, call> calls_;
  instant deadline_{instant_never};
  ready ready_;
};

}  // namespace muster::grid::services::agents
