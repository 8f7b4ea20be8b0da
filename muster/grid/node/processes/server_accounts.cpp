#include "muster/grid/node/processes/server_accounts.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <string>
#include <string_view>

#include <xxhash.h>

#include "muster/base/mutex.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::grid::node::processes {
namespace {

/// The content of the record of an id that belongs to an account. No application has this name.
constexpr std::string_view taken_by_account = "\n";

std::filesystem::path record_of(const std::filesystem::path& data_directory, uid_t id) {
  return data_directory / "muster/users" / std::to_string(id);
}

/// The name of the application that has the id. Fails with `not_found` if the id is not reserved.
result<std::string> read_holder(const std::filesystem::path& record) {
  return os::read_file(record, state_file_bytes_max).transform([](const bytes& name) {
    return std::string{name.begin(), name.end()};
  });
}

/// Reserves the id for the application, unless it is taken. Returns its holder.
result<std::string> reserve(const std::filesystem::path& record, uid_t id, std::string_view application) {
  if (auto holder = read_holder(record); holder || holder.error().code != errc::not_found) return holder;
  const auto is_taken = is_known_id(id);
  if (!is_taken) return fail(is_taken.error());
  // Record an account's id too. Otherwise the application would move to that id when the account is deleted.
  const auto holder = *is_taken ? taken_by_account : application;
  static checked_mutex mutex;  // the copies of a program are installed on several threads
  const mutex_guard lock{mutex};
  if (auto other = read_holder(record); other || other.error().code != errc::not_found) return other;
  return directory::open_or_make(record.parent_path())
      .and_then([&](const directory&) { return os::sync_directory(record.parent_path().parent_path()); })
      .and_then([&] { return os::save_file(record, bytes{holder.begin(), holder.end()}); })
      .transform([&] { return std::string{holder}; });
}

account account_with(uid_t id, const std::string& application) {
  return {"muster-" + application, id, id, "/nonexistent", "/usr/sbin/nologin", /*is_dynamic=*/true};
}

}  // namespace

result<std::optional<account>> server_accounts::of(const catalog::descriptor::server_plan& plan) const {
  auto shared = account_for(plan.user, allows_root);
  if (!is_agent || !plan.user.empty() ||
      !std::ranges::contains(plan.environment, catalog::descriptor::own_user_variable)) {
    return shared;
  }
  // A server that a node of 0.9.0 has installed may still be running as `nobody`, so it keeps that user.
  if (shared && *shared && owner_of_file(data_directory / "servers" / plan.id) == (*shared)->name) return shared;
  const auto ids = spare_ids();
  if (ids.count == 0) return shared;
  // Start at the name's hash, so that an application normally has the same id on all machines.
  const std::uint64_t start = XXH32(plan.application.data(), plan.application.size(), /*seed=*/0);
  for (std::uint64_t step = 0; step < ids.count; ++step) {
    const auto id = static_cast<uid_t>(ids.inside + ((start + step) % ids.count));
    const auto holder = reserve(record_of(data_directory, id), id, plan.application);
    if (!holder) return fail(holder.error());
    if (*holder == plan.application) return account_with(id, plan.application);
  }
  return fail(errc::limit_exceeded, "all {} user ids for programs on this machine are taken; name a user with --as",
              ids.count);
}

result<std::optional<account>> server_accounts::of_file(const std::filesystem::path& file) const {
  struct stat status{};
  if (::lstat(file.c_str(), &status) == 0) {
    const auto holder = read_holder(record_of(data_directory, status.st_uid));
    if (holder && *holder != taken_by_account) return account_with(status.st_uid, *holder);
  }
  // In a rootless container, the default user is root.
  return account_for(owner_of_file(file), allows_root).or_else([&](const error&) {
    return account_for("", allows_root);
  });
}

}  // namespace muster::grid::node::processes
