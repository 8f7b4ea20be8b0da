#include "muster/grid/node/server/restart_policy.hpp"

#include <chrono>
#include <utility>

#include "muster/base/duration_text.hpp"

namespace muster::grid::node {
namespace {

constexpr duration restart_delay_first = std::chrono::milliseconds{500};
constexpr duration restart_delay_max = std::chrono::seconds{30};
/// The restart backoff is reset if a process has run for `stable_uptime`, or has run for `successful_uptime` and exited
/// with 0.
constexpr duration stable_uptime = std::chrono::seconds{10};
constexpr duration successful_uptime = std::chrono::seconds{1};

}  // namespace

restart_policy::restart_policy(server_effects effects, bool is_enabled)
    : effects_{std::move(effects)}, is_disabled_{!is_enabled}, backoff_{restart_delay_first} {}

void restart_policy::set_enabled(bool is_enabled) {
  is_disabled_ = !is_enabled;
  forget_failures();
  effects_.log(severity::info, is_enabled ? "server_enabled" : "server_disabled");
}

void restart_policy::disable_after_failure() {
  const auto period = effects_.shared.settings.disable_on_failure;
  if (period == duration{} || !is_enabled()) return;
  disabled_until_ = period < duration{} ? instant_never : effects_.now() + period;
  effects_.log(severity::warning, "server_disabled").with("message", may_start().error().message);
}

void restart_policy::end_temporary_disabling() noexcept {
  if (disabled_until_ != instant_never) disabled_until_.reset();
}

void restart_policy::forget_failures() noexcept {
  disabled_until_.reset();
  restart_at_.reset();
  backoff_.reset();
}

void restart_policy::delay_restart() {
  restart_at_ = effects_.now() + backoff_.next(restart_delay_max, effects_.shared.random);
}

void restart_policy::delay_install() { restart_at_ = effects_.now() + restart_delay_max; }

void restart_policy::note_exit(const process_ended& ended, duration uptime) noexcept {
  if (uptime >= (ended.has_exited_with_0 ? successful_uptime : stable_uptime)) backoff_.reset();
}

void restart_policy::advance() {
  if (restart_at_ && effects_.now() >= *restart_at_) restart_at_.reset();
  if (!disabled_until_ || effects_.now() < *disabled_until_) return;
  disabled_until_.reset();
  effects_.log(severity::info, "server_enabled");
}

result<void> restart_policy::may_start() const {
  if (effects_.shared.drained_at) {
    return fail(errc::unavailable, "node '{}' is drained, and starts no servers until you run `muster nodes resume`",
                effects_.shared.settings.facts.name);
  }
  if (is_disabled_) return fail(errc::unavailable, "the server is disabled");
  if (!disabled_until_) return {};
  if (disabled_until_ == instant_never) {
    return fail(
        errc::unavailable,
        "the server is disabled after a failure, until an administrator enables it with `muster servers enable`");
  }
  return fail(errc::unavailable, "the server is disabled after a failure, and is enabled again in {}",
              to_duration_text(std::chrono::ceil<std::chrono::seconds>(*disabled_until_ - effects_.now())));
}

}  // namespace muster::grid::node
