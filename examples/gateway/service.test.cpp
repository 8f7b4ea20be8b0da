// Runs the splitter and the workers in a simulated cluster, in virtual time and without sockets.
#include <gtest/gtest.h>

#include "muster/testing/simulated_cluster.hpp"
#include "splitter.hpp"
#include "worker.hpp"

namespace primes {
namespace {

using namespace std::chrono_literals;

class service : public testing::Test {
 protected:
  service() { nodes_.advance(5s); }

  void start(muster::testing::simulated_node& node) {
    const muster::service_host host{node.system, node.cluster};
    if (node.name != "gateway") return offer_worker(host);
    splitter_ = host.spawn<splitter>("splitter");
  }
  muster::result<std::int64_t> count(std::int64_t end) { return nodes_.ask("gateway", splitter_, count_below{end}); }

  muster::actor_ref<count_below> splitter_;
  muster::testing::simulated_cluster nodes_{{"gateway", "anna", "bert"}, [this](auto& node) { start(node); }};
};

TEST_F(service, counts_each_prime_once) {
  EXPECT_EQ(count(0), 0);
  EXPECT_EQ(count(3), 1);
  EXPECT_EQ(count(1000), 168);
}

TEST_F(service, answers_while_a_worker_shuts_down) {
  nodes_["anna"].system.begin_shutdown();
  for (int i = 0; i < 20; ++i) EXPECT_EQ(count(100), 25);
}

TEST_F(service, fails_without_workers_and_recovers_with_one) {
  nodes_.kill("anna");
  nodes_.kill("bert");
  EXPECT_FALSE(count(100));
  nodes_.restart("anna");
  nodes_.advance(30s);
  EXPECT_EQ(count(100), 25);
}

TEST(a_count, ends_when_it_is_cancelled) {
  const std::stop_source cancellation;
  cancellation.request_stop();
  EXPECT_EQ(count_primes({0, INT64_MAX}, cancellation.get_token()), std::nullopt);
}

}  // namespace
}  // namespace primes
