#include "apps/commands/run/program_template.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <span>

#include <fmt/ranges.h>

#include "muster/base/duration_text.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::apps {
namespace {

bool fits_into_xml(std::string_view text) {
  const auto is_forbidden = [](unsigned char byte) {
    return byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r';
  };
  const bool has_noncharacter = text.contains("\uFFFE") || text.contains("\uFFFF");
  return utf8_prefix_length(text) == text.size() && !has_noncharacter && std::ranges::none_of(text, is_forbidden);
}

/// Escapes `${`, so that the descriptor does not expand it as a variable.
std::string as_literal(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto next = text.find_first_not_of('$', i);
    if (text[i] == '$' && next != text.npos && text[next] == '{') out += '$';
    out += text[i];
  }
  return out;
}

/// The current directory as the shell shows it. This keeps a symlink such as `current`, which may be repointed later.
std::filesystem::path folder_as_typed(std::error_code& failure) {
  const char* shown = std::getenv("PWD");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  std::error_code ignored;
  const bool is_valid = shown != nullptr && *shown == '/' && std::filesystem::equivalent(shown, ".", ignored);
  return is_valid ? shown : std::filesystem::current_path(failure);
}

result<std::string> absolute_path(const std::string& path) {
  std::error_code failure;
  const auto whole = path.starts_with('/') ? std::filesystem::path{path} : folder_as_typed(failure) / path;
  if (failure) {
    return fail(errc::invalid_argument, "cannot resolve '{}' against the current directory: {}", path,
                failure.message());
  }
  // Normalise the path only if it still names the same file. After a symlink, removing `..` can change that.
  const auto shortened = whole.lexically_normal();
  const bool is_same = std::ranges::count(whole, "..") == 0 || std::filesystem::equivalent(whole, shortened, failure);
  auto out = (is_same ? shortened : whole).string();
  if (out.size() > 1 && out.ends_with('/')) out.pop_back();
  return out;
}

result<std::string> check_of(const deploy_program& wanted) {
  const auto has_port = [](const std::string& text) { return grid::catalog::descriptor::with_port(text, 1) != text; };
  const bool listens = wanted.is_on_demand || wanted.port != 0 || std::ranges::any_of(wanted.command, has_port) ||
                       std::ranges::any_of(wanted.environment, has_port);
  if (wanted.check == "none" && wanted.is_on_demand) {
    return fail(errc::invalid_argument,
                "--on-demand needs a check, because callers wait until the program is healthy; give --check a value "
                "other than `none`");
  }
  if (wanted.check == "none" && wanted.restarts_failing) {
    return fail(errc::invalid_argument,
                "--restart-failing needs a check, so it cannot be combined with `--check none`");
  }
  if (wanted.check == "none" || (wanted.check.empty() && !listens)) return wanted.check;
  if (wanted.check.empty() || wanted.check == "tcp") return "tcp:{port}";
  auto check = wanted.check.starts_with('/') ? "http://localhost:{port}" + wanted.check : wanted.check;
  if (check.starts_with("{port")) check.insert(0, check.contains('/') ? "http://localhost:" : "tcp:");
  auto sample = grid::catalog::descriptor::with_port(check, 1);
  for (const auto& name : grid::catalog::descriptor::port_names_in(check))
    sample = grid::catalog::descriptor::with_named_ports(sample, {{name, 1}});
  if (check != "ice" && grid::catalog::descriptor::parse_check_target(sample)) return check;
  return fail(errc::invalid_argument,
              "--check: expected a path such as /health, tcp, none, or a URL with {{port}} or {{port.NAME}}");
}

grid::catalog::descriptor::port_names port_names_of(const deploy_program& wanted) {
  auto out = grid::catalog::descriptor::port_names_in(wanted.check);
  for (const auto* texts : {&wanted.command, &wanted.environment}) {
    for (const auto& text : *texts) out.merge(grid::catalog::descriptor::port_names_in(text));
  }
  return out;
}

result<std::string> stop_signal_of(const deploy_program& wanted) {
  if (wanted.stop_signal.empty()) return "";
  const auto name = grid::catalog::descriptor::read_stop_signal(wanted.stop_signal);
  return name ? name : fail(errc::invalid_argument, "--stop-signal: {}", name.error().message);
}

/// Converts the paths, the check and the signal to the form that a descriptor needs, and substitutes a fixed port for
/// `{port}`.
result<void> resolve_program(deploy_program& wanted) {
  auto& program = wanted.command.front();
  // Leave a program name without a slash as it is. Each node looks it up in its own PATH.
  const auto path = program.contains('/') ? absolute_path(program) : program;
  const auto directory = absolute_path(wanted.directory.empty() ? "." : wanted.directory);
  const auto file = wanted.environment_file.empty() ? "" : absolute_path(wanted.environment_file);
  const auto check = check_of(wanted);
  const auto signal = stop_signal_of(wanted);
  for (const auto* part : {&path, &directory, &file, &check, &signal}) {
    if (!*part) return fail(part->error());
  }
  program = *path;
  wanted.directory = *directory;
  wanted.environment_file = *file;
  wanted.check = *check;
  wanted.stop_signal = *signal;
  if (const auto port = static_cast<std::uint16_t>(wanted.port); port != 0) {
    wanted.check = grid::catalog::descriptor::with_port(wanted.check, port);
    wanted.environment.insert(wanted.environment.begin(), "PORT={port}");
    for (auto* texts : {&wanted.command, &wanted.environment}) {
      for (auto& text : *texts) text = grid::catalog::descriptor::with_port(text, port);
    }
  }
  for (const auto& texts :
       {wanted.command, wanted.environment, wanted.tags, {wanted.directory, wanted.user, wanted.environment_file}}) {
    const auto found = std::ranges::find_if_not(texts, fits_into_xml);
    if (found == texts.end()) continue;
    return fail(errc::invalid_argument, "a descriptor cannot hold '{}', which has a control character or is not UTF-8",
                escape_invalid_utf8(*found));
  }
  return {};
}

}  // namespace

bool program_template::has_fixed_port() const {
  return std::ranges::any_of(
      properties, [](const auto& entry) { return entry.first == "Muster.Service.Port" && entry.second != "auto"; });
}

bool program_template::has_named_ports() const {
  return std::ranges::any_of(
      properties, [](const auto& entry) { return entry.first == grid::catalog::descriptor::port_names_property; });
}

bool program_template::has_environment_file() const {
  return std::ranges::any_of(properties, [](const auto& entry) {
    return entry.first == grid::catalog::descriptor::environment_file_property;
  });
}

result<program_template> template_of(deploy_program wanted) {
  if (wanted.starts_first && wanted.port != 0) {
    return fail(errc::invalid_argument,
                "--start-first and --port exclude each other, because two copies cannot share a port");
  }
  if (const auto resolved = resolve_program(wanted); !resolved) return fail(resolved.error());
  const auto more_ports = port_names_of(wanted);
  if (const auto valid = grid::catalog::descriptor::check_port_names(more_ports); !valid) return fail(valid.error());
  program_template out{as_literal(wanted.command.front()), as_literal(wanted.directory),
                       wanted.is_on_demand ? "on-demand" : "always", as_literal(wanted.user)};
  if (const auto timeout = parse_duration(wanted.stop_timeout)) {
    out.deactivation_timeout = std::to_string(std::chrono::ceil<std::chrono::seconds>(*timeout).count());
  }
  for (const auto& option : std::span{wanted.command}.subspan(1)) out.options.push_back(as_literal(option));
  for (const auto& variable : wanted.environment) out.environment.push_back(as_literal(variable));
  const auto add_property = [&](const char* name, std::string_view value) {
    if (!value.empty()) out.properties.emplace_back(name, as_literal(value));
  };
  add_property("Muster.Ice", "0");
  add_property("Muster.Service.Name", wanted.name);
  add_property("Muster.Service.Port", wanted.port != 0 ? std::to_string(wanted.port) : "auto");
  add_property(grid::catalog::descriptor::port_names_property, fmt::to_string(fmt::join(more_ports, ",")));
  add_property("Muster.Check.Implied", wanted.check == "none" ? "0" : "");
  add_property("Muster.Service.Tags", fmt::to_string(fmt::join(wanted.tags, ",")));
  add_property("Muster.Service.OnDemand", wanted.is_on_demand ? "1" : "");
  add_property("Muster.Check", wanted.check != "none" ? wanted.check : "");
  add_property("Muster.Check.Restart", wanted.restarts_failing ? "1" : "");
  add_property("Muster.Check.Grace", wanted.grace);
  add_property("Muster.NeedsFreePort", wanted.port != 0 ? "1" : "");
  add_property("Muster.StopSignal", wanted.stop_signal);
  add_property(grid::catalog::descriptor::environment_file_property, wanted.environment_file);
  return out;
}

result<void> check_only_scales(const deploy_program& wanted) {
  if (wanted.keeps) return {};
  const auto texts = wanted.check + wanted.grace + wanted.directory + wanted.user + wanted.stop_signal +
                     wanted.stop_timeout + wanted.environment_file;
  const bool has_flag = wanted.restarts_failing || wanted.starts_first || wanted.stops_first || wanted.is_on_demand;
  if (texts.empty() && !has_flag && wanted.port == 0 && wanted.environment.empty() && wanted.tags.empty()) return {};
  return fail(errc::invalid_argument,
              "without a program, only --copies, --on and the update options are allowed; the program must follow "
              "`--`, or add --keep to reuse the deployed one");
}

}  // namespace muster::apps
