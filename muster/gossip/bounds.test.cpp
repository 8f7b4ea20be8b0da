// Tests the limits of gossip. An *origin* is one incarnation of a node, with the registrations that it has made. An
// origin that exceeds a limit does not affect the other origins.

#include <gtest/gtest.h>

#include "muster/gossip/stable_hash.hpp"
#include "muster/gossip/test_network.hpp"

namespace muster::gossip::testing {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

class bounds : public ::testing::Test {
 protected:
  void start(const std::string& name, const std::function<void(options&)>& configure = {}) {
    const options before = net_.settings;
    if (configure) configure(net_.settings);
    net_.start(name);
    net_.settings = before;
  }
  /// Runs the network for `period`, and counts the sent messages by kind (the index in the variant `message`).
  [[nodiscard]] std::map<std::size_t, std::size_t> kinds_sent_in(duration period) {
    std::map<std::size_t, std::size_t> out;
    net_.on_send = [&](const origin_id&, const origin_id&, const message& content) { ++out[content.index()]; };
    net_.run(period);
    net_.on_send = nullptr;
    return out;
  }
  /// Expects that the nodes send only `root` messages (a hash of their whole state), as they do when they all agree.
  void expect_idle() {
    const auto kinds = kinds_sent_in(seconds{20});
    EXPECT_EQ(kinds.size(), 1U);
    EXPECT_TRUE(kinds.contains(1));  // the index of `root` in `message`
  }
  network net_;
};

TEST_F(bounds, a_local_change_over_a_bound_is_refused_with_the_name_of_the_bound_and_changes_nothing) {
  start("A", [](options& settings) {
    settings.registrations_per_origin_max = 3;
    settings.key_bytes_max = 8;
    settings.path_bytes_max = 10;
    settings.type_bytes_max = 4;
  });
  replicator& a = net_.gossip("A");
  const auto refusal = [&](std::string_view key, const entry& entry) {
    const auto out = a.add(key, entry);
    return out ? std::string{} : out.error().message;
  };
  EXPECT_EQ(refusal("123456789", some_entry("/x", 1, "t")),
            "the key of a registration of A#1 has 9 bytes; at most 8 are allowed");
  EXPECT_EQ(refusal("k", some_entry("/user/12345", 1, "t")),
            "the path of a registration of A#1 has 11 bytes; at most 10 are allowed");
  EXPECT_EQ(refusal("k", some_entry("/x", 1, "type5")),
            "the message type of a registration of A#1 has 5 bytes; at most 4 are allowed");
  EXPECT_EQ(a.add("", some_entry("/x")).error().code, errc::invalid_argument);
  EXPECT_EQ(a.add("k", some_entry("")).error().code, errc::invalid_argument);
  for (std::uint64_t actor_incarnation = 1; actor_incarnation <= 3; ++actor_incarnation) {
    EXPECT_EQ(refusal("k", some_entry("/x", actor_incarnation, "t")), "");
  }
  EXPECT_EQ(refusal("k", some_entry("/x", 4, "t")), "A#1 has more than 3 registrations (registrations_per_origin_max)");
  EXPECT_EQ(a.add("k", some_entry("/x", 4, "t")).error().code, errc::limit_exceeded);
  EXPECT_TRUE(a.add("k", some_entry("/x", 3, "t"))) << "it exists already, so no bound applies";
  EXPECT_EQ(a.registration_count(), 3U);
  EXPECT_EQ(a.status_of(node_id{"A"})->version, version{3});
}

TEST_F(bounds, keys_and_registrations_are_bounded_over_all_origins) {
  start("A", [](options& settings) {
    settings.keys_max = 2;
    settings.registrations_max = 3;
  });
  replicator& a = net_.gossip("A");
  ASSERT_TRUE(a.add("one", some_entry("/x")));
  ASSERT_TRUE(a.add("two", some_entry("/x")));
  EXPECT_NE(a.add("three", some_entry("/x")).error().message.find("keys_max"), std::string::npos);
  ASSERT_TRUE(a.add("two", some_entry("/y")));
  EXPECT_NE(a.add("two", some_entry("/z")).error().message.find("registrations_max"), std::string::npos);
  ASSERT_TRUE(a.remove("one", some_entry("/x")));
  EXPECT_TRUE(a.add("three", some_entry("/x")));
}

TEST_F(bounds, excess_registrations_of_a_peer_are_reported_left_out_and_not_requested_again) {
  start("A");
  start("B", [](options& settings) { settings.registrations_per_origin_max = 10; });
  start("C");
  net_.join_all();
  net_.add("C", "of-another");
  for (int i = 0; i < 15; ++i) {
    net_.add("A", fmt::format("k{}", i));
  }
  net_.run(seconds{3});
  EXPECT_EQ(net_.gossip("B").registration_count(), 11U);
  EXPECT_TRUE(net_.has_key("B", "of-another"));
  EXPECT_FALSE(net_.gossip("B").status_of(node_id{"A"})->complete);
  EXPECT_EQ(net_.gossip("B").status_of(node_id{"A"})->version, version{15});
  EXPECT_EQ(net_.gossip("B").counters().registrations_left_out, 5U);
  ASSERT_EQ(net_.event_count("B", event_kind::over_bound), 1U);
  EXPECT_EQ(net_.at("B").events.back().origin, net_.at("A").id);
  expect_idle();
  // B has only some of A's registrations, and never passes on such a copy. D reaches only B, so it gets none.
  start("D");
  net_.introduce("D", "B");
  net_.introduce("B", "D");
  net_.gossip("D").handle_member_up(net_.at("A").id, net_.now());
  (void)net_.gossip("D").poll_ready();
  net_.cut("A", "D");
  net_.run(seconds{5});
  EXPECT_EQ(net_.gossip("D").registration_count(), 0U);
  net_.heal_all();
  net_.introduce("A", "D");
  EXPECT_TRUE(net_.run_until([&] { return net_.gossip("D").registration_count() == 15; }, seconds{20}));
}

TEST_F(bounds, omitted_registrations_are_fetched_when_there_is_room_again) {
  start("A");
  start("B", [](options& settings) { settings.registrations_per_origin_max = 10; });
  net_.join_all();
  for (int i = 0; i < 15; ++i) {
    net_.add("A", fmt::format("k{}", i));
  }
  net_.run(seconds{3});
  for (int i = 0; i < 6; ++i) {
    net_.remove("A", fmt::format("k{}", i));
  }
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, minutes{2}));
  EXPECT_EQ(net_.gossip("B").registration_count(), 9U);
  EXPECT_TRUE(net_.gossip("B").status_of(node_id{"A"})->complete);
  EXPECT_EQ(net_.event_count("B", event_kind::within_bounds_again), 1U);
}

TEST_F(bounds, registrations_that_arrive_in_chunks_are_stored_only_up_to_the_bound) {
  net_.settings.message_bytes_max = 8192;
  net_.settings.log_operations_max = 10;
  start("A");
  for (int i = 0; i < 2000; ++i) {
    ASSERT_TRUE(net_.gossip("A").add(fmt::format("key-{}", i), some_entry(fmt::format("/user/{}", i))));
  }
  net_.pump(net_.at("A"));
  start("B", [](options& settings) { settings.registrations_per_origin_max = 500; });
  net_.join_all();
  net_.run(seconds{3});
  EXPECT_EQ(net_.gossip("B").registration_count(), 500U);
  EXPECT_EQ(net_.event_count("B", event_kind::over_bound), 1U);
  expect_idle();
}

TEST_F(bounds, a_key_that_is_too_long_for_the_receiver_is_left_out_and_not_requested_repeatedly) {
  start("A");
  start("B", [](options& settings) { settings.key_bytes_max = 8; });
  net_.join_all();
  net_.add("A", "short");
  net_.add("A", "much-too-long");
  net_.add("A", "also");
  net_.run(seconds{3});
  EXPECT_TRUE(net_.has_key("B", "short"));
  EXPECT_TRUE(net_.has_key("B", "also"));
  EXPECT_FALSE(net_.has_key("B", "much-too-long"));
  EXPECT_EQ(net_.event_count("B", event_kind::over_bound), 1U);
  expect_idle();
  net_.remove("A", "much-too-long");
  net_.remove("A", "also");
  net_.run(seconds{1});
  EXPECT_EQ(net_.gossip("B").registration_count(), 1U);
  EXPECT_TRUE(net_.gossip("B").status_of(node_id{"A"})->complete);
  EXPECT_EQ(net_.event_count("B", event_kind::within_bounds_again), 1U);
}

TEST_F(bounds, a_copy_of_an_origin_with_a_wrong_checksum_is_reported_and_fetched_again) {
  net_.start_all(2);
  net_.add("A", "right");
  net_.settle();
  // Send B an operation that A never made, with a wrong count and checksum of A's registrations.
  net_.inject("B", net_.at("A").id,
              update{/*hops=*/0,
                     {{net_.at("A").id,
                       /*is_snapshot=*/false,
                       /*base=*/version{1},
                       {{{shared_text{"wrong"}, some_entry("/x")}, /*removes=*/false}},
                       /*after=*/{version{2}, /*count=*/9, /*checksum=*/9},
                       /*remaining=*/0}}});
  EXPECT_EQ(net_.event_count("B", event_kind::diverged), 1U);
  net_.add("A", "second");
  net_.add("A", "third");
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{10}));
  EXPECT_FALSE(net_.has_key("B", "wrong"));
  EXPECT_TRUE(net_.has_key("B", "second"));
}

TEST_F(bounds, an_origin_whose_checksums_never_match_is_requested_again_only_rarely) {
  start("B");
  // The test plays A, and keeps sending a snapshot that holds one registration but claims to hold three.
  const origin_id faulty = make_origin("A", 1);
  net_.gossip("B").handle_member_up(faulty, net_.now());
  std::size_t request_count = 0;
  net_.on_send = [&](const origin_id&, const origin_id& to, const message& content) {
    request_count += to == faulty && std::holds_alternative<want>(content) ? 1U : 0U;
  };
  const update inconsistent{/*hops=*/0,
                            {{faulty,
                              /*is_snapshot=*/true,
                              version{0},
                              {{{shared_text{"k"}, some_entry("/x")}, /*removes=*/false}},
                              {version{5}, /*count=*/3, /*checksum=*/3},
                              /*remaining=*/0}}};
  for (int i = 0; i < 120; ++i) {
    net_.inject("B", faulty, inconsistent);
    net_.run(seconds{1});
  }
  EXPECT_LE(request_count, 4U);
  EXPECT_LE(net_.event_count("B", event_kind::diverged), 4U);
}

TEST_F(bounds, events_of_one_kind_about_one_member_are_rate_limited) {
  net_.start_all(2);
  for (int i = 0; i < 1000; ++i) {
    net_.inject("B", net_.at("A").id, digest{node_hash{5}, node_hash{4}, {}});  // malformed: first > last
  }
  EXPECT_EQ(net_.event_count("B", event_kind::malformed), 1U);
  net_.run(minutes{2});
  net_.inject("B", net_.at("A").id, digest{node_hash{5}, node_hash{4}, {}});
  EXPECT_EQ(net_.event_count("B", event_kind::malformed), 2U);
}

TEST_F(bounds, all_origins_arrive_although_concurrent_transfers_are_limited) {
  net_.settings.message_bytes_max = 8192;
  net_.settings.transfers_max = 2;
  for (int n = 0; n < 6; ++n) {
    const std::string name = network::name_of(static_cast<std::size_t>(n));
    net_.start(name);
    for (int i = 0; i < 300; ++i) {
      ASSERT_TRUE(net_.gossip(name).add(fmt::format("key-{}", i), some_entry(fmt::format("/user/{}", i))));
    }
    net_.pump(net_.at(name));
  }
  net_.join_all();
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{60}));
  EXPECT_EQ(net_.gossip("A").registration_count(), 1800U);
}

TEST_F(bounds, a_request_for_many_origins_with_long_names_does_not_exceed_the_message_size) {
  net_.settings.message_bytes_max = 8192;
  net_.start_all(2);
  digest offered{node_hash{0}, node_hash{~std::uint64_t{0}}, {}};
  for (int i = 0; i < 100; ++i) {
    const origin_id origin = make_origin(fmt::format("{:0>128}", i), 1);
    net_.gossip("B").handle_member_up(origin, net_.now());
    offered.lines.push_back({origin, version{1}, /*is_forgotten=*/false});
  }
  std::size_t requested_origins = 0;
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const request = std::get_if<want>(&content)) requested_origins += request->lines.size();
  };
  net_.inject("B", net_.at("A").id, offered);
  EXPECT_EQ(requested_origins, offered.lines.size());
  EXPECT_LE(net_.at("B").longest_message, net_.settings.message_bytes_max);
}

TEST_F(bounds, options_and_names_that_make_no_sense_are_refused) {
  prng random{1};
  options settings;
  settings.keys_max = 0;
  EXPECT_EQ(replicator::make(settings, make_origin("A", 1), random, {}).error().code, errc::invalid_argument);
  EXPECT_EQ(replicator::make({}, make_origin("", 1), random, {}).error().code, errc::invalid_argument);
  EXPECT_EQ(replicator::make({}, make_origin(std::string(256, 'x'), 1), random, {}).error().code,
            errc::invalid_argument);
  EXPECT_EQ(replicator::make({}, make_origin("A", 0), random, {}).error().code, errc::invalid_argument);
}

}  // namespace
}  // namespace muster::gossip::testing
