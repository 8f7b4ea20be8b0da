#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/deployment/node_sessions.hpp"
#include "muster/grid/deployment/shared_state.hpp"

namespace muster::grid::deployment {

/// Builds the `grid_state`: this replica's view of the grid's nodes and their servers. A node may report a server
/// before or after this replica's catalog (the replicated database) has that server. So the builder keeps all reported
/// servers, and compares them with the catalog again whenever their application changes.
class grid_state_builder {
 public:
  explicit grid_state_builder(shared_state& shared) : shared_{shared} {}

  /// Marks a node as *awaited*: it should report its servers soon, for example because this replica has just begun to
  /// serve. Requests that need the node wait for that report. The mark ends with the report, or after
  /// `options::arrival_timeout`.
  void expect(const std::string& node);
  /// Records that the node has opened a session with this replica.
  void handle_opened(const connecting_node& node);
  /// Records the state of a node's servers. Fails with `limit_exceeded` if the node reports too many servers.
  [[nodiscard]] result<void> handle_report(const std::string& node, node::protocol::report report);
  void handle_usage(const std::string& node, node::protocol::usage_report usage);
  void handle_load(const std::string& node, const node::protocol::load_averages& load);
  /// Records whether the node is *silent*, which means that it does not answer pings.
  void handle_silence(const std::string& node, bool is_silent);
  /// Records that the node's session has ended.
  void handle_ended(const std::string& node);
  /// Records a problem that a node reports. An empty text clears it.
  void handle_problem_report(const std::string& node, const std::string& text);
  void handle_missing_changes(const std::string& node, node::protocol::missing_changes missing);
  /// Records which revocations the node has stored.
  void handle_revocations(const std::string& node, trust::revocations stored);
  void handle_name_conflict(const std::string& node, const std::string& text);
  /// Records why the node was rejected. An empty text clears that.
  void handle_refusal(const std::string& node, const std::string& text);
  void handle_unreached(const std::string& node, node::protocol::unreached_replicas unreached);
  void handle_log_changed(const std::string& node, const std::string& server);
  /// Compares the reports with the catalog again, for the servers whose records differ from those in `before`.
  void handle_applications_changed(const catalog::state& before);
  /// Records that a client session has allocated or released the server.
  void handle_owner_changed(const std::string& server, const catalog::descriptor::server_owner& owner);
  /// Makes replica groups prefer their other members to this server, until `time` or until the server is active.
  void avoid_until(const std::string& server, instant time);
  void tick();

  [[nodiscard]] const grid_state& current() const noexcept { return current_; }
  /// Whether the grid state has changed since the last `take_change`.
  [[nodiscard]] bool has_changed() const noexcept { return has_changed_; }
  [[nodiscard]] bool take_change() noexcept { return std::exchange(has_changed_, false); }
  [[nodiscard]] bool has_timers() const noexcept {
    return !awaited_.empty() || !unreported_.empty() || !avoided_.empty() || !problem_report_ends_.empty() ||
           !name_conflict_ends_.empty() || !refusal_ends_.empty();
  }
  /// Whether the node is responsive, silent, or expected to connect soon. Nullopt if it is not expected and has not
  /// reported its servers in a current session.
  [[nodiscard]] std::optional<locator::node_presence> presence_of(std::string_view node) const noexcept;
  /// The longest deactivation timeout among the servers that the node has reported.
  [[nodiscard]] duration longest_deactivation(std::string_view node) const;

 private:
  struct connected_node {
    catalog::descriptor::node_facts facts;
    trust::peer origin;
    node::protocol::load_averages load;
    bool announces_logs{false};
    reported_server_map servers{};
    node::protocol::node_condition condition{};
    bool runs_programs{true};
    bool has_reported{false};
    bool is_silent{false};
  };

  void set_note(catalog::named_map<std::string>& notes, by_name<instant>& ends, const std::string& node,
                const std::string& text);
  void update_node(const std::string& name);
  void add_server(const connected_node& node, const reported_server& server);
  /// `stored` is the catalog with which the server was added.
  void remove_server(const reported_server& server, const catalog::state& stored);
  std::int64_t advance_log_index();
  void add_to_tally(std::string_view node, server_tally difference);
  void count_if_running(const reported_server& server, int difference);
  void refresh_server(std::string_view id);
  [[nodiscard]] locator::startability startability_of(const node::protocol::server_status& status) const;

  shared_state& shared_;
  by_name<connected_node> nodes_;
  by_name<instant> awaited_;     ///< by node: the time when the wait for its first report ends
  by_name<instant> unreported_;  ///< nodes that connected but sent no report, and when each entry expires
  by_name<instant> avoided_;     ///< for each server, until when replica groups avoid it
  by_name<instant> problem_report_ends_;
  by_name<instant> name_conflict_ends_;
  by_name<instant> refusal_ends_;
  grid_state current_;
  bool has_changed_{false};
};

}  // namespace muster::grid::deployment
