#include "muster/grid/replication/store/backup_folder.hpp"

#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::replication {
namespace {

constexpr const char* stale_mark = "outdated";
constexpr const char* backup_mark = "last-backup";
constexpr std::uint64_t backup_generation = 1;

result<std::uint64_t> write_backup_files(const std::filesystem::path& folder, const backup_heading& heading,
                                         const row_source& rows) {
  using namespace database_format;
  auto target = database_file::begin(folder, 2 * heading.bytes_max);
  auto digest = target ? target->write_rows(backup_generation, rows) : fail(target.error());
  if (!digest) return digest;
  const std::map<std::string, bytes, std::less<>> meta{
      {std::string{format_key}, encode_format()},
      {std::string{generation_key}, encode_number(backup_generation)},
      {std::string{digest_key}, encode_number(*digest)},
      {std::string{state_key}, heading.meta},
      {std::string{original_file_key}, {}},  // empty, so that the backup is recognized as a copy
      {std::string{instance_key}, {heading.instance_name.begin(), heading.instance_name.end()}}};
  return target->select(log_table, MDB_INTEGERKEY)
      .and_then([&] { return target->write_named(meta_table, meta); })
      .and_then([&] {
        return heading.revocations.empty() ? result<void>{}
                                           : os::save_file(folder / revocations_file, heading.revocations);
      })
      .and_then([&] { return target->finish(); });
}

result<void> read_backup_again(const std::filesystem::path& folder) {
  auto written = database_reader::open(folder);
  if (!written) return fail(written.error());
  return written->check_metadata().and_then(
      [&] { return written->read_rows([](auto&&...) { return result<void>{}; }); });
}

/// Creates or removes a marker file. It never opens an existing file, because root may run this in another user's
/// directory.
void set_mark(const std::filesystem::path& file, bool is_set) {
  ::unlink(file.c_str());
  if (is_set) {
    (void)os::file_descriptor{::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  }
}

}  // namespace

result<std::uint64_t> write_backup(const std::filesystem::path& folder, const backup_heading& heading,
                                   const row_source& rows) {
  const bool is_new = ::access(folder.c_str(), F_OK) != 0;
  const auto lock = claim_backup_folder(folder);
  if (!lock) return fail(lock.error());
  auto size = write_backup_files(folder, heading, rows).and_then([&](std::uint64_t written) {
    return read_backup_again(folder).transform([&] { return written; });
  });
  if (size) return size;
  for (const char* name : {"data.mdb", revocations_file}) ::unlink((folder / name).c_str());
  if (is_new) ::rmdir(folder.c_str());
  return size;
}

void mark_stale(const std::filesystem::path& database, bool is_stale) { set_mark(database / stale_mark, is_stale); }

bool is_marked_stale(const std::filesystem::path& database) {
  return ::access((database / stale_mark).c_str(), F_OK) == 0;
}

void mark_backed_up(const std::filesystem::path& database) {
  // Mark only a directory in which a replica has run, as shown by its `lock.mdb`.
  if (::access((database / "lock.mdb").c_str(), F_OK) == 0) set_mark(database / backup_mark, /*is_set=*/true);
}

std::int64_t time_of_last_backup(const std::filesystem::path& database) {
  struct stat status{};
  return ::stat((database / backup_mark).c_str(), &status) == 0 ? status.st_mtime : 0;
}

}  // namespace muster::grid::replication
