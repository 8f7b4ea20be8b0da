#include "sim/nodes/history.hpp"

#include <array>
#include <memory>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/apply.hpp"

namespace muster::sim::nodes {
namespace {

std::shared_ptr<IceGrid::ServerDescriptor> descriptor_of(const std::string& id, const desired_server& spec) {
  auto server = std::make_shared<IceGrid::ServerDescriptor>();
  server->id = id;
  server->exe = spec.executable;
  server->options = {std::to_string(spec.generation)};
  server->activation = spec.activation;
  server->propertySet.properties = {{setting_name, spec.setting}, {"adapter.Endpoints", "tcp"}};
  auto& adapter = server->adapters.emplace_back();
  adapter.name = "adapter";
  adapter.id = id;
  adapter.replicaGroupId = group_id;
  adapter.serverLifetime = true;
  return server;
}

}  // namespace

history::history(run_state& run) : run_{run} {
  commit();
  for (std::size_t i = 0; i < run_.settings.servers; ++i) commit_change();
}

std::string history::random_server_id() const { return fmt::format("s{}", run_.random.below(run_.settings.servers)); }

void history::commit_change() {
  static constexpr std::array activations{"on-demand", "on-demand", "always", "manual"};
  const auto id = random_server_id();
  const auto serial = states_.size();
  const desired_server random_spec{fmt::format("n{}", run_.random.below(run_.settings.nodes)),
                                   activations.at(run_.random.below(activations.size())), /*generation=*/serial,
                                   fmt::format("program-{}", serial), /*setting=*/std::to_string(serial)};
  const auto [found, is_new] = desired_.try_emplace(id, random_spec);
  auto& spec = found->second;
  if (!is_new && run_.random.chance(1, 5)) {
    run_.log_line("adm", "** change {} removes {}", serial, id);
    removed_generations_.insert(spec.generation);
    desired_.erase(found);
  } else {
    static constexpr std::array fields{&desired_server::node, &desired_server::activation, &desired_server::executable,
                                       &desired_server::setting};
    const auto field = fields.at(run_.random.below(fields.size()));
    spec.*field = random_spec.*field;
    run_.log_line("adm", "** change {}: {} on {}, {}, {}, setting {}", serial, id, spec.node, spec.activation,
                  spec.executable, spec.setting);
  }
  commit();
}

void history::commit() {
  auto application = std::make_shared<IceGrid::ApplicationDescriptor>();
  application->name = "app";
  auto& group = application->replicaGroups.emplace_back();
  group.id = group_id;
  group.loadBalancing = std::make_shared<IceGrid::RoundRobinLoadBalancingPolicy>("1");
  for (const auto& [id, spec] : desired_) application->nodes[spec.node].servers.push_back(descriptor_of(id, spec));

  std::vector<grid::catalog::row> rows;
  const auto outcome =
      grid::catalog::apply(states_.emplace_back(),
                           grid::catalog::add_application{/*uuid=*/"id", /*edit=*/{}, application}, /*serial=*/1, rows);
  if (!outcome) run_.report_violation("the catalog refuses the application: {}", outcome.error().message);
}

}  // namespace muster::sim::nodes
