#include "bench/receptionist/tcp_peer.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "bench/receptionist/followed_keys.hpp"

namespace muster::bench {
namespace {

// Asio's synchronous functions make one blocking system call each.
using boost::asio::ip::tcp;
using tcp_payload = std::array<char, 16>;

tcp::endpoint loopback_at(std::uint16_t port) { return {boost::asio::ip::address_v4::loopback(), port}; }

void echo_until_closed(tcp::socket connection) {
  connection.set_option(tcp::no_delay{true});
  tcp_payload payload{};
  boost::system::error_code error;
  while (boost::asio::read(connection, boost::asio::buffer(payload), error) == payload.size()) {
    boost::asio::write(connection, boost::asio::buffer(payload));
  }
}

std::int64_t time_tcp_round_trips(tcp::socket& connection, std::size_t count) {
  tcp_payload payload{};
  const auto start_ns = now_ns();
  for (std::size_t i = 0; i < count; ++i) {
    boost::asio::write(connection, boost::asio::buffer(payload));
    boost::asio::read(connection, boost::asio::buffer(payload));
  }
  return now_ns() - start_ns;
}

}  // namespace

int serve_as_tcp_peer() {
  boost::asio::io_context context;
  tcp::socket connection{context};
  for (std::string line; std::getline(std::cin, line);) {
    const auto argument = [&] { return std::stoull(line.substr(line.find(' '))); };
    if (line == "publish") {
      tcp::acceptor acceptor{context, loopback_at(/*port=*/0)};
      std::cout << "ok " << acceptor.local_endpoint().port() << std::endl;
      echo_until_closed(acceptor.accept());
    } else if (line.starts_with("connect ")) {
      connection.connect(loopback_at(static_cast<std::uint16_t>(argument())));
      connection.set_option(tcp::no_delay{true});
      std::cout << "ok" << std::endl;
    } else if (line.starts_with("bursts ")) {
      const auto elapsed_ns = time_tcp_round_trips(connection, argument());
      std::cout << "ok " << elapsed_ns << std::endl;
    } else {
      std::cout << "error there is no such command" << std::endl;
    }
  }
  return 0;
}

}  // namespace muster::bench
