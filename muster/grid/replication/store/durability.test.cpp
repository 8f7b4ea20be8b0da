#include <gtest/gtest.h>

#include <signal.h>
#include <sys/wait.h>

#include <cstdint>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "tests/support/child_process.hpp"
#include "tests/support/numbered_steps.hpp"
#include "tests/support/sanitized.hpp"
#include "tests/support/scratch_directory.hpp"
#include "tests/support/store_content.hpp"

namespace muster::grid::replication {
namespace {

using tests::child_process;
using tests::scratch_directory;
using tests::store_content;

/// These tests start a *writer* (tests/support/store_writer.cpp), a child process that commits a fixed sequence of
/// numbered *steps* to a store. This class provides the writer's directory and environment. The environment preloads a
/// library (tests/support/power_cut.cpp) that simulates power cuts, a full disk and I/O errors.
class faulty_disk {
 public:
  faulty_disk() : root_{std::filesystem::canonical(scratch_.path())} { std::filesystem::create_directory(data()); }

  [[nodiscard]] std::filesystem::path data() const { return root_ / "data"; }
  /// A copy of `data()` with only the writes that survive a power cut.
  [[nodiscard]] std::filesystem::path surviving_data() const { return root_ / "survivors"; }
  [[nodiscard]] std::filesystem::path file(const std::string& name) const { return root_ / name; }

  [[nodiscard]] std::map<std::string, std::string> environment(std::map<std::string, std::string> variables) const {
    // LD_PRELOAD is split at spaces, so it must not contain the directory.
    const std::filesystem::path library{POWER_CUT_SHIM};
    variables["LD_PRELOAD"] = library.filename().string();
    variables["LD_LIBRARY_PATH"] = library.parent_path().string();
    if (const char* others = std::getenv("LD_LIBRARY_PATH")) variables["LD_LIBRARY_PATH"] += std::string{":"} + others;
    variables["POWER_CUT_DIR"] = data().string();
    variables["POWER_CUT_SHADOW"] = surviving_data().string();
    // By default AddressSanitizer refuses to start if another library is preloaded ahead of its runtime.
    const char* const asan = std::getenv("ASAN_OPTIONS");
    variables["ASAN_OPTIONS"] = std::string{asan == nullptr ? "" : asan} + ":verify_asan_link_order=0:detect_leaks=0";
    return variables;
  }

  [[nodiscard]] std::vector<std::string> writer_command(int map_limit_mib = 256) const {
    return {STORE_WRITER, data().string(), std::to_string(map_limit_mib)};
  }

  void set_capacity_bytes(std::uint64_t bytes) const { std::ofstream{file("space")} << bytes; }

  void reset() const {
    for (const auto& path : {data(), surviving_data()}) {
      std::filesystem::remove_all(path);
    }
    std::filesystem::create_directory(data());
  }

 private:
  scratch_directory scratch_;
  std::filesystem::path root_;
};

/// Loads the store, then commits one more step to check that writes work. Returns the content before that step.
result<store_content> load_then_commit_step(const std::filesystem::path& directory) {
  auto acquired = data_directory::acquire(directory);
  if (!acquired) return fail(std::move(acquired).error());
  auto store = lmdb_store::open(*acquired, {});
  if (!store) return fail(std::move(store).error());
  tests::content_reader reader;
  if (auto loaded = (*store)->load(reader); !loaded) return fail(std::move(loaded).error());
  for (auto& step : tests::numbered_step(tests::last_step_in(reader.content()) + 1)) {
    if (auto committed = (*store)->commit(std::move(step)); !committed) return fail(std::move(committed).error());
  }
  return reader.content();
}

/// The last step that the writer reported as durable.
std::uint64_t last_acknowledged(const std::vector<std::string>& lines) {
  std::uint64_t last = 0;
  for (const std::string& line : lines) {
    if (line.starts_with("ack ")) last = std::stoull(line.substr(4));
  }
  return last;
}

/// Expects that the store holds all steps up to `acknowledged`, and at most one more, which was in progress at the
/// crash. Then commits an extra step, and stores that step's number in `*extra_step`.
void expect_intact(const std::filesystem::path& directory, std::uint64_t acknowledged, const std::string& context,
                   std::uint64_t* extra_step = nullptr) {
  const auto content = load_then_commit_step(directory);
  ASSERT_TRUE(content) << context << ": " << content.error().message;
  const std::uint64_t last = tests::last_step_in(*content);
  ASSERT_GE(last, acknowledged) << context << ": an acknowledged step is lost";
  ASSERT_LE(last, acknowledged + 1) << context;
  ASSERT_TRUE(*content == tests::content_after(last)) << context << ": the content is not that after step " << last;
  if (extra_step != nullptr) *extra_step = last + 1;
}

constexpr int steps_per_writer = 19;
/// Sanitizers are slow, so with them only every n-th disk event (a write or a sync) is tested. A commit has five
/// events. If n were a multiple of five, the test would hit the same event of each commit.
constexpr std::uint64_t event_stride = tests::threads_sanitized ? 14 : tests::sanitized ? 4 : 1;

/// Cuts the power before a writer's first disk event, then before the second event of a new writer, and so on, until a
/// writer finishes without a cut. Unless `seed_factor` is 0, a random part of the unsynced writes survives.
void cut_at_every_event(std::uint64_t seed_factor) {
  const faulty_disk disk;
  std::uint64_t cut_event = 1;
  for (;; cut_event += event_stride) {
    disk.reset();
    child_process writer{disk.writer_command(),
                         disk.environment({{"POWER_CUT_AT", std::to_string(cut_event)},
                                           {"POWER_CUT_SEED", std::to_string(cut_event * seed_factor)}})};
    writer.write_line("steps " + std::to_string(steps_per_writer));
    writer.close_input();
    const std::uint64_t acknowledged = last_acknowledged(writer.read_all_lines());
    const int wait_status = writer.wait();
    expect_intact(disk.surviving_data(), acknowledged, "cut before event " + std::to_string(cut_event));
    if (::testing::Test::HasFatalFailure()) return;
    if (WIFEXITED(wait_status)) {
      ASSERT_EQ(WEXITSTATUS(wait_status), 0);
      break;
    }
    ASSERT_EQ(WTERMSIG(wait_status), SIGKILL);
  }
  EXPECT_GT(cut_event, 4U * steps_per_writer) << "the preloaded library saw too few writes and syncs per step";
}

TEST(a_power_cut_at_any_event, loses_no_acknowledged_step_when_only_synced_writes_survive) {
  cut_at_every_event(/*seed_factor=*/0);
}

TEST(a_power_cut_at_any_event, loses_no_acknowledged_step_when_some_unsynced_writes_survive_too) {
  cut_at_every_event(/*seed_factor=*/0x51ed2701);
}

TEST(a_power_cut, of_a_disk_whose_syncs_do_nothing_loses_steps) {
  // This proves that the tests above can fail.
  const faulty_disk disk;
  {
    child_process writer{disk.writer_command(), disk.environment({})};
    writer.write_line("steps 3");
    writer.close_input();
    EXPECT_EQ(last_acknowledged(writer.read_all_lines()), 3U);
    EXPECT_EQ(writer.wait(), 0);
  }
  std::filesystem::copy(disk.surviving_data(), disk.file("honest"));
  EXPECT_EQ(tests::last_step_in(load_then_commit_step(disk.file("honest")).value()), 3U);
  {
    child_process writer{disk.writer_command(), disk.environment({{"POWER_CUT_LIES", "1"}})};
    writer.write_line("steps 3");
    writer.close_input();
    EXPECT_EQ(last_acknowledged(writer.read_all_lines()), 6U);
    EXPECT_EQ(writer.wait(), 0);
  }
  const auto content = load_then_commit_step(disk.surviving_data());
  EXPECT_FALSE(content && *content == tests::content_after(6)) << "the disk has kept writes that were not synced";
}

TEST(a_kill_at_any_instant, loses_no_acknowledged_step) {
  const faulty_disk disk;
  prng random{20};
  std::uint64_t last = 0;
  for (int round = 0; round < 25; ++round) {
    std::vector<std::string> lines;
    {
      child_process writer{disk.writer_command()};
      writer.write_line("steps 1000000");
      // Reads a random number of lines, then kills the writer. The kill usually lands in the middle of a commit.
      for (std::uint64_t lines_to_read = random.below(20); lines_to_read > 0; --lines_to_read) {
        lines.push_back(writer.read_line().value_or("gone"));
      }
      writer.signal(SIGKILL);
      for (std::string& line : writer.read_all_lines()) {
        lines.push_back(std::move(line));
      }
      EXPECT_EQ(WTERMSIG(writer.wait()), SIGKILL);
    }
    const std::uint64_t acknowledged = std::max(last, last_acknowledged(lines));
    expect_intact(disk.data(), acknowledged, "kill number " + std::to_string(round), &last);
    if (HasFatalFailure()) return;
  }
  EXPECT_GT(last, 50U);
}

/// The start of the error that the writer prints when the disk is full.
constexpr const char* disk_full = "storage_full the disk with the database in";

void expect_steps(child_process& writer, int first, int last) {
  writer.write_line("steps " + std::to_string(last - first + 1));
  for (int i = first; i <= last; ++i) {
    ASSERT_EQ(writer.read_line(), "ack " + std::to_string(i));
  }
  ASSERT_EQ(writer.read_line(), "done " + std::to_string(last - first + 1));
}

enum class deletions { are_accepted, may_be_refused };

/// Fills the disk, deletes rows while it is full, and then adds space. `disk_options` are environment variables that
/// select the kind of disk.
void fill_the_disk(std::map<std::string, std::string> disk_options, deletions on_full_disk) {
  const faulty_disk disk;
  disk.set_capacity_bytes(6'000'000);
  disk_options["POWER_CUT_SPACE"] = disk.file("space").string();
  child_process writer{disk.writer_command(), disk.environment(std::move(disk_options))};
  ASSERT_EQ(writer.read_line(), "ready");
  expect_steps(writer, /*first=*/1, /*last=*/5);

  writer.write_line("fill 3000");  // adds rows of 3000 bytes until one is refused
  const std::string fill_reply = writer.read_line().value_or("gone");
  ASSERT_TRUE(fill_reply.starts_with("full ")) << fill_reply;
  EXPECT_NE(fill_reply.find(disk_full), std::string::npos) << fill_reply;
  EXPECT_GT(std::stoull(fill_reply.substr(5)), 500U) << "the writer must have used a large part of the disk";
  writer.write_line("add 1 3000");  // adds one such row
  EXPECT_TRUE(writer.read_line().value_or("gone").starts_with(std::string{"refused "} + disk_full))
      << "a full disk must keep refusing additions";

  writer.write_line("erase 300");
  const std::string erase_reply = writer.read_line().value_or("gone");
  if (on_full_disk == deletions::are_accepted || !erase_reply.starts_with(std::string{"refused "} + disk_full)) {
    EXPECT_EQ(erase_reply, "erased 300");
  }
  disk.set_capacity_bytes(12'000'000);
  writer.write_line("add 600 3000");
  EXPECT_EQ(writer.read_line(), "added 600");
  expect_steps(writer, /*first=*/6, /*last=*/10);
  writer.close_input();
  EXPECT_EQ(writer.wait(), 0);

  const auto content = load_then_commit_step(disk.data());
  ASSERT_TRUE(content) << content.error().message;
  EXPECT_EQ(tests::last_step_in(*content), 10U);
}

TEST(a_full_disk, refuses_growth_accepts_deletions_and_recovers_with_more_space) {
  fill_the_disk({}, deletions::are_accepted);
}

TEST(a_full_disk, accepts_deletions_if_the_file_system_cannot_reserve_space) {
  fill_the_disk({{"POWER_CUT_NO_FALLOCATE", "1"}}, deletions::are_accepted);
}

TEST(a_full_disk, may_refuse_deletions_but_recovers_if_the_file_system_only_pretends_to_reserve_space) {
  fill_the_disk({{"POWER_CUT_SPARSE", "1"}}, deletions::may_be_refused);
}

/// Leaves an entry in LMDB's table of readers, as a backup does when it is killed.
void leave_stale_reader(const std::filesystem::path& data) {
  int pipe_fds[2] = {-1, -1};
  ASSERT_EQ(::pipe(pipe_fds), 0);
  const pid_t reader = ::fork();
  if (reader == 0) {
    auto env = lmdb::environment::open(data, {.map_bytes = 1U << 20U});
    lmdb::transaction txn;
    const char marker = env && env->begin_read(txn) == 0 ? 'r' : 'x';
    (void)!::write(pipe_fds[1], &marker, 1);
    for (;;) ::pause();
  }
  char marker = 0;
  EXPECT_EQ(::read(pipe_fds[0], &marker, 1), 1);
  EXPECT_EQ(marker, 'r');
  EXPECT_EQ(::kill(reader, SIGKILL), 0);
  EXPECT_EQ(::waitpid(reader, nullptr, 0), reader);
  ::close(pipe_fds[0]);
  ::close(pipe_fds[1]);
}

TEST(a_full_disk, accepts_deletions_after_a_backup_was_killed) {
  const faulty_disk disk;
  disk.set_capacity_bytes(6'000'000);
  child_process writer{disk.writer_command(), disk.environment({{"POWER_CUT_SPACE", disk.file("space").string()}})};
  ASSERT_EQ(writer.read_line(), "ready");
  expect_steps(writer, /*first=*/1, /*last=*/5);
  writer.write_line("fill 3000");
  ASSERT_TRUE(writer.read_line().value_or("gone").starts_with("full "));
  leave_stale_reader(disk.data());
  writer.write_line("erase 500");
  EXPECT_EQ(writer.read_line(), "erased 500");
  writer.close_input();
  EXPECT_EQ(writer.wait(), 0);
}

TEST(a_failing_disk, stops_all_writes_and_leaves_the_database_intact) {
  const faulty_disk disk;
  std::uint64_t event_count = 0;
  for (std::uint64_t event = 0; event <= event_count; event += event_stride) {
    // Events are numbered from 1, so nothing fails in the run with `event` 0. That run only counts the events.
    disk.reset();
    child_process writer{disk.writer_command(), disk.environment({{"POWER_CUT_FAIL_AT", std::to_string(event)},
                                                                  {"POWER_CUT_COUNT", disk.file("count").string()}})};
    writer.write_line("steps 4");
    writer.write_line("steps 1");
    writer.close_input();
    const std::vector<std::string> lines = writer.read_all_lines();
    writer.wait();
    if (event == 0) {
      std::ifstream{disk.file("count")} >> event_count;
      ASSERT_GT(event_count, 20U);
    }
    const std::string context = "failure of event " + std::to_string(event);
    ASSERT_TRUE(lines.back() == "done 1" || lines.back().starts_with("refused io_error"))
        << context << ": " << lines.back();
    const auto content = load_then_commit_step(disk.data());
    ASSERT_TRUE(content) << context << ": " << content.error().message;
    const std::uint64_t last = tests::last_step_in(*content);
    EXPECT_GE(last, last_acknowledged(lines)) << context;
    EXPECT_TRUE(*content == tests::content_after(last)) << context;
  }
}

}  // namespace
}  // namespace muster::grid::replication
