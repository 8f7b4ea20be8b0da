#include "muster/receptionist/key_snapshot.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/prng.hpp"

namespace muster::receptionist {
namespace {

class a_key_snapshot : public ::testing::Test {
 protected:
  [[nodiscard]] row row_of(std::uint64_t number, std::string_view type = "t") const {
    return {origin_, path_, number, gossip::shared_text{type}};
  }
  [[nodiscard]] snapshot_ptr edited(const snapshot_ptr& base, std::vector<edit> edits) const {
    return key_snapshot::merged(key_, base, edits, /*unreachable=*/nullptr);
  }
  /// Returns a snapshot of `count` rows with the numbers 0, 2, 4, ...
  [[nodiscard]] snapshot_ptr make_snapshot(std::uint64_t count) const {
    std::vector<edit> edits;
    for (std::uint64_t i = 0; i < count; ++i) edits.push_back({row_of(i * 2), /*is_removal=*/false});
    return edited(nullptr, edits);
  }
  /// Counts the chunks of rows that both snapshots point to. A snapshot's `items()` are its chunks.
  [[nodiscard]] static std::size_t shared_chunks(const snapshot_ptr& a, const snapshot_ptr& b) {
    std::set<chunk_ptr> chunks_of_a;
    chunks_of_a.insert(a->items().begin(), a->items().end());
    return static_cast<std::size_t>(
        std::ranges::count_if(b->items(), [&](const chunk_ptr& part) { return chunks_of_a.contains(part); }));
  }

  const gossip::shared_text key_{"api"};
  const gossip::shared_text path_{"/user/a"};
  const origin_ptr origin_{new origin_record{gossip::make_origin("n", 1), /*is_this_node=*/false, nullptr}};
};

TEST_F(a_key_snapshot, of_100000_rows_shares_all_but_one_chunk_with_a_copy_that_has_one_more_row) {
  const auto before = make_snapshot(100'000);
  const auto after = edited(before, {{row_of(77'777), /*is_removal=*/false}});
  EXPECT_EQ(after->size(), 100'001U);
  EXPECT_TRUE(after->contains(row_of(77'777)));
  EXPECT_FALSE(before->contains(row_of(77'777))) << "an earlier snapshot does not change";
  EXPECT_EQ(shared_chunks(before, after) + 1, after->items().size());
  EXPECT_LE(after->items().size(), 100'000U / 100);
}

TEST_F(a_key_snapshot, that_has_lost_most_rows_has_few_chunks) {
  const auto before = make_snapshot(100'000);
  std::vector<edit> edits;
  for (std::uint64_t i = 0; i < 100'000; ++i) {
    if (i % 100 != 0) edits.push_back({row_of(i * 2), /*is_removal=*/true});
  }
  const auto after = edited(before, edits);
  EXPECT_EQ(after->size(), 1000U);
  EXPECT_LE(after->items().size(), 1000U / 32 + 1);
}

TEST_F(a_key_snapshot, that_has_lost_all_rows_is_null) {
  EXPECT_EQ(edited(make_snapshot(1), {{row_of(0), /*is_removal=*/true}}), nullptr);
  EXPECT_EQ(edited(nullptr, {}), nullptr);
}

TEST_F(a_key_snapshot, of_one_row_needs_no_chunk_and_behaves_like_any_other) {
  const auto single = edited(nullptr, {{row_of(5), /*is_removal=*/false}});
  EXPECT_TRUE(single->items().empty());
  EXPECT_EQ(single->size(), 1U);
  EXPECT_EQ(single->front(), row_of(5));
  EXPECT_TRUE(single->contains(row_of(5)));
  EXPECT_FALSE(single->contains(row_of(4)));
  EXPECT_FALSE(single->contains(row_of(6)));
  EXPECT_TRUE(single->has_rows_of(origin_));
  EXPECT_FALSE(single->is_mixed());

  const auto three = edited(single, {{row_of(4), /*is_removal=*/false}, {row_of(6), /*is_removal=*/false}});
  EXPECT_EQ(three->size(), 3U);
  EXPECT_EQ(three->items().size(), 1U);
  const auto single_again = edited(three, {{row_of(4), /*is_removal=*/true}, {row_of(6), /*is_removal=*/true}});
  EXPECT_TRUE(single_again->items().empty());
  EXPECT_TRUE(same_content(single_again, single));
  EXPECT_FALSE(same_content(single_again, three));
  EXPECT_FALSE(same_content(
      single_again, edited(single_again, {{row_of(5), /*is_removal=*/true}, {row_of(7), /*is_removal=*/false}})));

  const boost::intrusive_ptr<unreachable_origins> unreachable{new unreachable_origins};
  unreachable->origins.push_back(origin_);
  const auto origin_down = key_snapshot::merged(key_, single, {}, unreachable);
  EXPECT_EQ(origin_down->front(), row_of(5));
  EXPECT_FALSE(origin_down->is_reachable(row_of(5)));
  EXPECT_TRUE(single->is_reachable(row_of(5))) << "an earlier snapshot does not change";
  EXPECT_FALSE(same_content(origin_down, single));
}

TEST_F(a_key_snapshot, is_compared_by_content_regardless_of_its_history) {
  const auto a = make_snapshot(1000);
  const auto b = edited(edited(a, {{row_of(501), /*is_removal=*/false}}), {{row_of(501), /*is_removal=*/true}});
  EXPECT_TRUE(same_content(a, b));
  EXPECT_FALSE(same_content(a, edited(a, {{row_of(501), /*is_removal=*/false}})));
  EXPECT_FALSE(
      same_content(a, edited(edited(a, {{row_of(500), /*is_removal=*/true}}), {{row_of(501), /*is_removal=*/false}})));
  EXPECT_FALSE(same_content(a, nullptr));
  EXPECT_TRUE(same_content(nullptr, nullptr));
  const boost::intrusive_ptr<unreachable_origins> unreachable{new unreachable_origins};
  unreachable->origins.push_back(origin_);
  EXPECT_FALSE(same_content(a, key_snapshot::merged(key_, a, {}, unreachable)));
}

TEST_F(a_key_snapshot, knows_whether_its_rows_are_of_one_type) {
  const auto one_type = make_snapshot(500);
  EXPECT_FALSE(one_type->is_mixed());
  const auto two_types = edited(one_type, {{row_of(333, "other"), /*is_removal=*/false}});
  EXPECT_TRUE(two_types->is_mixed());
  EXPECT_FALSE(edited(two_types, {{row_of(333, "other"), /*is_removal=*/true}})->is_mixed());
  EXPECT_TRUE(edited(nullptr, {{row_of(1, ""), /*is_removal=*/false}})->is_mixed())
      << "another node's row with an empty type name has an unknown type, which counts as mixed";
}

TEST_F(a_key_snapshot, caches_one_view_of_each_kind) {
  const auto rows = make_snapshot(1);
  int fills = 0;
  const auto fill = [&](auto& /*view*/) { ++fills; };
  const int& first = rows->view<int>(fill);
  EXPECT_NE(&rows->view<int>(fill, /*is_variant=*/true), &first);
  (void)rows->view<char>(fill);
  EXPECT_EQ(&rows->view<int>(fill), &first);
  EXPECT_EQ(fills, 3);
}

TEST_F(a_key_snapshot, differs_for_one_type_exactly_if_the_rows_of_that_type_do) {
  const origin_ptr other{new origin_record{gossip::make_origin("o", 1), /*is_this_node=*/false, nullptr}};
  const boost::intrusive_ptr<unreachable_origins> other_unreachable{new unreachable_origins};
  other_unreachable->origins = {other};
  const auto rows_of_type = [](const snapshot_ptr& rows, std::string_view type) {
    std::vector<std::pair<row, bool>> out;
    if (!rows) return out;
    rows->for_each([&](const row& value) {
      if (value.type.view() == type) out.emplace_back(value, rows->is_reachable(value));
    });
    return out;
  };
  prng random{11};
  std::array<std::size_t, 2> outcomes{};  // how often the rows were equal, and how often they differed
  for (int round = 0; round < 300; ++round) {
    // Use long runs of one type, so that some chunks have a single type and others have two. Every third snapshot is
    // tiny.
    const std::uint64_t size = round % 3 == 0 ? random.below(4) : random.below(1500);
    const std::uint64_t run_length = 1 + random.below(400);
    const auto make_row = [&](std::uint64_t number) {
      return row{number * 2 < size ? origin_ : other, path_, number,
                 gossip::shared_text{number / run_length % 2 ? "t" : "u"}};
    };
    std::vector<edit> initial_edits;
    for (std::uint64_t i = 0; i < size; ++i) {
      if (random.chance(4, 5)) initial_edits.push_back({make_row(i), /*is_removal=*/false});
    }
    const auto before = edited(nullptr, initial_edits);
    std::vector<edit> edits;
    for (std::uint64_t i = 0; i < size; ++i) {
      if (!random.chance(1, size / 2 + 1)) continue;
      edits.push_back({make_row(i), /*is_removal=*/before && before->contains(make_row(i))});
    }
    const auto after =
        key_snapshot::merged(key_, before, edits, random.chance(1, 4) ? other_unreachable : unreachable_ptr{});
    if (same_content(before, after)) continue;
    for (const std::string_view type : {"t", "u", "v"}) {
      const bool differs = rows_of_type(before, type) != rows_of_type(after, type);
      ++outcomes[differs ? 1 : 0];
      EXPECT_EQ(differs_for_type(before, after, type), differs) << round << ' ' << type;
      EXPECT_EQ(differs_for_type(after, before, type), differs) << round << ' ' << type;
    }
  }
  EXPECT_GT(outcomes[0], 200U);
  EXPECT_GT(outcomes[1], 100U);
}

}  // namespace
}  // namespace muster::receptionist
