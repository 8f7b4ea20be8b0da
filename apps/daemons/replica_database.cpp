#include "apps/daemons/replica_database.hpp"

#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/grid/registry/replica/replication_options.hpp"
#include "muster/grid/replication/store/backup_folder.hpp"
#include "muster/grid/replication/store/copied_database.hpp"
#include "muster/grid/replication/store/damaged_database.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

/// Decodes all rows to detect corruption, in two cases: the database has format 1, where newly added checksums would
/// hide existing corruption, or the operator is replacing it with `--initdb-from-replica`.
result<void> check_rows_decode(const grid::replication::data_directory& directory,
                               const grid::daemon::start_options& start) {
  auto database = grid::replication::database_reader::open(directory.path());
  if (!database && database.error().code == errc::io_error) return fail(database.error());
  if (!database || (database->digest() && !start.initialise_from_replica)) return {};
  grid::catalog::loader rows;
  auto decoded = database->read_rows(std::bind_front(&grid::catalog::loader::add, &rows)).and_then([&] {
    return rows.finish().transform([](const grid::catalog::state&) {});
  });
  return !decoded && decoded.error().code == errc::corrupt ? decoded : database->pages().check_reads();
}

result<void> handle_damage(const grid::replication::data_directory& directory,
                           const grid::daemon::registry_settings& settings, const error& damage, bool are_rows_usable,
                           event_log& log) {
  if (settings.start.read_only) return fail(damage);
  const auto report = [&](event entry, const std::filesystem::path& kept, std::string_view outcome) {
    log.write(
        entry.with("database", settings.database.path)
            .with("message",
                  fmt::format("{}; the corrupt file is kept as '{}', and {}; check this machine's disk and memory",
                              damage.message, kept.filename().string(), outcome)));
  };
  const auto repaired = are_rows_usable ? grid::replication::drop_harmless_damage(directory) : fail(damage);
  if (repaired) {
    report(event{severity::error, "database_repaired"}, *repaired,
           "the replica continues without the corrupt part, which it does not need");
    return {};
  }
  if (repaired.error().code != errc::corrupt) {
    return fail(repaired.error().code, "{}; the automatic repair has failed: {}", damage.message,
                repaired.error().message);
  }
  const auto meta = grid::replication::verified_meta_of(directory);
  if (!meta) return fail(meta.error());
  const bool may_find_replica = (*meta && !(*meta)->known_replicas.empty()) ||
                                !settings.locator.default_locator.empty() || settings.locator.uses_discovery_plugin ||
                                settings.start.initialise_from_replica;
  if (!may_find_replica) {
    return fail(damage.code,
                "{}; restore a backup into a new directory (muster db restore), or start once with "
                "--initdb-from-replica SLAVE and an Ice.Default.Locator that names that slave",
                damage.message);
  }
  const auto kept = grid::replication::set_database_aside(directory, *meta);
  if (!kept) {
    return fail(kept.error().code, "{}; the corrupt database cannot be set aside: {}", damage.message,
                kept.error().message);
  }
  report(event{severity::error, "database_damaged"}, *kept, "this replica must copy the data from another replica");
  return {};
}

result<void> mark_if_copy(grid::replication::lmdb_store& store, const grid::daemon::registry_settings& settings,
                          event_log& log) {
  if (!store.is_copy() || settings.start.read_only) return {};
  if (auto marked = grid::replication::mark_for_new_term(store, grid::registry::to_replication_options(settings));
      !marked)
    return marked;
  log.write(event{severity::warning, "database_copied"}
                .with("database", settings.database.path)
                .with("message",
                      "the database is a copy, as made by cp or rsync, so other replicas may have later changes; a "
                      "master on it begins a new term, and a slave counts as a copy until it follows a master"));
  return {};
}

}  // namespace

result<std::unique_ptr<grid::replication::lmdb_store>> open_replica_database(
    const grid::replication::data_directory& directory, const grid::daemon::registry_settings& settings,
    event_log& log) {
  const grid::replication::lmdb_store::options options{.map_bytes = settings.database.map_bytes,
                                                       .map_limit_bytes = settings.database.map_bytes_max,
                                                       .warn_percent = settings.database.map_warn_percent,
                                                       .report = [&log](const event& warning) { log.write(warning); },
                                                       .instance_name = settings.instance_name};
  const auto open = [&] { return grid::replication::lmdb_store::open(directory, options); };
  auto decoded = check_rows_decode(directory, settings.start);
  auto store = decoded.and_then(open);
  if (!store && store.error().code == errc::corrupt) {
    store = handle_damage(directory, settings, store.error(), decoded.has_value(), log).and_then(open);
  }
  if (!store) return store;
  if (auto marked = mark_if_copy(**store, settings, log); !marked) return fail(std::move(marked).error());
  return store;
}

result<std::string> save_beside_database(const grid::replication::data_directory& directory,
                                         const grid::daemon::registry_settings& settings,
                                         const grid::registry::backup& data) {
  std::filesystem::path folder;
  std::error_code ignored;
  for (int number = 1; folder.empty() || std::filesystem::exists(folder, ignored); ++number) {
    folder = std::filesystem::absolute(directory.path(), ignored) / fmt::format("before-rejoin-{}", number);
  }
  const auto revocations = os::read_file(directory.path() / grid::replication::revocations_file, std::size_t{1} << 20U);
  const grid::replication::backup_heading heading{encode(data.meta), settings.instance_name,
                                                  revocations.value_or(bytes{}), settings.database.map_bytes_max};
  const auto size = grid::replication::write_backup(folder, heading, [&](const auto& take) {
    result<void> outcome;
    grid::catalog::row_cursor rows{data.state};
    for (auto row = rows.next(); row && outcome; row = rows.next())
      outcome = take(row->table, row->key, row->value.value());
    return outcome;
  });
  return size.transform([&](std::uint64_t) { return folder.string(); });
}

result<grid::registry::state_store> open_state_store(const grid::replication::data_directory& directory,
                                                     const char* name, event_log& log) {
  const grid::node::processes::state_file file{directory.path() / name};
  return file.load(log).transform([&](const grid::node::envelope::opened& found) {
    return grid::registry::state_store{found.content, std::bind_front(&grid::node::processes::state_file::save, file)};
  });
}

grid::registry::state_store open_known_agents_store(const grid::replication::data_directory& directory,
                                                    event_log& log) {
  auto found = open_state_store(directory, "agents", log);
  if (found) return *std::move(found);
  return {.save = [cause = found.error()](const bytes&) -> result<void> { return fail(cause); }};
}

}  // namespace muster::apps
