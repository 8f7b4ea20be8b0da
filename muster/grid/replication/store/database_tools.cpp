#include "muster/grid/replication/store/database_tools.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/os/file.hpp"
#include "muster/os/run_in_child.hpp"

namespace muster::os {
namespace {

/// LMDB's two meta pages at the start of the file. One of them points to the current commit.
constexpr std::uint64_t meta_pages = 2;
/// How many times a copy is attempted. An attempt fails if a running replica has grown the database beyond this
/// process's memory map.
constexpr int copy_attempts = 10;

/// Opens a database, after a check that it is Muster's and not truncated.
result<lmdb::environment> open_for_reading(const std::filesystem::path& directory) {
  std::error_code ignored;
  if (!std::filesystem::exists(directory / "data.mdb", ignored)) {
    return fail(errc::not_found, "there is no database in '{}'", directory.string());
  }
  // A replica always creates `lock.mdb`. If that file is missing, no replica is running, and we can read without locks.
  // We avoid creating the file, because a replica that starts later as another user might be unable to open it.
  const bool has_lock_file = std::filesystem::exists(directory / "lock.mdb", ignored);
  auto env = lmdb::environment::open(
      directory, {.read_only = true, .without_lock_file = !has_lock_file, .tables_max = database_format::tables_max});
  if (!env) return fail(std::move(env).error());
  // `read_generation` checks the database's format and the file's length. The number that it returns is not needed.
  if (auto generation = read_generation(*env, directory); !generation) return fail(std::move(generation).error());
  return env;
}

/// Forwards every record to `next`, and checks that the log has no gap.
class checking_visitor final : public replication::load_visitor {
 public:
  explicit checking_visitor(replication::load_visitor& next) : next_{next} {}

  result<void> meta(byte_view content) override { return next_.meta(content); }
  result<void> row(std::uint8_t table, std::uint64_t key, byte_view value) override {
    return next_.row(table, key, value);
  }
  result<void> log(replication::serial number, byte_view change) override {
    if (last_serial_ && number.value() != *last_serial_ + 1) {
      return fail(errc::corrupt, "the log jumps from change {} to {}: the changes between them are missing",
                  *last_serial_, number);
    }
    last_serial_ = number.value();
    return next_.log(number, change);
  }

 private:
  replication::load_visitor& next_;
  std::optional<std::uint64_t> last_serial_;
};

std::uint64_t pages_of(const MDB_stat& stat) noexcept {
  return stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
}

std::uint64_t key_at(lmdb::cursor& cursor, MDB_cursor_op position) noexcept {
  MDB_val key{};
  MDB_val value{};
  std::uint64_t number = 0;
  if (cursor.move(key, value, position) == 0 && key.mv_size == sizeof number) {
    std::memcpy(&number, key.mv_data, sizeof number);
  }
  return number;
}

/// Counts the pages of all tables and the free pages. Returns LMDB's status.
int count_pages(MDB_txn* txn, database_report& out) {
  std::vector<std::string> names;
  if (const int status = lmdb::environment::list_tables(txn, names); status != 0) return status;
  std::uint64_t used = meta_pages;
  // Tables 0 and 1 are LMDB's own: the list of free pages and the list of tables.
  for (const MDB_dbi table : {0U, 1U}) {
    MDB_stat stat{};
    if (const int status = mdb_stat(txn, table, &stat); status != 0) return status;
    used += pages_of(stat);
  }
  for (const std::string& name : names) {
    MDB_dbi table = 0;
    MDB_stat stat{};
    int status = mdb_dbi_open(txn, name.c_str(), /*flags=*/0, &table);
    if (status == MDB_INCOMPATIBLE) continue;  // This name is not a table, but a record of another program.
    if (status == 0) status = mdb_stat(txn, table, &stat);
    if (status != 0) return status;
    used += pages_of(stat);
    out.tables.push_back({name, stat.ms_entries, pages_of(stat)});
    if (name == database_format::log_table) {
      lmdb::cursor cursor;
      if (status = cursor.open(txn, table); status != 0) return status;
      out.log_first = key_at(cursor, MDB_FIRST);
      out.log_last = key_at(cursor, MDB_LAST);
    }
  }
  out.pages_used = used;
  return lmdb::environment::count_free_pages(txn, out.pages_free);
}

/// A registry leaves these lock files behind when it exits. A directory that has no other files counts as empty.
bool is_lock_file(const std::filesystem::path& name) {
  return name == "muster.lock" || name == "icedb.lock" || name == "lock.mdb";
}

result<void> check_empty(const std::filesystem::path& directory, std::string_view purpose) {
  std::error_code failure;
  if (!std::filesystem::exists(directory, failure)) return {};
  for (const auto& entry : std::filesystem::directory_iterator{directory, failure}) {
    if (!is_lock_file(entry.path().filename())) {
      return fail(errc::already_exists, "'{}' is not empty: {} needs a new or empty directory", directory.string(),
                  purpose);
    }
  }
  if (failure) return fail(errc::invalid_argument, "cannot list '{}': {}", directory.string(), failure.message());
  return {};
}

result<void> make_target_directory(const std::filesystem::path& directory) {
  if (::mkdir(directory.c_str(), directory_mode) == 0) {
    return sync_directory(directory.has_parent_path() ? directory.parent_path() : std::filesystem::path{"."});
  }
  if (errno == EEXIST) return {};
  return fail(errc::invalid_argument, "cannot create the directory '{}': {}", directory.string(),
              system_message(errno));
}

/// Replaces the content of the open file `fd` with a copy of the database.
int copy_to(lmdb::environment& env, int fd, unsigned flags) {
  int status = 0;
  for (int attempt = 0; attempt < copy_attempts; ++attempt) {
    if (::ftruncate(fd, 0) != 0 || ::lseek(fd, 0, SEEK_SET) != 0) return errno;
    status = mdb_env_copyfd2(env.get(), fd, flags);
    if (status != MDB_MAP_RESIZED) break;
    // Size 0 makes LMDB enlarge the map to the size that the replica has recorded in the file.
    if (status = env.set_map_bytes(0); status != 0) break;
  }
  return status;
}

/// Copies into an existing directory that has no database. The copy gets its final name only when it is complete and
/// durable.
result<std::uint64_t> copy_database(lmdb::environment& env, const std::filesystem::path& to) {
  const std::filesystem::path final_name = to / "data.mdb";
  const std::filesystem::path temp_name = to / "data.mdb.new";
  const auto describe = [&temp_name] { return fmt::format("cannot write the copy '{}'", temp_name.string()); };
  const file_descriptor out{::open(temp_name.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, file_mode)};
  if (!out) return storage_failure(errno, describe());
  int status = copy_to(env, out.get(), MDB_CP_COMPACT);
  if (status == MDB_INCOMPATIBLE) {
    // LMDB cannot compact a database with lost pages (neither in use nor listed as free), so this copies page by page.
    status = copy_to(env, out.get(), /*flags=*/0);
  }
  struct stat file_status {};
  if (status == 0 && (::fsync(out.get()) != 0 || ::fstat(out.get(), &file_status) != 0 ||
                      ::rename(temp_name.c_str(), final_name.c_str()) != 0)) {
    status = errno;
  }
  if (status != 0) {
    ::unlink(temp_name.c_str());
    return lmdb::failure(status, describe());
  }
  if (auto synced = sync_directory(to); !synced) return fail(std::move(synced).error());
  return static_cast<std::uint64_t>(file_status.st_size);
}

}  // namespace

result<database_report> measure_database(const std::filesystem::path& directory) {
  auto env = open_for_reading(directory);
  if (!env) return fail(std::move(env).error());
  database_report out;
  lmdb::transaction txn;
  int status = env->begin_read(txn);
  const std::uint64_t total_pages = env->high_water_pages();
  if (status == 0) status = count_pages(txn.get(), out);
  txn.abort();
  if (status != 0) return lmdb::failure(status, fmt::format("cannot read the database in '{}'", directory.string()));
  struct stat file_status {};
  out.file_bytes = ::fstat(env->file(), &file_status) == 0 ? static_cast<std::uint64_t>(file_status.st_size) : 0;
  out.format = database_format::version;
  out.commits = env->last_transaction();
  out.page_bytes = env->page_bytes();
  out.map_bytes = env->map_bytes();
  out.pages_lost = total_pages - std::min(total_pages, out.pages_used + out.pages_free);
  const auto state = read_meta_record(*env, directory, database_format::state_key);
  if (!state) return fail(state.error());
  out.state = state->value_or(bytes{});
  const auto instance = read_meta_record(*env, directory, database_format::instance_key);
  if (!instance) return fail(instance.error());
  if (*instance) out.instance_name.assign((*instance)->begin(), (*instance)->end());
  return out;
}

result<void> visit_database(const std::filesystem::path& directory, replication::load_visitor& visitor) {
  auto env = open_for_reading(directory);
  return env ? read_database(*env, directory, visitor) : fail(std::move(env).error());
}

result<database_report> check_database(const std::filesystem::path& directory, replication::load_visitor& visitor) {
  auto checked = run_in_child(fmt::format("reading the database in '{}'", directory.string()), [&]() -> result<void> {
    checking_visitor checker{visitor};
    return visit_database(directory, checker);
  });
  if (!checked) return fail(std::move(checked).error());
  return measure_database(directory);
}

result<std::uint64_t> backup_database(const std::filesystem::path& database, const std::filesystem::path& backup) {
  auto env = open_for_reading(database);
  if (!env) return fail(std::move(env).error());
  auto ready = check_empty(backup, "a backup");
  if (ready) ready = make_target_directory(backup);
  return ready ? copy_database(*env, backup) : fail(std::move(ready).error());
}

result<std::uint64_t> restore_database(const std::filesystem::path& backup, const std::filesystem::path& database) {
  auto env = open_for_reading(backup);
  if (!env) return fail(std::move(env).error());
  if (auto ready = check_empty(database, "a restored database"); !ready) return fail(std::move(ready).error());
  auto locked_directory = data_directory::acquire(database);
  return locked_directory ? copy_database(*env, locked_directory->path()) : fail(std::move(locked_directory).error());
}

file_owner owner_for(const std::filesystem::path& directory) {
  std::filesystem::path path = std::filesystem::absolute(directory).lexically_normal();
  if (!path.has_filename()) {
    path = path.parent_path();  // The path ended with a slash.
  }
  struct stat file_status {};
  if (::stat(path.c_str(), &file_status) != 0 && ::stat(path.parent_path().c_str(), &file_status) != 0) {
    return {::geteuid(), ::getegid()};
  }
  return {file_status.st_uid, file_status.st_gid};
}

void set_owner(const file_owner& owner, const std::filesystem::path& directory) {
  if (::geteuid() != 0) return;
  (void)!::chown(directory.c_str(), owner.user, owner.group);
  set_owner_of_files(owner, directory);
}

void set_owner_of_files(const file_owner& owner, const std::filesystem::path& directory) {
  if (::geteuid() != 0) return;
  for (const char* name : {"data.mdb", "lock.mdb", "muster.lock", "icedb.lock"}) {
    (void)!::lchown((directory / name).c_str(), owner.user, owner.group);
  }
}

}  // namespace muster::os
