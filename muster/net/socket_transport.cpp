#include "muster/net/socket_transport.hpp"

#include <algorithm>
#include <array>
#include <unordered_map>
#include <utility>

#include "muster/base/mutex.hpp"
#include "muster/net/guest_connection.hpp"
#include "muster/net/listener.hpp"
#include "muster/net/outgoing_link.hpp"

namespace muster::net {
namespace {

using cluster::send_outcome;

class socket_transport final : public counting_transport {
 public:
  socket_transport(transport_options options, std::shared_ptr<socket_context> context)
      : options_{std::move(options)}, context_{std::move(context)}, listener_{std::make_shared<listener>(context_)} {}
  ~socket_transport() override {
    stop();
    (void)context_->wait_until_idle(options_.stop_timeout);
    context_->loop.stop();  // also destroys the remaining connections
    if (context_->tls) context_->tls->stop();
  }

  result<std::string> start(std::shared_ptr<cluster::transport_receiver> receiver) override {
    if (std::exchange(has_started_, true)) return fail(errc::already_exists, "the transport has already started");
    if (options_.is_guest) {
      context_->receiver.open(std::move(receiver));
      return std::string{};
    }
    auto endpoints = config::parse_endpoints(options_.listen).value();
    for (auto& endpoint : endpoints) {
      if (!endpoint.host) endpoint.host = config::value_of(options_.properties, "Ice.Default.Host");
    }
    const auto bound = listener_->bind(endpoints);
    if (!bound && bound.error().code == errc::already_exists) {
      return fail(errc::already_exists, "the address '{}' is already in use", options_.listen);
    }
    if (!bound) {
      return fail(errc::invalid_argument, "this node cannot listen at '{}': {}", options_.listen,
                  bound.error().message);
    }
    auto address = address_to_publish(options_, *bound);
    if (!address) return address;
    context_->receiver.open(std::move(receiver));
    listener_->start(*address);
    warn_if_unencrypted(options_, context_->log);
    return address;
  }

  void stop() override {
    if (context_->is_stopped.exchange(true)) return;
    context_->receiver.close();
    mutex_lock lock{mutex_};
    const auto peers = peers_;
    lock.unlock();
    for (const auto& [address, links] : peers) for_each_link(address, &outgoing_link::close);
    listener_->close();
    for (const auto& [address, open] :
         context_->guest_connections.with([](const auto& guest_connections) { return guest_connections; }))
      disconnect(address);
  }

  send_outcome send(const std::string& address, cluster::channel channel, const cluster::shared_frame& frame) override {
    const send_outcome outcome = enqueue(address, channel, frame);
    flush(address, channel);
    return outcome;
  }
  send_outcome enqueue(const std::string& address, cluster::channel channel,
                       const cluster::shared_frame& frame) override {
    if (frame->size() > options_.frame_bytes_max) {
      ++context_->counters.oversized;
      return send_outcome::refused;
    }
    if (guest_connection::handles_address(*context_, address)) {
      auto open = guest_connection::find(*context_, address);
      if (!open && options_.is_guest && !context_->is_stopped) open = guest_connection::open(context_, address);
      return open ? open->send(frame) : send_outcome::accepted;
    }
    const auto link = find_or_make(address, channel);
    // If the address is unusable or the transport has stopped, drop the frame but report it as accepted, because a
    // retry would not help.
    return link ? link->enqueue(frame) : send_outcome::accepted;
  }
  void flush(const std::string& address, cluster::channel channel) override {
    if (const auto link = find(address, channel)) link->flush();
  }

  std::size_t in_flight_bytes(const std::string& address, cluster::channel channel) const override {
    if (const auto link = find(address, channel)) return link->in_flight_bytes();
    const auto open = guest_connection::find(*context_, address);
    return open ? open->in_flight_bytes() : 0;
  }

  void connect(const std::string& address, cluster::channel channel) override {
    if (const auto link = find_or_make(address, channel)) link->connect();
  }
  void disconnect(const std::string& address) override {
    for_each_link(address, &outgoing_link::disconnect);
    if (const auto open = guest_connection::find(*context_, address)) open->close();
  }
  void expect(const std::string& address, std::string_view name) override {
    context_->expect(address, name);
    for_each_link(address, &outgoing_link::check_expected_node);
  }

  transport_counters counters() const override { return context_->counters.snapshot(); }

 private:
  static constexpr std::array channels{cluster::channel::membership, cluster::channel::gossip,
                                       cluster::channel::actors};

  std::shared_ptr<outgoing_link> find(const std::string& address, cluster::channel channel) const {
    const mutex_guard lock{mutex_};
    const auto peer = peers_.find(address);
    return peer == peers_.end() ? nullptr : peer->second.at(static_cast<std::size_t>(channel)).lock();
  }

  /// Returns the link for this address and channel, and creates it if needed. Null if the address is unusable, or if
  /// the transport has stopped.
  std::shared_ptr<outgoing_link> find_or_make(const std::string& address, cluster::channel channel) {
    if (auto link = find(address, channel)) return link;
    auto parsed = context_->usable_address(address);
    const mutex_guard lock{mutex_};
    if (!parsed || context_->is_stopped) return nullptr;
    std::erase_if(peers_, [](const auto& peer) {
      return std::ranges::all_of(peer.second, [](const auto& link) { return link.expired(); });
    });
    auto& entry = peers_[address].at(static_cast<std::size_t>(channel));
    auto link = entry.lock();
    if (!link) entry = link = std::make_shared<outgoing_link>(context_, address, *std::move(parsed));
    return link;
  }

  void for_each_link(const std::string& address, void (outgoing_link::*action)()) const {
    for (const auto channel : channels) {
      if (const auto link = find(address, channel)) (*link.*action)();
    }
  }

  const transport_options options_;
  const std::shared_ptr<socket_context> context_;
  const std::shared_ptr<listener> listener_;
  bool has_started_{false};
  mutable checked_mutex mutex_;  // no other lock is taken while this one is held
  /// The links to each address, one per channel. Only pending callbacks keep a link alive, so a link without a
  /// connection expires.
  std::unordered_map<std::string, std::array<std::weak_ptr<outgoing_link>, channels.size()>> peers_
      MUSTER_GUARDED_BY(mutex_);
};

void keep_checking_certificate(const std::shared_ptr<socket_context>& context) {
  context->check_own_certificate(context->tls->current().get());
  context->loop.after(certificate_check_interval, [context] { keep_checking_certificate(context); });
}

/// Whether the property changes which peers a node trusts, or by which path it reaches them, in a way that only Ice
/// supports. Tracing, timeouts and buffer sizes do not. Programs set those for their own proxies, and must not lose the
/// guests and the certificate reloads of Muster's transport for it.
bool property_needs_ice(std::string_view name, std::string_view value, bool is_encrypted) {
  if (value.empty() || name.starts_with("IceSSL.Trace.")) return false;
  if (name == "IceSSL.CheckCertName" || name == "IceSSL.UsePlatformCAs") return is_encrypted && value != "0";
  if (name.starts_with("IceSSL.")) {
    const bool lists_files = name.ends_with("File") && value.contains(':');
    return is_encrypted && (lists_files || !std::ranges::contains(tls_properties, name));
  }
  if (name == "Ice.IPv4" || name == "Ice.IPv6") return value != "1";
  if (name == "Ice.PreferIPv6Address") return value != "0";
  return name == "Ice.SOCKSProxyHost" || name == "Ice.HTTPProxyHost" || name == "Ice.Default.SourceAddress";
}

}  // namespace

std::optional<std::string> setting_that_needs_ice(const transport_options& options) {
  if (has_websocket(options.listen)) return fmt::format("WebSocket in cluster.listen ('{}')", options.listen);
  if (has_websocket(options.published)) return fmt::format("WebSocket in cluster.published ('{}')", options.published);
  const bool is_encrypted = uses_tls(options);
  for (const auto& [name, value] : options.properties) {
    if (property_needs_ice(name, value, is_encrypted)) return "the property " + name;
  }
  return std::nullopt;
}

result<std::shared_ptr<counting_transport>> make_socket_transport(transport_options options, event_log& log,
                                                                  std::shared_ptr<os::socket_poller> poller) {
  if (const auto setting = setting_that_needs_ice(options)) {
    if (options.is_guest) {
      return fail(errc::invalid_argument, "{} needs Ice's transport, which a guest cannot use; remove that setting",
                  *setting);
    }
    return fail(errc::invalid_argument, "{} needs Ice; remove it, or link muster::runtime, not muster::actors",
                *setting);
  }
  if (auto valid = check(options); !valid) return fail(std::move(valid).error());
  auto context = std::make_shared<socket_context>(log, options.now);
  context->is_guest = options.is_guest;
  context->is_secure = uses_tls(options);
  context->frame_bytes_max = options.frame_bytes_max;
  context->in_flight_bytes_max = options.in_flight_bytes_max;
  context->silence_timeout = options.silence_timeout;
  context->connect_timeout = options.connect_timeout;
  context->join_guard = options.join_guard;
  context->poller = std::move(poller);
  if (context->is_secure) {
    const tls_use use = options.is_guest ? tls_use::guest : tls_use::cluster;
    context->certificate.emplace(options.properties, needs_of(use), &log);
    context->tls = std::make_unique<tls_files>(options.properties, use, log);
    if (auto read = context->tls->read(); !read) return fail(std::move(read).error());
    if (auto started = context->tls->start(); !started) return fail(std::move(started).error());
  }
  if (auto started = context->loop.start(); !started) return fail(std::move(started).error());
  if (context->is_secure) keep_checking_certificate(context);
  return std::make_shared<socket_transport>(std::move(options), std::move(context));
}

}  // namespace muster::net
