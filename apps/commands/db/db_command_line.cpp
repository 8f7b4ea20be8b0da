#include "apps/commands/db/db_command_line.hpp"

#include "apps/common/program_arguments.hpp"
#include "apps/common/verb_parser.hpp"

namespace muster::config {
namespace {

result<db_command> parse_backup(std::span<const std::string> arguments) {
  verb_parser<db_command> parser{
      "db backup",
      "Copies a database into a new or empty folder. The replica may keep running. The copy is a consistent "
      "snapshot, and making it does not block the replica."};
  backup_database out;
  parser.add_positional("DATABASE", out.database, "Directory of the database (IceGrid.Registry.LMDB.Path).")
      .add_positional("FOLDER", out.folder, "Target directory, new or empty.");
  return parser.parse(arguments, out,
                      R"(
EXAMPLE
  muster db backup /var/lib/muster/master/db /backup/master-2026-01-31
)");
}

result<db_command> parse_restore(std::span<const std::string> arguments) {
  verb_parser<db_command> parser{
      "db restore",
      "Creates a database from a copy made by db backup. A slave that starts with this database catches up with the "
      "master. A master refuses to start with it while another replica has more acknowledged changes."};
  restore_database out;
  parser.add_positional("FOLDER", out.folder, "The folder that db backup has written.")
      .add_positional("DATABASE", out.database, "Directory for the restored database. It must be new or empty.");
  return parser.parse(arguments, out,
                      R"(
EXAMPLE
  muster db restore /backup/master-2026-01-31 /var/lib/muster/master/db
)");
}

result<db_command> parse_export(std::span<const std::string> arguments) {
  verb_parser<db_command> parser{
      "db export",
      "Writes the applications, objects and adapters of a database as JSON. The replica may keep running."};
  export_database out;
  parser.add_positional("DATABASE", out.database, "Directory of the database.")
      .add_positional("FILE", out.file, "The file to write, or - for standard output.");
  parser.app().add_flag("--icegriddb", out.is_for_icegriddb,
                        "Write the format that IceGrid's icegriddb --import reads.");
  return parser.parse(arguments, out,
                      R"(
EXAMPLE
  muster db export /var/lib/muster/master/db grid.json
)");
}

result<db_command> parse_import(std::span<const std::string> arguments) {
  verb_parser<db_command> parser{
      "db import",
      "Validates applications, objects and adapters, and then stores them in a database in one transaction."};
  import_database out;
  auto [properties, rest] = split_properties(arguments);
  out.properties = std::move(properties);
  std::vector<std::string> paths;
  CLI::App& app = parser.app();
  app.add_option("PATHS", paths,
                 "FILE DATABASE. FILE was written by muster db export or icegriddb --export; - means standard input. "
                 "DATABASE is a new directory, or the database of a stopped master.")
      ->type_name("");
  const auto* locator_option =
      app.add_option("--from-icegrid", out.source, "Read the data from a running registry instead of FILE.")
          ->type_name("LOCATOR");
  app.add_flag("--replace", out.replaces, "Replace the data that is already in the database.");
  app.add_flag("--skip-invalid", out.skips_invalid, "Skip invalid entries, and list them.");
  auto parsed = parser.parse(rest, out, R"(
EXAMPLES
  muster db import grid.json /var/lib/muster/master/db
  muster db import --from-icegrid 'MusterGrid/Locator:tcp -h host -p 4061' /var/lib/muster/master/db \
      --IceGridAdmin.Username=me --IceGridAdmin.Password=secret
)");
  if (!parsed || std::holds_alternative<show_text>(*parsed)) return parsed;
  out.is_from_registry = locator_option->count() != 0;
  if (paths.size() != (out.is_from_registry ? 1U : 2U) || (!out.is_from_registry && !out.properties.empty())) {
    return fail(errc::invalid_argument,
                "muster db import: expected FILE DATABASE, or --from-icegrid LOCATOR DATABASE with properties; muster "
                "db import --help explains it");
  }
  if (!out.is_from_registry) out.source = paths.front();
  out.database = paths.back();
  return db_command{std::move(out)};
}

result<db_command> parse_stat(std::span<const std::string> arguments) {
  verb_parser<db_command> parser{
      "db stat",
      "Shows the id, term, last change and last role of a database, and the sizes of its file, memory map and tables. "
      "The replica may keep running."};
  show_database out;
  parser.add_positional("DATABASE", out.database, "Directory of the database.");
  return parser.parse(arguments, out, R"(
EXAMPLE
  muster db stat /var/lib/muster/master/db
)");
}

result<db_command> parse_check(std::span<const std::string> arguments) {
  verb_parser<db_command> parser{
      "db check",
      "Reads every row of a database, as a starting replica does. Exits with 0 if the database is intact. "
      "Otherwise it says what is wrong and exits with 1. It changes nothing."};
  check_database out;
  parser.add_positional("DATABASE", out.database, "Directory of the database.");
  return parser.parse(arguments, out, R"(
EXAMPLE
  muster db check /var/lib/muster/master/db
)");
}

result<db_command> parse_diverged(std::span<const std::string> arguments) {
  verb_parser<db_command> parser{
      "db diverged",
      "Shows the changes that a failed master had accepted but no other replica had acknowledged. When that "
      "master returns as a slave, it removes these changes from its database and saves them in a file in the "
      "database's directory. Its log names the file."};
  auto [properties, rest] = split_properties(arguments);
  show_diverged_tail out;
  out.properties = std::move(properties);
  parser.add_positional("FILE", out.file, "The file with the saved changes.");
  parser.app().add_flag(
      "--apply", out.should_apply,
      "Apply the changes again, one by one, through the master. Shows what each change replaces or removes, and skips "
      "the changes that the master refuses.");
  parser.app()
      .add_option("--only", out.only, "Use only the changes with these numbers, separated by commas.")
      ->type_name("N,N,...")
      ->delimiter(',')
      ->allow_extra_args(false);
  add_agent_option(parser.app(), out.properties);
  return parser.parse(rest, out,
                      R"(
EXAMPLES
  muster db diverged /var/lib/muster/old-master/db/diverged-old-master-42-45-term1-5b96a053.tail
  muster db diverged --only 42,45 FILE
  muster db diverged --apply FILE --Ice.Default.Locator='MusterGrid/Locator:tcp -h host -p 4061' \
      --IceGridAdmin.Username=me --IceGridAdmin.Password=secret
)",
                      R"(
EXIT STATUS
  0 success; 1 a change was refused (its line of output says why), or no change could be tried
  (one line on standard error says why); 2 wrong usage.
)");
}

constexpr const char* db_overview = R"(Usage: muster db VERB [ARGUMENTS]

  backup DATABASE FOLDER     copy a database while its replica runs
  restore FOLDER DATABASE    create a database from a copy
  export DATABASE FILE       write applications, objects and adapters as JSON
  import FILE DATABASE       fill a database from an export, or from a running IceGrid registry
  stat DATABASE              show the term, the last change and the size of a database
  check DATABASE             read the whole database and report whether it is intact
  diverged [--apply] FILE    show or reapply the changes that a failed master did not replicate

muster db VERB --help explains a verb, with an example.
Exit status: 0 success; 1 failure (one line on standard error says why); 2 wrong usage.
)";

}  // namespace

result<db_command> parse_db(std::span<const std::string> arguments) {
  if (arguments.empty() || asks_for_help(arguments.front())) return db_command{show_text{db_overview}};
  const std::string& verb_name = arguments.front();
  const auto rest = arguments.subspan(1);
  if (verb_name == "backup") return parse_backup(rest);
  if (verb_name == "restore") return parse_restore(rest);
  if (verb_name == "export") return parse_export(rest);
  if (verb_name == "import") return parse_import(rest);
  if (verb_name == "stat") return parse_stat(rest);
  if (verb_name == "check") return parse_check(rest);
  if (verb_name == "diverged") return parse_diverged(rest);
  return fail(errc::invalid_argument,
              "muster db {}: no such verb; the verbs are backup, restore, export, import, stat, check and diverged",
              verb_name);
}

}  // namespace muster::config
