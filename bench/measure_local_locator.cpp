#include <algorithm>
#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "bench/measurement.hpp"
#include "bench/nodes.hpp"

namespace muster::bench {

namespace {

/// Three replicas, and one node with a running server.
struct machine_in_grid {
  running_grid replicas;
  std::unique_ptr<process> node;
  std::string locator;  ///< for programs on the node's machine: the local one with Muster, else all replicas
};

machine_in_grid start_machine(context& env, product contender) {
  const auto& programs = env.settings.programs;
  machine_in_grid out{start_grid(programs, contender, env.folder, /*slaves=*/2), {}, {}};
  out.locator = out.replicas.master->locator_text();
  for (const auto& slave : out.replicas.slaves) out.locator += ':' + slave->client_endpoint();
  std::vector<std::string> options{"--Ice.Default.Locator=" + out.locator};
  if (contender == product::muster) {
    const auto port = free_port();
    options.push_back(fmt::format("--Muster.Node.Locator.Endpoint=127.0.0.1:{}", port));
    out.locator = fmt::format("Bench/Locator:tcp -h 127.0.0.1 -p {}", port);
  }
  out.node = start_node(programs, *out.replicas.master, node_name(0), env.folder, options);
  const Ice::CommunicatorHolder client{make_client()};
  for (const auto& slave : out.replicas.slaves) {
    wait_for_node(*admins(client.communicator(), *slave, /*connections=*/1).front(), node_name(0), *out.node);
  }
  const auto admin = admins(client.communicator(), *out.replicas.master, /*connections=*/1).front();
  wait_for_node(*admin, node_name(0), *out.node);
  admin->addApplication(make_application(programs, application_shape{}));
  admin->startServer(server_name(0));
  return out;
}

/// Returns the milliseconds until the server has answered, or until the client has given up.
double first_call_ms(const Ice::CommunicatorPtr& client, std::chrono::milliseconds timeout) {
  const auto server = client->stringToProxy("nobody@" + adapter_name(0));
  const auto start = clock::now();
  try {
    server->ice_invocationTimeout(static_cast<int>(timeout.count()))->ice_ping();
  } catch (const Ice::ObjectNotExistException&) {  // the server has no servants
  } catch (const Ice::InvocationTimeoutException&) {
  }
  return std::chrono::duration<double, std::milli>{clock::now() - start}.count();
}

double slowest_first_call_ms(context& env, const std::string& locator, process& paused) {
  std::vector<Ice::CommunicatorHolder> clients(100);
  for (auto& client : clients) {
    client = make_client();
    client->setDefaultLocator(Ice::uncheckedCast<Ice::LocatorPrx>(client->stringToProxy(locator)));
  }
  paused.suspend();
  std::vector<std::future<double>> calls;
  calls.reserve(clients.size());
  for (const auto& client : clients) {
    calls.push_back(
        std::async(std::launch::async, first_call_ms, client.communicator(), env.settings.stalled_call_timeout));
  }
  double longest = 0;
  for (auto& call : calls) longest = std::max(longest, call.get());
  ::kill(paused.pid(), SIGCONT);
  return longest;
}

}  // namespace

void measure_silent_master(context& env) {
  row slowest{.measurement = "local-silent",
              .label = "a replica paused with SIGSTOP: the slowest first call of 100 new clients",
              .unit = "ms",
              .targets = {at_most(1000, absolute)}};
  for (const auto contender : env.settings.products) {
    const auto machine = start_machine(env, contender);
    auto longest = slowest_first_call_ms(env, machine.locator, machine.replicas.master->child());
    // A local locator keeps to one replica, which may be a slave.
    for (const auto& slave : machine.replicas.slaves) {
      if (contender != product::muster) break;
      longest = std::max(longest, slowest_first_call_ms(env, machine.locator, slave->child()));
    }
    column(slowest, contender).push_back(longest);
  }
  env.rows.push_back(std::move(slowest));
}

void measure_local_locate(context& env) {
  const auto machine = start_machine(env, product::muster);
  const Ice::CommunicatorHolder client{make_client()};
  row latency{.measurement = "local-locate",
              .label = "locate through the local locator, 1 in flight, p50 (baseline: at a replica)",
              .unit = "µs",
              .targets = {at_most(2.5, times_constant)}};
  interleaved(env.settings.rounds, /*count=*/2, [&](std::size_t n) {
    const auto text = n == 0 ? machine.locator : machine.replicas.master->locator_text();
    const std::vector proxies{Ice::uncheckedCast<Ice::LocatorPrx>(client->stringToProxy(text))};
    std::uint64_t next_number = 0;
    const auto result = run_timed_load(env.load_with(/*in_flight=*/1), next_number,
                                       locate_calls(proxies, located_kind::adapter, /*count=*/1));
    (n == 0 ? latency.muster : latency.constant).push_back(quantile(result.latencies_us, 0.5));
  });
  env.rows.push_back(std::move(latency));
}

}  // namespace muster::bench
