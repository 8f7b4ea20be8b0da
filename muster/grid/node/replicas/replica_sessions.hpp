#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/node/backoff.hpp"
#include "muster/grid/node/context.hpp"
#include "muster/grid/node/replicas/grid_view.hpp"
#include "muster/grid/node/replicas/own_grid.hpp"

namespace muster::grid::node {

/// Manages a machine's sessions with the replicas. It finds the replicas, keeps one link to each, and tells the node,
/// its agent and its locator which replicas are silent or stale. It chooses the *source*: the replica that tells the
/// node which servers to run. It closes the links to *foreign replicas* (those of another database), and to stale
/// copies of the grid's own database. docs/internals/protocols/nodes.md has the rules.
class replica_sessions {
 public:
  replica_sessions(context& shared, own_grid& grid);

  /// Adds a replica that the driver has found in the search that `ready::wants_search` requested.
  void handle_replica_found(const catalog::encoded_proxy& internal_proxy, found_by origin);
  void handle_closed(link_id link, const std::string& reason);

  [[nodiscard]] bool has_link(link_id link) const { return find(link) != nullptr; }
  // The functions below take only links for which `has_link` is true.
  /// Each message restarts the session timeout.
  void handle_traffic(link_id link);
  void handle(link_id link, const protocol::refusal& message);
  void handle(link_id link, const protocol::welcome& message);
  void handle(link_id link, const protocol::replica_status& message);
  void handle(link_id link, const protocol::member_list& message);
  void handle(link_id link, const protocol::ping& message);
  /// Decides whether the node must apply this assignment. If so, records its log position and returns how far to trust
  /// it. Otherwise returns nullopt.
  [[nodiscard]] std::optional<authority> accept(link_id link, const protocol::assignment& message);
  /// Whether the replica may make the node delete the data of removed servers. Only a master may, and only if its term
  /// is at least `latest_term_`: a later master might have deployed those servers again. `accept` is less strict. It
  /// also takes assignments from a master with an earlier term, such as one that was restored from a backup.
  [[nodiscard]] bool may_remove(link_id link) const;
  /// Whether the replica has sent `welcome` on this link.
  [[nodiscard]] bool is_open(link_id link) const { return find(link)->is_open; }
  [[nodiscard]] bool is_source(link_id link) const { return source_ == link; }

  /// Opens and closes links, searches for replicas, and subscribes to one replica's assignments of servers. Call it
  /// after each batch of inputs.
  void advance();
  [[nodiscard]] instant next_deadline() const noexcept;
  void close_all();
  /// Closes the links to a replica whose certificates were revoked, so that its messages in flight are ignored. Also
  /// closes the links that are still opening, because their replicas' names are not known yet.
  void close_links_to(const std::string& name);

  [[nodiscard]] std::vector<link_id> open_links(std::uint32_t version_min = 0) const;
  [[nodiscard]] std::vector<replica_contact> contacts() const;
  /// Why the node has no session. Empty if it has one.
  [[nodiscard]] std::vector<std::string> failures() const;
  [[nodiscard]] bool hears_source() const { return source_ && !find(*source_)->is_silent; }
  [[nodiscard]] bool has_assignment() const noexcept { return applied_position_.has_value(); }

 private:
  struct replica {
    catalog::encoded_proxy internal_proxy;
    backoff retry_backoff;
    /// Since when the node has been waiting for a session. During a session, since when it has been waiting for the
    /// replica's locator to answer a search.
    instant awaited_since{instant_never};
    bool is_found{false};      ///< a search has found this replica since the last attempt to connect
    bool is_just_lost{false};  ///< its session has ended since the last attempt to connect
    /// A configured locator has reported this replica since its last link closed. Until the node's first assignment, a
    /// locator that IceLocatorDiscovery has found counts too.
    bool is_named{false};
    std::optional<link_id> link{};
    /// With a link, the time when the link times out. Without one, the time of the next attempt to connect.
    instant deadline{};
    /// The serial that the replica must have reached by its next message to count as up to date. It is the node's
    /// latest known serial as of the replica's last status or ping, or as of the opening of the link.
    std::uint64_t serial_due{0};
    bool is_open{false};
    std::string name{};
    std::uint32_t version{0};  ///< of the protocol
    duration session_timeout{};
    protocol::replica_status status{};
    std::vector<protocol::member> members{};  ///< the last `member_list` of this session
    std::string logged_failure{};             ///< the last logged failure, so that it is not logged again

    instant silent_at{instant_never};
    bool is_silent{false};
    bool is_stale{false};
    protocol::missing_changes last_told{};
    protocol::unreached_replicas last_unreached{};
  };

  [[nodiscard]] const replica* find(link_id link) const;
  [[nodiscard]] replica& replica_of(link_id link);
  /// Returns the entry for this replica, and creates it if needed. Null if the proxy has no endpoints, or if the node
  /// knows too many replicas.
  replica* find_or_add(const catalog::encoded_proxy& internal_proxy);
  [[nodiscard]] bool is_worth_trying(const std::string& endpoints, const replica& peer) const;
  /// Null unless some replica lists an active replica with these endpoints.
  [[nodiscard]] const protocol::replica_address* find_listed(const std::string& endpoints) const;
  void close(replica& peer, const std::string& reason);
  void refuse_old_replica(replica& peer, const std::string& name);
  [[nodiscard]] bool is_foreign(const protocol::replica_status& status) const;
  /// Handles a replica of another grid. If that grid has replaced all of the node's replicas, and the configured
  /// locator leads to it, moves the node there. Otherwise closes the link, and returns false.
  [[nodiscard]] bool follow_foreign_replica(replica& peer, const protocol::welcome& message);
  /// The other replicas that may have the changes that `peer` lacks. If there are none, `peer` is all that is left of
  /// the grid.
  [[nodiscard]] std::vector<std::string> replicas_that_may_be_ahead_of(const replica& peer) const;
  /// Closes the link if `peer` runs on a restored or cloned database that lacks changes, and another replica may still
  /// have those changes. Returns whether it closed the link.
  bool dismiss_if_stale_copy(replica& peer);
  /// Whether the replica is stale: it lacks changes that are not lost for good, because it may still catch up or
  /// another replica may have them.
  [[nodiscard]] bool is_stale(const replica& peer) const;
  [[nodiscard]] bool is_believed_master(const replica& peer) const { return peer.status.is_master && !is_stale(peer); }
  /// Call it when the replica has sent its history. Tells the agent whether the replica is stale, and tells the replica
  /// which changes it lacks.
  void review(replica& peer);
  /// If `peer` is the replica that assigns the node's servers, records its terms and serial. If they show that its last
  /// list of servers is no longer valid, requests the complete list again instead.
  void follow_source(const replica& peer);
  void report_master_problem(const replica& peer);
  void note_silence(replica& peer);
  /// Reports a problem with `peer` to that replica, to the node's other replicas, and in the log.
  void report_problem_with(const replica& peer, const std::string& text);
  void report_problem(const std::string& text);
  void learn_replicas_from(const replica& peer);
  void dismiss(replica& peer, const uuid& other_database);
  void search_soon();
  [[nodiscard]] instant search_due() const noexcept;
  void search_if_due();
  /// Tells the replicas which of them this machine could not rely on if another one were lost.
  void report_unreached();
  [[nodiscard]] bool may_be_source(const replica& peer) const;
  void choose_source();

  context& shared_;
  own_grid& grid_;
  std::map<std::string, replica> replicas_;  ///< keyed by each replica's internal endpoints
  std::uint64_t last_link_{0};
  backoff search_backoff_;
  instant search_at_;
  instant searched_at_{};
  std::optional<instant> warn_at_;  ///< when to log a warning if there is still no session

  std::map<std::string, std::string> reported_problems_;  ///< the problem that was logged for each replica's name
  bool has_master_problem_{false};
  std::optional<link_id> source_;
  /// Set from a subscription until the replica answers with the complete list of servers. Partial lists that arrive
  /// meanwhile belong to an earlier subscription, and are ignored.
  bool awaits_complete_assignment_{false};
  /// Whether the assigning replica was stale when it last sent the complete list of servers.
  bool was_source_stale_{false};
  std::optional<protocol::position> applied_position_;
  /// The highest term (see `chosen_term_of`) of any replica of this database that has assigned the node's servers.
  std::uint64_t latest_term_{0};
  /// Until this time, a starting node does not take its list of servers from a slave while a link is still opening,
  /// because that link may lead to the master.
  std::optional<instant> master_wait_deadline_;
};

}  // namespace muster::grid::node
