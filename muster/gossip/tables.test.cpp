// Tests of the gossip protocol's data structures and options.

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "muster/gossip/change_set.hpp"
#include "muster/gossip/members.hpp"
#include "muster/gossip/operation_log.hpp"
#include "muster/gossip/options.hpp"
#include "muster/gossip/registration_table.hpp"
#include "muster/gossip/stable_hash.hpp"

namespace muster::gossip {
namespace {

registration make_registration(std::string_view key, std::string_view path = "/user/a",
                               std::uint64_t incarnation_number = 1) {
  return {shared_text{key}, {shared_text{path}, incarnation_number, shared_text{"t"}}};
}

std::uint64_t hash(const registration& registration) { return hash_of(registration.key.view(), registration.entry); }

TEST(shared_text, compares_by_content_and_outlives_its_first_holder) {
  auto first = std::make_unique<shared_text>("some text");
  const shared_text second = *first;
  EXPECT_TRUE(second.is_same_block(*first));
  first.reset();
  EXPECT_EQ(second.view(), "some text");
  EXPECT_EQ(second, shared_text{"some text"});
  EXPECT_LT(second, shared_text{"some texts"});
  EXPECT_TRUE(shared_text{""}.empty());
  EXPECT_EQ(shared_text{}, shared_text{""});
  EXPECT_EQ(sizeof(shared_text), sizeof(void*));
}

TEST(stable_hash, is_the_same_on_every_machine) {
  // Nodes compare their registrations by these hashes. If the hashes changed, old and new builds would never agree.
  EXPECT_EQ(hash_text(""), 0xe220a8397b1dcdafU);
  EXPECT_EQ(hash_text("a"), hash_text("a"));
  EXPECT_NE(hash_text("a"), hash_text(std::string_view{"a\0", 2}));
  EXPECT_NE(hash_text("12345678"), hash_text("123456789"));
  EXPECT_NE(hash_of("ab", {shared_text{"c"}, 1, {}}), hash_of("a", {shared_text{"bc"}, 1, {}}));
  EXPECT_EQ(origin_hash(node_hash{5}, incarnation{1}, version{0}), 0U);
  EXPECT_NE(origin_hash(node_hash{5}, incarnation{1}, version{2}),
            origin_hash(node_hash{5}, incarnation{2}, version{1}));
}

RC_GTEST_PROP(registration_table, agrees_with_a_simple_model, ()) {
  registration_table table;
  std::map<registration_table::owner, registration_table::chain> chains;
  std::set<std::pair<registration_table::owner, registration>> model;
  for (int step = *rc::gen::inRange(0, 200); step > 0; --step) {
    const auto owner_number = static_cast<registration_table::owner>(*rc::gen::inRange(0, 3));
    const registration registration = make_registration(*rc::gen::element<std::string>("a", "b", "c"),
                                                        *rc::gen::element<std::string>("/user/x", "/user/y"),
                                                        static_cast<std::uint64_t>(*rc::gen::inRange(1, 4)));
    const auto found = table.find(owner_number, registration.key.view(), registration.entry, hash(registration));
    RC_ASSERT((found != registration_table::none) == model.contains({owner_number, registration}));
    if (found == registration_table::none) {
      table.add(owner_number, chains[owner_number], registration, hash(registration));
      model.insert({owner_number, registration});
    } else {
      table.remove(found, chains[owner_number]);
      model.erase({owner_number, registration});
    }
    if (*rc::gen::inRange(0, 20) == 0) table.shrink();
  }
  std::set<std::pair<registration_table::owner, registration>> by_key;
  std::set<std::string> keys;
  table.for_each_key([&](const shared_text& key, std::size_t count) {
    keys.emplace(key.view());
    std::size_t visit_count = 0;
    table.for_each_of_key(key.view(), [&](const registration_table::slot& slot) {
      by_key.insert({slot.owner_number, {slot.key, slot.entry}});
      ++visit_count;
    });
    RC_ASSERT(visit_count == count);
    RC_ASSERT(table.count_of(key.view()) == count);
  });
  RC_ASSERT(by_key == model);
  RC_ASSERT(keys.size() == table.key_count());
  std::set<std::pair<registration_table::owner, registration>> by_owner;
  for (const auto& [owner_number, chain] : chains) {
    std::size_t visit_count = 0;
    table.for_each_of(chain, [&](const registration_table::slot& slot) {
      by_owner.insert({slot.owner_number, {slot.key, slot.entry}});
      ++visit_count;
    });
    RC_ASSERT(visit_count == chain.count);
  }
  RC_ASSERT(by_owner == model);
  RC_ASSERT(table.size() == model.size());
}

TEST(registration_table, keeps_the_registrations_of_a_node_in_the_order_of_their_addition) {
  registration_table table;
  registration_table::chain chain;
  for (const char* const key : {"c", "a", "b"}) {
    table.add(/*owner_number=*/0, chain, make_registration(key), hash(make_registration(key)));
  }
  table.remove(table.find(0, "a", make_registration("a").entry, hash(make_registration("a"))), chain);
  table.add(0, chain, make_registration("d"), hash(make_registration("d")));
  std::string order;
  table.for_each_of(chain, [&](const registration_table::slot& slot) { order += slot.key.view(); });
  EXPECT_EQ(order, "cbd");
}

TEST(registration_table, shares_repeated_paths_and_types) {
  registration_table table;
  registration_table::chain chain;
  const auto first = table.add(/*owner_number=*/0, chain, make_registration("a"), hash(make_registration("a")));
  const auto second = table.add(0, chain, make_registration("b"), hash(make_registration("b")));
  EXPECT_TRUE(table.at(first).entry.path.is_same_block(table.at(second).entry.path));
  EXPECT_TRUE(table.at(first).entry.type.is_same_block(table.at(second).entry.type));
}

change make_change(const registration& registration, bool vanished) {
  return {registration.key, make_origin("A", 1), registration.entry, vanished};
}

RC_GTEST_PROP(change_set, reports_exactly_the_net_changes, ()) {
  change_set changes;
  std::set<registration> before;
  for (int batch = 0; batch < 4; ++batch) {
    std::set<registration> current = before;
    for (int step = *rc::gen::inRange(0, 30); step > 0; --step) {
      const registration registration = make_registration(*rc::gen::element<std::string>("a", "b", "c", "d"));
      const bool was_registered = current.contains(registration);
      changes.record(make_change(registration, /*vanished=*/was_registered), hash(registration));
      was_registered ? static_cast<void>(current.erase(registration)) : static_cast<void>(current.insert(registration));
    }
    std::set<registration> appeared;
    std::set<registration> vanished;
    for (const change& change : changes.take()) {
      RC_ASSERT((change.vanished ? vanished : appeared).insert({change.key, change.entry}).second);
    }
    std::set<registration> expected_appeared;
    std::set<registration> expected_vanished;
    std::ranges::set_difference(current, before, std::inserter(expected_appeared, expected_appeared.end()));
    std::ranges::set_difference(before, current, std::inserter(expected_vanished, expected_vanished.end()));
    RC_ASSERT(appeared == expected_appeared);
    RC_ASSERT(vanished == expected_vanished);
    before = current;
  }
}

TEST(operation_log, finds_the_operations_of_one_node_among_those_of_others) {
  operation_log log{/*operations_max=*/100, /*bytes_max=*/1'000'000};
  operation_log::position last_of_a = 0;
  operation_log::position last_of_b = 0;
  // Each operation is logged with `after`: the version, count and checksum of the node's registrations after that
  // operation. Only the version matters here.
  for (std::uint64_t i = 1; i <= 20; ++i) {
    last_of_a = log.append({make_registration("a"), /*removes=*/i % 2 == 0}, {version{i}, 0, 0}, last_of_a);
    last_of_b = log.append({make_registration("b"), /*removes=*/false}, {version{i + 50}, 0, 0}, last_of_b);
  }
  const auto missing = log.since(last_of_a, version{17});
  ASSERT_TRUE(missing);
  ASSERT_EQ(missing->size(), 3U);
  EXPECT_EQ(missing->front()->after.version, version{18});
  EXPECT_EQ(missing->back()->after.version, version{20});
  EXPECT_EQ(missing->back()->operation.registration.key.view(), "a");
  EXPECT_TRUE(log.since(last_of_a, version{0}));
  EXPECT_FALSE(log.since(last_of_b, version{49})) << "operation 50 was never logged";
  EXPECT_FALSE(log.since(/*last=*/0, version{0}));
}

TEST(operation_log, drops_the_oldest_operations_at_its_bounds) {
  operation_log by_count{/*operations_max=*/10, /*bytes_max=*/1'000'000};
  operation_log by_bytes{1000, 10 * (sizeof(operation_log::record) + 9)};  // 9 bytes of key, path and type
  for (operation_log* const log : {&by_count, &by_bytes}) {
    operation_log::position last = 0;
    for (std::uint64_t i = 1; i <= 50; ++i) {
      last = log->append({make_registration("a"), /*removes=*/false}, {version{i}, 0, 0}, last);
    }
    EXPECT_EQ(log->size(), 10U);
    EXPECT_TRUE(log->since(last, version{40}));
    EXPECT_FALSE(log->since(last, version{39}));
  }
  operation_log disabled_log{0, 0};
  const auto last = disabled_log.append({make_registration("a"), /*removes=*/false}, {version{1}, 0, 0}, 0);
  EXPECT_FALSE(disabled_log.since(last, version{0}));
  EXPECT_EQ(disabled_log.size_bytes(), 0U);
}

TEST(members, picks_distinct_peers_and_never_the_excluded_ones) {
  members table;
  prng random{5};
  for (int i = 0; i < 20; ++i) {
    table.mark_up(make_origin(fmt::format("n{}", i), 1));
  }
  const origin_id a = make_origin("n3", 1);
  const origin_id b = make_origin("n4", 1);
  for (std::size_t count = 0; count < 25; ++count) {
    const auto picked = table.pick(count, random, a, b);
    const std::set<origin_id> distinct{picked.begin(), picked.end()};
    EXPECT_EQ(distinct.size(), std::min<std::size_t>(count, 18));
    EXPECT_EQ(picked.size(), distinct.size());
    EXPECT_FALSE(distinct.contains(a) || distinct.contains(b));
  }
}

TEST(members, picks_every_member_in_the_long_run) {
  members table;
  prng random{5};
  for (int i = 0; i < 20; ++i) {
    table.mark_up(make_origin(fmt::format("n{}", i), 1));
  }
  std::map<origin_id, int> pick_counts;
  for (int i = 0; i < 4000; ++i) {
    ++pick_counts[table.pick(1, random, make_origin("me", 1), make_origin("me", 1)).at(0)];
  }
  ASSERT_EQ(pick_counts.size(), 20U);
  for (const auto& [origin, count] : pick_counts) {
    EXPECT_GT(count, 100) << fmt::format("{}", origin);
  }
}

RC_GTEST_PROP(members, tracks_which_members_are_up_after_any_changes, ()) {
  members table;
  std::map<std::string, std::pair<std::uint64_t, bool>> model;
  for (int step = *rc::gen::inRange(0, 100); step > 0; --step) {
    const std::string name = *rc::gen::element<std::string>("a", "b", "c", "d");
    const auto incarnation_number = static_cast<std::uint64_t>(*rc::gen::inRange(1, 4));
    switch (*rc::gen::inRange(0, 3)) {
      case 0:
        table.mark_up(make_origin(name, incarnation_number));
        model[name] = {incarnation_number, true};
        break;
      case 1:
        table.mark_unreachable(make_origin(name, incarnation_number));
        if (model.contains(name) && model[name].first == incarnation_number) model[name].second = false;
        break;
      default: table.remove(node_id{name}); model.erase(name);
    }
  }
  std::set<origin_id> up;
  for (const auto& [name, entry] : model) {
    RC_ASSERT(table.contains(make_origin(name, entry.first)));
    RC_ASSERT(table.is_up(make_origin(name, entry.first)) == entry.second);
    if (entry.second) up.insert(make_origin(name, entry.first));
  }
  RC_ASSERT(std::set<origin_id>(table.up().begin(), table.up().end()) == up);
  RC_ASSERT(table.up_count() == up.size());
}

TEST(members, refuses_a_forgotten_incarnation_and_earlier_ones_until_the_given_time) {
  members table;
  const instant now{std::chrono::seconds{1}};
  table.forget(make_origin("a", 5), now, now + std::chrono::hours{1}, /*nodes_max=*/10);
  EXPECT_TRUE(table.is_forgotten(make_origin("a", 5)));
  EXPECT_TRUE(table.is_forgotten(make_origin("a", 4)));
  EXPECT_FALSE(table.is_forgotten(make_origin("a", 6)));
  table.expire(now + std::chrono::minutes{59});
  EXPECT_TRUE(table.is_forgotten(make_origin("a", 5)));
  // A second `forget` extends the refusal.
  table.forget(make_origin("a", 5), now, now + std::chrono::hours{2}, 10);
  table.expire(now + std::chrono::hours{1});
  EXPECT_TRUE(table.is_forgotten(make_origin("a", 5)));
  table.expire(now + std::chrono::hours{2});
  EXPECT_FALSE(table.is_forgotten(make_origin("a", 5)));
}

TEST(members, keeps_no_more_forgotten_nodes_than_the_limit) {
  members table;
  const instant now{std::chrono::seconds{1}};
  for (int i = 0; i < 100; ++i) {
    table.forget(make_origin(fmt::format("n{}", i), 1), now, now + std::chrono::hours{1}, /*nodes_max=*/10);
    table.forget(make_origin("often", static_cast<std::uint64_t>(i + 1)), now, now + std::chrono::hours{1}, 10);
  }
  EXPECT_LE(table.forgotten_count(), 10U);
  EXPECT_TRUE(table.is_forgotten(make_origin("often", 100)));
  EXPECT_TRUE(table.is_forgotten(make_origin("n99", 1)));
  EXPECT_FALSE(table.is_forgotten(make_origin("n1", 1)));
}

TEST(gossip_options, errors_name_the_option_its_value_and_the_allowed_range) {
  EXPECT_TRUE(options{}.check());
  options settings;
  settings.message_bytes_max = 100;
  EXPECT_EQ(settings.check().error().message, "message_bytes_max is 100; it must be from 8192 to 67108864");
  settings = {};
  settings.gossip_interval = duration{0};
  EXPECT_EQ(settings.check().error().message, "gossip_interval is 0 ms; it must be from 1 ms to one year");
  settings = {};
  settings.forgotten_horizon = std::chrono::seconds{5};
  EXPECT_NE(settings.check().error().message.find("forgotten_horizon is 5000 ms"), std::string::npos);
}

}  // namespace
}  // namespace muster::gossip
