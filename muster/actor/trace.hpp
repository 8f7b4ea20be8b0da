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

/// Identifies the trace and the parent span of a piece of work (W3C Trace Context, level 1). See
/// docs/guide/clusters.md.
struct trace_context {
  /// If `state` exceeds this size, only the entries that fit are passed on.
  static constexpr std::size_t state_bytes_max = 512;

  std::array<std::uint64_t, 2> trace_id{};  ///< the high and the low half; not both 0
  std::uint64_t span_id{0};                 ///< the parent span; must not be 0
  std::uint8_t flags{0};                    ///< bit 0: the trace is sampled
  std::string state{};                      ///< the header `tracestate`

  /// Parses the two HTTP headers. Fails with `invalid_argument` if `traceparent` is malformed.
  [[nodiscard]] static result<trace_context> parse(std::string_view traceparent, std::string_view tracestate = {});
  /// The value of the `traceparent` header, such as "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01".
  [[nodiscard]] std::string traceparent() const;

  friend bool operator==(const trace_context&, const trace_context&) = default;
};

/// The trace of the running code: that of the innermost `trace_scope`, or else of the message that is being handled.
[[nodiscard]] std::optional<trace_context> current_trace();

namespace actor_kernel {

/// A reference-counted `trace_context`, shared by all messages that one handler sends.
struct shared_trace : boost::intrusive_ref_counter<shared_trace> {
  explicit shared_trace(trace_context shared) noexcept : context{std::move(shared)} {}
  const trace_context context;
};
using trace_ptr = boost::intrusive_ptr<const shared_trace>;

/// Returns a shared copy of the context, or null if its trace id or span id is 0. Truncates `state` to its size limit,
/// and drops a malformed `state`.
[[nodiscard]] trace_ptr share(trace_context context);

/// Returns the current trace: from the actor's `work_context` during a turn, and otherwise `trace_of_thread()`.
[[nodiscard]] const trace_ptr& trace_here() noexcept;
/// Points to the trace in the running actor's `work_context`. Null outside a turn.
[[nodiscard]] trace_ptr* trace_of_turn() noexcept;
/// The current trace of a thread that is not running an actor: the trace of its newest `trace_scope` that is still
/// open.
[[nodiscard]] const trace_ptr& trace_of_thread() noexcept;

/// The state of a `trace_scope` that is used outside an actor. It is reference-counted because, in another library's
/// coroutines, such scopes may end in any order and on any thread.
struct thread_scope : boost::intrusive_ref_counter<thread_scope> {
  trace_ptr trace;
  /// The next older scope of the thread that created this scope. Only that thread uses this pointer.
  boost::intrusive_ptr<thread_scope> older;
  std::atomic<bool> has_ended{false};
};

}  // namespace actor_kernel

/// Attaches a trace to each `tell`, `ask` and `run_blocking` of this thread or coroutine while the scope exists. In an
/// actor's coroutine, the scope may span a `co_await`. In another library's coroutine, pass the trace to `tell` or
/// `ask` instead.
class [[nodiscard]] trace_scope {
 public:
  /// With `std::nullopt`, or with an id that is 0, messages in this scope carry no trace.
  explicit trace_scope(std::optional<trace_context> context)
      : trace_scope{context ? actor_kernel::share(*std::move(context)) : nullptr} {}
  /// Internal: attaches a trace that is already reference-counted.
  explicit trace_scope(actor_kernel::trace_ptr trace) noexcept;
  trace_scope(const trace_scope&) = delete;
  trace_scope& operator=(const trace_scope&) = delete;
  ~trace_scope();

 private:
  actor_kernel::trace_ptr outer_;                               // used in a turn: the trace to restore
  boost::intrusive_ptr<actor_kernel::thread_scope> on_thread_;  // the scope's state if it is outside an actor
};

}  // namespace muster
