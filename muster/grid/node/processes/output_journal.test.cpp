#include "muster/grid/node/processes/output_journal.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

#include "tests/support/scratch_directory.hpp"

namespace muster::grid::node::processes {
namespace {

class journal_file : public ::testing::Test {
 protected:
  [[nodiscard]] output_journal open(std::uint64_t bytes_max = 0) const {
    struct stat model{};
    ::stat(scratch_.path().c_str(), &model);
    return {scratch_.path() / "s.lines", bytes_max, model};
  }
  [[nodiscard]] std::string content(const char* name = "s.lines") const {
    return (std::ostringstream{} << std::ifstream{scratch_.path() / name}.rdbuf()).str();
  }

  const tests::scratch_directory scratch_;
};

TEST_F(journal_file, only_the_program_or_the_end_of_its_process_ends_a_line) {
  auto first = open();
  first.append("stdout", "a\nb", 1);
  first.append("stdout", "c\xc3", 2);
  first.append("stderr", "d\n", 3);
  first.append("stdout", "\xa4", 4);
  open().append("stdout", "e\n", 5);
  EXPECT_EQ(content(),
            "1970-01-01T00:00:00.001Z stdout a\n1970-01-01T00:00:00.001Z stdout bc\x1e"
            "1970-01-01T00:00:00.003Z stderr d\n1970-01-01T00:00:00.004Z stdout+ä\n"
            "1970-01-01T00:00:00.005Z stdout e\n");
}

TEST_F(journal_file, it_is_rotated_between_lines_unless_a_line_has_no_end) {
  auto journal = open(/*bytes_max=*/40);
  journal.append("stdout", "0123456789", 0);
  journal.append("stdout", "\n", 0);
  journal.append("stdout", "next", 0);
  EXPECT_EQ(content("s.lines.1"), "1970-01-01T00:00:00.000Z stdout 0123456789\n");
  journal.append("stdout", std::string(100, 'x'), 0);
  journal.append("stdout", "last", 0);
  EXPECT_EQ(content(), "1970-01-01T00:00:00.000Z stdout last");
}

TEST_F(journal_file, a_link_is_not_followed) {
  std::ofstream{scratch_.path() / "other"} << "kept";
  std::filesystem::create_symlink("other", scratch_.path() / "s.lines");
  open().append("stdout", "a\n", 0);
  EXPECT_EQ(content("other"), "kept");
}

}  // namespace
}  // namespace muster::grid::node::processes
