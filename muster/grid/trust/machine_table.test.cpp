#include "muster/grid/trust/machine_table.hpp"

#include <gtest/gtest.h>

#include "tests/support/golden.hpp"

namespace muster::grid::trust {
namespace {

TEST(machine_table, has_its_golden_bytes) {
  const auto stored = tests::golden("trust-1")["machines"];
  machine_table table{{}};
  EXPECT_TRUE(table.put("b", {"n", "r", /*runs_programs=*/true, /*was_server=*/false, 2, 0, {{"a", "s"}}}, 3));
  EXPECT_EQ(table.encode(), stored);
  EXPECT_EQ(machine_table{stored}.get("b"), table.get("b"));
  EXPECT_FALSE(table.put("b", table.get("b"), 4));
}

TEST(machine_table, does_not_grow_with_ever_new_names_and_programs) {
  machine_table table{{}};
  machine_record record{"host"};
  for (std::size_t i = 0; i <= machine_table::machines_max; ++i) {
    table.put(std::to_string(i), record, static_cast<std::int64_t>(i));
  }
  EXPECT_FALSE(table.has("0"));
  EXPECT_TRUE(table.has("1"));
  for (std::size_t i = 0; i <= machine_record::former_programs_max; ++i) {
    add_former_program(record, {"app", std::to_string(i)});
    add_former_program(record, {"app", std::to_string(i)});
  }
  EXPECT_EQ(record.former_programs.size(), machine_record::former_programs_max);
  EXPECT_EQ(record.former_programs.front().server, "1");
}

}  // namespace
}  // namespace muster::grid::trust
