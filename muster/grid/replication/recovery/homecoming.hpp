#pragma once

#include <optional>

#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/recovery/copy_parts.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// What an operator must know of a replica with `durable_meta::lost`.
[[nodiscard]] std::string loss_message(const durable_meta& own, const options& settings);

/// Brings a replica that has lost its disk, and has founded an empty grid, back to its former grid as a slave. It knows
/// no replica, but the others call it, because they remember its name or list its address. It copies the caller's
/// database, and keeps its own until that copy is whole. Only a replica with `options::keeps_role` and without an
/// arbiter does this.
///
/// It also brings a master back that has set its database aside as damaged, from a slave that has all its changes.
class homecoming {
 public:
  explicit homecoming(const copy_parts& own) noexcept : own_{own} {}

  /// Begins the copy if `received` is such a call. A call that comes at a busy moment is repeated within seconds.
  void handle_describe(peer_id from, const describe& received, instant now);
  /// Begins the copy if this replica is such a master, and `other` such a slave.
  void handle_description(peer_id from, const self_description& other, instant now);
  [[nodiscard]] bool is_copying() const noexcept { return source_.has_value(); }
  /// Call it when the copier has its outcome. Starts the replica in the role that was stored with the copy, or in its
  /// former role after a failure.
  void finish(instant now);

 private:
  [[nodiscard]] bool is_call_of_former_grid(const describe& received) const;
  [[nodiscard]] bool is_idle() const;
  void begin_copy(const discovery::answer& source, instant now);

  const copy_parts own_;
  std::optional<std::string> source_;  ///< the caller's name
  role former_role_{};
  uuid left_;  ///< the database at the start of the copy; none if it was damaged
  /// Another emptied replica may have followed this one into that database, and then remembers it too.
  uuid given_up_;
};

}  // namespace muster::replication
