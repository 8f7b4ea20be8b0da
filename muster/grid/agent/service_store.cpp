#include "muster/grid/agent/service_store.hpp"

#include <fcntl.h>
#include <algorithm>
#include <chrono>
#include <fstream>
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/replication/journal/checksum.hpp"
#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_reader.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::agent {
namespace {

namespace lmdb = replication::lmdb;

/// The size of LMDB's memory map, which reserves only address space. It is twice the space needed for the maximum
/// number of instances, each of the maximum size.
constexpr std::uint64_t store_map_bytes = std::uint64_t{8} << 30U;
constexpr std::string_view boot_key = "boot";
constexpr std::string_view instance_key_prefix = "c";
constexpr std::string_view unchecked_key_prefix = "i";

constexpr std::string_view alive_file = "alive";
constexpr std::size_t alive_bytes_max = std::size_t{1} << 30U;
/// An agent that restarts within this time keeps its check results, because the replicas have kept them too.
constexpr duration short_absence_max = std::chrono::seconds{7};

std::string current_boot_id() {
  std::string id;
  std::ifstream{"/proc/sys/kernel/random/boot_id"} >> id;
  return id;
}

struct file_content {
  std::map<std::string, bytes, std::less<>> intact_records;
  bool needs_rewrite{false};
  std::optional<error> damage;
};

/// Reads the file's intact records. Corruption is not an error, but is returned in `file_content::damage`.
result<file_content> examine(const std::filesystem::path& file) {
  file_content out;
  const auto take = [&](const lmdb::page_reader::record& found) -> result<void> {
    std::string key{found.key.begin(), found.key.end()};
    const auto sealed = lmdb::sealed_value::split(found.value);
    if (sealed && sealed->checksum == replication::named_checksum(key, sealed->content)) {
      out.intact_records.emplace(std::move(key), bytes{sealed->content.begin(), sealed->content.end()});
    } else if (key == boot_key && found.value.size() == current_boot_id().size()) {
      out.intact_records.emplace(std::move(key), bytes{found.value.begin(), found.value.end()});
      out.needs_rewrite = true;
    } else if (key.starts_with(unchecked_key_prefix) && catalog::decode_registration(found.value)) {
      out.intact_records.emplace(key.replace(0, 1, instance_key_prefix), bytes{found.value.begin(), found.value.end()});
      out.needs_rewrite = true;
    } else {
      out.damage = error{errc::corrupt, "a record has a wrong checksum"};
    }
    return {};
  };
  const auto read = lmdb::page_reader::open(file).and_then([&](lmdb::page_reader pages) {
    out.needs_rewrite = pages.has_hidden_commit();
    const auto walked = pages.read(pages.header().main, /*flags=*/0, take);
    if (pages.has_met_free_page()) out.intact_records.clear();  // records from a freed page may be stale
    return walked.and_then([&] { return pages.check_free_list(); });
  });
  if (read || read.error().code == errc::not_found) return out;
  if (read.error().code != errc::corrupt) return fail(read.error());
  out.damage = read.error();
  return out;
}

/// Creates, upgrades or repairs the file. Afterwards it exists, has checksums and is intact.
result<void> prepare_file(const std::filesystem::path& directory, event_log& log) {
  const auto file = directory / "data.mdb";
  const auto found = examine(file);
  if (!found) return fail(found.error());
  std::error_code missing;
  const auto file_bytes = std::filesystem::file_size(file, missing);
  if (!missing && !found->damage && !found->needs_rewrite) return {};
  const auto kept_as = found->damage ? replication::unused_file_name(directory, "damaged") : std::filesystem::path{};
  constexpr std::uint64_t growth_max = 4;
  auto fresh = replication::database_file::begin(directory, missing ? 0 : growth_max * file_bytes);
  if (!fresh) return fail(fresh.error());
  const auto written =
      fresh->write_named(/*table=*/nullptr, found->intact_records).and_then([&] { return fresh->finish(kept_as); });
  if (!written) return fail(written.error());
  if (!found->damage) return {};
  log.write(event{severity::error, "services_damaged"}.with(
      "message",
      fmt::format(
          "{}; the corrupt file is kept as '{}', and the agent continues with the {} instances that are intact; "
          "register the others again",
          replication::damage_in(file, found->damage->message).error().message, kept_as.filename().string(),
          found->intact_records.size() - found->intact_records.count(boot_key))));
  return {};
}

}  // namespace

result<service_store> service_store::open(const std::filesystem::path& directory, event_log& log) {
  std::error_code failure;
  std::filesystem::create_directories(directory, failure);
  if (failure) return os::storage_failure(failure.value(), fmt::format("cannot create '{}'", directory.string()));
  if (auto prepared = prepare_file(directory, log); !prepared) return fail(prepared.error());
  auto database = lmdb::environment::open(directory, {.map_bytes = store_map_bytes, .without_lock_file = true});
  if (!database) return fail(database.error());
  // Hide the file from child processes, because the checks' HTTP headers may hold secrets.
  ::fcntl(database->file(), F_SETFD, FD_CLOEXEC);
  for (const auto& changed : {directory, directory.parent_path()}) {
    if (auto synced = os::sync_directory(changed); !synced) return fail(synced.error());
  }
  return service_store{directory, *std::move(database), current_boot_id()};
}

result<services::agents::stored_services> service_store::read() {
  const auto action = fmt::format("cannot read the agent's services in '{}'", directory_.string());
  lmdb::transaction reading;
  MDB_dbi table = 0;
  int status = database_.begin_read(reading);
  if (status == 0) status = mdb_dbi_open(reading.get(), nullptr, 0, &table);
  lmdb::cursor position;
  if (status == 0) status = position.open(reading.get(), table);
  services::agents::stored_services out;
  bool is_from_this_boot = false;  // stays false if the boot id was lost to corruption
  MDB_val key{};
  MDB_val value{};
  for (auto step = MDB_FIRST; status == 0 && (status = position.move(key, value, step)) == 0; step = MDB_NEXT) {
    const auto content = lmdb::sealed_value::split(lmdb::view_of(value)).value_or(lmdb::sealed_value{}).content;
    if (lmdb::text_of(key) == boot_key) {
      is_from_this_boot = lmdb::text_of(lmdb::value_of(content)) == boot_id_;
      continue;
    }
    auto record = catalog::decode_registration(content);
    if (!record) return fail(record.error().code, "{}: {}", action, record.error().message);
    out.records.push_back(*std::move(record));
  }
  if (status != MDB_NOTFOUND) return lmdb::failure(status, action);
  out.is_from_earlier_boot = !is_from_this_boot;
  return out;
}

result<services::agents::stored_services> service_store::load() {
  auto found = read();
  if (!found || found->is_from_earlier_boot) return found;
  reset_stale_results(found->records);
  const auto ttls =
      os::read_file(directory_ / alive_file, alive_bytes_max).and_then(services::agents::decode_stored_ttls);
  if (ttls) found->extended_ttls = ttls->extended;
  return found;
}

void service_store::reset_stale_results(std::vector<catalog::registration>& records) {
  std::error_code unknown;
  const auto alive_at = std::filesystem::last_write_time(directory_ / alive_file, unknown);
  const auto absence = unknown ? duration::max() : duration{std::filesystem::file_time_type::clock::now() - alive_at};
  std::vector<services::agents::stored_change> changes;
  for (auto& record : records) {
    const auto before = record.checks;
    for (auto& [check, last] : record.checks) {
      // Reset the check's result if the agent was down for too long. A TTL check keeps its result if the downtime was
      // shorter than the TTL, because its program need not have missed a renewal.
      const std::chrono::milliseconds ttl{check.kind == catalog::check_kind::ttl ? check.interval_ms : 0};
      if (absence > std::max<duration>(ttl, short_absence_max) && last.status != catalog::health::critical) last = {};
    }
    if (record.checks == before) continue;
    const catalog::stored_registration voided{std::make_shared<const catalog::registration>(record)};
    changes.push_back({record.instance.id, row_of(voided).value});
  }
  if (!changes.empty()) (void)store(changes);  // ignore errors, so that the agent can start with a full disk
}

void service_store::mark_alive(const services::agents::stored_ttls& ttls) const {
  const auto path = directory_ / alive_file;
  // Opening the file with O_TRUNC updates its modification time.
  const os::file_descriptor file{::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, os::file_mode)};
  if (!ttls.extended.empty()) (void)os::write_all(file.get(), encode(ttls), path);
}

result<void> service_store::store(const std::vector<services::agents::stored_change>& changes) {
  lmdb::transaction writing;
  MDB_dbi table = 0;
  int status = database_.begin_write(writing);
  if (status == 0) status = mdb_dbi_open(writing.get(), nullptr, 0, &table);
  const auto write = [&](std::string_view name, const std::optional<bytes>& value) {
    if (status != 0) return;
    auto key = lmdb::value_of(name);
    status = value
                 ? lmdb::sealed_value{*value, replication::named_checksum(name, *value)}.put(writing.get(), table, key)
                 : mdb_del(writing.get(), table, &key, nullptr);
    if (status == MDB_NOTFOUND) status = 0;
  };
  write(boot_key, bytes{boot_id_.begin(), boot_id_.end()});
  for (const auto& [id, value] : changes) write(std::string{instance_key_prefix} + id, value);
  if (status == 0) status = writing.commit();
  if (status == 0) return {};
  return lmdb::failure(status, fmt::format("the agent cannot write to '{}'", directory_.string()));
}

}  // namespace muster::grid::agent
