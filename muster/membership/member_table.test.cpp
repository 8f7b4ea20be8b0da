#include "muster/membership/member_table.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include <fmt/format.h>

#include "muster/membership/departed.hpp"
#include "muster/membership/member_pool.hpp"
#include "muster/membership/message_codec.hpp"
#include "muster/membership/suspicion.hpp"
#include "muster/membership/update_queue.hpp"

namespace muster::membership {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

member_ptr test_member(std::uint64_t number, std::uint64_t incarnation_number = 1) {
  return make_member(fmt::format("n{}", number), incarnation{incarnation_number}, fmt::format("at-{}", number), {});
}

RC_GTEST_PROP(member_table, finds_what_a_plain_map_finds_after_any_changes, ()) {
  prng random{*rc::gen::arbitrary<std::uint64_t>()};
  member_table table;
  table.add(test_member(0), claim_state::alive, 0, random);
  std::map<std::uint64_t, member_table::slot> model;
  for (std::uint64_t step = random.below(400); step > 0; --step) {
    const std::uint64_t number = 1 + random.below(60);
    const auto found = model.find(number);
    if (found == model.end()) {
      model[number] = table.add(test_member(number), claim_state::alive, 0, random);
    } else if (random.chance(1, 2)) {
      table.remove(found->second);
      model.erase(found);
    } else {
      table.set(found->second, random.chance(1, 2) ? claim_state::unreachable : claim_state::suspect,
                static_cast<std::uint32_t>(random.below(3)));
    }
  }
  RC_ASSERT(table.size() == model.size() + 1);
  for (std::uint64_t number = 1; number <= 60; ++number) {
    const auto found = model.find(number);
    const auto expected = found == model.end() ? member_table::none : found->second;
    RC_ASSERT(table.find_name(fmt::format("n{}", number)) == expected);
    RC_ASSERT(table.find_address(fmt::format("at-{}", number)) == expected);
    RC_ASSERT(table.find(fmt::format("n{}", number), incarnation{2}) == member_table::none);
  }
  // The digest does not depend on the order of insertion.
  member_table other;
  other.add(test_member(0), claim_state::alive, 0, random);
  std::size_t unreachable = 0;
  for (auto it = model.rbegin(); it != model.rend(); ++it) {
    const auto& entry = table.at(it->second);
    // In the digest, a suspected member counts as alive.
    const auto state = entry.state == claim_state::suspect ? claim_state::alive : entry.state;
    unreachable += state == claim_state::unreachable ? 1U : 0U;
    other.add(test_member(it->first), state, entry.counter, random);
  }
  RC_ASSERT(other.root() == table.root());
  RC_ASSERT(other.buckets(8) == table.buckets(8));
  RC_ASSERT(table.unreachable() == unreachable);
}

TEST(member_table, digest_differs_when_any_member_differs) {
  prng random{1};
  member_table first;
  member_table second;
  for (std::uint64_t i = 0; i < 20; ++i) {
    first.add(test_member(i), claim_state::alive, 0, random);
    second.add(test_member(i), claim_state::alive, 0, random);
  }
  EXPECT_EQ(first.root(), second.root());
  second.set(5, claim_state::alive, /*counter=*/1);
  EXPECT_NE(first.root(), second.root());
  second.set(5, claim_state::unreachable, 0);
  EXPECT_NE(first.root(), second.root());
  second.set(5, claim_state::alive, 0);
  EXPECT_EQ(first.root(), second.root());
  second.remove(5);
  second.add(test_member(5, /*incarnation_number=*/2), claim_state::alive, 0, random);
  EXPECT_NE(first.root(), second.root()) << "another incarnation is another member";
  // Only the buckets of the old and the new incarnation may differ.
  const auto left = first.buckets(16);
  const auto right = second.buckets(16);
  EXPECT_LE(std::ranges::count_if(
                std::vector<int>{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
                [&](int i) { return left[static_cast<std::size_t>(i)] != right[static_cast<std::size_t>(i)]; }),
            2);
}

TEST(member_table, probes_everyone_once_in_each_round_in_changing_order) {
  prng random{1};
  member_table table;
  for (std::uint64_t i = 0; i <= 10; ++i) {
    table.add(test_member(i), claim_state::alive, 0, random);
  }
  std::vector<std::vector<member_table::slot>> rounds;
  for (int round = 0; round < 5; ++round) {
    std::vector<member_table::slot> order;
    for (int i = 0; i < 10; ++i) {
      order.push_back(table.next_to_probe(random));
    }
    rounds.push_back(order);
    std::ranges::sort(order);
    EXPECT_EQ(order, (std::vector<member_table::slot>{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}));
  }
  EXPECT_NE(rounds[1], rounds[2]);
}

TEST(member_table, probes_a_newcomer_in_the_current_round) {
  prng random{3};
  member_table table;
  table.add(test_member(0), claim_state::alive, 0, random);
  EXPECT_EQ(table.next_to_probe(random), member_table::none);
  for (std::uint64_t i = 1; i <= 5; ++i) {
    table.add(test_member(i), claim_state::alive, 0, random);
  }
  (void)table.next_to_probe(random);
  const auto late = table.add(test_member(6), claim_state::alive, 0, random);
  std::set<member_table::slot> rest;
  for (int i = 0; i < 5; ++i) {
    rest.insert(table.next_to_probe(random));
  }
  EXPECT_TRUE(rest.contains(late));
}

TEST(member_table, picks_only_matching_members_and_never_itself) {
  prng random{1};
  member_table table;
  table.add(test_member(0), claim_state::alive, 0, random);
  EXPECT_EQ(table.pick(random, [](auto) { return true; }), member_table::none);
  for (std::uint64_t i = 1; i <= 100; ++i) {
    table.add(test_member(i), claim_state::alive, 0, random);
  }
  for (int i = 0; i < 100; ++i) {
    EXPECT_NE(table.pick(random, [](auto) { return true; }), member_table::self);
    EXPECT_EQ(table.pick(random, [](auto index) { return index == 77; }), 77U);
  }
}

TEST(member_pool, shares_equal_members_and_forgets_unused_ones) {
  member_pool pool;
  const auto member = pool.share("a", incarnation{1}, "x", {});
  EXPECT_EQ(pool.share("a", incarnation{1}, "x", {}), member);
  EXPECT_NE(pool.share("a", incarnation{2}, "x", {}), member);
  EXPECT_NE(pool.share("a", incarnation{1}, "y", {}), member);
  for (std::uint64_t i = 0; i < 5000; ++i) {
    (void)pool.share("b", incarnation{i + 1}, "x", {});
  }
  EXPECT_LE(pool.size(), 1100U);  // the pool purges unused members when it reaches 1024 entries
}

TEST(incarnation, made_later_is_higher_and_never_below_the_given_minimum) {
  prng random{1};
  const auto early = make_incarnation(1000, random);
  const auto late = make_incarnation(1001, random);
  EXPECT_LT(early, late);
  EXPECT_NE(make_incarnation(1000, random), make_incarnation(1000, random));
  EXPECT_GE(make_incarnation(5, random, late), late);
  EXPECT_GT(make_incarnation(0, random).value(), 0U);
}

// --- departed members ---

TEST(departed, are_remembered_until_their_records_expire) {
  departed records{/*count_max=*/10};
  const instant now{};
  records.add(test_member(1, /*incarnation_number=*/7), claim_state::removed, now + seconds{10});
  records.expire(now + seconds{9});
  ASSERT_NE(records.find("n1", incarnation{7}), nullptr);
  EXPECT_EQ(records.find("n1", incarnation{8}), nullptr);
  EXPECT_EQ(records.next_expiry(), now + seconds{10});
  records.expire(now + seconds{10});
  EXPECT_EQ(records.find("n1", incarnation{7}), nullptr);
  EXPECT_EQ(records.next_expiry(), instant_never);
}

TEST(departed, drop_the_record_closest_to_expiry_when_full) {
  departed records{/*count_max=*/3};
  for (const int expiry_s : {40, 10, 30, 20}) {
    records.add(test_member(static_cast<std::uint64_t>(expiry_s)), claim_state::removed, instant{seconds{expiry_s}});
  }
  EXPECT_EQ(records.size(), 3U);
  EXPECT_EQ(records.find("n10", incarnation{1}), nullptr);
  EXPECT_NE(records.find("n20", incarnation{1}), nullptr);
}

// --- the queue of news (changes to gossip about) ---

update_queue::item updates_of(const member_ptr& member, claim_state state = claim_state::alive) {
  return {.member = member, .state = state, .counter = 0, .accuser = {}, .ttl_s = 0};
}

/// Fills one message of `space_bytes` bytes from the queue, and returns the names of the members that it mentions. The
/// queue drops an item after `transmissions_max` transmissions.
std::vector<std::string> take_names(update_queue& queue, std::size_t space_bytes, std::size_t transmissions_max) {
  std::vector<claim> out;
  queue.take(out, space_bytes);
  std::vector<std::string> names;
  for (const auto& item : out) {
    names.emplace_back(item.name);
  }
  queue.mark_sent(transmissions_max);
  return names;
}

TEST(news, sent_least_goes_first_and_then_the_newest) {
  update_queue queue;
  const auto first = test_member(1);
  const auto second = test_member(2);
  const auto third = test_member(3);
  const std::size_t space_bytes = encoded_bytes(to_claim(updates_of(first)));
  queue.put(updates_of(first));
  EXPECT_EQ(take_names(queue, space_bytes, /*transmissions_max=*/10), std::vector<std::string>{"n1"});
  queue.put(updates_of(second));
  queue.put(updates_of(third));
  EXPECT_EQ(take_names(queue, space_bytes, 10), std::vector<std::string>{"n3"});
  EXPECT_EQ(take_names(queue, 2 * space_bytes, 10), (std::vector<std::string>{"n2", "n3"}));
}

TEST(news, is_dropped_after_enough_transmissions_and_a_change_restarts_the_count) {
  update_queue queue;
  const auto member = test_member(1);
  queue.put(updates_of(member));
  EXPECT_EQ(take_names(queue, /*space_bytes=*/1000, /*transmissions_max=*/2).size(), 1U);
  queue.put(updates_of(member, claim_state::unreachable));
  EXPECT_EQ(queue.size(), 1U) << "one item for each incarnation";
  EXPECT_EQ(take_names(queue, 1000, 2).size(), 1U);
  EXPECT_EQ(take_names(queue, 1000, 2).size(), 1U);
  EXPECT_TRUE(queue.empty());
}

TEST(news, that_does_not_fit_stays_queued_and_no_item_appears_twice_in_one_message) {
  update_queue queue;
  std::vector<member_ptr> members;
  for (std::uint64_t i = 0; i < 100; ++i) {
    members.push_back(test_member(i));
    queue.put(updates_of(members.back()));
  }
  const auto names = take_names(queue, /*space_bytes=*/500, /*transmissions_max=*/10);
  EXPECT_GT(names.size(), 10U);
  EXPECT_EQ(std::set<std::string>(names.begin(), names.end()).size(), names.size());
  EXPECT_EQ(queue.size(), 100U);
}

RC_GTEST_PROP(news, is_sent_in_the_order_of_a_plain_sorted_list, ()) {
  prng random{*rc::gen::arbitrary<std::uint64_t>()};
  std::vector<member_ptr> members;
  for (std::uint64_t i = 0; i < 40; ++i) {
    members.push_back(make_member(std::string(1 + random.below(60), static_cast<char>('a' + i % 26)),
                                  incarnation{i + 1}, std::string(1 + random.below(100), 'x'), {}));
  }
  struct model_item {
    std::size_t transmissions{0};
    std::uint64_t age{0};
    member_ptr member;
    claim_state state{};
  };
  std::vector<model_item> model;
  std::uint64_t age = 1'000'000;
  update_queue queue;
  constexpr std::size_t transmissions_max = 3;
  for (std::uint64_t step = random.below(300); step > 0; --step) {
    if (random.chance(2, 3)) {
      const member_ptr& member = members[random.below(members.size())];
      const auto state = random.chance(1, 2) ? claim_state::alive : claim_state::unreachable;
      std::erase_if(model, [&](const model_item& entry) { return entry.member == member; });
      model.push_back({0, --age, member, state});
      queue.put(updates_of(member, state));
      continue;
    }
    std::ranges::sort(model, {}, [](const model_item& entry) { return std::pair{entry.transmissions, entry.age}; });
    std::size_t space_bytes = random.below(1500);
    std::size_t skips_left = 8;  // `news_queue::take` gives up after 8 items that do not fit
    const std::size_t initial_space_bytes = space_bytes;
    std::vector<std::string> expected;
    for (model_item& item : model) {
      const std::size_t claim_bytes = encoded_bytes(to_claim(updates_of(item.member, item.state)));
      if (claim_bytes > space_bytes) {
        if (--skips_left == 0) break;
        continue;
      }
      space_bytes -= claim_bytes;
      expected.push_back(item.member->name);
      ++item.transmissions;
    }
    std::erase_if(model, [&](const model_item& item) { return item.transmissions >= transmissions_max; });
    RC_ASSERT(take_names(queue, initial_space_bytes, transmissions_max) == expected);
    RC_ASSERT(queue.size() == model.size());
  }
}

// --- suspicion timeouts ---

options suspicion_options() {
  options settings;
  settings.suspicion_time = milliseconds{400};
  settings.suspicion_max_factor = 2.5;
  settings.suspicion_confirmations = 3;
  return settings;
}

TEST(suspicion, without_confirmation_has_the_longest_timeout) {
  const suspicion suspicion{suspicion_options(), /*member_count=*/10, incarnation{1}, instant{}};
  EXPECT_EQ(suspicion.deadline(), instant{milliseconds{1000}});
}

TEST(suspicion, timeout_shrinks_with_each_confirmation_down_to_the_minimum) {
  suspicion suspicion{suspicion_options(), /*member_count=*/10, incarnation{1}, instant{}};
  instant before = suspicion.deadline();
  for (std::uint64_t accuser = 2; accuser <= 4; ++accuser) {
    EXPECT_TRUE(suspicion.confirm(incarnation{accuser}));
    EXPECT_LT(suspicion.deadline(), before);
    before = suspicion.deadline();
  }
  EXPECT_EQ(before, instant{milliseconds{400}});
  EXPECT_FALSE(suspicion.confirm(incarnation{5})) << "further confirmations do not count";
}

TEST(suspicion, repeated_by_the_same_accuser_is_not_a_confirmation) {
  suspicion suspicion{suspicion_options(), /*member_count=*/10, incarnation{1}, instant{}};
  EXPECT_FALSE(suspicion.confirm(incarnation{1}));
  EXPECT_TRUE(suspicion.confirm(incarnation{2}));
  EXPECT_FALSE(suspicion.confirm(incarnation{2}));
}

TEST(suspicion, timeout_grows_with_the_logarithm_of_the_cluster_size) {
  suspicion suspicion{suspicion_options(), /*member_count=*/1000, incarnation{1}, instant{}};
  EXPECT_EQ(suspicion.deadline(), instant{milliseconds{3000}});
}

TEST(suspicion, in_a_cluster_of_two_has_the_shortest_timeout) {
  const suspicion suspicion{suspicion_options(), /*member_count=*/2, incarnation{1}, instant{}};
  EXPECT_EQ(suspicion.deadline(), instant{milliseconds{400}});
}

TEST(options, that_make_no_sense_are_refused_in_one_sentence) {
  options good;
  good.name = "a";
  good.address = "x";
  good.cluster = "shop";
  good.incarnation = incarnation{1};
  EXPECT_TRUE(validate(good));
  const auto error_after = [&](auto change) {
    options bad = good;
    change(bad);
    const auto outcome = validate(bad);
    return outcome ? std::string{} : outcome.error().message;
  };
  EXPECT_EQ(error_after([](options& settings) { settings.name.clear(); }),
            "name '' has 0 bytes; it must have 1 to 128");
  EXPECT_EQ(error_after([](options& options) { options.probe_interval = {}; }),
            "probe_interval is 0 ms; it must be from 1 to 86400000 ms");
  EXPECT_EQ(error_after([](options& changed) { changed.message_bytes_max = 100; }),
            "message_bytes_max is 100; it must be from 1024 to 65536");
  EXPECT_EQ(error_after([](options& changed) { changed.incarnation = incarnation{0}; }),
            "incarnation is 0; it must be at least 1 (see make_incarnation)");
  EXPECT_EQ(error_after([](options& changed) { changed.suspicion_max_factor = 0.5; }),
            "suspicion_max_factor is 0.5; it must be from 1 to 100");
  EXPECT_EQ(error_after([](options& changed) {
              changed.keep_majority = true;
              changed.majority_delay = std::chrono::minutes{2};
            }),
            "with keep_majority, majority_delay must be shorter than removal_timeout, because the majority is "
            "counted among the members from before a partition");
  EXPECT_EQ(error_after([](options& changed) { changed.seeds.assign(65, "x"); }),
            "seeds has 65 addresses; up to 64 are allowed");
}

TEST(options, just_beyond_a_limit_are_refused_by_name) {
  options good;
  good.name = good.address = good.cluster = "a";
  good.incarnation = incarnation{1};
  good.meta.resize(meta_bytes_max);
  good.invited_by.assign(address_bytes_max, 'x');
  good.removed_horizon = std::chrono::seconds{1};
  good.join_retry_max = good.join_retry_min;
  EXPECT_TRUE(validate(good));
  const auto refuses = [&](std::string_view option, auto change) {
    options bad = good;
    change(bad);
    const auto outcome = validate(bad);
    return !outcome && outcome.error().message.starts_with(option);
  };
  EXPECT_TRUE(refuses("meta", [](options& changed) { changed.meta.push_back(0); }));
  EXPECT_TRUE(refuses("invited_by", [](options& changed) { changed.invited_by += 'x'; }));
  EXPECT_TRUE(refuses("removed_horizon", [](options& changed) { --changed.removed_horizon; }));
  EXPECT_TRUE(refuses("join_retry_max", [](options& changed) { --changed.join_retry_max; }));
}

}  // namespace
}  // namespace muster::membership
