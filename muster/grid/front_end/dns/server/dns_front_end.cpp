#include "muster/grid/front_end/dns/server/dns_front_end.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/net/cluster_address.hpp"
#include "muster/net/sockets.hpp"
#include "muster/os/entropy.hpp"

namespace muster::grid::front_end::dns {
namespace {

/// How long a query may wait. It is less than the five seconds after which resolvers give up.
constexpr duration dns_wait_max = std::chrono::seconds{3};
constexpr duration dns_wake_interval = std::chrono::milliseconds{100};

/// Replaces the DNS server's host with one IP address at which it answers, for the zone's name server.
daemon::service_settings with_own_address(daemon::service_settings settings) {
  auto& host = settings.dns.host;
  if (host.empty()) return settings;
  host = net::listening_addresses(host).value_or(std::vector{host}).front();
  if (!net::is_wildcard(host)) return settings;
  // Prefer an agent's published address, because other machines are known to reach that one.
  const auto& published = settings.position.address;
  const bool is_served = !published.empty() && (host.contains(':') || !published.contains(':'));
  const auto own = is_served ? std::vector{published} : net::interface_addresses(host);
  if (!own.empty()) host = own.front();
  return settings;
}

}  // namespace

dns_front_end::dns_front_end(const daemon::service_settings& settings, ports backend)
    : backend_{std::move(backend)},
      immediate_responder_{with_own_address(settings), os::entropy_seed()},
      deferred_responder_{with_own_address(settings), os::entropy_seed()} {
  strand_.at_turn_end([this] { turn(); });
}

result<std::unique_ptr<dns_server>> dns_front_end::listen(const daemon::dns_settings& wanted, daemon::full_port_log log,
                                                          daemon::passed_sockets* inherited) {
  return dns_server::start({.host = wanted.host,
                            .port = wanted.port,
                            .stream_networks = wanted.networks,
                            .inherited = inherited,
                            .log = std::move(log)},
                           std::bind_front(&dns_front_end::take, this));
}

bytes dns_front_end::take(byte_view query, const config::ip_address& sender, bool is_stream,
                          const dns_server::postponer& postpone) {
  const auto over = is_stream ? carrier::tcp : carrier::udp;
  std::set<services::wake_request> asleep;  // unused here: `turn` starts each service once for all waiting queries
  if (auto reply = answer(immediate_responder_, {query, sender, over}, asleep)) return *std::move(reply);
  auto late = postpone();
  if (!late) return server_failure(query);
  waiting_query entry{{query.begin(), query.end()}, sender, over, std::move(late), strand_.now() + dns_wait_max};
  strand_.post([this, entry = std::move(entry)]() mutable { waiting_.push_back(std::move(entry)); });
  return {};
}

std::optional<bytes> dns_front_end::answer(responder& zone, const question& asked,
                                           std::set<services::wake_request>& asleep) const {
  zone.forget_unused(strand_.now());
  const auto lookups_in = [&](const services::view& view) -> const lookups& {
    return zone.lookups_of(asked.query, asked.sender, view);
  };
  const auto view = backend_.view_for(std::cref(lookups_in));
  if (view && !*view) return std::nullopt;
  auto reply = zone.answer(asked.query, asked.sender, asked.over, view ? view->get() : nullptr);
  if (!view || !is_negative(reply)) return reply;
  auto wanted = lookups_in(**view).asleep;
  if (wanted.empty()) return backend_.is_stale() ? server_failure(asked.query) : std::move(reply);
  asleep.merge(wanted);
  return std::nullopt;
}

void dns_front_end::wake() {
  if (has_waiting_) strand_.post([] {});
}

void dns_front_end::turn() {
  // Set this before reading the services, so that `wake` misses no later change.
  has_waiting_ = !waiting_.empty();
  std::set<services::wake_request> asleep;
  std::erase_if(waiting_, [&](const waiting_query& one) {
    auto reply = answer(deferred_responder_, {one.query, one.sender, one.over}, asleep);
    if (!reply && strand_.now() < one.deadline) return false;
    one.reply(reply ? *std::move(reply) : server_failure(one.query));
    return true;
  });
  for (const auto& wanted : asleep) backend_.start_service(wanted);
  strand_.wake_at(waiting_.empty() ? instant_never
                                   : std::min(waiting_.front().deadline, strand_.now() + dns_wake_interval));
}

}  // namespace muster::grid::front_end::dns
