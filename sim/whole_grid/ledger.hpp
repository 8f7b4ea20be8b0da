#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/whole_grid/machine.hpp"

namespace muster::sim::whole_grid {

/// What the grid owes for the version of a program that the administrator has asked for last.
enum class promise : std::uint8_t {
  none,           ///< no master has acknowledged it, or it was given up
  keeps_running,  ///< it was acknowledged, but the replicas have lost it, or go on without it and without force
  full,
};

/// How the administrator has last tried to make a replica the master.
enum class mandate : std::uint8_t { none, promotion, restart, force };

/// The checker's own history of the grid. It knows only commands, their answers, and accidents.
struct ledger {
  struct entry {
    node_index machine{};
    version wanted{0};
    whole_grid::promise promise{promise::none};
    uuid database{};           ///< of the master that has acknowledged it
    bool is_given_up{false};   ///< the node may hear of that even after a master has acknowledged `wanted` again
    bool has_run{false};       ///< in any version, since the machine has last lost files
    bool is_delivered{false};  ///< the machine has had the time to store that it runs `wanted`, or runs nothing
    bool was_delivered_at_promotion{false};

    void give_up() noexcept {
      is_given_up = true;
      promise = promise::none;
      is_delivered = false;
    }
    /// The grid goes on without this change, but no operator has given it up.
    void leave_to_node() noexcept {
      if (promise == promise::none || wanted == 0 || !is_delivered) return give_up();
      promise = promise::keeps_running;
    }
  };
  using copies = std::map<node_index, version>;

  std::map<std::string, copies> applications{};  ///< as the administrator's files have them
  std::map<std::string, entry> programs{};       ///< by id
  version last_version{0};
  /// Nothing while a command's outcome is unknown.
  std::array<std::optional<bool>, agent_count> is_drained{false, false, false, false, false, false};
  std::array<std::uint64_t, agent_count> drain_commands{};  ///< only the answer to the last one counts
  std::array<mandate, machine_names.size()> mandates{};
  version last_version_at_promotion{0};             ///< the replicas that were asked could not tell of a later one
  std::vector<grid::lineage::term> served_terms{};  ///< of the masters whose database had `provenance::grid`
  std::set<std::string> forgotten{};                ///< machines whose retirement all servers have heard of

  void note_deployment(const std::string& application, const copies& wanted);
  void note_acknowledgement(const std::string& application, const copies& wanted, const uuid& database);
  /// The administrator has chosen this data over any other.
  void give_up_all_but(const versions& chosen);
  /// The grid goes on with this data, and the nodes keep the other programs.
  void keep_all_but(const versions& stored);
  /// Call it when the database of `server` has been destroyed or replaced.
  void note_lost_database(const site& grid, const machine& server);
  /// With `loses_grid`, the node no longer knows whom to believe.
  void note_lost_files(node_index machine, bool loses_grid);
};

/// Whether the grid is bound by what this master acknowledges. It is not if the master runs on a copy, or has been
/// replaced and does not know it yet; see docs/reference/grid-guarantees.md.
[[nodiscard]] bool reigns(const machine& master, const site& grid);

}  // namespace muster::sim::whole_grid
