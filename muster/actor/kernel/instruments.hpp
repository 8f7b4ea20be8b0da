#pragma once

#include <functional>
#include <string_view>

#include "muster/actor/kernel/overload_log.hpp"
#include "muster/actor/kernel/work_metrics.hpp"
#include "muster/actor/trace_hooks.hpp"

namespace muster::actor_kernel {

/// The metrics, trace hooks and overload log of an actor system; see docs/internals/adr/0043. Thread-safe.
struct instruments {
  /// Records a rejected message. If the actor has no metrics, `receiver` is null and the log shows `path`.
  void handle_refusal(work_metrics* receiver, std::string_view path, request_outcome reason) {
    if (receiver != nullptr) receiver->count(reason);
    if (reason == request_outcome::stopped) return;
    if (receiver == nullptr) return overloads.handle_refusal("actor", path, reason);
    overloads.handle_refusal(to_string(receiver->kind), receiver->name, reason);
  }

  const std::function<instant()> clock;  ///< a fast, slightly imprecise clock for the metrics
  const trace_hooks hooks;
  overload_log overloads;
  metric_table<work_metrics> metrics{};
  metric_table<ask_metrics> asks{};
};

}  // namespace muster::actor_kernel
