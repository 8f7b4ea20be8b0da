#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <condition_variable>
#include <mutex>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/os/line_reader.hpp"
#include "muster/os/line_writer.hpp"
#include "muster/os/signals.hpp"

namespace muster::os {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

constexpr auto wait_timeout = 30s;

struct pipe_ends {
  pipe_ends() {
    std::array<int, 2> fds{};
    if (::pipe2(fds.data(), O_CLOEXEC) != 0) ADD_FAILURE() << "no pipe";
    read = file_descriptor{fds[0]};
    write = file_descriptor{fds[1]};
  }
  file_descriptor read;
  file_descriptor write;

  void put(std::string_view text) const {
    ASSERT_EQ(::write(write.get(), text.data(), text.size()), static_cast<ssize_t>(text.size()));
  }
  [[nodiscard]] std::string get(std::size_t count) const {
    std::string out(count, '\0');
    std::size_t offset = 0;
    while (offset < count) {
      const ssize_t bytes_read = ::read(read.get(), out.data() + offset, count - offset);
      if (bytes_read <= 0) break;
      offset += static_cast<std::size_t>(bytes_read);
    }
    out.resize(offset);
    return out;
  }
};

/// Collects values from other threads, and lets the test wait for them.
class collector {
 public:
  void add(std::string text) {
    const std::lock_guard lock{mutex_};
    values_.push_back(std::move(text));
    changed_.notify_all();
  }
  std::vector<std::string> wait_for(std::size_t count) {
    std::unique_lock lock{mutex_};
    EXPECT_TRUE(changed_.wait_for(lock, wait_timeout, [&] { return values_.size() >= count; }));
    return values_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> values_;
};

TEST(line_writer, writes_each_line_immediately) {
  const pipe_ends pipe;
  const auto writer = line_writer::start({.fd = pipe.write.get()}).value();
  ASSERT_TRUE(writer->write("one"));
  EXPECT_EQ(pipe.get(4), "one\n");
  ASSERT_TRUE(writer->write("two"));
  EXPECT_EQ(pipe.get(4), "two\n");
  EXPECT_TRUE(writer->drain(wait_timeout));
  EXPECT_TRUE(writer->is_empty());
}

TEST(line_writer, refuses_whole_lines_while_the_reader_stalls_and_then_resumes) {
  const pipe_ends pipe;
  constexpr std::size_t capacity = 1'000'000;
  const auto writer = line_writer::start({.fd = pipe.write.get(), .bytes_max = capacity}).value();
  const std::string line(999, 'x');
  std::size_t lines_accepted = 0;
  while (writer->write(line)) ++lines_accepted;
  EXPECT_GE(lines_accepted, capacity / 1000);
  const std::string received = pipe.get(lines_accepted * 1000);
  ASSERT_EQ(received.size(), lines_accepted * 1000);
  EXPECT_TRUE(received.ends_with("xx\n"));
  EXPECT_TRUE(writer->drain(wait_timeout));
  EXPECT_TRUE(writer->write(line));
  EXPECT_EQ(pipe.get(1000).size(), 1000U);
}

TEST(line_writer, can_be_destroyed_while_the_reader_stalls) {
  const pipe_ends pipe;
  const auto writer = line_writer::start({.fd = pipe.write.get()}).value();
  ASSERT_TRUE(writer->write(std::string(1'000'000, 'x')));
  EXPECT_FALSE(writer->drain(10ms)) << "the line does not fit into the pipe";
}

TEST(line_writer, reports_a_closed_reader_once) {
  ignore_write_signals();
  pipe_ends pipe;
  collector errors;
  const auto writer =
      line_writer::start(
          {.fd = pipe.write.get(), .on_broken = [&](int errno_value) { errors.add(system_message(errno_value)); }})
          .value();
  pipe.read = {};  // closes this end
  (void)writer->write("one");
  EXPECT_THAT(errors.wait_for(1), ElementsAre(system_message(EPIPE)));
  EXPECT_FALSE(writer->write("two"));
  EXPECT_FALSE(writer->drain(wait_timeout));
}

TEST(line_reader, delivers_the_lines_and_then_the_end_of_input) {
  pipe_ends pipe;
  collector lines;
  const auto reader =
      line_reader::start({.fd = pipe.read.get(),
                          .on_line = [&](const auto& line) { lines.add(fmt::format("{} {}", line.number, line.text)); },
                          .on_end = [&] { lines.add("end"); }})
          .value();
  pipe.put("one\ntw");
  (void)lines.wait_for(1);
  pipe.put("o\n\nrest");
  pipe.write = {};
  EXPECT_THAT(lines.wait_for(5), ElementsAre("1 one", "2 two", "3 ", "4 rest", "end"));
}

TEST(line_reader, drops_the_text_of_overlong_lines_and_marks_them) {
  pipe_ends pipe;
  collector lines;
  const auto reader =
      line_reader::start({.fd = pipe.read.get(),
                          .line_bytes_max = 4,
                          .on_line = [&](const auto& line) { lines.add(line.is_too_long ? "too long" : line.text); },
                          .on_end = [&] { lines.add("end"); }})
          .value();
  pipe.put("1234\n12345\n" + std::string(50'000, 'x') + "\nab\n");
  pipe.write = {};
  EXPECT_THAT(lines.wait_for(5), ElementsAre("1234", "too long", "too long", "ab", "end"));
}

TEST(line_reader, reads_no_faster_than_lines_are_used) {
  pipe_ends pipe;
  collector lines;
  std::mutex mutex;
  std::vector<line_reader::line> held_lines;
  const auto reader = line_reader::start({.fd = pipe.read.get(),
                                          .lines_max = 2,
                                          .on_line =
                                              [&](line_reader::line line) {
                                                lines.add(line.text);
                                                const std::lock_guard lock{mutex};
                                                held_lines.push_back(std::move(line));
                                              },
                                          .on_end = [&] { lines.add("end"); }})
                          .value();
  pipe.put("a\nb\nc\n");
  pipe.write = {};
  EXPECT_THAT(lines.wait_for(2), ElementsAre("a", "b"));
  {
    const std::lock_guard lock{mutex};
    held_lines.erase(held_lines.begin());
  }
  EXPECT_THAT(lines.wait_for(4), ElementsAre("a", "b", "c", "end"));
}

TEST(line_reader, can_be_destroyed_while_the_writer_and_the_consumer_stall) {
  const pipe_ends pipe;
  collector lines;
  std::shared_ptr<const void> permit;  // while the test keeps it, line "a" counts against `lines_max`
  const auto reader = line_reader::start({.fd = pipe.read.get(),
                                          .lines_max = 1,
                                          .on_line =
                                              [&](const auto& line) {
                                                permit = line.permit;
                                                lines.add(line.text);
                                              },
                                          .on_end = [] {}})
                          .value();
  pipe.put("a\nb\n");
  EXPECT_THAT(lines.wait_for(1), ElementsAre("a"));
}

}  // namespace
}  // namespace muster::os
