#include "muster/ice/transport/websocket_detour.hpp"

#include <utility>

#include "muster/base/mutex.hpp"
#include "muster/ice/transport/cluster_transport.hpp"
#include "muster/net/cluster_address.hpp"

namespace muster::ice {
namespace {

using cluster::channel;
using cluster::send_outcome;
using cluster::shared_frame;

class websocket_detour final : public cluster::transport {
 public:
  websocket_detour(std::shared_ptr<transport> own, net::transport_options options, event_log& log)
      : own_{std::move(own)}, options_{std::move(options)}, log_{log} {}

  result<std::string> start(std::shared_ptr<cluster::transport_receiver> receiver) override {
    auto address = own_->start(receiver);
    const mutex_guard lock{mutex_};
    if (address) receiver_ = std::move(receiver);
    return address;
  }
  void stop() override {
    mutex_lock lock{mutex_};
    const auto released = std::move(receiver_);
    const auto detour = detour_;
    lock.unlock();
    if (detour) detour->stop();
    own_->stop();
  }

  send_outcome send(const std::string& to, channel kind, const shared_frame& frame) override {
    return transport_for(to).send(to, kind, frame);
  }
  send_outcome enqueue(const std::string& to, channel kind, const shared_frame& frame) override {
    return transport_for(to).enqueue(to, kind, frame);
  }
  void flush(const std::string& to, channel kind) override { transport_for(to).flush(to, kind); }
  std::size_t in_flight_bytes(const std::string& to, channel kind) const override {
    return transport_for(to).in_flight_bytes(to, kind);
  }
  void connect(const std::string& to, channel kind) override { transport_for(to).connect(to, kind); }
  void disconnect(const std::string& to) override { transport_for(to).disconnect(to); }
  void expect(const std::string& to, std::string_view name) override { transport_for(to).expect(to, name); }

 private:
  transport& transport_for(const std::string& address) const {
    // Use Muster's own transport unless the address has a WebSocket endpoint. Addresses are in canonical form, so a
    // text search finds such an endpoint.
    if (!net::is_websocket(address) && !address.contains(":ws")) return *own_;
    const mutex_guard lock{mutex_};
    if (auto receiver = std::move(receiver_)) {
      if (auto made = cluster_transport::make(options_, log_)) {
        detour_ = *std::move(made);
        detour_->start_without_listening(std::move(receiver));
      } else {
        log_.write(event{severity::warning, "node_not_reached"}
                       .with("address", address)
                       .with("why", made.error().message)
                       .with("message",
                             "Ice's transport cannot start, so this node cannot reach members that use ws or wss; "
                             "correct the Ice properties, and restart the node"));
      }
    }
    return detour_ ? *detour_ : *own_;
  }

  const std::shared_ptr<transport> own_;
  const net::transport_options options_;
  event_log& log_;
  mutable checked_mutex mutex_;
  // The receiver to pass to Ice's transport (`detour_`) when that is created. It is null afterwards, so creation is
  // attempted only once.
  mutable std::shared_ptr<cluster::transport_receiver> receiver_ MUSTER_GUARDED_BY(mutex_);
  mutable std::shared_ptr<cluster_transport> detour_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace

std::shared_ptr<cluster::transport> with_websocket_detour(std::shared_ptr<cluster::transport> own,
                                                          net::transport_options options, event_log& log) {
  return std::make_shared<websocket_detour>(std::move(own), std::move(options), log);
}

}  // namespace muster::ice
