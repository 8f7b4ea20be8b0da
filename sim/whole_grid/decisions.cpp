#include "sim/whole_grid/decisions.hpp"

#include <algorithm>

#include "muster/grid/node/protocol/histories.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::sim::whole_grid {
namespace {

grid::lineage::history history_of_replica(const machine& server) {
  const auto meta = meta_of(server.disk.database);
  return meta.lost ? meta.lost->history : meta.history;
}

grid::lineage::history history_of_node(const machine& one) {
  const auto known = grid::node::protocol::decode_known_grid(one.disk.node.grid.value_or(bytes{}));
  if (!known) return {};
  auto out = to_history(known->database, known->history);
  out.database = known->database;
  return out;
}

bool is_of_other_master(const grid::lineage::history& other, const grid::lineage::history& master) {
  const auto term = other.terms.current();
  return other.has_database() && (other.database != master.database ||
                                  (term != master.terms.current() && term.number >= master.terms.current().number));
}

/// Whether a forced promotion has claimed the arbiter's record with a disk id that its replica could not store.
bool has_unstored_forced_claim(const site& grid, const grid::lineage::term& latest) {
  const auto record = grid.arbiter.record();
  return record && record->term.origin() == grid::lineage::term_origin::decision &&
         record->term.number > latest.number && std::ranges::none_of(grid.servers(), [&](const machine* server) {
           return meta_of(server->disk.database).disk == record->holder.disk;
         });
}

}  // namespace

const machine* find_latest_master(const site& grid) {
  const auto was_master = [](const machine* server) {
    const auto meta = meta_of(server->disk.database);
    return meta.last_role == grid::replication::role::master && !meta.lost && !server->is_retired;
  };
  const auto* latest = std::ranges::max(grid.servers(), {}, [&](const machine* server) {
    return std::pair{history_of_replica(*server).terms.current().number, was_master(server)};
  });
  return was_master(latest) ? latest : nullptr;
}

std::string_view find_conflict(const site& grid, const ledger& history, const machine& master) {
  const auto latest = history_of_replica(master);
  const auto term = latest.terms.current();
  if (term.is_begun_by_copy()) return "the master runs on a copy";
  if (has_unstored_forced_claim(grid, term)) return "a failed forced promotion has taken the master's role";
  for (const auto& served : history.served_terms) {
    if (served != term && served.number >= term.number) return "a later or independent master has left no data";
  }
  for (const auto* one : grid.agents()) {
    if (one->is_retired) continue;
    const auto own = history_of_replica(*one);
    const bool is_copy = own.has_database() && one->disk.database.provenance != provenance::grid;
    if (is_copy) return "a replica runs on a copy, or on a new database";
    if (is_of_other_master(own, latest) || is_of_other_master(history_of_node(*one), latest)) {
      return "a machine knows an independent master";
    }
    if (own.has_database() && own.replicated > fork_point(own, latest)) {
      return "a replica has replicated changes that the master lacks";
    }
    const auto& log = one->disk.database.content.log;
    if (own.has_database() && own.last > fork_point(own, latest) && !log.contains(next(fork_point(own, latest)))) {
      return "a replica cannot save all its changes";
    }
    if (std::ranges::count(grid.servers(), one->replica_name, &machine::replica_name) > 1) {
      return "two replicas have the same name";
    }
  }
  return {};
}

}  // namespace muster::sim::whole_grid
