#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "muster/grid/deployment/node_tracker.hpp"
#include "muster/grid/locator/resolver.hpp"
#include "sim/nodes/history.hpp"
#include "sim/nodes/network.hpp"
#include "sim/nodes/observer.hpp"

namespace muster::sim::nodes {

/// A simulated replica. It runs the real `node_tracker` and `resolver` on one of the committed catalog states in
/// `history`, which need not be the latest. It checks that the tracker answers each call exactly once, and in time.
class replica {
 public:
  using call_done = std::function<void(bool has_succeeded)>;
  /// Is called with the located proxy, or with the null proxy if the locate request fails.
  using locate_done = std::function<void(const grid::catalog::encoded_proxy&)>;

  replica(run_state& run, const history& catalog_history, node_index index);

  void start();
  void stop();
  void kill();
  /// Advances the replica's catalog to this serial. The replica also learns the current term, and whether it is master.
  void catch_up(std::uint64_t serial);
  void accept(connection& conn);

  // Call the following three functions only while the replica runs.
  /// Sends the command to the server's node, according to this replica's catalog.
  void request(const std::string& server, grid::node::protocol::command command, const call_done& done);
  void locate(const std::string& id, const locate_done& done);
  /// Starts a call that waits until the nodes have applied the latest change in this replica's catalog.
  void await_applied();

  [[nodiscard]] bool is_running() const noexcept { return tracker_ != nullptr; }
  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const grid::catalog::encoded_proxy& address() const noexcept { return address_; }
  [[nodiscard]] const grid::deployment::grid_state& grid_state() const noexcept { return grid_state_; }
  [[nodiscard]] bool has_open_calls() const noexcept { return !calls_.empty(); }
  [[nodiscard]] std::uint64_t successful_calls() const noexcept { return successful_calls_; }

 private:
  void publish_catalog();
  void receive(grid::node::protocol::link_id link, std::optional<grid::node::protocol::to_replica> message);
  void turn();  ///< carries out the pending effects of the tracker
  void send(grid::deployment::outgoing message);
  [[nodiscard]] grid::deployment::ticket register_call(call_done done);
  void answer(grid::deployment::ticket caller, bool has_succeeded);

  run_state& run_;
  const history& history_;
  node_index index_;
  std::string name_;
  grid::catalog::encoded_proxy address_;
  turn_timer timer_;
  observer observer_{run_};
  grid::node::protocol::position position_;

  std::unique_ptr<grid::deployment::node_tracker> tracker_;
  grid::deployment::grid_state grid_state_;
  grid::locator::view view_;
  grid::locator::resolver resolver_;
  std::map<grid::node::protocol::link_id, connection*> links_;
  std::map<grid::deployment::ticket, call_done> calls_;
  std::uint64_t last_number_{0};  ///< the latest link id or ticket; both come from this counter
  std::uint64_t successful_calls_{0};
};

using replica_list = std::deque<replica>;

/// Returns a random running replica, or null if none runs.
[[nodiscard]] replica* any_running(replica_list& replicas, prng& random);

}  // namespace muster::sim::nodes
