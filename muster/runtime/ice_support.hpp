#pragma once

#include <memory>

#include "muster/message/ice_streams.hpp"
#include "muster/net/socket_transport.hpp"

namespace muster::cluster {

/// The Ice features that muster::runtime adds to `join`. The folder ice/runtime implements them.
struct ice_support {
  /// Like `net::make_socket_transport`, but falls back to Ice for settings that the socket transport does not support.
  result<std::shared_ptr<transport>> (*make_transport)(const net::transport_options& options, event_log& log,
                                                       std::shared_ptr<os::socket_poller> poller);
  std::shared_ptr<const message::ice_streams> (*make_streams)(const config::property_map& properties,
                                                              std::shared_ptr<event_log> log);
};

}  // namespace muster::cluster

/// Returns the Ice features. The symbol is weak: its address is null unless the program links muster::runtime, whose
/// link options ask for it by this unmangled name.
extern "C" [[gnu::weak]] const muster::cluster::ice_support* muster_ice_support();
