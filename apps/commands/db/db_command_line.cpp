#include "apps/commands/db/db_command_line.hpp"

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

constexpr const char* database_operand = "The directory of the database, as in IceGrid.Registry.LMDB.Path.";

void declare_backup(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description = "The backup is a consistent snapshot. Taking it does not block the replica.",
                 .examples = "{program} /var/lib/muster/master/db /backup/master-2026-01-31"};
  auto& out = verb.values_for<backup_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  verb.add_operand("FOLDER", out.folder, "The directory for the backup. It must be new or empty.");
  add_json_option(verb, out.writes_json);
}

void declare_restore(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description =
                     "A slave that starts with the restored database catches up with the master. A master refuses to "
                     "start with the restored database if another replica has more acknowledged changes.",
                 .examples = "{program} /backup/master-2026-01-31 /var/lib/muster/master/db"};
  auto& out = verb.values_for<restore_database>(parsed);
  verb.add_operand("FOLDER", out.folder, "A backup directory created by `muster db backup`.");
  verb.add_operand("DATABASE", out.database, "The directory for the restored database. It must be new or empty.");
  add_json_option(verb, out.writes_json);
}

void declare_export(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description = "You do not need to stop the replica.",
                 .examples = "{program} /var/lib/muster/master/db grid.json"};
  auto& out = verb.values_for<export_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  verb.add_operand("FILE", out.file,
                   "The file to write, or - for standard output, in which case no report is printed.");
  verb.add_flag("--icegriddb", out.is_for_icegriddb, "Write the format that IceGrid's `icegriddb --import` reads.");
  add_json_option(verb, out.writes_json, "Write the report as JSON.");
}

void declare_import(verb_parser& verb, db_command& parsed) {
  verb.manual = {
      .description = "The command validates applications, objects and adapters, and stores them in one transaction.",
      .usage = {"FILE DATABASE [OPTIONS]", "--from-icegrid LOCATOR DATABASE [OPTIONS]"},
      .examples = R"({program} grid.json /var/lib/muster/master/db
{program} --from-icegrid 'MusterGrid/Locator:tcp -h host -p 4061' \
    /var/lib/muster/master/db \
    --IceGridAdmin.Username=me --IceGridAdmin.Password=secret)"};
  auto& out = verb.keep<import_database>();
  auto& paths = verb.keep<std::vector<std::string>>();
  verb.add_option("PATHS", paths,
                  "FILE is the output of `muster db export` or `icegriddb --export`, at most 1 GiB in size. Use - for "
                  "standard input. DATABASE is a new directory, or the database of a stopped master.")
      ->type_name("FILE DATABASE");
  const auto* locator = verb.add_value(
      "--from-icegrid", "LOCATOR", out.source,
      "Read the data from this running registry instead of FILE. Pass the login credentials as Ice properties, with "
      "--Name=Value. The command warns about IceGrid settings that would break the migration.");
  verb.add_value("--icegrid-config", "FILE", out.stock_files,
                 "The configuration file of an IceGrid registry that does not expose its properties. May be repeated.");
  verb.add_flag("--replace", out.replaces, "Replace the data that is already in the database.");
  verb.add_flag("--skip-invalid", out.skips_invalid, "Skip invalid entries, and list them.");
  add_json_option(verb, out.writes_json);
  verb.accept_properties(out.properties);
  verb.on_parsed([&, locator]() -> result<void> {
    out.is_from_registry = locator->count() != 0;
    if (paths.size() != (out.is_from_registry ? 1U : 2U) ||
        (!out.is_from_registry && !(out.properties.empty() && out.stock_files.empty()))) {
      return fail(errc::invalid_argument,
                  "expected FILE DATABASE, or --from-icegrid LOCATOR DATABASE with properties; muster db import --help "
                  "explains it");
    }
    if (!out.is_from_registry) out.source = paths.front();
    out.database = paths.back();
    parsed = out;
    return {};
  });
}

void declare_stat(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description =
                     "The output also includes the database's id and last role, and the sizes of its file, memory map "
                     "and tables. You do not need to stop the replica.",
                 .examples = "{program} /var/lib/muster/master/db"};
  auto& out = verb.values_for<show_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  add_json_option(verb, out.writes_json);
}

void declare_check(verb_parser& verb, db_command& parsed) {
  verb.manual = {
      .description = "The command reads every row, as a replica does at startup. It does not modify the database.",
      .examples = "{program} /var/lib/muster/master/db",
      .exit_status = "0 intact; 1 corrupt or unreadable (standard error says why); 2 wrong usage."};
  auto& out = verb.values_for<check_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  add_json_option(verb, out.writes_json);
}

void declare_diverged(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description =
                     "A failed master may have accepted changes that no other replica has acknowledged. When it "
                     "rejoins as a slave, it removes these changes from its database, saves them to a file in the "
                     "database directory, and logs the file's name. The grid reports the problem `changes_set_aside` "
                     "until you have applied all of the changes or discarded the remaining ones.",
                 .examples = R"({program} db/diverged-old-master-42-45-term1-5b96a053.tail
{program} --only 42,45 FILE
{program} --apply FILE \
    --Ice.Default.Locator='MusterGrid/Locator:tcp -h host -p 4061' \
    --IceGridAdmin.Username=me --IceGridAdmin.Password=secret)",
                 .exit_status =
                     "0 success; 1 a change was rejected (its line of output says why), or no change could be "
                     "attempted (standard error says why); 2 wrong usage."};
  auto& out = verb.values_for<show_diverged_tail>(parsed);
  verb.add_operand("FILE", out.file, "The file with the saved changes.");
  auto* apply = verb.add_flag("--apply", out.should_apply,
                              "Reapply the changes through the master, one at a time. The command shows each proxy "
                              "that a change replaces or removes, and skips changes that the master rejects. It finds "
                              "the master through the agent, or through Ice properties given as --Name=Value.");
  verb.add_flag("--force", out.is_forced, "Apply a descriptor even if it removes servers, which deletes their data.")
      ->needs(apply);
  auto* only = verb.add_value("--only", "N,...", out.only, "Use only the changes with these numbers. Default: all.")
                   ->delimiter(',');
  verb.add_flag("--discard", out.should_discard,
                "Discard the changes that you have not applied. The file is not deleted.")
      ->excludes(apply)
      ->excludes(only);
  add_json_option(verb, out.writes_json);
  add_agent_option(verb, out.properties);
  verb.accept_properties(out.properties);
}

}  // namespace

void declare_db(verb_parser& db, db_command& parsed) {
  db.description("Back up, restore, migrate and check a replica's database.");
  declare_backup(db.add_verb("backup", "Back up a database while its replica is running."), parsed);
  declare_restore(db.add_verb("restore", "Create a database from a backup."), parsed);
  declare_export(db.add_verb("export", "Export applications, objects and adapters as JSON."), parsed);
  declare_import(db.add_verb("import", "Import data from an export file or a running IceGrid registry."), parsed);
  declare_stat(db.add_verb("stat", "Show the term, the last change and the size of a database."), parsed);
  declare_check(db.add_verb("check", "Check a whole database for corruption."), parsed);
  declare_diverged(db.add_verb("diverged", "Show or reapply the changes that a failed master did not replicate."),
                   parsed);
}

result<db_command> parse_db(std::span<const std::string> arguments) {
  return parse_verb("muster db", declare_db, arguments);
}

}  // namespace muster::apps
