#include "sim/whole_grid/ledger.hpp"

#include <algorithm>

#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::sim::whole_grid {
namespace {

version version_on(const ledger::copies& wanted, node_index machine) {
  return wanted.contains(machine) ? wanted.at(machine) : 0;
}

}  // namespace

void ledger::note_deployment(const std::string& application, const copies& wanted) {
  applications[application] = wanted;
  for (node_index machine = 0; machine < agent_count; ++machine) {
    auto& known = programs[program{application, machine}.id()];
    const auto number = version_on(wanted, machine);
    known.machine = machine;
    if (known.wanted != number) known = {.machine = machine, .wanted = number, .has_run = known.has_run};
  }
}

void ledger::note_acknowledgement(const std::string& application, const copies& wanted, const uuid& database) {
  // A later command may have overtaken this one's answer.
  if (applications.at(application) != wanted) return;
  for (node_index machine = 0; machine < agent_count; ++machine) {
    auto& known = programs.at(program{application, machine}.id());
    if (!known.is_given_up) known.promise = promise::full;
    known.database = database;
  }
}

void ledger::give_up_all_but(const versions& chosen) {
  for (auto& [id, known] : programs) {
    if (version_in(chosen, id) != known.wanted) known.give_up();
  }
  forgotten.clear();
}

void ledger::keep_all_but(const versions& stored) {
  for (auto& [id, known] : programs) {
    if (version_in(stored, id) != known.wanted) known.leave_to_node();
  }
  forgotten.clear();
}

void ledger::note_lost_database(const site& grid, const machine& server) {
  for (auto& [id, known] : programs) {
    const auto holds = [&, &name = id, wanted = known.wanted](const machine* holder) {
      const auto& stored = holder->disk.database;
      return !holder->is_retired && stored.provenance == provenance::grid && !stored.term.is_none() &&
             version_in(stored.programs, name) == wanted;
    };
    if (std::ranges::none_of(grid.servers(), holds)) known.leave_to_node();
  }
  // Machines "do follow the only replica that they know".
  for (const auto* one : grid.agents()) {
    const auto known = grid::node::protocol::decode_known_grid(one->disk.node.grid.value_or(bytes{}));
    if (known && known->replicas.size() == 1 && known->replicas.front().address.name == server.replica_name) {
      note_lost_files(one->index(), /*loses_grid=*/true);
    }
  }
  forgotten.clear();
}

void ledger::note_lost_files(node_index machine, bool loses_grid) {
  for (auto& [id, known] : programs) {
    if (known.machine != machine) continue;
    known.has_run = known.is_delivered = false;
    if (loses_grid || known.promise == promise::keeps_running) known.give_up();
  }
}

bool reigns(const machine& master, const site& grid) {
  const auto& own = master.disk.database;
  const auto outranks = [&](const machine* other) {
    const auto& theirs = other->disk.database;
    // A master stays replaced although its successor's database is damaged.
    const auto term = theirs.term.is_none() ? theirs.damaged_term : theirs.term;
    const bool is_chosen = theirs.provenance == provenance::grid
                               ? !term.is_begun_by_copy()
                               : term.origin() == grid::lineage::term_origin::promotion;
    return theirs.last_force > own.last_force || (is_chosen && term != own.term && term.number >= own.term.number);
  };
  return own.provenance == provenance::grid && std::ranges::none_of(grid.servers(), outranks);
}

}  // namespace muster::sim::whole_grid
