#include "muster/grid/agent/service_store.hpp"

#include <fcntl.h>
#include <algorithm>
#include <chrono>
#include <fstream>
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/os/file.hpp"

namespace muster::agent_runtime {
namespace {

namespace lmdb = os::lmdb;

/// Only addresses are reserved. This holds the most instances, each of the largest size, twice.
constexpr std::uint64_t store_map_bytes = std::uint64_t{8} << 30U;
constexpr std::string_view boot_key = "boot";
constexpr std::string_view instance_key_prefix = "i";

constexpr std::string_view alive_file = "alive";
/// A restart within this time keeps all results, because the replicas have kept them too.
constexpr duration short_absence_max = std::chrono::seconds{7};

std::string current_boot_id() {
  std::string id;
  std::ifstream{"/proc/sys/kernel/random/boot_id"} >> id;
  return id;
}

}  // namespace

result<service_store> service_store::open(const std::filesystem::path& directory) {
  std::error_code failure;
  std::filesystem::create_directories(directory, failure);
  if (failure) return os::storage_failure(failure.value(), fmt::format("cannot create '{}'", directory.string()));
  auto database = lmdb::environment::open(directory, {.map_bytes = store_map_bytes, .without_lock_file = true});
  if (!database) return fail(database.error());
  ::fcntl(database->file(), F_SETFD, FD_CLOEXEC);  // the checks' headers may hold secrets
  for (const auto& changed : {directory, directory.parent_path()}) {
    if (auto synced = os::sync_directory(changed); !synced) return fail(synced.error());
  }
  return service_store{directory, *std::move(database), current_boot_id()};
}

result<agents::stored_services> service_store::read() {
  const auto action = fmt::format("cannot read the agent's services in '{}'", directory_.string());
  lmdb::transaction reading;
  MDB_dbi table = 0;
  int status = database_.begin_read(reading);
  if (status == 0) status = mdb_dbi_open(reading.get(), nullptr, 0, &table);
  lmdb::cursor position;
  if (status == 0) status = position.open(reading.get(), table);
  agents::stored_services out;
  MDB_val key{};
  MDB_val value{};
  for (auto step = MDB_FIRST; status == 0 && (status = position.move(key, value, step)) == 0; step = MDB_NEXT) {
    if (lmdb::text_of(key) == boot_key) {
      out.is_from_earlier_boot = lmdb::text_of(value) != boot_id_;
      continue;
    }
    auto record = catalog::decode_registration(lmdb::view_of(value));
    if (!record) return fail(record.error().code, "{}: {}", action, record.error().message);
    out.records.push_back(*std::move(record));
  }
  if (status != MDB_NOTFOUND) return lmdb::failure(status, action);
  return out;
}

result<agents::stored_services> service_store::load() {
  auto found = read();
  if (found && !found->is_from_earlier_boot) void_stale_results(found->records);
  return found;
}

void service_store::void_stale_results(std::vector<catalog::registration>& records) {
  std::error_code unknown;
  const auto alive_at = std::filesystem::last_write_time(directory_ / alive_file, unknown);
  const auto absence = unknown ? duration::max() : duration{std::filesystem::file_time_type::clock::now() - alive_at};
  std::vector<agents::stored_change> changes;
  for (auto& record : records) {
    const auto before = record.checks;
    for (auto& [check, last] : record.checks) {
      // A program that renews a long TTL may not have missed the agent.
      const std::chrono::milliseconds ttl{check.kind == catalog::check_kind::ttl ? check.interval_ms : 0};
      if (absence > std::max<duration>(ttl, short_absence_max) && last.status != catalog::health::critical) last = {};
    }
    if (record.checks == before) continue;
    const catalog::stored_registration voided{std::make_shared<const catalog::registration>(record)};
    changes.push_back({record.instance.id, row_of(voided).value});
  }
  if (!changes.empty()) (void)store(changes);  // a full disk must not keep the agent from starting
}

void service_store::mark_alive() const {
  // Opening it with O_TRUNC sets its time.
  const os::file_descriptor file{
      ::open((directory_ / alive_file).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, os::file_mode)};
}

result<void> service_store::store(const std::vector<agents::stored_change>& changes) {
  lmdb::transaction writing;
  MDB_dbi table = 0;
  int status = database_.begin_write(writing);
  if (status == 0) status = mdb_dbi_open(writing.get(), nullptr, 0, &table);
  const auto write = [&](std::string_view name, std::optional<MDB_val> value) {
    if (status != 0) return;
    auto key = lmdb::value_of(name);
    status = value ? mdb_put(writing.get(), table, &key, &*value, 0) : mdb_del(writing.get(), table, &key, nullptr);
    if (status == MDB_NOTFOUND) status = 0;
  };
  write(boot_key, lmdb::value_of(boot_id_));
  for (const auto& [id, value] : changes) {
    write(std::string{instance_key_prefix} + id, value ? std::optional{lmdb::value_of(*value)} : std::nullopt);
  }
  if (status == 0) status = writing.commit();
  if (status == 0) return {};
  return lmdb::failure(status, fmt::format("the agent cannot write to '{}'", directory_.string()));
}

}  // namespace muster::agent_runtime
