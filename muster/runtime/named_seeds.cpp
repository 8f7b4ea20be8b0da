#include "muster/runtime/named_seeds.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "muster/cluster/wire/frame.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/message_codec.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/os/clock.hpp"

namespace muster::cluster {
namespace {

/// How many frames may wait while one host name is being resolved. Dropping further frames is safe, because the node
/// keeps trying to join.
constexpr std::size_t waiting_max = 8;

/// Adds a `membership::search` to a hello, so that only a process with a common past or a common seed answers it.
/// Returns other frames unchanged.
shared_frame with_search(const shared_frame& frame, const std::vector<std::string>& seeds) {
  const auto parts = decode_frame(*frame);
  if (!parts || parts->header.layer != channel::membership) return frame;
  auto message = membership::decode(parts->payload);
  auto* const hello = message ? std::get_if<membership::hello>(&message->body) : nullptr;
  if (hello == nullptr || hello->search) return frame;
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
    std::string address = seed.address;
    seeds_.emplace(std::move(address), name_state{.name = std::move(seed)});
  }
}

result<std::string> named_seeds::start(std::shared_ptr<transport_receiver> receiver) {
  auto address = inner_->start(receiver);
  if (!address) return address;
  {
    const std::lock_guard lock{mutex_};
    receiver_ = std::move(receiver);
  }
  add_own_addresses(*address);
  return address;
}

void named_seeds::add_own_addresses(const std::string& address) {
  const auto endpoints = config::parse_endpoints(address);
  if (!endpoints) return;
  for (const auto& endpoint : *endpoints) {
    {
      const std::lock_guard lock{mutex_};
      own_addresses_.insert(net::format_endpoint(endpoint.transport, *endpoint.host, endpoint.port));
    }
    if (os::is_numeric_host(*endpoint.host)) continue;
    look_up_(*endpoint.host, [weak = weak_from_this(), transport = endpoint.transport,
                              port = endpoint.port](const os::resolution& found) {
      const auto self = weak.lock();
      if (!self || !found.usable()) return;
      const std::lock_guard lock{self->mutex_};
      for (const auto& host : found.addresses) self->own_addresses_.insert(net::format_endpoint(transport, host, port));
    });
  }
}

void named_seeds::stop() {
  {
    const std::lock_guard lock{mutex_};
    is_stopped_ = true;
    receiver_ = nullptr;
    for (auto& [address, seed] : seeds_) seed.waiting_frames.clear();
  }
  inner_->stop();
}

send_outcome named_seeds::send(const std::string& address, channel channel, const shared_frame& frame) {
  return queue_for_lookup(address, channel, frame) ? send_outcome::accepted : inner_->send(address, channel, frame);
}

send_outcome named_seeds::enqueue(const std::string& address, channel channel, const shared_frame& frame) {
  return queue_for_lookup(address, channel, frame) ? send_outcome::accepted : inner_->enqueue(address, channel, frame);
}

void named_seeds::expect(const std::string& address, std::string_view name) {
  {
    const std::lock_guard lock{mutex_};
    if (const auto found = seeds_.find(address); found != seeds_.end()) found->second.is_member = !name.empty();
  }
  inner_->expect(address, name);
}

bool named_seeds::queue_for_lookup(const std::string& address, channel channel, const shared_frame& frame) {
  std::string host;
  bool is_first = false;
  {
    const std::lock_guard lock{mutex_};
    const auto found = seeds_.find(address);
    if (found == seeds_.end() || found->second.is_member) return false;
    auto& seed = found->second;
    if (is_stopped_) return true;
    if (seed.waiting_frames.size() < waiting_max) seed.waiting_frames.emplace_back(channel, frame);
    if (std::exchange(seed.is_resolving, true)) return true;
    host = seed.name.host;
    is_first = !std::exchange(seed.was_looked_up, true);
  }
  const auto guard = is_first ? guard_ : nullptr;
  if (guard) guard->handle_lookup_begun(host, os::now());
  look_up_(host, [weak = weak_from_this(), address, host, guard](const os::resolution& found) {
    if (const auto self = weak.lock()) self->handle_resolved(address, found);
    if (guard) guard->handle_lookup_ended(host, os::now());
  });
  return true;
}

void named_seeds::handle_resolved(const std::string& address, const os::resolution& found) {
  const auto hosts = found.usable();
  std::vector<std::pair<channel, shared_frame>> frames;
  std::vector<std::string> targets;
  std::shared_ptr<transport_receiver> own_receiver;
  bool must_warn = false;
  {
    const std::lock_guard lock{mutex_};
    auto& seed = seeds_.at(address);
    seed.is_resolving = false;
    frames.swap(seed.waiting_frames);
    must_warn = !hosts && !seed.has_warned && !is_stopped_;
    seed.has_warned = !hosts;
    if (is_stopped_) return;
    if (hosts) {
      // Decide separately for IPv4 and IPv6 whether the name resolves only to this node. Otherwise a node on 127.0.0.1
      // would mistake the ::1 of "localhost" for another node.
      std::set<bool> versions_of_self;
      std::set<bool> versions_of_others;
      for (const auto& host : *hosts) {
        auto numeric_address = net::format_endpoint(seed.name.transport, host, seed.name.port);
        const bool is_self = own_addresses_.contains(numeric_address);
        (is_self ? versions_of_self : versions_of_others).insert(/*is version 6:*/ host.contains(':'));
        if (!is_self) targets.push_back(std::move(numeric_address));
      }
      if (!std::ranges::includes(versions_of_others, versions_of_self)) own_receiver = receiver_;
    }
  }
  if (own_receiver) {
    for (const auto& [channel, frame] : frames) own_receiver->handle_frame(*frame, /*authenticated_name=*/{});
  }
  if (must_warn) {
    log_->write(event{severity::warning, "seed_not_found"}
                    .with("seed", address)
                    .with("why", hosts.error().message)
                    .with("message", "the seed could not be resolved; check its name in --seed (cluster.seeds)"));
  }
  // Another cluster may have taken one of the name's last addresses.
  if (found.is_remembered()) {
    for (auto& [channel, frame] : frames) frame = with_search(frame, all_seeds_);
  }
  for (const auto& target : targets) {
    // If the transport refuses a frame, dropping it is safe, because the node keeps trying to join.
    for (const auto& [channel, frame] : frames) (void)inner_->send(target, channel, frame);
  }
}

}  // namespace muster::cluster
