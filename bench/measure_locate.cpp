#include <array>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"
#include "bench/nodes.hpp"

namespace muster::bench {

namespace {

constexpr std::uint64_t name_count = 1000;

// A process that answers locate requests: Muster's registry, IceGrid's registry, or the *constant servant*, which
// answers every request with the same proxy. The process is idle unless it is being measured.
struct locate_service {
  std::unique_ptr<registry> replica;          // null for the constant servant
  std::unique_ptr<process> constant_process;  // null for a registry
  std::vector<std::unique_ptr<process>> nodes;
  std::vector<double> processor_us;  // the process's CPU time per request, one sample for each round
  std::vector<std::shared_ptr<Ice::LocatorPrx>> proxies;
  std::uint64_t next_number = 0;  // of the next request; requests are numbered consecutively across all rounds

  [[nodiscard]] process& child() { return replica ? replica->child() : *constant_process; }
  [[nodiscard]] std::vector<double>& samples(row& line) const {
    return replica ? column(line, replica->contender()) : line.constant;
  }
};

void register_names(const registry& master, located_kind kind) {
  switch (kind) {
    case located_kind::object: fill_objects(master, name_count); break;
    case located_kind::adapter: fill_adapters(master, name_count); break;
    case located_kind::group: {
      const Ice::CommunicatorHolder client{make_client(master.tls())};
      run_all(name_count * 3, /*in_flight=*/128,
              register_member_calls(locator_registries(client.communicator(), master, client_connections)));
      break;
    }
  }
}

locate_service start_constant_servant(context& env, const Ice::CommunicatorPtr& client) {
  locate_service service;
  const auto port = free_port();
  service.constant_process = std::make_unique<process>(
      std::vector<std::string>{env.settings.programs.own_program, "--constant-servant", fmt::to_string(port)},
      env.folder.make("constant") / "log");
  for (int n = 0; n < client_connections; ++n) {
    const auto proxy_text = fmt::format("Bench/Locator:tcp -h 127.0.0.1 -p {}", port);
    service.proxies.push_back(Ice::uncheckedCast<Ice::LocatorPrx>(
        client->stringToProxy(proxy_text)->ice_connectionId(fmt::format("constant-{}", n))));
  }
  const auto deadline = clock::now() + std::chrono::seconds{20};
  for (;;) {
    try {
      service.proxies.front()->ice_ping();
      return service;
    } catch (const Ice::Exception&) {
      if (clock::now() > deadline) throw;
    }
  }
}

std::vector<locate_service> start_locate_services(context& env, const Ice::CommunicatorPtr& client, located_kind kind,
                                                  bool with_constant_servant) {
  std::vector<locate_service> services;
  for (const auto contender : env.settings.products) {
    auto grid = start_grid(env.settings.programs, contender, env.folder, /*slaves=*/0, env.tls);
    register_names(*grid.master, kind);
    locate_service service;
    service.replica = std::move(grid.master);
    service.proxies = locators(client, *service.replica, client_connections);
    services.push_back(std::move(service));
  }
  if (with_constant_servant) services.push_back(start_constant_servant(env, client));
  return services;
}

std::vector<locate_service> start_services_with_application(context& env, const Ice::CommunicatorPtr& client,
                                                            const application_shape& shape) {
  std::vector<locate_service> services;
  for (const auto contender : env.settings.products) {
    auto deployment = start_servers(env.settings.programs, contender, env.folder, shape);
    auto& service = services.emplace_back();
    service.replica = std::move(deployment.master);
    service.nodes = std::move(deployment.nodes);
    service.proxies = locators(client, *service.replica, client_connections);
  }
  services.push_back(start_constant_servant(env, client));
  return services;
}

void compare_rates(context& env, std::vector<locate_service>& services, located_kind kind, std::uint64_t count,
                   std::string_view label, std::vector<target> targets) {
  row rate{
      .measurement = "locate", .label = fmt::format("locate {}", label), .unit = "1/s", .targets = std::move(targets)};
  interleaved(env.settings.rounds, services.size(), [&](std::size_t n) {
    auto& service = services[n];
    const auto first_number = service.next_number;
    const auto before = service.child().processor_time();
    const auto result = run_timed_load(env.load_with(/*in_flight=*/128), service.next_number,
                                       locate_calls(service.proxies, kind, count));
    const std::chrono::duration<double, std::micro> processor_time = service.child().processor_time() - before;
    service.samples(rate).push_back(result.per_second);
    service.processor_us.push_back(processor_time.count() / static_cast<double>(service.next_number - first_number));
  });
  row cost{.measurement = "locate", .label = fmt::format("processor time to locate {}", label), .unit = "µs"};
  for (auto& service : services) service.samples(cost) = service.processor_us;
  env.rows.push_back(std::move(rate));
  env.rows.push_back(std::move(cost));
}

void measure_rate(context& env, located_kind kind, std::string_view label, std::vector<target> targets) {
  const Ice::CommunicatorHolder client{make_client(env.tls)};
  auto services = start_locate_services(env, client.communicator(), kind, /*with_constant_servant=*/env.tls == nullptr);
  compare_rates(env, services, kind, name_count, label, std::move(targets));
}

}  // namespace

// In the targets below, `times_stock` compares Muster with IceGrid's registry, and `times_constant` compares it with
// the constant servant.

void measure_locate_object(context& env) {
  measure_rate(env, located_kind::object, "a well-known object",
               {at_least(1.9, times_stock), at_least(0.9, times_constant)});
}

void measure_locate_with_tls(context& env) {
  measure_rate(env, located_kind::object, "a well-known object", {at_least(1.5, times_stock)});
}

void measure_locate_adapter(context& env) {
  measure_rate(env, located_kind::adapter, "a dynamically registered adapter",
               {at_least(1.9, times_stock), at_least(0.9, times_constant)});
}

void measure_locate_group(context& env) {
  measure_rate(env, located_kind::group, "a dynamic replica group of 3", {at_least(2.5, times_stock)});
}

void measure_locate_running(context& env) {
  const application_shape shape{.servers = 20, .adapters = 200};
  const Ice::CommunicatorHolder client{make_client()};
  auto services = start_services_with_application(env, client.communicator(), shape);
  compare_rates(env, services, located_kind::adapter, shape.adapters, "an adapter of a running server",
                {at_least(4, times_stock), at_least(0.85, times_constant)});
  row latency{.measurement = "latency",
              .label = "locate an adapter of a running server, 1 in flight, p50",
              .unit = "µs",
              .targets = {at_most(0.5, times_stock)}};
  interleaved(env.settings.rounds, services.size(), [&](std::size_t n) {
    auto& service = services[n];
    const auto calls = locate_calls(service.proxies, located_kind::adapter, shape.adapters);
    service.samples(latency).push_back(
        quantile(run_timed_load(env.load_with(/*in_flight=*/1), service.next_number, calls).latencies_us, 0.5));
  });
  env.rows.push_back(std::move(latency));
}

void measure_locate_balanced(context& env) {
  const auto measure = [&](std::string_view label, const std::shared_ptr<IceGrid::LoadBalancingPolicy>& policy) {
    constexpr std::uint64_t groups = 60;
    const Ice::CommunicatorHolder client{make_client()};
    auto services = start_services_with_application(
        env, client.communicator(), {.nodes = 3, .servers = 3, .adapters = 3 * groups, .policy = policy});
    compare_rates(env, services, located_kind::group, groups, label, {at_least(2.5, times_stock)});
  };
  // Each policy's first argument, "1", limits a reply to one member of the replica group. The adaptive policy's second
  // argument makes it compare the nodes by their 1-minute load average.
  measure("a round-robin group of 3", std::make_shared<IceGrid::RoundRobinLoadBalancingPolicy>("1"));
  measure("an adaptive group of 3", std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>("1", "1"));
}

void measure_latency(context& env) {
  const Ice::CommunicatorHolder client{make_client()};
  auto services =
      start_locate_services(env, client.communicator(), located_kind::object, /*with_constant_servant=*/true);
  struct latency_rows {
    std::size_t in_flight;
    row p50, p99, p999;
  };
  const auto make_latency_rows = [](std::size_t in_flight) {
    const auto make_row = [&](std::string_view percentile) {
      return row{.measurement = "latency",
                 .label = fmt::format("locate, {} in flight, {}", in_flight, percentile),
                 .unit = "µs"};
    };
    return latency_rows{in_flight, make_row("p50"), make_row("p99"), make_row("p99.9")};
  };
  std::array rows_by_load{make_latency_rows(1), make_latency_rows(16), make_latency_rows(256)};
  rows_by_load.front().p50.targets = {at_most(0.85, times_stock)};
  for (auto& load : rows_by_load) {
    interleaved(env.settings.rounds, services.size(), [&](std::size_t n) {
      auto& service = services[n];
      const auto result = run_timed_load(env.load_with(load.in_flight), service.next_number,
                                         locate_calls(service.proxies, located_kind::object, name_count));
      const auto add = [&](row& line, double fraction) {
        service.samples(line).push_back(quantile(result.latencies_us, fraction));
      };
      add(load.p50, 0.5);
      add(load.p99, 0.99);
      add(load.p999, 0.999);
    });
    for (auto* line : {&load.p50, &load.p99, &load.p999}) env.rows.push_back(std::move(*line));
  }
}

}  // namespace muster::bench
