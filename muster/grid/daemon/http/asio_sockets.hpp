#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>

#include "muster/config/ip_network.hpp"
#include "muster/os/file.hpp"
#include "muster/os/native_address.hpp"

namespace muster::grid::daemon {

/// Hands an open socket over to Asio. `Socket` is Asio's type of socket or acceptor.
template <typename Socket>
[[nodiscard]] Socket to_asio(boost::asio::io_context& context, os::file_descriptor socket) {
  using protocol = Socket::protocol_type;
  const bool is_version_4 = os::native_address::of_socket(socket.get()).family() == AF_INET;
  return {context, is_version_4 ? protocol::v4() : protocol::v6(), socket.release()};
}

[[nodiscard]] inline config::ip_address to_ip_address(const boost::asio::ip::address& address) {
  return {
      (address.is_v4() ? make_address_v6(boost::asio::ip::v4_mapped, address.to_v4()) : address.to_v6()).to_bytes()};
}

}  // namespace muster::grid::daemon
