#pragma once

#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/routing/topic.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::testing {

using namespace std::chrono_literals;

struct page {
  static constexpr std::string_view message_name = "test.testing.page";
  using reply = std::string;  ///< the node that has printed it
  int number{0};
  std::chrono::milliseconds takes{0};
  std::string text{};
};
inline const service_key<page> printer_key{"printers"};
inline const service_key<page> chief_key{"chief"};

using printed_pages = std::map<std::string, std::vector<int>>;

struct printer : actor_of<page> {
  printer(const std::string& /*key*/, std::string node_name, printed_pages* all)
      : node{std::move(node_name)}, printed{*all} {}
  awaitable<std::string> receive(context& self, page wanted) {
    auto printing = self.sleep(wanted.takes);
    co_await printing;
    printed[node].push_back(wanted.number);
    co_return node;
  }
  std::string node;
  printed_pages& printed;
};

/// The servers a, b and c have long had a printer each: under a key, at a path and in a topic. They also host printers
/// as entities and as a singleton. Any other node runs nothing.
class servers_and_callers : public ::testing::Test {
 protected:
  void start_servers(duration age = 15s) {
    const auto program = [this](simulated_node& node) {
      const service_host host{node.system, node.cluster};
      if (node.name.size() != 1) return;
      const auto own = host.offer(printer_key, host.spawn<printer>("printer", std::string{}, node.name, &printed_));
      ASSERT_TRUE(topic<page>(host.receptionist(), "pages").subscribe(own));
      const entities<page> trays{node.system, node.cluster, "trays", tray_options_};
      trays_of_.insert_or_assign(node.name, trays);
      if (tray_hosts_.empty() || tray_hosts_.contains(node.name)) trays.host<printer>(node.name, &printed_);
      cluster::singleton{node.system, node.cluster, host.receptionist(), chief_key}.host<printer>(std::string{},
                                                                                                  node.name, &printed_);
    };
    nodes_.emplace(std::vector<std::string>{"a", "b", "c"}, program, options_);
    nodes_->advance(age);
  }
  service_host host_of(const std::string& name) { return {(*nodes_)[name].system, (*nodes_)[name].cluster}; }
  service_host add_caller(const std::string& name, bool is_guest) {
    if (!nodes_) start_servers();
    is_guest ? nodes_->add_guest(name) : nodes_->add(name);
    return host_of(name);
  }
  result<listing<page>> find_printers(const service_host& host) {
    return nodes_->wait_for(host.receptionist().find_complete(printer_key));
  }
  static actor_ref<page> printer_on(const service_host& host, const std::string& server) {
    return host.receptionist().lookup(printer_key).all_refs[static_cast<std::size_t>(server.front() - 'a')];
  }
  void stop(const service_host& host) {
    host.system().begin_shutdown();
    ASSERT_TRUE(nodes_->run_until([&] { return host.system().kernel()->has_stopped(); }, 10s));
  }
  /// The key of an entity on this server.
  [[nodiscard]] std::string tray_key_on(const std::string& server) const {
    for (int key = 0;; ++key) {
      if (trays_of_.at(server).node_of(std::to_string(key)).value().name == server) return std::to_string(key);
    }
  }
  [[nodiscard]] std::size_t printed_count() {
    return printed_["a"].size() + printed_["b"].size() + printed_["c"].size();
  }

  simulation_options options_;
  placement_options tray_options_;
  std::set<std::string> tray_hosts_;  // if empty, all servers
  std::map<std::string, entities<page>> trays_of_;
  printed_pages printed_;
  std::optional<simulated_cluster> nodes_;
};

/// For the tests that run with a member and with a guest as the caller. The parameter is true for a guest.
class servers_and_either_caller : public servers_and_callers, public ::testing::WithParamInterface<bool> {};
inline std::string caller_kind(const ::testing::TestParamInfo<bool>& run) { return run.param ? "guest" : "member"; }

}  // namespace muster::testing
