#pragma once

#include <map>
#include <memory>
#include <vector>

#include "muster/grid/registry/replica_runtime.hpp"
#include "sim/whole_grid/network.hpp"
#include "sim/whole_grid/strand.hpp"

namespace muster::sim::whole_grid {

/// Takes the place of Ice between a replica and the other replicas and nodes.
class replica_links final : public grid::registry::transport, public grid::registry::node_transport {
 public:
  /// `locator` lists the machines of `--join`.
  replica_links(run_state& run, network& net, strand& thread, node_index machine, std::vector<node_index> locator)
      : run_{run}, network_{net}, strand_{thread}, machine_{machine}, locator_{std::move(locator)} {}

  /// Begins to listen.
  void open(grid::registry::replica_runtime& runtime);
  /// Closes all connections for good.
  void close_all();
  /// See `grid::replication::options::locators`.
  [[nodiscard]] std::vector<std::string> configured_locators() const;
  /// See `grid::registry::trust_ports::enforce`.
  void enforce(const grid::trust::revocations& list);
  void set_awaits_bootstrap(bool awaits) noexcept { awaits_bootstrap_ = awaits; }

  void send(grid::replication::outgoing message) override;
  void discover(grid::replication::search_request request) override;
  void send(grid::node::protocol::link_id link, const grid::node::protocol::to_node& message) override;
  void close(grid::node::protocol::link_id link) override { sockets_.erase(link.value()); }

  // The programs of this world have no Ice, and its administrator neither reads files nor shuts replicas down.
  void forward(grid::replication::peer_id, grid::registry::adapter_registration,
               grid::registry::registration_done) override {}
  void forward(grid::replication::peer_id, grid::registry::process_registration,
               grid::registry::registration_done) override {}
  void shut_down(grid::replication::peer_id) override {}
  void inspect(grid::replication::peer_id, const grid::node::protocol::inspection&,
               const grid::node::protocol::inspection_done&) override {}

 private:
  struct search;
  using search_pointer = std::shared_ptr<search>;

  [[nodiscard]] network::replica_list locate() const;
  std::uint64_t add_replica(network::socket_pointer socket);
  void add_node(network::socket_pointer socket);
  void receive(std::uint64_t peer, const grid::trust::peer& origin, grid::replication::message message);
  void ask_locator(const search_pointer& round, node_index machine, bool is_configured);
  void ask_replica(const search_pointer& round, node_index machine);

  run_state& run_;
  network& network_;
  strand& strand_;
  const node_index machine_;
  const std::vector<node_index> locator_;
  grid::registry::replica_runtime* runtime_{nullptr};
  bool awaits_bootstrap_{false};
  grid::trust::revocations revoked_;
  std::uint64_t last_id_{0};
  std::map<std::uint64_t, network::socket_pointer> sockets_;
  std::map<node_index, std::uint64_t> called_;  ///< the connections that this replica has opened
  /// The questions without an answer, by connection. A search is complete when nothing refers to it.
  std::map<std::uint64_t, std::pair<search_pointer, node_index>> questions_;
  std::uint64_t current_round_{0};
};

}  // namespace muster::sim::whole_grid
