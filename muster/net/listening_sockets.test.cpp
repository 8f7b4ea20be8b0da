#include "muster/net/listening_sockets.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <utility>

#include <gtest/gtest.h>

#include "muster/net/sockets.hpp"

namespace muster::net::listening_sockets_tests {
namespace {

TEST(listening_sockets, an_accepted_connection_does_not_delay_small_writes) {
  const auto opened = open_listener("127.0.0.1", 0).value();
  const auto client = begin_connect({"127.0.0.1", opened.port}).value();
  pollfd pending{opened.streams.at(0).get(), POLLIN, 0};
  ASSERT_EQ(::poll(&pending, 1, /*timeout=*/-1), 1);
  const auto accepted = accept_from(pending.fd).value();
  int has_no_delay = 0;
  socklen_t size = sizeof has_no_delay;
  ASSERT_EQ(::getsockopt(accepted.get(), IPPROTO_TCP, TCP_NODELAY, &has_no_delay, &size), 0);
  EXPECT_NE(has_no_delay, 0);
}

TEST(listening_sockets, port_0_gives_the_same_port_for_all_addresses_and_protocols) {
  const auto opened = open_listener("localhost", 0, protocols::tcp_and_udp).value();
  const auto hosts = listening_addresses("localhost").value();
  for (const auto* sockets : {&opened.streams, &opened.datagrams}) {
    ASSERT_EQ(sockets->size(), hosts.size());
    for (std::size_t i = 0; i < hosts.size(); ++i) {
      EXPECT_EQ(local_address_of(sockets->at(i).get()).host, hosts[i]);
      EXPECT_EQ(local_address_of(sockets->at(i).get()).port, opened.port);
    }
  }
}

TEST(listening_sockets, a_port_that_is_in_use_only_for_udp_is_refused) {
  auto first = open_listener("127.0.0.1", 0, protocols::tcp_and_udp).value();
  first.streams.clear();
  EXPECT_EQ(open_listener("127.0.0.1", first.port, protocols::tcp_and_udp).error().code, errc::already_exists);
}

TEST(listening_sockets, an_address_of_another_machine_is_refused) {
  EXPECT_EQ(open_listener("192.0.2.1", 0).error().message, "Cannot assign requested address");
}

TEST(listening_sockets, inherited_sockets_are_kept_with_their_pending_connections) {
  auto before = open_listener("127.0.0.1", 0, protocols::tcp_and_udp).value();
  const auto client = begin_connect({"127.0.0.1", before.port}).value();
  before.datagrams.push_back(std::move(before.streams.at(0)));
  const auto after =
      open_listener("127.0.0.1", before.port, protocols::tcp_and_udp, std::move(before.datagrams)).value();
  EXPECT_EQ(socket_option(after.datagrams.at(0).get(), SO_TYPE), SOCK_DGRAM);
  pollfd pending{after.streams.at(0).get(), POLLIN, 0};
  EXPECT_EQ(::poll(&pending, 1, /*timeout=*/60'000), 1);
}

TEST(listening_sockets, an_inherited_socket_at_another_address_is_closed) {
  auto before = open_listener("127.0.0.1", 0).value();
  const auto after = open_listener("127.0.0.2", before.port, protocols::tcp, std::move(before.streams)).value();
  EXPECT_EQ(local_address_of(after.streams.at(0).get()).host, "127.0.0.2");
  EXPECT_TRUE(open_listener("127.0.0.1", after.port));
}

}  // namespace
}  // namespace muster::net::listening_sockets_tests
