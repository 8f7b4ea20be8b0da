#pragma once

#include <optional>

#include "muster/grid/replication/recovery/database_copy.hpp"
#include "muster/grid/replication/states/state.hpp"

namespace muster::grid::replication {

/// The state in which the replica replaces its database with another replica's. For a rejoin, it first makes a backup
/// of its own database.
class copying final : public role_state {
 public:
  copying(const replica_parts& parts, to::copying entry) : role_state{parts}, entry_{std::move(entry)} {}

  void enter(instant now) override;
  void advance(instant now) override;
  void handle_message(peer_id from, message& received, instant now) override;
  void handle_peer_gone(peer_id peer, instant now) override;
  void handle_search_complete(std::uint64_t round) override;
  void handle_committed(write_purpose /*purpose*/, const result<void>& outcome, instant now) override {
    copy_->handle_committed(outcome, now);
  }
  void handle_file_saved(const result<std::string>& path, instant now) override;
  void stop(refusal reason, const error& cause) override;

  [[nodiscard]] instant next_deadline() const override { return copy_ ? copy_->next_deadline() : instant_never; }
  [[nodiscard]] replication::role role() const override {
    return entry_.reason == purpose::initdb ? entry_.former_role : role::slave;
  }
  [[nodiscard]] replication::phase phase() const override { return phase::copying; }

 private:
  using purpose = to::copying::purpose;

  /// Whether a forced promotion has cancelled the rejoin.
  [[nodiscard]] bool is_cancelled() const;
  void begin_rejoin_copy(const std::string& backup_note, instant now);
  void finish_rejoin(const result<void>& outcome, instant now);
  void finish_resync(const result<void>& outcome, instant now);
  /// Replaces the list of known replicas with the list of the replica whose database was copied. Called if that
  /// database belongs to another grid.
  void adopt_replicas_of_source(instant now);

  const to::copying entry_;
  const uuid former_database_{shared_.history().database};
  std::optional<database_copy> copy_;  ///< the running transfer; empty while the old database is being backed up
};

}  // namespace muster::grid::replication
