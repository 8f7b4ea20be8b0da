#include "muster/grid/replication/store/database_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>
#include <utility>
#include <vector>

#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/lmdb_step.hpp"
#include "muster/os/file.hpp"

namespace muster::os {
namespace {

namespace format = database_format;

constexpr std::uint64_t new_database_map_bytes = std::uint64_t{1} << 20U;

std::filesystem::path data_file(const std::filesystem::path& directory) { return directory / "data.mdb"; }

/// Whether `names` includes four tables that Ice's own ("stock") icegridregistry 3.7 always creates.
bool has_stock_tables(const std::vector<std::string>& names) {
  return std::ranges::all_of(std::initializer_list<const char*>{"adapters", "applications", "objects", "serials"},
                             [&names](const char* name) { return std::ranges::find(names, name) != names.end(); });
}

/// A record of the meta table, if there is one. The view is valid until the transaction ends.
result<std::optional<byte_view>> find_meta(MDB_txn* txn, std::string_view name) {
  MDB_dbi table = 0;
  MDB_val key = lmdb::value_of(name);
  MDB_val value{};
  int status = mdb_dbi_open(txn, format::meta_table, /*flags=*/0, &table);
  if (status == 0) status = mdb_get(txn, table, &key, &value);
  if (status == MDB_NOTFOUND) return std::optional<byte_view>{};
  if (status != 0) return lmdb::failure(status, fmt::format("cannot read the database's record '{}'", name));
  return std::optional{lmdb::view_of(value)};
}

result<database_probe> probe_tables(MDB_txn* txn, const std::filesystem::path& directory) {
  std::vector<std::string> names;
  if (const int status = lmdb::environment::list_tables(txn, names); status != 0) {
    return lmdb::failure(status, fmt::format("cannot read the database in '{}'", directory.string()));
  }
  std::uint64_t version = 0;  // stays 0 unless the database is Muster's
  if (std::ranges::find(names, format::meta_table) != names.end()) {
    auto record = find_meta(txn, format::format_key);
    if (!record) return fail(std::move(record).error());
    const auto decoded = *record ? format::decode_format(**record) : result<std::uint64_t>{0};
    version = decoded.value_or(0);
  }
  if (version == 0 && has_stock_tables(names)) {
    return database_probe{
        database_kind::stock,
        fmt::format("'{}' holds the database of a stock icegridregistry, which muster cannot open and has not changed: "
                    "give muster a directory of its own, and import the data with 'muster db import'",
                    directory.string())};
  }
  if (version == 0) {
    return database_probe{database_kind::foreign,
                          fmt::format("'{}' holds an LMDB database of another program: give muster a directory of its "
                                      "own",
                                      directory.string())};
  }
  if (version > format::version) {
    return database_probe{database_kind::newer,
                          fmt::format("'{}' holds a database in format {}, made by a later version of muster: this "
                                      "one reads format {} and has not changed it",
                                      directory.string(), version, format::version)};
  }
  return database_probe{database_kind::muster, {}};
}

/// LMDB reads the file through a memory map. If the file is too short, a read kills the process with SIGBUS instead of
/// returning an error. So the length is checked first.
result<void> check_length(const lmdb::environment& env, const std::filesystem::path& directory) {
  struct stat file_status {};
  if (::fstat(env.file(), &file_status) != 0) {
    return storage_failure(errno, fmt::format("cannot read '{}'", data_file(directory).string()));
  }
  const std::uint64_t needed_bytes = env.high_water_pages() * env.page_bytes();
  if (static_cast<std::uint64_t>(file_status.st_size) < needed_bytes) {
    return fail(errc::corrupt,
                "'{}' is truncated: it has {} bytes, but its database needs {}; restore a backup (muster db restore)",
                data_file(directory).string(), file_status.st_size, needed_bytes);
  }
  return {};
}

/// Passes every record of a table with numeric keys to `visit`.
template <typename Visit>
result<void> for_each_record(MDB_txn* txn, const std::string& name, Visit visit) {
  MDB_dbi table = 0;
  lmdb::cursor cursor;
  int status = mdb_dbi_open(txn, name.c_str(), MDB_INTEGERKEY, &table);
  if (status == 0) status = cursor.open(txn, table);
  MDB_val key{};
  MDB_val value{};
  if (status == 0) status = cursor.move(key, value, MDB_FIRST);
  while (status == 0) {
    std::uint64_t number = 0;
    if (key.mv_size != sizeof number) {
      return fail(errc::corrupt, "the database's table '{}' has a key of {} bytes instead of {}", name, key.mv_size,
                  sizeof number);
    }
    std::memcpy(&number, key.mv_data, sizeof number);
    if (auto visited = visit(number, lmdb::view_of(value)); !visited) return visited;
    status = cursor.move(key, value, MDB_NEXT);
  }
  return status == MDB_NOTFOUND ? result<void>{}
                                : lmdb::failure(status, fmt::format("cannot read the database's table '{}'", name));
}

/// Returns the names of the tables `rows-<generation>-<table>`, keyed by `<table>`. See database_format.hpp.
result<std::map<std::uint8_t, std::string>> row_tables(MDB_txn* txn, std::uint64_t generation) {
  std::vector<std::string> names;
  if (const int status = lmdb::environment::list_tables(txn, names); status != 0) {
    return lmdb::failure(status, "cannot list the database's tables");
  }
  std::map<std::uint8_t, std::string> out;
  for (std::string& name : names) {
    const auto parsed = format::parse_rows_table(name);
    if (parsed && parsed->generation == generation) out.emplace(parsed->table, std::move(name));
  }
  return out;
}

result<lmdb::transaction> begin_read(lmdb::environment& env, const std::filesystem::path& directory) {
  lmdb::transaction txn;
  if (const int status = env.begin_read(txn); status != 0) {
    return lmdb::failure(status, fmt::format("cannot read the database in '{}'", directory.string()));
  }
  return txn;
}

result<std::uint64_t> generation_in(MDB_txn* txn, const std::filesystem::path& directory) {
  auto record = find_meta(txn, format::generation_key);
  if (!record) return fail(std::move(record).error());
  if (!*record) return fail(errc::corrupt, "the database in '{}' has no generation record", directory.string());
  return format::decode_generation(**record);
}

/// Writes the records that every database has.
int write_new_database(lmdb::environment& env) {
  lmdb::transaction txn;
  int status = env.begin_write(txn);
  if (status == 0) status = lmdb::put_meta(txn.get(), format::format_key, format::encode_format());
  if (status == 0) status = lmdb::put_meta(txn.get(), format::generation_key, format::encode_generation(1));
  if (status == 0) status = lmdb::clear_log(txn.get());
  return status == 0 ? txn.commit() : status;
}

}  // namespace

result<database_probe> probe_database(const std::filesystem::path& directory) {
  struct stat file_status {};
  if (::stat(data_file(directory).c_str(), &file_status) != 0) {
    if (errno == ENOENT) return database_probe{};
    if (errno == EACCES) {
      return fail(errc::invalid_argument, "cannot access the database directory '{}': {}", directory.string(),
                  system_message(errno));
    }
    return storage_failure(errno, fmt::format("cannot access '{}'", data_file(directory).string()));
  }
  if (file_status.st_size == 0) {
    return database_probe{
        database_kind::foreign,
        fmt::format("'{}' is empty, but muster never writes an empty file, so its content is lost. Restore a backup "
                    "(muster db restore), or remove the file: a slave then gets a copy from its master, and a master "
                    "starts with an empty registry",
                    data_file(directory).string())};
  }
  auto env = lmdb::environment::open(directory, {.read_only = true, .without_lock_file = true});
  if (!env) {
    if (env.error().code == errc::corrupt || env.error().code == errc::incompatible) {
      return database_probe{database_kind::foreign,
                            fmt::format("'{}' is not an LMDB database that this version can read: give muster a "
                                        "directory of its own",
                                        data_file(directory).string())};
    }
    return fail(std::move(env).error());
  }
  if (auto checked = check_length(*env, directory); !checked) return fail(std::move(checked).error());
  auto txn = begin_read(*env, directory);
  return txn ? probe_tables(txn->get(), directory) : fail(std::move(txn).error());
}

result<void> create_database_if_missing(const std::filesystem::path& directory) {
  const std::filesystem::path final_name = data_file(directory);
  struct stat file_status {};
  if (::stat(final_name.c_str(), &file_status) == 0 && file_status.st_size > 0) return {};
  std::filesystem::path temp_name = final_name;
  temp_name += ".new";
  std::filesystem::path lock_file = temp_name;
  lock_file += "-lock";
  ::unlink(temp_name.c_str());
  ::unlink(lock_file.c_str());
  auto created = [&]() -> result<void> {
    auto env = lmdb::environment::open(
        temp_name,
        {.map_bytes = new_database_map_bytes, .single_file = true, .tables_max = database_format::tables_max});
    if (!env) return fail(std::move(env).error());
    if (const int status = write_new_database(*env); status != 0) {
      return lmdb::failure(status, fmt::format("cannot create a database in '{}'", directory.string()));
    }
    return {};
  }();
  ::unlink(lock_file.c_str());
  if (!created) {
    ::unlink(temp_name.c_str());
    return created;
  }
  if (auto synced = sync_file(temp_name); !synced) return synced;
  if (::rename(temp_name.c_str(), final_name.c_str()) != 0) {
    return storage_failure(errno, fmt::format("cannot create '{}'", final_name.string()));
  }
  return sync_directory(directory);
}

result<std::uint64_t> read_generation(lmdb::environment& env, const std::filesystem::path& directory) {
  if (auto checked = check_length(env, directory); !checked) return fail(std::move(checked).error());
  auto txn = begin_read(env, directory);
  if (!txn) return fail(std::move(txn).error());
  auto probe = probe_tables(txn->get(), directory);
  if (!probe) return fail(std::move(probe).error());
  if (probe->kind != database_kind::muster) return fail(errc::incompatible, "{}", probe->message);
  return generation_in(txn->get(), directory);
}

result<std::optional<bytes>> read_meta_record(lmdb::environment& env, const std::filesystem::path& directory,
                                              std::string_view name) {
  auto txn = begin_read(env, directory);
  if (!txn) return fail(std::move(txn).error());
  auto record = find_meta(txn->get(), name);
  if (!record) return fail(std::move(record).error());
  return *record ? std::optional{bytes{(*record)->begin(), (*record)->end()}} : std::nullopt;
}

std::vector<std::string> foreign_tables(lmdb::environment& env) {
  lmdb::transaction txn;
  std::vector<std::string> names;
  if (env.begin_read(txn) != 0 || lmdb::environment::list_tables(txn.get(), names) != 0) return {};
  std::erase_if(names, [](const std::string& name) {
    return name == format::meta_table || name == format::log_table || format::parse_rows_table(name);
  });
  return names;
}

result<void> read_database(lmdb::environment& env, const std::filesystem::path& directory,
                           replication::load_visitor& visitor) {
  auto txn = begin_read(env, directory);
  if (!txn) return fail(std::move(txn).error());
  auto state = find_meta(txn->get(), format::state_key);
  if (!state) return fail(std::move(state).error());
  if (*state) {
    if (auto visited = visitor.meta(**state); !visited) return visited;
  }
  auto generation = generation_in(txn->get(), directory);
  if (!generation) return fail(std::move(generation).error());
  auto tables = row_tables(txn->get(), *generation);
  if (!tables) return fail(std::move(tables).error());
  for (const auto& [table, name] : *tables) {
    const auto visit = [&visitor, number = table](std::uint64_t key, byte_view value) {
      return visitor.row(number, key, value);
    };
    if (auto read = for_each_record(txn->get(), name, visit); !read) return read;
  }
  return for_each_record(txn->get(), format::log_table, [&visitor](std::uint64_t number, byte_view change) {
    return visitor.log(replication::serial{number}, change);
  });
}

}  // namespace muster::os
