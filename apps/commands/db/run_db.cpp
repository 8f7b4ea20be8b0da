#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/registry/replica/database_content.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store/backup_folder.hpp"
#include "muster/grid/replication/store/copied_database.hpp"
#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/grid/replication/store/reader_process.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

int fail_db_command(std::string_view verb, const error& cause) {
  print_error(fmt::format("muster db {}", verb), cause);
  return 1;
}

grid::replication::damage_report warn_of_damage(std::string_view verb) {
  return [verb](const error& damage) {
    print_warning(fmt::format("muster db {}", verb),
                  damage.message + "; the copy omits the corrupt part, but still has all of the grid's data");
  };
}

/// Returns the names of the tokens in a database. No replica may be using the database.
std::vector<std::string> token_names_in(const std::string& database) {
  std::vector<std::string> names;
  auto reader = grid::replication::database_reader::open(database);
  if (!reader) return names;
  (void)reader->read_rows([&](std::uint8_t table, std::uint64_t, byte_view value) {
    if (grid::catalog::table{table} != grid::catalog::table::tokens) return result<void>{};
    return grid::catalog::decode_token(value).transform([&](const auto& token) { names.push_back(token.name); });
  });
  return names;
}

result<void> open_and_mark_for_new_term(const std::string& database) {
  const auto directory = grid::replication::data_directory::acquire(database);
  if (!directory) return fail(directory.error());
  const auto store = grid::replication::lmdb_store::open(*directory, {});
  return store ? grid::replication::mark_for_new_term(**store) : fail(store.error());
}

std::string statistics_text(const grid::replication::database_report& report) {
  auto out = fmt::format("format      {}\ncommits     {}\nfile        {} bytes\nmap         {} bytes\n", report.format,
                         report.commits, report.file_bytes, report.map_bytes);
  out += fmt::format("pages       {} used, {} free, {} lost, of {} bytes\n", report.pages_used, report.pages_free,
                     report.pages_lost, report.page_bytes);
  if (report.digest) out += fmt::format("digest      {:016x}\n", *report.digest);
  if (report.log_last != 0) out += fmt::format("log         changes {} to {}\n", report.log_first, report.log_last);
  for (const auto& table : report.tables) {
    out += fmt::format("{:<11} {} records, {} pages\n", table.name, table.records, table.pages);
  }
  const auto meta = grid::replication::decode_meta(report.state);
  if (!meta) return out;
  const auto& history = meta->history;
  out += fmt::format("database    {}\nterm        {}\nlast change {}\nknown to be acknowledged up to {}\n",
                     history.database, history.terms.current(), history.last, history.acknowledged);
  if (meta->last_role) out += fmt::format("last role   {}\n", grid::replication::to_string(*meta->last_role));
  return out;
}

/// Returns the database's statistics as JSON. A field is null if the database has no value for it yet.
boost::json::object statistics_json(const grid::replication::database_report& report) {
  boost::json::object out{{"format", report.format},         {"commits", report.commits},
                          {"file_bytes", report.file_bytes}, {"map_bytes", report.map_bytes},
                          {"page_bytes", report.page_bytes}, {"pages_used", report.pages_used},
                          {"pages_free", report.pages_free}, {"pages_lost", report.pages_lost}};
  for (const char* name : {"digest", "log", "database", "term", "last_change", "acknowledged", "last_role"}) {
    out[name] = nullptr;
  }
  if (report.digest) out["digest"] = fmt::format("{:016x}", *report.digest);
  if (report.log_last != 0) out["log"] = boost::json::object{{"first", report.log_first}, {"last", report.log_last}};
  auto& tables = out["tables"].emplace_object();
  for (const auto& table : report.tables) {
    tables[table.name] = boost::json::object{{"records", table.records}, {"pages", table.pages}};
  }
  const auto meta = grid::replication::decode_meta(report.state);
  if (!meta) return out;
  const auto& history = meta->history;
  out["database"] = fmt::format("{}", history.database);
  out["term"] = history.terms.current().number;
  out["last_change"] = history.last.value();
  out["acknowledged"] = history.acknowledged.value();
  if (meta->last_role) out["last_role"] = grid::replication::to_string(*meta->last_role);
  return out;
}

}  // namespace

int run(const backup_database& command) {
  // `become_reader` prepares this process to read a database that a running replica may be using.
  if (const auto ready = grid::replication::become_reader(command.database); !ready) {
    return fail_db_command("backup", ready.error());
  }
  const auto size = grid::replication::backup_database(command.database, command.folder, warn_of_damage("backup"));
  if (!size) return fail_db_command("backup", size.error());
  const bool is_stale = grid::replication::is_marked_stale(command.database);
  if (is_stale) {
    print_warning("muster db backup",
                  "this replica is outdated or follows no master, so the backup may lack changes; `muster backup save` "
                  "fetches the master's data");
  } else {
    grid::replication::mark_backed_up(command.database);
  }
  print_result(command.writes_json,
               {{"folder", grid::front_end::api::to_json_text(command.folder)}, {"bytes", *size}, {"stale", is_stale}},
               fmt::format("{} bytes in {}\n", *size, command.folder));
  return 0;
}

int run(const restore_database& command) {
  const auto owner = grid::replication::owner_for(command.database);
  const auto size = grid::replication::restore_database(command.folder, command.database, warn_of_damage("restore"));
  if (!size) return fail_db_command("restore", size.error());
  if (const auto marked = open_and_mark_for_new_term(command.database); !marked) {
    return fail_db_command("restore", marked.error());
  }
  grid::replication::set_owner(owner, command.database);
  const auto tokens = token_names_in(command.database);
  auto text =
      fmt::format("{} bytes in {}; the database is restored, and a master that starts with it begins a new term\n",
                  *size, command.database);
  if (!tokens.empty()) {
    text += printable(fmt::format(
                "these tokens are valid in the restored database, even if you have removed them since the backup: {}",
                fmt::join(tokens, ", "))) +
            '\n';
  }
  print_result(command.writes_json,
               {{"database", grid::front_end::api::to_json_text(command.database)},
                {"bytes", *size},
                {"tokens", grid::front_end::api::texts_json(tokens)}},
               text);
  return 0;
}

int run(const show_database& command) {
  if (const auto ready = grid::replication::become_reader(command.database); !ready) {
    return fail_db_command("stat", ready.error());
  }
  const auto report = grid::replication::measure_database(command.database);
  if (!report) return fail_db_command("stat", report.error());
  print_result(command.writes_json, statistics_json(*report), statistics_text(*report));
  return 0;
}

int run(const check_database& command) {
  if (const auto ready = grid::replication::become_reader(command.database); !ready) {
    return fail_db_command("check", ready.error());
  }
  grid::registry::database_content visitor;
  const auto report = grid::replication::check_database(command.database, visitor);
  if (!report) return fail_db_command("check", report.error());
  std::uint64_t records = 0;
  for (const auto& table : report->tables) records += table.records;
  print_result(command.writes_json, {{"records", records}}, fmt::format("no damage found in {} records\n", records));
  return 0;
}

}  // namespace muster::apps
