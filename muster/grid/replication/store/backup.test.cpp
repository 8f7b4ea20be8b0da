#include <gtest/gtest.h>

#include <fstream>
#include <memory>
#include <optional>
#include <string>

#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "tests/support/child_process.hpp"
#include "tests/support/numbered_steps.hpp"
#include "tests/support/scratch_directory.hpp"
#include "tests/support/store_content.hpp"

namespace muster::grid::replication {
namespace {

using tests::child_process;
using tests::content_after;
using tests::content_reader;
using tests::scratch_directory;
using tests::store_content;

/// Creates a database, commits steps 1 to `steps` of the fixed sequence in numbered_steps.hpp, and closes it.
void make_database(const std::filesystem::path& directory, std::uint64_t steps) {
  auto acquired = data_directory::acquire(directory);
  ASSERT_TRUE(acquired) << acquired.error().message;
  auto store = lmdb_store::open(*acquired, {});
  ASSERT_TRUE(store) << store.error().message;
  for (std::uint64_t number = 1; number <= steps; ++number) {
    for (auto& step : tests::numbered_step(number)) {
      ASSERT_TRUE((*store)->commit(std::move(step)));
    }
  }
}

store_content content_of(const std::filesystem::path& directory) {
  auto acquired = data_directory::acquire(directory);
  EXPECT_TRUE(acquired) << acquired.error().message;
  auto store = lmdb_store::open(*acquired, {});
  EXPECT_TRUE(store) << store.error().message;
  content_reader reader;
  EXPECT_TRUE((*store)->load(reader));
  return reader.content();
}

template <typename T>
std::string message_of(const result<T>& outcome) {
  return outcome ? "it succeeded" : outcome.error().message;
}

TEST(backup, of_a_database_being_written_is_its_state_at_one_instant) {
  const scratch_directory scratch;
  child_process writer{{STORE_WRITER, (scratch.path() / "live").string()}};
  ASSERT_EQ(writer.read_line(), "ready");
  writer.write_line("steps 1000000");
  std::uint64_t previous_last_step = 0;
  for (int i = 0; i < 5; ++i) {
    std::string ack_line = writer.read_line().value_or("gone");
    ASSERT_TRUE(ack_line.starts_with("ack ")) << ack_line;
    const std::uint64_t acknowledged = std::stoull(ack_line.substr(4));
    const auto folder = scratch.path() / ("backup" + std::to_string(i));
    const auto backup_bytes = backup_database(scratch.path() / "live", folder);
    ASSERT_TRUE(backup_bytes) << backup_bytes.error().message;
    EXPECT_EQ(*backup_bytes, std::filesystem::file_size(folder / "data.mdb"));
    const store_content content = content_of(folder);
    const std::uint64_t last_step = tests::last_step_in(content);
    EXPECT_GE(last_step, acknowledged);
    EXPECT_GE(last_step, previous_last_step);
    EXPECT_TRUE(content == content_after(last_step)) << "not the content after step " << last_step;
    previous_last_step = last_step;
  }
  content_reader reader;
  const auto checked = check_database(scratch.path() / "live", reader);
  EXPECT_TRUE(checked) << message_of(checked);
}

TEST(backup, can_be_restored_as_a_replicas_database) {
  const scratch_directory scratch;
  make_database(scratch.path() / "db", /*steps=*/30);
  ASSERT_TRUE(backup_database(scratch.path() / "db", scratch.path() / "backup"));
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator{scratch.path() / "backup"}, {}), 1)
      << "a backup holds only data.mdb, and no lock files";
  const auto restored = restore_database(scratch.path() / "backup", scratch.path() / "again");
  ASSERT_TRUE(restored) << restored.error().message;
  EXPECT_TRUE(content_of(scratch.path() / "again") == content_after(30));
}

TEST(backup, overwrites_nothing) {
  const scratch_directory scratch;
  make_database(scratch.path() / "db", /*steps=*/1);
  std::filesystem::create_directory(scratch.path() / "full");
  std::ofstream{scratch.path() / "full" / "letters"} << "dear";
  const std::string non_empty = (scratch.path() / "full").string();
  EXPECT_EQ(message_of(backup_database(scratch.path() / "db", non_empty)),
            "'" + non_empty + "' is not empty: a backup needs a new or empty directory");
  EXPECT_EQ(message_of(restore_database(scratch.path() / "db", non_empty)),
            "'" + non_empty + "' is not empty: a restored database needs a new or empty directory");
  make_database(scratch.path() / "other", /*steps=*/2);
  const auto refused = restore_database(scratch.path() / "db", scratch.path() / "other");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::already_exists);
  EXPECT_TRUE(content_of(scratch.path() / "other") == content_after(2));
}

TEST(backup, reports_a_missing_database) {
  const scratch_directory scratch;
  EXPECT_EQ(message_of(backup_database(scratch.path() / "none", scratch.path() / "to")),
            "there is no database in '" + (scratch.path() / "none").string() + "'");
  EXPECT_FALSE(std::filesystem::exists(scratch.path() / "to"));
}

TEST(restore, refuses_a_directory_that_a_replica_owns) {
  const scratch_directory scratch;
  make_database(scratch.path() / "db", /*steps=*/1);
  const auto owner = data_directory::acquire(scratch.path() / "owned");
  const auto refused = restore_database(scratch.path() / "db", scratch.path() / "owned");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::locked);
}

TEST(measure, counts_records_pages_and_the_log) {
  const scratch_directory scratch;
  make_database(scratch.path(), /*steps=*/31);
  const auto report = measure_database(scratch.path());
  ASSERT_TRUE(report) << report.error().message;
  const store_content expected = content_after(31);
  std::uint64_t rows = 0;
  for (const auto& table : report->tables) {
    rows += table.name.starts_with("rows-") ? table.records : 0;
  }
  EXPECT_EQ(rows, expected.rows.size());
  EXPECT_EQ(report->log_first, expected.log.begin()->first);
  EXPECT_EQ(report->log_last, expected.log.rbegin()->first);
  EXPECT_EQ(report->state, expected.meta);
  EXPECT_EQ(report->pages_lost, 0U) << "every page must be either used or free";
  EXPECT_GT(report->pages_used, 10U);
  EXPECT_GE(report->file_bytes, (report->pages_used + report->pages_free) * report->page_bytes);
}

TEST(check, passes_every_record_to_the_visitor_and_reports_the_visitors_errors) {
  class failing_visitor final : public load_visitor {
    result<void> meta(byte_view) override { return {}; }
    result<void> row(std::uint8_t table, std::uint64_t key, byte_view) override {
      return key == 31 ? fail(errc::corrupt, "row {} of table {} is odd", key, table) : result<void>{};
    }
    result<void> log(serial, byte_view) override { return {}; }
  };
  const scratch_directory scratch;
  make_database(scratch.path(), /*steps=*/31);
  failing_visitor visitor;
  EXPECT_EQ(message_of(check_database(scratch.path(), visitor)), "row 31 of table 1 is odd");
}

TEST(check, finds_a_gap_in_the_log) {
  const scratch_directory scratch;
  {
    auto acquired = data_directory::acquire(scratch.path());
    auto store = lmdb_store::open(*acquired, {});
    commit step;
    for (const std::uint64_t number : {3U, 4U, 6U}) {
      step.log_append.push_back({serial{number}, shared_bytes{bytes{1}}});
    }
    ASSERT_TRUE((*store)->commit(std::move(step)));
  }
  content_reader reader;
  EXPECT_EQ(message_of(check_database(scratch.path(), reader)),
            "'" + (scratch.path() / "data.mdb").string() + "' is damaged: its log jumps from change 4 to 6");
}

TEST(check, survives_damaged_pages_and_reports_them) {
  const scratch_directory scratch;
  make_database(scratch.path() / "db", /*steps=*/17);
  const auto report = measure_database(scratch.path() / "db");
  ASSERT_TRUE(report) << report.error().message;
  ASSERT_TRUE(backup_database(scratch.path() / "db", scratch.path() / "copy"));
  const auto file = scratch.path() / "copy" / "data.mdb";
  const std::uint64_t pages = std::filesystem::file_size(file) / report->page_bytes;
  std::vector<char> page(report->page_bytes);
  std::uint64_t detected_pages = 0;
  // Pages 0 and 1 are LMDB's meta pages.
  for (std::uint64_t number = 2; number < pages; ++number) {
    const auto offset = static_cast<std::streamoff>(number * page.size());
    std::fstream data{file, std::ios::in | std::ios::out | std::ios::binary};
    data.seekg(offset);
    data.read(page.data(), static_cast<std::streamsize>(page.size()));
    const std::string garbage(page.size(), '\x5a');
    data.seekp(offset).write(garbage.data(), static_cast<std::streamsize>(garbage.size())).flush();
    content_reader reader;
    detected_pages += check_database(scratch.path() / "copy", reader) ? 0U : 1U;
    data.seekp(offset).write(page.data(), static_cast<std::streamsize>(page.size())).flush();
  }
  EXPECT_EQ(detected_pages, pages - 2);
  content_reader reader;
  EXPECT_TRUE(check_database(scratch.path() / "copy", reader));
}

}  // namespace
}  // namespace muster::grid::replication
