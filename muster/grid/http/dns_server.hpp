#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/config/ip_network.hpp"

namespace muster::os {

/// The sockets of a DNS server, for UDP and TCP, with one thread of its own.
class dns_server {
 public:
  /// Called on the server's thread. No bytes mean no reply.
  using handler = std::function<bytes(byte_view query, const config::ip_address& sender, bool is_stream)>;
  struct options {
    std::string host;
    std::uint16_t port{0};
    std::vector<config::ip_network> stream_networks;  ///< others may not take up connections
  };

  /// Fails with `unavailable`.
  [[nodiscard]] static result<std::unique_ptr<dns_server>> start(const options& settings, handler answer);

  dns_server(const dns_server&) = delete;
  dns_server& operator=(const dns_server&) = delete;
  virtual ~dns_server() = default;

 protected:
  dns_server() = default;
};

}  // namespace muster::os
