#include "muster/receptionist/listing_table.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/prng.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::receptionist {
namespace {

using reach = cluster::registration_update::reach;

cluster::registration_update::reachability reach_of(std::string_view node, reach status) {
  return {actor_node{std::string{node}, node_incarnation{1}}, status};
}

gossip::entry entry_of(std::string_view path, std::uint64_t incarnation = 1, std::string_view type = "t") {
  return {gossip::shared_text{path}, incarnation, gossip::shared_text{type}};
}

/// Returns the node and path of each row (registration), such as "n2/a", or "n2/a?" if the node is unreachable.
std::vector<std::string> paths_of(const snapshot_ptr& rows) {
  std::vector<std::string> out;
  if (!rows) return out;
  rows->for_each([&](const row& value) {
    out.push_back(std::string{value.origin->id.node.view()} + std::string{value.path.view()} +
                  (rows->is_reachable(value) ? "" : "?"));
  });
  return out;
}

using paths = std::vector<std::string>;

class a_listing_table : public ::testing::Test {
 protected:
  void reset_table(listing_table::bounds limits) {
    table_ = std::make_unique<listing_table>(limits, snapshots_, gossip::node_id{"own"}, nullptr);
  }
  void report_remote_change(std::string_view key, std::string_view node, std::string_view path, bool vanished = false) {
    table_->handle({{.changes = {{gossip::shared_text{key}, gossip::make_origin(node, 1), entry_of(path), vanished}}}});
  }
  void set_reachability(std::string_view node, reach status) {
    table_->handle({{.nodes = {reach_of(node, status)}}});
  }
  /// Ends the turn, which publishes the changes. Returns the subscriber ids and the listed paths of each notice.
  std::vector<std::pair<std::vector<std::uint64_t>, paths>> poll() {
    std::vector<std::pair<std::vector<std::uint64_t>, paths>> out;
    for (const auto& notice : table_->poll_notices()) {
      std::vector<std::uint64_t> ids;
      for (const auto& to : notice.to) ids.push_back(to.id.value());
      out.emplace_back(ids, paths_of(notice.rows));
    }
    return out;
  }
  using notices = std::vector<std::pair<std::vector<std::uint64_t>, paths>>;

  std::shared_ptr<snapshot_table> snapshots_{std::make_shared<snapshot_table>()};
  std::unique_ptr<listing_table> table_{
      std::make_unique<listing_table>(listing_table::bounds{}, snapshots_, gossip::node_id{"own"}, nullptr)};
  const any_key api_{"api"};
};

TEST_F(a_listing_table, shows_a_registration_immediately_and_publishes_it_at_the_end_of_the_turn) {
  EXPECT_TRUE(table_->add_own(api_, entry_of("/user/a")));
  EXPECT_EQ(paths_of(table_->current(api_)), paths{"own/user/a"});
  EXPECT_EQ(snapshots_->find(api_), nullptr);
  EXPECT_TRUE(poll().empty()) << "there is no subscriber";
  EXPECT_EQ(paths_of(snapshots_->find(api_)), paths{"own/user/a"});
}

TEST_F(a_listing_table, gives_a_subscriber_the_current_snapshot_and_then_each_change) {
  (void)table_->add_own(api_, entry_of("/a"));
  const auto first = table_->subscribe(api_, subscriber_id{1});
  EXPECT_EQ(first.status, listing_table::outcome::subscribed);
  EXPECT_EQ(paths_of(first.rows), paths{"own/a"});
  EXPECT_TRUE(poll().empty()) << "the subscriber already has this snapshot";
  report_remote_change("api", "n2", "/b");
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/b", "own/a"}}}));
  EXPECT_TRUE(poll().empty());
}

TEST_F(a_listing_table, makes_one_notice_of_all_changes_of_a_turn) {
  (void)table_->subscribe(api_, subscriber_id{1});
  for (int i = 0; i < 10; ++i) (void)table_->add_own(api_, entry_of("/" + std::to_string(i)));
  report_remote_change("api", "n2", "/x");
  EXPECT_EQ(poll().size(), 1U);
}

TEST_F(a_listing_table, sends_no_notice_for_changes_that_cancel_out) {
  (void)table_->subscribe(api_, subscriber_id{1});
  (void)table_->add_own(api_, entry_of("/a"));
  EXPECT_TRUE(table_->remove_own(api_, entry_of("/a")));
  EXPECT_TRUE(poll().empty());
  (void)table_->add_own(api_, entry_of("/a"));
  (void)poll();
  EXPECT_TRUE(table_->remove_own(api_, entry_of("/a")));
  (void)table_->add_own(api_, entry_of("/a"));
  EXPECT_TRUE(poll().empty());
}

TEST_F(a_listing_table, updates_a_subscriber_that_joined_during_the_turn) {
  (void)table_->subscribe(api_, subscriber_id{1});
  (void)table_->add_own(api_, entry_of("/a"));
  EXPECT_EQ(paths_of(table_->subscribe(api_, subscriber_id{2}).rows), paths{"own/a"});
  (void)table_->remove_own(api_, entry_of("/a"));
  EXPECT_EQ(poll(), (notices{{{2}, {}}})) << "subscriber 1 never saw the registration";
}

TEST_F(a_listing_table, ignores_duplicates_and_removals_of_absent_rows) {
  (void)table_->subscribe(api_, subscriber_id{1});
  report_remote_change("api", "n2", "/never", /*vanished=*/true);
  EXPECT_TRUE(poll().empty());
  report_remote_change("api", "n2", "/a");
  (void)poll();
  report_remote_change("api", "n2", "/a");
  EXPECT_FALSE(table_->add_own(api_, entry_of("/b")) && table_->add_own(api_, entry_of("/b")));
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/a", "own/b"}}}));
}

TEST_F(a_listing_table, ignores_news_about_its_own_node) {
  table_->handle({{.changes = {{api_.text(), gossip::make_origin("own", 7), entry_of("/a"), /*vanished=*/false}}}});
  EXPECT_EQ(table_->current(api_), nullptr);
}

TEST_F(a_listing_table, keeps_the_rows_of_an_unreachable_node_and_marks_them) {
  report_remote_change("api", "n2", "/a");
  report_remote_change("api", "n3", "/b");
  report_remote_change("other", "n3", "/c");
  (void)table_->subscribe(api_, subscriber_id{1});
  (void)table_->subscribe(any_key{"other"}, subscriber_id{2});
  (void)poll();
  set_reachability("n2", reach::unreachable);
  EXPECT_EQ(paths_of(table_->current(api_)), (paths{"n2/a?", "n3/b"}));
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/a?", "n3/b"}}})) << "keys without rows of that node cause no notice";
  set_reachability("n2", reach::unreachable);
  EXPECT_TRUE(poll().empty());
  set_reachability("n2", reach::reachable);
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/a", "n3/b"}}}));
}

TEST_F(a_listing_table, sends_no_notice_for_a_node_that_flaps_within_a_turn) {
  report_remote_change("api", "n2", "/a");
  (void)table_->subscribe(api_, subscriber_id{1});
  (void)poll();
  set_reachability("n2", reach::unreachable);
  EXPECT_EQ(paths_of(table_->current(api_)), paths{"n2/a?"});
  set_reachability("n2", reach::reachable);
  EXPECT_TRUE(poll().empty());
}

TEST_F(a_listing_table, marks_new_rows_of_an_unreachable_node_as_unreachable) {
  set_reachability("n2", reach::unreachable);
  (void)poll();
  report_remote_change("api", "n2", "/a");
  (void)poll();
  EXPECT_EQ(paths_of(snapshots_->find(api_)), paths{"n2/a?"});
}

TEST_F(a_listing_table, marks_rows_of_30000_keys_unreachable_in_one_turn_and_rebuilds_their_snapshots_later) {
  constexpr int key_count = 30'000;
  std::vector<any_key> keys;
  for (int i = 0; i < key_count; ++i) {
    keys.emplace_back(std::to_string(i));
    report_remote_change(keys.back().id(), "n2", "/a");
  }
  (void)table_->subscribe(keys[7], subscriber_id{1});
  (void)poll();
  const auto before = snapshots_->find(keys[3]);
  set_reachability("n2", reach::unreachable);
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/a?"}}}));
  std::size_t rebuilt_count = 0;
  for (const auto& key : keys) {
    const auto rows = snapshots_->find(key);
    ASSERT_EQ(paths_of(rows), paths{"n2/a?"});
    // Until the stored snapshot is rebuilt, each lookup returns a new copy in which n2 is marked unreachable.
    rebuilt_count += rows == snapshots_->find(key) ? 1U : 0U;
  }
  EXPECT_LT(rebuilt_count, 10'000U) << "most snapshots are not rebuilt yet, so each lookup corrects a copy";
  std::size_t turns = 0;
  for (; table_->has_changes(); ++turns) EXPECT_TRUE(poll().empty());
  EXPECT_GT(turns, 4U) << "the rebuilding should be spread over several turns";
  for (const auto& key : keys) {
    ASSERT_EQ(snapshots_->find(key), snapshots_->find(key)) << "two lookups should return the same rebuilt snapshot";
  }
  EXPECT_EQ(paths_of(before), paths{"n2/a"}) << "an earlier snapshot does not change";
}

TEST_F(a_listing_table, is_correct_if_a_node_becomes_reachable_while_its_snapshots_are_rebuilt) {
  for (int i = 0; i < 20'000; ++i) report_remote_change(std::to_string(i), "n2", "/a");
  (void)poll();
  set_reachability("n2", reach::unreachable);
  (void)poll();
  for (int i = 0; i < 20'000; ++i) report_remote_change("later " + std::to_string(i), "n2", "/a");
  (void)poll();
  set_reachability("n2", reach::reachable);
  while (table_->has_changes()) EXPECT_TRUE(poll().empty());
  for (int i = 0; i < 20'000; ++i) {
    ASSERT_EQ(paths_of(snapshots_->find(any_key{std::to_string(i)})), paths{"n2/a"});
    ASSERT_EQ(paths_of(snapshots_->find(any_key{"later " + std::to_string(i)})), paths{"n2/a"});
  }
}

TEST_F(a_listing_table, drops_all_rows_of_a_removed_node_in_one_notice) {
  report_remote_change("api", "n2", "/a");
  report_remote_change("api", "n2", "/b");
  (void)table_->add_own(api_, entry_of("/c"));
  (void)table_->subscribe(api_, subscriber_id{1});
  (void)poll();
  set_reachability("n2", reach::unreachable);
  (void)poll();
  table_->handle({{.changes = {{api_.text(), gossip::make_origin("n2", 1), entry_of("/a"), /*vanished=*/true},
                               {api_.text(), gossip::make_origin("n2", 1), entry_of("/b"), /*vanished=*/true}},
                   .nodes = {reach_of("n2", reach::gone)}}});
  EXPECT_EQ(poll(), (notices{{{1}, {"own/c"}}}));
}

/// Node n2 has two registrations under each of many keys. Subscriber 1 subscribes to the first three keys.
class removal_of_a_large_node : public a_listing_table {
 protected:
  static constexpr std::size_t key_count = 6'000;

  removal_of_a_large_node() {
    table_->handle(changes("n2", /*incarnation=*/1, /*vanished=*/false));
    for (std::size_t i = 0; i < 3; ++i) (void)table_->subscribe(key(i), subscriber_id{1});
    report_remote_change("k0", "n3", "/stays");
    (void)table_->poll_notices();
  }
  static any_key key(std::size_t number) { return any_key{"k" + std::to_string(number)}; }
  static store_update changes(std::string_view node, std::uint64_t incarnation, bool vanished) {
    store_update out;
    for (std::size_t i = 0; i < key_count * 2; ++i) {
      out.registrations.changes.push_back(
          {key(i / 2).text(), gossip::make_origin(node, incarnation), entry_of("/a", i + 1), vanished});
    }
    return out;
  }
  static store_update removal() {
    store_update out = changes("n2", /*incarnation=*/1, /*vanished=*/true);
    out.registrations.nodes.push_back(reach_of("n2", reach::gone));
    return out;
  }
  static notices sorted(notices listings) {
    std::ranges::sort(listings);
    return listings;
  }
  /// The number of keys with visible rows.
  [[nodiscard]] std::size_t visible_key_count() const {
    std::size_t out = 0;
    for (std::size_t i = 0; i < key_count; ++i) out += snapshots_->find(key(i)) ? 1U : 0U;
    return out;
  }
  std::size_t turns_until_done() {
    std::size_t turns = 0;
    for (; table_->has_changes(); ++turns) EXPECT_TRUE(poll().empty()) << "the subscriber was already notified";
    return turns;
  }
};

TEST_F(removal_of_a_large_node, is_visible_in_the_same_turn_and_cleaned_up_in_later_turns) {
  table_->handle(removal());
  EXPECT_EQ(sorted(poll()), (notices{{{1}, {}}, {{1}, {}}, {{1}, {"n3/stays"}}}));
  EXPECT_EQ(visible_key_count(), 1U);
  EXPECT_GT(snapshots_->key_count(), key_count / 3) << "deleting all keys in one turn would take too long";
  EXPECT_GT(turns_until_done(), 1U);
  EXPECT_EQ(snapshots_->key_count(), 1U);
  EXPECT_EQ(table_->row_count(), 1U);
  EXPECT_EQ(paths_of(table_->current(key(0))), paths{"n3/stays"});
}

TEST_F(removal_of_a_large_node, does_not_affect_its_next_incarnation) {
  table_->handle(removal());
  (void)table_->poll_notices();
  table_->handle(changes("n2", /*incarnation=*/2, /*vanished=*/false));
  EXPECT_EQ(poll().size(), 3U);
  EXPECT_EQ(visible_key_count(), key_count);
  (void)turns_until_done();
  EXPECT_EQ(table_->row_count(), key_count * 2 + 1);
  for (std::size_t i = 0; i < key_count; ++i) {
    snapshots_->find(key(i))->for_each([](const row& value) {
      EXPECT_TRUE(value.origin->id != gossip::make_origin("n2", 1)) << "a row of the removed incarnation";
    });
  }
}

TEST_F(removal_of_a_large_node, does_not_affect_the_same_incarnation_when_it_rejoins) {
  table_->handle(removal());
  (void)table_->poll_notices();
  report_remote_change("k1", "n2", "/again");
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/again"}}}));
  report_remote_change("k1", "n2", "/again", /*vanished=*/true);
  EXPECT_EQ(poll(), (notices{{{1}, {}}}));
  report_remote_change("k2", "n2", "/again");
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/again"}}}));
  set_reachability("n2", reach::unreachable);
  EXPECT_EQ(poll(), (notices{{{1}, {"n2/again?"}}}));
  (void)turns_until_done();
  EXPECT_EQ(visible_key_count(), 2U);
  EXPECT_EQ(table_->row_count(), 2U);
}

TEST_F(removal_of_a_large_node, shows_no_removed_rows_to_a_new_subscriber) {
  table_->handle(removal());
  EXPECT_EQ(table_->subscribe(key(7), subscriber_id{2}).rows, nullptr);
  EXPECT_EQ(poll().size(), 3U);
  EXPECT_EQ(table_->subscribe(key(8), subscriber_id{2}).rows, nullptr);
  (void)turns_until_done();
}

TEST_F(removal_of_a_large_node, deletes_only_the_vanished_rows_if_the_node_rejoins_in_the_same_update) {
  // The update reports n2 as gone, but keeps its rows under k1 and adds one under k2. The added row tells the table
  // that n2 has rejoined.
  store_update update = removal();
  std::erase_if(update.registrations.changes, [](const gossip::change& change) { return change.key == key(1).text(); });
  update.registrations.changes.push_back({key(2).text(), gossip::make_origin("n2", 1), entry_of("/new"), /*vanished=*/false});
  table_->handle(std::move(update));
  EXPECT_EQ(sorted(poll()), (notices{{{1}, {"n2/new"}}, {{1}, {"n3/stays"}}}));
  EXPECT_EQ(visible_key_count(), 3U);
  EXPECT_EQ(table_->row_count(), 4U);
}

TEST_F(a_listing_table, applies_a_batch_of_news_in_pieces) {
  listing_table::pending_update batch{{}};
  for (int i = 0; i < 10; ++i) {
    batch.update.registrations.changes.push_back(
        {api_.text(), gossip::make_origin("n2", 1), entry_of("/" + std::to_string(i)), /*vanished=*/false});
  }
  batch.update.registrations.nodes.push_back(reach_of("n2", reach::unreachable));
  EXPECT_FALSE(table_->handle_some(batch, /*changes_max=*/4));
  EXPECT_EQ(table_->current(api_)->size(), 4U);
  EXPECT_FALSE(table_->handle_some(batch, /*changes_max=*/4));
  EXPECT_TRUE(table_->current(api_)->is_reachable(table_->current(api_)->front())) << "reachability is applied last";
  EXPECT_TRUE(table_->handle_some(batch, /*changes_max=*/4));
  EXPECT_EQ(table_->current(api_)->size(), 10U);
  EXPECT_FALSE(table_->current(api_)->is_reachable(table_->current(api_)->front()));
}

TEST_F(a_listing_table, copies_for_a_find_only_what_has_changed_since_the_last_find) {
  for (int i = 0; i < 2000; ++i) (void)table_->add_own(api_, entry_of("/" + std::to_string(i)));
  const snapshot_ptr before = table_->current(api_);
  (void)table_->add_own(api_, entry_of("/new"));
  (void)table_->add_own(api_, entry_of("/brief"));
  (void)table_->remove_own(api_, entry_of("/brief"));
  (void)table_->remove_own(api_, entry_of("/0"));
  const snapshot_ptr after = table_->current(api_);
  std::set<const row*> stored;
  for (const snapshot_ptr& rows : {before, after}) rows->for_each([&](const row& value) { stored.insert(&value); });
  EXPECT_LE(stored.size(), 2000U + 2 * 256);
  EXPECT_EQ(paths_of(after).front(), "own/1");
  EXPECT_EQ(paths_of(after).back(), "own/new");
  EXPECT_EQ(after->size(), 2000U);
}

TEST_F(a_listing_table, counts_a_repeated_subscription_once_and_returns_the_snapshot_again) {
  reset_table({/*subscribers_per_key_max=*/1, /*subscribers_total_max=*/1});
  EXPECT_EQ(table_->subscribe(api_, subscriber_id{1}).status, listing_table::outcome::subscribed);
  (void)table_->add_own(api_, entry_of("/a"));
  const auto repeated = table_->subscribe(api_, subscriber_id{1});
  EXPECT_EQ(repeated.status, listing_table::outcome::already_subscribed);
  EXPECT_EQ(paths_of(repeated.rows), paths{"own/a"});
  EXPECT_EQ(table_->subscription_count(), 1U);
  EXPECT_TRUE(poll().empty());
}

TEST_F(a_listing_table, checks_the_limit_per_key_before_the_total_limit) {
  reset_table({/*subscribers_per_key_max=*/2, /*subscribers_total_max=*/2});
  (void)table_->subscribe(api_, subscriber_id{1});
  (void)table_->subscribe(api_, subscriber_id{2});
  EXPECT_EQ(table_->subscribe(api_, subscriber_id{3}).status, listing_table::outcome::over_key_limit);
  EXPECT_EQ(table_->subscribe(any_key{"other"}, subscriber_id{3}).status, listing_table::outcome::over_total_limit);
}

TEST_F(a_listing_table, frees_the_subscriptions_of_an_unsubscribed_or_stopped_actor) {
  reset_table({/*subscribers_per_key_max=*/1, /*subscribers_total_max=*/2});
  (void)table_->subscribe(api_, subscriber_id{1});
  (void)table_->subscribe(any_key{"other"}, subscriber_id{1});
  EXPECT_FALSE(table_->unsubscribe(api_, subscriber_id{2}));
  EXPECT_TRUE(table_->unsubscribe(api_, subscriber_id{1}));
  EXPECT_EQ(table_->subscribe(api_, subscriber_id{2}).status, listing_table::outcome::subscribed);
  table_->forget(subscriber_id{1});
  EXPECT_EQ(table_->subscribe(any_key{"third"}, subscriber_id{2}).status, listing_table::outcome::subscribed);
  table_->forget(subscriber_id{2});
  EXPECT_EQ(table_->subscription_count(), 0U);
  EXPECT_EQ(table_->subscribed_key_count(), 0U);
  EXPECT_EQ(table_->subscriber_count(), 0U);
}

TEST_F(a_listing_table, keeps_nothing_of_10000_rejected_subscriptions_to_fresh_keys) {
  reset_table({/*subscribers_per_key_max=*/10, /*subscribers_total_max=*/1});
  (void)table_->subscribe(api_, subscriber_id{1});
  for (std::uint64_t i = 0; i < 10'000; ++i) {
    const auto answer = table_->subscribe(any_key{"fresh-" + std::to_string(i)}, subscriber_id{2 + i});
    ASSERT_EQ(answer.status, listing_table::outcome::over_total_limit);
    ASSERT_EQ(answer.rows, nullptr);
  }
  EXPECT_EQ(table_->subscribed_key_count(), 1U);
  EXPECT_EQ(table_->subscriber_count(), 1U);
  EXPECT_FALSE(table_->has_changes());
}

TEST_F(a_listing_table, finds_the_registrations_of_an_actor_with_any_type) {
  (void)table_->add_own(api_, entry_of("/a", 1, "x"));
  (void)poll();
  (void)table_->add_own(api_, entry_of("/a", 1, "y"));
  (void)table_->add_own(api_, entry_of("/a", 2, "x"));
  (void)table_->add_own(api_, entry_of("/b", 1, "x"));
  EXPECT_EQ(table_->own_entries(api_, gossip::shared_text{"/a"}, 1).size(), 2U);
  (void)table_->remove_own(api_, entry_of("/a", 1, "x"));
  EXPECT_EQ(table_->own_entries(api_, gossip::shared_text{"/a"}, 1),
            (std::vector<gossip::entry>{entry_of("/a", 1, "y")}));
}

TEST_F(a_listing_table, forgets_nodes_without_registrations) {
  for (int i = 0; i < 1000; ++i) {
    const std::string node = "n" + std::to_string(i);
    report_remote_change("api", node, "/a");
    (void)poll();
    report_remote_change("api", node, "/a", /*vanished=*/true);
    (void)poll();
  }
  // The table forgets such nodes in batches, so some of the 1000 may remain.
  EXPECT_LE(table_->origin_count(), 130U);
  EXPECT_LE(snapshots_->retired_count(), 4U) << "replaced and removed snapshots should be freed, not pile up";
}

/// For any sequence of inputs and calls of `poll_notices`, the published rows and each subscriber's last listing match
/// a simple model. Listings are sent only on a change.
RC_GTEST_PROP(listing_table_property, agrees_with_a_plain_model, (std::uint64_t seed)) {
  prng random{seed};
  const auto snapshots = std::make_shared<snapshot_table>();
  listing_table table{
      {/*subscribers_per_key_max=*/3, /*subscribers_total_max=*/8}, snapshots, gossip::node_id{"own"}, nullptr};
  std::map<std::string, std::set<std::string>> model;
  std::set<std::string> unreachable;
  std::map<std::pair<std::string, std::uint64_t>, paths> last_sent;
  const auto expected = [&](const std::string& key) {
    std::vector<std::string> out;
    for (const auto& row_text : model[key]) {
      out.push_back(row_text + (unreachable.contains(row_text.substr(0, row_text.find('/'))) ? "?" : ""));
    }
    return out;
  };
  const std::vector<std::string> nodes{"n1", "n2", "own"};
  const bool is_large = random.chance(1, 4);  // if true, snapshots grow beyond one chunk of 256 rows
  for (int step = 0; step < (tests::sanitized ? 150 : 400); ++step) {
    const std::string key = "k" + std::to_string(random.below(3));
    const std::string node = nodes[random.below(3)];
    // All paths have the same length, so that numeric order and text order agree.
    const std::string path = "/" + std::to_string(1000 + random.below(is_large ? 900 : 6));
    const subscriber_id subscriber{random.below(5)};
    switch (random.below(8)) {
      case 0:
      case 1:
      case 2: {
        const int burst = is_large ? 60 : 1;
        for (int i = 0; i < burst; ++i) {
          const std::string row_path = is_large ? "/" + std::to_string(1000 + random.below(900)) : path;
          const bool is_removal = random.chance(1, 3);
          if (node == "own") {
            const bool changed = is_removal ? table.remove_own(any_key{key}, entry_of(row_path))
                                            : table.add_own(any_key{key}, entry_of(row_path));
            RC_ASSERT(changed == (model[key].contains(node + row_path) == is_removal));
          } else {
            table.handle({{.changes = {
                {gossip::shared_text{key}, gossip::make_origin(node, 1), entry_of(row_path), is_removal}}}});
          }
          is_removal ? (void)model[key].erase(node + row_path) : (void)model[key].insert(node + row_path);
        }
        break;
      }
      case 3: {
        if (node == "own") break;
        const bool is_down = random.chance(1, 2);
        is_down ? (void)unreachable.insert(node) : (void)unreachable.erase(node);
        table.handle({{.nodes = {reach_of(node, is_down ? reach::unreachable : reach::reachable)}}});
        break;
      }
      case 4: {
        const auto outcome = table.subscribe(any_key{key}, subscriber);
        if (outcome.status == listing_table::outcome::subscribed ||
            outcome.status == listing_table::outcome::already_subscribed) {
          last_sent[{key, subscriber.value()}] = paths_of(outcome.rows);
          RC_ASSERT(paths_of(outcome.rows) == expected(key));
        }
        break;
      }
      case 5:
        RC_ASSERT(table.unsubscribe(any_key{key}, subscriber) == (last_sent.erase({key, subscriber.value()}) == 1));
        break;
      case 6: RC_ASSERT(paths_of(table.current(any_key{key})) == expected(key)); break;
      default: {
        for (const auto& notice : table.poll_notices()) {
          for (const auto& to : notice.to) {
            auto& last = last_sent.at({std::string{notice.key.id()}, to.id.value()});
            RC_ASSERT(last == paths_of(to.previous));
            RC_ASSERT(last != paths_of(notice.rows));
            last = paths_of(notice.rows);
          }
        }
        for (const auto& [subscription, last] : last_sent) RC_ASSERT(last == expected(subscription.first));
        for (const auto& [model_key, rows] : model) {
          RC_ASSERT(paths_of(snapshots->find(any_key{model_key})) == expected(model_key));
        }
      }
    }
    RC_ASSERT(table.subscription_count() == last_sent.size());
    RC_ASSERT(last_sent.size() <= 8U);
  }
}

}  // namespace
}  // namespace muster::receptionist
