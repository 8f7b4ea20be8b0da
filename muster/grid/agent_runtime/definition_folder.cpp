#include "muster/grid/agent_runtime/definition_folder.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/grid/consul/bodies.hpp"
#include "muster/grid/daemon/text_file.hpp"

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

}  // namespace

result<std::vector<catalog::service_edit>> read_definition_folder(const std::filesystem::path& folder) {
  const auto files = definition_files_in(folder);
  if (!files) return fail(files.error());
  std::vector<catalog::service_edit> out;
  std::set<std::pair<std::size_t, std::string>> ids;
  for (const auto& file : *files) {
    const auto text = os::read_text_file(file, consul::body_bytes_max);
    if (!text) return fail(text.error());
    auto edits = consul::read_definitions(*text);
    if (!edits) return fail(edits.error().code, "'{}': {}", file.string(), edits.error().message);
    for (auto& edit : *edits) {
      const auto id = summary_of(edit).subject;
      if (!ids.emplace(edit.index(), id).second) {
        return fail(errc::invalid_argument, "'{}': the id '{}' is defined twice", file.string(), id);
      }
      out.push_back(std::move(edit));
    }
  }
  std::ranges::stable_partition(
      out, [](const auto& edit) { return std::holds_alternative<catalog::register_instance>(edit); });
  return out;
}

}  // namespace muster::agent_runtime
