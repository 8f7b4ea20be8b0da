#pragma once

#include <functional>
#include <list>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "muster/os/file.hpp"

namespace muster::grid::daemon {

/// Accepts the connections of one port, at all of its addresses. Once `context` runs, only its thread may call it.
class accept_loop {
 public:
  /// It may still be called after `release`, for a connection that had already been accepted.
  using handler = std::function<void(boost::asio::ip::tcp::socket)>;

  accept_loop(boost::asio::io_context& context, std::vector<os::file_descriptor> sockets, handler on_accepted);
  accept_loop(const accept_loop&) = delete;
  accept_loop& operator=(const accept_loop&) = delete;

  [[nodiscard]] bool is_open() const { return listeners_.front().acceptor.is_open(); }
  /// Stops accepting, and returns the listening sockets. New connections wait in their backlogs until they are closed.
  std::vector<os::file_descriptor> release();

 private:
  struct listener {
    boost::asio::ip::tcp::acceptor acceptor;
    boost::asio::steady_timer retry_timer{acceptor.get_executor()};
  };

  void accept(listener& one);

  const handler on_accepted_;
  std::list<listener> listeners_;  // never empty
};

}  // namespace muster::grid::daemon
