#include "apps/tool_command_line.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "apps/commands/app/app_command_line.hpp"
#include "apps/commands/completion/completion_script.hpp"
#include "apps/commands/events/events_command_line.hpp"
#include "apps/commands/operate/operate_command_line.hpp"
#include "apps/commands/receptionist/receptionist_command_line.hpp"
#include "apps/common/program_arguments.hpp"
#include "apps/daemons/agent_command_line.hpp"
#include "apps/daemons/node_command_line.hpp"
#include "apps/tree/verb_parser.hpp"
#include "muster/base/invariant.hpp"

namespace muster::apps {
namespace {

using version_command = std::variant<show_text, show_version>;

void declare_version(verb_parser& verb, version_command& parsed) {
  verb.description("Show the version.");
  verb.manual.examples = "{program}";
  add_json_option(verb, verb.values_for<show_version>(parsed).writes_json);
}

void declare_help(verb_parser& verb, std::vector<std::string>& words) {
  verb.description("Explain a command, with its options and examples.");
  verb.manual = {.usage = {"[COMMAND...]"}, .examples = "{program} servers logs"};
  verb.add_operand("COMMAND", words, "The command to explain, such as `servers logs`. Default: list all commands.")
      ->required(false);
}

void declare_muster(verb_parser& muster) {
  muster.description("Muster is a service registry: it runs programs and lets them find each other.");
  muster.manual = {
      .usage = {"COMMAND [ARGUMENTS]"},
      .sections =
          {{"Environment",
            "Commands connect to an agent, unless you specify a locator or a configuration file.",
            {{"MUSTER_ADDR", "The agent's URL. Default: http://127.0.0.1:8500."},
             {"MUSTER_TOKEN",
              "The bearer token to authenticate with. Default: the token in a local agent's `admin-token` file, if you "
              "own that file or are root."},
             {"MUSTER_CACERT",
              "The certificate file of the grid's certificate authority (CA). Default: the system's trusted CAs."},
             {"ICE_CONFIG", "A configuration file with Ice properties, such as Ice.Default.Locator."},
             {"NO_COLOR", "If set, disables coloured output."}}},
           {"Notes",
            "A TIME value is a number with a unit: ms, s, m, h or d. When started through a link named "
            "`icegridregistry` or `icegridnode`, muster behaves like that program."}},
      .examples = R"({program} agent --dev                  # a whole grid on this machine
{program} run web -- ./web '{port}'    # run a program on it
{program} help run                     # the same as muster run --help)",
      .exit_status =
          "0 success; 1 rejected or failed (standard error says why); 2 wrong usage. The commands agent, registry, "
          "node and receptionist exit with 1 on wrong usage."};
  muster.add_flag("-v,--version")->description("Show the version.");
}

/// Adds commands to the root, under one heading of the help.
class command_group {
 public:
  command_group(verb_parser& muster, const char* title) : muster_{muster}, title_{title} {}

  template <typename Parsed>
  command_group& add(const char* name, void (*declare)(verb_parser&, Parsed&)) {
    auto& verb = muster_.add_verb(name);
    verb.group(title_);
    declare(verb, verb.keep<Parsed>());
    return *this;
  }

 private:
  verb_parser& muster_;
  const char* title_;
};

std::unique_ptr<verb_parser> command_tree() {
  auto muster = std::make_unique<verb_parser>("muster");
  declare_muster(*muster);
  command_group{*muster, "Run programs"}
      .add("run", declare_run)
      .add("logs", declare_operate)
      .add("remove", declare_remove)
      .add("app", declare_app)
      .add("servers", declare_operate);
  command_group{*muster, "Find services and actors"}
      .add("services", declare_operate)
      .add("receptionist", declare_receptionist)
      .add("cluster", declare_operate);
  command_group{*muster, "Start a grid"}
      .add("agent", declare_agent)
      .add("bootstrap", declare_operate)
      .add("registry", declare_registry)
      .add("node", declare_node)
      .add("tls", declare_tls)
      .add("token", declare_token);
  command_group{*muster, "Monitor and repair a grid"}
      .add("status", declare_operate)
      .add("events", declare_events)
      .add("nodes", declare_operate)
      .add("replicas", declare_operate)
      .add("backup", declare_operate)
      .add("ping", declare_ping)
      .add("db", declare_db);
  command_group{*muster, "Learn about muster"}
      .add("help", declare_help)
      .add("version", declare_version)
      .add("completion", declare_completion);
  // Let `muster node list` mean `muster nodes list`. An alias cannot do that, because `muster node` is a command of its
  // own. This is unambiguous, because `muster node` has no positional argument that could be mistaken for a verb.
  muster->find_verb("node")->share_verbs_of(*muster->find_verb("nodes"));
  return muster;
}

command show_help(const verb_parser& verb) { return show_text{help_text(page_of(verb))}; }

result<command> parse_help(const verb_parser& muster, std::span<const std::string> words) {
  if (!words.empty() && asks_for_help(words.front())) return show_help(*muster.find_verb("help"));
  const auto& verb = muster.descend(words);
  if (verb.verbs().empty() || words.empty() || asks_for_help(words.front())) return show_help(verb);
  return fail(verb.no_such_verb(words.front()));
}

std::vector<std::string> after_word(const std::string& word, std::span<const std::string> rest) {
  std::vector<std::string> words{word};
  words.append_range(rest);
  return words;
}

/// Passes the arguments to the command's own parser. The first argument is the command's name.
result<command> parse_command(const verb_parser& verb, std::span<const std::string> arguments) {
  const std::string& name = verb.get_name();
  const auto rest = arguments.subspan(1);
  // Converts the result of a subcommand's parser to a `command`, and prefixes any error with the subcommand's name.
  const auto as_command = [&](const auto& parsed) -> result<command> {
    if (parsed) return std::visit([](const auto& alternative) { return command{alternative}; }, *parsed);
    auto words = rest;
    const auto& named = verb.needs_verb() ? verb.descend(words) : verb;
    return fail(parsed.error().code, "{}: {}", named.full_name(), parsed.error().message);
  };
  if (name == "node" && !rest.empty() && !rest.front().starts_with('-') && !verb.verbs_like(rest.front()).empty()) {
    return run_operate{after_word("nodes", rest)};
  }
  // Send `token VERB` to the operators' parser, but not `token NAME`, which makes a token locally. The alias `tokens`
  // accepts only verbs.
  if (is_operate_command(name) || is_token_verb(arguments) || arguments.front() == "tokens") {
    return run_operate{after_word(name, rest)};
  }
  if (name == "registry") return run_registry{{rest.begin(), rest.end()}};
  if (name == "node") return run_node{{rest.begin(), rest.end()}};
  if (name == "agent") return run_agent{{rest.begin(), rest.end()}};
  if (name == "receptionist") return run_receptionist{{rest.begin(), rest.end()}};
  if (name == "events") return run_events{{rest.begin(), rest.end()}};
  if (name == "app") return run_app{{rest.begin(), rest.end()}};
  if (name == "remove" && std::ranges::any_of(rest, asks_for_help)) return show_help(verb);
  if (name == "remove") return run_app{after_word(name, rest)};
  if (name == "run") return as_command(parse_run(rest));
  if (name == "db") return as_command(parse_db(rest));
  if (name == "token") return as_command(parse_token(rest));
  if (name == "tls") return as_command(parse_tls(rest));
  if (name == "ping") return as_command(parse_ping(rest));
  if (name == "version") return as_command(parse_verb("muster version", declare_version, rest));
  MUSTER_INVARIANT(name == "completion", "each command of the tree has a parser");
  return completion_script(rest).transform([](auto text) { return command{show_text{std::move(text)}}; });
}

}  // namespace

result<command> parse_command_line(std::span<const std::string> arguments) {
  const auto muster = command_tree();
  if (arguments.empty() || asks_for_help(arguments.front())) return show_help(*muster);
  const std::string& word = arguments.front();
  if (word == "-v" || word == "--version") return show_version{};
  if (word == "help") return parse_help(*muster, arguments.subspan(1));
  if (word == "__complete" && arguments.size() == 3) return plan_completion(*muster, arguments[1], arguments[2]);
  const auto* verb = muster->find_verb(word);
  return verb != nullptr ? parse_command(*verb, arguments) : fail(muster->no_such_verb(word));
}

std::vector<command_page> command_pages() { return pages_of(*command_tree()); }

}  // namespace muster::apps
