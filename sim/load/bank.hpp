#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/load/backlog.hpp"
#include "sim/load/checker.hpp"
#include "sim/load/run.hpp"

namespace muster::sim::load {

/// The ways in which callers use the `bank`.
enum class target : std::uint8_t {
  service,        ///< the workers, in turn
  local_service,  ///< the worker of the caller's node
  random_path,    ///< the workers, through a path router
  hashed_group,   ///< the worker of one user
  hashed_path,    ///< the same, through a path router
  ledger,         ///< the singleton
  deposit,        ///< one of very many entities, which writes on a blocking thread
  transfer,       ///< an entity that writes, waits, and then asks two others, of which one asks the singleton
  quote,          ///< a function whose coroutines interleave
  bad_quote,      ///< makes that function throw
};

/// The program that each node runs. It has a worker, hosts accounts as entities and a ledger as a singleton, and calls
/// all of them.
class bank final : public programs::workload {
 public:
  static constexpr duration timeout = std::chrono::seconds{1};
  /// Of the asks within a transfer. They must not fail because of a peak or a move.
  static constexpr duration step_timeout = std::chrono::seconds{8};

  bank(programs::run_state& run, checker& checks, sabotage defect);
  ~bank() override;

  /// True if accounts interleave their requests, and two of them may transfer to each other at once.
  [[nodiscard]] bool has_mutual_transfers() const noexcept { return has_mutual_transfers_; }
  void ask(const programs::process& from, target to, std::uint64_t user);
  [[nodiscard]] backlog& receipts() noexcept { return receipts_; }

  void start(programs::process& started) override;
  void act(programs::process&) override {}
  void probe(programs::process&) override {}
  void check_at_end() override {}

 private:
  struct branch;
  class account;

  [[nodiscard]] const std::string& random_key(std::size_t first, std::size_t count);

  programs::run_state& run_;
  checker& checker_;
  const sabotage defect_;
  const bool has_mutual_transfers_;
  std::vector<std::string> keys_;  // they share a few slots, as the keys of a large bank would
  std::map<const programs::process*, std::unique_ptr<branch>> branches_;
  backlog receipts_{run_};
};

}  // namespace muster::sim::load
