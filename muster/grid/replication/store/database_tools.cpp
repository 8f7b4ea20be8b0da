#include "muster/grid/replication/store/database_tools.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/database_rewrite.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::replication {
namespace {

/// LMDB's two meta pages at the start of the file. One of them points to the current commit.
constexpr std::uint64_t meta_pages = 2;

/// A consistent snapshot of a database, open for reading. The read transaction keeps a running replica from reusing the
/// snapshot's pages.
struct held_database {
  std::optional<lmdb::environment> env;
  lmdb::transaction txn;
  std::optional<database_reader> reader;
};

result<held_database> hold_database(const std::filesystem::path& directory) {
  const auto file = directory / "data.mdb";
  if (std::error_code failure; !std::filesystem::exists(file, failure) && !failure) {
    return fail(errc::not_found, "there is no database in '{}'", directory.string());
  }
  const auto headers = lmdb::page_reader::check_headers(file);
  if (!headers && headers.error().code != errc::corrupt) return fail(headers.error());
  held_database out;
  std::error_code ignored;
  // A replica always creates `lock.mdb`. If that file is missing, no replica is running, and we can read without locks.
  // We avoid creating the file, because a replica that starts later as another user might be unable to open it.
  if (std::filesystem::exists(directory / "lock.mdb", ignored) && headers) {
    auto env =
        lmdb::environment::open(directory, {.map_bytes = std::filesystem::file_size(file, ignored), .read_only = true});
    if (!env) return fail(std::move(env).error());
    if (const int status = out.env.emplace(*std::move(env)).begin_read(out.txn); status != 0) {
      return lmdb::failure(status, fmt::format("cannot read the database in '{}'", directory.string()));
    }
  }
  auto reader = database_reader::open(directory);
  if (!reader) return fail(std::move(reader).error());
  if (!reader->check_metadata()) return fail(reader->check_metadata().error());
  out.reader.emplace(*std::move(reader));
  return out;
}

/// Opens the database for reading, but fails if the replica has lost its data to corruption. A backup or an export of
/// such a database would look like an empty registry.
result<held_database> hold_content(const std::filesystem::path& directory) {
  auto held = hold_database(directory);
  if (!held) return held;
  const auto meta = decode_meta(held->reader->find_meta(database_format::state_key).value_or(byte_view{}));
  if (!meta || !meta->lost) return held;
  return fail(errc::corrupt,
              "the database in '{}' was corrupt, and its replica has not recovered the data yet; use another replica's "
              "database or a backup",
              directory.string());
}

/// Whether this is a registry's lock file, or the unfinished file of a killed backup. A directory with only such files
/// counts as empty.
bool is_leftover(const std::filesystem::path& name) {
  return name == "muster.lock" || name == "icedb.lock" || name == "lock.mdb" || name == database_file::unfinished_name;
}

result<void> check_empty(const std::filesystem::path& directory, std::string_view purpose) {
  std::error_code failure;
  if (!std::filesystem::exists(directory, failure)) return {};
  for (const auto& entry : std::filesystem::directory_iterator{directory, failure}) {
    if (!is_leftover(entry.path().filename())) {
      return fail(errc::already_exists, "'{}' is not empty: {} needs a new or empty directory", directory.string(),
                  purpose);
    }
  }
  if (failure) return fail(errc::invalid_argument, "cannot list '{}': {}", directory.string(), failure.message());
  return {};
}

result<void> make_target_directory(const std::filesystem::path& directory) {
  // Sync the parent through "..", because `parent_path` returns the directory itself if the path ends with a slash.
  if (::mkdir(directory.c_str(), os::directory_mode) == 0) return os::sync_directory(directory / "..");
  if (errno == EEXIST) return {};
  return fail(errc::invalid_argument, "cannot create the directory '{}': {}", directory.string(),
              os::system_message(errno));
}

/// Copies the revocation list. It is stored outside the database, but a grid that is restored on new machines needs it.
result<void> copy_revocations(const std::filesystem::path& from, const std::filesystem::path& to) {
  constexpr std::size_t bytes_max = std::size_t{1} << 20U;
  const auto content = os::read_file(from / revocations_file, bytes_max);
  if (content) return os::save_file(to / revocations_file, *content);
  return content.error().code == errc::not_found ? result<void>{} : fail(content.error());
}

result<std::uint64_t> copy_sound_part(database_reader& source, const std::filesystem::path& from,
                                      const std::filesystem::path& to, const damage_report& on_harmless_damage) {
  const auto part = find_sound_part(source);
  if (!part) return fail(part.error());
  if (part->harmless_damage && on_harmless_damage) on_harmless_damage(*part->harmless_damage);
  auto size = copy_revocations(from, to).and_then([&] { return copy_database(source, *part, to); });
  if (!size) ::unlink((to / revocations_file).c_str());
  return size;
}

}  // namespace

result<database_report> measure_database(const std::filesystem::path& directory) {
  auto held = hold_database(directory);
  if (!held) return fail(std::move(held).error());
  auto& database = *held->reader;
  const auto& header = database.pages().header();
  database_report out;
  out.format = database.format();
  out.commits = header.transaction;
  out.page_bytes = database.pages().page_bytes();
  out.file_bytes = database.pages().file_bytes();
  out.map_bytes = header.map_bytes;
  out.digest = database.digest();
  out.pages_used = meta_pages + header.free_list.pages() + header.main.pages();
  for (const auto& [name, table] : database.tables()) {
    out.pages_used += table.pages();
    out.tables.push_back({name, table.records, table.pages()});
  }
  out.pages_free = database.pages().free_pages();
  out.pages_lost = header.last_page + 1 - std::min(header.last_page + 1, out.pages_used + out.pages_free);
  // Corruption is ignored here; `check_database` reports it.
  static_cast<void>(database.read_log([&](serial number, byte_view) {
    if (out.log_first == 0) out.log_first = number.value();
    out.log_last = number.value();
    return result<void>{};
  }));
  if (!database.pages().check_reads()) return fail(database.pages().check_reads().error());
  const auto state = database.find_meta(database_format::state_key).value_or(byte_view{});
  out.state.assign(state.begin(), state.end());
  const auto instance = database.find_meta(database_format::instance_key).value_or(byte_view{});
  out.instance_name.assign(instance.begin(), instance.end());
  return out;
}

result<void> visit_database(const std::filesystem::path& directory, load_visitor& visitor) {
  auto held = hold_content(directory);
  return held ? held->reader->read_all(visitor) : fail(std::move(held).error());
}

result<database_report> check_database(const std::filesystem::path& directory, load_visitor& visitor) {
  return visit_database(directory, visitor).and_then([&] { return measure_database(directory); });
}

result<os::file_descriptor> claim_backup_folder(const std::filesystem::path& folder) {
  if (auto made = make_target_directory(folder); !made) return fail(std::move(made).error());
  os::file_descriptor lock{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return fail(errc::locked, "another backup is being written to '{}'", folder.string());
  }
  return check_empty(folder, "a backup").transform([&] { return std::move(lock); });
}

result<std::uint64_t> backup_database(const std::filesystem::path& database, const std::filesystem::path& backup,
                                      const damage_report& on_harmless_damage) {
  auto held = hold_content(database);
  if (!held) return fail(std::move(held).error());
  auto ready = claim_backup_folder(backup);
  return ready ? copy_sound_part(*held->reader, database, backup, on_harmless_damage) : fail(std::move(ready).error());
}

result<std::uint64_t> restore_database(const std::filesystem::path& backup, const std::filesystem::path& database,
                                       const damage_report& on_harmless_damage) {
  auto held = hold_content(backup);
  if (!held) return fail(std::move(held).error());
  if (auto ready = check_empty(database, "a restored database"); !ready) return fail(std::move(ready).error());
  auto locked_directory = data_directory::acquire(database);
  if (!locked_directory) return fail(std::move(locked_directory).error());
  return copy_sound_part(*held->reader, backup, locked_directory->path(), on_harmless_damage);
}

file_owner owner_for(const std::filesystem::path& directory) {
  std::filesystem::path path = std::filesystem::absolute(directory).lexically_normal();
  if (!path.has_filename()) {
    path = path.parent_path();  // The path ended with a slash.
  }
  struct stat file_status{};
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
  for (const char* name : {"data.mdb", "lock.mdb", "muster.lock", "icedb.lock", "icegrid-import", revocations_file}) {
    (void)!::lchown((directory / name).c_str(), owner.user, owner.group);
  }
}

}  // namespace muster::grid::replication
