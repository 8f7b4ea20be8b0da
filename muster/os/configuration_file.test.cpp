#include "muster/os/configuration_file.hpp"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/os/entropy.hpp"

namespace muster::os {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

class configuration_file : public ::testing::Test {
 protected:
  configuration_file()
      : path_{std::filesystem::temp_directory_path() / fmt::format("muster-conf-{:016x}", entropy_seed())} {}
  ~configuration_file() override { std::filesystem::remove(path_); }
  void write(const std::string& text) const { std::ofstream{path_, std::ios::binary} << text; }

  const std::filesystem::path path_;
};

TEST_F(configuration_file, is_read_into_properties_with_full_names) {
  write("cluster { name = shop }\n");
  const auto properties = read_configuration(path_);
  ASSERT_TRUE(properties) << properties.error().message;
  EXPECT_THAT(*properties, ElementsAre(Pair("cluster.name", "shop")));
}

TEST_F(configuration_file, is_named_in_the_error_if_it_is_invalid_or_missing) {
  write("cluster {\n  name = ${x}\n}\n");
  const auto invalid = read_configuration(path_);
  ASSERT_FALSE(invalid);
  EXPECT_THAT(invalid.error().message, HasSubstr(path_.string() + ", line 2, column 10: substitutions"));
  const auto missing = read_configuration(path_ / "none");
  ASSERT_FALSE(missing);
  EXPECT_THAT(missing.error().message, HasSubstr(path_.string() + "/none"));
}

TEST_F(configuration_file, is_refused_if_it_is_too_large) {
  write(std::string(2'000'000, ' '));
  const auto properties = read_configuration(path_);
  ASSERT_FALSE(properties);
  EXPECT_EQ(properties.error().code, errc::limit_exceeded);
}

}  // namespace
}  // namespace muster::os
