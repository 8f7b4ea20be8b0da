#include "apps/commands/peer_watch.hpp"

#include <algorithm>
#include <thread>

#include "apps/commands/operate/terminal.hpp"
#include "apps/common/property_argument.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps {
namespace {

constexpr std::chrono::milliseconds peer_probe_interval{500};
constexpr std::chrono::milliseconds peer_watch_interval{50};

/// Since when the command has waited for a sign that its peer works, or `instant_never`.
std::atomic<instant>& silent_since() {
  static std::atomic<instant> since{instant_never};
  return since;
}

duration silent_time() {
  const auto now = os::now();
  return now - std::min(silent_since().load(), now);
}

}  // namespace

result<command_timeouts> command_timeouts::of(const config::property_map& properties) {
  const auto text = config::value_of(properties, timeout_property);
  if (text.empty()) return command_timeouts{};
  const auto time = parse_duration(text);
  if (time && *time >= std::chrono::seconds{1} && *time <= std::chrono::hours{24}) return command_timeouts{*time};
  return fail(errc::invalid_argument, "{}={}: expected a time with a unit, from 1s to 24h", timeout_property, text);
}

instant command_timeouts::deadline() const { return os::now() + silence - silent_time(); }

void set_peer_works(bool works) {
  if (works) return silent_since().store(instant_never);
  auto expected = instant_never;
  silent_since().compare_exchange_strong(expected, os::now());
}

peer_watch::peer_watch(std::string peer, command_timeouts timeouts)
    : peer_{std::move(peer)}, timeouts_{timeouts}, next_probe_at_{os::now() + peer_probe_interval - silent_time()} {}

peer_watch::~peer_watch() {
  // Let a probe finish if it can, because stopping it closes an Ice connection before the logout.
  if (probe_.valid() && probe_.wait_for(peer_probe_interval) != std::future_status::ready) end_.request_stop();
}

bool peer_watch::watch(request_kind kind, const probe& ask, const std::function<bool(duration)>& is_answered) {
  for (const auto start = os::now();;) {
    keep_probing(ask);
    const bool has_answer = is_answered(peer_watch_interval);
    const bool is_overdue = silent_time() >= timeouts_.silence;
    // Do not pass on what an overdue peer has read, or a command would poll its frozen state forever.
    if (has_answer && (kind == request_kind::change || !is_overdue)) return true;
    const auto waited = os::now() - start;
    const bool is_silent = std::min(waited, silent_time()) >= timeouts_.failover();
    if (is_silent && is_overdue) has_given_up_ = true;
    if (has_given_up_ || (is_silent && kind == request_kind::hasty_read)) return false;
    if (silent_time() >= timeouts_.notice()) {
      operate::announce_wait(fmt::format("waiting for {}, which does not respond", peer_));
    } else if (waited >= timeouts_.notice() && !is_silent) {
      operate::announce_progress(fmt::format("{} is still working on the request", peer_));
    }
    if (has_answer) std::this_thread::sleep_for(peer_watch_interval);  // tidy: allow, because it polls another process
  }
}

void peer_watch::keep_probing(const probe& ask) {
  const mutex_guard lock{mutex_};
  if (os::now() < next_probe_at_ || (probe_.valid() && probe_.wait_for(duration{}) != std::future_status::ready)) {
    return;
  }
  next_probe_at_ = os::now() + peer_probe_interval;
  set_peer_works(false);
  // The timeout grows with the silence, so that a slow peer passes in the end, and a lost probe is soon replaced.
  probe_ =
      os::start_call("probe", [ask, timeout = std::max(timeouts_.failover(), silent_time()), end = end_.get_token()] {
        if (ask(timeout, end)) set_peer_works(true);
      });
}

error peer_watch::silence() const {
  return {errc::outcome_unknown,
          fmt::format("{} has not responded for {} s", peer_, silent_time() / std::chrono::seconds{1})};
}

error with_advice_on_outcome(std::string_view resource, error cause) {
  if (cause.code != errc::outcome_unknown || resource == "backups") return cause;  // a backup changes nothing
  // The event log has only the database's changes for certain. Nodes and agents may carry out the others later.
  const std::string_view list = resource == "instances" ? "services" : resource;
  const bool has_list = list == "servers" || list == "services" || list == "nodes";
  cause.message +=
      has_list ? fmt::format(
                     "; the outcome is unknown: when `muster status` shows no problem any more, check `muster {} list`",
                     list)
               : "; the outcome is unknown: when `muster status` shows a master again, `muster events` shows whether "
                 "the change was made";
  return cause;
}

}  // namespace muster::apps
