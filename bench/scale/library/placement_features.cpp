// Entities and singletons. A row's time is that of all nodes together.
#include <atomic>
#include <thread>
#include <variant>

#include "bench/heap_in_use.hpp"
#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/placement/stop_notice.hpp"

namespace muster::bench::scale {
namespace {

using carts = entities<std::variant<job, query>>;

/// Counts each job, and answers each query.
struct cart : actor_of<job, query> {
  explicit cart(const std::string& /*key*/) {}
  void receive(const job&) { events.count(); }
  int receive(query) { return 1; }
};

/// Counts each job, and its stop notice.
struct saving_cart : actor_of<job, stop_notice> {
  explicit saving_cart(const std::string& /*key*/) {}
  void receive(const job&) { events.count(); }
  void receive(stop_notice) { events.count(); }
};

/// Sends a job to each of the first `count` entities, and waits until all are handled.
template <typename T>
void visit_all(const entities<T>& kind, std::size_t count) {
  in_bursts(count, [&](std::size_t key) { kind.tell(std::to_string(key), job{}); });
}

/// Asks one of `count` entities every few milliseconds, without waiting for the answers in between.
class steady_caller {
 public:
  steady_caller(node& home, const carts& kind, std::size_t count)
      : thread_{[=, this, &home](const std::stop_token& stop) {
          for (std::size_t key = 0; !stop.stop_requested(); key = (key + 1) % count) {
            answers_.push_back(home.system().ask(kind.ref(std::to_string(key)), query{}));
            std::this_thread::sleep_for(std::chrono::milliseconds{5});  // tidy: allow, because this sets the rate
          }
        }} {}

  /// Stops asking, and waits for the remaining answers. Call it once.
  [[nodiscard]] double finish_with_failure_count() {
    thread_ = {};
    return static_cast<double>(std::ranges::count_if(answers_, [](auto& answer) { return !answer.get(); }));
  }

 private:
  std::vector<std::future<result<int>>> answers_;
  std::jthread thread_;
};

void measure_entities(const meter& rows, std::size_t size) {
  node& home = start_node();
  const entities<job> plain{home, "plain", {.idle_timeout = distant}};
  plain.host<cart>();
  const double heap_before = heap_in_use();
  rows.each("the first message to an entity", size, [&] { visit_all(plain, size); });
  rows.row("memory of an entity", "bytes", [&] { return (heap_in_use() - heap_before) / static_cast<double>(size); });
  rows.each("a further message", size, [&] { visit_all(plain, size); });
  rows.idle("idle");
  rows.each("shut down, for each entity", size, [&] { shut_down(home); });

  const entities<job> brief{start_node(), "brief", {.idle_timeout = std::chrono::milliseconds{500}}};
  brief.host<cart>();
  rows.each("start an entity, and stop it when it is idle", size, [&] {
    visit_all(brief, size);
    await_state([&] { return brief.local_count() == 0; });
  });
}

void measure_stop_notices(const meter& rows, std::size_t size) {
  node& home = start_node();
  const entities<job> saving{home, "cart", {.idle_timeout = distant}};
  saving.host<saving_cart>();
  visit_all(saving, size);
  rows.each("shut down, for each entity", size, [&] { events.await(size, [&] { shut_down(home); }); });
}

void measure_handoff(const meter& rows, std::size_t size) {
  node& first = start_node();
  node& second = join_node(first);
  const carts on_first{first, "cart", {.idle_timeout = distant}};
  const carts on_second{second, "cart", {.idle_timeout = distant}};
  on_first.host<cart>();
  rows.each("the first message from another node", size, [&] { visit_all(on_second, size); });
  steady_caller caller{second, on_second, size};
  rows.each("a second host takes half, and each entity gets a message", size, [&] {
    on_second.host<cart>();
    await_state([&] { return on_first.local_count() < size * 3 / 4; });
    visit_all(on_second, size);
  });
  rows.each("the first host shuts down, and each entity gets a message", size, [&] {
    shut_down(first);
    visit_all(on_second, size);
  });
  rows.row("asks that have failed meanwhile", "asks", [&] { return caller.finish_with_failure_count(); });
}

void measure_singletons(const meter& rows, std::size_t size) {
  node& first = start_node();
  node& second = join_node(first);
  std::vector<actor_ref<job>> refs;
  const auto tell_all = [&] { in_bursts(size, [&](std::size_t number) { refs[number].tell({}); }); };
  rows.each("host a singleton on two nodes, and tell it", size, [&] {
    while (refs.size() < size) {
      const cluster_key<job> key{fmt::format("office-{}", refs.size())};
      cluster::singleton{first, key}.host<worker>();
      const cluster::singleton on_second{second, key};
      on_second.host<worker>();
      refs.push_back(on_second.ref());
    }
    tell_all();
  });
  rows.idle("idle");
  rows.each("hand off a singleton, and tell it", size, [&] {
    shut_down(first);
    tell_all();
  });
}

/// One node's handles of a singleton and of a kind of entities.
struct placed_actors {
  static constexpr std::size_t entity_count = 1000;

  placed_actors(const node& home, const placement_options& options)
      : office{home, jobs, options}, spread{home, "cart", options} {}

  /// Whether both nodes know the host of each actor, and name the same one.
  [[nodiscard]] bool agrees_with(const placed_actors& other) const {
    for (std::size_t key = 0; key < entity_count; ++key) {
      const auto host = spread.node_of(std::to_string(key));
      if (!host || host != other.spread.node_of(std::to_string(key))) return false;
    }
    return office.location() && office.location() == other.office.location();
  }

  cluster::singleton<job> office;
  entities<job> spread;
};

/// The messages come from a further node, which hosts nothing.
template <bool AllowsSplitBrain>
void measure_hosts(const meter& rows, std::size_t size) {
  constexpr std::size_t burst_size = placed_actors::entity_count;
  const placement_options options{.allows_split_brain = AllowsSplitBrain};
  node& caller = start_node();
  const placed_actors targets{caller, options};
  std::vector<placed_actors> hosts;
  const auto agrees = [&](const placed_actors& host) { return host.agrees_with(targets); };
  // The hosts come one at a time, so that their votes cannot overload a small machine.
  while (hosts.size() < size) {
    hosts.emplace_back(join_node(caller), options).office.host<worker>();
    hosts.back().spread.host<cart>();
    poll_until([&] { return std::ranges::all_of(hosts, agrees); }, std::chrono::milliseconds{20});
  }
  rows.idle("idle", growth::linear);
  const auto measure = [&](std::string_view label, const meter::action& burst) {
    rows.row(label, "µs", [&] { return rows.time_per_call_us(burst) / burst_size; });
  };
  measure("a message to a singleton", [&] { in_bursts(burst_size, [&](std::size_t) { targets.office.tell({}); }); });
  measure("a message to an entity", [&] { visit_all(targets.spread, burst_size); });
}

}  // namespace

std::vector<feature> placement_features() {
  return {{"entities", 20'000, "entities on one node", measure_entities},
          {"stop-notices", 20'000, "entities that accept the stop notice", measure_stop_notices},
          {"handoff", 50'000, "entities that move to another host", measure_handoff},
          {"singletons", 20, "singletons on two hosts", measure_singletons},
          {"majority", 2, "hosts of a singleton and of 1,000 entities", measure_hosts<false>},
          {"split-brain", 2, "such hosts with allows_split_brain", measure_hosts<true>}};
}

}  // namespace muster::bench::scale
