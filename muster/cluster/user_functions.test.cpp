#include <stdexcept>

#include "muster/cluster/test_cluster.hpp"

/// A node survives exceptions from user code.
namespace muster::cluster::testing {
namespace {

/// Checks that node A still accepts registrations and detects a killed peer.
void expect_alive(test_cluster& cluster) {
  cluster.add("A", "still-here");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("still-here", /*count=*/1); }, seconds{1}));
  cluster.kill("C");
  EXPECT_TRUE(
      cluster.run_until([&] { return cluster.at("A").count(member_event_kind::unreachable, "C") == 1; }, seconds{1}));
}

TEST(a_posted_function, that_throws_fails_its_future_and_the_node_keeps_running) {
  test_cluster cluster;
  cluster.start_all(3);
  auto posted = cluster.at("A").handle->post([](registrations&) { throw std::runtime_error{"oops"}; });
  auto inspected = cluster.at("A").handle->inspect([](const node_core&) { throw 1; });
  auto valid = cluster.at("A").handle->post([](registrations&) {});
  cluster.run(milliseconds{1});
  EXPECT_THROW(posted.get(), std::runtime_error);
  EXPECT_THROW(inspected.get(), int);
  EXPECT_NO_THROW(valid.get());
  EXPECT_EQ(cluster.at("A").log.values("function_of_user_failed", "cause"),
            (std::vector<std::string>{"oops", "an exception that is not a std::exception"}));
  expect_alive(cluster);
}

TEST(a_posted_function, that_meets_the_end_of_its_node_makes_no_dead_letter) {
  test_cluster cluster;
  cluster.start_all(2);
  const auto handle = cluster.at("A").handle;
  std::future<void> posted;
  handle->leave([&] {
    posted = handle->post([](registrations&) {});
    (void)handle->inspect([](const node_core&) {});
    handle->unsubscribe({});
  });
  cluster.run(seconds{10});
  ASSERT_TRUE(posted.valid());
  EXPECT_ANY_THROW(posted.get());
  EXPECT_EQ(cluster.system("A").dead_letters().count(), 0U);
}

TEST(an_observer, that_throws_leaves_the_node_and_other_observers_unharmed) {
  struct throwing_observer final : registration_observer {
    void handle_update(const registration_update&) override { throw std::runtime_error{"broken"}; }
  };
  test_cluster cluster;
  cluster.start_all(3);
  (void)cluster.at("A").handle->post(
      [](registrations& registrations) { registrations.observe(std::make_shared<throwing_observer>()); });
  cluster.add("B", "one");
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("one", /*count=*/1); }, seconds{1}));
  EXPECT_FALSE(cluster.at("A").log.values("function_of_user_failed", "cause").empty());
  expect_alive(cluster);
}

TEST(a_codec, that_throws_loses_only_that_message) {
  test_cluster cluster;
  const auto codecs = std::make_shared<inbound_codecs>();
  codecs->add("test.word", [](const actor_system&, const actor_address&, byte_view) -> std::optional<delivery_failure> {
    throw std::runtime_error{"cannot read it"};
  });
  cluster.codecs = codecs;
  cluster.start_all(3);
  const muster::testing::probe<test_message> receiver{cluster.system("A")};
  cluster.remote_ref_to("B", receiver.ref()).tell({"hello"});
  const auto dead_letter_count = [&] {
    return cluster.system("B").dead_letters().count(dead_letter_reason::unhandled);
  };
  EXPECT_TRUE(cluster.run_until([&] { return dead_letter_count() == 1; }, seconds{1}))
      << "the sender gets a dead letter";
  expect_alive(cluster);
}

}  // namespace
}  // namespace muster::cluster::testing
