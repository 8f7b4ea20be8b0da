#include "bench/receptionist/tcp_peer.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "bench/receptionist/followed_keys.hpp"

namespace muster::bench {
namespace {

// Asio's synchronous functions make one blocking system call each.
using boost::asio::ip::tcp;

tcp::endpoint loopback_at(std::uint16_t port) { return {boost::asio::ip::address_v4::loopback(), port}; }

void echo_until_closed(tcp::socket connection) {
  connection.set_option(tcp::no_delay{true});
  std::array<char, 4096> received{};
  boost::system::error_code error;
  while (const auto size = connection.read_some(boost::asio::buffer(received), error)) {
    boost::asio::write(connection, boost::asio::buffer(received, size));
  }
}

std::int64_t time_tcp_round_trips(tcp::socket& connection, std::size_t count, std::size_t payload_bytes) {
  std::vector<char> payload(payload_bytes);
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
    std::istringstream words{line};
    std::string command;
    words >> command;
    const auto next_argument = [&] {
      std::size_t value = 0;
      words >> value;
      return value;
    };
    if (command == "publish") {
      tcp::acceptor acceptor{context, loopback_at(/*port=*/0)};
      std::cout << "ok " << acceptor.local_endpoint().port() << std::endl;
      echo_until_closed(acceptor.accept());
    } else if (command == "connect") {
      connection.connect(loopback_at(static_cast<std::uint16_t>(next_argument())));
      connection.set_option(tcp::no_delay{true});
      std::cout << "ok" << std::endl;
    } else if (command == "bursts" || command == "payload-asks") {
      const auto count = next_argument();
      const auto elapsed_ns = time_tcp_round_trips(connection, count, command == "bursts" ? 16 : next_argument());
      std::cout << "ok " << elapsed_ns << std::endl;
    } else {
      std::cout << "error there is no such command" << std::endl;
    }
  }
  return 0;
}

}  // namespace muster::bench
