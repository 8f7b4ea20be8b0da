#include "apps/common/program_arguments.hpp"

#include <algorithm>
#include <utility>

#include "apps/common/property_argument.hpp"
#include "apps/tree/suggestion.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/config/number_text.hpp"

namespace muster::apps {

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

result<void> parse_options(CLI::App& app, std::string_view program, std::vector<std::string> arguments,
                           std::string_view stray_message) {
  std::ranges::reverse(arguments);  // CLI11 expects them in reverse order
  try {
    app.parse(arguments);
    return {};
  } catch (const CLI::ParseError& exception) {
    // CLI11's messages differ between its versions, so write our own message if an argument was left over.
    std::vector<std::string> rest = app.remaining();
    std::erase(rest, "--");
    if (rest.empty()) {
      return fail(errc::invalid_argument, "{}; {} --help shows what is allowed", exception.what(), program);
    }
    // Report an unknown option first, because its value looks like a stray argument or takes an operand's place.
    const auto option = std::ranges::find_if(rest, [](const std::string& one) { return one.starts_with('-'); });
    if (option == rest.end()) return fail(errc::invalid_argument, "{}: {}", rest.front(), stray_message);
    const std::string& word = *option;
    const auto name = word.substr(0, word.find('='));
    auto meant = names_like(name, long_options_of(app));
    // Suggest --as for --user, which is what Docker and sudo call that option.
    if (name == "--user" && app.get_option_no_throw("--as") != nullptr) meant = {"--as"};
    const auto advice = meant.empty() ? fmt::format("{} --help lists the options", program) : did_you_mean(meant);
    return fail(errc::invalid_argument, "{}: no such option; {}", word, advice);
  }
}

result<std::vector<std::pair<std::string, std::string>>> parse_arguments(CLI::App& app, std::string_view program,
                                                                         std::span<const std::string> arguments,
                                                                         std::string_view stray_message) {
  auto [properties, options] = split_properties(arguments);
  const auto status = parse_options(app, program, std::move(options), stray_message);
  if (!status) return fail(status.error());
  return properties;
}

std::vector<std::string> long_options_of(const CLI::App& app) {
  std::vector<std::string> names;
  for (const auto* option : app.get_options()) {
    for (const auto& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

void add_help_and_version_flags(CLI::App& parser) {
  parser.set_help_flag();  // without arguments, this removes CLI11's own --help
  parser.add_flag("-h,--help")->description("Show the help.");
  parser.add_flag("-v,--version")->description("Show the version.");
}

void add_json_option(CLI::App& parser, bool& writes_json, const char* description) {
  parser.add_flag("--json", writes_json, description);
}

CLI::Option* add_agent_option(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties) {
  const auto set_property = [&properties](const std::string& url) { properties.emplace_back(agent_property, url); };
  return parser
      .add_option_function<std::string>("--agent", set_property,
                                        "The agent to connect to if no locator is set. HOST and HOST:PORT imply HTTP. "
                                        "Default: MUSTER_ADDR, or http://127.0.0.1:8500.")
      ->type_name("URL")
      ->check([](const std::string& url) { return url.empty() ? "expected a URL" : ""; });
}

void add_connection_options(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties) {
  add_agent_option(parser, properties)->group(connection_options_title);
  const auto add_property_option = [&](const char* option, const char* type_name, const char* property,
                                       const char* description) {
    const auto set_property = [&properties, property](const std::string& value) {
      properties.emplace_back(property, value);
    };
    parser
        .add_option_function<std::string>(option, set_property,
                                          fmt::format("{} This option sets {}.", description, property))
        ->type_name(type_name)
        ->group(connection_options_title);
  };
  add_property_option("--locator", "PROXY", "Ice.Default.Locator",
                      "Log in to this registry over Ice, instead of connecting to an agent.");
  add_property_option("-r,--replica", "REPLICA", "IceGridAdmin.Replica",
                      "Send the request to this replica. Default: the replica that the agent uses. Over Ice the "
                      "default is the master, and reads fall back to a slave if the master is down or hangs.");
  add_property_option("-u,--username", "NAME", "IceGridAdmin.Username",
                      "The administrator's user name. Default: muster.");
  add_property_option("-p,--password", "TEXT", "IceGridAdmin.Password",
                      "The administrator's password. Other users can see your command line, so prefer a token or a "
                      "configuration file.");
}

void add_stable_option(CLI::App& parser, std::string& time) {
  parser
      .add_option("--stable", time,
                  "How long each new server must keep passing its health checks before the update continues, up to "
                  "24h. Default: 0s.")
      ->type_name("TIME")
      ->check(check_delay);
}

void add_down_option(CLI::App& parser, bool& allows_down_nodes) {
  parser.add_flag("--allow-down", allows_down_nodes,
                  "Continue even if a node is down, or if the last available instance of a service must restart. A "
                  "node that is down receives the change when it reconnects.");
}

std::string check_delay(const std::string& value) {
  const bool is_valid = parse_duration(value) && config::parse_integer(value).value_or(0) == 0;
  return is_valid ? "" : "expected a time with a unit, such as 30s";
}

CLI::Validator time_as_number_of(duration unit) {
  const auto convert = [unit](std::string& value) {
    const bool has_unit = value.find_first_not_of("0123456789.") != std::string::npos;
    if (const auto time = parse_duration(value); time && has_unit) {
      value = fmt::to_string(static_cast<double>(time->count()) / static_cast<double>(unit.count()));
    }
    return std::string{};
  };
  return CLI::Validator{convert, /*validator_desc=*/""};
}

}  // namespace muster::apps
