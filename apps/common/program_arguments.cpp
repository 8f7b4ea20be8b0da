#include "apps/common/program_arguments.hpp"

#include <algorithm>

#include "apps/common/property_argument.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/config/number_text.hpp"

namespace muster::config {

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

result<std::vector<std::pair<std::string, std::string>>> parse_arguments(CLI::App& app, std::string_view program,
                                                                         std::span<const std::string> arguments,
                                                                         std::string_view stray_message) {
  auto [properties, options] = split_properties(arguments);
  std::reverse(options.begin(), options.end());  // CLI11 expects them in reverse order
  try {
    app.parse(options);
    return properties;
  } catch (const CLI::ParseError& exception) {
    // CLI11's messages differ between its versions, so write our own message if an argument was left over.
    const std::vector<std::string> rest = app.remaining();
    if (rest.empty()) {
      return fail(errc::invalid_argument, "{}; {} --help shows what is allowed", exception.what(), program);
    }
    if (!rest.front().starts_with("-")) return fail(errc::invalid_argument, "{}: {}", rest.front(), stray_message);
    return fail(errc::invalid_argument, "{}: no such option; {} --help lists the options", rest.front(), program);
  }
}

void add_agent_option(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties) {
  const auto set_property = [&properties](const std::string& url) { properties.emplace_back(agent_property, url); };
  parser
      .add_option_function<std::string>(
          "--agent", set_property,
          "Without a locator, ask this agent (default: MUSTER_ADDR, or http://127.0.0.1:8500).")
      ->type_name("URL")
      ->check([](const std::string& url) { return url.empty() ? "expected a URL" : ""; });
}

void add_connection_options(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties) {
  add_agent_option(parser, properties);
  const auto add_property_option = [&](const char* option, const char* type_name, const char* property,
                                       const char* description) {
    const auto set_property = [&properties, property](const std::string& value) {
      properties.emplace_back(property, value);
    };
    parser.add_option_function<std::string>(option, set_property, fmt::format("{} ({}).", description, property))
        ->type_name(type_name);
  };
  add_property_option("--locator", "PROXY", "Ice.Default.Locator", "Proxy of the registry's locator");
  add_property_option("-r,--replica", "NAME", "IceGridAdmin.Replica", "Ask this replica instead of the master");
  add_property_option("-u,--username", "NAME", "IceGridAdmin.Username", "The administrator's user name");
  add_property_option("-p,--password", "TEXT", "IceGridAdmin.Password", "The administrator's password");
}

std::string help_text(CLI::App& app, std::string_view program, std::size_t column_width, std::string footer) {
  app.get_formatter()->column_width(column_width);
  constexpr std::string_view placeholder = "{program}";
  for (std::size_t offset = footer.find(placeholder); offset != std::string::npos;
       offset = footer.find(placeholder, offset)) {
    footer.replace(offset, placeholder.size(), program);
  }
  return app.help() + footer;
}

std::string check_delay(const std::string& value) {
  const bool is_valid = parse_duration(value) && parse_integer(value).value_or(0) == 0;
  return is_valid ? "" : "expected a time with a unit, such as 30s";
}

}  // namespace muster::config
