#include "muster/net/socket_transport.hpp"

#include <sys/resource.h>

#include <future>

#include "muster/net/framing.hpp"
#include "muster/net/node_object.test.hpp"
#include "muster/net/sockets.hpp"
#include "muster/net/transport.test.hpp"
#include "muster/os/actor_pool.hpp"

namespace muster::net {

testing::made_transport testing::make_tested_transport(transport_options options, event_log& log) {
  static const auto pool = os::actor_pool::make({.threads = 2}).value();
  return make_socket_transport(std::move(options), log, pool->poller().value());
}

namespace {

TEST(socket_transport, refuses_by_name_what_only_ice_can_do) {
  tests::event_recorder log;
  const auto expect_refused = [&](transport_options options, const std::string& name) {
    const auto made = testing::make_tested_transport(std::move(options), log);
    ASSERT_FALSE(made) << name;
    EXPECT_NE(made.error().message.find(name + " needs Ice"), std::string::npos) << made.error().message;
  };
  expect_refused({.listen = "tcp:ws"}, "cluster.listen ('tcp:ws')");
  expect_refused({.published = "ws -h a"}, "cluster.published ('ws -h a')");
  expect_refused({.properties = {{"Ice.IPv6", "0"}}}, "Ice.IPv6");
  for (const std::string name :
       {"IceSSL.TrustOnly", "IceSSL.Ciphers", "IceSSL.CheckCertName", "IceSSL.NotInventedYet", "Ice.SOCKSProxyHost",
        "Ice.HTTPProxyHost", "Ice.PreferIPv6Address", "Ice.Default.SourceAddress"}) {
    expect_refused({.listen = "ssl", .properties = {{name, "1"}}}, name);
  }
  EXPECT_FALSE(
      setting_that_needs_ice({.listen = "ssl -h ws", .properties = {{"IceSSL.Ciphers", ""}, {"Ice.LogFile", "a"}}}));
}

TEST(socket_transport, is_not_given_up_for_tracing_a_timeout_or_a_default_value) {
  const config::property_map harmless{{"Ice.Trace.Network", "2"},
                                      {"Ice.Trace.Protocol", "1"},
                                      {"IceSSL.Trace.Security", "1"},
                                      {"Ice.Default.Timeout", "5000"},
                                      {"Ice.Override.Timeout", "5000"},
                                      {"Ice.TCP.RcvSize", "65536"},
                                      {"Ice.IPv4", "1"},
                                      {"Ice.IPv6", "1"},
                                      {"Ice.PreferIPv6Address", "0"},
                                      {"Ice.SOCKSProxyPort", "1080"},
                                      {"IceSSL.CheckCertName", "0"},
                                      {"IceSSL.UsePlatformCAs", "0"}};
  EXPECT_EQ(setting_that_needs_ice({.listen = "ssl -t 500", .properties = harmless}), std::nullopt);
}

TEST(socket_transport, says_why_it_cannot_reach_a_member_at_a_websocket) {
  const testing::test_node a;
  a.send("ws -h 127.0.0.1 -p 1", "x");
  EXPECT_TRUE(a.log.wait_for("node_not_reached", "link muster::runtime"));
}

TEST(socket_transport, drops_a_connection_that_speaks_another_protocol) {
  const testing::test_node a;
  const auto stranger = begin_connect({"127.0.0.1", std::stoi(a.port())}).value();
  const std::string_view request = "GET / HTTP/1.0\r\n\r\n";
  ASSERT_TRUE(tests::eventually([&] { return ::send(stranger.get(), request.data(), request.size(), 0) > 0; }));
  char answer = 0;
  EXPECT_TRUE(tests::eventually([&] { return ::recv(stranger.get(), &answer, 1, 0) == 0; }));
}

TEST(socket_transport, logged_only_the_first_time_that_it_ran_out_of_file_descriptors) {
  std::atomic<int> hours_skipped{0};
  std::atomic<int> clock_readings{0};  // each failure to accept reads the clock
  const testing::test_node a{{.now = [&] {
    ++clock_readings;
    return testing::steady_now() + std::chrono::hours{hours_skipped.load()};
  }}};
  const auto count_warnings = [&] {
    return std::ranges::count_if(a.log.lines(), [](const std::string& line) {
      return line.find("cannot accept connections") != std::string::npos;
    });
  };
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(std::stoi(a.port())));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit exhausted{.rlim_cur = 3, .rlim_max = usual.rlim_max};

  for (int outage = 1; outage <= 2; ++outage) {
    const os::file_descriptor client{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &exhausted), 0);
    EXPECT_EQ(::connect(client.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    const int after_retries = clock_readings + 3;
    EXPECT_TRUE(tests::eventually([&] { return count_warnings() >= outage && clock_readings >= after_retries; }));
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);

    const testing::test_node b;
    b.send(a.address, "x");
    ASSERT_TRUE(a.receiver->wait_for_frames(static_cast<std::size_t>(outage)));
    EXPECT_EQ(count_warnings(), outage);
    ++hours_skipped;
  }
}

TEST(socket_transport, does_not_buffer_replies_without_limit_for_a_client_that_pings_and_never_reads) {
  const testing::test_node a{{.silence_timeout = std::chrono::hours{1}}};
  const testing::test_node b;
  const auto client = begin_connect({"127.0.0.1", std::stoi(a.port())}).value();
  // The reply repeats the unknown name, so few requests fill the sockets.
  const bytes ping = testing::ice_call{.name = std::string(60'000, 'x')}.message();
  decoded_messages expected;
  ASSERT_TRUE(message_decoder{ping.size()}.decode(ping, expected));

  // The node has stopped reading if the socket stays full while the node reads many frames from another peer.
  constexpr std::size_t sent_bytes_max = std::size_t{256} << 20U;
  std::size_t sent_bytes = 0;
  std::size_t frames = 0;
  for (int refusals = 0; refusals < 100;) {
    const byte_view rest = byte_view{ping}.subspan(sent_bytes % ping.size());
    if (const auto sent = ::send(client.get(), rest.data(), rest.size(), MSG_NOSIGNAL); sent > 0) {
      sent_bytes += static_cast<std::size_t>(sent);
      ASSERT_LT(sent_bytes, sent_bytes_max);
      refusals = 0;
    } else {
      ASSERT_EQ(errno, EAGAIN);
      b.send(a.address, "x");
      ASSERT_TRUE(a.receiver->wait_for_frames(++frames));
      ++refusals;
    }
  }

  // Once the client reads, it gets every reply.
  const std::size_t expected_bytes = validate_message().size() + sent_bytes / ping.size() * expected.replies.size();
  std::size_t received_bytes = 0;
  bytes buffer(std::size_t{1} << 20U);
  EXPECT_TRUE(tests::eventually([&] {
    for (ssize_t size = 0; (size = ::recv(client.get(), buffer.data(), buffer.size(), 0)) > 0;) {
      received_bytes += static_cast<std::size_t>(size);
    }
    return received_bytes >= expected_bytes;
  }));
}

TEST(socket_transport, keeps_each_senders_order_while_the_receiver_asks_for_pauses) {
  constexpr std::size_t frames_each = 2000;
  const testing::test_node a;
  const testing::test_node b;
  b.receiver->wants_pauses = true;
  const auto send_all = [&](char sender) {
    for (std::size_t i = 0; i < frames_each; ++i) a.send(b.address, fmt::format("{}{}", sender, i));
  };
  const std::jthread first{send_all, 'x'};
  const std::jthread second{send_all, 'y'};
  ASSERT_TRUE(b.receiver->wait_for_frames(2 * frames_each));
  std::map<char, std::size_t> counts;
  for (const auto& frame : b.receiver->received()) {
    const std::string text = testing::text_of(frame);
    ASSERT_EQ(std::stoul(text.substr(1)), counts[text.front()]++);
  }
}

TEST(socket_transport, delivers_all_frames_of_a_guest_in_order_after_its_socket_was_full) {
  /// Blocks the reading thread after the first frame, until `resumed` is ready.
  struct stalling_receiver final : cluster::transport_receiver {
    void handle_frame(bytes frame, std::string_view name) override {
      frames.handle_frame(std::move(frame), name);
      resumed.wait();
    }
    void handle_connection_lost(std::string_view) override {}
    void handle_connection_refused(std::string_view) override {}
    testing::inbox frames;
    std::shared_future<void> resumed;
  };
  tests::event_recorder log;
  const auto member = testing::make_tested_transport({.now = testing::steady_now}, log).value();
  const auto receiver = std::make_shared<stalling_receiver>();
  std::promise<void> resume;  // is destroyed before `member`, so a failed test does not hang
  receiver->resumed = resume.get_future();
  const std::string address = member->start(receiver).value();
  const testing::test_node guest{{.is_guest = true}};
  const auto text = [](std::size_t number) { return std::to_string(number) + std::string(100'000, 'x'); };
  guest.send(address, text(0));
  ASSERT_TRUE(receiver->frames.wait_for_frames(1));

  // The queue of an open guest connection fills only if its socket is full.
  std::size_t sent = 1;
  for (; guest.send(address, text(sent)) == cluster::send_outcome::accepted; ++sent) ASSERT_LT(sent, 2000U);
  resume.set_value();
  ASSERT_TRUE(receiver->frames.wait_for_frames(sent));
  const auto received = receiver->frames.received();
  ASSERT_EQ(received.size(), sent);
  for (std::size_t i = 0; i < sent; ++i) ASSERT_TRUE(testing::text_of(received[i]) == text(i)) << i;
}

TEST(socket_transport, closes_gracefully_after_its_pool_has_ended) {
  const testing::test_node a;
  auto pool = os::actor_pool::make({.threads = 1}).value();
  {
    const testing::test_node b{{.stop_timeout = std::chrono::hours{1}}, [&](transport_options options, event_log& log) {
                                 return make_socket_transport(std::move(options), log, pool->poller().value());
                               }};
    a.send(b.address, "x");
    ASSERT_TRUE(b.receiver->wait_for_frames(1));
    pool.reset();
  }
  EXPECT_EQ(a.receiver->losses(), 0U);
}

}  // namespace
}  // namespace muster::net
