#pragma once

#include <sys/socket.h>
#include <array>
#include <boost/asio/ip/udp.hpp>
#include <cstddef>
#include <utility>
#include <vector>
#include "muster/base/bytes.hpp"

namespace muster::grid::front_end::dns {

inline constexpr std::size_t query_bytes_max = 1500;

/// The addresses for a reply to a datagram: its sender, and the local address at which it arrived.
struct return_path {
  boost::asio::ip::udp::endpoint sender;
  alignas(cmsghdr) std::array<char, 64> own_address{};
  std::size_t own_address_bytes{own_address.size()};
};

/// Receives and sends many datagrams with one system call. It never blocks. Internal to this directory.
class datagram_batch {
 public:
  static constexpr std::size_t size_max = 32;

  /// Receives a batch of datagrams, and returns their number. They are valid until the next call.
  [[nodiscard]] std::size_t receive(int socket);
  [[nodiscard]] byte_view query(std::size_t number) const { return {queries_.at(number).data(), sizes_.at(number)}; }
  [[nodiscard]] const return_path& path(std::size_t number) const { return paths_.at(number); }

  /// Queues a reply for `send_replies`. An empty reply is not sent.
  void add_reply(const return_path& path, bytes reply);
  /// Sends the queued replies. A reply that the kernel rejects is dropped.
  void send_replies(int socket);

 private:
  std::array<std::array<std::uint8_t, query_bytes_max>, size_max> queries_{};
  std::array<std::size_t, size_max> sizes_{};
  std::array<return_path, size_max> paths_{};
  std::vector<std::pair<return_path, bytes>> replies_;  ///< at most `size_max`
};

}  // namespace muster::grid::front_end::dns
