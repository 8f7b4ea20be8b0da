#include "muster/grid/replication/store/lmdb_store.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/codec.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "tests/support/scratch_directory.hpp"
#include "tests/support/store_content.hpp"

namespace muster::grid::replication {
namespace {

using tests::content_reader;
using tests::scratch_directory;
using tests::store_content;

/// Returns "done" or the error's message. Comparing the result with "done" makes a failing test print the error.
std::string outcome(const result<void>& committed) { return committed ? "done" : committed.error().message; }

constexpr std::uint64_t mebibyte = std::uint64_t{1} << 20U;

bytes bytes_of(std::string_view text) { return {text.begin(), text.end()}; }
bytes filled(std::size_t size, std::uint64_t value) { return bytes(size, static_cast<std::uint8_t>(value)); }

/// A store in a scratch directory. `reopen` simulates a restart.
class database {
 public:
  explicit database(lmdb_store::options options = {}) : options_{std::move(options)} { open(); }

  void open() {
    auto locked_directory = data_directory::acquire(scratch_.path());
    ASSERT_TRUE(locked_directory) << locked_directory.error().message;
    directory_.emplace(std::move(*locked_directory));
    auto opened = lmdb_store::open(*directory_, options_);
    ASSERT_TRUE(opened) << opened.error().message;
    store_ = std::move(*opened);
  }
  void reopen() {
    store_.reset();
    directory_.reset();
    open();
  }
  [[nodiscard]] const std::filesystem::path& path() const { return directory_->path(); }
  lmdb_store& operator*() { return *store_; }
  lmdb_store* operator->() { return store_.get(); }

  store_content content() {
    content_reader reader;
    const auto loaded = store_->load(reader);
    EXPECT_TRUE(loaded) << loaded.error().message;
    return reader.content();
  }

 private:
  scratch_directory scratch_;
  lmdb_store::options options_;
  std::optional<data_directory> directory_;
  std::unique_ptr<lmdb_store> store_;
};

/// An ordinary commit with one log entry. The tests write each row as {table, key, value}; `nullopt` erases the row.
commit change(std::uint64_t serial_number, std::vector<row_write> rows) {
  commit out;
  out.rows = std::move(rows);
  out.log_append = {{serial{serial_number}, shared_bytes{filled(60, serial_number)}}};
  out.log_needed_from = serial{serial_number};
  out.meta = bytes_of("meta " + std::to_string(serial_number));
  return out;
}

commit replacement_step(commit::kind kind, bool is_first, std::vector<row_write> rows) {
  commit out;
  out.operation = kind;
  out.replacement_begins = is_first;
  out.rows = std::move(rows);
  out.meta = bytes_of("after the swap");
  return out;
}

TEST(lmdb_store, is_empty_when_it_has_never_been_written) {
  database db;
  EXPECT_EQ(db.content(), store_content{});
  db.reopen();
  EXPECT_EQ(db.content(), store_content{});
}

TEST(lmdb_store, keeps_committed_data_across_a_restart) {
  database db;
  store_content expected;
  std::vector<commit> steps;
  steps.push_back(change(1, {{1, 1, bytes_of("one")}, {2, 1, bytes_of("other table")}}));
  steps.push_back(change(2, {{1, 2, bytes{}}, {255, 0, bytes_of("lowest key, highest table")}}));
  steps.push_back(change(3, {{1, 1, std::nullopt}, {1, 77, std::nullopt}, {3, 3, filled(2'000'000, 7)}}));
  steps.push_back(change(4, {{2, 1, bytes_of("written again")}, {1, 4, bytes_of("a")}, {1, 4, bytes_of("b")}}));
  steps.back().log_trim_below = serial{3};
  for (auto& step : steps) {
    expected.apply(step);
    ASSERT_TRUE(db->commit(std::move(step)));
  }
  EXPECT_EQ(db.content(), expected);
  db.reopen();
  EXPECT_EQ(db.content(), expected);
}

TEST(lmdb_store, reports_a_copied_file_as_a_copy_until_commit_and_adopt_is_called) {
  const scratch_directory scratch;
  const auto copy = scratch.path() / "copy";
  const auto with_store = [](const std::filesystem::path& path, const auto& use_store) {
    const auto locked_directory = data_directory::acquire(path);
    ASSERT_TRUE(locked_directory);
    const auto store = lmdb_store::open(*locked_directory, {});
    ASSERT_TRUE(store);
    use_store(**store);
  };
  const auto is_copy = [&](const std::filesystem::path& path) {
    bool out = false;
    with_store(path, [&](const lmdb_store& store) { out = store.is_copy(); });
    return out;
  };
  with_store(scratch.path() / "original", [](lmdb_store& store) { ASSERT_TRUE(store.commit(change(1, {}))); });
  std::filesystem::copy(scratch.path() / "original", copy, std::filesystem::copy_options::recursive);
  EXPECT_FALSE(is_copy(scratch.path() / "original"));
  EXPECT_TRUE(is_copy(copy));
  with_store(copy, [](lmdb_store& store) { ASSERT_TRUE(store.commit(change(2, {}))); });
  EXPECT_TRUE(is_copy(copy)) << "an ordinary change does not adopt the copy";
  with_store(copy, [](lmdb_store& store) { ASSERT_TRUE(store.commit_and_adopt(change(3, {}))); });
  EXPECT_FALSE(is_copy(copy));
  std::filesystem::rename(copy, scratch.path() / "renamed");
  EXPECT_FALSE(is_copy(scratch.path() / "renamed"));
}

TEST(lmdb_store, shows_a_replacement_only_after_the_swap) {
  database db;
  ASSERT_TRUE(db->commit(change(1, {{1, 1, bytes_of("old")}, {9, 1, bytes_of("old")}})));
  const store_content before = db.content();
  ASSERT_TRUE(db->commit(replacement_step(commit::kind::replacement_rows, /*is_first=*/true,
                                          {{1, 5, bytes_of("new")}, {1, 3, bytes_of("new")}})));
  ASSERT_TRUE(
      db->commit(replacement_step(commit::kind::replacement_rows, /*is_first=*/false, {{2, 1, bytes_of("new")}})));
  store_content expected;
  expected.rows = {
      {{1, 3}, bytes_of("new")}, {{1, 5}, bytes_of("new")}, {{2, 1}, bytes_of("new")}, {{4, 4}, bytes_of("last")}};
  expected.meta = bytes_of("after the swap");
  EXPECT_EQ(db.content(), before);
  commit swap = replacement_step(commit::kind::replacement_swap, /*is_first=*/false, {{4, 4, bytes_of("last")}});
  swap.log_append = {{serial{900}, shared_bytes{bytes_of("recent")}}};
  expected.log = {{900, bytes_of("recent")}};
  ASSERT_TRUE(db->commit(std::move(swap)));
  EXPECT_EQ(db.content(), expected) << "the old log is dropped with the old rows";
  db.reopen();
  EXPECT_EQ(db.content(), expected);
}

TEST(lmdb_store, drops_an_unfinished_replacement_when_it_is_opened) {
  database db;
  ASSERT_TRUE(db->commit(change(1, {{1, 1, bytes_of("old")}})));
  ASSERT_TRUE(
      db->commit(replacement_step(commit::kind::replacement_rows, /*is_first=*/true, {{1, 5, bytes_of("new")}})));
  // An ordinary change makes the rows written so far for the replacement durable, but not visible.
  ASSERT_TRUE(db->commit(change(2, {{1, 2, bytes_of("between")}})));
  const store_content before = db.content();
  db.reopen();
  EXPECT_EQ(db.content(), before);
  const auto swapped =
      db->commit(replacement_step(commit::kind::replacement_swap, /*is_first=*/false, {{1, 6, bytes_of("new")}}));
  ASSERT_FALSE(swapped) << "the replacement would lack the rows that the restart dropped";
  EXPECT_EQ(swapped.error().code, errc::conflict);
  EXPECT_EQ(db.content(), before);
}

TEST(lmdb_store, keeps_the_rows_of_a_replacement_if_an_ordinary_change_comes_between_its_steps) {
  database db;
  ASSERT_TRUE(
      db->commit(replacement_step(commit::kind::replacement_rows, /*is_first=*/true, {{1, 5, bytes_of("new")}})));
  ASSERT_TRUE(db->commit(change(1, {{1, 1, bytes_of("between")}})));
  ASSERT_TRUE(
      db->commit(replacement_step(commit::kind::replacement_swap, /*is_first=*/false, {{1, 6, bytes_of("new")}})));
  const store_content content = db.content();
  EXPECT_EQ(content.rows.size(), 2U);
  EXPECT_TRUE(content.log.empty());
}

TEST(lmdb_store, drops_the_rows_of_the_first_attempt_when_a_replacement_begins_again) {
  database db;
  ASSERT_TRUE(
      db->commit(replacement_step(commit::kind::replacement_rows, /*is_first=*/true, {{1, 5, bytes_of("first try")}})));
  ASSERT_TRUE(db->commit(change(1, {})));
  ASSERT_TRUE(db->commit(
      replacement_step(commit::kind::replacement_rows, /*is_first=*/true, {{1, 6, bytes_of("second try")}})));
  ASSERT_TRUE(db->commit(replacement_step(commit::kind::replacement_swap, /*is_first=*/false, {})));
  EXPECT_EQ(db.content().rows.size(), 1U);
  ASSERT_TRUE(db->commit(replacement_step(commit::kind::replacement_swap, /*is_first=*/true, {})));
  EXPECT_TRUE(db.content().rows.empty()) << "a replacement may be empty";
}

TEST(lmdb_store, accepts_a_large_replacement_with_keys_in_any_order) {
  database db{{.map_bytes = mebibyte}};
  constexpr std::uint64_t row_count = 60'000;
  std::vector<std::uint64_t> keys(row_count);
  for (std::uint64_t i = 0; i < row_count; ++i) {
    keys[i] = i * 7919 % row_count;  // a permutation, because 7919 is prime
  }
  ASSERT_TRUE(db->commit(change(1, {{1, 1, bytes_of("old")}})));
  bool is_first = true;
  for (std::size_t from = 0; from < row_count; from += 2000) {
    std::vector<row_write> part;
    for (std::size_t i = from; i < from + 2000; ++i) {
      part.push_back({1, keys[i], filled(150, keys[i])});
    }
    ASSERT_TRUE(
        db->commit(replacement_step(commit::kind::replacement_rows, std::exchange(is_first, false), std::move(part))));
  }
  ASSERT_TRUE(db->commit(replacement_step(commit::kind::replacement_swap, /*is_first=*/false, {})));
  const store_content content = db.content();
  ASSERT_EQ(content.rows.size(), row_count);
  EXPECT_EQ(content.rows.at({1, 12'345}), filled(150, 12'345));
  EXPECT_GT(db->current_usage().map_bytes, mebibyte) << "the map has grown";
}

TEST(lmdb_store, grows_its_map_up_to_the_bound) {
  database db{{.map_bytes = mebibyte, .map_limit_bytes = 64 * mebibyte}};
  for (std::uint64_t i = 1; i <= 40; ++i) {
    ASSERT_TRUE(db->commit(change(i, {{1, i, filled(500'000, i)}}))) << i;
  }
  EXPECT_GE(db->current_usage().map_bytes, 20 * mebibyte);
  EXPECT_LE(db->current_usage().map_bytes, 64 * mebibyte);
  db.reopen();
  EXPECT_EQ(db.content().rows.size(), 40U);
}

TEST(lmdb_store, refuses_additions_in_a_full_map_and_accepts_deletions) {
  database db{{.map_bytes = mebibyte / 2, .map_limit_bytes = mebibyte}};
  std::uint64_t number = 0;
  std::uint64_t last_change = 0;
  std::vector<std::uint64_t> stored_keys;
  const auto add_rows = [&](std::size_t count) {
    commit step = change(last_change + 1, {});
    for (std::size_t i = 0; i < count; ++i) {
      step.rows.push_back({1, ++number, filled(150, number)});
    }
    auto committed = db->commit(std::move(step));
    if (committed) ++last_change;
    for (std::uint64_t i = number - count + 1; committed && i <= number; ++i) {
      stored_keys.push_back(i);
    }
    return committed;
  };
  const auto add_until_refused = [&] {
    while (add_rows(10)) {
    }
    auto committed = add_rows(1);
    while (committed) {
      committed = add_rows(1);
    }
    return committed;
  };
  const auto refused = add_until_refused();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::storage_full);
  EXPECT_NE(refused.error().message.find("its map has reached its limit of 1 MiB"), std::string::npos)
      << refused.error().message;
  EXPECT_GT(stored_keys.size(), 1'000U);
  EXPECT_EQ(db->current_usage().commits_refused_as_full, 2U);  // one commit of ten rows, one of a single row
  const store_content full_content = db.content();
  EXPECT_EQ(full_content.rows.size(), stored_keys.size());
  EXPECT_FALSE(add_rows(1)) << "a full map must keep refusing additions";
  EXPECT_EQ(db.content(), full_content);

  // A record can still be replaced by one of the same size, and records can be deleted in any order.
  ASSERT_TRUE(db->commit(change(++last_change, {{1, stored_keys.front(), filled(150, 1)}})));
  prng random{1};
  for (std::size_t i = stored_keys.size(); i > 1; --i) {
    std::swap(stored_keys[i - 1], stored_keys[random.below(i)]);
  }
  const std::size_t initial_count = stored_keys.size();
  while (stored_keys.size() > initial_count / 20) {
    commit step = change(last_change + 5, {});
    step.log_append.clear();
    for (int i = 0; i < 5; ++i) {
      step.rows.push_back({1, stored_keys.back(), std::nullopt});
      step.log_append.push_back({serial{++last_change}, shared_bytes{filled(60, number)}});
      stored_keys.pop_back();
    }
    const auto deleted = db->commit(std::move(step));
    ASSERT_TRUE(deleted) << deleted.error().message << " with " << stored_keys.size() << " of " << initial_count
                         << " left";
  }
  db.reopen();
  EXPECT_EQ(db.content().rows.size(), stored_keys.size());
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(add_rows(10)) << "there must be space again, at step " << i;
  }
}

TEST(lmdb_store, fits_thousands_of_small_records_into_a_small_map_in_one_step) {
  database db{{.map_bytes = mebibyte, .map_limit_bytes = 4 * mebibyte}};
  commit step;
  for (std::uint64_t number = 1; number <= 3000; ++number) {
    step.rows.push_back({1, number, filled(80, number)});
    step.log_append.push_back({serial{number}, shared_bytes{filled(60, number)}});
  }
  step.meta = bytes_of("all of them");
  EXPECT_EQ(outcome(db->commit(std::move(step))), "done");
  EXPECT_LT(db->current_usage().used_bytes, mebibyte);

  step = {};
  for (std::uint64_t number = 1; number <= 3000; ++number) {
    step.rows.push_back({1, number, filled(81, number)});
    step.log_append.push_back({serial{3000 + number}, shared_bytes{filled(60, number)}});
  }
  EXPECT_EQ(outcome(db->commit(std::move(step))), "done") << "replacing each record with a slightly larger one";
}

TEST(lmdb_store, keeps_the_needed_log_entries_when_it_trims_the_log_to_delete_rows_in_a_full_map) {
  database db{{.map_bytes = mebibyte / 2, .map_limit_bytes = mebibyte}};
  std::uint64_t number = 0;
  result<void> committed;
  while (committed) {
    ++number;
    committed = db->commit(change(number, {{1, number, filled(150, number)}}));
  }
  ASSERT_EQ(committed.error().code, errc::storage_full);
  const std::uint64_t needed_from = --number;  // the last change that was accepted
  for (std::uint64_t row = 1; row <= 200; ++row) {
    commit step = change(++number, {{1, row, std::nullopt}});
    step.log_needed_from = serial{needed_from};
    ASSERT_TRUE(db->commit(std::move(step))) << row;
  }
  const auto log = db.content().log;
  EXPECT_GT(log.begin()->first, 1U) << "the log was not shortened, so this test proves nothing";
  EXPECT_LE(log.begin()->first, needed_from);
}

TEST(lmdb_store, refuses_a_replacement_that_does_not_fit_and_keeps_the_old_content) {
  database db{{.map_bytes = mebibyte, .map_limit_bytes = 4 * mebibyte}};
  ASSERT_TRUE(db->commit(change(1, {{1, 1, bytes_of("old")}})));
  const store_content before = db.content();
  result<void> committed;
  bool is_first = true;
  for (std::uint64_t i = 0; i < 100 && committed; ++i) {
    committed = db->commit(
        replacement_step(commit::kind::replacement_rows, std::exchange(is_first, false), {{1, i, filled(100'000, i)}}));
  }
  ASSERT_FALSE(committed);
  EXPECT_EQ(committed.error().code, errc::storage_full);
  EXPECT_EQ(db.content(), before);
  EXPECT_EQ(outcome(db->commit(change(2, {{1, 2, bytes_of("goes on")}}))), "done");
  ASSERT_TRUE(db->commit(
      replacement_step(commit::kind::replacement_swap, /*is_first=*/true, {{1, 9, bytes_of("a smaller copy")}})));
  EXPECT_EQ(db.content().rows.size(), 1U);
}

TEST(lmdb_store, warns_before_it_refuses_even_if_a_small_map_fills_quickly) {
  for (const std::uint64_t limit : {mebibyte, 3 * mebibyte, 12 * mebibyte}) {
    std::vector<muster::event> warnings;
    database db{{.map_bytes = mebibyte / 2, .map_limit_bytes = limit, .report = [&](const muster::event& warning) {
                   if (warning.fields.at(1).value == "map") warnings.push_back(warning);  // skip disk warnings
                 }}};
    std::uint64_t number = 0;
    result<void> committed;
    while (committed) {
      ++number;
      committed = db->commit(change(number, {{1, number, filled(3000, number)}}));
    }
    EXPECT_EQ(committed.error().code, errc::storage_full);
    EXPECT_FALSE(warnings.empty()) << "with a bound of " << limit << " bytes";
  }
}

TEST(lmdb_store, warns_once_at_each_threshold) {
  std::vector<muster::event> warnings;
  storage_watch watch{"db", /*warn_percent=*/80, [&](const muster::event& warning) { warnings.push_back(warning); }};
  storage_usage usage;
  usage.map_limit_bytes = 1000;
  usage.disk_free_bytes = 1'000'000;
  for (const std::uint64_t used : {100U, 790U, 800U, 850U, 899U, 900U, 949U, 950U, 999U, 1000U}) {
    usage.used_bytes = used;
    watch.update(usage);
  }
  ASSERT_EQ(warnings.size(), 3U);
  EXPECT_EQ(warnings[0].name, "storage_filling");
  EXPECT_EQ(warnings[0].level, severity::warning);
  for (const std::uint64_t used : {880U, 700U, 810U}) {
    usage.used_bytes = used;
    watch.update(usage);
  }
  EXPECT_EQ(warnings.size(), 4U) << "the threshold is reported again after the usage has fallen";
  usage.file_bytes = 19'000'000;  // the disk goes from 0 to 95 % full, and so reaches all three thresholds
  watch.update(usage);
  ASSERT_EQ(warnings.size(), 5U) << "passing several thresholds in one update is one event";
}

/// Compares the store with a simple model over random steps.
RC_GTEST_PROP(lmdb_store, behaves_like_a_plain_map, ()) {
  database db{{.map_bytes = mebibyte, .map_limit_bytes = 256 * mebibyte}};
  prng random{*rc::gen::arbitrary<std::uint64_t>()};
  const int steps = *rc::gen::inRange(1, 16);
  store_content expected;
  std::optional<store_content> pending_replacement;
  std::uint64_t number = 0;
  const auto random_rows = [&] {
    std::vector<row_write> rows;
    for (std::uint64_t n = random.below(20); n > 0; --n) {
      const auto table = static_cast<std::uint8_t>(random.below(3));
      const std::uint64_t key = random.chance(1, 2) ? number * 8 + n : random.below(100);
      const std::size_t size = random.chance(1, 20) ? random.below(100'000) : random.below(300);
      rows.push_back({table, key, random.chance(1, 3) ? std::nullopt : std::optional{filled(size, number + n)}});
    }
    return rows;
  };
  for (int i = 0; i < steps; ++i) {
    const std::uint64_t choice = random.below(10);
    if (choice < 6) {
      commit step;
      step.rows = random_rows();
      for (std::uint64_t n = random.below(4); n > 0; --n) {
        step.log_append.push_back({serial{++number}, shared_bytes{filled(random.below(500), number)}});
      }
      step.log_trim_below = serial{random.below(number + 2)};
      step.meta = filled(random.below(5000), number);
      expected.apply(step);
      RC_ASSERT(outcome(db->commit(std::move(step))) == "done");
    } else if (choice < 9) {
      const bool is_first = !pending_replacement || random.chance(1, 5);
      const bool is_swap = random.chance(1, 3);
      auto step = replacement_step(is_swap ? commit::kind::replacement_swap : commit::kind::replacement_rows, is_first,
                                   random_rows());
      if (is_first) pending_replacement.emplace();
      pending_replacement->write(step.rows);
      if (is_swap) {
        for (std::uint64_t n = random.below(4); n > 0; --n) {
          step.log_append.push_back({serial{++number}, shared_bytes{filled(random.below(500), number)}});
        }
        pending_replacement->append_log(step.log_append);
        pending_replacement->meta = step.meta;
        expected = *std::exchange(pending_replacement, std::nullopt);
      }
      RC_ASSERT(outcome(db->commit(std::move(step))) == "done");
    } else {
      db.reopen();
      pending_replacement.reset();
    }
    RC_ASSERT(db.content() == expected);
  }
}

/// Large enough for the store to reopen LMDB after the transaction, and for a backup to need two transactions.
commit large_first_step(commit::kind kind) {
  commit out = replacement_step(kind, /*is_first=*/true, {});
  for (std::uint64_t key = 1; key <= 18; ++key) out.rows.push_back({1, key, filled(mebibyte, key)});
  return out;
}

TEST(a_large_replacement, survives_a_change_between_its_steps_and_is_backed_up_whole) {
  database db{{.map_bytes = mebibyte}};
  store_content expected;
  commit first = large_first_step(commit::kind::replacement_rows);
  expected.apply(first);
  ASSERT_EQ(outcome(db->commit(std::move(first))), "done");
  ASSERT_EQ(outcome(db->commit(change(1, {{2, 1, bytes_of("between")}}))), "done");
  EXPECT_EQ(db.content().rows.size(), 1U);
  ASSERT_EQ(outcome(db->commit(replacement_step(commit::kind::replacement_swap, /*is_first=*/false, {}))), "done");
  const scratch_directory backup;
  ASSERT_TRUE(backup_database(db.path(), backup.path()));
  content_reader reader;
  ASSERT_TRUE(check_database(backup.path(), reader));
  EXPECT_TRUE(reader.content() == expected);
}

TEST(a_large_replacement, stops_the_store_and_stays_atomic_if_the_database_cannot_be_reopened) {
  for (const auto kind : {commit::kind::replacement_swap, commit::kind::replacement_rows}) {
    database db;
    const auto lock_file = db.path() / "lock.mdb";
    std::filesystem::remove(lock_file);
    std::filesystem::create_directory(lock_file);
    const bool is_swap = kind == commit::kind::replacement_swap;
    EXPECT_EQ(db->commit(large_first_step(kind)).has_value(), !is_swap);
    const auto refused = db->commit(change(1, {{2, 1, bytes_of("refused")}}));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, errc::io_error);
    std::filesystem::remove(lock_file);
    EXPECT_TRUE(outcome(db->commit(change(1, {}))).ends_with("accepts no changes after a failure"));
    db.reopen();
    EXPECT_EQ(db.content().rows.size(), is_swap ? 18U : 0U);
  }
}

TEST(lmdb_store, accepts_a_change_but_not_the_swap_if_the_disk_has_no_room_for_the_open_replacement) {
  database db;
  ASSERT_TRUE(db->commit(
      replacement_step(commit::kind::replacement_rows, /*is_first=*/true, {{1, 5, filled(5 * mebibyte, 5)}})));
  commit step = change(1, {{1, 1, bytes_of("between")}});
  store_content expected;
  expected.apply(step);
  rlimit original_limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &original_limit), 0);
  const auto old_handler = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit small_limit{.rlim_cur = 4 * mebibyte, .rlim_max = original_limit.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &small_limit), 0);
  const auto committed = db->commit(std::move(step));
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &original_limit), 0);
  (void)std::signal(SIGXFSZ, old_handler);
  EXPECT_EQ(outcome(committed), "done");
  const auto swapped = db->commit(replacement_step(commit::kind::replacement_swap, /*is_first=*/false, {}));
  ASSERT_FALSE(swapped) << "the replacement lacks its first rows";
  EXPECT_EQ(swapped.error().code, errc::conflict);
  EXPECT_EQ(db.content(), expected);
}

TEST(lmdb_store, does_not_refuse_changes_because_the_rows_of_a_lost_replacement_fill_the_disk) {
  database db;
  ASSERT_TRUE(db->commit(
      replacement_step(commit::kind::replacement_rows, /*is_first=*/true, {{1, 5, filled(8 * mebibyte, 5)}})));
  ASSERT_TRUE(db->commit(change(1, {})));  // writes the replacement's first row to the file
  ASSERT_TRUE(db->commit(
      replacement_step(commit::kind::replacement_rows, /*is_first=*/false, {{1, 6, filled(5 * mebibyte, 6)}})));
  rlimit original_limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &original_limit), 0);
  const auto old_handler = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit no_growth{.rlim_cur = std::filesystem::file_size(db.path() / "data.mdb"),
                         .rlim_max = original_limit.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &no_growth), 0);
  result<void> committed;
  for (std::uint64_t number = 2; number <= 21 && committed; ++number) {
    committed = db->commit(change(number, {{2, number, filled(200'000, number)}}));
  }
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &original_limit), 0);
  (void)std::signal(SIGXFSZ, old_handler);
  EXPECT_EQ(outcome(committed), "done");
  db.reopen();
  EXPECT_EQ(db.content().rows.size(), 20U);
}

/// Returns the content of the new database.
store_content write_database_in_format_1(const std::filesystem::path& directory) {
  store_content out{.meta = bytes_of("state"), .rows = {{{1, 7}, bytes_of("row")}}, .log = {}};
  byte_writer format_record;
  format_record.string("muster registry");
  format_record.size(1);
  auto file = database_file::begin(directory, mebibyte).value();
  file.omit_checksums();
  EXPECT_TRUE(file.write_rows(/*generation=*/1, [&](const auto& visit) { return visit(1, 7, out.rows.at({1, 7})); }));
  EXPECT_TRUE(file.select("log", MDB_INTEGERKEY));
  EXPECT_TRUE(file.write_named("meta", {{"format", std::move(format_record).take()},
                                        {"generation", database_format::encode_number(1)},
                                        {"state", out.meta}}));
  EXPECT_TRUE(file.finish());
  return out;
}

TEST(a_database_in_format_1, is_backed_up_in_the_same_format) {
  const scratch_directory scratch;
  const auto expected = write_database_in_format_1(scratch.path());
  ASSERT_TRUE(backup_database(scratch.path(), scratch.path() / "backup"));
  content_reader reader;
  EXPECT_EQ(check_database(scratch.path() / "backup", reader).value().format, 1U);
  EXPECT_EQ(reader.content(), expected);
}

TEST(a_database_in_format_1, is_unchanged_by_a_failed_conversion_and_is_converted_at_the_next_start) {
  const scratch_directory scratch;
  const auto expected = write_database_in_format_1(scratch.path());
  const auto directory = data_directory::acquire(scratch.path()).value();
  const auto before = os::read_file(directory.database_file(), mebibyte).value();
  std::filesystem::create_directory(scratch.path() / database_file::unfinished_name);
  const auto refused = lmdb_store::open(directory, {});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::io_error);
  EXPECT_NE(refused.error().message.find("and is unchanged"), std::string::npos);
  EXPECT_EQ(os::read_file(directory.database_file(), mebibyte).value(), before);
  std::filesystem::remove(scratch.path() / database_file::unfinished_name);
  ASSERT_TRUE(lmdb_store::open(directory, {}));
  content_reader reader;
  EXPECT_EQ(check_database(scratch.path(), reader).value().format, database_format::version);
  EXPECT_EQ(reader.content(), expected);
}

}  // namespace
}  // namespace muster::grid::replication
