#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/grid/ice/locate/registry_filters.hpp"

namespace muster::grid::ice {

/// Runs plug-ins' filters. Each lane (one filter id or type) has its own queue and threads. Threads start on demand.
class filter_threads final : public filter_executor {
 public:
  struct limits {
    std::size_t threads_per_lane{32};
    std::size_t waiting_per_lane{10'000};
    duration timeout{std::chrono::seconds{10}};  ///< the time limit of a job, including its time in the queue
    /// How long `close` waits for the calls in progress.
    duration close_timeout{std::chrono::seconds{2}};
  };

  /// Failures are written to `log`, at most once in ten seconds for each lane. `log` is not used after `close`.
  filter_threads(limits bounds, event_log& log);
  filter_threads(const filter_threads&) = delete;
  filter_threads& operator=(const filter_threads&) = delete;
  ~filter_threads() override { close(); }

  void run(const std::string& lane, job work) override;
  void close() override;

 private:
  class state;

  const std::shared_ptr<state> state_;  ///< shared with the threads that run the filters
};

}  // namespace muster::grid::ice
