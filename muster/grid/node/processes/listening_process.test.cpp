#include "muster/grid/node/processes/listening_process.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

#include <gtest/gtest.h>

#include "muster/config/ip_network.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {
namespace {

/// A connection on loopback. The parameter is its address, in the form that its sockets use.
class owner_of_a_socket : public ::testing::TestWithParam<std::string_view> {
 protected:
  void SetUp() override {
    const auto octets = config::parse_ip_address(GetParam()).value_or(config::ip_address{}).octets;
    const bool is_version_6 = GetParam().contains(':');
    sockaddr_in6 version_6{};
    version_6.sin6_family = AF_INET6;
    std::memcpy(&version_6.sin6_addr, octets.data(), octets.size());
    sockaddr_in version_4{};
    version_4.sin_family = AF_INET;
    version_4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* address = is_version_6 ? reinterpret_cast<sockaddr*>(&version_6) : reinterpret_cast<sockaddr*>(&version_4);
    socklen_t size = is_version_6 ? sizeof version_6 : sizeof version_4;
    const auto port_of = [&](const os::file_descriptor& socket) {
      EXPECT_EQ(::getsockname(socket.get(), address, &size), 0);
      return ntohs(is_version_6 ? version_6.sin6_port : version_4.sin_port);
    };
    listener_ = os::file_descriptor{::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    client_ = os::file_descriptor{::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    ASSERT_EQ(::bind(listener_.get(), address, size), 0);
    ASSERT_EQ(::listen(listener_.get(), 1), 0);
    const auto called_port = port_of(listener_);
    ASSERT_EQ(::connect(client_.get(), address, size), 0);
    from_client_ = {octets, port_of(client_), called_port, octets};
    from_server_ = {octets, called_port, from_client_.port, octets};
  }

  os::file_descriptor listener_;
  os::file_descriptor client_;
  local_connection from_client_;
  local_connection from_server_;
};

TEST_P(owner_of_a_socket, is_known_on_both_sides_once_the_connection_is_accepted) {
  EXPECT_EQ(owner_of(from_client_), ::geteuid());
  EXPECT_EQ(owner_of(from_server_), std::nullopt);
  const os::file_descriptor accepted{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
  EXPECT_EQ(owner_of(from_server_), ::geteuid());
}

TEST_P(owner_of_a_socket, is_not_root_after_the_socket_has_closed) {
  client_ = {};
  EXPECT_EQ(owner_of(from_client_), std::nullopt);
}

TEST_P(owner_of_a_socket, is_not_that_of_a_listener_or_of_a_connection_to_another_address) {
  from_server_.called_port = 1;
  EXPECT_EQ(owner_of(from_server_), std::nullopt);
  ++from_client_.called_address.back();
  EXPECT_EQ(owner_of(from_client_), std::nullopt);
}

INSTANTIATE_TEST_SUITE_P(loopback, owner_of_a_socket, ::testing::Values("127.0.0.1", "::1", "::ffff:127.0.0.1"));

}  // namespace
}  // namespace muster::grid::node::processes
