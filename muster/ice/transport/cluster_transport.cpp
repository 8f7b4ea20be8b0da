#include "muster/ice/transport/cluster_transport.hpp"

#include <array>
#include <cerrno>
#include <mutex>
#include <utility>

#include <Ice/Ice.h>
#include <fmt/format.h>

#include "muster/base/refused.hpp"
#include "muster/ice/base/event_logger.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/tls_plugin.hpp"
#include "muster/ice/transport/channel_links.hpp"
#include "muster/ice/transport/cluster_properties.hpp"
#include "muster/ice/transport/cluster_servant.hpp"
#include "muster/net/link_context.hpp"
#include "muster/net/tls_context.hpp"
#include "muster/net/tls_dial.hpp"
#include "muster/os/strand.hpp"

namespace muster::ice {
namespace {

constexpr std::size_t channel_count = 3;

result<Ice::CommunicatorPtr> make_communicator(const config::property_map& properties, event_log& log) {
  try {
    Ice::registerIceSSL(/*loadOnInitialize=*/false);
    Ice::InitializationData init_data;
    init_data.properties = Ice::createProperties();
    init_data.logger = std::make_shared<event_logger>(log);
    for (const auto& [name, value] : properties) init_data.properties->setProperty(name, value);
    return Ice::initialize(init_data);
  } catch (const Ice::Exception&) {
    return fail(errc::invalid_argument, "Ice cannot start with these properties: {}",
                to_text(std::current_exception()));
  }
}

/// Aborts an incoming TLS handshake while this node must hide from its peers (`net::link_context::must_appear_absent`).
/// Ice accepts connections itself, so the ClientHello is the earliest point to do this. The node's certificate has not
/// been sent yet.
int answer_client_hello(SSL* /*connection*/, int* alert, void* context) {
  *alert = SSL_AD_INTERNAL_ERROR;
  return static_cast<net::link_context*>(context)->must_appear_absent() ? SSL_CLIENT_HELLO_ERROR
                                                                        : SSL_CLIENT_HELLO_SUCCESS;
}

/// The endpoints to publish. Ice expands a wildcard to one endpoint per interface.
std::string publishable_endpoints(const Ice::ObjectAdapterPtr& adapter) {
  std::string out;
  for (const auto& endpoint : adapter->getPublishedEndpoints()) {
    // Skip link-local addresses, which other hosts cannot use.
    if (endpoint->toString().contains("-h \"fe80:")) continue;
    if (!out.empty()) out += ':';
    out += endpoint->toString();
  }
  return out;
}

}  // namespace

class cluster_transport::parts {
 public:
  parts(cluster_transport_options options, event_log& log)
      : options_{std::move(options)}, context_{std::make_shared<net::link_context>(log, options_.now)} {}
  parts(const parts&) = delete;
  parts& operator=(const parts&) = delete;
  ~parts() {
    stop();
    if (certificate_timer_) certificate_timer_->stop();
    if (!context_->wait_until_idle(options_.stop_timeout)) {
      // Abort the connections. Otherwise `destroy` below would wait a minute for a peer that does not read.
      for (const auto& links : links_) {
        if (links) links->abort();
      }
    }
    for (const auto& links : links_) {
      if (links) links->communicator()->destroy();
    }
  }

  [[nodiscard]] result<void> make_communicators() {
    const auto properties = cluster_properties(options_);
    if (!properties) return fail(properties.error());
    context_->is_secure = net::uses_tls(options_);
    context_->frame_bytes_max = options_.frame_bytes_max;
    context_->silence_timeout = options_.silence_timeout;
    context_->join_guard = options_.join_guard;
    for (auto& links : links_) {
      auto communicator = make_communicator(*properties, context_->log);
      if (!communicator) return fail(std::move(communicator).error());
      if (context_->is_secure) net::enable_tls_dials(*tls_context_of(*communicator));
      links = std::make_shared<channel_links>(context_, *std::move(communicator), options_.in_flight_bytes_max);
    }
    return {};
  }

  [[nodiscard]] result<std::string> start(std::shared_ptr<cluster::transport_receiver> receiver) {
    if (adapter_) return fail(errc::already_exists, "the transport is already listening at {}", address_);
    auto address = listen();
    if (!address) return address;
    if (auto watched = watch_certificate(); !watched) return fail(std::move(watched).error());
    address_ = *address;
    context_->receiver.open(std::move(receiver));
    try {
      adapter_->activate();
    } catch (const Ice::Exception&) {
      context_->receiver.close();
      return fail(errc::unavailable, "Ice cannot listen at '{}': {}", options_.listen,
                  to_text(std::current_exception()));
    }
    net::warn_if_unencrypted(options_, context_->log);
    return address_;
  }

  void stop() {
    if (context_->is_stopped.exchange(true)) return;
    context_->receiver.close();
    for (const auto& links : links_) {
      if (links) links->close();
    }
    if (adapter_) adapter_->deactivate();
  }

  [[nodiscard]] cluster::send_outcome send(const std::string& address, cluster::channel channel,
                                           const cluster::shared_frame& frame) {
    // A stopped transport drops frames silently.
    if (context_->is_stopped) return cluster::send_outcome::accepted;
    if (frame->size() > options_.frame_bytes_max) {
      ++context_->counters.oversized;
      return cluster::send_outcome::refused;
    }
    return links_of(channel).send(address, frame);
  }

  void connect(const std::string& address, cluster::channel channel) {
    if (!context_->is_stopped) links_of(channel).connect(address);
  }

  void disconnect(const std::string& address) {
    for (const auto& links : links_) links->disconnect(address);
  }

  void expect(const std::string& address, std::string_view name) {
    context_->expect(address, name);
    for (const auto& links : links_) links->check_expected_node(address);
  }

  [[nodiscard]] channel_links& links_of(cluster::channel channel) const {
    return *links_.at(static_cast<std::size_t>(channel));
  }
  [[nodiscard]] net::link_context& context() const noexcept { return *context_; }

 private:
  result<void> watch_certificate() {
    if (!context_->is_secure) return {};
    try {
      certificate_timer_.emplace(os::strand::options{.name = "certificate"});
    } catch (const refused& failure) {
      return fail(failure.cause());
    }
    SSL_CTX* const tls = tls_context_of(adapter_->getCommunicator());
    SSL_CTX_set_client_hello_cb(tls, answer_client_hello, context_.get());
    context_->certificate.emplace(options_.properties, net::needs_of(net::tls_use::cluster), &context_->log);
    keep_checking_certificate(tls);
    return {};
  }

  void keep_checking_certificate(SSL_CTX* tls) {
    context_->check_own_certificate(tls);
    certificate_timer_->at(certificate_timer_->now() + net::certificate_check_interval,
                           [this, tls] { keep_checking_certificate(tls); });
  }

  result<std::string> listen() {
    const auto& communicator = links_of(cluster::channel::membership).communicator();
    try {
      adapter_ = communicator->createObjectAdapter(std::string{cluster_adapter});
      adapter_->add(std::make_shared<cluster_servant>(context_), {"node", ""});
    } catch (const Ice::SocketException& exception) {
      if (exception.error == EADDRINUSE) {
        return fail(errc::already_exists, "the address '{}' is already in use", options_.listen);
      }
      return fail(errc::invalid_argument, "this node cannot listen at '{}': {}", options_.listen,
                  to_text(std::current_exception()));
    } catch (const Ice::Exception&) {
      return fail(errc::invalid_argument, "this node cannot listen at '{}': {}", options_.listen,
                  to_text(std::current_exception()));
    }
    for (const auto& endpoint : adapter_->getEndpoints()) {
      auto info = endpoint->getInfo();
      while (info->underlying) info = info->underlying;
      if (const auto ip = std::dynamic_pointer_cast<Ice::IPEndpointInfo>(info)) {
        context_->listeners.push_back({ip->host, ip->port});
      }
    }
    return net::address_to_publish(options_, publishable_endpoints(adapter_));
  }

  const cluster_transport_options options_;
  const std::shared_ptr<net::link_context> context_;
  std::array<std::shared_ptr<channel_links>, channel_count> links_;
  Ice::ObjectAdapterPtr adapter_;
  std::string address_;
  std::optional<os::strand> certificate_timer_;
};

result<std::shared_ptr<cluster_transport>> cluster_transport::make(cluster_transport_options options, event_log& log) {
  auto impl = std::make_unique<parts>(std::move(options), log);
  if (auto created = impl->make_communicators(); !created) return fail(std::move(created).error());
  return std::shared_ptr<cluster_transport>{new cluster_transport{std::move(impl)}};
}

cluster_transport::cluster_transport(std::unique_ptr<parts> impl) noexcept : parts_{std::move(impl)} {}

cluster_transport::~cluster_transport() = default;

result<std::string> cluster_transport::start(std::shared_ptr<cluster::transport_receiver> receiver) {
  return parts_->start(std::move(receiver));
}

void cluster_transport::start_without_listening(std::shared_ptr<cluster::transport_receiver> receiver) {
  parts_->context().receiver.open(std::move(receiver));
}

void cluster_transport::stop() { parts_->stop(); }

cluster::send_outcome cluster_transport::send(const std::string& address, cluster::channel channel,
                                              const cluster::shared_frame& frame) {
  return parts_->send(address, channel, frame);
}

void cluster_transport::connect(const std::string& address, cluster::channel channel) {
  parts_->connect(address, channel);
}

void cluster_transport::disconnect(const std::string& address) { parts_->disconnect(address); }

void cluster_transport::expect(const std::string& address, std::string_view name) { parts_->expect(address, name); }

std::size_t cluster_transport::in_flight_bytes(const std::string& address, cluster::channel channel) const {
  return parts_->links_of(channel).in_flight_bytes(address);
}

cluster_transport_counters cluster_transport::counters() const { return parts_->context().counters.snapshot(); }

}  // namespace muster::ice
