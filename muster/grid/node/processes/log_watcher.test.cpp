#include "muster/grid/node/processes/log_watcher.hpp"

#include <gtest/gtest.h>

#include <condition_variable>
#include <fstream>

#include "muster/grid/node/processes/file_chunks.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::grid::node::processes {
namespace {

struct watched_log : ::testing::Test {
  watched_log() {
    create_directory(log.parent_path());
    append(log);
    request.from = read_chunk(log, {}).value().next;
  }

  static void append(const std::filesystem::path& path) { std::ofstream{path, std::ios::app} << "line\n"; }
  void watch() { watcher.watch("s", log, request); }

  /// Returns how often the log was reported since the last call. Reports come in order, so all have arrived once a
  /// later change of another file has been reported.
  std::size_t take_reports() {
    const auto last = scratch.path() / "last";
    append(last);
    watcher.watch("last", last, {});
    append(last);
    std::unique_lock lock{mutex};
    EXPECT_TRUE(has_report.wait_for(lock, std::chrono::seconds{30}, [&] { return reports.contains("last"); }));
    return std::exchange(reports, {}).count("s");
  }

  const tests::scratch_directory scratch;
  const std::filesystem::path log = scratch.path() / "output" / "s.log";
  protocol::file_read request;
  std::mutex mutex;
  std::condition_variable has_report;
  std::multiset<std::string> reports;
  log_watcher watcher{[this](const std::string& server) {
    const std::scoped_lock lock{mutex};
    reports.insert(server);
    has_report.notify_one();
  }};
};

TEST_F(watched_log, is_not_reported_while_only_its_neighbour_is_written) {
  watch();
  append(log.parent_path() / "other.log");
  EXPECT_EQ(take_reports(), 0U);
}

TEST_F(watched_log, is_reported_once_for_each_read) {
  watch();
  append(log);
  EXPECT_EQ(take_reports(), 1U);
  append(log);
  EXPECT_EQ(take_reports(), 0U);
}

TEST_F(watched_log, is_reported_at_each_step_of_a_rotation) {
  const auto rotated = log.parent_path() / "s.log.1";
  watch();
  std::filesystem::rename(log, rotated);
  EXPECT_EQ(take_reports(), 1U);
  for (const auto& written : {rotated, log, rotated}) {
    watch();
    append(written);
    EXPECT_GE(take_reports(), 1U) << written;
  }
}

TEST_F(watched_log, is_reported_when_it_is_deleted_and_when_it_appears) {
  watch();
  std::filesystem::remove(log);
  EXPECT_EQ(take_reports(), 1U);
  request.from.reset();
  watch();
  EXPECT_EQ(take_reports(), 0U);
  append(log);
  EXPECT_EQ(take_reports(), 1U);
}

TEST_F(watched_log, is_reported_when_its_directory_is_moved_and_at_once_while_it_has_none) {
  watch();
  std::filesystem::rename(log.parent_path(), scratch.path() / "old");
  EXPECT_EQ(take_reports(), 1U);
  watch();
  EXPECT_EQ(take_reports(), 1U);
}

TEST_F(watched_log, is_reported_at_once_if_it_is_a_symbolic_link) {
  std::filesystem::rename(log, scratch.path() / "target");
  create_symlink(scratch.path() / "target", log);
  watch();
  EXPECT_EQ(take_reports(), 1U);
}

}  // namespace
}  // namespace muster::grid::node::processes
