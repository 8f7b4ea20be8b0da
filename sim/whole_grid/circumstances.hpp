#pragma once

#include <string>
#include <vector>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Changes what surrounds a grid, as operators do on purpose or by mistake: closes ports, gives servers other settings,
/// adds and retires servers, and pauses failover. Unlike a fault, such a change lasts.
class circumstances {
 public:
  /// How the changes so far can harm the grid, from the least to the most.
  enum class harm : std::uint8_t { none, firewall, settings };

  circumstances(site& grid, administrator& admin) : grid_{grid}, admin_{admin} {}

  /// Makes one random change. It is complete once the administrator is no longer busy.
  void change();
  /// Tells each master that still misses a retired server to forget it. Call it regularly.
  void forget_retired();
  void open_firewalls();
  [[nodiscard]] harm worst_harm() const noexcept { return harm_; }

 private:
  [[nodiscard]] std::vector<machine*> running_servers() const;
  [[nodiscard]] std::vector<machine*> any_servers();
  void close_port();
  void change_setting();
  void add_server();
  void retire_slave();
  void pause_failover();

  site& grid_;
  run_state& run_{grid_.run};
  administrator& admin_;
  harm harm_{harm::none};
};

}  // namespace muster::sim::whole_grid
