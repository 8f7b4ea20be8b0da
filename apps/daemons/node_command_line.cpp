#include "apps/daemons/node_command_line.hpp"

#include <algorithm>

#include "apps/daemons/daemon_parser.hpp"

namespace muster::apps {
namespace {

constexpr const char* node_description =
    "The node starts, monitors and stops the servers that applications assign to this machine. It finds the replicas "
    "of the registry through Ice.Default.Locator or the IceLocatorDiscovery plug-in.\n"
    "On SIGINT or SIGTERM, the node stops its servers and exits. SIGUSR2 restarts it from the installed binary, while "
    "its servers keep running. After a crash, the restarted node adopts the servers that are still running.";

constexpr const char* node_examples = R"(# A node of a registry with two replicas:
{program} --IceGrid.Node.Name=node1 --IceGrid.Node.Data=node1 \
  --Ice.Default.Locator='MusterGrid/Locator:tcp -h a -p 4061:tcp -h b -p 4061'

# A node that deploys an application, with the target debug and a variable:
{program} --Ice.Config=node.conf --deploy shop.xml debug port=10000)";

constexpr std::string_view deploy_prefix = "--deploy=";

bool is_deploy_option(const std::string& argument) {
  return argument == "--deploy" || argument.starts_with(deploy_prefix);
}

/// Parses the option `--deploy`. `words` are `--deploy` (or `--deploy=FILE`) and the values after it.
result<deploy_request> read_deploy(std::span<const std::string> words) {
  deploy_request out;
  if (words.front().starts_with(deploy_prefix)) {
    out.file = words.front().substr(deploy_prefix.size());
  } else if (words.size() > 1) {
    words = words.subspan(1);
    out.file = words.front();
  }
  if (out.file.empty()) {
    return fail(errc::invalid_argument, "--deploy: FILE is missing; write --deploy FILE [TARGET | NAME=VALUE]...");
  }
  for (const std::string& word : words.subspan(1)) {
    const std::size_t equals = word.find('=');
    if (word.empty() || equals == 0) {
      return fail(errc::invalid_argument, "--deploy: '{}' has no name; expected TARGET or NAME=VALUE", word);
    }
    if (equals == std::string::npos) {
      out.targets.push_back(word);
    } else {
      out.variables[word.substr(0, equals)] = word.substr(equals + 1);
    }
  }
  return out;
}

}  // namespace

void declare_node(verb_parser& verb, node_command_line& line) {
  verb.description("Run one node, which starts and monitors servers.");
  verb.manual = {
      .description = node_description,
      .usage = {"[OPTIONS] [--Name=Value...]"},
      .sections = {{"Properties",
                    "Set any Ice or IceGrid.Node property with --Name=Value, or in a configuration file. Specify the "
                    "file with --Ice.Config=FILE or the environment variable ICE_CONFIG. The command line overrides "
                    "the file. These properties are required:",
                    {{"IceGrid.Node.Name", "The name of this node in descriptors."},
                     {"IceGrid.Node.Data", "The directory of the servers' configuration and data."},
                     {"Ice.Default.Locator",
                      "The endpoints of the replicas. Not required with IceLocatorDiscovery or "
                      "IceGrid.Node.CollocateRegistry=1."}}},
                   {"Files",
                    {},
                    {{"/etc/muster/NAME.conf",
                      "The configuration of the systemd unit `muster-node@NAME`. The package has an example in "
                      "/usr/share/doc/muster/examples."},
                     {"/var/lib/muster-node/NAME/",
                      "The unit's working directory. The example keeps the servers' files in data/servers."}}}},
      .examples = node_examples,
      .exit_status = daemon_exit_status};
  // Declare --deploy only for the help. `parse_node_command_line` removes it from the arguments before CLI11 sees them.
  verb.add_option("--deploy")
      ->description(
          "Deploy the application in FILE, or update it if it exists. TARGET selects the <target> elements with that "
          "name, and NAME=VALUE sets a variable.")
      ->type_name("FILE [TARGET | NAME=VALUE]...");
  add_daemon_options(verb, line, /*registry_heading=*/"With a collocated registry");
}

result<node_command_line> parse_node_command_line(std::string_view program, std::span<const std::string> arguments) {
  // --deploy is parsed here and not by CLI11. The values of --deploy end at the next option, which may be a property
  // (--Name=Value). CLI11 would miss that end, because it is not given the properties.
  std::vector<std::string> rest{arguments.begin(), arguments.end()};
  std::optional<deploy_request> deploy;
  if (const auto first = std::ranges::find_if(rest, is_deploy_option); first != rest.end()) {
    const auto last =
        std::find_if(first + 1, rest.end(), [](const std::string& word) { return word.starts_with('-'); });
    auto request = read_deploy({first, last});
    if (!request) return fail(request.error());
    deploy = *std::move(request);
    rest.erase(first, last);
  }
  if (std::ranges::any_of(rest, is_deploy_option)) {
    return fail(errc::invalid_argument, "--deploy: this option may be given only once");
  }

  node_command_line line{{}, std::move(deploy)};
  verb_parser verb{std::string{program}};
  declare_node(verb, line);
  return parse_daemon_arguments(verb, line, rest).transform([&] { return line; });
}

std::string node_help(std::string_view program) { return help_of(program, declare_node); }

}  // namespace muster::apps
