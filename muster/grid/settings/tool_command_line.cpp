#include "muster/grid/settings/tool_command_line.hpp"

#include <algorithm>
#include <memory>

#include <CLI/CLI.hpp>

#include "muster/config/endpoint_text.hpp"
#include "muster/grid/settings/completion_script.hpp"
#include "muster/grid/settings/operate_command_line.hpp"
#include "muster/grid/settings/program_arguments.hpp"
#include "muster/grid/settings/property_argument.hpp"
#include "muster/grid/settings/registry_command_line.hpp"

namespace muster::config {
namespace {

constexpr const char* overview = R"(muster: a service registry for C++ and Ice systems.
Usage: muster VERB [ARGUMENTS]

  registry        run one replica of the registry, as master or as slave
  node            run one node, which starts and watches the servers of applications
  status          show the grid's problems, replicas, nodes and servers
  servers         list, start, stop and restart servers; read their logs
  nodes           list, drain and resume nodes
  replicas        list, promote and forget replicas; pause takeover
  services        list, watch, register and deregister services
  cluster         list the members, keys and singletons of the joined cluster
  app             check, deploy, compare and show applications
  events          show who changed what, and when
  token           make a bearer token for the HTTP interface
  receptionist    run a cluster node that registers and finds actors, controlled from standard input
  db backup       copy a database while its replica runs
  db restore      create a database from a copy
  db export       write applications, objects and adapters as JSON
  db import       fill a database from an export, or from a running IceGrid registry
  db stat         show the term, the last change and the size of a database
  db check        read a whole database and report whether it is intact
  db diverged     show or reapply the changes that a failed master did not replicate
  ping            ask whether a replica answers
  completion      print the script that completes these commands in bash or zsh

  -h, --help      show this text; muster VERB --help explains a verb, with examples
  -v, --version   show the version

To begin:
  muster registry --help                     how to start a master and a slave
  muster registry --list-properties          every property, with its default
  muster ping --locator 'MusterGrid/Locator:tcp -h localhost -p 4061'
  muster receptionist --help                 how to start a cluster of two nodes

If you start muster through a link named icegridregistry or icegridnode, it behaves like that program.

EXIT STATUS
  0 success; 1 refused or failed (one line on standard error says why); 2 wrong usage.
  The verbs registry, node and receptionist exit with 1 on wrong usage.
)";

// The default ending of a subcommand's help text.
constexpr const char* exit_status = R"(
EXIT STATUS
  0 success; 1 failure (one line on standard error says why); 2 wrong usage.
)";

/// The parser of one verb (subcommand). CLI11 writes the help text. This class extends CLI11's error messages with
/// the verb's name and the advice to use `--help`.
class verb_parser {
 public:
  verb_parser(std::string name, const char* description) : app_{description, "muster " + name}, name_{std::move(name)} {
    app_.set_help_flag("-h,--help", "Show this text.");
  }

  verb_parser& add_positional(const char* name, std::string& value, const char* description) {
    app_.add_option(name, value, description)->type_name("")->required();
    return *this;
  }

  [[nodiscard]] CLI::App& app() { return app_; }

  /// Returns the help text if an argument asks for help, otherwise the result of `make_command`.
  [[nodiscard]] result<command> parse(std::span<const std::string> arguments,
                                      command (*make_command)(const verb_parser&), const char* examples,
                                      const char* footer = exit_status) {
    if (std::any_of(arguments.begin(), arguments.end(), asks_for_help)) {
      return command{show_text{app_.help() + examples + footer}};
    }
    std::vector<std::string> reversed{arguments.rbegin(), arguments.rend()};
    try {
      app_.parse(reversed);
    } catch (const CLI::ParseError& exception) {
      return fail(errc::invalid_argument, "muster {}: {}; muster {} --help explains it", name_, exception.what(),
                  name_);
    }
    return make_command(*this);
  }

  // CLI11 stores the parsed arguments here, and `make_command` reads them. Each verb uses only some of these variables.
  std::string first_text;
  std::string second_text;
  bool flag{};
  double seconds{};
  std::vector<std::uint64_t> numbers;

 private:
  CLI::App app_;
  std::string name_;
};

/// Returns the arguments that set a property (such as --Ice.Config=FILE) as names and values, and the other arguments.
std::pair<std::vector<std::pair<std::string, std::string>>, std::vector<std::string>> split_properties(
    std::span<const std::string> arguments) {
  std::pair<std::vector<std::pair<std::string, std::string>>, std::vector<std::string>> out;
  for (const std::string& argument : arguments) {
    if (auto property = as_property(argument)) {
      out.first.push_back(std::move(*property));
    } else {
      out.second.push_back(argument);
    }
  }
  return out;
}

result<command> parse_backup(std::span<const std::string> arguments) {
  verb_parser parser{
      "db backup",
      "Copies a database into a new or empty folder. The replica may keep running. The copy is a consistent "
      "snapshot, and making it does not block the replica."};
  parser.add_positional("DATABASE", parser.first_text, "Directory of the database (IceGrid.Registry.LMDB.Path).")
      .add_positional("FOLDER", parser.second_text, "Target directory, new or empty.");
  return parser.parse(
      arguments,
      [](const verb_parser& values) {
        return command{backup_database{values.first_text, values.second_text}};
      },
      R"(
EXAMPLE
  muster db backup /var/lib/muster/master/db /backup/master-2026-01-31
)");
}

result<command> parse_restore(std::span<const std::string> arguments) {
  verb_parser parser{
      "db restore",
      "Creates a database from a copy made by db backup. A slave that starts with this database catches up with the "
      "master. A master refuses to start with it while another replica has more acknowledged changes."};
  parser.add_positional("FOLDER", parser.first_text, "The folder that db backup has written.")
      .add_positional("DATABASE", parser.second_text, "Directory for the restored database. It must be new or empty.");
  return parser.parse(
      arguments,
      [](const verb_parser& values) {
        return command{restore_database{values.first_text, values.second_text}};
      },
      R"(
EXAMPLE
  muster db restore /backup/master-2026-01-31 /var/lib/muster/master/db
)");
}

result<command> parse_export(std::span<const std::string> arguments) {
  verb_parser parser{
      "db export",
      "Writes the applications, objects and adapters of a database as JSON. The replica may keep running."};
  parser.add_positional("DATABASE", parser.first_text, "Directory of the database.")
      .add_positional("FILE", parser.second_text, "The file to write, or - for standard output.");
  parser.app().add_flag("--icegriddb", parser.flag, "Write the format that IceGrid's icegriddb --import reads.");
  return parser.parse(
      arguments,
      [](const verb_parser& values) {
        return command{export_database{values.first_text, values.second_text, values.flag}};
      },
      R"(
EXAMPLE
  muster db export /var/lib/muster/master/db grid.json
)");
}

result<command> parse_import(std::span<const std::string> arguments) {
  verb_parser parser{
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
  // CLI11 stores the options directly in `out`. The empty command that the lambda returns is not used.
  auto parsed = parser.parse(
      rest, [](const verb_parser&) { return command{import_database{}}; }, R"(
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
  return command{std::move(out)};
}

result<command> parse_stat(std::span<const std::string> arguments) {
  verb_parser parser{
      "db stat",
      "Shows the id, term, last change and last role of a database, and the sizes of its file, memory map and tables. "
      "The replica may keep running."};
  parser.add_positional("DATABASE", parser.first_text, "Directory of the database.");
  return parser.parse(
      arguments, [](const verb_parser& values) { return command{show_database{values.first_text}}; }, R"(
EXAMPLE
  muster db stat /var/lib/muster/master/db
)");
}

result<command> parse_check(std::span<const std::string> arguments) {
  verb_parser parser{
      "db check",
      "Reads every row of a database, as a starting replica does. Exits with 0 if the database is intact. "
      "Otherwise it says what is wrong and exits with 1. It changes nothing."};
  parser.add_positional("DATABASE", parser.first_text, "Directory of the database.");
  return parser.parse(
      arguments, [](const verb_parser& values) { return command{check_database{values.first_text}}; }, R"(
EXAMPLE
  muster db check /var/lib/muster/master/db
)");
}

result<command> parse_diverged(std::span<const std::string> arguments) {
  verb_parser parser{
      "db diverged",
      "Shows the changes that a failed master had accepted but no other replica had acknowledged. When that "
      "master returns as a slave, it removes these changes from its database and saves them in a file in the "
      "database's directory. Its log names the file."};
  auto [properties, rest] = split_properties(arguments);
  parser.add_positional("FILE", parser.first_text, "The file with the saved changes.");
  parser.app().add_flag(
      "--apply", parser.flag,
      "Apply the changes again, one by one, through the master. Shows what each change replaces or removes, and skips "
      "the changes that the master refuses.");
  parser.app()
      .add_option("--only", parser.numbers, "Use only the changes with these numbers, separated by commas.")
      ->type_name("N,N,...")
      ->delimiter(',')
      ->allow_extra_args(false);
  auto parsed = parser.parse(
      rest,
      [](const verb_parser& values) {
        return command{show_diverged_tail{values.first_text, values.flag, values.numbers, /*properties=*/{}}};
      },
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
  if (parsed) {
    if (auto* request = std::get_if<show_diverged_tail>(&*parsed)) request->properties = std::move(properties);
  }
  return parsed;
}

result<void> check_ping_locator(const std::string& locator) {
  constexpr std::string_view advice = "expected <instance>/Locator:<endpoints>; muster ping --help explains it";
  const auto proxy = parse_proxy(locator);
  if (!proxy) {
    return fail(errc::invalid_argument, "muster ping: --locator '{}': {}; {}", locator, proxy.error().message, advice);
  }
  if (proxy->endpoints.empty()) {
    return fail(errc::invalid_argument, "muster ping: --locator '{}': it has no endpoint; {}", locator, advice);
  }
  return {};
}

result<command> parse_ping(std::span<const std::string> arguments) {
  verb_parser parser{
      "ping",
      "Checks for each endpoint of a locator whether a replica answers locate requests there, and shows the "
      "replica's name. Like other Ice clients, it accepts Ice's properties, such as --Ice.Config=FILE, or "
      "--IceSSL.CAs=FILE for ssl."};
  auto [properties, rest] = split_properties(arguments);
  parser.seconds = 5;
  parser.app()
      .add_option("--locator", parser.first_text,
                  "Proxy of the locator, with its endpoints (default: the property Ice.Default.Locator).")
      ->type_name("PROXY");
  parser.app()
      .add_option("--timeout", parser.seconds, "Time limit in seconds (default 5).")
      ->type_name("SECONDS")
      ->check(CLI::Range(0.001, 3600.0).description(""));
  auto parsed = parser.parse(
      rest,
      [](const verb_parser& values) {
        const auto timeout = std::chrono::duration<double>{values.seconds};
        return command{ping_replica{values.first_text, std::chrono::duration_cast<std::chrono::milliseconds>(timeout)}};
      },
      R"(
EXAMPLES
  muster ping --locator 'MusterGrid/Locator:tcp -h localhost -p 4061' --timeout 2
  muster ping --Ice.Config=client.conf
  muster ping --locator 'MusterGrid/Locator:ssl -h host -p 4061' --IceSSL.CAs=/etc/muster/ca.pem \
      --IceSSL.CertFile=/etc/muster/me.pem --IceSSL.KeyFile=/etc/muster/me.key
)",
      R"(
EXIT STATUS
  0 a replica answered at every endpoint; 1 at least one endpoint did not answer (its line says "no answer"), or
  a property is invalid; 2 wrong usage.
)");
  if (!parsed) return parsed;
  if (auto* request = std::get_if<ping_replica>(&*parsed)) {
    if (!request->locator.empty()) {
      if (auto status = check_ping_locator(request->locator); !status) return fail(std::move(status).error());
    }
    request->properties = std::move(properties);
  }
  return parsed;
}

result<command> parse_token(std::span<const std::string> arguments) {
  verb_parser parser{"token", "Prints a new bearer token for /api/v1/. Only its hash is stored."};
  make_token out;
  parser.add_positional("NAME", out.name, "The user that the event log names: up to 64 letters, digits and -_.@");
  parser.app()
      .add_option("--right", out.right, "read (default), register or admin.")
      ->type_name("RIGHT")
      ->check(CLI::IsMember({"read", "register", "admin"}).description(""));
  parser.app()
      .add_option("--file", out.file, "Add the hash to this file, which Muster.Registry.Http.Tokens names.")
      ->type_name("FILE");
  auto parsed = parser.parse(
      arguments, [](const verb_parser&) { return command{make_token{}}; }, R"(
EXAMPLE
  muster token deployer --right admin --file /etc/muster/tokens
)");
  if (!parsed || std::holds_alternative<show_text>(*parsed)) return parsed;
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view{"-_.@"}.find(c) != std::string_view::npos;
  };
  if (!out.name.empty() && out.name.size() <= 64 && std::ranges::all_of(out.name, is_plain)) return command{out};
  return fail(errc::invalid_argument, "muster token: a name has 1 to 64 letters, digits and -_.@");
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

result<command> parse_db(std::span<const std::string> arguments) {
  if (arguments.empty() || asks_for_help(arguments.front())) return command{show_text{db_overview}};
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

}  // namespace

result<command> parse_command_line(std::span<const std::string> arguments) {
  if (arguments.empty() || asks_for_help(arguments.front())) return command{show_text{overview}};
  const std::string& verb_name = arguments.front();
  const auto rest = arguments.subspan(1);
  if (verb_name == "-v" || verb_name == "--version") return command{show_version{}};
  if (verb_name == "registry") return command{run_registry{{rest.begin(), rest.end()}}};
  if (verb_name == "node") return command{run_node{{rest.begin(), rest.end()}}};
  if (verb_name == "app") return command{run_app{{rest.begin(), rest.end()}}};
  if (verb_name == "events") return command{run_events{{rest.begin(), rest.end()}}};
  if (verb_name == "receptionist") return command{run_receptionist{{rest.begin(), rest.end()}}};
  if (is_operate_command(verb_name)) return command{run_operate{{arguments.begin(), arguments.end()}}};
  if (verb_name == "completion") {
    return completion_script(rest).map([](auto text) { return command{show_text{std::move(text)}}; });
  }
  if (verb_name == "db") return parse_db(rest);
  if (verb_name == "token") return parse_token(rest);
  if (verb_name == "ping") return parse_ping(rest);
  return fail(errc::invalid_argument,
              "muster {}: no such verb; the verbs are registry, node, status, servers, nodes, replicas, services, "
              "cluster, app, events, "
              "token, receptionist, db, ping and completion; see muster --help",
              verb_name);
}

}  // namespace muster::config
