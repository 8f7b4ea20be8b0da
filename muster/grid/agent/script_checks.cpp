#include "muster/grid/agent/script_checks.hpp"

#include <sys/stat.h>
#include <unistd.h>
#include <chrono>
#include <cstdint>
#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/registration_rules.hpp"

namespace muster::grid::agent {
namespace {

/// Returns `lead` followed by the end of `output`, truncated to the size limit of a check's output.
std::string with_end_of(const std::string& output, const std::string& lead) {
  const auto text = escape_invalid_utf8(output);
  const auto room = catalog::check_output_bytes_max - lead.size();
  auto end = std::string_view{text}.substr(text.size() - std::min(text.size(), room));
  while (!end.empty() && utf8_length(end) == 0) end.remove_prefix(1);
  return lead + std::string{end};
}

enum class path_role : std::uint8_t { target, ancestor };

/// Checks the owner and mode of each directory and symbolic link in the path `whole`. An ancestor may be a sticky
/// directory such as /tmp, because users can replace only their own entries there.
result<void> check_trusted_writers(const std::filesystem::path& whole, path_role role) {
  struct stat status{};
  ::stat("/", &status);
  const auto machine_root = status.st_uid;  // the owner of "/", which may not be 0 inside a user namespace
  // Check first that the path exists. That also rejects a loop of symbolic links, on which the recursion below would
  // never end.
  std::error_code failure;
  if (!std::filesystem::exists(whole, failure) || ::lstat(whole.c_str(), &status) != 0) {
    return fail(errc::permission_denied,
                "cannot check the owner and permissions of '{}'; make sure that it exists and that the agent's user "
                "can access it",
                whole.string());
  }
  if (whole.has_relative_path()) {
    if (auto above = check_trusted_writers(whole.parent_path(), path_role::ancestor); !above) return above;
  }
  const bool is_link = S_ISLNK(status.st_mode);
  const bool has_trusted_owner = status.st_uid == 0 || status.st_uid == machine_root || status.st_uid == ::geteuid();
  const bool is_open = !is_link && (status.st_mode & (S_IWGRP | S_IWOTH)) != 0;
  const bool is_sticky_ancestor = role == path_role::ancestor && (status.st_mode & S_ISVTX) != 0;
  if (!has_trusted_owner || (is_open && !is_sticky_ancestor)) {
    return fail(errc::permission_denied,
                "this definition runs a script, so only root and the agent's user may write '{}'; correct its owner or "
                "permissions",
                whole.string());
  }
  if (!is_link) return {};
  const auto folder = std::filesystem::canonical(whole.parent_path(), failure);
  return check_trusted_writers(folder / std::filesystem::read_symlink(whole, failure), role);
}

services::probe_outcome judge_script(const result<node::processes::script_result>& ended) {
  using enum catalog::health;
  if (!ended) return {.output = ended.error().message, .is_own_failure = ended.error().code == errc::limit_exceeded};
  const auto& [exit_code, cause, output] = *ended;
  if (!exit_code) return {critical, output.empty() ? cause : with_end_of(output, cause + ": ")};
  const auto status = exit_code == 0 ? passing : exit_code == 1 ? warning : critical;
  return {status, output.empty() && status != passing ? cause : with_end_of(output, /*lead=*/""), /*was_heard=*/true};
}

}  // namespace

result<void> check_may_define_scripts(const std::filesystem::path& file) {
  std::error_code ignored;
  const auto whole = std::filesystem::absolute(file, ignored);
  return check_trusted_writers(whole.parent_path(), path_role::target).and_then([&] {
    return check_trusted_writers(whole, path_role::target);
  });
}

void script_checks::run(const catalog::check_definition& check,
                        const std::function<void(services::probe_outcome)>& done) {
  runner_.run(
      {check.at_agent.command, user_, std::chrono::milliseconds{check.timeout_ms}, catalog::check_output_bytes_max},
      [done](const result<node::processes::script_result>& ended) { done(judge_script(ended)); });
}

}  // namespace muster::grid::agent
