#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>
#include "muster/grid/daemon/http/accept_loop.hpp"
#include "muster/grid/daemon/port_budget.hpp"
#include "muster/grid/local_locator/ice_frames.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::local_locator {

class ice_connection;

enum class caller_relation : std::uint8_t {
  own,
  foreign,
  unknown,  ///< the server's process has exited, or the node does not know its pid
};

/// The other end of a connection.
struct ice_caller {
  boost::asio::ip::tcp::endpoint endpoint;
  boost::asio::ip::tcp::endpoint called;  ///< the port's own end
  /// Whether the caller is one of a server's processes; cached by the server's pid.
  std::map<int, caller_relation> relations;
};

/// One request that awaits its answer. Only the port's thread may call `answer`.
class ice_call {
 public:
  ice_call(ice_request asked, const std::shared_ptr<ice_connection>& from);

  /// Sends the reply. Any later call is ignored.
  void answer(const ice_answer& given);
  /// Whether the request is unanswered and its client is still connected.
  [[nodiscard]] bool is_open() const noexcept { return !is_answered_ && !connection_.expired(); }

  const ice_request request;
  const std::shared_ptr<ice_caller> caller;

 private:
  std::weak_ptr<ice_connection> connection_;
  bool is_answered_{false};
};

using call_pointer = std::shared_ptr<ice_call>;

/// Accepts Ice connections without TLS. Ice's own run time is not used, because it cannot take over the previous
/// process's listening socket after a reload. Only the thread that runs the `io_context` may call it.
class ice_port {
 public:
  ice_port(boost::asio::io_context& context, std::vector<os::file_descriptor> sockets,
           std::function<void(const call_pointer&)> take, event_log& log);

  /// Asks all clients to close their connections. Ice then retries their pending requests on new connections, which
  /// wait in the backlogs of the returned listening sockets.
  [[nodiscard]] std::vector<os::file_descriptor> close();
  [[nodiscard]] bool has_connections() const noexcept { return !connections_.empty(); }

 private:
  friend class ice_connection;

  void on_accepted(boost::asio::ip::tcp::socket socket);
  /// Sends heartbeats while requests are unanswered, because starting a server may take longer than a client's idle
  /// timeout.
  void schedule_heartbeats();

  daemon::accept_loop acceptor_;
  boost::asio::steady_timer heartbeat_timer_;
  bool is_heartbeat_scheduled_{false};
  const std::function<void(const call_pointer&)> take_;
  const std::shared_ptr<daemon::port_budget> budget_;
  std::size_t connections_max_;
  std::set<std::shared_ptr<ice_connection>> connections_;
};

}  // namespace muster::grid::local_locator
