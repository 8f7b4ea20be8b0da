#include "sim/replicas/command_checker.hpp"

#include <algorithm>

namespace muster::sim::replicas {

std::string command_checker::on_completion(const node& replica, ticket id,
                                           const result<grid::lineage::serial>& outcome) {
  using enum command::kind;
  const command issued = open_.extract(id).mapped().issued;
  if (!outcome) {
    const bool outranks_rejoin =
        issued.verb == pause || issued.verb == resume || (issued.verb == promote && issued.force);
    const bool blames_rejoin = outcome.error().message.find("busy with a rejoin") != std::string::npos;
    return outranks_rejoin && blames_rejoin ? replica.name() + " lets a rejoin block a pause or a forced promotion"
                                            : "";
  }
  const bool has_earlier_rejoin = std::any_of(open_.begin(), open_.lower_bound(id), [&](const auto& other) {
    const auto& [index, earlier] = other.second;
    return index == replica.index() && earlier.verb == rejoin && earlier.subject == replica.name();
  });
  return issued.verb == promote && has_earlier_rejoin ? replica.name() + " completes a promotion during its rejoin"
                                                      : "";
}

std::string command_checker::on_effects(const node& replica, const grid::replication::ready& effects,
                                        const simulated_arbiter& arbiter) const {
  if (!effects.arbiter_call || !arbiter.would_end_pause(*effects.arbiter_call)) return {};
  const bool is_ordered = std::ranges::any_of(open_, [&](const auto& open) {
    return open.second.node == replica.index() && open.second.issued.verb == command::kind::resume;
  });
  return is_ordered ? "" : replica.name() + " ends the pause of failover without a command";
}

void command_checker::on_ended(node_index index) {
  std::erase_if(open_, [index](const auto& open) { return open.second.node == index; });
}

}  // namespace muster::sim::replicas
