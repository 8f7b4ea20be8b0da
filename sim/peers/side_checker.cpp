#include "sim/peers/side_checker.hpp"

#include "sim/peers/run_state.hpp"

namespace muster::sim::peers {

void check_sides(run_state& run) {
  for (node_index index = 0; index < run.size(); ++index) {
    const cluster::node_core* const core = run.at(index).core();
    if (core == nullptr || !core->serves() || core->counters().rejoins != 0) continue;
    for (const actor_node& silenced : core->reported_unreachable()) {
      const node& other = run.at(index_of_name(silenced.name).value());
      if (other.is_running() && other.core()->self() == silenced && core->is_member(silenced) && other.serves() &&
          run.at(index).serves()) {
        run.checks().on_violation(index, fmt::format("it serves and has silenced {}#{}, which serves too",
                                                     silenced.name, silenced.incarnation));
      }
    }
  }
}

}  // namespace muster::sim::peers
