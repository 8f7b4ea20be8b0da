#include "muster/grid/ice/peers/address_race.hpp"

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include <Ice/Ice.h>

#include "muster/ice/base/proxies.hpp"
#include "muster/os/entropy.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::size_t remembered_peers_max = 1024;

/// Chooses and orders the endpoints as Ice would. However, the endpoints of a single peer are not shuffled, because a
/// host's real interface usually precedes its bridge interfaces.
Ice::EndpointSeq usable_endpoints_of(const peer_request& request) {
  const auto& proxy = *request.proxy;
  if (proxy.ice_getRouter()) return {};
  auto out = proxy.ice_getEndpoints();
  std::erase_if(out, [&](const Ice::EndpointPtr& endpoint) {
    return endpoint->getInfo()->datagram() || (proxy.ice_isSecure() && !muster::ice::is_secure(endpoint));
  });
  if (!request.question && proxy.ice_getEndpointSelection() == Ice::EndpointSelectionType::Random) {
    std::ranges::shuffle(out, os::seeded_prng());
  }
  std::stable_partition(out.begin(), out.end(),
                        [&](const auto& one) { return muster::ice::is_secure(one) == proxy.ice_isPreferSecure(); });
  return out;
}

/// Whether `peer` is a different peer than `wanted`. That is assumed if it publishes a host that `wanted` lacks.
bool is_other_than(const Ice::ObjectPrx& wanted, const peer_contact& peer) {
  return peer.answer && !std::ranges::includes(hosts_of(wanted), hosts_of(*peer.answer));
}

}  // namespace

address_race::address_race(ports dependencies, peer_request request, std::function<void(const peer_outcome&)> done)
    : ports_{dependencies},
      request_{std::move(request)},
      done_{std::move(done)},
      key_{peer_key_of(*request_.proxy)},
      endpoints_{usable_endpoints_of(request_)},
      deadline_{ports_.strand.now() + request_.timeout},
      schedule_{std::max<std::size_t>(endpoints_.size(), 1), request_.timeout, ports_.strand.now()} {
  if (const auto found = ports_.winners.find(key_); found != ports_.winners.end()) last_winner_ = found->second;
}

void address_race::start() {
  if (endpoints_.empty()) return add({peer_address{request_.proxy->ice_toString()}});
  // Add the peer's key to the connection id, so that two peers that list the same address do not share a connection.
  request_.proxy = request_.proxy->ice_connectionId(request_.proxy->ice_getConnectionId() + key_);
  for (const auto& endpoint : endpoints_) {
    ports_.resolver.resolve(endpoint, deadline_, std::bind_front(&address_race::add, shared_from_this()),
                            request_.on_slow_lookup);
  }
}

void address_race::add(const std::vector<peer_address>& found) {
  std::vector<attempt_schedule::candidate> candidates;
  for (const auto& address : found) {
    // Rank an address last if this machine has it too, such as Docker's 172.17.0.1, because it is unlikely to lead to
    // the peer.
    const unsigned rank =
        (request_.question && address.is_own() ? 2U : 0U) + (address.text() == last_winner_.address ? 0U : 1U);
    const bool is_fallback = address.endpoint && muster::ice::is_secure(endpoints_.front()) && !address.is_secure();
    candidates.push_back({rank, is_fallback});
    addresses_.push_back(address);
  }
  schedule_.handle_lookup(candidates, ports_.strand.now());
  // Defer `proceed`, so that the schedule first gets all addresses that need no DNS lookup.
  ports_.strand.post(std::bind_front(&address_race::proceed, shared_from_this()));
}

void address_race::proceed() {
  if (!done_) return;
  const auto self = shared_from_this();
  const auto now = ports_.strand.now();
  while (const auto number = schedule_.poll_attempt(now)) {
    peer_request attempt{request_.proxy, request_.timeout, std::bind_front(&address_race::identify, self),
                         request_.is_exclusive};
    failures_.emplace(*number, silence_at(addresses_[*number]));
    ports_.dialler.dial(addresses_[*number], std::move(attempt), deadline_,
                        std::bind_front(&address_race::handle_outcome, self, *number));
  }
  if (schedule_.has_failed(now)) return give_up();
  ports_.strand.cancel(timer_);
  timer_ = ports_.strand.at(schedule_.next_deadline(now), std::bind_front(&address_race::proceed, self));
}

void address_race::identify(const peer_contact& peer, const proxy_handler& done,
                            const exception_handler& failed) const {
  const bool has_choice = endpoints_.size() > 1 || addresses_.size() > 1;
  const bool is_identified = peer.connection && peer.connection == last_winner_.connection.lock();
  if (!request_.question || !has_choice || is_identified) return done(nullptr);
  request_.question(peer, done, [done, failed](const std::exception_ptr& cause) {
    // IceGrid's registry lacks the operation that identifies a peer. In that case, assume that the right peer has
    // answered.
    is_one_of<Ice::OperationNotExistException, Ice::UnknownException>(cause) ? done(nullptr) : failed(cause);
  });
}

void address_race::handle_outcome(std::size_t number, const attempt_outcome& outcome) {
  if (!outcome) return handle_failure(number, outcome.error());
  if (done_ && !is_other_than(*request_.proxy, *outcome)) {
    if (ports_.winners.size() >= remembered_peers_max) ports_.winners.clear();
    if (request_.question) ports_.winners[key_] = {outcome->address.text(), outcome->connection};
    is_peer_down_ = false;
    return finish(*outcome);
  }
  // If the peer answers after it was reported as down, it may have moved to a slower address. Forget its last address,
  // so that the next `connect` gives all addresses the whole timeout.
  if (!done_ && is_peer_down_) ports_.winners.erase(key_);
  if (request_.is_exclusive && outcome->connection) outcome->connection->close(Ice::ConnectionClose::Gracefully);
  const auto cause = std::make_exception_ptr(Ice::ConnectFailedException{__FILE__, __LINE__, EHOSTUNREACH});
  handle_failure(number, {outcome->address, cause, failed_attempt::finding::other_peer});
}

void address_race::handle_failure(std::size_t number, const failed_attempt& failure) {
  if (!done_) return;
  const auto now = ports_.strand.now();
  failures_.at(number) = failure;
  schedule_.handle_failure(number, now);
  const bool may_be_peer = !failure.address.is_own() || std::ranges::all_of(addresses_, &peer_address::is_own);
  if (request_.on_rejection && may_be_peer && failure.is_rejection()) request_.on_rejection(failure);
  // A refused connection means that the peer is down only if the address is known to be the peer's. Any other address
  // may belong to another host, or a router may refuse it.
  const bool is_its_host = failure.address.text() == last_winner_.address ||
                           (request_.fails_fast && failure.address.name.empty() && !failure.address.is_own());
  if (request_.question && is_its_host && is_one_of<Ice::ConnectionRefusedException>(failure.cause)) {
    is_peer_down_ = true;
    schedule_.handle_peer_down(now);
  }
  proceed();
}

void address_race::give_up() {
  unreached_peer out{.attempts = {}, .is_down = is_peer_down_};
  for (const auto& [number, failure] : failures_) out.attempts.push_back(failure);
  // If the DNS lookup used up the timeout and no attempt was started, report the first address as failed.
  if (out.attempts.empty()) out.attempts.push_back(silence_at(addresses_.front()));
  std::ranges::stable_sort(out.attempts, {}, [](const failed_attempt& one) {
    return std::tuple{one.address.is_own(), !one.is_rejection(), is_one_of<Ice::TimeoutException>(one.cause)};
  });
  finish(std::unexpected{std::move(out)});
}

void address_race::finish(const peer_outcome& outcome) {
  ports_.strand.cancel(timer_);
  request_.question = nullptr;
  request_.on_rejection = nullptr;
  request_.on_slow_lookup = nullptr;
  std::exchange(done_, nullptr)(outcome);
}

}  // namespace muster::grid::ice
