#include "muster/grid/catalog/rollout_log.hpp"

#include <gtest/gtest.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/catalog/row_cursor.hpp"
#include "tests/support/golden.hpp"

namespace muster::grid::catalog {
namespace {

TEST(the_record_of_a_rollout, has_its_golden_bytes) {
  const auto expected = tests::golden("rollouts-1").at("record");
  EXPECT_EQ(encode(rollout_record{"i",
                                  rollout_kind::restart,
                                  rollout_stage::failed,
                                  {"a"},
                                  4,
                                  "u",
                                  5,
                                  6,
                                  true,
                                  false,
                                  true,
                                  {"l"},
                                  duration{7},
                                  duration{8},
                                  {{"s", true, 9, {"f"}}},
                                  1,
                                  "g"}),
            expected);
  EXPECT_EQ(encode(*decode_rollout_record(expected).value()), expected);
  for (std::size_t size = 0; size < expected.size(); ++size) {
    EXPECT_FALSE(decode_rollout_record(byte_view{expected}.first(size)));
  }
}

TEST(the_change_that_records_a_rollout, has_its_golden_bytes) {
  const auto record = tests::golden("rollouts-1").at("record");
  auto expected = tests::golden("rollouts-1").at("record_rollout");
  expected.insert(expected.end(), record.begin(), record.end());
  EXPECT_EQ(encode(change{record_rollout{decode_rollout_record(record).value()}}), expected);
  EXPECT_EQ(encode(decode(expected).value()), expected);
}

TEST(the_log_of_rollouts, drops_the_oldest_ended_one_and_never_a_running_one) {
  state logged;
  std::vector<row> rows;
  for (std::uint64_t serial = 1; serial <= ended_rollouts_max + 2; ++serial) {
    const auto stage = serial == 1 ? rollout_stage::running : rollout_stage::complete;
    const record_rollout step{
        std::make_shared<rollout_record>(rollout_record{std::to_string(serial), rollout_kind::restart, stage, {"a"}})};
    ASSERT_TRUE(catalog::apply(logged, decode(encode(step)).value(), serial, rows));
  }
  const auto kept = in_order(logged.rollouts());
  EXPECT_EQ(std::tuple(kept.size(), kept[0].row_key, kept[1].row_key), std::tuple(ended_rollouts_max + 1, 1U, 3U));
  loader copy;
  for (row_cursor cursor{logged}; const auto next = cursor.next();)
    ASSERT_TRUE(copy.add(next->table, next->key, next->value.value()));
  EXPECT_EQ(copy.finish().value(), logged);
}

}  // namespace
}  // namespace muster::grid::catalog
