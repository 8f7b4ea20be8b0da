#include "apps/commands/run/program_descriptor.hpp"

#include <climits>
#include <map>
#include <sstream>
#include <string_view>

#include <fmt/ranges.h>
#include <boost/json/value_to.hpp>

#include "apps/commands/operate/api_client.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::apps {
namespace {

using grid::catalog::descriptor::run_description;

std::string as_xml(std::string_view text) {
  std::string out;
  for (const char byte : text) {
    switch (byte) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\t':
      case '\n':
      case '\r': out += fmt::format("&#{};", static_cast<int>(byte)); break;
      default: out += byte;
    }
  }
  return out;
}

std::string server_text(const program_application& application) {
  auto program = application.program;
  // The variable precedes those of --env, but follows the PORT of --port. There, `--keep` in 0.9.0 preserves it too.
  auto& variables = program.environment;
  const auto position = variables.begin() + (program.has_fixed_port() && !variables.empty() ? 1 : 0);
  if (application.has_own_user) variables.emplace(position, grid::catalog::descriptor::own_user_variable);
  std::string out = fmt::format(R"(      <server id="{}-${{copy}}")", application.name);
  for (const auto& [attribute, value] : {std::pair{"exe", &program.exe},
                                         {"pwd", &program.pwd},
                                         {"activation", &program.activation},
                                         {"user", &program.user},
                                         {"deactivation-timeout", &program.deactivation_timeout}}) {
    if (!value->empty()) out += fmt::format(R"( {}="{}")", attribute, as_xml(*value));
  }
  out += '>';
  for (const auto& option : program.options) out += fmt::format("\n        <option>{}</option>", as_xml(option));
  for (const auto& variable : program.environment) out += fmt::format("\n        <env>{}</env>", as_xml(variable));
  for (const auto& [property, value] : program.properties) {
    out += fmt::format("\n        <property name=\"{}\" value=\"{}\"/>", as_xml(property), as_xml(value));
  }
  return out + "\n      </server>\n";
}

std::string node_list_text(std::string_view variable, const std::vector<std::string>& nodes) {
  if (nodes.empty()) return {};
  return fmt::format("    <variable name=\"{}\" value=\"{}\"/>\n", variable,
                     as_xml(fmt::to_string(fmt::join(nodes, ","))));
}

std::vector<std::string> read_node_list(const boost::json::value& descriptor, std::string_view variable) {
  std::vector<std::string> out;
  std::istringstream list{operate::field(descriptor.at("variables"), variable)};
  for (std::string node; std::getline(list, node, ',');) out.push_back(node);
  return out;
}

program_template read_program_template(const boost::json::value& server) {
  using operate::field;
  using texts = std::vector<std::string>;
  program_template out{field(server, "exe"),
                       field(server, "pwd"),
                       field(server, "activation"),
                       field(server, "user"),
                       field(server, "deactivation_timeout"),
                       value_to<texts>(server.at("options")),
                       value_to<texts>(server.at("env"))};
  for (const auto& property : server.at("properties").as_object()) {
    out.properties.emplace_back(property.key(), value_to<std::string>(property.value()));
  }
  return out;
}

}  // namespace

std::string program_application::label_of(int number) const {
  return fmt::format("{}{}", number, has_second_ids ? "b" : "");
}

std::string descriptor_text(const program_application& application) {
  std::map<std::string, std::string> instances;
  for (const auto& [number, node] : application.copies) {
    instances[node] +=
        fmt::format("      <server-instance template=\"program\" copy=\"{}\"/>\n", application.label_of(number));
  }
  std::string out = fmt::format(R"(<icegrid>
  <application name="{}">
    <description>{}</description>
    <server-template id="program">
      <parameter name="copy"/>
{}    </server-template>
)",
                                application.name, run_description, server_text(application));
  out += node_list_text("on", application.allowed_nodes) + node_list_text("former", application.former_nodes);
  for (const auto& [node, text] : instances) {
    out += fmt::format("    <node name=\"{}\">\n{}    </node>\n", as_xml(node), text);
  }
  return out + "  </application>\n</icegrid>\n";
}

std::optional<program_application> read_program_application(const std::string& name,
                                                            const boost::json::value& descriptor) {
  if (operate::field(descriptor, "description") != run_description) return std::nullopt;
  program_application out{name};
  if (const auto* program = descriptor.at("server_templates").as_object().if_contains("program")) {
    out.program = read_program_template(*program);
  }
  out.has_own_user = std::erase(out.program.environment, grid::catalog::descriptor::own_user_variable) != 0;
  out.allowed_nodes = read_node_list(descriptor, "on");
  out.former_nodes = read_node_list(descriptor, "former");
  for (const auto& server : descriptor.at("servers").as_object()) {
    std::string_view label = server.key();
    if (!label.starts_with(name + '-')) continue;
    label.remove_prefix(name.size() + 1);
    out.has_second_ids |= label.ends_with('b');
    const auto number = config::parse_integer(label.substr(0, label.find('b')));
    if (number > 0 && number <= INT_MAX) out.copies[static_cast<int>(*number)] = operate::field(server.value(), "node");
  }
  return out;
}

}  // namespace muster::apps
