#pragma once

#include <memory>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/net/event_loop.hpp"
#include "muster/net/link_context.hpp"
#include "muster/net/tls_files.hpp"
#include "muster/os/socket_poller.hpp"

namespace muster::net {

class guest_connection;

/// The state shared by the listener and the connections of a `socket_transport`. Each of them lives as long as one of
/// its callbacks waits in `loop` or `poller`, and keeps this object alive. Internal to this directory.
struct socket_context : link_context {
  using link_context::link_context;

  duration connect_timeout{};
  std::size_t in_flight_bytes_max{0};
  std::unique_ptr<tls_files> tls;             ///< null without TLS
  std::shared_ptr<os::socket_poller> poller;  ///< if null, `loop` reads the frames
  bool is_guest{false};
  std::atomic<std::uint64_t> adopted_guest_connections{0};
  /// The open connections between guests and members, by address.
  actor_kernel::guarded<std::unordered_map<std::string, std::weak_ptr<guest_connection>>> guest_connections;
  event_loop loop;
};

}  // namespace muster::net
