#include "apps/daemons/machine_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::apps {
namespace {

using ::testing::HasSubstr;

TEST(machine_name, causes_no_warning_if_it_is_new_or_unchanged) {
  for (const auto& remembered : {remembered_name{}, remembered_name{"own"}, remembered_name{"own", /*is_copy=*/true}}) {
    const auto chosen = choose_machine_name("own", /*is_explicit=*/false, remembered).value();
    EXPECT_EQ(chosen.name, "own");
    EXPECT_EQ(chosen.warning, "");
  }
}

TEST(machine_name, outlasts_a_new_host_name) {
  const auto chosen = choose_machine_name("new", /*is_explicit=*/false, {"old"}).value();
  EXPECT_EQ(chosen.name, "old");
  EXPECT_THAT(chosen.warning, HasSubstr("--name old"));
}

TEST(machine_name, is_not_taken_over_by_a_copy) {
  const remembered_name copied{"old", /*is_copy=*/true};
  EXPECT_THAT(choose_machine_name("new", /*is_explicit=*/false, copied).error().message, HasSubstr("--name old"));
  const auto chosen = choose_machine_name("new", /*is_explicit=*/true, copied).value();
  EXPECT_EQ(chosen.name, "new");
  EXPECT_THAT(chosen.warning, HasSubstr("was named 'old'"));
}

}  // namespace
}  // namespace muster::apps
