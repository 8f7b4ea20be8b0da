#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "muster/grid/deployment/node_requests.hpp"

namespace muster::grid::deployment {

/// Activates adapters on demand, and keeps the locate requests that wait for them. An adapter has at most one
/// activation at a time. Requests share one *search* if the replica group's load balancing has chosen the same members
/// for them. A search activates those members, and tries the next candidate whenever one fails. It ends when enough
/// members are active, when none is left to try, or when a member starts too slowly while another one is already active
/// (`options::member_timeout`).
class activations {
 public:
  activations(shared_state& shared, grid_state_builder& grid, node_requests& requests)
      : shared_{shared}, grid_{grid}, requests_{requests} {}

  /// Makes the caller wait while servers are started for `id`, the id of an adapter or replica group.
  void locate(ticket caller, const std::string& id, locator::activation_candidates candidates);
  /// Ends the activation of `adapter`. `outcome` is the result of the `activate_adapter` request to its node.
  void handle_outcome(const std::string& adapter, const request_outcome& outcome);
  /// Answers the locate requests whose wait is over, and activates adapters for the others. An answer does not say
  /// whether an adapter is active.
  void advance_searches();
  void fail_all(const request_failure& failure);

  [[nodiscard]] std::size_t waiting_locates() const noexcept { return waiting_locates_; }

 private:
  struct activation {
    std::string server;
    std::string node;
    instant start_time{};
    bool is_late{false};  ///< the start is too slow, so later requests prefer other members of the group
  };

  struct search {
    locator::activation_candidates candidates;
    instant start_time{};
    /// How many of the candidate adapters are activated at once while none is active. The number doubles at intervals,
    /// so that a server that hangs does not block the callers.
    std::size_t concurrency{};
    instant doubled_at{};
    instant first_active_at{instant_never};
    instant node_first_awaited_at{instant_never};
    duration longest_start{};  ///< the longest start time among the candidates that became active
    name_set tried_adapters{};
    std::vector<ticket> callers{};
  };

  /// Activates more candidate adapters if needed. Returns false once the locate requests should stop waiting.
  [[nodiscard]] bool advance(search& pending_search);
  /// Activates the adapter unless the search has tried it. Returns whether the adapter may still become active.
  [[nodiscard]] bool try_adapter(search& pending_search, const std::string& adapter);
  void mark_late(activation& attempt);
  void begin_activation(const catalog::descriptor::adapter_entry& adapter);
  void answer(const search& pending_search, const request_outcome& outcome);

  shared_state& shared_;
  grid_state_builder& grid_;
  node_requests& requests_;
  by_name<activation> running_;  ///< the activations in progress, by adapter id
  /// The groups of waiting locate requests, keyed by the adapter or replica group id and the chosen candidates.
  std::map<std::pair<std::string, std::vector<std::string>>, search> searches_;
  std::size_t waiting_locates_{0};
};

}  // namespace muster::grid::deployment
