#include "muster/cluster/wire/link_greeting.hpp"

#include "muster/cluster/test_cluster.hpp"
#include "muster/cluster/wire/request_header.hpp"
#include "tests/support/golden.hpp"

namespace muster::cluster::testing {
namespace {

using names = std::vector<std::string>;

TEST(a_link_greeting, has_the_golden_bytes) {
  const link_greeting sample{.settings = {{"a", "1"}}};
  const bytes golden = tests::golden("links-2").at("greeting");
  EXPECT_EQ(tests::as_hex(encode(sample)), tests::as_hex(golden));
  EXPECT_EQ(decode_link_greeting(golden), sample);
  for (std::size_t size = 0; size < golden.size(); ++size) {
    EXPECT_EQ(decode_link_greeting(byte_view{golden}.first(size)), link_greeting{});
  }
}

TEST(a_link_greeting, sets_the_two_flags_that_its_receiver_expects) {
  EXPECT_EQ(encode(greeting_of({})).front(), 0x03);
}

TEST(the_record_of_a_request, has_the_golden_bytes) {
  const auto file = tests::golden("links-2");
  const instant now{seconds{7}};
  const actor_node self{"B", node_incarnation{2}};
  const auto peer = std::make_shared<const actor_node>(actor_node{"C", node_incarnation{3}});
  const auto third = std::make_shared<const actor_node>(actor_node{"A", node_incarnation{9}});

  const actor_kernel::request_record own{300, {now - seconds{1}, now + milliseconds{1}}, 2};
  EXPECT_EQ(tests::as_hex(encode_record(&own, nullptr, now)), tests::as_hex(file.at("record")));
  const auto received = decode_record(file.at("record"), peer, self, now).request;
  EXPECT_EQ(std::tuple(received->ask, received->time.deadline, received->depth, *received->origin),
            std::tuple(300U, now + milliseconds{1}, 2, *peer));

  const actor_kernel::request_record forwarded{5, {}, 0, third};
  EXPECT_EQ(tests::as_hex(encode_record(&forwarded, nullptr, now)), tests::as_hex(file.at("forwarded_record")));
  EXPECT_FALSE(decode_record(file.at("forwarded_record"), peer, self, now).request->expires());
  EXPECT_EQ(*decode_record(file.at("forwarded_record"), peer, self, now).request->origin, *third);
  EXPECT_EQ(decode_record(file.at("forwarded_record"), peer, *third, now).request->origin, nullptr);
  EXPECT_EQ(decode_record(byte_view{file.at("record")}.first(3), peer, self, now).request, nullptr);
}

TEST(the_record_of_a_traced_message, has_the_golden_bytes) {
  const auto file = tests::golden("links-3");
  const instant now{seconds{7}};
  const actor_node self{"B", node_incarnation{2}};
  const auto trace = actor_kernel::share({{1, 2}, 3, 1, "a=1"});
  const actor_kernel::request_record own{300, {now, now + milliseconds{1}}, 2};
  for (const bool is_request : {true, false}) {
    const bytes& golden = file.at(is_request ? "traced_request" : "traced_tell");
    EXPECT_EQ(tests::as_hex(encode_record(is_request ? &own : nullptr, trace.get(), now)), tests::as_hex(golden));
    const decoded_record read = decode_record(golden, nullptr, self, now);
    EXPECT_EQ(std::pair(is_of_request(golden), read.request != nullptr), std::pair(is_request, is_request));
    EXPECT_EQ(read.trace->context, trace->context);
    for (std::size_t size = 0; size < golden.size(); ++size) {
      EXPECT_EQ(decode_record(byte_view{golden}.first(size), nullptr, self, now).trace, nullptr);
    }
  }
}

TEST(members, whose_settings_for_the_majority_or_the_arbiter_differ_are_not_accepted_in_silence) {
  test_cluster cluster;
  cluster.start("A");
  cluster.start("B", {"A"});
  cluster.run(seconds{2});
  EXPECT_EQ(cluster.at("A").log.values("settings_differ", "setting"), names{});

  cluster.settings.membership.keep_majority = true;
  cluster.settings.membership.removal_timeout = seconds{60};
  cluster.settings.arbiter_record = "etcd:shop";
  cluster.start("C", {"A"});
  cluster.run(seconds{5});
  EXPECT_EQ(cluster.at("A").log.values("settings_differ", "setting"),
            (names{"cluster.arbiter", "cluster.keep-majority"}));
  EXPECT_EQ(cluster.at("A").log.values("settings_differ", "there"), (names{"etcd:shop", "true"}));
  EXPECT_EQ(cluster.at("C").log.values("settings_differ", "peer").size(), 4U);
}

TEST(a_greeting, differs_in_the_times_and_the_seeds_only_if_both_nodes_use_them) {
  options own;
  options other;
  other.seeds = {"A", "B"};
  other.arbiter_lease = seconds{3};
  other.membership.majority_delay = seconds{3};
  EXPECT_TRUE(differences(greeting_of(own), greeting_of(other)).empty());
  own.membership.keep_majority = other.membership.keep_majority = true;
  own.arbiter_record = other.arbiter_record = "etcd:shop";
  EXPECT_EQ(differences(greeting_of(own), greeting_of(other)).size(), 3U);
}

}  // namespace
}  // namespace muster::cluster::testing
