#include "muster/grid/front_end/api/authenticator.hpp"

#include <algorithm>

namespace muster::grid::front_end::api {
namespace {

constexpr unsigned failures_without_delay = 5;
constexpr unsigned delay_doublings_max = 6;
constexpr duration failure_memory = std::chrono::minutes{10};
constexpr std::size_t sources_max = 10'000;
constexpr unsigned status_unauthorized = 401;
constexpr unsigned status_too_many_requests = 429;

}  // namespace

void authenticator::admit(const credentials& sender, right needed, admission_done done) {
  auto [outcome, unknown] = judge(rules_, sender, needed, ports_.find_token);
  // Never throttle a valid token. It cannot be guessed, and other clients at the same address must not lock it out.
  if (!unknown) return done(outcome);
  if (unknown->user) {
    auto& attempts = source_at(sender.address).attempts;
    attempts.push_back({*std::move(unknown), sender.is_local, std::move(done)});
    if (attempts.size() == 1) verify_next(sender.address);
    return;
  }
  // Count rejected tokens separately from failed logins, so that a script with a revoked token does not block logins.
  const auto key = sender.address + " with tokens";
  const auto delay = delay_of(source_at(key));
  done(std::unexpected{delay ? *delay : count_failure(key)});
}

void authenticator::refuse_waiting() {
  const admission refusal = std::unexpected{to_response({errc::unavailable, "the replica is shutting down"})};
  for (const auto& [address, from] : std::exchange(sources_, {})) {
    for (const auto& waiting : from.attempts) waiting.done(refusal);
  }
}

void authenticator::verify_next(const std::string& address) {
  auto& from = sources_.at(address);
  if (const auto delay = delay_of(from)) {
    for (const auto& waiting : std::exchange(from.attempts, {})) waiting.done(std::unexpected{*delay});
  }
  if (from.attempts.empty()) return;
  const auto conclude = [this, address, &from](const result<bool>& accepted) {
    const auto checked = from.attempts.front();
    admission outcome{principal{*checked.login.user, right::admin, /*has_password=*/true}};
    if (!accepted.value_or(false)) {
      outcome = std::unexpected{accepted ? count_failure(address) : to_response(accepted.error())};
    }
    // Give this result to all waiting logins that have the same credentials. If the verifier fails, all waiting logins
    // fail, because each would otherwise wait for its own timeout.
    std::erase_if(from.attempts, [&](const attempt& waiting) {
      const bool is_answered = !accepted || (waiting.login == checked.login && waiting.is_local == checked.is_local);
      if (is_answered) waiting.done(outcome);
      return is_answered;
    });
    verify_next(address);
  };
  const auto& first = from.attempts.front();
  ports_.verify(first.login, first.is_local, [&strand = ports_.strand, conclude](const result<bool>& accepted) {
    strand.post([conclude, accepted] { conclude(accepted); });
  });
}

authenticator::source& authenticator::source_at(const std::string& address) {
  if (sources_.size() >= sources_max && !sources_.contains(address)) {
    const auto oldest = std::ranges::min_element(sources_, {}, [](const auto& entry) {
      return entry.second.attempts.empty() ? entry.second.last_failure : instant_never;
    });
    if (oldest->second.attempts.empty()) sources_.erase(oldest);
  }
  return sources_[address];
}

std::optional<response> authenticator::delay_of(const source& from) const {
  if (from.failures < failures_without_delay) return std::nullopt;
  const std::chrono::seconds delay{1 << std::min(from.failures - failures_without_delay, delay_doublings_max)};
  const auto left = std::chrono::ceil<std::chrono::seconds>(from.last_failure + delay - ports_.strand.now());
  if (left.count() <= 0) return std::nullopt;
  return to_response({errc::limit_exceeded,
                      fmt::format("too many logins from this address have failed; try again in {} s", left.count())},
                     status_too_many_requests);
}

response authenticator::count_failure(const std::string& address) {
  auto& from = sources_.at(address);
  const auto now = ports_.strand.now();
  if (now - std::exchange(from.last_failure, now) > failure_memory) from.failures = 0;
  if (++from.failures == failures_without_delay) {
    ports_.log.write(event{severity::warning, "logins_slowed"}
                         .with("address", address)
                         .with("message",
                               "several logins from this address have failed, so further attempts are throttled; look "
                               "for a client with a wrong password or a revoked token"));
  }
  return to_response({errc::permission_denied, "the login or the token is not accepted"}, status_unauthorized);
}

}  // namespace muster::grid::front_end::api
