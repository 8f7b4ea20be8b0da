#include "muster/grid/replication/store/database_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "muster/grid/replication/journal/checksum.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::replication {
namespace {

constexpr std::uint64_t new_map_bytes_min = std::uint64_t{1} << 20U;
/// Commit after this many bytes, because LMDB keeps uncommitted pages on the heap.
constexpr std::uint64_t uncommitted_bytes_max = std::uint64_t{16} << 20U;

/// Keeps the file under a second name: as a hard link, or as a copy if the file system has no hard links.
result<void> keep_file(const std::filesystem::path& file, const std::filesystem::path& name) {
  std::error_code failure;
  std::filesystem::create_hard_link(file, name, failure);
  if (failure && std::filesystem::copy_file(file, name, failure)) return os::sync_file(name);
  if (failure) {
    return os::storage_failure(failure.value(),
                               fmt::format("cannot save the old database file as '{}'", name.string()));
  }
  return {};
}

}  // namespace

result<database_file> database_file::begin(const std::filesystem::path& directory, std::uint64_t content_bytes_max) {
  const auto file = directory / unfinished_name;
  ::unlink(file.c_str());
  auto env =
      lmdb::environment::open(file, {.map_bytes = (content_bytes_max / new_map_bytes_min + 1) * new_map_bytes_min,
                                     .without_lock_file = true,
                                     .single_file = true,
                                     .tables_max = database_format::tables_max});
  if (!env) {
    ::unlink(file.c_str());
    return fail(std::move(env).error());
  }
  database_file out{directory, *std::move(env)};
  if (auto begun = out.outcome_of(out.env_.begin_write(out.txn_)); !begun) return fail(std::move(begun).error());
  return out;
}

database_file::~database_file() {
  if (env_.get() != nullptr) ::unlink((directory_ / unfinished_name).c_str());
}

result<void> database_file::outcome_of(int status) const {
  if (status == 0) return {};
  // LMDB reports a short write as EIO, so check whether the real cause is a full disk.
  std::error_code ignored;
  if (status == EIO && std::filesystem::space(directory_, ignored).available < new_map_bytes_min) status = ENOSPC;
  return lmdb::failure(status, fmt::format("cannot write '{}'", (directory_ / unfinished_name).string()));
}

result<void> database_file::select(const char* table, unsigned flags) {
  return outcome_of(mdb_dbi_open(txn_.get(), table, table == nullptr ? flags : flags | MDB_CREATE, &table_));
}

result<void> database_file::append(MDB_val key, const lmdb::sealed_value& value) {
  auto plain = lmdb::value_of(value.content);
  const auto put = [&](unsigned flags) {
    MDB_val own_key = key;
    return has_checksums_ ? value.put(txn_.get(), table_, own_key, flags)
                          : mdb_put(txn_.get(), table_, &own_key, &plain, flags);
  };
  int status = put(MDB_APPEND);
  if (status == MDB_KEYEXIST) status = put(MDB_NOOVERWRITE);
  uncommitted_bytes_ += key.mv_size + plain.mv_size;
  if (status == 0 && uncommitted_bytes_ > uncommitted_bytes_max) {
    uncommitted_bytes_ = 0;
    status = txn_.commit();
    if (status == 0) status = env_.begin_write(txn_);
  }
  return outcome_of(status);
}

result<std::uint64_t> database_file::write_rows(std::uint64_t generation, const row_source& rows) {
  std::uint64_t digest = 0;
  std::optional<std::uint8_t> selected;
  const auto written = rows([&](std::uint8_t table, std::uint64_t key, byte_view value) {
    if (std::exchange(selected, table) != table) {
      const auto name = database_format::rows_table(generation, table);
      if (auto opened = select(name.c_str(), MDB_INTEGERKEY); !opened) return opened;
    }
    const lmdb::sealed_value row{value, row_checksum(table, key, value)};
    digest += row.checksum;
    return append({sizeof key, &key}, row);
  });
  return written.transform([&] { return digest; });
}

result<void> database_file::write_named(const char* table, const std::map<std::string, bytes, std::less<>>& records) {
  auto outcome = select(table, /*flags=*/0);
  for (const auto& [name, value] : records) {
    if (outcome) outcome = append(lmdb::value_of(name), {value, named_checksum(name, value)});
  }
  return outcome;
}

bytes database_file::identity() const { return os::file_identity(env_.file()); }

result<std::uint64_t> database_file::finish(const std::filesystem::path& kept_as) {
  if (auto committed = outcome_of(txn_.commit()); !committed) return fail(std::move(committed).error());
  const auto final_name = directory_ / "data.mdb";
  struct stat status{};
  if (::stat(final_name.c_str(), &status) == 0) {
    (void)!::fchown(env_.file(), status.st_uid, status.st_gid);
    (void)::fchmod(env_.file(), status.st_mode & ACCESSPERMS);
    if (auto kept = kept_as.empty() ? result<void>{} : keep_file(final_name, kept_as); !kept) return fail(kept.error());
    // Remove LMDB's lock file, so that the new database gets its own. A `muster db` command that still reads the old
    // database may be using it.
    ::unlink((directory_ / "lock.mdb").c_str());
  } else if (errno != ENOENT) {
    return os::storage_failure(errno, fmt::format("cannot read '{}'", final_name.string()));
  }
  if (::fsync(env_.file()) != 0 || ::fstat(env_.file(), &status) != 0 ||
      ::rename((directory_ / unfinished_name).c_str(), final_name.c_str()) != 0) {
    return os::storage_failure(errno, fmt::format("cannot create '{}'", final_name.string()));
  }
  env_.close();
  return os::sync_directory(directory_).transform([&] { return static_cast<std::uint64_t>(status.st_size); });
}

std::filesystem::path unused_file_name(const std::filesystem::path& directory, std::string_view prefix) {
  for (unsigned number = 1; true; ++number) {
    auto file = directory / fmt::format("{}-{}.mdb", prefix, number);
    if (std::error_code ignored; !std::filesystem::exists(file, ignored)) return file;
  }
}

}  // namespace muster::grid::replication
