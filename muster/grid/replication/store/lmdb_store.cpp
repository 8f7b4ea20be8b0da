#include "muster/grid/replication/store/lmdb_store.hpp"

#include <fcntl.h>
#include <malloc.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <string>
#include <utility>

#include <fmt/ranges.h>

#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/database_rewrite.hpp"
#include "muster/grid/replication/store/lmdb_step.hpp"
#include "muster/grid/replication/store/network_file_system.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::replication {
namespace {

namespace format = database_format;
using step_kind = replication::commit::kind;

constexpr std::uint64_t mebibyte = std::uint64_t{1} << 20U;

/// LMDB's memory map doubles when it is full, but grows by no more than this at a time.
constexpr std::uint64_t map_growth_max_bytes = 1024 * mebibyte;
/// The file grows by an eighth of its length, within these bounds. So a large database rarely needs to grow, and a
/// small one wastes little disk space.
constexpr std::uint64_t file_growth_min_bytes = mebibyte;
constexpr std::uint64_t file_growth_max_bytes = 64 * mebibyte;
/// The file is kept this much longer than the next commit needs, so that deletions find free pages on a full disk.
constexpr std::uint64_t file_slack_bytes = mebibyte;
/// How much of the unused end of the file is filled with zeros in advance. The first write to a preallocated page
/// changes file metadata, so the commit must wait for the file system's journal, which all replicas on a disk share.
/// Writing zeros causes that wait once for many pages.
constexpr std::uint64_t file_prefilled_bytes = mebibyte;
/// The transaction that stores another replica's snapshot is committed when it reaches this size, because LMDB keeps
/// uncommitted pages on the heap. Each such commit is costly, since the next transaction rewrites most of these pages.
/// So the limit is high: a million small records stay below it.
constexpr std::uint64_t replacement_transaction_bytes = 192 * mebibyte;
/// After a transaction of this size the store reopens the database, because LMDB otherwise keeps the memory that it
/// allocated for the transaction's pages.
constexpr std::uint64_t large_transaction_bytes = 16 * mebibyte;
constexpr std::chrono::seconds measurement_interval{1};
/// However fast the map fills up, its usage is measured at least this many times on the way from empty to full.
constexpr std::uint64_t measurements_per_map_fill = 32;

/// Fills the file with zeros from offset `from` up to `to`. Returns 0 or an errno value.
int write_zeros(int fd, std::uint64_t from, std::uint64_t to) noexcept {
  static constexpr std::array<std::uint8_t, 65536> zeros{};
  while (from < to) {
    const ssize_t written =
        ::pwrite(fd, zeros.data(), std::min<std::uint64_t>(zeros.size(), to - from), static_cast<off_t>(from));
    if (written < 0 && errno != EINTR) return errno;
    from += written > 0 ? static_cast<std::uint64_t>(written) : 0;
  }
  return 0;
}

/// Makes a file longer and reserves the disk space for it. Returns 0 or an errno value.
int lengthen_file(int fd, std::uint64_t from, std::uint64_t to) noexcept {
  int status = 0;
  do {
    status = ::fallocate(fd, 0, static_cast<off_t>(from), static_cast<off_t>(to - from)) == 0 ? 0 : errno;
  } while (status == EINTR);
  if (status != EOPNOTSUPP && status != ENOSYS) return status;
  // This file system cannot reserve space, so zeros are written instead.
  return write_zeros(fd, from, to);
}

bool is_disk_full(int status) noexcept { return status == ENOSPC || status == EDQUOT || status == EFBIG; }
std::uint64_t default_reserve(std::uint64_t limit_bytes) noexcept {
  return std::min(std::clamp(limit_bytes / 16, mebibyte, 64 * mebibyte), limit_bytes / 2);
}

/// Creates the database if it is missing, checks all of it, and brings it to the current format.
result<database_reader> prepare_database(const std::filesystem::path& directory) {
  auto found = database_reader::open(directory);
  if (!found && found.error().code == errc::not_found) {
    return write_empty_database(directory, /*state=*/{}, /*kept_as=*/{}).and_then([&] {
      return database_reader::open(directory);
    });
  }
  const auto part = found ? find_sound_part(*found) : fail(found.error());
  if (!part) return fail(part.error());
  if (part->harmless_damage) return fail(*part->harmless_damage);
  if (found->format() == format::version && !found->pages().has_hidden_commit()) return found;
  // The new file gets only Muster's tables, so keep the old file if another program has tables in it.
  const auto kept_as =
      found->foreign_tables().empty() ? std::filesystem::path{} : unused_file_name(directory, "shared");
  if (const auto migrated = rewrite_database(*found, *part, directory, kept_as); !migrated) {
    return fail(migrated.error().code, "the database could not be rewritten in storage format {}, and is unchanged: {}",
                format::version, migrated.error().message);
  }
  return database_reader::open(directory);
}

}  // namespace

// ---------------------------------------------------------------------------------------------------------- opening

std::uint64_t lmdb_store::replacement::pages() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& [table, count] : pages_by_table) {
    sum += count;
  }
  return sum;
}

result<std::unique_ptr<lmdb_store>> lmdb_store::open(const data_directory& directory, options settings) {
  const auto found = prepare_database(directory.path());
  if (!found) return fail(found.error());
  settings.map_bytes = std::min(settings.map_bytes, settings.map_limit_bytes);
  auto env = lmdb::environment::open(directory.path(),
                                     {.map_bytes = settings.map_bytes, .tables_max = database_format::tables_max});
  if (!env) return fail(std::move(env).error());
  std::unique_ptr<lmdb_store> out{new lmdb_store{directory.path(), std::move(settings), std::move(*env), *found}};
  // Drop the rows of an incompletely received snapshot. On a full disk they stay until the next snapshot begins.
  if (const int status = out->drop_other_generations(); status != 0 && lmdb::code_of(status) != errc::storage_full) {
    return lmdb::failure(status, fmt::format("cannot write the database in '{}'", directory.path().string()));
  }
  if (auto recorded = out->record_identity(*found); !recorded) return fail(std::move(recorded).error());
  out->own_last_transaction_ = out->env_.last_transaction();
  out->warn_if_shared_or_on_network(found->foreign_tables());
  out->refresh_usage(/*pages_written=*/0);
  return out;
}

result<void> lmdb_store::record_identity(const database_reader& found) {
  if (!found.find_meta(format::original_file_key)) {
    if (auto written = write_meta_record(format::original_file_key, os::file_identity(env_.file())); !written) {
      return written;
    }
  }
  const bytes name{options_.instance_name.begin(), options_.instance_name.end()};
  const bool is_recorded = std::ranges::equal(found.find_meta(format::instance_key).value_or(byte_view{}), name);
  return name.empty() || is_recorded ? result<void>{} : write_meta_record(format::instance_key, name);
}

void lmdb_store::warn(muster::event warning, std::string_view message) const {
  if (options_.report) {
    options_.report(std::move(warning).with("database", directory_.string()).with("message", message));
  }
}

void lmdb_store::warn_if_shared_or_on_network(const std::vector<std::string>& foreign_tables) {
  if (!foreign_tables.empty()) {
    warn(muster::event{severity::warning, "database_shared"}.with("tables",
                                                                  fmt::format("{}", fmt::join(foreign_tables, ","))),
         "another program, such as a stock icegridregistry, has put its tables into this database; muster ignores "
         "them, so the registry lacks the changes that were made with that program");
  }
  if (const auto message = network_warning(file_system_type(env_.file()))) {
    warn(muster::event{severity::warning, "database_on_network"}, *message);
  }
}

result<void> lmdb_store::write_meta_record(std::string_view name, byte_view value) {
  lmdb::transaction txn;
  int status = env_.begin_write(txn);
  if (status == 0) status = lmdb::put_meta(txn.get(), name, value);
  if (status == 0) status = txn.commit();
  if (status != 0) status = diagnose_write(status, lmdb::step_overhead_pages);
  // Ignore a lack of space: the next call of `open` tries to write the record again.
  return status == 0 || lmdb::code_of(status) == errc::storage_full
             ? result<void>{}
             : lmdb::failure(status, fmt::format("cannot write the database in '{}'", directory_.string()));
}

result<void> lmdb_store::commit_and_adopt(replication::commit&& step) {
  is_adopting_ = true;
  auto committed = commit(std::move(step));
  is_adopting_ = false;
  is_copy_ = is_copy_ && !committed;
  return committed;
}

lmdb_store::lmdb_store(std::filesystem::path directory, options settings, lmdb::environment env,
                       const database_reader& found)
    : directory_{std::move(directory)},
      options_{std::move(settings)},
      env_{std::move(env)},
      page_bytes_{env_.page_bytes()},
      pages_limit_{options_.map_limit_bytes / page_bytes_},
      reserve_pages_{
          (options_.reserve_bytes != 0 ? options_.reserve_bytes : default_reserve(options_.map_limit_bytes)) /
          page_bytes_},
      generation_{found.generation()},
      digest_{found.digest().value_or(0)},
      is_copy_{found.is_copy()},
      watch_{directory_.string(), options_.warn_percent, options_.report} {}

lmdb_store::~lmdb_store() = default;

result<void> lmdb_store::reopen() {
  env_.close();
  ::malloc_trim(0);
  auto env = lmdb::environment::open(directory_, {.map_bytes = std::max(options_.map_bytes, current_usage().map_bytes),
                                                  .tables_max = database_format::tables_max});
  if (!env) {
    has_failed_ = true;
    return fail(errc::io_error, "{}", env.error().message);
  }
  env_ = std::move(*env);
  return {};
}

// ----------------------------------------------------------------------------------------------------------- commit

result<void> lmdb_store::commit(replication::commit&& step) {
  if (has_failed_) {
    return fail(errc::io_error,
                "check the disk and restart the replica: the database in '{}' accepts no changes after a failure",
                directory_.string());
  }
  const std::uint64_t pages_needed = lmdb::estimate_pages(step, page_bytes_, env_.high_water_pages());
  if (env_.last_transaction() != own_last_transaction_) {
    warn(muster::event{severity::error, "database_shared"},
         "another program writes to this database and may corrupt it; stop that program");
  }
  auto outcome = step.operation == step_kind::changes ? commit_changes(step) : commit_replacement(step);
  if (!has_failed_) own_last_transaction_ = env_.last_transaction();
  if (outcome) {
    {
      const mutex_guard lock{usage_mutex_};
      ++usage_.commits;
    }
    refresh_usage(pages_needed);
  }
  return outcome;
}

result<void> lmdb_store::commit_changes(const replication::commit& step) {
  if (replacement_.txn) {
    // Commit the open transaction of an incoming snapshot first, because LMDB allows only one write transaction. The
    // snapshot's rows stay invisible until it is complete.
    if (const int status = commit_open_replacement(); status != 0) {
      is_replacement_lost_ = true;
      if (auto refused = record_failure(diagnose_write(status, replacement_.pages()));
          refused.error().code == errc::io_error) {
        return refused;
      }
      // Drop the rows that the failed snapshot has already committed, because ordinary changes need the space.
      replacement_ = {};
      static_cast<void>(drop_other_generations());
    }
  }
  const std::uint64_t pages_needed = lmdb::estimate_pages(step, page_bytes_, env_.high_water_pages());
  bool uses_reserve = false;
  if (const int status = check_room_in_map(step, pages_needed, uses_reserve); status != 0) {
    return record_failure(status);
  }
  if (const int status = make_room_on_disk(step, pages_needed); status != 0) return record_failure(status);
  while (true) {
    const int status = try_commit_changes(step, uses_reserve);
    if (status == 0) return {};
    if (status != MDB_MAP_FULL || !grow_map(/*pages_end=*/0)) {
      return record_failure(diagnose_write(status, pages_needed));
    }
  }
}

int lmdb_store::try_commit_changes(const replication::commit& step, bool uses_reserve) {
  lmdb::transaction txn;
  std::uint64_t digest = digest_;
  int status = env_.begin_write(txn);
  if (status == 0) status = lmdb::write_rows(txn.get(), generation_, step.rows, digest, /*tree_pages=*/nullptr);
  if (status == 0) status = lmdb::put_meta(txn.get(), format::digest_key, format::encode_number(digest));
  if (status == 0) status = lmdb::append_log(txn.get(), step.log_append);
  if (status == 0) status = lmdb::trim_log(txn.get(), step.log_trim_below);
  if (status == 0 && uses_reserve && !step.log_append.empty()) {
    std::uint64_t appended_bytes = 0;
    for (const auto& entry : step.log_append) {
      appended_bytes += lmdb::stored_bytes(entry.change.size_bytes());
    }
    status = lmdb::shorten_log(txn.get(), 2 * appended_bytes,
                               std::min(step.log_needed_from, step.log_append.front().number));
  }
  if (status == 0) status = lmdb::put_meta(txn.get(), format::state_key, step.meta);
  if (status == 0 && is_adopting_) {
    status = lmdb::put_meta(txn.get(), format::original_file_key, os::file_identity(env_.file()));
  }
  if (status == 0) status = txn.commit();
  if (status == 0) digest_ = digest;
  return status;
}

// ------------------------------------------------------------------------------------------------------ replacement

result<void> lmdb_store::commit_replacement(const replication::commit& step) {
  if (!step.replacement_begins && (is_replacement_lost_ || replacement_.generation == 0)) {
    return fail(errc::conflict, "an earlier part of the snapshot was not stored, so its transfer must start again");
  }
  int status = add_to_replacement(step);
  if (status == 0 && step.operation == step_kind::replacement_swap) status = swap_in_replacement(step);
  if (status != 0) {
    replacement_ = {};
    is_replacement_lost_ = true;
    auto refused =
        record_failure(diagnose_write(status, lmdb::estimate_pages(step, page_bytes_, env_.high_water_pages())));
    if (refused.error().code == errc::storage_full) {
      // Drop the failed snapshot's rows, because they take space that ordinary changes need. If there is no space even
      // to drop them, they stay until the next snapshot begins.
      static_cast<void>(drop_other_generations());
      refused.error().message +=
          ". The new copy needs space in addition to the current one: free some space, or stop this replica and remove "
          "data.mdb, which deletes its current copy";
    }
    return refused;
  }
  return {};
}

int lmdb_store::drop_other_generations() {
  lmdb::transaction txn;
  int status = env_.begin_write(txn);
  if (status == 0) status = lmdb::drop_rows_except(txn.get(), generation_);
  return status == 0 ? txn.commit() : status;
}

int lmdb_store::add_to_replacement(const replication::commit& step) {
  if (step.replacement_begins) {
    replacement_ = {};
    replacement_.generation = generation_ + 1;
    is_replacement_lost_ = false;
    // Grow the memory map now, so that it holds the snapshot's whole first transaction. Most snapshots need only one.
    static_cast<void>(grow_map(env_.high_water_pages() + 2 * replacement_transaction_bytes / page_bytes_));
    if (const int status = env_.begin_write(replacement_.txn); status != 0) return status;
    if (const int status = lmdb::drop_rows_except(replacement_.txn.get(), generation_); status != 0) return status;
  }
  // The map cannot grow during a transaction, and a transaction fails if the map fills up. So check in advance.
  const std::uint64_t pages_needed = replacement_.pages() +
                                     lmdb::estimate_pages(step, page_bytes_, env_.high_water_pages()) +
                                     lmdb::step_overhead_pages;
  if (env_.high_water_pages() + pages_needed > env_.map_bytes() / page_bytes_) {
    if (const int status = commit_open_replacement(); status != 0) return status;
    // Make room for a second copy of the snapshot's pages. The next transaction may copy them all, and LMDB frees the
    // old ones only afterwards.
    static_cast<void>(grow_map(env_.high_water_pages() + pages_needed));
  }
  if (!replacement_.txn) {
    if (const int status = env_.begin_write(replacement_.txn); status != 0) return status;
  }
  for (const auto& row : step.rows) {
    replacement_.bytes_in_txn += lmdb::stored_bytes(row.value ? row.value->size() : 0);
  }
  if (const int status = lmdb::write_rows(replacement_.txn.get(), replacement_.generation, step.rows,
                                          replacement_.digest, &replacement_.pages_by_table);
      status != 0) {
    return status;
  }
  return replacement_.bytes_in_txn < replacement_transaction_bytes ? 0 : commit_open_replacement();
}

int lmdb_store::commit_open_replacement() {
  if (!replacement_.txn) return 0;
  int status = preallocate_file(env_.high_water_pages() + replacement_.pages() + lmdb::step_overhead_pages);
  if (status == 0) status = replacement_.txn.commit();
  replacement_.txn.abort();
  const bool is_large = std::exchange(replacement_.bytes_in_txn, 0) >= large_transaction_bytes;
  if (status == 0 && is_large && !reopen()) return EIO;
  return status;
}

int lmdb_store::swap_in_replacement(const replication::commit& step) {
  // Dropping the old tables needs space only in LMDB's list of free pages: 8 bytes for each page that is freed.
  const std::uint64_t free_list_pages = 2 * (env_.high_water_pages() * sizeof(std::uint64_t) / page_bytes_) + 1;
  const std::uint64_t pages_end = env_.high_water_pages() + replacement_.pages() + free_list_pages +
                                  lmdb::estimate_pages(step, page_bytes_, env_.high_water_pages());
  if (!replacement_.txn || pages_end > env_.map_bytes() / page_bytes_) {
    if (const int status = commit_open_replacement(); status != 0) return status;
    static_cast<void>(grow_map(pages_end + free_list_pages));
    if (const int status = env_.begin_write(replacement_.txn); status != 0) return status;
  }
  MDB_txn* const txn = replacement_.txn.get();
  int status = lmdb::drop_rows_except(txn, replacement_.generation);
  if (status == 0) status = lmdb::clear_log(txn);
  if (status == 0) status = lmdb::append_log(txn, step.log_append);
  if (status == 0) status = lmdb::put_meta(txn, format::generation_key, format::encode_number(replacement_.generation));
  if (status == 0) status = lmdb::put_meta(txn, format::digest_key, format::encode_number(replacement_.digest));
  if (status == 0) status = lmdb::put_meta(txn, format::state_key, step.meta);
  if (status == 0) status = preallocate_file(pages_end + free_list_pages);
  if (status == 0) status = replacement_.txn.commit();
  if (status != 0) return status;
  generation_ = replacement_.generation;
  digest_ = replacement_.digest;
  // The transaction also counts as large if it may have dropped large tables. With pages of 4 KiB, `free_list_pages`
  // exceeds 64 once LMDB has used 64 MiB of the file.
  const bool is_large = replacement_.bytes_in_txn >= large_transaction_bytes || free_list_pages > 64;
  replacement_ = {};
  return is_large && !reopen() ? EIO : 0;
}

// ------------------------------------------------------------------------------------------------------------ space

int lmdb_store::check_room_in_map(const replication::commit& step, std::uint64_t pages_needed, bool& uses_reserve) {
  const std::uint64_t high_water = env_.high_water_pages();
  if (high_water + pages_needed + reserve_pages_ <= pages_limit_) return 0;
  env_.clear_stale_readers();
  std::uint64_t available_pages = 0;
  if (const int status = count_free_pages(available_pages); status != 0) return status;
  available_pages += pages_limit_ - std::min(pages_limit_, high_water);
  if (available_pages >= pages_needed + reserve_pages_) return 0;
  const int status = check_if_shrinking(step, uses_reserve);
  return status == 0 && !uses_reserve ? MDB_MAP_FULL : status;
}

int lmdb_store::make_room_on_disk(const replication::commit& step, std::uint64_t pages_needed) {
  const int status = preallocate_file(env_.high_water_pages() + pages_needed + file_slack_bytes / page_bytes_);
  if (status == 0) prefill_with_zeros(pages_needed);
  if (!is_disk_full(status)) return status;
  env_.clear_stale_readers();
  // The disk is full, so the step must fit into the file as it is. A step that does not enlarge the database is always
  // accepted. Other steps need enough free pages in the file.
  bool is_shrinking = false;
  if (const int check_status = check_if_shrinking(step, is_shrinking); check_status != 0) return check_status;
  std::uint64_t free_pages = 0;
  if (const int check_status = count_free_pages(free_pages); check_status != 0) return check_status;
  return is_shrinking || free_pages >= pages_needed + file_slack_bytes / page_bytes_ ? 0 : status;
}

int lmdb_store::check_if_shrinking(const replication::commit& step, bool& is_shrinking) {
  lmdb::transaction txn;
  lmdb::size_change change;
  int status = env_.begin_read(txn);
  if (status == 0) status = lmdb::measure_size_change(txn.get(), generation_, step.rows, change);
  is_shrinking = change.added <= change.removed;
  return status;
}

int lmdb_store::count_free_pages(std::uint64_t& out) {
  lmdb::transaction txn;
  const int status = env_.begin_read(txn);
  return status == 0 ? lmdb::environment::count_free_pages(txn.get(), out) : status;
}

bool lmdb_store::grow_map(std::uint64_t pages_end) {
  if (env_.clear_stale_readers() > 0 && pages_end == 0) return true;
  const std::uint64_t current_bytes = env_.map_bytes();
  if (pages_end != 0 && pages_end * page_bytes_ <= current_bytes) return true;
  const std::uint64_t grown_bytes = current_bytes + std::min(current_bytes, map_growth_max_bytes);
  const std::uint64_t target_bytes = std::max(grown_bytes, pages_end * page_bytes_);
  const std::uint64_t new_bytes = std::min(target_bytes, pages_limit_ * page_bytes_);
  return new_bytes > current_bytes && env_.set_map_bytes(new_bytes) == 0;
}

int lmdb_store::preallocate_file(std::uint64_t pages_end) {
  if (pages_end <= file_pages_) return 0;
  struct stat file_status{};
  if (::fstat(env_.file(), &file_status) != 0) return errno;
  const auto length = static_cast<std::uint64_t>(file_status.st_size);
  file_pages_ = length / page_bytes_;
  if (pages_end <= file_pages_) return 0;
  const std::uint64_t growth_pages = std::clamp(length / 8, file_growth_min_bytes, file_growth_max_bytes) / page_bytes_;
  int status = 0;
  for (const std::uint64_t target : {pages_end + growth_pages, pages_end}) {
    status = lengthen_file(env_.file(), length, target * page_bytes_);
    if (status == 0) {
      file_pages_ = target;
      return 0;
    }
    // Release the space that the failed attempt took. On a full disk even that may fail, and the file stays longer.
    if (::ftruncate(env_.file(), file_status.st_size) != 0 && !is_disk_full(errno)) return errno;
  }
  return status;
}

void lmdb_store::prefill_with_zeros(std::uint64_t pages_needed) {
  const std::uint64_t high_water = env_.high_water_pages();
  const std::uint64_t prefill_pages = file_prefilled_bytes / page_bytes_;
  // Do nothing while the remaining zeroed pages cover this step, or amount to a quarter of `prefill_pages`.
  if (high_water + std::min(pages_needed, prefill_pages / 4) <= zeroed_pages_end_) return;
  const std::uint64_t from = std::max(zeroed_pages_end_, high_water);
  const std::uint64_t to = std::min(high_water + prefill_pages, file_pages_);
  // A failure is ignored, because the commit does not need the zeros.
  if (from < to && write_zeros(env_.file(), from * page_bytes_, to * page_bytes_) == 0) zeroed_pages_end_ = to;
}

int lmdb_store::diagnose_write(int status, std::uint64_t pages_needed) {
  if (status != EIO && !is_disk_full(status)) return status;
  // LMDB writes a commit's data pages first and its meta page last. If writing a data page fails, nothing has changed.
  // If writing the meta page fails, LMDB refuses all further transactions. A probe tells these two cases apart.
  lmdb::transaction probe;
  if (has_failed_ || env_.begin_write(probe) != 0) return EIO;
  if (status == EIO && disk_free_bytes() < pages_needed * page_bytes_) return ENOSPC;
  return status;
}

std::uint64_t lmdb_store::disk_free_bytes() const noexcept {
  struct statvfs disk{};
  if (::fstatvfs(env_.file(), &disk) != 0) return 0;
  return std::uint64_t{disk.f_bavail} * disk.f_frsize;
}

result<void> lmdb_store::record_failure(int status) {
  if (lmdb::code_of(status) != errc::storage_full) {
    has_failed_ = true;
    return fail(errc::io_error, "the database in '{}' has failed: {}", directory_.string(), mdb_strerror(status));
  }
  {
    const mutex_guard lock{usage_mutex_};
    ++usage_.commits_refused_as_full;
  }
  if (is_disk_full(status)) {
    return fail(errc::storage_full, "the disk with the database in '{}' is full: {}", directory_.string(),
                mdb_strerror(status));
  }
  return fail(errc::storage_full,
              "the database in '{}' is full: its map has reached its limit of {} MiB; raise "
              "Muster.Registry.LMDB.MapSizeMax and restart the replica",
              directory_.string(), pages_limit_ * page_bytes_ / mebibyte);
}

void lmdb_store::refresh_usage(std::uint64_t pages_written) {
  // Measure the usage not only at intervals, but also after many written pages. Otherwise the memory map could fill up
  // within one interval, without a warning.
  pages_unmeasured_ += pages_written;
  const bool should_measure =
      os::now() >= next_measurement_ || pages_unmeasured_ > pages_limit_ / measurements_per_map_fill;
  if (replacement_.txn) {
    return;  // The usage is updated after the next step that leaves no transaction open.
  }
  std::uint64_t disk_free = 0;
  if (should_measure) {
    next_measurement_ = os::now() + measurement_interval;
    pages_unmeasured_ = 0;
    disk_free = disk_free_bytes();
    static_cast<void>(count_free_pages(free_pages_));
  }
  const std::uint64_t high_water = env_.high_water_pages();
  struct stat file_status{};
  storage_usage current;
  {
    const mutex_guard lock{usage_mutex_};
    usage_.map_bytes = env_.map_bytes();
    usage_.map_limit_bytes = pages_limit_ * page_bytes_;
    usage_.reserved_bytes = std::min(pages_limit_, reserve_pages_ + lmdb::step_overhead_pages) * page_bytes_;
    usage_.used_bytes = (high_water - std::min(high_water, free_pages_)) * page_bytes_;
    if (should_measure) {
      usage_.disk_free_bytes = disk_free;
      usage_.file_bytes = ::fstat(env_.file(), &file_status) == 0 ? static_cast<std::uint64_t>(file_status.st_size) : 0;
    }
    current = usage_;
  }
  if (should_measure) watch_.update(current);
}

storage_usage lmdb_store::current_usage() const {
  const mutex_guard lock{usage_mutex_};
  return usage_;
}

// ------------------------------------------------------------------------------------------------------------- load

result<void> lmdb_store::load(load_visitor& visitor) {
  auto database = database_reader::open(directory_);
  return database ? database->read_all(visitor) : fail(std::move(database).error());
}

}  // namespace muster::grid::replication
