#include "muster/grid/lineage/position.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <map>

namespace muster::grid::lineage {
namespace {

/// Terms with the same number and different seeds get different ids.
term make_term(std::uint64_t number, std::uint64_t seed = 0) {
  prng source{number * 1000 + seed};
  return {.number = number, .id = uuid::random(source)};
}

/// Each step is a term and the serial of its first change. `last` is the serial of the last change.
history make_history(std::initializer_list<std::pair<term, std::uint64_t>> steps, std::uint64_t last) {
  history out;
  for (const auto& [term, first] : steps) {
    out.terms.begin(term, serial{first});
  }
  out.last = serial{last};
  return out;
}

TEST(lineage, names_the_term_that_wrote_each_change) {
  const auto terms = make_history({{make_term(1), 1}, {make_term(2), 10}}, 20).terms;
  EXPECT_EQ(terms.term_of(serial{9}), make_term(1));
  EXPECT_EQ(terms.term_of(serial{10}), make_term(2));
  EXPECT_TRUE(terms.term_of(serial{0}).is_none());
  EXPECT_TRUE(lineage{}.term_of(serial{1}).is_none());
}

TEST(lineage, a_new_term_removes_the_terms_that_begin_at_or_after_its_first_change) {
  lineage terms = make_history({{make_term(1), 1}, {make_term(2), 15}}, 10).terms;
  terms.begin(make_term(3), serial{11});
  ASSERT_EQ(terms.steps().size(), 2U);
  EXPECT_EQ(terms.term_of(serial{15}), make_term(3));
}

TEST(lineage, is_accepted_only_if_numbers_and_serials_rise) {
  EXPECT_TRUE(lineage::from_steps({{make_term(1), serial{1}}, {make_term(4), serial{2}}}));
  EXPECT_FALSE(lineage::from_steps({{make_term(1), serial{2}}}));
  EXPECT_FALSE(lineage::from_steps({{make_term(1), serial{1}}, {make_term(1, 5), serial{2}}}));
  EXPECT_FALSE(lineage::from_steps({{make_term(1), serial{1}}, {make_term(2), serial{1}}}));
  EXPECT_FALSE(lineage::from_steps({{term{}, serial{1}}}));
}

TEST(fork_point, of_a_history_and_its_prefix_is_the_end_of_the_prefix) {
  const auto longer = make_history({{make_term(1), 1}}, 20);
  const auto shorter = make_history({{make_term(1), 1}}, 12);
  EXPECT_EQ(fork_point(longer, shorter), serial{12});
  EXPECT_EQ(fork_point(shorter, longer), serial{12});
}

TEST(fork_point, is_before_the_first_change_of_a_term_that_only_one_side_knows) {
  const auto old_master = make_history({{make_term(1), 1}}, 12);
  const auto promoted = make_history({{make_term(1), 1}, {make_term(2), 11}}, 50);
  EXPECT_EQ(fork_point(old_master, promoted), serial{10});
}

TEST(fork_point, of_two_terms_with_the_same_number_is_before_the_earlier_one) {
  const auto left = make_history({{make_term(1), 1}, {make_term(2, 1), 11}}, 50);
  const auto right = make_history({{make_term(1), 1}, {make_term(2, 2), 16}}, 60);
  EXPECT_EQ(fork_point(left, right), serial{10});
}

TEST(fork_point, is_the_slaves_last_change_even_if_the_slave_already_knows_a_later_term) {
  const auto slave = make_history({{make_term(1), 1}, {make_term(2), 15}}, 10);
  const auto master = make_history({{make_term(1), 1}, {make_term(2), 15}}, 20);
  EXPECT_EQ(fork_point(slave, master), serial{10});
}

TEST(fork_point, is_zero_without_common_changes) {
  EXPECT_EQ(fork_point(make_history({{make_term(1, 1), 1}}, 9), make_history({{make_term(1, 2), 1}}, 9)), serial{0});
  EXPECT_EQ(fork_point(history{}, make_history({{make_term(1), 1}}, 9)), serial{0});
}

/// At random, two replicas write changes, become master, or copy changes from each other. The fork point must be the
/// last change that they have in common.
RC_GTEST_PROP(fork_point, is_where_the_changes_really_diverge, ()) {
  struct replica {
    history own_history;
    std::vector<uuid> term_ids;  // which term wrote each change
    bool is_master{false};       // this replica began its current term
  };
  prng id_source{*rc::gen::arbitrary<std::uint64_t>()};
  std::vector<replica> replicas(2);
  replicas[0].own_history.terms.begin({.number = 1, .id = uuid::random(id_source)}, serial{1});
  replicas[1] = replicas[0];
  replicas[0].is_master = true;
  // Replica `action % 2` writes a change (actions 0, 1), becomes master (2, 3), or copies from the other (4, 5).
  const auto actions = *rc::gen::container<std::vector<int>>(rc::gen::inRange(0, 6));
  for (const int action : actions) {
    replica& self = replicas[static_cast<std::size_t>(action % 2)];
    const replica& other = replicas[static_cast<std::size_t>((action + 1) % 2)];
    if (action < 2) {
      if (!self.is_master) continue;
      self.own_history.last = next(self.own_history.last);
      self.term_ids.push_back(self.own_history.terms.current().id);
    } else if (action < 4) {
      self.own_history.terms.begin(
          {.number = self.own_history.terms.current().number + 1, .id = uuid::random(id_source)},
          next(self.own_history.last));
      self.is_master = true;
    } else if (fork_point(self.own_history, other.own_history) == self.own_history.last &&
               other.own_history.terms.current().number >= self.own_history.terms.current().number) {
      // `self` acts as a slave of `other`: it copies all terms, and the next change if there is one.
      self.own_history.terms = other.own_history.terms;
      self.is_master = false;
      if (other.term_ids.size() > self.term_ids.size()) {
        self.term_ids.push_back(other.term_ids[self.term_ids.size()]);
        self.own_history.last = next(self.own_history.last);
      }
    }
  }
  std::size_t common = 0;
  while (common < std::min(replicas[0].term_ids.size(), replicas[1].term_ids.size()) &&
         replicas[0].term_ids[common] == replicas[1].term_ids[common]) {
    ++common;
  }
  RC_ASSERT(fork_point(replicas[0].own_history, replicas[1].own_history) == serial{common});
  for (const auto& self : replicas) {
    for (std::size_t i = 0; i < self.term_ids.size(); ++i) {
      RC_ASSERT(self.own_history.terms.term_of(serial{i + 1}).id == self.term_ids[i]);
    }
  }
}

TEST(history, round_trips_and_rejects_impossible_values) {
  history valid = make_history({{make_term(1), 1}, {make_term(7), 30}}, 40);
  prng source{5};
  valid.database = uuid::random(source);
  valid.acknowledged = serial{39};
  const auto round_trip = [](const history& original) {
    byte_writer out;
    encode(out, original);
    const bytes content = std::move(out).take();
    byte_reader in{content};
    const history decoded = decode_history(in);
    return in.failed() ? std::optional<history>{} : std::optional{decoded};
  };
  EXPECT_EQ(round_trip(valid), valid);
  EXPECT_EQ(round_trip(history{}), history{});
  history invalid = valid;
  invalid.acknowledged = serial{41};
  EXPECT_FALSE(round_trip(invalid));
  invalid = valid;
  invalid.database = {};
  EXPECT_FALSE(round_trip(invalid));
  invalid = {};
  invalid.database = valid.database;
  EXPECT_FALSE(round_trip(invalid));
}

}  // namespace
}  // namespace muster::grid::lineage
