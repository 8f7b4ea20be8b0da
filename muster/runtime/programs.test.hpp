#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/muster.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"

namespace muster::cluster::testing {

using namespace std::chrono_literals;

inline constexpr std::chrono::seconds generous_timeout{30};

using tests::eventually;
using tests::free_port;

inline std::shared_ptr<actor_executor> make_pool() {
  auto pool = os::actor_pool::make({.threads = 2});
  EXPECT_TRUE(pool);
  return *pool;
}

/// A program in a cluster: an actor system, a node and a receptionist.
class program {
 public:
  explicit program(const std::string& name, join_options settings = {},
                   std::shared_ptr<actor_executor> runs_on = make_pool())
      : system{
            std::make_unique<actor_system>("shop", actor_system_options{.runs_on = std::move(runs_on), .log = &log})} {
    settings.name = name;
    auto cluster_node = try_join(*system, std::move(settings));
    EXPECT_TRUE(cluster_node) << (cluster_node ? "" : cluster_node.error().message);
    if (!cluster_node) return;
    node = *std::move(cluster_node);
    services = std::make_unique<receptionist::handle>(receptionist::start(*system, node));
  }
  program(const program&) = delete;
  program& operator=(const program&) = delete;
  ~program() = default;

  [[nodiscard]] std::size_t member_count() const { return node->members()->members.size(); }
  [[nodiscard]] bool can_reach(const std::string& name) const {
    for (const auto& peer : node->members()->members) {
      if (peer.node.name == name) return peer.is_reachable;
    }
    return false;
  }

  tests::event_recorder log;  // declared first, so that it outlives `system`
  std::unique_ptr<actor_system> system;
  std::shared_ptr<cluster::node> node;
  std::unique_ptr<receptionist::handle> services;
};

/// Waits until all programs have joined and see each other.
template <typename... Programs>
[[nodiscard]] bool are_one_cluster(const Programs&... programs) {
  return eventually([&] {
    return ((programs.member_count() == sizeof...(programs)) && ...) &&
           ((programs.node->members()->phase == phase::joined) && ...);
  });
}

}  // namespace muster::cluster::testing
