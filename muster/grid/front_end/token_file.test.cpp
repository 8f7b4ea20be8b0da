#include "muster/grid/front_end/token_file.hpp"

#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/event_recorder.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::grid::front_end {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

class tokens_on_disk : public ::testing::Test {
 public:
  const std::string first_hash = std::string(64, 'a');
  const std::string second_hash = std::string(64, 'b');
  tests::scratch_directory folder;
  const std::string path = (folder.path() / "tokens").string();
  tests::event_recorder log;
  token_file tokens{path, log};
};

TEST_F(tokens_on_disk, can_be_appended_to_a_file_without_a_last_line_feed) {
  std::ofstream{path} << "reader read " << first_hash;
  ASSERT_TRUE(append_token_line(path, "deployer admin " + second_hash + "\n"));
  tokens.refresh();
  EXPECT_EQ(tokens.owner_of(first_hash).value().name, "reader");
  EXPECT_EQ(tokens.owner_of(second_hash).value().right, api::right::admin);
}

TEST_F(tokens_on_disk, are_all_invalid_while_the_file_is_broken_and_the_log_says_so_once) {
  ASSERT_TRUE(append_token_line(path, "reader read " + first_hash + "\n"));
  tokens.refresh();
  ASSERT_TRUE(tokens.owner_of(first_hash));

  std::ofstream{path, std::ios::app} << "half a\n";
  tokens.refresh();
  tokens.refresh();
  EXPECT_FALSE(tokens.owner_of(first_hash));
  EXPECT_THAT(log.lines(), ElementsAre(StartsWith("tokens_unreadable")));
  EXPECT_FALSE(append_token_line(path, "deployer admin " + second_hash + "\n"));

  std::ofstream{path} << "reader read " << first_hash << '\n';
  tokens.refresh();
  EXPECT_TRUE(tokens.owner_of(first_hash));
}

}  // namespace
}  // namespace muster::grid::front_end
