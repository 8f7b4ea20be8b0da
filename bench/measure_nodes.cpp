#include <stdexcept>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"
#include "bench/nodes.hpp"

namespace muster::bench {

namespace {

double duration_ms(const std::function<void()>& work) {
  const auto start_time = clock::now();
  work();
  return std::chrono::duration<double, std::milli>{clock::now() - start_time}.count();
}

row duration_row(std::string measurement, std::string label, target goal) {
  return {.measurement = std::move(measurement), .label = std::move(label), .unit = "ms", .targets = {goal}};
}

void locate_adapter(Ice::LocatorPrx& locator, std::uint64_t number) {
  if (!locator.findAdapterById(adapter_name(number))) throw std::runtime_error{"an adapter has no endpoints"};
}

// The rows of the result table for an idle registry or an idle node. Each row has figures for Muster and for IceGrid.
class idle_rows {
 public:
  idle_rows(std::string_view program, std::chrono::seconds length)
      : memory_{"node-idle", fmt::format("idle {}: resident memory", program), "MiB"},
        threads_{"node-idle", fmt::format("idle {}: threads", program), "threads"},
        cpu_time_{duration_row("node-idle", fmt::format("idle {}: processor time in {} s", program, length.count()),
                               at_most(50, absolute))} {
    memory_.targets = threads_.targets = {at_most(1.1, times_stock)};
  }

  // Stores the child's processor time with a minus sign. `end` adds its own reading, so the sum is the time in between.
  void begin(product contender, const process& child) { column(cpu_time_, contender).push_back(-processor_ms(child)); }

  void end(product contender, const process& child) {
    column(cpu_time_, contender).back() += processor_ms(child);
    const auto usage = child.memory();
    column(memory_, contender)
        .push_back(static_cast<double>(usage.anonymous_bytes + usage.mapped_bytes) / (1024 * 1024));
    column(threads_, contender).push_back(static_cast<double>(child.thread_count()));
  }

  void append_to(std::vector<row>& rows) const { rows.insert(rows.end(), {memory_, threads_, cpu_time_}); }

 private:
  static double processor_ms(const process& child) {
    return std::chrono::duration<double, std::milli>{child.processor_time()}.count();
  }

  row memory_;
  row threads_;
  row cpu_time_;
};

}  // namespace

void measure_stalled_node(context& env) {
  const int timeout_ms = env.settings.quick ? 500 : 5000;
  const auto goal = at_most(50, absolute);
  auto locate = duration_row("node-stalled", "a node paused with SIGSTOP: locate its active adapter", goal);
  auto query = duration_row("node-stalled", "a node paused with SIGSTOP: state of a server on another node", goal);
  for (const auto contender : env.settings.products) {
    const Ice::CommunicatorHolder client{make_client()};
    const auto deployment =
        start_servers(env.settings.programs, contender, env.folder, {.nodes = 2, .servers = 2, .adapters = 2});
    const auto admin =
        admins(client.communicator(), *deployment.master, /*connections=*/1).front()->ice_invocationTimeout(timeout_ms);
    const auto locator = locators(client.communicator(), *deployment.master, /*connections=*/1)
                             .front()
                             ->ice_invocationTimeout(timeout_ms);
    const auto measure = [&](row& line, const std::function<void()>& call) {
      try {
        column(line, contender).push_back(duration_ms(call));
      } catch (const Ice::InvocationTimeoutException&) {
        column(line, contender).push_back(timeout_ms);
        line.remark += fmt::format("{}{} timed out", line.remark.empty() ? "" : "; ", to_text(contender));
      }
    };
    deployment.nodes.front()->suspend();
    // The suspended node never answers this ping. So the two calls below reach a registry that is waiting for the node.
    admin->pingNodeAsync(node_name(0), [](bool) {}, [](const std::exception_ptr&) {});
    measure(query, [&] { admin->getServerState(server_name(1)); });
    measure(locate, [&] { locate_adapter(*locator, 0); });
  }
  env.rows.insert(env.rows.end(), {locate, query});
}

void measure_activation(context& env) {
  const std::uint64_t count = env.settings.quick ? 20 : 200;
  auto one_server = duration_row("node-activate", "activate a server on demand", at_most(1.1, times_stock));
  auto all_servers =
      duration_row("node-activate", fmt::format("activate {} servers at once", count), at_most(0.7, times_stock));
  interleaved(env.settings.rounds, env.settings.products.size(), [&](std::size_t n) {
    const auto contender = env.settings.products[n];
    const Ice::CommunicatorHolder client{make_client()};
    const auto deployment = start_nodes(env.settings.programs, contender, env.folder, /*count=*/1);
    const auto admin = admins(client.communicator(), *deployment.master, /*connections=*/1).front();
    const auto proxies = locators(client.communicator(), *deployment.master, /*connections=*/4);
    admin->addApplication(make_application(env.settings.programs, {.servers = count, .adapters = count}));
    std::vector<double> times_ms(count / 10);
    for (std::size_t server = 0; server < times_ms.size(); ++server) {
      times_ms[server] = duration_ms([&] { locate_adapter(*proxies.front(), server); });
      admin->stopServer(server_name(server));
    }
    column(one_server, contender).push_back(median(times_ms));
    const auto calls = locate_calls(proxies, located_kind::adapter, count);
    column(all_servers, contender).push_back(duration_ms([&] { run_all(count, /*in_flight=*/count, calls); }));
    deployment.nodes.front()->stop();  // ends the servers now, so that they do not disturb the next measurement
  });
  env.rows.insert(env.rows.end(), {one_server, all_servers});
}

void measure_deployment(context& env) {
  const std::uint64_t count = env.settings.quick ? 100 : 1000;
  const auto application = make_application(env.settings.programs, {.servers = count, .adapters = count});
  auto restart_time =
      duration_row("node-deploy", fmt::format("time until a restarted registry with {} servers answers", count),
                   at_most(1.1, times_stock));
  interleaved(env.settings.rounds, env.settings.products.size(), [&](std::size_t n) {
    const auto contender = env.settings.products[n];
    const Ice::CommunicatorHolder client{make_client()};
    const auto deployment = start_nodes(env.settings.programs, contender, env.folder, /*count=*/1);
    const auto admin = admins(client.communicator(), *deployment.master, /*connections=*/1).front();
    admin->addApplication(application);
    deployment.master->stop();
    column(restart_time, contender).push_back(duration_ms([&] { deployment.master->start_and_wait(); }));
  });
  env.rows.push_back(std::move(restart_time));
}

void measure_idle(context& env) {
  const std::chrono::seconds length{env.settings.quick ? 1 : 20};
  idle_rows registries{"registry", length};
  idle_rows nodes{"node", length};
  std::vector<node_grid> deployments;
  deployments.reserve(env.settings.products.size());
  for (const auto contender : env.settings.products) {
    deployments.push_back(start_servers(env.settings.programs, contender, env.folder, {}));
  }
  for (const auto& deployment : deployments) {
    registries.begin(deployment.master->contender(), deployment.master->child());
    nodes.begin(deployment.master->contender(), *deployment.nodes.front());
  }
  std::this_thread::sleep_for(length);  // tidy: allow, because idle time is measured
  for (const auto& deployment : deployments) {
    registries.end(deployment.master->contender(), deployment.master->child());
    nodes.end(deployment.master->contender(), *deployment.nodes.front());
  }
  registries.append_to(env.rows);
  nodes.append_to(env.rows);
}

}  // namespace muster::bench
