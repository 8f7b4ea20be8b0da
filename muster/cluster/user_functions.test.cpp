#include <stdexcept>

#include "muster/cluster/test_cluster.hpp"

/// A node survives exceptions from user code.
namespace muster::cluster::testing {
namespace {

/// Checks that node A still accepts registrations and detects a killed peer.
void expect_alive(test_cluster& c) {
  c.add("A", "still-here");
  EXPECT_TRUE(c.run_until([&] { return c.everywhere("still-here", 1); }, seconds{1}));
  c.kill("C");
  EXPECT_TRUE(c.run_until([&] { return c.at("A").count(member_event_kind::unreachable, "C") == 1; }, seconds{1}));
}

TEST(a_posted_function, that_throws_fails_its_future_and_the_node_keeps_running) {
  test_cluster c;
  c.start_all(3);
  auto posted = c.at("A").handle->post([](registrations&) { throw std::runtime_error{"oops"}; });
  auto inspected = c.at("A").handle->inspect([](const node_core&) { throw 1; });
  auto valid = c.at("A").handle->post([](registrations&) {});
  c.run(milliseconds{1});
  EXPECT_THROW(posted.get(), std::runtime_error);
  EXPECT_THROW(inspected.get(), int);
  EXPECT_NO_THROW(valid.get());
  EXPECT_EQ(c.at("A").log.values("function_of_user_failed", "cause"),
            (std::vector<std::string>{"oops", "an exception that is not a std::exception"}));
  expect_alive(c);
}

TEST(an_observer, that_throws_leaves_the_node_and_other_observers_unharmed) {
  struct broken final : registration_observer {
    void handle_news(const registration_news&) override { throw std::runtime_error{"broken"}; }
  };
  test_cluster c;
  c.start_all(3);
  (void)c.at("A").handle->post([](registrations& all) { all.observe(std::make_shared<broken>()); });
  c.add("B", "one");
  EXPECT_TRUE(c.run_until([&] { return c.everywhere("one", 1); }, seconds{1}));
  EXPECT_FALSE(c.at("A").log.values("function_of_user_failed", "cause").empty());
  expect_alive(c);
}

TEST(a_codec, that_throws_loses_only_that_message) {
  test_cluster c;
  const auto codecs = std::make_shared<inbound_codecs>();
  codecs->add("test.word", [](const actor_system&, const actor_address&, byte_view) -> std::optional<delivery_failure> {
    throw std::runtime_error{"cannot read it"};
  });
  c.codecs = codecs;
  c.start_all(3);
  const muster::testing::probe<test_message> receiver{c.system("A")};
  c.remote_ref_to("B", receiver.ref()).tell({"hello"});
  const auto lost = [&] { return c.system("B").dead_letters().count(dead_letter_reason::unhandled); };
  EXPECT_TRUE(c.run_until([&] { return lost() == 1; }, seconds{1})) << "the sender gets a dead letter";
  expect_alive(c);
}

}  // namespace
}  // namespace muster::cluster::testing
