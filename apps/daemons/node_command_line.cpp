#include "apps/daemons/node_command_line.hpp"

#include <algorithm>

#include "apps/daemons/daemon_parser.hpp"

namespace muster::config {
namespace {

constexpr const char* node_description =
    "Runs a node, which starts, watches and stops the servers that applications assign to this machine. The node finds "
    "the replicas of the registry through Ice.Default.Locator (or the plug-in IceLocatorDiscovery).";

constexpr const char* registry_options_heading = "With IceGrid.Node.CollocateRegistry=1";

constexpr const char* node_footer = R"(
PROPERTIES
  Give any Ice or IceGrid.Node property as --Name=Value, or in a file. Name the file with
  --Ice.Config=FILE or the environment variable ICE_CONFIG. The command line overrides the
  file. --list-properties prints all properties with their defaults. These are required:
    IceGrid.Node.Name      the name of this node in descriptors
    IceGrid.Node.Data      directory of the servers' configuration and data
    Ice.Default.Locator    endpoints of the replicas; not needed with IceLocatorDiscovery
                           or IceGrid.Node.CollocateRegistry=1

EXAMPLES
  A node of a registry with two replicas:
    {program} --IceGrid.Node.Name=node1 --IceGrid.Node.Data=node1 \
        --Ice.Default.Locator='MusterGrid/Locator:tcp -h localhost -p 4061:tcp -h localhost -p 4062'

  A node that deploys an application, with the target debug and a variable:
    {program} --Ice.Config=node.conf --deploy shop.xml debug port=10000

EXIT STATUS
  0 stopped on request; 1 an option or a property is invalid, or the start failed.
  One line on standard error says why.
)";

constexpr std::string_view deploy_prefix = "--deploy=";

bool is_deploy_option(const std::string& argument) {
  return argument == "--deploy" || argument.starts_with(deploy_prefix);
}

/// `words` are `--deploy` (or `--deploy=FILE`) and the values after it.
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

result<node_command_line> parse_node_command_line(std::string_view program, std::span<const std::string> arguments) {
  // --deploy is parsed here and not by CLI11. The values of --deploy end at the next option, which may be a property
  // (--Name=Value). CLI11 would miss that end, because `daemon_parser` does not pass properties to CLI11.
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

  auto common = daemon_parser{program, node_description, registry_options_heading}.parse(rest);
  if (!common) return fail(common.error());
  return node_command_line{*std::move(common), std::move(deploy)};
}

std::string node_help(std::string_view program) {
  daemon_parser parser{program, node_description, registry_options_heading};
  // Add --deploy only so that the help text lists it. `parse_node_command_line` reads this option without CLI11.
  parser.app()
      .add_option("--deploy")
      ->description(
          "Deploy the application in FILE, or update it if it exists. TARGET selects the <target> elements with that "
          "name, and NAME=VALUE sets a variable.")
      ->type_name("FILE [TARGET | NAME=VALUE]...");
  return parser.help(node_footer);
}

}  // namespace muster::config
