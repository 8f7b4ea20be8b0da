#pragma once

#include <sys/socket.h>
#include <array>
#include <boost/asio/ip/udp.hpp>
#include <cstddef>
#include <utility>
#include <vector>
#include "muster/base/bytes.hpp"

namespace muster::os {

inline constexpr std::size_t query_bytes_max = 1500;

/// The way back to the sender of a datagram.
struct return_path {
  boost::asio::ip::udp::endpoint sender;
  alignas(cmsghdr) std::array<char, 64> own_address{};
  std::size_t own_address_bytes{own_address.size()};
};

/// Receives and sends many datagrams with one system call. It never blocks. Internal to this folder.
class datagram_batch {
 public:
  static constexpr std::size_t size_max = 32;

  /// Returns how many it has received. They are valid until the next call.
  [[nodiscard]] std::size_t receive(int socket);
  [[nodiscard]] byte_view query(std::size_t number) const { return {queries_.at(number).data(), sizes_.at(number)}; }
  [[nodiscard]] const return_path& path(std::size_t number) const { return paths_.at(number); }

  /// No bytes mean no reply.
  void add_reply(const return_path& path, bytes reply);
  /// A reply that the kernel refuses is lost.
  void send_replies(int socket);

 private:
  std::array<std::array<std::uint8_t, query_bytes_max>, size_max> queries_{};
  std::array<std::size_t, size_max> sizes_{};
  std::array<return_path, size_max> paths_{};
  std::vector<std::pair<return_path, bytes>> replies_;  ///< at most `size_max`
};

}  // namespace muster::os
