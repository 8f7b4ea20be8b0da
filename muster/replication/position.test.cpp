#include "muster/replication/position.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <map>

namespace muster::replication {
namespace {

term number(std::uint64_t n, std::uint64_t seed = 0) {
  prng source{n * 1000 + seed};
  return {.number = n, .id = uuid::random(source)};
}

history of(std::initializer_list<std::pair<term, std::uint64_t>> steps, std::uint64_t last) {
  history out;
  for (const auto& [term, first] : steps) {
    out.terms.begin(term, serial{first});
  }
  out.last = serial{last};
  return out;
}

TEST(lineage, names_the_term_that_wrote_each_change) {
  const auto terms = of({{number(1), 1}, {number(2), 10}}, 20).terms;
  EXPECT_EQ(terms.term_of(serial{9}), number(1));
  EXPECT_EQ(terms.term_of(serial{10}), number(2));
  EXPECT_TRUE(terms.term_of(serial{0}).is_none());
  EXPECT_TRUE(lineage{}.term_of(serial{1}).is_none());
}

TEST(lineage, a_new_term_removes_the_terms_that_begin_at_or_after_its_first_change) {
  lineage terms = of({{number(1), 1}, {number(2), 15}}, 10).terms;
  terms.begin(number(3), serial{11});
  ASSERT_EQ(terms.steps().size(), 2U);
  EXPECT_EQ(terms.term_of(serial{15}), number(3));
}

TEST(lineage, is_accepted_only_if_numbers_and_serials_rise) {
  EXPECT_TRUE(lineage::from_steps({{number(1), serial{1}}, {number(4), serial{2}}}));
  EXPECT_FALSE(lineage::from_steps({{number(1), serial{2}}}));
  EXPECT_FALSE(lineage::from_steps({{number(1), serial{1}}, {number(1, 5), serial{2}}}));
  EXPECT_FALSE(lineage::from_steps({{number(1), serial{1}}, {number(2), serial{1}}}));
  EXPECT_FALSE(lineage::from_steps({{term{}, serial{1}}}));
}

TEST(fork_point, of_a_history_and_its_prefix_is_the_end_of_the_prefix) {
  const auto longer = of({{number(1), 1}}, 20);
  const auto shorter = of({{number(1), 1}}, 12);
  EXPECT_EQ(fork_point(longer, shorter), serial{12});
  EXPECT_EQ(fork_point(shorter, longer), serial{12});
}

TEST(fork_point, is_before_the_first_change_of_a_term_that_only_one_side_knows) {
  const auto old_master = of({{number(1), 1}}, 12);
  const auto promoted = of({{number(1), 1}, {number(2), 11}}, 50);
  EXPECT_EQ(fork_point(old_master, promoted), serial{10});
}

TEST(fork_point, of_two_terms_with_the_same_number_is_before_the_earlier_one) {
  const auto left = of({{number(1), 1}, {number(2, 1), 11}}, 50);
  const auto right = of({{number(1), 1}, {number(2, 2), 16}}, 60);
  EXPECT_EQ(fork_point(left, right), serial{10});
}

TEST(fork_point, is_the_slaves_last_change_even_if_the_slave_already_knows_a_later_term) {
  const auto slave = of({{number(1), 1}, {number(2), 15}}, 10);
  const auto master = of({{number(1), 1}, {number(2), 15}}, 20);
  EXPECT_EQ(fork_point(slave, master), serial{10});
}

TEST(fork_point, is_zero_without_common_changes) {
  EXPECT_EQ(fork_point(of({{number(1, 1), 1}}, 9), of({{number(1, 2), 1}}, 9)), serial{0});
  EXPECT_EQ(fork_point(history{}, of({{number(1), 1}}, 9)), serial{0});
}

/// Two replicas write, are promoted and follow each other at random. The fork point must be where their changes differ.
RC_GTEST_PROP(fork_point, is_where_the_changes_really_diverge, ()) {
  struct replica {
    history position;
    std::vector<uuid> wrote;  // which term wrote each change
    bool is_master{false};    // the current term is its own
  };
  prng ids{*rc::gen::arbitrary<std::uint64_t>()};
  std::vector<replica> all(2);
  all[0].position.terms.begin({.number = 1, .id = uuid::random(ids)}, serial{1});
  all[1] = all[0];
  all[0].is_master = true;
  const auto steps = *rc::gen::container<std::vector<int>>(rc::gen::inRange(0, 6));
  for (const int step : steps) {
    replica& self = all[static_cast<std::size_t>(step % 2)];
    const replica& other = all[static_cast<std::size_t>((step + 1) % 2)];
    if (step < 2) {
      if (!self.is_master) continue;
      self.position.last = next(self.position.last);
      self.wrote.push_back(self.position.terms.current().id);
    } else if (step < 4) {
      self.position.terms.begin({.number = self.position.terms.current().number + 1, .id = uuid::random(ids)},
                                next(self.position.last));
      self.is_master = true;
    } else if (fork_point(self.position, other.position) == self.position.last &&
               other.position.terms.current().number >= self.position.terms.current().number) {
      // Follows the other replica: takes over its terms, and its next change if there is one.
      self.position.terms = other.position.terms;
      self.is_master = false;
      if (other.wrote.size() > self.wrote.size()) {
        self.wrote.push_back(other.wrote[self.wrote.size()]);
        self.position.last = next(self.position.last);
      }
    }
  }
  std::size_t common = 0;
  while (common < std::min(all[0].wrote.size(), all[1].wrote.size()) && all[0].wrote[common] == all[1].wrote[common]) {
    ++common;
  }
  RC_ASSERT(fork_point(all[0].position, all[1].position) == serial{common});
  for (const auto& self : all) {
    for (std::size_t i = 0; i < self.wrote.size(); ++i) {
      RC_ASSERT(self.position.terms.term_of(serial{i + 1}).id == self.wrote[i]);
    }
  }
}

TEST(history, round_trips_and_rejects_impossible_values) {
  history position = of({{number(1), 1}, {number(7), 30}}, 40);
  prng source{5};
  position.database = uuid::random(source);
  position.acknowledged = serial{39};
  const auto read = [](const history& written) {
    byte_writer out;
    encode(out, written);
    const bytes content = std::move(out).take();
    byte_reader in{content};
    const history back = decode_history(in);
    return in.failed() ? std::optional<history>{} : std::optional{back};
  };
  EXPECT_EQ(read(position), position);
  EXPECT_EQ(read(history{}), history{});
  history wrong = position;
  wrong.acknowledged = serial{41};
  EXPECT_FALSE(read(wrong));
  wrong = position;
  wrong.database = {};
  EXPECT_FALSE(read(wrong));
  wrong = {};
  wrong.database = position.database;
  EXPECT_FALSE(read(wrong));
}

}  // namespace
}  // namespace muster::replication
