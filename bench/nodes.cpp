#include "bench/nodes.hpp"

#include <unistd.h>

#include <algorithm>
#include <stdexcept>
#include <thread>

#include <fmt/format.h>

#include "bench/calls.hpp"

namespace muster::bench {

namespace {

std::shared_ptr<IceGrid::ServerDescriptor> make_server(const program_paths& programs, const application_shape& shape,
                                                       std::uint64_t number) {
  auto server = std::make_shared<IceGrid::ServerDescriptor>();
  server->id = server_name(number);
  server->exe = programs.server;
  server->activation = "on-demand";
  server->applicationDistrib = false;
  server->allocatable = false;
  // By default, a node that runs as root starts its servers as `nobody`. That user cannot read the work directory.
  if (::geteuid() == 0) server->user = "root";
  for (auto n = number; n < shape.adapters; n += shape.servers) {
    IceGrid::AdapterDescriptor adapter{};
    adapter.name = adapter.id = adapter_name(n);
    adapter.serverLifetime = true;
    if (shape.policy) adapter.replicaGroupId = group_name(n / shape.servers);
    server->propertySet.properties.push_back({adapter.name + ".Endpoints", "tcp -h 127.0.0.1"});
    server->adapters.push_back(adapter);
  }
  return server;
}

}  // namespace

std::unique_ptr<process> start_node(const program_paths& programs, const registry& master, const std::string& name,
                                    work_directory& parent, const std::vector<std::string>& options) {
  const auto folder = parent.make(name);
  const auto data_folder = std::filesystem::absolute(folder / "data");
  std::filesystem::create_directory(data_folder);
  auto command = master.contender() == product::stock ? std::vector<std::string>{programs.stock_node}
                                                      : std::vector<std::string>{programs.muster, "node"};
  command.insert(command.end(),
                 {"--nowarn", "--Ice.Default.Locator=" + master.locator_text(), "--IceGrid.Node.Name=" + name,
                  "--IceGrid.Node.Data=" + data_folder.string(), "--IceGrid.Node.Endpoints=tcp -h 127.0.0.1",
                  "--IceGrid.Node.AllowRunningServersAsRoot=1"});
  command.insert(command.end(), options.begin(), options.end());
  return std::make_unique<process>(command, folder / "log");
}

void wait_for_node(IceGrid::AdminPrx& admin, const std::string& name, process& node) {
  const auto deadline = clock::now() + std::chrono::minutes{2};
  while (node.is_running() && clock::now() < deadline) {
    const auto names = admin.getAllNodeNames();
    if (std::find(names.begin(), names.end(), name) != names.end() && admin.pingNode(name)) return;
    std::this_thread::sleep_for(std::chrono::milliseconds{5});  // tidy: allow, because the loop polls another process
  }
  throw std::runtime_error{fmt::format("{} does not register; its log ends with\n{}", name, node.log_tail())};
}

std::string node_name(std::uint64_t number) { return fmt::format("node-{}", number); }
std::string server_name(std::uint64_t number) { return fmt::format("server-{}", number); }

IceGrid::ApplicationDescriptor make_application(const program_paths& programs, const application_shape& shape) {
  IceGrid::ApplicationDescriptor application;
  application.name = "bench";
  for (std::uint64_t n = 0; n < shape.servers; ++n) {
    application.nodes[node_name(n % shape.nodes)].servers.push_back(make_server(programs, shape, n));
  }
  for (std::uint64_t n = 0; shape.policy && n < shape.adapters / shape.servers; ++n) {
    auto& group = application.replicaGroups.emplace_back();
    group.id = group_name(n);
    group.loadBalancing = shape.policy;
  }
  return application;
}

node_grid start_nodes(const program_paths& programs, product contender, work_directory& folder, std::uint64_t count) {
  node_grid started{start_grid(programs, contender, folder, /*slaves=*/0).master, {}};
  const Ice::CommunicatorHolder client{make_client()};
  const auto admin = admins(client.communicator(), *started.master, /*connections=*/1).front();
  for (std::uint64_t n = 0; n < count; ++n) {
    const auto name = node_name(n);
    started.nodes.push_back(start_node(programs, *started.master, name, folder));
    wait_for_node(*admin, name, *started.nodes.back());
  }
  return started;
}

node_grid start_servers(const program_paths& programs, product contender, work_directory& folder,
                        const application_shape& shape) {
  auto started = start_nodes(programs, contender, folder, shape.nodes);
  const Ice::CommunicatorHolder client{make_client()};
  const auto admin = admins(client.communicator(), *started.master, /*connections=*/1).front();
  admin->addApplication(make_application(programs, shape));
  for (std::uint64_t n = 0; n < shape.servers; ++n) admin->startServer(server_name(n));
  return started;
}

}  // namespace muster::bench
