#include "muster/grid/agent/definition_folder.hpp"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/grid/agent/check_guard.hpp"
#include "muster/grid/catalog/apply_services.hpp"
#include "muster/grid/daemon/text_file.hpp"
#include "muster/grid/front_end/consul/bodies.hpp"

namespace muster::agent_runtime {
namespace {

result<std::set<std::filesystem::path>> definition_files_in(const std::filesystem::path& folder) {
  std::set<std::filesystem::path> out;
  std::error_code failure;
  for (std::filesystem::directory_iterator next{folder, failure}, end; !failure && next != end;
       next.increment(failure)) {
    const auto& file = next->path();
    if (file.filename().string().starts_with('.')) continue;  // editors keep their own files so
    const auto extension = in_lower_case(file.extension().string());
    if (extension == ".hcl") {
      return fail(errc::invalid_argument, "'{}': Muster reads only JSON, not HCL", file.string());
    }
    if (extension == ".json") out.insert(file);
  }
  if (failure) return fail(errc::invalid_argument, "cannot read '{}': {}", folder.string(), failure.message());
  return out;
}

struct definition {
  std::filesystem::path file;
  catalog::service_edit edit;
};

/// Applies the definition to `defined`, which has the earlier ones.
result<void> add_definition(catalog::service_edit edit, catalog::state& defined) {
  auto* added = std::get_if<catalog::register_instance>(&edit);
  const auto id = summary_of(edit).subject;
  const auto& tables = defined.services();
  if ((added != nullptr ? tables.find_instance(id) : tables.find_owner_of_check(id)) != nullptr) {
    return fail(errc::invalid_argument, "it is defined twice");
  }
  if (added != nullptr) added->wanted.caller = "localhost";
  std::vector<catalog::row> unused_rows;
  auto applied = catalog::apply_at_agent(defined, {.edit = std::move(edit)}, /*serial=*/0, unused_rows);
  if (applied || applied.error().code != errc::not_found) return applied;
  return fail(errc::invalid_argument, "no file defines the service that its service_id names");
}

}  // namespace

result<std::vector<catalog::service_edit>> read_definition_folder(const config::agent_settings& settings) {
  if (settings.definitions_directory.empty()) return {};
  const auto files = definition_files_in(settings.definitions_directory);
  if (!files) return fail(files.error());
  std::vector<definition> all;
  for (const auto& file : *files) {
    const auto text = os::read_text_file(file, consul::body_bytes_max);
    if (!text) return fail(text.error());
    auto edits = consul::read_definitions(*text);
    if (!edits) return fail(edits.error().code, "'{}': {}", file.string(), edits.error().message);
    for (auto& edit : *edits) all.push_back({file, std::move(edit)});
  }
  std::stable_partition(all.begin(), all.end(), [](const definition& one) {
    return std::holds_alternative<catalog::register_instance>(one.edit);
  });
  const check_guard guard{settings, /*arbiter_urls=*/{}};
  catalog::state defined;
  std::vector<catalog::service_edit> out;
  for (auto& [file, edit] : all) {
    auto added = guard.admit(edit, /*is_from_own_machine=*/true);
    if (added) added = add_definition(edit, defined);
    if (!added) {
      return fail(added.error().code, "'{}': '{}': {}", file.string(), summary_of(edit).subject, added.error().message);
    }
    out.push_back(std::move(edit));
  }
  return out;
}

}  // namespace muster::agent_runtime
