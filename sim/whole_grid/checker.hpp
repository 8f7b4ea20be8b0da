#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "sim/whole_grid/ledger.hpp"

namespace muster::sim::whole_grid {

/// Judges processes and answers by the `ledger`:
///
/// 1. No healthy program stops, unless a command or a documented case says so.
/// 2. A machine that boots runs its programs, and nothing else. Without a replica that has them, it answers as stale.
/// 3. What a command has achieved lasts, and no promotion gives up what a machine that answers knows of.
/// 4. A replica shows a problem while a program is down or a disk fails, and is writable only if its master is.
/// 5. A replica or agent that knows that it is stale or partitioned does not deny what it may lack.
/// 6. No node goes back to an older version of a program, unless that was asked for. Clients find what it keeps.
/// 7. In the end the grid is healthy. `remedies` checks that it needs no operator for that.
///
/// Each exemption quotes the sentence of docs/reference/grid-guarantees.md that allows it.
class checker final : public machine::observer {
 public:
  checker(site& grid, ledger& history) : grid_{grid}, ledger_{history} {}

  /// Begins to check twice a second.
  void start();
  /// Empty if the grid is healthy.
  [[nodiscard]] std::string find_illness() const;
  /// How often each `grid::services::problems::kind` was seen.
  [[nodiscard]] const std::vector<std::uint64_t>& problems_seen() const noexcept { return problems_seen_; }

  void on_started(const machine& where, const std::string& id, version number) override;
  void on_signalled(const machine& where, const std::string& id, version number) override;
  void on_published(machine& where) override;

 private:
  /// For how long the condition has held at each check. Zero if it does not hold.
  [[nodiscard]] duration measure(std::string_view condition, const std::string& subject, node_index where, bool holds);
  void check_new_master(const machine& master);
  /// The name of a machine that has long been in contact with `master`, and knows the program as it is wanted.
  [[nodiscard]] std::string find_confirmer(const machine& master, const std::string& id) const;
  void check_machine(const machine& one);
  void check_program(const std::string& id, ledger::entry& known);
  void check_answers(const machine& server);
  void check_denials(const std::string& id, const ledger::entry& known);
  [[nodiscard]] bool is_in_contact(const machine& one, const machine& server) const;
  [[nodiscard]] std::string find_illness(const machine& one, const machine& master) const;

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  std::map<std::tuple<std::string_view, node_index, std::string>, instant> holds_since_;
  std::array<instant, agent_count> met_others_at_{};
  std::array<duration, agent_count> has_sound_disk_for_{};
  std::array<std::array<duration, server_count>, agent_count> is_linked_for_{};
  std::array<std::shared_ptr<const grid::registry::published_state>, machine_names.size()> last_states_{};
  std::vector<std::uint64_t> problems_seen_ = std::vector<std::uint64_t>(grid::services::problems::kind_names.size());
};

}  // namespace muster::sim::whole_grid
