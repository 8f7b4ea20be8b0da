#include "muster/arbiter/failover.hpp"

#include <algorithm>

#include <fmt/ranges.h>

namespace muster::arbiter {

failover::failover(options settings, duration lease, std::vector<std::unique_ptr<http_client>> clients)
    : settings_{std::move(settings)}, clients_{std::move(clients)} {
  for (const auto& client : clients_) {
    servers_.push_back(settings_.kind == "etcd" ? make_etcd_back_end(settings_, lease, *client)
                                                : make_kubernetes_back_end(settings_, *client));
  }
}

result<record> failover::call(const request& wanted) {
  std::vector<std::string> failures(servers_.size());
  bool may_have_written = false;
  for (std::size_t tried = 0; tried < servers_.size(); ++tried, preferred_ = (preferred_ + 1) % servers_.size()) {
    auto outcome = call_at(*servers_[preferred_], wanted);
    if (outcome) {
      latest_ = *std::move(outcome);
      return latest_.content;
    }
    const auto& failure = outcome.error();
    if (failure.code == errc::conflict) {
      if (!may_have_written) return fail(failure);
      return fail(errc::outcome_unknown,
                  "a write to the arbiter may have succeeded: its answer was lost, and the retry found that the record "
                  "has changed");
    }
    may_have_written |= wanted.replacement && failure.code == errc::outcome_unknown;
    failures[preferred_] = fmt::format("at {}: {}", settings_.endpoints[preferred_], failure.message);
  }
  return fail(may_have_written ? errc::outcome_unknown : errc::unavailable, "the request to {} failed {}",
              settings_.kind, fmt::join(failures, "; "));
}

duration failover::take_retry_after() {
  duration longest{};
  for (const auto& server : servers_) longest = std::max(longest, server->take_retry_after());
  return longest;
}

void failover::interrupt() {
  for (const auto& client : clients_) client->interrupt();
}

result<stored_record> failover::call_at(back_end& server, const request& wanted) const {
  if (!wanted.replacement) return server.read();
  const auto& [version, value] = *wanted.replacement;
  if (version.empty()) return server.replace({}, value);
  const auto current = version == latest_.content.version ? latest_ : server.read();
  if (!current) return fail(errc::unavailable, "{}", current.error().message);
  if (current->content.version != version) {
    return fail(errc::conflict, "cannot write to the arbiter, because the record has changed since it was read");
  }
  return server.replace(*current, value);
}

}  // namespace muster::arbiter
