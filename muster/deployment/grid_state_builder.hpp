#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/deployment/node_sessions.hpp"
#include "muster/deployment/shared_state.hpp"

namespace muster::deployment {

/// Builds the `grid_state`: this replica's view of the grid's nodes and their servers. It keeps each node's reports,
/// and uses the parts that agree with the catalog (the replicated database). A report may arrive before or after the
/// change of the catalog that it belongs to.
class grid_state_builder {
 public:
  explicit grid_state_builder(shared_state& shared) : shared_{shared} {}

  /// Marks a node as *awaited* until its first report arrives, or for at most `arrival_timeout`. A node is *active*
  /// once it has a session and has reported.
  void expect(const std::string& node);
  void handle_opened(const connecting_node& node);
  /// `limit_exceeded` if the node reports too many servers.
  [[nodiscard]] result<void> handle_report(const std::string& node, std::vector<node_protocol::server_status> servers);
  void handle_load(const std::string& node, const node_protocol::load_averages& load);
  void handle_silence(const std::string& node, bool is_silent);
  void handle_ended(const std::string& node);
  void handle_applications_changed();
  void handle_owner_changed(const std::string& server, const descriptor::server_owner& owner);
  /// For the duration of `failure_pause`, replica groups start this server only as a last resort.
  void handle_failed_activation(const std::string& server);
  void tick();

  [[nodiscard]] const grid_state& current() const noexcept { return current_; }
  /// Whether the grid state has changed since the last `take_change`.
  [[nodiscard]] bool has_changed() const noexcept { return has_changed_; }
  [[nodiscard]] bool take_change() noexcept { return std::exchange(has_changed_, false); }
  [[nodiscard]] bool has_timers() const noexcept { return !awaited_.empty() || !failing_.empty(); }
  /// Returns nothing for a node that is neither active nor awaited.
  [[nodiscard]] std::optional<locator::node_presence> presence_of(std::string_view node) const noexcept;
  /// The longest deactivation timeout among the servers that the node has reported.
  [[nodiscard]] duration longest_deactivation(std::string_view node) const;

 private:
  struct connected_node {
    descriptor::node_facts facts;
    std::string address;
    node_protocol::load_averages load;
    reported_server_map servers{};
    bool has_reported{false};
    bool is_silent{false};
  };

  void update_node(const std::string& name);
  void add_server(const connected_node& node, const reported_server& server);
  void remove_server(const reported_server& server);
  void refresh_server(std::string_view id);
  [[nodiscard]] bool belongs_to(const node_protocol::active_adapter& adapter, std::string_view server) const;
  [[nodiscard]] locator::startability startability_of(const node_protocol::server_status& status) const;

  shared_state& shared_;
  by_name<connected_node> nodes_;
  by_name<instant> awaited_;  ///< by node: the time when the wait for its first report ends
  by_name<instant> failing_;  ///< servers that failed to start, with the end of their `failure_pause`
  grid_state current_;
  bool has_changed_{false};
};

}  // namespace muster::deployment
