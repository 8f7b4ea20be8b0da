#include "sim/worlds.hpp"

#include "sim/agents/run.hpp"
#include "sim/allocations/run.hpp"
#include "sim/callers/run.hpp"
#include "sim/load/run.hpp"
#include "sim/messages/run.hpp"
#include "sim/nodes/run.hpp"
#include "sim/peers/run.hpp"
#include "sim/placement/run.hpp"
#include "sim/replicas/run.hpp"
#include "sim/restarts/run.hpp"
#include "sim/routing/run.hpp"
#include "sim/services/run.hpp"
#include "sim/whole_grid/run.hpp"

namespace muster::sim {

namespace {

template <typename Sabotage>
std::vector<std::string_view> names_of(std::size_t count) {
  std::vector<std::string_view> out;
  out.reserve(count);
  for (std::size_t i = 0; i < count; ++i) out.push_back(to_string(static_cast<Sabotage>(i)));
  return out;
}

run_outcome run_replicas(std::uint64_t seed, const seed_options& options) {
  return replicas::run_seed(seed, {static_cast<replicas::sabotage>(options.defect), options.is_long, options.trace});
}

run_outcome run_takeover(std::uint64_t seed, const seed_options& options) {
  return replicas::run_seed(
      seed, {static_cast<replicas::sabotage>(options.defect), options.is_long, options.trace, /*has_arbiter=*/true});
}

run_outcome run_peers(std::uint64_t seed, const seed_options& options) {
  return peers::run_seed(seed, {static_cast<peers::sabotage>(options.defect), options.is_long, options.trace});
}

run_outcome run_nodes(std::uint64_t seed, const seed_options& options) {
  return nodes::run_seed(seed, {static_cast<nodes::sabotage>(options.defect), options.is_long, options.trace});
}

}  // namespace

const std::vector<world>& worlds() {
  static const std::vector<world> all_worlds{
      {"replicas", "changes answered", names_of<replicas::sabotage>(replicas::sabotage_count), &run_replicas},
      {"takeover", "changes answered", names_of<replicas::sabotage>(replicas::sabotage_count_with_arbiter),
       &run_takeover},
      {"grid", "changes answered", whole_grid::sabotage_names(), &whole_grid::run_seed},
      {"status", "clean statuses tested", whole_grid::sabotage_names(), &whole_grid::run_status_seed},
      {"peers", "listings sent", names_of<peers::sabotage>(peers::sabotage_count), &run_peers},
      {"nodes", "calls answered", names_of<nodes::sabotage>(nodes::sabotage_count), &run_nodes},
      {"allocations", "objects allocated", allocations::sabotage_names(), &allocations::run_seed},
      {"messages", "messages handled", messages::sabotage_names(), &messages::run_seed},
      {"placement", "messages handled", placement::sabotage_names(), &placement::run_seed},
      {"routing", "messages handled", routing::sabotage_names(), &routing::run_seed},
      {"callers", "messages handled", callers::sabotage_names(), &callers::run_seed},
      {"restarts", "messages handled", restarts::sabotage_names(), &restarts::run_seed},
      {"load", "requests answered", load::sabotage_names(), &load::run_seed},
      {"services", "requests taken", services::sabotage_names(), &services::run_seed},
      {"agents", "requests answered", agents::sabotage_names(), &agents::run_seed}};
  return all_worlds;
}

}  // namespace muster::sim
