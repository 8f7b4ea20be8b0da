#pragma once

// Joins OpenTelemetry's active span and Muster's trace. Copy this file into your program; see docs/guide/clusters.md.

#include <opentelemetry/context/runtime_context.h>
#include <opentelemetry/trace/context.h>
#include <opentelemetry/trace/default_span.h>
#include <opentelemetry/trace/tracer.h>

#include <array>
#include <map>
#include <memory>
#include <mutex>  // tidy: allow, because OpenTelemetry calls this code on any thread

#include <boost/endian/conversion.hpp>

#include "muster/muster.hpp"

namespace bridge {

namespace otel = opentelemetry;
using span_ptr = otel::nostd::shared_ptr<otel::trace::Span>;

inline muster::trace_context to_muster(const otel::trace::SpanContext& span) {
  using boost::endian::load_big_u64;
  const auto* const trace = span.trace_id().Id().data();
  return {.trace_id = {load_big_u64(trace), load_big_u64(trace + 8)},
          .span_id = load_big_u64(span.span_id().Id().data()),
          .flags = span.trace_flags().flags(),
          .state = span.trace_state()->ToHeader()};
}

inline otel::trace::SpanContext to_otel(const muster::trace_context& context) {
  std::array<std::uint8_t, 16> trace{};
  std::array<std::uint8_t, 8> span{};
  boost::endian::store_big_u64(trace.data(), context.trace_id[0]);
  boost::endian::store_big_u64(trace.data() + 8, context.trace_id[1]);
  boost::endian::store_big_u64(span.data(), context.span_id);
  return {otel::trace::TraceId({trace.data(), trace.size()}), otel::trace::SpanId({span.data(), span.size()}),
          otel::trace::TraceFlags{context.flags},
          /*is_remote=*/true, otel::trace::TraceState::FromHeader(context.state)};
}

/// Muster's trace has only ids. While this object lives, they lead back to the context with the span itself.
class listed_context {
 public:
  explicit listed_context(const otel::context::Context& context) : span{otel::trace::GetSpan(context)} {
    const std::lock_guard lock{all().mutex};
    entry_ = all().contexts.emplace(to_muster(span->GetContext()).span_id, context);
  }
  listed_context(const listed_context&) = delete;
  listed_context& operator=(const listed_context&) = delete;
  ~listed_context() {
    const std::lock_guard lock{all().mutex};
    all().contexts.erase(entry_);
  }

  static otel::context::Context find(const muster::trace_context& trace) {
    const std::lock_guard lock{all().mutex};
    const auto [first, end] = all().contexts.equal_range(trace.span_id);
    if (first != end) return std::prev(end)->second;
    return {otel::trace::kSpanKey, span_ptr{new otel::trace::DefaultSpan{to_otel(trace)}}};
  }

  const span_ptr span;

 private:
  using context_map = std::multimap<std::uint64_t, otel::context::Context>;
  struct list {
    std::mutex mutex;
    context_map contexts;
  };

  /// Never destroyed, because actors may outlive static objects.
  static list& all() {
    static auto& instance = *new list;
    return instance;
  }

  context_map::iterator entry_;
};

/// OpenTelemetry keeps the active span in the thread, which a coroutine leaves at each `co_await`. This keeps it in
/// Muster's trace, which follows the coroutine and its messages. A context without a span stays in the thread.
class context_storage final : public otel::context::ThreadLocalContextStorage {
 public:
  otel::context::Context GetCurrent() noexcept override {
    const auto trace = muster::current_trace();
    return trace ? listed_context::find(*trace) : ThreadLocalContextStorage::GetCurrent();
  }
  otel::nostd::unique_ptr<otel::context::Token> Attach(const otel::context::Context& context) noexcept override {
    if (!otel::trace::GetSpan(context)->GetContext().IsValid()) return ThreadLocalContextStorage::Attach(context);
    return std::make_unique<token>(context);
  }

 private:
  struct token final : otel::context::Token {
    explicit token(const otel::context::Context& context) : Token{context}, listed{context} {}

    listed_context listed;
    muster::trace_scope scope{to_muster(listed.span->GetContext())};
  };
};

/// Call it once, before the first span, and give the result to the node.
inline muster::trace_hooks connect(const otel::nostd::shared_ptr<otel::trace::Tracer>& tracer) {
  otel::context::RuntimeContext::SetRuntimeContextStorage(
      otel::nostd::shared_ptr<otel::context::RuntimeContextStorage>{new context_storage});
  const auto begin = [tracer](muster::handler_span& handler) {
    otel::trace::StartSpanOptions options;
    options.parent = to_otel(handler.context);
    options.kind = otel::trace::SpanKind::kServer;
    const auto span = tracer->StartSpan(std::string{handler.message}, options);
    if (span->GetContext().IsValid()) handler.context = to_muster(span->GetContext());
    handler.data = std::make_shared<listed_context>(otel::context::Context{otel::trace::kSpanKey, span});
  };
  const auto end = [](const muster::handler_span& handler) {
    if (!handler.data) return;
    const auto& span = static_cast<const listed_context*>(handler.data.get())->span;
    if (handler.outcome != muster::request_outcome::handled) {
      span->SetStatus(otel::trace::StatusCode::kError, std::string{to_string(handler.outcome)});
    }
    span->End();
  };
  return {begin, end};
}

}  // namespace bridge
