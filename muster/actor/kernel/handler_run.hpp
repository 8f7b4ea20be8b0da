#pragma once

#include <memory>
#include <string_view>

#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "muster/actor/kernel/block_cache.hpp"
#include "muster/actor/request_outcome.hpp"
#include "muster/base/instant.hpp"

namespace muster {
struct handler_span;
}

namespace muster::actor_kernel {

class cell;
struct message_type;
struct work_metrics;

/// One run of a handler that has metrics or a trace. It feeds the metrics, and calls the `trace_hooks`. The handler's
/// coroutines share it through their `work_context`, so it lasts until the last of them has ended. Only the actor's
/// turns use it.
class handler_run final : public boost::intrusive_ref_counter<handler_run, boost::thread_unsafe_counter>,
                          public short_lived {
 public:
  struct subject {
    const message_type& type;
    work_metrics* metrics{nullptr};    ///< null if the run is traced but has no metrics
    instant queued_at{instant_never};  ///< unset if the message arrived before the actor had metrics
    instant deadline{instant_never};
  };

  /// Starts timing the handler. If there is a current trace and the actor is below /user, it also calls
  /// `trace_hooks::on_start`, which may replace that trace.
  handler_run(cell& actor, const subject& work);
  handler_run(const handler_run&) = delete;
  handler_run& operator=(const handler_run&) = delete;
  ~handler_run();

  /// Records the handler's outcome; later calls are ignored. Without a call, the destructor records `handled` or
  /// `late`. A rejected request is not counted here, but by `instruments::handle_refusal`; only its trace span is
  /// ended.
  void finish(request_outcome outcome) noexcept;

 private:
  // Only traced messages need these two functions, so they are not inlined into the path of every measured message.
  [[gnu::noinline]] void begin_span(const message_type& type, duration wait_time);
  [[gnu::noinline]] void end_span(request_outcome outcome, duration handler_time) noexcept;
  template <typename Hook>
  void call_hook(const Hook& hook) noexcept;

  cell& actor_;
  work_metrics* const metrics_;
  const instant deadline_;
  instant begun_at_;                    // `instant_never` once the run has finished
  std::unique_ptr<handler_span> span_;  // null unless there is a trace and a hook
};

/// The type's name for logs and traces. For the wrapper `call<Request>`, it is the name of `Request`.
[[nodiscard]] std::string_view shown_name(const message_type& type) noexcept;

}  // namespace muster::actor_kernel
