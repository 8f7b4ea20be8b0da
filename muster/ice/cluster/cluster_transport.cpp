#include "muster/ice/cluster/cluster_transport.hpp"

#include <array>
#include <cerrno>
#include <mutex>
#include <utility>

#include <Ice/Ice.h>
#include <fmt/format.h>

#include "muster/config/endpoint_text.hpp"
#include "muster/ice/base/event_logger.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/cluster/channel_links.hpp"
#include "muster/ice/cluster/cluster_address.hpp"
#include "muster/ice/cluster/cluster_properties.hpp"
#include "muster/ice/cluster/cluster_servant.hpp"
#include "muster/ice/cluster/link_context.hpp"

namespace muster::ice {
namespace {

constexpr std::size_t channel_count = 3;
constexpr std::size_t address_bytes_max = 256;  // the longest address that a membership message can carry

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

/// The endpoints to publish. Ice expands a wildcard to one endpoint per interface.
std::string publishable_endpoints(const Ice::ObjectAdapterPtr& adapter) {
  std::string out;
  for (const auto& endpoint : adapter->getPublishedEndpoints()) {
    // A link-local address is useless on other hosts.
    if (endpoint->toString().find("-h \"fe80:") != std::string::npos) continue;
    if (!out.empty()) out += ':';
    out += endpoint->toString();
  }
  return out;
}

std::string first_port(const std::string& endpoints) {
  const auto parsed = config::parse_endpoints(endpoints);
  return parsed ? parsed->front().port : std::string{};
}

}  // namespace

class cluster_transport::parts {
 public:
  parts(cluster_transport_options options, event_log& log)
      : options_{std::move(options)}, context_{std::make_shared<link_context>(log, options_.now)} {}
  parts(const parts&) = delete;
  parts& operator=(const parts&) = delete;
  ~parts() {
    stop();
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
    context_->is_secure = config::parse_endpoints(options_.listen)->front().is_encrypted();
    context_->frame_bytes_max = options_.frame_bytes_max;
    context_->silence_timeout = options_.silence_timeout;
    for (auto& links : links_) {
      auto communicator = make_communicator(*properties, context_->log);
      if (!communicator) return fail(std::move(communicator).error());
      links = std::make_shared<channel_links>(context_, *std::move(communicator), options_.in_flight_bytes_max);
    }
    return {};
  }

  [[nodiscard]] result<std::string> start(std::shared_ptr<cluster::transport_receiver> receiver) {
    if (adapter_) return fail(errc::already_exists, "the transport is already listening at {}", address_);
    auto address = listen();
    if (!address) return address;
    address_ = *address;
    context_->receiver.open(std::move(receiver));
    try {
      adapter_->activate();
    } catch (const Ice::Exception&) {
      context_->receiver.close();
      return fail(errc::unavailable, "Ice cannot listen at '{}': {}", options_.listen,
                  to_text(std::current_exception()));
    }
    warn_if_unencrypted();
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
  [[nodiscard]] const link_context::atomic_counters& counters() const noexcept { return context_->counters; }

 private:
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
    const std::string actual_endpoints = publishable_endpoints(adapter_);
    for (const auto& endpoint : adapter_->getEndpoints()) {
      auto info = endpoint->getInfo();
      while (info->underlying) info = info->underlying;
      if (const auto ip = std::dynamic_pointer_cast<Ice::IPEndpointInfo>(info)) {
        context_->listeners.push_back({ip->host, ip->port});
      }
    }
    const auto address = options_.published.empty()
                             ? parse_cluster_address(actual_endpoints)
                             : parse_cluster_address(options_.published, first_port(actual_endpoints));
    if (!address) return fail(address.error());
    if (address->is_encrypted != context_->is_secure) {
      return fail(errc::invalid_argument,
                  "'{}' is published for a node that listens at '{}'; use TLS for both or for neither",
                  options_.published, options_.listen);
    }
    if (address->text.size() > address_bytes_max) {
      return fail(errc::invalid_argument,
                  "'{}' makes an address of {} bytes, '{}'; the limit is {}: publish only the endpoint that peers use "
                  "to reach this node",
                  options_.listen, address->text.size(), address->text, address_bytes_max);
    }
    return address->text;
  }

  void warn_if_unencrypted() const {
    if (context_->is_secure) return;
    const auto endpoints = config::parse_endpoints(options_.listen);
    for (const auto& endpoint : *endpoints) {
      if (endpoint.is_loopback()) continue;
      context_->log.write(event{severity::warning, "cluster_without_tls"}
                              .with("listen", options_.listen)
                              .with("why",
                                    "any process that reaches this address can impersonate any node of the cluster; "
                                    "listen with ssl, or at the loopback address"));
      return;
    }
  }

  const cluster_transport_options options_;
  const std::shared_ptr<link_context> context_;
  std::array<std::shared_ptr<channel_links>, channel_count> links_;
  Ice::ObjectAdapterPtr adapter_;
  std::string address_;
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

void cluster_transport::stop() { parts_->stop(); }

cluster::send_outcome cluster_transport::send(const std::string& address, cluster::channel channel,
                                              const cluster::shared_frame& frame) {
  return parts_->send(address, channel, frame);
}

bool cluster_transport::has_room(const std::string& address, cluster::channel channel, std::size_t frame_bytes) const {
  return parts_->links_of(channel).has_room(address, frame_bytes);
}

void cluster_transport::connect(const std::string& address, cluster::channel channel) {
  parts_->connect(address, channel);
}

void cluster_transport::disconnect(const std::string& address) { parts_->disconnect(address); }

void cluster_transport::expect(const std::string& address, std::string_view name) { parts_->expect(address, name); }

std::size_t cluster_transport::in_flight_bytes(const std::string& address, cluster::channel channel) const {
  return parts_->links_of(channel).in_flight_bytes(address);
}

cluster_transport_counters cluster_transport::counters() const {
  const auto& totals = parts_->counters();
  return {.connections = totals.connections,
          .refused = totals.refused,
          .lost = totals.lost,
          .oversized = totals.oversized,
          .unusable_addresses = totals.unusable_addresses,
          .unnamed = totals.unnamed,
          .misnamed = totals.misnamed,
          .heartbeats = totals.heartbeats};
}

}  // namespace muster::ice
