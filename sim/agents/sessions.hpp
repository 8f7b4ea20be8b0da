#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "muster/base/prng.hpp"
#include "muster/grid/node/protocol/session_event.hpp"
#include "muster/testing/scheduler.hpp"

namespace muster::sim::agents {

using grid::node::protocol::link_id;
using grid::node::protocol::session_event;

enum side : std::uint8_t { at_agent, at_replica };

[[nodiscard]] inline std::string name_of(side where, std::size_t index) {
  return (where == at_agent ? "a" : "r") + std::to_string(index);
}

/// The node sessions between each agent and each replica. A session keeps its order, and a cut only delays it. The
/// replica pings once a second, and calls the agent silent after three missed pings. Each side closes a session that
/// has timed out, and the agent opens a new one within a second.
class sessions {
 public:
  using receiver = std::function<void(side, std::size_t index, const session_event&)>;

  /// What lies between one agent and one replica. The arrays are indexed by `side`.
  struct route {
    std::array<bool, 2> is_cut_towards{};
    instant changed_at{};  ///< of a cut, or of a process at either end
  };

  sessions(scheduler& clock, prng& random, std::array<std::size_t, 2> counts, duration timeout, receiver receive);

  /// Each replica gets the name of the agent with its index, as in a server.
  void make_servers() { has_servers_ = true; }

  void start(side where, std::size_t index);
  /// The process ends. Its peers learn that at once only if its machine still runs.
  void stop(side where, std::size_t index, bool has_machine);
  void set_cut(std::size_t agent, std::size_t replica, std::array<bool, 2> towards);
  void send(side from, link_id link, const bytes& content);

  [[nodiscard]] bool is_up(side where, std::size_t index) const { return is_up_[where].at(index); }
  [[nodiscard]] const route& between(std::size_t agent, std::size_t replica) const {
    return routes_.at(agent * is_up_[at_replica].size() + replica);
  }

 private:
  struct packet {
    std::optional<session_event::kind> what{};  ///< nothing for a ping, and for its answer
    bytes content{};
  };
  struct connection {
    std::size_t route_index;
    std::array<bool, 2> is_open{true, true};
    std::array<instant, 2> heard_at{};
    std::array<std::deque<packet>, 2> towards{};
    std::array<bool, 2> hears_silence{};
  };

  [[nodiscard]] std::size_t index_at(side where, std::size_t route_index) const;
  void tick(std::size_t route_index);
  void connect(std::size_t route_index);
  void close(std::size_t number, side where);
  void post(std::size_t number, side to, packet sent);
  void deliver(std::size_t number, side to);
  void note_silence(std::size_t number, side where);
  /// Does what an agent's node does at each message.
  void await_silence(std::size_t number);
  void tell(std::size_t number, side where, session_event::kind what, bytes content = {});

  scheduler& clock_;
  prng& random_;
  duration timeout_;
  bool has_servers_{false};
  receiver receive_;
  std::array<std::vector<bool>, 2> is_up_;
  std::vector<route> routes_;
  std::deque<connection> connections_;            ///< by the number of the link, less one
  std::vector<std::vector<std::size_t>> in_use_;  ///< by route, the connections with an open end
};

}  // namespace muster::sim::agents
