#pragma once

#include <optional>
#include <utility>

#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/states/transition.hpp"

namespace muster::grid::replication {

/// The parts of a replica that outlive its states.
struct replica_parts {
  shared_state& shared;
  log_shipper& shipper;  ///< slaves use it too, to send a copy of their database to another replica
  record_watch& arbiter;
};

/// The base of a replica's states. A state owns its data, and knows no other state. To end, it calls `leave`, and
/// `role_machine` replaces it. Each input is ignored unless the state overrides its handler.
class role_state : public state_view {
 public:
  explicit role_state(const replica_parts& parts) noexcept
      : shared_{parts.shared}, shipper_{parts.shipper}, arbiter_{parts.arbiter} {}

  /// Called once this state is the current one. Send messages here and not in the constructor, because each message
  /// describes the replica by its current state.
  virtual void enter(instant /*now*/) {}
  /// Called after each input.
  virtual void advance(instant /*now*/) {}
  virtual void handle_tick(instant /*now*/) {}
  /// Handles a message from another replica. An override may move the content out of an `append` or a `snapshot_chunk`.
  virtual void handle_message(peer_id from, message& received, instant /*now*/) {
    if (const auto* granted = std::get_if<opened>(&received)) shared_.decline_session(from, granted->session);
  }
  /// Called whenever another replica describes itself.
  virtual void observe(const self_description& /*other*/, instant /*now*/) {}
  virtual void handle_peer_gone(peer_id /*peer*/, instant /*now*/) {}
  virtual void handle_search_complete(std::uint64_t /*round*/) {}
  virtual void handle_arbiter_answer(record_watch::answer_kind /*kind*/, instant /*now*/) {}
  virtual void handle_committed(write_purpose /*purpose*/, const result<void>& /*outcome*/, instant /*now*/) {}
  virtual void handle_file_saved(const result<std::string>& /*path*/, instant /*now*/) {}
  /// Ends all sessions, because the replica halts or copies a database.
  virtual void stop(refusal reason, const error& cause) { shipper_.close_all(reason, cause.message); }

  [[nodiscard]] virtual instant next_deadline() const { return instant_never; }
  /// Whether the replica may leave this state to copy a database, once no write is pending.
  [[nodiscard]] virtual bool is_idle() const { return false; }
  [[nodiscard]] const std::optional<transition>& requested_transition() const noexcept { return next_; }

 protected:
  /// Requests a transition. Afterwards the state gets no input, except the outcome of a write that it has begun.
  void leave(transition next) { next_ = std::move(next); }

  shared_state& shared_;
  log_shipper& shipper_;
  record_watch& arbiter_;

 private:
  std::optional<transition> next_;
};

/// The final state, in which the process is about to exit and the replica ignores all inputs.
class halted final : public role_state {
 public:
  halted(const replica_parts& parts, to::halted entry) : role_state{parts}, entry_{std::move(entry)} {}

  void enter(instant /*now*/) override {
    if (!entry_.cause) return;
    shared_.report(phase() == phase::failed ? event_kind::storage_failed : event_kind::start_refused,
                   shared_.options.name, shared_.text_of(*entry_.cause));
  }
  [[nodiscard]] replication::role role() const override { return entry_.role; }
  [[nodiscard]] replication::phase phase() const override { return entry_.phase; }
  [[nodiscard]] std::optional<replication::condition> condition() const override { return entry_.cause; }

 private:
  const to::halted entry_;
};

}  // namespace muster::grid::replication
