#include "muster/runtime/named_seeds.hpp"

#include <algorithm>
#include <utility>

#include <fmt/ranges.h>

#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/guest_signals.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/message_codec.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/os/clock.hpp"

namespace muster::cluster {
namespace {

constexpr std::size_t lost_members_max = 4;

/// Adds this node's seeds to the hello of a member or a guest, so that only a process with a common past or a common
/// seed admits it. Returns other frames unchanged. If the receiver is only a guess, the hello loses its sequence
/// number, so that the answer does not count as that of the seed.
shared_frame with_search(const shared_frame& frame, const std::vector<std::string>& seeds, bool is_guess) {
  if (auto call = guests::decode_signal(*frame); call && call->content.kind == guests::signal_kind::hello) {
    const auto body = bytes{std::from_range, fmt::format("{}\n", fmt::join(seeds, "\n"))};
    call->content.body = body;
    const actor_node guest{std::string{call->from.name}, node_incarnation{call->from.incarnation}};
    return guests::encode_signal(call->from.cluster, guest, call->content);
  }
  const auto parts = decode_frame(*frame);
  if (!parts || parts->header.layer != channel::membership) return frame;
  auto message = membership::decode(parts->payload);
  auto* const hello = message ? std::get_if<membership::hello>(&message->body) : nullptr;
  if (hello == nullptr || hello->search) return frame;
  if (is_guess) hello->sequence = 0;
  auto& keys = hello->search.emplace().seeds;
  for (const auto& seed : seeds) keys.push_back(membership::identity_key(seed, membership::incarnation{0}));
  return std::make_shared<const bytes>(encode_frame(parts->header, membership::encode(*message)));
}

}  // namespace

named_seeds::named_seeds(std::shared_ptr<event_log> log, std::shared_ptr<transport> inner,
                         std::vector<seed_name> seed_names, lookup look_up, std::vector<std::string> all_seeds,
                         std::shared_ptr<join_guard> guard)
    : log_{std::move(log)},
      inner_{std::move(inner)},
      look_up_{std::move(look_up)},
      all_seeds_{std::move(all_seeds)},
      guard_{std::move(guard)} {
  for (auto& seed : seed_names) {
    auto address = seed.address;
    seeds_.emplace(std::move(address), name_state{.name = std::move(seed)});
  }
}

result<std::string> named_seeds::start(std::shared_ptr<transport_receiver> receiver) {
  auto address = inner_->start(receiver);
  if (!address) return address;
  for (const auto& endpoint : config::parse_endpoints(*address).value_or(std::vector<config::endpoint_text>{}))
    add_own_addresses(endpoint);
  const mutex_guard lock{mutex_};
  receiver_ = std::move(receiver);
  return address;
}

void named_seeds::add_own_addresses(const config::endpoint_text& endpoint) {
  const auto add = [weak = weak_from_this(), endpoint](const os::resolution& found) {
    const auto self = weak.lock();
    if (!self) return;
    const mutex_guard lock{self->mutex_};
    for (const auto& host : found.addresses) {
      self->own_addresses_.insert(net::format_endpoint(endpoint.transport, host, endpoint.port));
    }
  };
  os::is_numeric_host(*endpoint.host) ? add({.addresses = {*endpoint.host}}) : look_up_(*endpoint.host, add);
}

void named_seeds::stop() {
  mutex_lock lock{mutex_};
  receiver_ = nullptr;
  lock.unlock();
  inner_->stop();
}

send_outcome named_seeds::send(const std::string& address, channel channel, const shared_frame& frame) {
  return send_after_lookup(address, channel, frame) ? send_outcome::accepted : inner_->send(address, channel, frame);
}

send_outcome named_seeds::enqueue(const std::string& address, channel channel, const shared_frame& frame) {
  return send_after_lookup(address, channel, frame) ? send_outcome::accepted : inner_->enqueue(address, channel, frame);
}

void named_seeds::expect(const std::string& address, std::string_view name) {
  inner_->expect(address, name);
  const mutex_guard lock{mutex_};
  if (name.empty()) {
    note_lost(address);
    members_.erase(address);
  } else {
    std::erase(lost_members_, address);
    members_.insert(address);
  }
}

void named_seeds::disconnect(const std::string& address) {
  inner_->disconnect(address);
  const mutex_guard lock{mutex_};
  note_lost(address);
}

void named_seeds::note_lost(const std::string& address) {
  if (members_.contains(address) && !std::ranges::contains(lost_members_, address)) lost_members_.push_back(address);
  if (lost_members_.size() > lost_members_max) lost_members_.erase(lost_members_.begin());
}

bool named_seeds::send_after_lookup(const std::string& address, channel channel, const shared_frame& frame) {
  mutex_lock lock{mutex_};
  const auto seed = seeds_.find(address);
  if (seed == seeds_.end() || members_.contains(address)) return false;
  if (!receiver_) return true;
  const auto host = seed->second.name.host;
  const auto guard = std::exchange(seed->second.was_looked_up, true) ? nullptr : guard_;
  lock.unlock();
  if (guard) guard->handle_lookup_begun(host, os::now());
  look_up_(host, [=, weak = weak_from_this()](const os::resolution& found) {
    if (const auto self = weak.lock()) self->handle_resolved(address, found, channel, frame);
    if (guard) guard->handle_lookup_ended(host, os::now());
  });
  return true;
}

void named_seeds::handle_resolved(const std::string& address, const os::resolution& found, channel channel,
                                  shared_frame frame) {
  mutex_lock lock{mutex_};
  if (!receiver_) return;
  auto& seed = seeds_.at(address);
  const bool had_warned = std::exchange(seed.has_warned, !found.failure.empty());
  const bool is_guess = found.addresses.empty() && has_layer(*frame, channel::membership);
  auto targets = is_guess ? lost_members_ : std::vector<std::string>{};
  std::shared_ptr<transport_receiver> own_receiver;
  for (const auto& host : found.addresses) {
    auto target = net::format_endpoint(seed.name.transport, host, seed.name.port);
    if (own_addresses_.contains(target)) {
      own_receiver = receiver_;
    } else {
      targets.push_back(std::move(target));
    }
  }
  lock.unlock();
  if (own_receiver) own_receiver->handle_frame(*frame, /*authenticated_name=*/{});
  if (!found.failure.empty() && !had_warned) {
    log_->write(event{severity::warning, "seed_not_found"}
                    .with("seed", address)
                    .with("why", found.failure)
                    .with("message", "the seed could not be resolved; check its name in --seed (cluster.seeds)"));
  }
  // Another cluster may have taken an address that DNS has not confirmed.
  if (!found.is_confirmed) frame = with_search(frame, all_seeds_, is_guess);
  // If the transport refuses a frame, dropping it is safe, because the node keeps trying to join.
  for (const auto& target : targets) (void)inner_->send(target, channel, frame);
}

}  // namespace muster::cluster
