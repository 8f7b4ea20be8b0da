#include "muster/cluster/guests/gateway_selector.hpp"

#include <algorithm>

#include <fmt/ranges.h>

#include "muster/base/control_characters.hpp"
#include "muster/base/format.hpp"
#include "muster/cluster/guests/refusals.hpp"

namespace muster::cluster::guests {
namespace {

using namespace std::chrono_literals;

/// How long the guest waits for a seed's answer before it also calls the next seed.
constexpr duration head_start = 100ms;
constexpr duration round_pause = 250ms;
constexpr duration ping_retry = 500ms;
constexpr duration gateway_timeout = ping_interval + 3 * ping_retry;
constexpr duration move_timeout = 3s;
/// How long a guest waits before it reports that all seeds have failed. It waits because a seed's name may have further
/// addresses, one of which may still answer.
constexpr duration refusal_delay = 1s;
constexpr duration silence_delay = 4s;
constexpr std::size_t failures_max = 64;

static_assert(reminder_interval + ping_interval + guest_connection_timeout + gateway_timeout + move_timeout <
                  contact_timeout,
              "contact_timeout is too short: a guest must give up its links before a member forgets the guest");

}  // namespace

gateway_selector::gateway_selector(std::vector<std::string> seeds, instant now)
    : seeds_{std::move(seeds)}, since_{now}, next_call_{now} {}

void gateway_selector::handle_welcome(const welcomed& answer, instant now) {
  if (stage_ == stage::visiting) {
    return answer.connection == current_.connection ? handle_traffic(now)
                                                    : out_.disconnects.push_back(answer.connection);
  }
  // Ignore an answer that belongs to an earlier session. Also ignore it if this process was paused for so long that the
  // gateway may have closed the connection.
  if (answer.visit != number() || now - next_call_ > guest_connection_timeout) return;
  stage_ = stage::visiting;
  current_ = answer;
  since_ = heard_at_ = next_reminder_ = now;
  next_call_ = now + ping_interval;
  failures_.clear();
  std::erase(out_.disconnects, answer.connection);
  out_.has_new_gateway = true;
}

void gateway_selector::handle_failure(const guest_connection_failed& failure, instant now) {
  if (stage_ == stage::visiting) {
    if (failure.connection != current_.connection) return;
    stage_ = stage::moving;
    ++current_.visit;
    out_.disconnects.push_back(failure.connection);
    out_.has_new_gateway = false;
    call_count_ = 0;
    // Delay the next call if this session was very short. Otherwise a gateway that ends each session at once would be
    // called in a tight loop.
    const instant earliest_call = since_ + head_start;
    since_ = std::min(now, next_call_);  // If this process was paused, count the pause towards `move_timeout`.
    next_call_ = std::max(now, earliest_call);
    return;
  }
  if (failures_.size() < failures_max) {
    std::string& reason = failures_[failure.connection];
    // A member closes the connection after it rejects a guest, which causes a second failure without a reason. Keep the
    // reason for the rejection.
    if (reason.empty() || !failure.reason.empty()) reason = failure.reason;
  }
  if (call_count_ % seeds_.size() != 0) next_call_ = std::min(next_call_, now);
}

gateway_selector::effects gateway_selector::poll_effects(instant now) {
  if (stage_ == stage::visiting && now >= next_call_) {
    // Time for which this process was paused does not count as silence from the gateway.
    const duration pause = now - next_call_;
    heard_at_ = std::min(now, heard_at_ + pause);
    if (pause > guest_connection_timeout || now - heard_at_ >= gateway_timeout) {
      handle_failure({current_.connection, {}}, now);
    } else {
      out_.calls.emplace_back(current_.connection, signal_kind::ping);
      next_call_ = now + ping_retry;
      pinged_at_ = now;
    }
  } else if (stage_ == stage::visiting && heard_at_ > pinged_at_) {
    next_call_ = std::max(next_call_, pinged_at_ + ping_interval);
  }
  if (stage_ == stage::moving && now - since_ >= move_timeout) {
    stage_ = stage::away;
    out_.has_lost_cluster = true;
  }
  if (stage_ != stage::visiting && now >= next_call_) call_next_seed(now);
  if (stage_ == stage::visiting && now >= next_reminder_) {
    next_reminder_ = now + reminder_interval;
    out_.reminds_members = true;
  }
  return std::exchange(out_, {});
}

void gateway_selector::call_next_seed(instant now) {
  out_.calls.emplace_back(seeds_[next_seed_++ % seeds_.size()], signal_kind::hello);
  const bool ends_round = ++call_count_ % seeds_.size() == 0;
  // Back off, so that many waiting guests do not overload a member that has reached its limit of guests.
  next_call_ = now + (ends_round ? std::clamp<duration>((now - since_) / 8, round_pause, ping_interval) : head_start);
}

std::string gateway_selector::blocker(instant now) const {
  const bool is_seed_joining =
      std::ranges::any_of(failures_, [](const auto& failure) { return failure.second == not_joined_refusal; });
  const duration delay = failures_.size() >= seeds_.size() && !is_seed_joining ? refusal_delay : silence_delay;
  if (stage_ != stage::away || now - since_ < delay) return {};
  if (failures_.empty()) return "no seed has answered";
  std::vector<std::string> reasons;
  reasons.reserve(failures_.size());
  for (const auto& [connection, reason] : failures_) {
    reasons.push_back(
        fmt::format("{}: {}", connection, reason.empty() ? "it has closed the connection" : printable(reason)));
  }
  return fmt::format("no seed admits this guest ({})", fmt::join(reasons, "; "));
}

}  // namespace muster::cluster::guests
