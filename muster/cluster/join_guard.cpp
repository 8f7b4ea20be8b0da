#include "muster/cluster/join_guard.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/format.hpp"

namespace muster::cluster {

void join_guard::begin_joining(duration retry_interval, instant now) {
  state_.with([&](state& known) {
    known = {.own = known.own,
             .first_handshakes_end = uses_tls_ ? now + first_handshakes_time : now,
             .lifetime = std::max(rejection_lifetime, 2 * retry_interval)};
  });
}

void join_guard::end_joining() {
  state_.with([](state& known) { known = {.own = known.own, .is_joining = false}; });
}

void join_guard::set_own_certificate(certificate_status status) {
  state_.with([&](state& known) { known.own = std::move(status); });
}

void join_guard::handle_dialed(const std::string& address, const result<void>& outcome, instant now) {
  state_.with([&](state& known) {
    if (!known.is_joining) return;
    std::erase_if(known.rejections, [&](const auto& entry) { return entry.second.expires_at <= now; });
    if (!outcome && outcome.error().code == errc::permission_denied) {
      known.has_met_rejection = true;
      known.rejections[address] = {outcome.error().message, now + known.lifetime};
      return;
    }
    const auto earlier = known.rejections.find(address);
    if (earlier != known.rejections.end()) {
      // Forget the seed's TLS rejection after a success or a refused connection. Keep it after a single reset or
      // timeout, because the node could otherwise form a second cluster, which cannot be undone.
      const bool is_certain = outcome || outcome.error().code == errc::unavailable;
      if (is_certain || std::exchange(earlier->second.has_failed_otherwise, true)) known.rejections.erase(earlier);
    }
    // If the handshake has succeeded and no rejection is left, accept incoming connections again. This is necessary
    // because a seed that admits this node opens its own connection to answer.
    if (outcome && known.rejections.empty()) known.has_met_rejection = false;
  });
}

void join_guard::handle_accepted() {
  state_.with([](state& known) { known.has_been_accepted = true; });
}

void join_guard::handle_lookup_begun(const std::string& host, instant now) {
  state_.with([&](state& known) { known.lookups.try_emplace(host, now); });
}

void join_guard::handle_lookup_ended(const std::string& host, instant now) {
  state_.with([&](state& known) {
    // After a slow lookup, the node's first call to that seed is only now on its way, so give the seed time to answer.
    const auto ended = known.lookups.extract(host);
    if (ended && now - ended.mapped() >= first_handshakes_time) {
      known.first_handshakes_end = now + first_handshakes_time;
    }
  });
}

certificate_status join_guard::own_certificate() const {
  return state_.with([](const state& known) { return known.own; });
}

bool join_guard::may_form_cluster(instant now) const {
  return state_.with([&](const state& known) {
    return now >= known.first_handshakes_end && known.is_own_usable() && known.lookups.empty() &&
           std::ranges::all_of(known.rejections, [&](const auto& entry) { return entry.second.expires_at <= now; });
  });
}

std::string join_guard::blocker(instant now) const {
  return state_.with([&](const state& known) -> std::string {
    if (known.is_joining && !known.is_own_usable()) return "this node's certificate is unusable: " + known.own.message;
    for (const auto& [address, entry] : known.rejections) {
      if (entry.expires_at > now) return fmt::format("a node is running at '{}', but {}", address, entry.reason);
    }
    for (const auto& [host, began_at] : known.lookups) {
      if (now - began_at < first_handshakes_time) continue;
      return fmt::format("the lookup of the seed '{}' is pending, for up to 30 s; check the name servers", host);
    }
    return {};
  });
}

bool join_guard::must_appear_absent() const {
  return state_.with([](const state& known) {
    // The peers may trust a certificate chain that this node's own CAs reject. Only a handshake can show that, so
    // accept connections until a handshake is rejected.
    const bool may_be_accepted = known.own.found == certificate_status::verdict::untrusted && !known.has_met_rejection;
    return known.is_joining && !known.is_own_usable() && !may_be_accepted;
  });
}

}  // namespace muster::cluster
