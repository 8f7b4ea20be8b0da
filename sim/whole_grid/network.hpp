#pragma once

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <variant>
#include <vector>

#include "muster/grid/node/protocol/messages.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "sim/whole_grid/run_state.hpp"

namespace muster::sim::whole_grid {

using packet =
    std::variant<grid::replication::message, grid::node::protocol::to_node, grid::node::protocol::to_replica>;

/// The endpoints of a machine's replica, and the way back from them.
[[nodiscard]] grid::catalog::encoded_proxy proxy_of(node_index machine);
[[nodiscard]] node_index machine_at(const grid::catalog::encoded_proxy& proxy);
/// As `known_grid::configured` has it.
[[nodiscard]] std::string locator_address_of(node_index machine);

/// Connects the machines like TCP. Packets arrive in order. They wait while a link is cut or a machine is off, and a
/// connection that has waited for long breaks.
class network {
 public:
  class socket;
  using socket_pointer = std::unique_ptr<socket>;
  enum class caller : std::uint8_t { replica, node };
  enum class port : std::uint8_t { client, server, internal };
  using replica_list = std::optional<std::vector<node_index>>;

  /// The ports of a running replica.
  struct listener {
    std::function<void(caller, socket_pointer)> accept;
    /// The replicas that its locator lists. Nothing while that is closed.
    std::function<replica_list()> locate;
  };

  explicit network(run_state& run);

  void set_power(node_index machine, bool is_on) { has_power_.at(machine) = is_on; }
  void listen(node_index machine, std::optional<listener> ports) { listeners_.at(machine) = std::move(ports); }
  void set_cut(node_index one, node_index other, bool is_cut);
  void heal() { links_.heal_all(); }
  /// A firewall drops the packets of all connections from one machine to this port of another.
  void close_port(node_index from, node_index to, port which) { closed_ports_.emplace(from, to, which); }
  void open_all_ports() { closed_ports_.clear(); }
  [[nodiscard]] bool can_call(node_index from, node_index to, port which) const {
    return carries(from, to) && (from == to || !closed_ports_.contains({from, to, which}));
  }
  /// These two count a machine as partitioned while it `is_revoked`. Only the daemons refuse its packets.
  [[nodiscard]] bool is_cut(node_index from, node_index to) const;
  [[nodiscard]] bool reaches(node_index from, node_index to) const;
  /// Whether packets arrive, whatever the receiver then thinks of the sender's certificate.
  [[nodiscard]] bool carries(node_index from, node_index to) const;

  [[nodiscard]] const grid::trust::credential& certificate_of(node_index machine) const {
    return certificates_.at(machine);
  }
  /// Whether the administrator has asked to revoke the machine's present certificate.
  [[nodiscard]] bool is_revoked(node_index machine) const { return is_revoked_.at(machine); }
  void mark_revoked(node_index machine) { is_revoked_.at(machine) = true; }
  void renew_certificate(node_index machine);

  /// The socket closes if no replica runs there. The caller shows the `stolen` certificate, or else its own.
  [[nodiscard]] socket_pointer connect(node_index from, node_index to, caller kind,
                                       const std::optional<grid::trust::credential>& stolen = {});
  /// Answers once, and within the time limit of a search.
  void ask_locator(node_index from, node_index to, const std::function<void(const replica_list&)>& done);

 private:
  struct connection;
  void enqueue(const std::shared_ptr<connection>& line, std::size_t side, std::optional<packet> content);
  void deliver(const std::shared_ptr<connection>& line, std::size_t side);

  run_state& run_;
  links links_{machine_names.size(), run_.random};
  std::set<std::tuple<node_index, node_index, port>> closed_ports_;
  std::array<bool, machine_names.size()> has_power_{};
  std::array<grid::trust::credential, machine_names.size()> certificates_{};
  std::array<bool, machine_names.size()> is_revoked_{};
  std::array<std::optional<listener>, machine_names.size()> listeners_{};
};

/// One end of a connection. The other end learns of its destruction after the packets that it has sent.
class network::socket {
 public:
  socket(network& net, std::shared_ptr<connection> line, std::size_t side);
  socket(const socket&) = delete;
  socket& operator=(const socket&) = delete;
  ~socket();

  void send(packet content) { network_.enqueue(line_, 1 - side_, std::move(content)); }
  [[nodiscard]] const grid::trust::credential& peer_certificate() const;
  /// Like `grid::daemon::revocation_gate`: breaks the connection at both ends if the peer's certificate is in the list.
  void break_if_revoked(const grid::trust::revocations& list);

  // Both may destroy the socket.
  std::function<void(packet)> on_packet;
  std::function<void()> on_closed;

 private:
  network& network_;
  const std::shared_ptr<connection> line_;
  const std::size_t side_;
};

}  // namespace muster::sim::whole_grid
