#include "muster/grid/front_end/dns/server/dns_server.hpp"

#include <future>
#include <string>

#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

namespace muster::grid::front_end::dns {
namespace {

/// One query may wait. The handler postpones `wait`, says `full` if it cannot, and echoes everything else.
class dns_sockets : public ::testing::Test {
 protected:
  void SetUp() override {
    const auto answer = [this](byte_view query, const config::ip_address&, bool,
                               const dns_server::postponer& postpone) {
      bytes text{query.begin(), query.end()};
      if (text != bytes_of("wait")) return text;
      auto reply = postpone();
      if (!reply) return bytes_of("full");
      waiting_.set_value(std::move(reply));
      return bytes_of("ignored");
    };
    server_ = dns_server::start({"127.0.0.1", 0, {*config::parse_ip_network("127.0.0.1")}, /*waiting_max=*/1}, answer)
                  .value();
    datagrams_.connect({boost::asio::ip::address_v4::loopback(), server_->port()});
    stream_.connect({boost::asio::ip::address_v4::loopback(), server_->port()});
  }

  static bytes bytes_of(std::string_view text) { return {text.begin(), text.end()}; }
  void send(std::string_view text) { datagrams_.send(boost::asio::buffer(text)); }
  std::string receive() {
    std::string text(64, '\0');
    text.resize(datagrams_.receive(boost::asio::buffer(text)));
    return text;
  }
  dns_server::late_reply take_waiting() {
    auto reply = waiting_.get_future().get();
    send("sync");  // afterwards the handler has left the promise
    EXPECT_EQ(receive(), "sync");
    waiting_ = {};
    return reply;
  }

  std::promise<dns_server::late_reply> waiting_;
  std::unique_ptr<dns_server> server_;
  boost::asio::io_context context_;
  boost::asio::ip::udp::socket datagrams_{context_};
  boost::asio::ip::tcp::socket stream_{context_};
};

TEST_F(dns_sockets, a_waiting_query_holds_up_no_other_and_gets_one_reply) {
  send("wait");
  const auto reply = take_waiting();
  send("wait");
  EXPECT_EQ(receive(), "full");
  reply(bytes_of("late"));
  reply(bytes_of("twice"));
  EXPECT_EQ(receive(), "late");
  send("wait");
  take_waiting();
}

TEST_F(dns_sockets, a_connection_gets_its_replies_in_order) {
  using namespace std::string_literals;
  boost::asio::write(stream_, boost::asio::buffer("\0\4wait\0\4next"s));
  take_waiting()(bytes_of("late"));
  std::string replies(12, '\0');
  boost::asio::read(stream_, boost::asio::buffer(replies));
  EXPECT_EQ(replies, "\0\4late\0\4next"s);
}

TEST_F(dns_sockets, a_dropped_reply_closes_the_connection_and_frees_its_place) {
  boost::asio::write(stream_, boost::asio::buffer("\0\4wait", 6));
  take_waiting();
  char next = 0;
  boost::system::error_code failure;
  stream_.read_some(boost::asio::buffer(&next, 1), failure);
  EXPECT_EQ(failure, boost::asio::error::eof);
  send("wait");
  take_waiting();
}

TEST_F(dns_sockets, a_reply_may_outlive_the_server) {
  boost::asio::write(stream_, boost::asio::buffer("\0\4wait", 6));
  const auto reply = take_waiting();
  server_.reset();
  reply(bytes_of("late"));
}

}  // namespace
}  // namespace muster::grid::front_end::dns
