#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "muster/base/instant.hpp"
#include "muster/grid/catalog/state.hpp"
#include "muster/grid/lineage/position.hpp"
#include "muster/grid/replication/protocol/shared_bytes.hpp"
#include "sim/replicas/network.hpp"

namespace muster::sim::replicas {

/// Records every change that ever became durable on any machine, by its position (term id, serial), and computes the
/// state after each change independently of the replicas. The ledger keeps all records, so the checker can compare
/// any replica with it at any time.
class ledger {
 public:
  struct position {
    uuid term;
    std::uint64_t number{0};

    friend auto operator<=>(const position&, const position&) = default;
  };
  struct record {
    instant durable_at{};  ///< when the change first became durable on a machine
    grid::replication::shared_bytes change;
    grid::catalog::state state;    ///< the catalog after the change
    std::uint64_t rows_digest{0};  ///< the hash of all database rows after this change; all replicas must match it
    bool has_rows_digest{false};
    bool confirmed{false};  ///< a caller was told that this change has succeeded
  };

  /// The position of change `number`. `history` tells in which term that change was written.
  [[nodiscard]] static position position_of(const grid::lineage::history& history, std::uint64_t number) {
    return {history.terms.term_of(grid::lineage::serial{number}).id, number};
  }

  [[nodiscard]] record* find(const position& key);
  [[nodiscard]] const record* find(const position& key) const;

  /// Records change `number`. `writer` is the first machine that has it on disk. Returns an error message, or "".
  [[nodiscard]] std::string add(node_index writer, const grid::lineage::history& history, std::uint64_t number,
                                const grid::replication::shared_bytes& change, instant now);

  /// Records `master` as the master of `term`. Returns false if another machine is already recorded for that term.
  [[nodiscard]] bool claim_term(const uuid& term, node_index master);

  [[nodiscard]] bool holds_change(byte_view change) const;
  [[nodiscard]] std::size_t size() const noexcept { return records_.size(); }

 private:
  std::map<position, record> records_;
  std::map<uuid, node_index> masters_;
  std::set<std::uint64_t> change_digests_;
};

}  // namespace muster::sim::replicas
