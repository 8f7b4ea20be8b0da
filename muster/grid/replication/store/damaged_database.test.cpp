#include "muster/grid/replication/store/damaged_database.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <fstream>

#include "muster/base/prng.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/grid/replication/store/page_reader.hpp"
#include "tests/support/scratch_directory.hpp"
#include "tests/support/store_content.hpp"

namespace muster::grid::replication {
namespace {

using ::testing::HasSubstr;

constexpr std::uint64_t changes_of_sample = 150;
constexpr std::uint64_t unacknowledged_changes = 2;

bytes text_of(std::string_view kind, std::uint64_t number, std::size_t size) {
  auto text = fmt::format("<{} {}>", kind, number);
  text.resize(std::max(size, text.size()), '.');
  return {text.begin(), text.end()};
}

/// A closed database with branches, overflow pages and free pages, whose last changes are not acknowledged.
class sample_database {
 public:
  sample_database() {
    const auto store = lmdb_store::open(directory, {}).value();
    meta.history.database = uuid{{1}};
    meta.history.terms.begin({1, uuid{{2}}}, serial{1});
    meta.last_role = role::master;
    for (std::uint64_t number = 1; number <= changes_of_sample; ++number) {
      meta.history.last = serial{number};
      meta.history.acknowledged = serial{number - std::min(number, unacknowledged_changes)};
      commit step;
      step.rows = {{1, number, text_of("row", number, number % 40 == 0 ? 6000 : 90)}, {2, number % 3, bytes{1}}};
      if (number % 7 == 0) step.rows.push_back({1, number - 5, std::nullopt});
      step.log_append = {{serial{number}, shared_bytes{text_of("change", number, 70)}}};
      step.meta = encode(meta);
      content.apply(step);
      EXPECT_TRUE(store->commit(std::move(step)));
    }
    const auto report = measure_database(directory.path()).value();
    whole = os::read_file(directory.database_file(), report.file_bytes).value();
    whole.resize((report.pages_used + report.pages_free) * report.page_bytes);
  }

  /// In place, so that the file does not become a copy.
  void write(const bytes& file) const {
    std::ofstream{directory.database_file(), std::ios::binary}.write(reinterpret_cast<const char*>(file.data()),
                                                                     static_cast<std::streamsize>(file.size()));
  }
  void flip(std::size_t bit) const {
    auto file = whole;
    file.at(bit / 8) ^= static_cast<std::uint8_t>(1U << (bit % 8));
    write(file);
  }
  /// Also in the stale pages.
  void spoil(std::string_view kind, std::uint64_t number) const {
    auto file = whole;
    const auto text = text_of(kind, number, /*size=*/0);
    const auto find = [&] { return std::search(file.begin(), file.end(), text.begin(), text.end()); };
    for (auto found = find(); found != file.end(); found = find()) ++*found;
    write(file);
  }
  [[nodiscard]] result<tests::store_content> open_and_load() const {
    tests::content_reader reader;
    return lmdb_store::open(directory, {})
        .and_then([&](const auto& store) { return store->load(reader); })
        .transform([&] { return reader.content(); });
  }

  /// What a start makes of the file must be the truth, or nothing. Returns whether damage was found.
  [[nodiscard]] bool expect_whole_or_reported() const {
    tests::content_reader reader;
    const bool is_reported = !check_database(directory.path(), reader);
    EXPECT_TRUE(is_reported || reader.content() == content);
    const auto verified = verified_meta_of(directory).value();
    EXPECT_TRUE(!verified || verified->history == meta.history);
    if (!is_reported) {
      EXPECT_TRUE(open_and_load().value() == content);
      return false;
    }
    if (const auto kept = drop_harmless_damage(directory)) {
      const auto repaired = open_and_load().value();
      EXPECT_TRUE(repaired.rows == content.rows && repaired.meta == content.meta);
      EXPECT_GE(repaired.log.size(), unacknowledged_changes);
      std::filesystem::rename(*kept, directory.database_file());
    }
    return true;
  }

  tests::scratch_directory scratch;
  data_directory directory = data_directory::acquire(scratch.path()).value();
  durable_meta meta;
  tests::store_content content;
  bytes whole;
};

TEST(a_flipped_bit, is_reported_or_changes_no_content) {
  const sample_database sample;
  prng random{1};
  int reported = 0;
  for (int i = 0; i < 1000 && !HasFailure(); ++i) {
    // Half of them strike the headers and offsets at the start of a page, where they would crash LMDB.
    auto bit = random.below(sample.whole.size() * 8);
    if (i % 2 == 0) bit = bit - bit % (4096 * 8) + random.below(std::uint64_t{160} * 8);
    SCOPED_TRACE(bit);
    sample.flip(bit);
    reported += sample.expect_whole_or_reported() ? 1 : 0;
  }
  EXPECT_GT(reported, 200);
}

TEST(a_flipped_bit, in_the_first_pages_never_brings_an_older_commit_back) {
  const sample_database sample;
  // The lowest byte of the root of the list of tables, and of the number of the transaction.
  for (const std::size_t byte : {128U, 144U, 4096U + 128U, 4096U + 144U}) {
    for (std::size_t bit = byte * 8; bit < (byte + 1) * 8; ++bit) {
      SCOPED_TRACE(bit);
      sample.flip(bit);
      static_cast<void>(sample.expect_whole_or_reported());
    }
  }
}

TEST(a_flipped_bit, is_reported_in_the_page_count_of_a_large_record_and_in_the_flags_of_a_table) {
  const sample_database sample;
  std::vector<std::size_t> bits;
  for (const std::uint64_t row : {80U, 120U}) {
    const auto text = text_of("row", row, /*size=*/0);
    const auto found = std::search(sample.whole.begin(), sample.whole.end(), text.begin(), text.end());
    const auto page = static_cast<std::size_t>(found - sample.whole.begin()) / 4096 * 4096;
    bits.push_back((page + 12) * 8);  // from two pages to three
  }
  for (const auto bit : bits) {
    sample.flip(bit);
    EXPECT_TRUE(sample.expect_whole_or_reported());
  }
  sample.write(sample.whole);
  const auto header = lmdb::page_reader::open(sample.directory.database_file()).value().header();
  const std::size_t flags_of_main = header.transaction % 2 * 4096 + 16 + offsetof(lmdb::commit_header, main.flags);
  sample.flip(flags_of_main * 8 + 15);
  EXPECT_TRUE(sample.expect_whole_or_reported());
}

TEST(a_damaged_row, is_neither_loaded_nor_backed_up) {
  const sample_database sample;
  sample.spoil("row", 101);
  EXPECT_THAT(sample.open_and_load().error().message, HasSubstr("record 101 of its table 'rows-1-1'"));
  EXPECT_EQ(backup_database(sample.directory.path(), sample.scratch.path() / "backup").error().code, errc::corrupt);
  EXPECT_FALSE(std::filesystem::exists(sample.scratch.path() / "backup" / "data.mdb"));
  EXPECT_FALSE(drop_harmless_damage(sample.directory));
}

TEST(a_damaged_row, leaves_a_database_that_remembers_the_loss_and_cannot_be_backed_up) {
  const sample_database sample;
  sample.spoil("row", 101);
  const auto kept = set_database_aside(sample.directory, verified_meta_of(sample.directory).value()).value();
  EXPECT_EQ(std::filesystem::file_size(kept), sample.whole.size());
  const auto left = sample.open_and_load().value();
  EXPECT_TRUE(left.rows.empty());
  EXPECT_EQ(decode_meta(left.meta).value().lost.value().history, sample.meta.history);
  EXPECT_FALSE(backup_database(sample.directory.path(), sample.scratch.path() / "backup"));
}

TEST(a_damaged_log_entry, is_dropped_with_the_older_ones) {
  const sample_database sample;
  sample.spoil("change", 100);
  std::string warning;
  EXPECT_TRUE(backup_database(sample.directory.path(), sample.scratch.path() / "backup",
                              [&](const error& damage) { warning = damage.message; }));
  EXPECT_THAT(warning, HasSubstr("record 100 of its table 'log'"));
  ASSERT_TRUE(drop_harmless_damage(sample.directory));
  EXPECT_EQ(sample.open_and_load().value().log.begin()->first, 101U);
  EXPECT_FALSE(lmdb_store::open(sample.directory, {}).value()->is_copy());
}

TEST(a_damaged_log_entry, is_not_dropped_unless_it_is_acknowledged) {
  const sample_database sample;
  sample.spoil("change", changes_of_sample - 1);
  EXPECT_FALSE(drop_harmless_damage(sample.directory));
}

TEST(a_truncated_database, is_reported_at_any_length) {
  const sample_database sample;
  for (std::size_t size = 0; size < sample.whole.size(); size += 3000) {
    SCOPED_TRACE(size);
    sample.write({sample.whole.begin(), sample.whole.begin() + static_cast<std::ptrdiff_t>(size)});
    static_cast<void>(sample.expect_whole_or_reported());
  }
}

}  // namespace
}  // namespace muster::grid::replication
