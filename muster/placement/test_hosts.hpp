#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <numeric>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "muster/cluster/test_cluster.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"

namespace muster::placement::testing {

using cluster::testing::milliseconds;
using cluster::testing::seconds;
using names = std::multiset<std::string>;

struct note {
  static constexpr std::string_view message_name = "test.placement.note";
  static constexpr std::int32_t fails = -1;  ///< the `number` that makes the receiver throw
  std::int32_t number{0};
  std::string padding{};
};
inline const service_key<note> note_key{"notes"};

/// Records the actions of all instances of one entity, or of the singleton, on all nodes.
struct history {
  names running_on;  ///< the node of each living instance
  std::size_t concurrent_max{0};
  std::size_t starts{0};
  std::size_t orderly_stops{0};       ///< calls of `on_stop`
  std::vector<std::int32_t> numbers;  ///< the `number` of each received note
  std::function<void()> during_stop;  ///< runs once, in the next `on_stop`
};

class recorder final : public actor<note> {
 public:
  recorder(const std::string& key, std::string node, std::map<std::string, history>* histories)
      : node_{std::move(node)}, history_{(*histories)[key]} {
    ++history_.starts;
    history_.running_on.insert(node_);
    history_.concurrent_max = std::max(history_.concurrent_max, history_.running_on.size());
  }
  ~recorder() override { history_.running_on.erase(history_.running_on.find(node_)); }

  void receive(context&, note received) override {
    if (received.number == note::fails) throw std::runtime_error{"as requested"};
    history_.numbers.push_back(received.number);
  }
  void on_stop(context&) override {
    ++history_.orderly_stops;
    if (history_.during_stop) std::exchange(history_.during_stop, {})();
  }

 private:
  const std::string node_;
  history& history_;
};

/// A cluster in virtual time whose nodes can run a singleton and entities (the carts). All are `recorder`s.
class hosts : public ::testing::Test {
 protected:
  hosts() {
    nodes_.codecs = message::inbound_messages();
    nodes_.settings.membership.majority_delay = seconds{4};
  }

  /// Starts a node that can send to the singleton and the entities, but runs none of them until `host` is called.
  void start_sender(const std::string& name) {
    auto& process = nodes_.start(name, seeds_.empty() ? nodes_.running() : seeds_);
    singletons_.insert_or_assign(
        name, cluster::singleton{*process.system, process.handle, services(name), note_key, options_});
    carts_.insert_or_assign(name, entities<note>{*process.system, process.handle, "cart", options_});
  }
  void host(const std::string& name) {
    singletons_.at(name).host<recorder>(std::string{"singleton"}, name, &histories_);
    carts_.at(name).host<recorder>(name, &histories_);
  }
  /// Starts each node and calls `host` for it, so the first is the oldest host. Then runs until the cluster settles.
  void start_hosts(const std::vector<std::string>& host_names) {
    for (const std::string& name : host_names) {
      start_sender(name);
      host(name);
      nodes_.run(seconds{1});
    }
    nodes_.run(seconds{5});
  }
  [[nodiscard]] receptionist::handle services(const std::string& name) {
    return receptionist::start(nodes_.system(name), nodes_.at(name).handle);
  }
  [[nodiscard]] std::uint64_t dead_letters_of(const std::string& name) {
    return nodes_.system(name).dead_letters().count();
  }

  /// Sends 0, 1, 2, ... to each target for 100 ms, and returns those numbers. Calls `disrupt` after 10 ms.
  std::vector<std::int32_t> stream(const std::vector<actor_ref<note>>& targets, const std::function<void()>& disrupt) {
    std::vector<std::int32_t> numbers(200);
    std::iota(numbers.begin(), numbers.end(), 0);
    for (const std::int32_t number : numbers) {
      if (number == 20) disrupt();
      for (const auto& target : targets) target.tell({number});
      nodes_.run(std::chrono::microseconds{500});
    }
    nodes_.run(seconds{2});
    return numbers;
  }

  std::map<std::string, history> histories_;
  history& singleton_history_{histories_["singleton"]};
  placement_options options_;
  std::vector<std::string> seeds_;  // if empty, a new node uses all running nodes as its seeds
  cluster::testing::test_cluster nodes_;
  std::map<std::string, cluster::singleton<note>> singletons_;
  std::map<std::string, entities<note>> carts_;
};

}  // namespace muster::placement::testing
