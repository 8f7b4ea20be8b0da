#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "muster/testing/simulated_cluster.hpp"
#include "sim/trace.hpp"

namespace muster::sim::restarts {

using muster::testing::simulated_node;

/// What the simulated programs have seen.
struct observations {
  struct job_progress {
    std::uint64_t handled{0};
    bool is_in_order{true};  ///< each row was the successor of the one before
  };

  trace log;
  std::string violation{};
  std::multimap<std::string, const simulated_node*> instances{};  ///< the live actors, by their keys
  std::map<std::string, job_progress> jobs{};
  std::set<std::pair<std::uint64_t, std::string>>
      greetings{};  ///< the incarnation that has started, and who has heard of it

  void report(std::string fault) {
    if (violation.empty()) violation = std::move(fault);
  }
};

/// Hosts and offers the tables, and uses them and a topic at its first moment. Each complete listing must have the
/// servers in `running`.
void start_server(simulated_node& node, std::set<std::string> running, observations& seen);

struct job_plan {
  enum class target : std::uint8_t { service, singleton, entity };

  target to{};
  std::uint64_t row_count{0};
  duration handling_time{};
  std::size_t row_bytes{0};
  bool skips_a_row{false};
};

/// Sends rows to a table whenever that has room, and then stops the node.
void start_job(simulated_node& node, const job_plan& plan);

}  // namespace muster::sim::restarts
