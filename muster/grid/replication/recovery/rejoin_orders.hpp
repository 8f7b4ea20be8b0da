#pragma once

#include <map>
#include <optional>
#include <string>

#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::grid::replication {

/// A master's side of `muster replicas rejoin`. The master has no session with a replica that it refuses, so it waits
/// for any message from that replica, and sends the order on the same connection.
class rejoin_orders {
 public:
  explicit rejoin_orders(shared_state& shared) noexcept : shared_{shared} {}

  [[nodiscard]] result<void> begin(ticket id, const std::string& name, instant now);
  /// Called whenever another replica describes itself.
  void observe(peer_id from, const self_description& other);
  void handle_answer(const rejoin& answer, instant now);
  /// Resends or expires the pending orders. Call it after each input. Returns true if the master should search for the
  /// other replicas now.
  [[nodiscard]] bool advance(instant now);
  /// The name of one replica whose rejoin is still pending, or nothing.
  [[nodiscard]] std::optional<std::string> any_name() const {
    return by_name_.empty() ? std::nullopt : std::optional{by_name_.begin()->first};
  }
  /// Fails all pending orders with `outcome_unknown`.
  void interrupt();
  [[nodiscard]] instant next_deadline() const noexcept { return by_name_.empty() ? instant_never : next_round_; }

 private:
  struct order {
    ticket caller;
    uuid id;
    instant deadline;
    uuid process{};  ///< the id of the first process seen with the replica's name; only that process is told to rejoin
    peer_id peer{};
  };
  using order_map = std::map<std::string, order>;

  void send(const order& open_order) const;
  void finish(order_map::iterator done, const result<void>& outcome);

  shared_state& shared_;
  order_map by_name_;
  instant next_round_{};
};

}  // namespace muster::grid::replication
