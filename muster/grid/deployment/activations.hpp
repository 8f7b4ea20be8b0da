#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "muster/grid/deployment/node_requests.hpp"

namespace muster::deployment {

/// Activates adapters on demand, and keeps the locate requests that wait for them. An adapter has at most one
/// activation at a time. All requests for the same adapter or replica group share one *search*, which activates the
/// candidate adapters until one of them is active.
class activations {
 public:
  activations(shared_state& shared, grid_state_builder& grid, node_requests& requests)
      : shared_{shared}, grid_{grid}, requests_{requests} {}

  /// Activates the adapter if it can be started. Unlike `locate`, this keeps no request waiting for the outcome.
  void activate(const std::string& adapter);
  /// Adds the caller to the search for `id`, the id of an adapter or replica group. Begins the search if there is none.
  void locate(ticket caller, const std::string& id, locator::activation_candidates candidates);
  /// Ends the activation of `adapter`. `outcome` is the result of the `activate_adapter` request to its node.
  void handle_outcome(const std::string& adapter, const request_outcome& outcome);
  /// Ends each search that has found an active adapter or has no adapter left to try, and starts activations for the
  /// other searches. The callers of an ended search learn only that the wait is over, not whether an adapter is active.
  void advance_searches();
  void fail_all(const request_failure& failure);

  [[nodiscard]] std::size_t waiting_locates() const noexcept { return waiting_locates_; }

 private:
  struct activation {
    std::string server;
    std::string node;
    instant start_time{};
  };

  struct search {
    locator::activation_candidates candidates;
    instant start_time{};
    /// The search activates `candidates.concurrency` adapters at once. That number doubles at intervals, so that a
    /// server that hangs does not block the callers. This is the time of the last doubling, or else `start_time`.
    instant doubled_at{};
    name_set tried_adapters{};
    std::vector<ticket> callers{};
  };

  /// Returns whether the search continues.
  [[nodiscard]] bool advance(search& pending_search);
  /// Activates the adapter unless the search has tried it. Returns whether the adapter may still become active.
  [[nodiscard]] bool try_adapter(search& pending_search, const std::string& adapter);
  void begin_activation(const descriptor::adapter_entry& adapter);
  void answer(const search& pending_search, const request_outcome& outcome);

  shared_state& shared_;
  grid_state_builder& grid_;
  node_requests& requests_;
  by_name<activation> running_;  ///< the activations in progress, by adapter id
  by_name<search> searches_;     ///< by the id of the adapter or replica group
  std::size_t waiting_locates_{0};
};

}  // namespace muster::deployment
