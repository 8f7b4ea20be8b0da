#include "sim/nodes/history.hpp"

#include <array>
#include <memory>

#include <IceGrid/Descriptor.h>

#include "muster/catalog/apply.hpp"

namespace muster::sim::nodes {
namespace {

std::shared_ptr<IceGrid::ServerDescriptor> descriptor_of(const std::string& id, const desired_server& wanted) {
  auto server = std::make_shared<IceGrid::ServerDescriptor>();
  server->id = id;
  server->exe = wanted.executable;
  server->options = {std::to_string(wanted.generation)};
  server->activation = wanted.activation;
  server->propertySet.properties = {{setting_name, wanted.setting}, {"adapter.Endpoints", "tcp"}};
  auto& adapter = server->adapters.emplace_back();
  adapter.name = "adapter";
  adapter.id = id;
  adapter.replicaGroupId = group_id;
  adapter.serverLifetime = true;
  return server;
}

}  // namespace

history::history(run_state& context) : site_{context} {
  commit();
  for (std::size_t i = 0; i < site_.settings.servers; ++i) commit_change();
}

std::string history::random_server_id() const { return fmt::format("s{}", site_.random.below(site_.settings.servers)); }

void history::commit_change() {
  static constexpr std::array modes{"on-demand", "on-demand", "always", "manual"};
  const auto id = random_server_id();
  const auto serial = states_.size();
  const desired_server drawn{fmt::format("n{}", site_.random.below(site_.settings.nodes)),
                             modes.at(site_.random.below(modes.size())), serial, fmt::format("program-{}", serial),
                             std::to_string(serial)};
  const auto [found, is_new] = desired_.try_emplace(id, drawn);
  auto& wanted = found->second;
  if (!is_new && site_.random.chance(1, 5)) {
    site_.log_line("adm", "** change {} removes {}", serial, id);
    removed_.insert(wanted.generation);
    desired_.erase(found);
  } else {
    static constexpr std::array parts{&desired_server::node, &desired_server::activation, &desired_server::executable,
                                      &desired_server::setting};
    const auto part = parts.at(site_.random.below(parts.size()));
    wanted.*part = drawn.*part;
    site_.log_line("adm", "** change {}: {} on {}, {}, {}, setting {}", serial, id, wanted.node, wanted.activation,
                   wanted.executable, wanted.setting);
  }
  commit();
}

void history::commit() {
  auto application = std::make_shared<IceGrid::ApplicationDescriptor>();
  application->name = "app";
  auto& group = application->replicaGroups.emplace_back();
  group.id = group_id;
  group.loadBalancing = std::make_shared<IceGrid::RoundRobinLoadBalancingPolicy>("1");
  for (const auto& [id, wanted] : desired_)
    application->nodes[wanted.node].servers.push_back(descriptor_of(id, wanted));

  std::vector<catalog::row> rows;
  const auto added = catalog::apply(states_.emplace_back(), catalog::add_application{"id", {}, application}, 1, rows);
  if (!added) site_.violate("the catalog refuses the application: {}", added.error().message);
}

}  // namespace muster::sim::nodes
