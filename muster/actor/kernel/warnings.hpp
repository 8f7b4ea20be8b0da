#pragma once

#include <coroutine>

// The next lines keep this file's warnings visible in a system header; message/unnamed_reply.hpp explains how.
// clang-format off
#pragma GCC system_header
# 9 __FILE__
// clang-format on

// Warnings for mistakes that earlier releases accepted.
namespace muster::actor_kernel {

template <typename View>
[[deprecated(
    "a coroutine outlives its caller, so a view as its parameter dangles: take a std::string or a "
    "std::vector")]] constexpr void
view_as_parameter() noexcept {}

template <typename Asked, typename Expected>
[[deprecated(
    "the Reply in ask<Reply>() differs from the type that the request's reply_to accepts: omit <Reply>, and pass the "
    "request itself")]] constexpr void
wrong_reply_type() noexcept {}

template <typename Request>
[[deprecated(
    "a coroutine that returns void answers its request at the first co_await: return "
    "muster::awaitable<void>")]] constexpr void
answers_too_early() noexcept {}

// These functions return `auto`, so they are instantiated immediately and the warning precedes any follow-up errors.
template <typename View>
constexpr auto warn_of_view() noexcept {
  view_as_parameter<View>();
  return true;
}
template <typename Request>
constexpr auto warn_of_early_answer() noexcept {
  answers_too_early<Request>();
}
template <typename Asked, typename Expected>
constexpr auto warn_of_reply_type() noexcept {
  wrong_reply_type<Asked, Expected>();
}

#define MUSTER_ON_STOP_WARNING                                                                                \
  "on_stop cannot be a coroutine, because it is destroyed at its first co_await: wait in receive, then call " \
  "self.stop()"

/// Starts a coroutine eagerly, and warns if it is `on_stop`. The coroutine's name is not part of its type, so it is
/// taken from `__builtin_FUNCTION()` in a default argument.
struct eager_start {
#ifdef __clang__
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wgcc-compat"
  [[nodiscard]] std::suspend_never initial_suspend(
      [[maybe_unused]] const char* name = __builtin_FUNCTION()) const noexcept
      __attribute__((diagnose_if(__builtin_strcmp(name, "on_stop") == 0, MUSTER_ON_STOP_WARNING, "warning"))) {
    return {};
  }
#pragma clang diagnostic pop
#else
  [[gnu::warning(MUSTER_ON_STOP_WARNING), gnu::noipa]] static int on_stop_is_a_coroutine() noexcept { return 0; }
  [[nodiscard]] std::suspend_never initial_suspend(int = __builtin_strcmp(__builtin_FUNCTION(), "on_stop") == 0
                                                             ? on_stop_is_a_coroutine()
                                                             : 0) const noexcept {
    return {};
  }
#endif
};

#undef MUSTER_ON_STOP_WARNING

}  // namespace muster::actor_kernel
