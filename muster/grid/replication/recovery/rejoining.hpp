#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "muster/grid/replication/failover/record_watch.hpp"
#include "muster/grid/replication/recovery/copy_parts.hpp"

namespace muster::replication {

/// Carries out `muster replicas rejoin` on the replica that it names. The order comes from a master, or from a caller.
///
///     idle -> [seeking] -> awaiting_rest -> saving -> copying -> catching_up -> idle
///
/// The replica serves its own data until the copy is whole. From `saving` on it is a slave, also after a failure.
class rejoining {
 public:
  explicit rejoining(const copy_parts& own) noexcept : own_{own} {}

  void handle_request(ticket id, instant now);
  void handle_order(peer_id from, const rejoin& order, const result<void>& is_free, instant now);
  void handle_peer_gone(peer_id peer);
  void handle_description(peer_id from, const self_description& other);
  void handle_saved(const result<std::string>& folder, instant now);
  /// Call it after each input. `is_changing_role` says that a promotion or a takeover is under way.
  void proceed(bool is_changing_role, const record_watch* arbiter, instant now);
  /// The replica stops.
  void interrupt() {
    finish(fail(errc::outcome_unknown, "replica '{}' has stopped or changed its role meanwhile", shared_.options.name));
  }

  [[nodiscard]] bool is_saving() const noexcept { return is_saving_; }
  [[nodiscard]] bool is_running() const noexcept { return stage_ != stage::idle; }
  [[nodiscard]] bool has_left_role() const noexcept { return stage_ >= stage::saving; }
  [[nodiscard]] bool owns_copy() const noexcept { return owns_copy_; }
  void cancel();
  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }

 private:
  enum class stage : std::uint8_t { idle, seeking, awaiting_rest, saving, copying, catching_up };

  [[nodiscard]] result<void> check_role() const;
  void enter(stage next, instant deadline = instant_never);
  void end_search(instant now);
  void end_copy(instant now);
  void finish(const result<void>& outcome);
  void report(peer_id to) const;

  const copy_parts own_;
  shared_state& shared_{own_.shared};
  stage stage_{stage::idle};
  instant deadline_{instant_never};
  std::map<uuid, discovery::answer> masters_;  ///< by incarnation; after `seeking` there is only one
  instant began_at_{};
  peer_id orderer_;
  bool is_saving_{false};
  bool owns_copy_{false};
  uuid former_database_;
  std::optional<ticket> caller_;
  uuid order_;                           ///< the last one of a master
  std::optional<result<void>> outcome_;  ///< of that order
};

}  // namespace muster::replication
