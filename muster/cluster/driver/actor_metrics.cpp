#include "muster/cluster/driver/actor_metrics.hpp"

#include <algorithm>
#include <vector>

#include "muster/actor/executor_metrics.hpp"
#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::cluster {
namespace {

using actor_kernel::executor_metrics;
using actor_kernel::work_metrics;

std::string kind_and_name(const auto* metrics) {
  return metric_label("kind", to_string(metrics->kind)) + ',' + metric_label("name", metrics->name);
}

void write_outcomes(metrics_text& out, const auto& all, std::span<const std::string_view> names) {
  for (const auto* const metrics : all) {
    for (std::size_t i = 0; i < names.size(); ++i) {
      out.sample(kind_and_name(metrics) + ',' + metric_label("outcome", names[i]), metrics->outcome_count(i));
    }
  }
}

void write_requests(metrics_text& out, const std::vector<const work_metrics*>& all) {
  out.begin("requests_total", "The messages for a service, a singleton or entities, by outcome.");
  write_outcomes(out, all, request_outcome_names);
  out.begin_histogram("request_wait_seconds", "How long requests have waited on this node.");
  for (const work_metrics* const metrics : all) out.sample(kind_and_name(metrics), metrics->wait_time());
  out.begin_histogram("request_handler_seconds", "How long the handlers of requests have taken.");
  for (const work_metrics* const metrics : all) out.sample(kind_and_name(metrics), metrics->handler_time());
  out.begin("queued_requests", "The requests that are in mailboxes now.");
  for (const work_metrics* const metrics : all) out.sample(kind_and_name(metrics), metrics->queued_count());
}

void write_threads(metrics_text& out, const executor_metrics& threads) {
  const auto of_pools = [&](std::string_view name, std::string_view help, auto field) {
    out.begin(name, help)
        .sample(R"(pool="shared")", threads.shared.*field)
        .sample(R"(pool="blocking")", threads.blocking.*field);
  };
  of_pools("threads_max", "How many turns may run at once.", &executor_metrics::lane::threads_max);
  of_pools("running_turns", "The turns that are running now.", &executor_metrics::lane::running_turns);
  of_pools("waiting_turns", "The turns that wait for a thread.", &executor_metrics::lane::waiting_turns);
  of_pools("turns_total", "The turns that have begun.", &executor_metrics::lane::started_turns);
  out.begin("blocked_turns", "The turns that block a shared thread, so that the pool has added another.")
      .sample({}, threads.blocked_turns);
  out.begin("slow_turns_total", "The turns that have taken longer than cluster.slow-turn.")
      .sample({}, threads.slow_turns);
  out.begin("slow_shared_turns_total", "The slow turns that have held a shared thread.")
      .sample({}, threads.slow_shared_turns);
  duration longest{0};
  duration longest_shared{0};
  for (const auto& handler : threads.handlers) {
    longest = std::max(longest, handler.running_for);
    if (handler.is_shared) longest_shared = std::max(longest_shared, handler.running_for);
  }
  out.begin("longest_turn_seconds", "How long the oldest running handler has held its thread.").sample({}, longest);
  out.begin("longest_shared_turn_seconds", "How long the oldest handler on a shared thread has run.")
      .sample({}, longest_shared);
}

}  // namespace

void write_actor_metrics(metrics_text& out, actor_kernel::kernel_state& kernel) {
  write_requests(out, kernel.instruments().metrics.all());
  out.begin("asks_total", "The asks that this node has made, by outcome.");
  write_outcomes(out, kernel.instruments().asks.all(), actor_kernel::ask_outcome_names);
  // A node's handle may outlive the actor system and its executor, so report zeros once the system has stopped.
  write_threads(out, kernel.has_stopped() ? executor_metrics{} : kernel.executor().thread_metrics());
}

}  // namespace muster::cluster
