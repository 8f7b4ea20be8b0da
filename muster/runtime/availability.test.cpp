#include <gmock/gmock.h>

#include <atomic>
#include <future>

#include "muster/cluster/core/node_core.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/routing/topic.hpp"
#include "muster/runtime/programs.test.hpp"

namespace muster::cluster::testing {

/// Its codec blocks until the test opens the gate.
struct gated {
  static constexpr std::string_view message_name = "test.gated";
  static inline std::atomic<bool> is_being_read{false};
  static inline std::atomic<bool> is_gate_open{false};
};

}  // namespace muster::cluster::testing

template <>
struct muster::codec<muster::cluster::testing::gated> {
  using gated = cluster::testing::gated;
  static void write(const gated&, message::writer&) {}
  static gated read(message::reader&) {
    gated::is_being_read = true;
    gated::is_gate_open.wait(false);
    return {};
  }
};

namespace muster::cluster::testing {
namespace {

TEST(a_codec_that_blocks, does_not_starve_the_failure_detector) {
  program a{"A"};
  const program b{"B", {.seeds = {a.node->address()}}};
  const service_key<gated> key{"gated"};
  std::atomic<int> received{0};
  a.services->tell(receptionist::register_{key, a.system->spawn<gated>("", [&](gated) { ++received; })});
  ASSERT_TRUE(eventually([&] { return b.services->lookup(key).refs.size() == 1; }));
  b.services->lookup(key).refs[0].tell({});
  EXPECT_TRUE(eventually([] { return gated::is_being_read.load(); }));
  const program c{"C", {.seeds = {a.node->address()}}};
  EXPECT_TRUE(are_one_cluster(a, b, c));
  gated::is_gate_open = true;
  gated::is_gate_open.notify_all();
  EXPECT_TRUE(eventually([&] { return received == 1; }));
}

TEST(a_lone_node, whose_seed_name_resolves_to_itself_starts_a_cluster) {
  const auto port = free_port();
  const program a{
      "A",
      {.listen = fmt::format("tcp -h 127.0.0.1 -p {}", port), .seeds = {fmt::format("tcp -h localhost -p {}", port)}}};
  EXPECT_TRUE(are_one_cluster(a));
}

struct idle_actor final : actor<std::string> {
  explicit idle_actor(const std::string& = {}) {}
  void receive(context&, std::string) override {}
};

TEST(a_shutdown_after_leave, logs_no_error) {
  for (const bool waits_for_leave : {true, false}) {
    const program a{"A"};
    program b{"B", {.seeds = {a.node->address()}}};
    const singleton<std::string> boss{*b.system, b.node, *b.services, service_key<std::string>{"boss"}};
    const entities<std::string> carts{*b.system, b.node, "cart"};
    boss.host<idle_actor>();
    carts.host<idle_actor>();
    carts.tell("1", "hello");
    const topic<std::string> news{*b.services, "news"};
    ASSERT_TRUE(news.subscribe(b.system->spawn<idle_actor>("")));
    ASSERT_TRUE(eventually([&] {
      return carts.local_count() == 1 && a.services->lookup(service_key<std::string>{"boss"}).refs.size() == 1;
    }));
    std::promise<void> left;
    b.node->leave([&] { left.set_value(); });
    if (waits_for_leave) left.get_future().wait();
    b.system.reset();
    EXPECT_THAT(b.log.lines(), ::testing::Each(::testing::Not(::testing::AnyOf(::testing::HasSubstr("fail"),
                                                                               ::testing::HasSubstr("dead_letter"),
                                                                               ::testing::HasSubstr("error")))));
  }
}

}  // namespace
}  // namespace muster::cluster::testing
