#include "muster/grid/node/processes/file_chunks.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <future>

#include "muster/base/utf8.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::grid::node::processes {
namespace {

class followed_file : public ::testing::Test {
 protected:
  static void append(const std::filesystem::path& path, const std::string& text) {
    std::ofstream{path, std::ios::app} << text;
  }
  /// A negative `last_lines` seeks to the beginning of the file.
  void seek(std::int32_t last_lines) { position_ = read_chunk(path_, {.last_lines = last_lines}).value().next; }

  std::string read_rest(std::uint32_t bytes_max = 4096) {
    std::string text;
    for (bool is_at_end = false; !is_at_end;) {
      const auto chunk = read_chunk(path_, {.from = position_, .bytes_max = bytes_max}).value();
      EXPECT_EQ(utf8_prefix_length(chunk.text), chunk.text.size());
      text += chunk.text;
      position_ = chunk.next;
      is_at_end = chunk.is_at_end;
    }
    return text;
  }

  std::string read_last(std::int32_t lines) {
    seek(lines);
    return read_rest();
  }

  const tests::scratch_directory scratch_;
  const std::filesystem::path path_ = scratch_.path() / "app.log";
  const std::filesystem::path rotated_ = scratch_.path() / "app-20240101.log";
  protocol::file_position position_;
};

TEST_F(followed_file, is_read_from_the_requested_last_lines_however_long_they_are) {
  append(path_, "");
  EXPECT_EQ(read_last(1), "");
  const std::string long_line(200'000, 'x');
  append(path_, "\n" + long_line + "\n\nend");
  EXPECT_EQ(read_last(1), "end");
  append(path_, "\n");
  EXPECT_EQ(read_last(0), "");
  EXPECT_EQ(read_last(2), "\nend\n");
  EXPECT_EQ(read_last(3), long_line + "\n\nend\n");
  for (const auto lines : {4, 5, -1}) EXPECT_EQ(read_last(lines), "\n" + long_line + "\n\nend\n");
}

TEST_F(followed_file, has_its_last_lines_also_just_after_a_rotation) {
  append(path_.string() + ".1", "1\n2\n");
  append(path_, "");
  const auto read_last_of_both = [&](std::int32_t lines) {
    position_ = read_chunk(path_, {.last_lines = lines}, last_lines_in::both_files).value().next;
    return read_rest();
  };
  EXPECT_EQ(read_last_of_both(1), "2\n");
  append(path_, "3\n4");
  EXPECT_EQ(read_last_of_both(2), "3\n4");
  EXPECT_EQ(read_last_of_both(3), "2\n3\n4");
  EXPECT_EQ(read_last_of_both(-1), "1\n2\n3\n4");
  EXPECT_EQ(read_last(3), "3\n4");
}

TEST_F(followed_file, neither_skips_stored_lines_nor_joins_two_lines_after_two_rotations) {
  append(path_, "1\nhal");
  EXPECT_EQ(read_last(-1), "1\nhal");
  for (const char* text : {"3\n", "4\n"}) {
    append(scratch_.path() / "next", text);
    std::filesystem::rename(path_, path_.string() + ".1");
    std::filesystem::rename(scratch_.path() / "next", path_);
  }
  const auto chunk = read_chunk(path_, {.from = position_, .bytes_max = 4096}, last_lines_in::both_files).value();
  position_ = chunk.next;
  EXPECT_EQ(chunk.text + read_rest(), "\n3\n4\n");
}

TEST_F(followed_file, never_splits_a_character_between_chunks) {
  append(path_, "aä€😀\n\n😀😀\xff\xe4 z\n");
  for (auto size = protocol::chunk_bytes_min; size < 50; ++size) {
    seek(/*last_lines=*/-1);
    EXPECT_EQ(read_rest(size), "aä€😀\n\n😀😀?? z\n") << size;
  }
  append(path_, "\xe2\x82");
  EXPECT_EQ(read_rest(), "");
  append(path_, "\xac");
  EXPECT_EQ(read_rest(), "€");
}

TEST_F(followed_file, begins_again_after_a_truncation_even_if_it_has_grown_since) {
  append(path_, "first\n");
  seek(/*last_lines=*/0);
  for (const auto* text : {"2\n", "longer than before\n"}) {
    std::ofstream{path_} << text;
    EXPECT_EQ(read_rest(), text);
  }
}

TEST_F(followed_file, loses_no_line_if_it_is_emptied_in_the_middle_of_a_read) {
  std::string content;
  for (int line = 0; line < 20'000; ++line) content += std::to_string(line) + "\n";
  append(path_.string() + ".1", "first\n" + content);
  for (int round = 0; round < 50; ++round) {
    append(path_, "first\n");
    seek(/*last_lines=*/0);
    append(path_, content);
    auto reading = std::async(std::launch::async, [this] { return read_rest(/*bytes_max=*/20'000); });
    // Each round empties it a little later.
    (void)reading.wait_for(std::chrono::microseconds{20 * round});
    std::filesystem::resize_file(path_, 0);
    const auto text = reading.get();
    ASSERT_TRUE(text + read_rest() == content) << round;
  }
}

TEST_F(followed_file, loses_no_line_in_a_rotation) {
  append(path_, "1\n");
  seek(/*last_lines=*/-1);
  std::filesystem::rename(path_, rotated_);
  EXPECT_EQ(read_rest(), "1\n");
  append(path_, "");
  EXPECT_EQ(read_rest(), "");
  append(rotated_, "2\n");
  append(path_, "3\n");
  EXPECT_EQ(read_rest(), "2\n3\n");
}

TEST_F(followed_file, fails_while_it_is_deleted_and_continues_with_the_new_file) {
  append(path_, "1\n");
  seek(/*last_lines=*/0);
  std::filesystem::remove(path_);
  EXPECT_FALSE(read_chunk(path_, {.from = position_}));
  append(path_, "2\n");
  EXPECT_EQ(read_rest(), "2\n");
}

}  // namespace
}  // namespace muster::grid::node::processes
