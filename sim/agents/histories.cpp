#include "sim/agents/histories.hpp"

#include "muster/grid/services/sources.hpp"
#include "muster/grid/services/view_editor.hpp"

namespace muster::sim::agents {

void histories::record(const grid::catalog::hosted& owner) {
  std::map<place, std::shared_ptr<const grid::catalog::registration>> current;
  for (const auto& entry : owner.instances) {
    const auto& record = entry.value.content;
    current.emplace(place_of(on_host(grid::services::instance_of(record), owner.host), entry.name), record);
  }
  auto& known = states_[owner.host->name];
  for (const auto& [at, record] : current) known.try_emplace(at, state_list{nullptr});
  for (auto& [at, states] : known) {
    if (states.back() != current[at]) states.push_back(current[at]);
  }
}

std::string histories::find_regression(std::size_t reader, const grid::services::agents::agent_snapshot& known) {
  for (const auto& [owner, instances] : states_) {
    for (const auto& [at, states] : instances) {
      auto& position = positions_[reader][at];
      const auto* shown = known.snapshot.services.find(at);
      const bool is_followed =
          known.topics.get(at.first) != nullptr || known.topics.get(grid::services::agents::everything) != nullptr;
      if (known.stamps.get(owner) == nullptr || !is_followed) {
        position = 0;
        continue;
      }
      const auto is_shown = [shown](const auto& state) {
        return shown != nullptr && state ? *state == *shown->record : shown == nullptr && !state;
      };
      while (position < states.size() && !is_shown(states[position])) ++position;
      if (position == states.size()) return owner + "/" + at.first;
    }
  }
  return {};
}

}  // namespace muster::sim::agents
