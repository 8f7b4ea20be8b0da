#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "muster/grid/deployment/shared_state.hpp"

namespace muster::grid::deployment {

/// A node's `hello`, and where it came from.
struct connecting_node {
  node::protocol::link_id link;
  trust::peer origin;
  node::protocol::hello hello;

  [[nodiscard]] const std::string& name() const noexcept { return hello.facts.name; }
};

/// A replica's sessions with the grid's nodes, the daemons that start servers. It admits nodes, pings them, and ends
/// their sessions. There is at most one session for each node name.
class node_sessions {
 public:
  /// Receives the events of the sessions. Its functions may send messages, but must not open or end a session.
  class observer {
   public:
    virtual ~observer() = default;

    virtual void on_opened(const connecting_node& node) = 0;
    virtual void on_silence_changed(const std::string& node, bool is_silent) = 0;
    virtual void on_ended(const std::string& node) = 0;
    /// A second process with the node's name was rejected, because the node is still alive.
    virtual void on_duplicate_refused(const std::string& node, const std::string& text) = 0;
    /// The node was rejected for its release. This is called again for each of its attempts.
    virtual void on_incompatible(const std::string& node, const std::string& reason) = 0;
  };

  node_sessions(shared_state& shared, observer& in_observer) : shared_{shared}, observer_{in_observer} {}

  void handle_hello(connecting_node node);
  /// Records that the link's node is alive, and returns the node's name. If the link has no session, closes it.
  [[nodiscard]] std::optional<std::string> handle_traffic(node::protocol::link_id link);
  void handle_pong(const std::string& node);
  void handle_closed(node::protocol::link_id link);
  void tick();

  /// Sends a message to a node, which must have a session.
  void send(const std::string& node, node::protocol::to_node message);
  void broadcast_status();
  void broadcast_members();
  void broadcast_revocations();
  /// Closes the link and ends its session.
  void close_link(node::protocol::link_id link, std::string_view reason);
  /// Ends the session of a node whose report shows that its release is too old, and refuses that process from now on.
  void expel(const std::string& node, const error& reason);
  void close_all(std::string_view reason);

  /// The description of the node's machine. The node must have a session.
  [[nodiscard]] const catalog::descriptor::node_facts& facts_of(const std::string& node) const;
  /// The node's network address and certificate. The node must have a session.
  [[nodiscard]] const trust::peer& origin_of(const std::string& node) const { return sessions_.at(node).node.origin; }
  [[nodiscard]] instant next_deadline() const noexcept;

 private:
  struct session {
    connecting_node node;
    instant last_heard{};
    unsigned missed_pings{0};
    bool is_silent{false};
    std::uint64_t pongs_requested{0};
    std::uint64_t pongs_received{0};
  };

  /// Another process, the *duplicate node*, claims the name of a node that has a session.
  struct name_conflict {
    connecting_node duplicate;
    /// When a second process claims the node's name, the replica pings the node. The node has answered that ping once
    /// `pongs_received` reaches this number. A pong to an earlier ping proves nothing: the node may have sent it just
    /// before it died.
    std::uint64_t pongs_needed{0};
    instant deadline{};
  };

  /// A node process that was refused for its release. It keeps calling, and gets the same answer without a log event.
  struct incompatible_process {
    uuid incarnation{};
    error reason{};
  };

  [[nodiscard]] result<void> check_hello(const node::protocol::hello& hello) const;
  void open_session(connecting_node node);
  void send_members(const connecting_node& node);
  void send_revocations(const connecting_node& node);
  void refuse(const connecting_node& node, error reason);
  void send_refusal(node::protocol::link_id link, error reason);
  void forget_link(node::protocol::link_id link, std::string_view reason);
  void end_session(const std::string& node, std::string_view reason);
  void ping_all();
  [[nodiscard]] duration ping_interval() const noexcept;

  shared_state& shared_;
  observer& observer_;
  by_name<session> sessions_;
  by_name<name_conflict> name_conflicts_;  ///< by node name; every such node also has an entry in `sessions_`
  by_name<incompatible_process> incompatible_;
  /// The node name for each link, including the links of processes that claim a name that is in use.
  std::map<node::protocol::link_id, std::string> node_names_;
  instant next_ping_{};
};

}  // namespace muster::grid::deployment
