#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/grid/daemon/passed_sockets.hpp"
#include "muster/grid/daemon/port_budget.hpp"

namespace muster::grid::front_end::dns {

/// The sockets of a DNS server, for UDP and TCP, with one thread of its own.
class dns_server {
 public:
  /// Sends the reply to a query that waits. Any thread may call it, even after the server is destroyed, and it does not
  /// block. Only the first call counts. The query waits until then, or until the last copy is destroyed.
  using late_reply = std::function<void(bytes)>;
  /// Postpones the reply to the current query. Returns an empty function if `waiting_max` queries are already waiting.
  using postponer = std::function<late_reply()>;
  /// Returns the reply to a query, or no bytes to send none. It runs on the server's thread, and `query` is valid only
  /// during the call.
  ///
  /// To reply later, call `postpone` once before returning. If that succeeds, the handler's return value is ignored.
  /// Over TCP, later queries wait behind a postponed one, and the connection closes after 10 s.
  using handler = std::function<bytes(byte_view query, const config::ip_address& sender, bool is_stream,
                                      const postponer& postpone)>;

  struct options {
    std::string host;
    std::uint16_t port{0};
    std::vector<config::ip_network> stream_networks;  ///< only these networks may connect over TCP
    std::size_t waiting_max{1024};
    daemon::passed_sockets* inherited{nullptr};  ///< the server takes over the sockets that have its address
    daemon::full_port_log log{};
  };

  /// Opens the sockets and starts the thread. Fails with `unavailable` if the address cannot be opened.
  [[nodiscard]] static result<std::unique_ptr<dns_server>> start(const options& settings, handler answer);

  dns_server(const dns_server&) = delete;
  dns_server& operator=(const dns_server&) = delete;
  virtual ~dns_server() = default;

  [[nodiscard]] virtual std::uint16_t port() const noexcept = 0;
  /// Before a reload: reads no further query, and waits until the waiting ones are answered, or until `deadline`. Then
  /// it adds its sockets to `out`.
  virtual void hand_over(std::chrono::steady_clock::time_point deadline, daemon::passed_sockets& out) = 0;

 protected:
  dns_server() = default;
};

}  // namespace muster::grid::front_end::dns
