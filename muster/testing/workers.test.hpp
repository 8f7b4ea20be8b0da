#pragma once

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::testing {

using namespace std::chrono_literals;
using texts = std::vector<std::string>;

struct job {
  static constexpr std::string_view message_name = "test.testing.job";
  std::chrono::seconds length{0};
  std::string pass_to{};              ///< the key of an entity that must answer too
  bool quits{false};                  ///< the worker leaves the job to a child, and stops
  actor_ref<std::string> reply_to{};  ///< gets the names of the nodes that have worked
};

struct shared_by_workers {
  texts notes;
  std::string broken_node;  ///< `on_start` throws there, after a wait
  std::map<std::string, cluster::singleton<job>> singletons;
  std::map<std::string, entities<job>> by_key;
};

class worker final : public actor<job> {
 public:
  worker(const std::string& /*key*/, std::string node, shared_by_workers* shared)
      : node_{std::move(node)}, shared_{*shared} {}
  ~worker() override { shared_.notes.push_back(node_ + " ends"); }

  void on_start(context& self) override {
    auto loading = self.run_blocking([] {});
    co_await loading;
    if (node_ == shared_.broken_node) throw std::runtime_error{"no database"};
    shared_.notes.push_back(node_ + " starts");
  }
  void receive(context& self, job request) override {
    if (std::exchange(request.quits, false)) {
      self.spawn<worker>("", std::string{}, node_, &shared_).tell(request);
      co_return self.stop();
    }
    auto work = self.sleep(request.length);
    co_await work;
    std::string names = node_;
    if (!request.pass_to.empty()) {
      auto other = self.ask(shared_.by_key.at(node_).ref(request.pass_to), job{}, 1s);
      co_await other;
      names += *other;
    }
    shared_.notes.push_back(node_ + " answers");
    request.reply_to.tell(names);
  }

 private:
  const std::string node_;
  shared_by_workers& shared_;
};

/// The nodes a, b and c, with `keep_majority`. Each hosts workers as entities, and the singleton unless it is `late_`.
class workers : public ::testing::Test, protected shared_by_workers {
 protected:
  void start(std::uint64_t seed = 1) {
    simulation_options options{.seed = seed};
    options.nodes.membership.keep_majority = true;
    options.nodes.rejoin = true;
    const auto program = [this](simulated_node& node) {
      const auto services = receptionist::start(node.system, node.cluster);
      singletons.insert_or_assign(node.name,
                                  cluster::singleton{node.system, node.cluster, services, service_key<job>{"one"}});
      by_key.insert_or_assign(node.name, entities<job>{node.system, node.cluster, "many"});
      by_key.at(node.name).host<worker>(node.name, static_cast<shared_by_workers*>(this));
      if (node.name != late_) host_singleton(node.name);
    };
    nodes_.emplace(texts{"a", "b", "c"}, program, options);
    nodes_->advance(15s);
    notes.clear();
  }
  void host_singleton(const std::string& node) {
    singletons.at(node).host<worker>(std::string{}, node, static_cast<shared_by_workers*>(this));
  }
  /// Asks the singleton. Returns "-" for an error.
  std::string ask(const std::string& from, job request = {}) {
    return nodes_->ask(from, singletons.at(from).ref(), std::move(request), 1s).value_or("-");
  }
  void begin_job(std::chrono::seconds length) {
    singletons.at("c").tell({length});
    nodes_->advance(100ms);
  }
  [[nodiscard]] std::string key_on(const std::string& node) const {
    for (int key = 0; key < 1000; ++key) {
      if (by_key.at("c").node_of(std::to_string(key)).value().name == node) return std::to_string(key);
    }
    throw std::runtime_error{"no key is on " + node};
  }

  std::string late_;
  std::optional<simulated_cluster> nodes_;
};

}  // namespace muster::testing
