#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/commands/operate/api_client.hpp"
#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/ice/admin/reapply.hpp"
#include "muster/grid/registry/database_content.hpp"
#include "muster/grid/replication/diverged_tail.hpp"
#include "muster/grid/replication/durable_meta.hpp"
#include "muster/grid/replication/store/copied_database.hpp"
#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/grid/replication/store/reader_process.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

// The size limit for the file that `muster db diverged` reads. The file holds changes that a replica has dropped from
// the end of its log, so it is at most as large as that log.
constexpr std::size_t tail_bytes_max = std::size_t{1} << 30U;

int fail_db_command(std::string_view verb, const error& cause) {
  print_error(fmt::format("muster db {}", verb), cause.message);
  return 1;
}

os::damage_report warn_of_damage(std::string_view verb) {
  return [verb](const error& damage) {
    print_warning(fmt::format("muster db {}", verb),
                  damage.message + "; the copy has all data, and leaves the damaged part out");
  };
}

result<void> open_and_mark_for_new_term(const std::string& database) {
  const auto directory = os::data_directory::acquire(database);
  if (!directory) return fail(directory.error());
  const auto store = os::lmdb_store::open(*directory, {});
  return store ? os::mark_for_new_term(**store) : fail(store.error());
}

std::string statistics_text(const os::database_report& report) {
  auto out = fmt::format("format      {}\ncommits     {}\nfile        {} bytes\nmap         {} bytes\n", report.format,
                         report.commits, report.file_bytes, report.map_bytes);
  out += fmt::format("pages       {} used, {} free, {} lost, of {} bytes\n", report.pages_used, report.pages_free,
                     report.pages_lost, report.page_bytes);
  if (report.digest) out += fmt::format("digest      {:016x}\n", *report.digest);
  if (report.log_last != 0) out += fmt::format("log         changes {} to {}\n", report.log_first, report.log_last);
  for (const auto& table : report.tables) {
    out += fmt::format("{:<11} {} records, {} pages\n", table.name, table.records, table.pages);
  }
  const auto meta = replication::decode_meta(report.state);
  if (!meta) return out;
  const auto& history = meta->history;
  out += fmt::format("database    {}\nterm        {}\nlast change {}\nknown to be acknowledged up to {}\n",
                     history.database, history.terms.current(), history.last, history.acknowledged);
  if (meta->last_role) out += fmt::format("last role   {}\n", replication::to_string(*meta->last_role));
  return out;
}

/// What the database does not have yet is null.
boost::json::object statistics_json(const os::database_report& report) {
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
  const auto meta = replication::decode_meta(report.state);
  if (!meta) return out;
  const auto& history = meta->history;
  out["database"] = fmt::format("{}", history.database);
  out["term"] = history.terms.current().number;
  out["last_change"] = history.last.value();
  out["acknowledged"] = history.acknowledged.value();
  if (meta->last_role) out["last_role"] = replication::to_string(*meta->last_role);
  return out;
}

/// See `ice::reapply`.
result<std::size_t> apply_again(const grid_address& grid, std::span<const catalog::change> changes,
                                const std::function<void(std::size_t, const result<std::string>&)>& report) {
  const auto* agent = grid.agent_for_changes();
  if (agent == nullptr) {
    return grid.for_ice().and_then([&](const auto& properties) { return ice::reapply(changes, properties, report); });
  }
  std::size_t applied_count = 0;
  for (std::size_t index = 0; index < changes.size(); ++index) {
    const auto outcome = operate::send_change(*agent, changes[index]);
    if (outcome) ++applied_count;
    report(index, outcome);
  }
  return applied_count;
}

/// The output of `muster db diverged`. Its text appears line by line, and its JSON at the end.
class diverged_report {
 public:
  explicit diverged_report(bool writes_json) : writes_json_{writes_json} {}

  void add_change(replication::serial number, const std::string& description) {
    numbers_.push_back(number);
    changes_.emplace_back(boost::json::object{{"number", number.value()},
                                              {"change", api::to_json_text(description)},
                                              {"applied", false},
                                              {"replaced", nullptr},
                                              {"error", nullptr}});
    add_line(fmt::format("{:>8}  {}", number, description));
  }

  void add_outcome(std::size_t index, const result<std::string>& old_proxy) {
    auto& change = changes_.at(index).as_object();
    change["applied"] = old_proxy.has_value();
    std::string text = "done";
    if (!old_proxy) {
      text = old_proxy.error().message;
      change["error"] = api::to_json_text(text);
    } else if (!old_proxy->empty()) {
      text += ", in place of " + *old_proxy;
      change["replaced"] = api::to_json_text(*old_proxy);
    }
    add_line(fmt::format("{:>8}  {}", numbers_.at(index), text));
  }

  void add_line(std::string_view line) const {
    if (!writes_json_) fmt::print("{}\n", printable(line));
  }

  void finish(const replication::diverged_tail& tail) const {
    print_result(writes_json_,
                 {{"replica", api::to_json_text(tail.replica)},
                  {"master_term", tail.master_term.number},
                  {"total", tail.entries.size()},
                  {"changes", changes_}},
                 /*text=*/"");
  }

 private:
  bool writes_json_;
  std::vector<replication::serial> numbers_;
  boost::json::array changes_;
};

/// Returns the exit status.
int apply_diverged(const config::show_diverged_tail& command, std::span<const catalog::change> changes,
                   diverged_report& report) {
  const auto grid = find_grid("muster db diverged", command.properties);
  if (!grid) return fail_db_command("diverged", grid.error());
  const auto applied = apply_again(*grid, changes, std::bind_front(&diverged_report::add_outcome, &report));
  if (!applied) return fail_db_command("diverged", applied.error());
  report.add_line(fmt::format("{} of {} changes applied", *applied, changes.size()));
  return *applied == changes.size() ? 0 : 1;
}

}  // namespace

int run(const config::backup_database& command) {
  // `become_reader` prepares this process to read a database that a running replica may be using.
  if (const auto ready = os::become_reader(command.database); !ready) return fail_db_command("backup", ready.error());
  const auto size = os::backup_database(command.database, command.folder, warn_of_damage("backup"));
  if (!size) return fail_db_command("backup", size.error());
  print_result(command.writes_json, {{"folder", api::to_json_text(command.folder)}, {"bytes", *size}},
               fmt::format("{} bytes in {}\n", *size, command.folder));
  return 0;
}

int run(const config::restore_database& command) {
  const auto owner = os::owner_for(command.database);
  const auto size = os::restore_database(command.folder, command.database, warn_of_damage("restore"));
  if (!size) return fail_db_command("restore", size.error());
  if (const auto marked = open_and_mark_for_new_term(command.database); !marked) {
    return fail_db_command("restore", marked.error());
  }
  os::set_owner(owner, command.database);
  print_result(command.writes_json, {{"database", api::to_json_text(command.database)}, {"bytes", *size}},
               fmt::format("{} bytes in {}; its next start as master begins a new term\n", *size, command.database));
  return 0;
}

int run(const config::show_database& command) {
  if (const auto ready = os::become_reader(command.database); !ready) return fail_db_command("stat", ready.error());
  const auto report = os::measure_database(command.database);
  if (!report) return fail_db_command("stat", report.error());
  print_result(command.writes_json, statistics_json(*report), statistics_text(*report));
  return 0;
}

int run(const config::check_database& command) {
  if (const auto ready = os::become_reader(command.database); !ready) return fail_db_command("check", ready.error());
  registry::database_content visitor;
  const auto report = os::check_database(command.database, visitor);
  if (!report) return fail_db_command("check", report.error());
  std::uint64_t records = 0;
  for (const auto& table : report->tables) records += table.records;
  print_result(command.writes_json, {{"records", records}}, fmt::format("no damage found in {} records\n", records));
  return 0;
}

int run(const config::show_diverged_tail& command) {
  const auto content = os::read_file(command.file, tail_bytes_max);
  if (!content) return fail_db_command("diverged", content.error());
  const auto tail = replication::decode_tail(*content);
  if (!tail) return fail_db_command("diverged", tail.error());

  std::vector<catalog::change> changes;
  diverged_report report{command.writes_json};
  for (const auto& entry : tail->entries) {
    if (!command.only.empty() && std::ranges::find(command.only, entry.number.value()) == command.only.end()) continue;
    auto change = catalog::decode(entry.change.view());
    if (!change) return fail_db_command("diverged", change.error());
    report.add_change(entry.number, catalog::describe(*change));
    changes.push_back(*std::move(change));
  }
  if (changes.empty() && !command.only.empty() && !tail->entries.empty()) {
    return fail_db_command("diverged",
                           {errc::not_found, fmt::format("--only {}: no such change; the file has changes {} to {}",
                                                         fmt::join(command.only, ","), tail->entries.front().number,
                                                         tail->entries.back().number)});
  }
  report.add_line(fmt::format("{} of {} changes that replica '{}' dropped in favour of term {}", changes.size(),
                              tail->entries.size(), tail->replica, tail->master_term));
  const int status = command.should_apply ? apply_diverged(command, changes, report) : 0;
  report.finish(*tail);
  return status;
}

}  // namespace muster::apps
