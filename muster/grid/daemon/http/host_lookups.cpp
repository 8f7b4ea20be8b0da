#include "muster/grid/daemon/http/host_lookups.hpp"

#include <system_error>
#include <utility>

namespace muster::os {
namespace {

constexpr std::size_t running_lookups_max = 1024;
constexpr std::size_t idle_resolvers_max = 4;

}  // namespace

void host_lookups::resolve(const std::string& host, lookup_done done) {
  if (is_numeric_host(host)) return done(std::vector{host});
  if (host == "localhost") return done(std::vector<std::string>{"::1", "127.0.0.1"});
  auto& waiters = lookups_[host].waiters;
  waiters.push_back(std::move(done));
  if (waiters.size() > 1) return;
  queued_.push_back(host);
  start_queued();
}

void host_lookups::start_queued() {
  while (!queued_.empty() && lookups_.size() - queued_.size() < running_lookups_max) {
    const auto host = std::move(queued_.front());
    queued_.pop_front();
    const auto deliver = [this, post = post_, host](const addresses& found) {
      post([this, host, found] { finish(host, found); });
    };
    try {
      if (idle_resolvers_.empty()) idle_resolvers_.push_back(std::make_unique<name_resolver>());
    } catch (const std::system_error& failure) {
      deliver(fail(errc::limit_exceeded, "cannot start a thread to resolve the host name: {}",
                   std::string_view{failure.what()}));
      continue;
    }
    auto& resolver = lookups_.at(host).resolver;
    resolver = std::move(idle_resolvers_.back());
    idle_resolvers_.pop_back();
    resolver->look_up(host, deliver);
  }
}

void host_lookups::finish(const std::string& host, const addresses& found) {
  auto ended = std::move(lookups_.extract(host).mapped());
  if (ended.resolver && idle_resolvers_.size() < idle_resolvers_max) {
    idle_resolvers_.push_back(std::move(ended.resolver));
  }
  start_queued();
  for (const auto& waiter : ended.waiters) waiter(found);
}

}  // namespace muster::os
