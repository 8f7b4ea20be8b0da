#include "muster/grid/node/processes/environment_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/environment_text.hpp"
#include "muster/grid/node/processes/file_user_guard.hpp"
#include "muster/grid/node/processes/regular_file.hpp"

namespace muster::grid::node::processes {
namespace {

constexpr std::uint64_t environment_file_bytes_max = std::uint64_t{512} << 10U;

/// Whether `file` is directly in `folder`, and only the node's user can write there. Another user with write access
/// could plant a link to any file.
bool is_in_trusted_directory(const std::filesystem::path& folder, const std::filesystem::path& file) {
  struct stat status{};
  return !folder.empty() && file == folder / file.filename() && ::stat(folder.c_str(), &status) == 0 &&
         status.st_uid == ::geteuid() && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

result<environment_text> read_variables(const std::filesystem::path& path) {
  const auto file = open_regular_file(path);
  if (!file) return fail(file.error());
  const auto failure = [&](std::string_view reason) {
    return fail(errc::unavailable, "cannot read '{}': {}", path.string(), reason);
  };
  if (file->size > environment_file_bytes_max) return failure("it is larger than 512 KiB");
  std::string text(file->size, '\0');
  const auto size = ::read(file->fd.get(), text.data(), text.size());
  if (size < 0) return failure(os::system_message(errno));
  text.resize(static_cast<std::size_t>(size));
  auto variables = parse_environment_text(text);
  if (variables && !variables->warning.empty()) variables->warning.insert(0, path.string() + ": ");
  return variables ? std::move(variables) : failure(variables.error().message);
}

}  // namespace

result<environment_text> read_environment_file(const catalog::descriptor::server_plan& plan,
                                               const std::optional<account>& user,
                                               const std::filesystem::path& shared_folder) {
  const auto name = catalog::descriptor::properties_of(plan)(catalog::descriptor::environment_file_property);
  if (name.empty()) return {};
  const auto path = std::filesystem::path{plan.working_directory} / name;
  std::optional<file_user_guard> guard;
  if (user && !is_in_trusted_directory(shared_folder, path) && !guard.emplace(*user).is_active()) {
    return fail(errc::permission_denied, "cannot switch to the user '{}' to read '{}'", user->name, path.string());
  }
  return read_variables(path).transform_error([&](error cause) {
    cause.message +=
        guard ? fmt::format(" (its environment file, as the user '{}')", user->name) : " (its environment file)";
    return cause;
  });
}

}  // namespace muster::grid::node::processes
