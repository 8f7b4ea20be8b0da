#include "muster/base/event.hpp"

#include <gtest/gtest.h>

namespace muster {
namespace {

TEST(event, in_a_variable_keeps_its_fields_when_another_is_added) {
  auto entry = event{severity::info, "slave_active"}.with("slave", "S1");
  entry.with("serial", 7);
  ASSERT_EQ(entry.fields.size(), 2U);
  EXPECT_EQ(entry.fields[0].value, "S1");
  EXPECT_EQ(entry.fields[1].value, "7");
}

}  // namespace
}  // namespace muster
