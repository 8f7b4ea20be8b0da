// Many agents in one process, to load one replica. Each has the product's cores of a node and of an agent, and its own
// connections, so the replica gets what real agents send. They have no disk, no HTTP and no DNS.
//
// The program prints "ready" when all agents have received the services that they follow, and a line for each warning.
// It ends with its standard input.

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <exception>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <Ice/Ice.h>

#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/grid/ice/nodes/replica_connector.hpp"
#include "muster/grid/node/node.hpp"
#include "muster/grid/node/processes/machine.hpp"
#include "muster/grid/services/agents/agent.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/strand.hpp"

namespace muster::bench {
namespace {

using grid::node::protocol::link_id;

constexpr auto instance_name = "IceGrid";
constexpr std::size_t followed_services = 2;
/// All agents share one thread. If all started at once, it would answer pings too late.
constexpr std::size_t starting_agents_max = 32;
constexpr std::int64_t ttl_ms = 3'600'000;

struct fleet_size {
  std::size_t agents{0};
  std::size_t instances_per_agent{0};
  std::size_t services{0};
};

void print_line(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

void print_warnings(const std::vector<event>& events) {
  for (const auto& entry : events) {
    if (entry.level < severity::warning) continue;
    std::string line{entry.name};
    for (const auto& [key, value] : entry.fields) line += fmt::format(" {}={}", key, value);
    print_line(line);
  }
}

std::string name_of(std::size_t agent) { return fmt::format("agent{}", agent); }

grid::catalog::host host_of(std::size_t agent) {
  return {.name = name_of(agent),
          .address = fmt::format("10.0.{}.{}", agent / 250, agent % 250 + 1),
          .id = os::random_uuid().str(),
          .role = grid::catalog::host_role::agent};
}

grid::services::agents::stored_services instances_of(std::size_t agent, const fleet_size& size) {
  grid::services::agents::stored_services out;
  for (std::size_t number = 0; number < size.instances_per_agent; ++number) {
    const auto id = fmt::format("i{}", number);
    const auto service = fmt::format("s{}", (agent * size.instances_per_agent + number) % size.services);
    const grid::catalog::service_check check{
        {.id = "service:" + id, .name = fmt::format("Service '{}' check", service), .interval_ms = ttl_ms},
        {.status = grid::catalog::health::passing, .is_initial = false}};
    out.records.push_back(
        {.instance = {.name = service, .port = 8080, .id = id, .tags = {"http", "v1"}}, .checks = {check}});
  }
  return out;
}

/// The cores of one agent.
struct machine {
  machine(std::size_t number, const fleet_size& size, prng& random, instant now)
      : node{{.facts = grid::node::processes::machine_facts(name_of(number), "/var/lib/muster-agent/node",
                                                            /*processor_sockets=*/1),
              .incarnation = os::random_uuid(),
              .is_agent = true},
             /*directories=*/{},
             random,
             now},
        agent{{.host = host_of(number), .seed = random(), .follows_small_grids = false},
              instances_of(number, size),
              os::wall_clock_ms(),
              now} {
    for (std::size_t topic = 0; topic < followed_services; ++topic) {
      agent.handle_want(fmt::format("s{}", (number * followed_services + topic) % size.services), now);
    }
  }

  grid::node::node node;
  grid::services::agents::agent agent;
  os::strand::timer timer{};
  std::size_t received_topics{0};
};

/// Drives all machines on one strand. It is never destroyed.
class fleet {
 public:
  fleet(const Ice::CommunicatorPtr& communicator, const std::string& endpoint, const fleet_size& size)
      : size_{size},
        locator_{Ice::uncheckedCast<Ice::LocatorPrx>(
            communicator->stringToProxy(fmt::format("{}/Locator:{}", instance_name, endpoint)))},
        links_{communicator,
               {instance_name},
               {[this](link_id link) { deliver(&grid::node::node::handle_connected, link); },
                [this](link_id link, grid::node::protocol::to_node message) {
                  deliver(&grid::node::node::handle_message, link, std::move(message));
                },
                [this](link_id link, std::string reason) {
                  deliver(&grid::node::node::handle_closed, link, std::move(reason));
                }}} {
    strand_.post([this] { start_more(); });
  }

 private:
  /// Each node numbers its links from 1, and the connector shares a connection between equal ids. So the connector's
  /// ids also hold the machine's number.
  [[nodiscard]] link_id to_shared(std::size_t number, link_id own) const {
    return link_id{own.value() * size_.agents + number};
  }

  template <typename Handle, typename... Arguments>
  void deliver(Handle handle, link_id shared, Arguments... arguments) {
    strand_.post([this, handle, shared, ... values = std::move(arguments)]() mutable {
      const auto number = shared.value() % size_.agents;
      const link_id own{shared.value() / size_.agents};
      (machines_[number].node.*handle)(own, std::move(values)..., os::now());
      advance(number);
    });
  }

  void start_more() {
    while (machines_.size() < size_.agents && machines_.size() - ready_count_ < starting_agents_max) {
      const auto number = machines_.size();
      machines_.emplace_back(number, size_, random_, os::now());
      strand_.post([this, number] { advance(number); });
    }
  }

  void advance(std::size_t number) {
    advance_node(number);
    advance_agent(number);
    auto& one = machines_[number];
    strand_.cancel(one.timer);
    const auto deadline = std::min(one.node.next_deadline(), one.agent.next_deadline());
    one.timer = strand_.at(deadline, [this, number] { advance(number); });
  }

  void advance_node(std::size_t number) {
    auto& one = machines_[number];
    auto effects = one.node.poll_ready(os::now());
    print_warnings(effects.events);
    for (auto& [link, message] : effects.messages) links_.send({to_shared(number, link), std::move(message)});
    for (const auto link : effects.closed_links) links_.close(to_shared(number, link));
    for (const auto& [link, replica] : effects.new_links) links_.open({to_shared(number, link), replica});
    if (effects.wants_search) search(number);
    for (auto& happened : effects.for_agent) pass_to_agent(one, std::move(happened));
  }

  /// Updates of services are dropped. An agent never answers them, and to mirror them for thousands of
  /// agents takes gigabytes and makes the thread miss pings.
  void pass_to_agent(machine& one, grid::services::agents::session_event happened) {
    using enum grid::services::agents::session_event::kind;
    if (happened.what == data) {
      const auto message = grid::services::agents::decode_to_agent(happened.content);
      const auto* update = message ? std::get_if<grid::services::agents::stamped_update>(&*message) : nullptr;
      if (update != nullptr && update->update.is_whole) count_topic(one);
      const bool is_summary = message && std::holds_alternative<grid::services::agents::summary_update>(*message);
      if (update != nullptr || is_summary) return;
    }
    one.agent.handle_session(happened, os::now());
  }

  void count_topic(machine& one) {
    if (++one.received_topics != followed_services) return;
    if (++ready_count_ == size_.agents) print_line("ready");
    start_more();
  }

  void advance_agent(std::size_t number) {
    auto& one = machines_[number];
    const auto effects = one.agent.poll_ready(os::wall_clock_ms(), os::now());
    print_warnings(effects.events);
    for (const auto& [links, content] : effects.messages) {
      for (const auto link : links) links_.send({to_shared(number, link), grid::node::protocol::agent_data{content}});
    }
    if (!effects.to_store.empty()) one.agent.handle_stored({}, os::now());
  }

  /// Makes the two calls of `grid::ice::replica_search`, which would share one connection between all machines.
  void search(std::size_t number) {
    const auto locator = locator_->ice_connectionId(name_of(number));
    const auto on_failure = [](const std::exception_ptr&) { print_line("locator_failed"); };
    const auto on_found = [this, number, locator, on_failure](const std::shared_ptr<Ice::ObjectPrx>& replica) {
      strand_.post([this, number, encoded = grid::ice::to_encoded(replica)] {
        machines_[number].node.handle_replica_found(encoded, grid::node::found_by::configuration, os::now());
        advance(number);
      });
      locator->findObjectByIdAsync(
          {"Locator", instance_name}, [](const std::shared_ptr<Ice::ObjectPrx>&) {}, on_failure);
    };
    locator->findObjectByIdAsync({"MusterReplica", instance_name}, on_found, on_failure);
  }

  const fleet_size size_;
  const std::shared_ptr<Ice::LocatorPrx> locator_;
  os::strand strand_{{.name = "fleet"}};
  grid::ice::replica_connector links_;
  prng random_{os::seeded_prng()};
  std::deque<machine> machines_;
  std::size_t ready_count_{0};
};

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  try {
    if (argc != 5) throw std::invalid_argument{"usage: bench-agents ENDPOINT AGENTS INSTANCES_PER_AGENT SERVICES"};
    const muster::bench::fleet_size size{std::stoul(argv[2]), std::stoul(argv[3]), std::stoul(argv[4])};
    if (size.agents == 0 || size.services < muster::bench::followed_services) {
      throw std::invalid_argument{"too few agents or services"};
    }
    muster::bench::fleet running{Ice::initialize(), argv[1], size};
    while (std::getchar() != EOF) {
    }
    std::_Exit(0);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "bench-agents: %s\n", error.what());
    return 1;
  }
}
