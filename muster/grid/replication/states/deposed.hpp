#pragma once

#include <algorithm>
#include <optional>

#include "muster/grid/replication/states/state.hpp"

namespace muster::grid::replication {

/// The state of a master without an arbiter that has stepped down, and may not become a slave yet. It keeps searching
/// until it can follow another master, or can resume because the master role is vacant (see `is_role_vacant`). Its
/// searches also let the other replicas notice it and report it as a problem.
class deposed final : public role_state {
 public:
  deposed(const replica_parts& parts, to::deposed entry, instant now)
      : role_state{parts}, cause_{std::move(entry.cause)}, search_{shared_, shipper_, now} {}

  void enter(instant now) override { search_.begin(now); }
  void handle_tick(instant now) override;
  void handle_message(peer_id from, message& received, instant now) override;
  void observe(const self_description& other, instant now) override;
  void handle_search_complete(std::uint64_t round) override { search_.round().handle_complete(round); }
  void stop(refusal reason, const error& cause) override { shipper_.end_term(reason, cause.message); }

  [[nodiscard]] instant next_deadline() const override { return std::min(search_.due(), search_.round().deadline()); }
  [[nodiscard]] bool is_idle() const override { return true; }
  [[nodiscard]] replication::role role() const override { return role::master; }
  [[nodiscard]] replication::phase phase() const override { return phase::stepped_down; }
  [[nodiscard]] std::optional<replication::condition> condition() const override {
    return conditions::stepped_down{cause_.reason};
  }

 private:
  step_down cause_;
  master_search search_;
};

}  // namespace muster::grid::replication
