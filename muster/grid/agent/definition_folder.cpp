#include "muster/grid/agent/definition_folder.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/grid/agent/check_guard.hpp"
#include "muster/grid/agent/script_checks.hpp"
#include "muster/grid/catalog/apply_services.hpp"
#include "muster/grid/daemon/text_file.hpp"
#include "muster/grid/front_end/consul/bodies.hpp"
#include "muster/grid/front_end/consul/definition_file.hpp"
#include "muster/grid/services/edits.hpp"

namespace muster::grid::agent {
namespace {

std::optional<front_end::consul::file_syntax> syntax_of(const std::filesystem::path& file) {
  const auto extension = in_lower_case(file.extension().string());
  if (extension == ".hcl") return front_end::consul::file_syntax::hcl;
  return extension == ".json" ? std::optional{front_end::consul::file_syntax::json} : std::nullopt;
}

result<std::set<std::filesystem::path>> definition_files_in(const std::filesystem::path& folder) {
  std::set<std::filesystem::path> out;
  std::error_code failure;
  for (std::filesystem::directory_iterator next{folder, failure}, end; !failure && next != end;
       next.increment(failure)) {
    const auto& file = next->path();
    if (std::error_code ignored; syntax_of(file) && !next->is_directory(ignored)) out.insert(file);
  }
  if (failure) return fail(errc::invalid_argument, "cannot read '{}': {}", folder.string(), failure.message());
  return out;
}

struct definition {
  std::filesystem::path file;
  catalog::service_edit edit;
};

result<void> admit_scripts(definition& one, const daemon::agent_settings& settings) {
  const auto is_script = [](const auto* check) { return check->kind == catalog::check_kind::script; };
  if (std::ranges::none_of(services::checks_in(one.edit), is_script)) return {};
  if (settings.runs_scripts) return check_may_define_scripts(one.file);
  return fail(errc::permission_denied, "this definition runs a script, which needs the agent's option --script-checks");
}

/// Validates one definition by adding it to `defined`, which holds the definitions that were read before it.
result<void> add_definition(catalog::service_edit edit, catalog::state& defined) {
  auto* added = std::get_if<catalog::register_instance>(&edit);
  const auto id = summary_of(edit).subject;
  const auto& tables = defined.services();
  if ((added != nullptr ? tables.find_instance(id) : tables.find_owner_of_check(id)) != nullptr) {
    return fail(errc::invalid_argument, "this id is defined twice; give each service and each check its own id");
  }
  if (added != nullptr) added->wanted.caller = "localhost";
  std::vector<catalog::row> unused_rows;
  auto applied = catalog::apply_at_agent(defined, {.edit = std::move(edit)}, /*serial=*/0, unused_rows);
  if (applied || applied.error().code != errc::not_found) return applied;
  return fail(
      errc::invalid_argument,
      "no file defines the service that this check's `service_id` names; correct that id, or define the service");
}

}  // namespace

result<std::vector<catalog::service_edit>> read_definition_folder(const daemon::agent_settings& settings,
                                                                  event_log* log) {
  if (settings.definitions_directory.empty()) return {};
  const auto files = definition_files_in(settings.definitions_directory);
  if (!files) return fail(files.error());
  const auto warn = [log](const std::filesystem::path& file, std::string_view text) {
    if (log == nullptr) return;
    log->write(event{severity::warning, "configuration_warning"}.with("message",
                                                                      fmt::format("'{}': {}", file.string(), text)));
  };
  std::vector<definition> all;
  for (const auto& file : *files) {
    if (file.filename().string().starts_with('.')) {  // skip hidden files, such as editors' temporary files
      warn(file, "this file is skipped, because its name begins with a dot");
      continue;
    }
    const auto syntax = syntax_of(file).value();
    // In HCL, reject lines that end in a lone CR. HCL does not treat that as a line break, so a comment would extend to
    // the end of the file.
    const auto line_ends =
        syntax == front_end::consul::file_syntax::json ? daemon::lone_cr::accepted : daemon::lone_cr::refused;
    const auto text = daemon::read_text_file(file, front_end::consul::body_bytes_max, line_ends);
    if (!text) return fail(text.error());
    auto read = front_end::consul::read_definition_file(*text, syntax);
    if (!read) return fail(read.error().code, "'{}': {}", file.string(), read.error().message);
    for (auto& edit : read->edits) all.push_back({file, std::move(edit)});
    if (read->ignored_settings.empty()) continue;
    warn(file,
         fmt::format("Muster ignores these settings of Consul's agent: {}", fmt::join(read->ignored_settings, ", ")));
  }
  std::stable_partition(all.begin(), all.end(), [](const definition& one) {
    return std::holds_alternative<catalog::register_instance>(one.edit);
  });
  const check_guard guard{settings, /*arbiter_urls=*/{}};
  catalog::state defined;
  std::vector<catalog::service_edit> out;
  for (auto& one : all) {
    auto& [file, edit] = one;
    auto added = admit_scripts(one, settings);
    // A check with a forbidden address causes only a warning, because the address may be one that the machine has just
    // lost. The guard still rejects each run, so only this check fails.
    if (const auto allowed = guard.admit(edit, /*is_from_own_machine=*/true); !allowed) {
      warn(file, allowed.error().message);
    }
    if (added) added = add_definition(edit, defined);
    if (!added) {
      return fail(added.error().code, "'{}': '{}': {}", file.string(), summary_of(edit).subject, added.error().message);
    }
    out.push_back(std::move(edit));
  }
  return out;
}

}  // namespace muster::grid::agent
