#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "muster/base/result.hpp"

namespace muster {

/// Says to which trace some work belongs, and which span has caused it (W3C Trace Context, level 1). See
/// docs/guide/observing.md.
struct trace_context {
  /// If `state` exceeds this size, only the entries that fit are passed on.
  static constexpr std::size_t state_bytes_max = 512;

  std::array<std::uint64_t, 2> trace_id{};  ///< the high and the low half; not both 0
  std::uint64_t span_id{0};                 ///< not 0
  std::uint8_t flags{0};                    ///< bit 0: the trace is sampled
  std::string state{};                      ///< the header `tracestate`

  /// Reads the two headers of HTTP. Fails with `invalid_argument` if `traceparent` is malformed.
  [[nodiscard]] static result<trace_context> parse(std::string_view traceparent, std::string_view tracestate = {});
  /// The value of that header, such as "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01".
  [[nodiscard]] std::string traceparent() const;

  friend bool operator==(const trace_context&, const trace_context&) = default;
};

/// The trace of the running code: that of the innermost `trace_scope`, or else of the message that is being handled.
[[nodiscard]] std::optional<trace_context> current_trace();

namespace actor_kernel {

/// All messages of one handler share this.
struct shared_trace : boost::intrusive_ref_counter<shared_trace> {
  explicit shared_trace(trace_context shared) noexcept : context{std::move(shared)} {}
  const trace_context context;
};
using trace_ptr = boost::intrusive_ptr<const shared_trace>;

/// Returns null if an id is 0. Cuts `state` to its limit, and drops it if it is malformed.
[[nodiscard]] trace_ptr share(trace_context context);

/// The trace of the running code. In a turn that is the one of the actor's `work_context`, and otherwise the thread's.
[[nodiscard]] const trace_ptr& trace_here() noexcept;
/// Null outside a turn.
[[nodiscard]] trace_ptr* trace_of_turn() noexcept;
/// The trace of the newest `thread_scope` that this thread has begun, and that has not ended.
[[nodiscard]] const trace_ptr& trace_of_thread() noexcept;

/// A `trace_scope` outside a turn. In foreign coroutines, such scopes end in any order and on any thread.
struct thread_scope : boost::intrusive_ref_counter<thread_scope> {
  trace_ptr trace;
  boost::intrusive_ptr<thread_scope> older;  ///< only the thread that has begun the scope uses it
  std::atomic<bool> has_ended{false};
};

}  // namespace actor_kernel

/// While it lives, each `tell`, `ask` and `run_blocking` of this thread or coroutine carries the trace. In an actor's
/// coroutine it may live across a `co_await`. In a foreign coroutine, pass the trace to `tell` or `ask` instead.
class [[nodiscard]] trace_scope {
 public:
  /// With `std::nullopt`, or with an id that is 0, they carry no trace.
  explicit trace_scope(std::optional<trace_context> context)
      : trace_scope{context ? actor_kernel::share(*std::move(context)) : nullptr} {}
  /// Internal.
  explicit trace_scope(actor_kernel::trace_ptr trace) noexcept;
  trace_scope(const trace_scope&) = delete;
  trace_scope& operator=(const trace_scope&) = delete;
  ~trace_scope();

 private:
  actor_kernel::trace_ptr outer_;                               // in a turn
  boost::intrusive_ptr<actor_kernel::thread_scope> on_thread_;  // elsewhere
};

}  // namespace muster
