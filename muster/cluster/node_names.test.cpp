#include <gtest/gtest.h>

#include "muster/cluster/node_names.hpp"

namespace muster::cluster {
namespace {

TEST(a_certificate, allows_no_name_of_another_certificate) {
  for (const char* name : {"till", "till+1", "till~1"}) EXPECT_TRUE(allows_name("till", name)) << name;
  for (const char* name : {"til", "till-1", "till2+1", "+till"}) EXPECT_FALSE(allows_name("till", name)) << name;
  EXPECT_FALSE(allows_name("till+1", "till+1"));
}

TEST(a_certificate, for_guests_allows_no_member) {
  EXPECT_TRUE(allows_name("guest/tools", "tools~1"));
  for (const char* name : {"tools", "tools+1", "guest/tools", "other~1"})
    EXPECT_FALSE(allows_name("guest/tools", name)) << name;
}

}  // namespace
}  // namespace muster::cluster
