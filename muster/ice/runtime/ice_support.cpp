#include "muster/runtime/ice_support.hpp"

#include <utility>

#include "muster/ice/message/message_streams.hpp"
#include "muster/ice/transport/cluster_transport.hpp"
#include "muster/ice/transport/websocket_detour.hpp"

namespace muster::ice {
namespace {

result<std::shared_ptr<cluster::transport>> choose_transport(const net::transport_options& options, event_log& log,
                                                             std::shared_ptr<os::socket_poller> poller) {
  if (const auto setting = net::setting_that_needs_ice(options)) {
    log.write(event{severity::warning, "ice_transport_selected"}.with(
        "message", *setting + " makes this node use Ice's transport, which accepts no guests and does not reload "
                              "certificates; remove that setting unless the cluster needs it"));
    return cluster_transport::make(options, log);
  }
  auto own = net::make_socket_transport(options, log, std::move(poller));
  if (!own) return fail(std::move(own).error());
  return with_websocket_detour(*std::move(own), options, log);
}

std::shared_ptr<const message::ice_streams> make_streams(const config::property_map& properties,
                                                         std::shared_ptr<event_log> log) {
  return std::make_shared<message_streams>(properties, std::move(log));
}

}  // namespace
}  // namespace muster::ice

const muster::cluster::ice_support* muster_ice_support() {
  static constexpr muster::cluster::ice_support support{&muster::ice::choose_transport, &muster::ice::make_streams};
  return &support;
}
