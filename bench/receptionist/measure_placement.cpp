#include <set>
#include <thread>

#include "bench/heap_in_use.hpp"
#include "bench/receptionist/counting_cluster.hpp"
#include "bench/receptionist/followed_keys.hpp"
#include "bench/receptionist/measures.hpp"
#include "muster/placement/entities.hpp"

namespace muster::bench {
namespace {

class counting_entity final : public actor<work> {
 public:
  counting_entity(const std::string&, std::atomic<std::size_t>* received) : received_{*received} {}
  void receive(context&, work) override { ++received_; }

 private:
  std::atomic<std::size_t>& received_;
};

/// Sends to an entity by its key, so that the time of each message includes the lookup of the key.
struct keyed_sender {
  entities<work> carts;
  void tell(work item) const { carts.tell("4711", item); }
};

/// Makes every node except the first a host of entities. Returns the first node's `entities` once that node knows
/// all hosts.
entities<work> start_carts(counting_cluster& group) {
  for (std::size_t i = 1; i < group.nodes.size(); ++i) {
    entities<work>{group.nodes[i].system(), group.nodes[i].node(), "cart"}.host<counting_entity>(&group.received);
  }
  entities<work> carts{group.nodes[0].system(), group.nodes[0].node(), "cart"};
  poll_until([&] {
    std::set<std::optional<actor_node>> hosts;
    for (int key = 0; key < 100; ++key) hosts.insert(carts.node_of(std::to_string(key)));
    return !hosts.contains(std::nullopt) && hosts.size() == group.nodes.size() - 1;
  });
  return carts;
}

double bytes_per_entity(std::size_t count) {
  counting_cluster group{4};
  const auto carts = start_carts(group);
  const auto actor_count = [&] {
    std::size_t sum = 0;
    for (muster_node& member : group.nodes) sum += member.system().actor_count();
    return static_cast<double>(sum);
  };
  const double bytes_before = heap_in_use();
  const double actors_before = actor_count();
  for (std::size_t key = 1; key <= count; ++key) {
    carts.tell(std::to_string(key), {});
    if (key % 1000 == 0) poll_until([&] { return group.received == key; });
  }
  return (heap_in_use() - bytes_before) / (actor_count() - actors_before);
}

double failover_ms(receptionist_context& env, bool keep_majority) {
  peer_group nodes{env, side::muster, /*count=*/3,
                   keep_majority ? std::vector<std::string>{"--keep-majority"} : std::vector<std::string>{}};
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].ask("host");  // every node offers to run the singleton
  // The other nodes notice the kill quickly because their connections are refused. But with keep_majority they ignore
  // refusals from a member that has just joined, so wait first.
  // tidy: allow, because no event reports when a member is no longer new
  if (keep_majority) std::this_thread::sleep_for(muster_node_options::majority_delay);
  nodes[2].ask("singleton a");  // waits until the singleton answers from node a, which is `nodes[0]`
  const auto start_ns = now_ns();
  nodes[0].child().kill();
  return static_cast<double>(nodes[2].ask("singleton b").at(0) - start_ns) / 1e6;
}

}  // namespace

void measure_entities(receptionist_context& env) {
  const std::size_t count = env.scaled(100'000);
  env.rows.push_back({.measurement = "entities",
                      .label = fmt::format("memory per entity, with {} entities on three nodes", count),
                      .unit = "bytes",
                      .muster = {bytes_per_entity(count)},
                      .targets = {at_most(1024, absolute)}});
  counting_cluster group{2};
  const auto direct = message::remote_ref_of<work>(group.nodes[0].system().kernel(),
                                                   group.spawn_counter(/*node_index=*/1, "counter").address());
  group.compare(env, {.measurement = "entities", .label = "a message to an entity on another node", .unit = "ns"},
                keyed_sender{start_carts(group)}, direct);
}

void measure_singleton(receptionist_context& env) {
  for (const bool keep_majority : {false, true}) {
    row line{.measurement = "singleton",
             .label = fmt::format("kill -9 of a singleton's node → it answers again{}",
                                  keep_majority ? ", with keep-majority" : ""),
             .unit = "ms",
             .targets = {at_most(100, absolute)}};
    for (int i = 0; i < env.rounds; ++i) line.muster.push_back(failover_ms(env, keep_majority));
    env.rows.push_back(std::move(line));
  }
}

}  // namespace muster::bench
