#include "apps/commands/db/db_command_line.hpp"

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::config {
namespace {

constexpr const char* database_operand = "The directory of the database, as in IceGrid.Registry.LMDB.Path.";

void declare_backup(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description = "The copy is a consistent snapshot, and making it does not block the replica.",
                 .examples = "{program} /var/lib/muster/master/db /backup/master-2026-01-31"};
  auto& out = verb.values_for<backup_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  verb.add_operand("FOLDER", out.folder, "The directory for the copy. It must be new or empty.");
  add_json_option(verb, out.writes_json);
}

void declare_restore(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description =
                     "A slave that starts with this database catches up with the master. A master refuses to start "
                     "with it while another replica has more acknowledged changes.",
                 .examples = "{program} /backup/master-2026-01-31 /var/lib/muster/master/db"};
  auto& out = verb.values_for<restore_database>(parsed);
  verb.add_operand("FOLDER", out.folder, "The folder that `muster db backup` has written.");
  verb.add_operand("DATABASE", out.database, "The directory for the restored database. It must be new or empty.");
  add_json_option(verb, out.writes_json);
}

void declare_export(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description = "The replica may keep running.",
                 .examples = "{program} /var/lib/muster/master/db grid.json"};
  auto& out = verb.values_for<export_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  verb.add_operand("FILE", out.file, "The file to write, or - for standard output, which then gets no report.");
  verb.add_flag("--icegriddb", out.is_for_icegriddb, "Write the format that IceGrid's `icegriddb --import` reads.");
  add_json_option(verb, out.writes_json, "Write the report as JSON.");
}

void declare_import(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description = "It validates applications, objects and adapters, and stores them in one transaction.",
                 .usage = {"FILE DATABASE [OPTIONS]", "--from-icegrid LOCATOR DATABASE [OPTIONS]"},
                 .examples = R"({program} grid.json /var/lib/muster/master/db
{program} --from-icegrid 'MusterGrid/Locator:tcp -h host -p 4061' \
    /var/lib/muster/master/db \
    --IceGridAdmin.Username=me --IceGridAdmin.Password=secret)"};
  auto& out = verb.keep<import_database>();
  auto& paths = verb.keep<std::vector<std::string>>();
  verb.add_option("PATHS", paths,
                  "FILE was written by `muster db export` or `icegriddb --export`, and has up to 1 GiB; - means "
                  "standard input. DATABASE is a new directory, or the database of a stopped master.")
      ->type_name("FILE DATABASE");
  const auto* locator = verb.add_value(
      "--from-icegrid", "LOCATOR", out.source,
      "Read the data from this running registry instead of FILE. Ice's properties, "
      "given as --Name=Value, say how to log in. It warns of IceGrid's settings that would break a move.");
  verb.add_value(
      "--icegrid-config", "FILE", out.stock_files,
      "The configuration of one of IceGrid's registries, if that does not show its properties. May be repeated.");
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
                     "It also shows the database's id and last role, and the sizes of its file, memory map and "
                     "tables. The replica may keep running.",
                 .examples = "{program} /var/lib/muster/master/db"};
  auto& out = verb.values_for<show_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  add_json_option(verb, out.writes_json);
}

void declare_check(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description = "It reads every row, as a starting replica does, and changes nothing.",
                 .examples = "{program} /var/lib/muster/master/db",
                 .exit_status = "0 intact; 1 damaged or unreadable (standard error says why); 2 wrong usage."};
  auto& out = verb.values_for<check_database>(parsed);
  verb.add_operand("DATABASE", out.database, database_operand);
  add_json_option(verb, out.writes_json);
}

void declare_diverged(verb_parser& verb, db_command& parsed) {
  verb.manual = {.description =
                     "A failed master may have accepted changes that no other replica has acknowledged. When it "
                     "returns as a slave, it removes these changes from its database, and saves them in a file in the "
                     "database's directory. Its log names the file. The grid has the problem changes_set_aside until "
                     "you have applied all of them, or discard the rest.",
                 .examples = R"({program} db/diverged-old-master-42-45-term1-5b96a053.tail
{program} --only 42,45 FILE
{program} --apply FILE \
    --Ice.Default.Locator='MusterGrid/Locator:tcp -h host -p 4061' \
    --IceGridAdmin.Username=me --IceGridAdmin.Password=secret)",
                 .exit_status =
                     "0 success; 1 a change was refused (its line of output says why), or no change could be tried "
                     "(standard error says why); 2 wrong usage."};
  auto& out = verb.values_for<show_diverged_tail>(parsed);
  verb.add_operand("FILE", out.file, "The file with the saved changes.");
  auto* apply =
      verb.add_flag("--apply", out.should_apply,
                    "Apply the changes again, one by one, through the master. It shows each proxy that a change "
                    "replaces or removes, and skips the changes that the master refuses. The agent or Ice's "
                    "properties, given as --Name=Value, lead to the master.");
  verb.add_flag("--force", out.is_forced, "Also apply a descriptor that removes servers, and erases their data.")
      ->needs(apply);
  auto* only = verb.add_value("--only", "N,...", out.only, "Use only the changes with these numbers. Default: all.")
                   ->delimiter(',');
  verb.add_flag("--discard", out.should_discard, "Give up the changes that you have not applied. The file stays.")
      ->excludes(apply)
      ->excludes(only);
  add_json_option(verb, out.writes_json);
  add_agent_option(verb, out.properties);
  verb.accept_properties(out.properties);
}

}  // namespace

void declare_db(verb_parser& db, db_command& parsed) {
  db.description("Back up, restore, move and check a replica's database.");
  declare_backup(db.add_verb("backup", "Copy a database while its replica runs."), parsed);
  declare_restore(db.add_verb("restore", "Create a database from a backup."), parsed);
  declare_export(db.add_verb("export", "Write applications, objects and adapters as JSON."), parsed);
  declare_import(db.add_verb("import", "Fill a database from an export, or from a running IceGrid registry."), parsed);
  declare_stat(db.add_verb("stat", "Show the term, the last change and the size of a database."), parsed);
  declare_check(db.add_verb("check", "Read a whole database, and report whether it is intact."), parsed);
  declare_diverged(db.add_verb("diverged", "Show or reapply the changes that a failed master did not replicate."),
                   parsed);
}

result<db_command> parse_db(std::span<const std::string> arguments) {
  return parse_verb("muster db", declare_db, arguments);
}

}  // namespace muster::config
