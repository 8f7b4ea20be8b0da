#include "sim/peers/shared_addresses.hpp"

namespace muster::sim::peers {

std::string_view to_string(shared_endpoint kind) noexcept {
  switch (kind) {
    case shared_endpoint::none: return "none";
    case shared_endpoint::own_process: return "own_process";
    case shared_endpoint::closed_port: return "closed_port";
    case shared_endpoint::neighbour: return "neighbour";
  }
  return "?";
}

void shared_addresses::forget(node_index host) {
  std::erase_if(histories_, [&](const auto& entry) { return entry.first.first == host || entry.first.second == host; });
}

shared_addresses::outcome shared_addresses::dial(node_index from, node_index to, failure at_own_endpoint,
                                                 bool neighbour_answers) {
  if (options_.is_trusted && options_.leads_to != shared_endpoint::neighbour) return outcome::refused;
  history& known = histories_[{from, to}];
  cluster::dial_plan plan{{{.is_on_this_machine = false, .has_accepted = known.own_has_accepted},
                           {.is_on_this_machine = options_.is_recognized, .has_accepted = known.shared_has_accepted}}};
  while (const auto endpoint = plan.current()) {
    if (*endpoint == 0) {
      plan.handle_failure(at_own_endpoint);
    } else if (options_.leads_to == shared_endpoint::neighbour && neighbour_answers) {
      known.shared_has_accepted = true;
      return outcome::reaches_neighbour;
    } else {
      plan.handle_failure(options_.leads_to == shared_endpoint::own_process ? failure::wrong_peer : failure::refused);
    }
  }
  return plan.is_refused() ? outcome::refused : outcome::lost;
}

}  // namespace muster::sim::peers
