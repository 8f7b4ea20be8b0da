#include "muster/grid/lineage/comparison.hpp"

#include <gtest/gtest.h>

#include <sstream>
#include <string>

namespace muster::grid::lineage {
namespace {

/// Reads "1d@1 2p@5 | 9 r7": term 1 is a decision from change 1 on, and term 2 a promotion from change 5 on. The last
/// change is 9, and those up to 7 are replicated. A `c` is a copy, and a `t` a failover. Capitals give other ids.
history history_of(const std::string& text) {
  history out;
  out.database = uuid{{1}};
  std::istringstream in{text};
  std::uint64_t number = 0;
  std::uint64_t first = 0;
  for (char letter = 0, at = 0; in >> std::ws && in.peek() != '|' && in >> number >> letter >> at >> first;) {
    constexpr std::array origins{term_origin::decision, term_origin::copy, term_origin::promotion,
                                 term_origin::failover};
    prng random{number * 256 + static_cast<std::uint64_t>(letter)};
    const auto origin = origins.at(std::string_view{"dcptDCPT"}.find(letter) % origins.size());
    out.terms.begin(term::begun_by(origin, number, random), serial{first});
  }
  char mark = 0;
  std::uint64_t last = 0;
  std::uint64_t replicated = 0;
  in >> mark >> last >> mark >> replicated;
  out.last = serial{last};
  out.replicated = serial{replicated};
  return out;
}

struct table_row {
  std::string own;
  std::string other;
  comparison expected;
};

TEST(comparing_two_histories, follows_the_whole_table) {
  using enum relation;
  using enum lag_cause;
  constexpr auto neither = copy_side::neither;
  const std::vector<table_row> table{
      {"1d@1 | 9", "1d@1 | 9", {same, neither, none, serial{9}}},
      {"1d@1 | 9", "1d@1 | 7", {behind, neither, lag, serial{7}}},
      {"1d@1 | 7", "1d@1 | 9", {ahead, neither, none, serial{7}}},
      {"1d@1 | 9", "1D@1 | 9", {rival, neither, by_promotion, serial{0}}},
      // A new term with all changes. A slave may know it before it has them.
      {"1d@1 | 9", "1d@1 2p@10 | 12", {successor, neither, none, serial{9}}},
      {"1d@1 | 9", "1d@1 2p@10 | 7", {successor, neither, lag, serial{7}}},
      {"1d@1 | 9", "1d@1 2d@10 | 9", {successor, neither, none, serial{9}, /*overrules=*/true}},
      // A new term without the last changes.
      {"1d@1 | 9", "1d@1 2p@8 | 12", {successor, neither, by_promotion, serial{7}}},
      {"1d@1 | 9", "1d@1 2t@8 | 12", {successor, neither, given_up, serial{7}}},
      {"1d@1 | 9", "1d@1 2d@8 | 12", {successor, neither, given_up, serial{7}, /*overrules=*/true}},
      {"1d@1 | 9", "1d@1 2c@8 | 12", {successor, copy_side::other, by_copy, serial{7}}},
      // Only force gives up what an earlier term has lacked.
      {"1d@1 | 9", "1d@1 2p@8 3t@9 4p@10 | 12", {successor, neither, by_promotion, serial{7}}},
      {"1d@1 | 9", "1d@1 2c@8 3p@9 | 12", {successor, neither, by_promotion, serial{7}}},
      {"1d@1 | 9", "1d@1 2p@8 3d@9 | 12", {successor, neither, given_up, serial{7}, /*overrules=*/true}},
      // An old master.
      {"1d@1 2p@8 | 9", "1d@1 | 12", {predecessor, neither, lag, serial{7}}},
      {"1d@1 2p@8 | 7", "1d@1 | 12", {predecessor, neither, none, serial{7}}},
      {"1d@1 3d@5 | 9", "1d@1 2p@8 | 12", {predecessor, neither, lag, serial{4}}},
      {"1d@1 3p@5 | 9", "1d@1 2t@8 | 12", {predecessor, neither, lag, serial{4}}},
      // A replica that was promoted without knowing the later terms.
      {"1d@1 2p@5 | 9", "1d@1 2P@4 | 6", {rival, neither, by_promotion, serial{3}}},
      {"1d@1 3p@5 | 9", "1d@1 2p@4 | 6", {predecessor, neither, by_promotion, serial{3}}},
      {"1d@1 3p@5 | 9", "1d@1 2d@4 | 6", {predecessor, neither, given_up, serial{3}, /*overrules=*/true}},
      // Two forced masters.
      {"1d@1 3d@5 | 9", "1d@1 2d@4 | 6", {predecessor, neither, by_promotion, serial{3}}},
      {"1d@1 2d@4 | 6", "1d@1 3d@5 | 9", {successor, neither, given_up, serial{3}, /*overrules=*/true}},
      // A forced master that was replaced before its first change.
      {"1d@1 3d@4 | 9", "1d@1 2d@4 | 6", {predecessor, neither, lag, serial{3}}},
      {"1d@1 3p@4 | 9", "1d@1 2d@4 | 6", {predecessor, neither, by_promotion, serial{3}}},
      // Copies.
      {"1d@1 | 7", "1d@1 2c@8 | 12", {successor, copy_side::other, none, serial{7}}},
      {"1d@1 3p@5 | 9", "1d@1 2c@4 | 6", {predecessor, copy_side::other, by_copy, serial{3}}},
      {"1d@1 2c@8 | 12", "1d@1 | 9", {predecessor, copy_side::own, none, serial{7}}},
      {"1d@1 2c@8 | 12 r8", "1d@1 | 9", {predecessor, copy_side::own, lag, serial{7}}},
      {"1d@1 2c@8 | 12", "1d@1 2C@8 | 9", {rival, neither, none, serial{7}}},
      {"1d@1 2c@8 | 12 r8", "1d@1 2C@8 | 9", {rival, copy_side::other, by_copy, serial{7}}},
      {"1d@1 2c@8 | 12", "1d@1 2C@8 | 9 r8", {rival, copy_side::own, none, serial{7}}},
  };
  for (const auto& [own, other, expected] : table) {
    EXPECT_EQ(compare(history_of(own), history_of(other)), expected) << own << " against " << other;
  }
}

TEST(comparing_two_histories, finds_no_relation_without_a_common_database) {
  auto other = history_of("1d@1 | 9");
  other.database = uuid{{2}};
  EXPECT_EQ(compare(history_of("1d@1 | 9"), other), comparison{});
  EXPECT_EQ(compare(history{}, history{}), comparison{});
}

TEST(a_terms_origin, is_a_decision_if_a_release_has_not_marked_it) {
  prng random{1};
  EXPECT_EQ((term{1, uuid::random(random)}.origin()), term_origin::decision);
}

}  // namespace
}  // namespace muster::grid::lineage
