#include "apps/commands/run/program_descriptor.hpp"

#include <algorithm>
#include <filesystem>
#include <map>

#include <fmt/ranges.h>

#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::apps {
namespace {

bool fits_into_xml(std::string_view text) {
  const auto is_forbidden = [](unsigned char byte) {
    return byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r';
  };
  const bool has_noncharacter = text.find("\uFFFE") != text.npos || text.find("\uFFFF") != text.npos;
  return utf8_prefix_length(text) == text.size() && !has_noncharacter && std::ranges::none_of(text, is_forbidden);
}

/// Escapes a text for XML, and so that the descriptor's variables leave it as it is.
std::string as_literal(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    switch (const char byte = text[i]) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\t':
      case '\n':
      case '\r': out += fmt::format("&#{};", static_cast<int>(byte)); break;
      case '$': {
        const auto next = text.find_first_not_of('$', i);
        out += next != text.npos && text[next] == '{' ? "$$" : "$";
        break;
      }
      default: out += byte;
    }
  }
  return out;
}

result<std::string> absolute_path(const std::string& path) {
  std::error_code failure;
  auto out = std::filesystem::absolute(path, failure).lexically_normal().string();
  if (failure) return fail(errc::invalid_argument, "cannot resolve '{}': {}", path, failure.message());
  if (out.size() > 1 && out.ends_with('/')) out.pop_back();
  return out;
}

result<std::string> check_of(const config::deploy_program& wanted) {
  const auto has_port = [](const std::string& text) { return descriptor::with_port(text, 1) != text; };
  const bool listens = wanted.is_on_demand || wanted.port != 0 || std::ranges::any_of(wanted.command, has_port) ||
                       std::ranges::any_of(wanted.environment, has_port);
  if (wanted.check == "none" && wanted.is_on_demand) {
    return fail(errc::invalid_argument, "--on-demand needs a check, because callers wait until it passes");
  }
  if (wanted.check == "none" && wanted.restarts_failing) {
    return fail(errc::invalid_argument, "--restart-failing needs a check");
  }
  if (wanted.check == "none" || (wanted.check.empty() && !listens)) return wanted.check;
  if (wanted.check.empty() || wanted.check == "tcp") return "tcp:{port}";
  auto check = wanted.check.starts_with('/') ? "http://localhost:{port}" + wanted.check : wanted.check;
  if (check != "ice" && descriptor::parse_check_target(descriptor::with_port(check, 1))) return check;
  return fail(errc::invalid_argument, "--check: expected a path such as /health, tcp, none, or a URL with {{port}}");
}

std::string server_text(const config::deploy_program& wanted) {
  std::string out = fmt::format(R"(      <server id="{}-${{copy}}" exe="{}" pwd="{}" activation="{}"{}>)", wanted.name,
                                as_literal(wanted.command.front()), as_literal(wanted.directory),
                                wanted.is_on_demand ? "on-demand" : "always",
                                wanted.user.empty() ? "" : fmt::format(R"( user="{}")", as_literal(wanted.user)));
  for (const auto& option : std::span{wanted.command}.subspan(1)) {
    out += fmt::format("\n        <option>{}</option>", as_literal(option));
  }
  for (const auto& variable : wanted.environment) out += fmt::format("\n        <env>{}</env>", as_literal(variable));
  const auto add_property = [&](std::string_view name, std::string_view value) {
    if (!value.empty()) out += fmt::format("\n        <property name=\"{}\" value=\"{}\"/>", name, as_literal(value));
  };
  add_property("Muster.Ice", "0");
  add_property("Muster.Service.Name", wanted.name);
  add_property("Muster.Service.Port", wanted.port != 0 ? std::to_string(wanted.port) : "auto");
  add_property("Muster.Check.Implied", wanted.check == "none" ? "0" : "");
  add_property("Muster.Service.Tags", fmt::to_string(fmt::join(wanted.tags, ",")));
  add_property("Muster.Service.OnDemand", wanted.is_on_demand ? "1" : "");
  add_property("Muster.Check", wanted.check != "none" ? wanted.check : "");
  add_property("Muster.Check.Restart", wanted.restarts_failing ? "1" : "");
  add_property("Muster.Check.Grace", wanted.grace);
  return out + "\n      </server>\n";
}

}  // namespace

result<config::deploy_program> resolve_program(config::deploy_program wanted) {
  auto& program = wanted.command.front();
  // Each node looks for a bare name in its PATH.
  const auto path = program.find('/') != std::string::npos ? absolute_path(program) : program;
  const auto directory = absolute_path(wanted.directory.empty() ? "." : wanted.directory);
  const auto check = check_of(wanted);
  for (const auto* part : {&path, &directory, &check}) {
    if (!*part) return fail(part->error());
  }
  program = *path;
  wanted.directory = *directory;
  wanted.check = *check;
  if (const auto port = static_cast<std::uint16_t>(wanted.port); port != 0) {
    wanted.check = descriptor::with_port(wanted.check, port);
    wanted.environment.insert(wanted.environment.begin(), "PORT={port}");
    for (auto* texts : {&wanted.command, &wanted.environment}) {
      for (auto& text : *texts) text = descriptor::with_port(text, port);
    }
  }
  for (const auto& texts : {wanted.command, wanted.environment, wanted.tags, {wanted.directory, wanted.user}}) {
    const auto found = std::ranges::find_if_not(texts, fits_into_xml);
    if (found == texts.end()) continue;
    return fail(errc::invalid_argument, "a descriptor cannot hold '{}', which has a control character or is not UTF-8",
                escape_invalid_utf8(*found));
  }
  return wanted;
}

std::string descriptor_text(const config::deploy_program& wanted, const std::vector<std::string>& nodes) {
  std::map<std::string, std::string> instances;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    instances[nodes[i]] += fmt::format("      <server-instance template=\"program\" copy=\"{}\"/>\n", i + 1);
  }
  std::string out = fmt::format(R"(<icegrid>
  <application name="{}">
    <description>{}</description>
    <server-template id="program">
      <parameter name="copy"/>
{}    </server-template>
)",
                                wanted.name, run_description, server_text(wanted));
  for (const auto& [node, text] : instances) {
    out += fmt::format("    <node name=\"{}\">\n{}    </node>\n", as_literal(node), text);
  }
  return out + "  </application>\n</icegrid>\n";
}

}  // namespace muster::apps
