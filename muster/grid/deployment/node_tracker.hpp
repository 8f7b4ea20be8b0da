#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "muster/grid/deployment/activations.hpp"
#include "muster/grid/deployment/rollouts.hpp"

namespace muster::grid::deployment {

/// A replica's side of the node protocol (docs/internals/protocols/nodes.md). It keeps sessions with the nodes,
/// collects their reports in a `grid_state`, assigns servers to them, forwards requests, and activates servers. It does
/// no I/O, and only one thread may use it at a time.
///
/// Call `poll_ready` after any number of inputs, and at `next_deadline`. Each call that takes a `ticket` gets exactly
/// one answer with that ticket.
class node_tracker final : private node_sessions::observer {
 public:
  explicit node_tracker(options settings) : shared_{std::move(settings)} {}
  node_tracker(const node_tracker&) = delete;
  node_tracker& operator=(const node_tracker&) = delete;

  /// Takes this replica's current state. This is cheap unless applications have changed.
  ///
  /// If this replica has itself committed a change of applications since the previous call, a *rollout* begins: the
  /// tracker follows the nodes as they carry out the change, and then lets them delete the data of removed servers. A
  /// change counts as this replica's own if both calls show a master that accepts changes, in the same term.
  void handle_replica_state(replica_state current, instant now);
  /// Sets how nodes apply the changes that this replica commits from now on. Until the next call, those changes must
  /// affect only the application `style.application`.
  void set_update_style(update_style style) { next_style_ = std::move(style); }
  /// Sets the servers that were disabled in an imported IceGrid. Each node disables them when they are assigned.
  void set_disabled_by_import(name_set servers) { shared_.disabled_by_import = std::move(servers); }
  /// Sends the revocations to all nodes. Call it only if the grid's certificates have roles.
  void set_revocations(const trust::revocations& list);
  void handle_message(node::protocol::link_id link, trust::peer origin, node::protocol::to_replica message,
                      instant now);
  void handle_closed(node::protocol::link_id link, instant now);

  /// Sends the command to the node. The answer comes in `ready::answers`.
  void handle_request(ticket caller, const std::string& node, node::protocol::command command, instant now);
  /// Activates `candidates` for a client that asks for `id`, an adapter or replica group. The answer comes in
  /// `ready::answers` when the wait is over; see `activations`.
  void handle_locate(ticket caller, const std::string& id, locator::activation_candidates candidates, instant now);
  /// Records that a client session has allocated or released the server.
  void handle_owner_changed(const std::string& server, const catalog::descriptor::server_owner& owner, instant now);
  /// Answers in `ready::rollouts` when the rollout of the change with this serial (its number in the replication log)
  /// has ended. `handle_replica_state` must already have seen that change.
  void handle_await_applied(ticket caller, std::uint64_t serial, instant now);

  /// Ends all sessions, and fails pending and later requests. `poll_ready` returns no further `grid_state`, so clients'
  /// calls in progress still see the nodes as they were.
  void handle_stop(instant now);

  [[nodiscard]] ready poll_ready(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;
  [[nodiscard]] std::size_t waiting_locates() const noexcept { return activations_.waiting_locates(); }

 private:
  void on_opened(const connecting_node& node) override;
  void on_silence_changed(const std::string& node, bool is_silent) override;
  void on_ended(const std::string& node) override;
  void on_duplicate_refused(const std::string& node, const std::string& text) override;
  void on_incompatible(const std::string& node, const std::string& reason) override {
    grid_.handle_refusal(node, reason);
  }

  void handle_applications_changed(const replica_state& previous);
  void handle_report(node::protocol::link_id link, const std::string& node, node::protocol::report report);
  void handle_revocations(const std::string& node, trust::revocations stored);
  void tick();
  void deliver_request_outcomes();
  [[nodiscard]] request_failure stop_failure() const;

  shared_state shared_;
  node_sessions sessions_{shared_, *this};
  grid_state_builder grid_{shared_};
  node_requests requests_{shared_, sessions_, grid_};
  activations activations_{shared_, grid_, requests_};
  assignments assignments_{shared_, sessions_, grid_};
  rollouts rollouts_{shared_, grid_, assignments_};
  update_style next_style_;
  instant next_timeout_check_{};
  bool is_stopped_{false};
};

}  // namespace muster::grid::deployment
