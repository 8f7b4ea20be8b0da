#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "muster/deployment/node_tracker.hpp"
#include "muster/locator/resolver.hpp"
#include "sim/nodes/history.hpp"
#include "sim/nodes/network.hpp"
#include "sim/nodes/observer.hpp"

namespace muster::sim::nodes {

/// A simulated replica. It runs the real `node_tracker` and `resolver` on one of the committed catalog states in
/// `history`, which need not be the latest. It checks that each call gets one answer within the time limit.
class replica {
 public:
  using call_done = std::function<void(bool has_succeeded)>;
  /// Gets the null proxy if the request failed.
  using locate_done = std::function<void(const catalog::encoded_proxy&)>;

  replica(run_state& run, const history& catalog_history, node_index index);

  void start();
  void stop();
  void kill();
  /// Advances the replica's catalog to this serial. The replica also learns the current term, and whether it is master.
  void catch_up(std::uint64_t serial);
  void accept(connection& conn);

  // Call the following three functions only while the replica runs.
  /// Sends the command to the node that this replica's catalog names for the server.
  void request(const std::string& server, node_protocol::command command, const call_done& done);
  void locate(const std::string& id, const locate_done& done);
  /// Opens a call that waits for the nodes to apply this replica's catalog.
  void await_applied();

  [[nodiscard]] bool is_running() const noexcept { return tracker_ != nullptr; }
  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const catalog::encoded_proxy& address() const noexcept { return address_; }
  [[nodiscard]] const deployment::grid_state& grid_state() const noexcept { return grid_state_; }
  [[nodiscard]] bool has_open_calls() const noexcept { return !calls_.empty(); }
  [[nodiscard]] std::uint64_t successes() const noexcept { return successes_; }

 private:
  void publish();
  void receive(node_protocol::link_id link, std::optional<node_protocol::to_replica> message);
  void turn();
  void send(deployment::outgoing message);
  [[nodiscard]] deployment::ticket register_call(call_done done);
  void answer(deployment::ticket caller, bool has_succeeded);

  run_state& run_;
  const history& history_;
  node_index index_;
  std::string name_;
  catalog::encoded_proxy address_;
  turn_timer timer_;
  observer observer_{run_};
  node_protocol::position position_;

  std::unique_ptr<deployment::node_tracker> tracker_;
  deployment::grid_state grid_state_;
  locator::view view_;
  locator::resolver resolver_;
  std::map<node_protocol::link_id, connection*> links_;
  std::map<deployment::ticket, call_done> calls_;
  std::uint64_t last_number_{0};  ///< one counter numbers both links and tickets
  std::uint64_t successes_{0};
};

using replica_list = std::deque<replica>;

/// Returns a random running replica, or null if none runs.
[[nodiscard]] replica* any_running(replica_list& replicas, prng& random);

}  // namespace muster::sim::nodes
