#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "muster/base/arbiter.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/links.hpp"
#include "sim/replicas/scenario.hpp"
#include "sim/trace.hpp"

namespace muster::sim::replicas {

/// The arbiter of a grid, and the way from each machine to it.
class simulated_arbiter {
 public:
  enum class fault : std::uint8_t {
    none,
    slow,  ///< a write may arrive long after its caller has given up
    unreachable,
    loses_answers,
    refuses_writes,
  };

  simulated_arbiter(std::size_t nodes, sabotage defect, scheduler& clock, prng& random, trace& log)
      : defect_{defect}, clock_{clock}, random_{random}, log_{log}, faults_(nodes) {}

  void set_fault(node_index index, fault next) { faults_[index] = next; }
  void heal() { std::ranges::fill(faults_, fault::none); }
  void lose_record() { stored_ = {}; }

  /// Only the deliberate defects use more than `index`.
  struct caller {
    node_index index{};
    grid::replication::listed_replica listing;
    bool is_master{};
    std::vector<std::string> connected_slaves{};
  };
  void call(const caller& from, arbiter::request request, const arbiter::port::answer& done);

  [[nodiscard]] std::optional<grid::replication::grid_record> record() const;
  [[nodiscard]] std::uint64_t revisions() const noexcept { return writes_; }
  /// Whether this request, if it were applied now, would end a pause of failover.
  [[nodiscard]] bool would_end_pause(const arbiter::request& request) const;

 private:
  [[nodiscard]] result<arbiter::record> apply(const caller& from, const arbiter::request& request);
  /// What would replace the existing record if this request were applied now.
  [[nodiscard]] std::optional<grid::replication::grid_record> replacement_in(const arbiter::request& request) const;
  [[nodiscard]] std::string with_slaves(const std::string& value, const std::vector<std::string>& names) const;

  const sabotage defect_;
  scheduler& clock_;
  prng& random_;
  trace& log_;
  std::vector<fault> faults_;
  arbiter::record stored_;
  std::uint64_t writes_{0};
  std::map<std::string, uuid> disks_;  ///< of the callers
};

}  // namespace muster::sim::replicas
