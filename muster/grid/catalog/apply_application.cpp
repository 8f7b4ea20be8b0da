#include "muster/grid/catalog/apply_application.hpp"

#include <memory>
#include <utility>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/conflicts.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/update.hpp"
#include "muster/grid/catalog/descriptor/validate.hpp"
#include "muster/grid/catalog/state_editor.hpp"
#include "muster/grid/catalog/versions.hpp"

namespace muster::grid::catalog {

namespace {

[[nodiscard]] std::unexpected<error> unknown_application(std::string_view name) {
  return fail(errc::not_found, "application `{}' does not exist", name);
}

[[nodiscard]] ref<application> make_application(ref<interned> name,
                                                std::shared_ptr<const IceGrid::ApplicationInfo> info,
                                                std::uint64_t row_key, std::optional<update_strategy> strategy,
                                                version_history history = {},
                                                std::shared_ptr<const rollout> rolling = nullptr) {
  auto contents = std::make_shared<const descriptor::contents>(expand_during(info->descriptor, rolling.get()));
  return ref<application>{new application{std::move(name), std::move(info), std::move(contents), row_key,
                                          std::move(rolling), std::move(history), strategy}};
}

/// Validates an application, and checks that it does not conflict with the state. If the state has an earlier version
/// of this application, the names of that version count as free.
[[nodiscard]] result<void> check_application(const state& current, const application& record) {
  const auto& contents = *record.expanded;
  if (auto valid = descriptor::validate(contents); !valid) return valid;
  if (auto names_free = check_names(current, contents, record.id()); !names_free) return names_free;
  if (auto groups_exist = check_groups_exist(current, contents, record.id()); !groups_exist) return groups_exist;
  const auto* before = current.find_application(record.id());
  if (before == nullptr) return {};
  // Reject an update that removes a replica group which another application uses. Only the groups that the old version
  // really owned count.
  return check_groups_unused(current, *before->owned, contents, record.id(), "update");
}

}  // namespace

result<ref<application>> build_added_application(const state& current, const add_application& proposed,
                                                 std::uint64_t serial) {
  const auto& name = proposed.descriptor->name;
  if (current.find_application(name) != nullptr) {
    return fail(errc::already_exists, "application `{}' already exists", name);
  }
  auto info = std::make_shared<IceGrid::ApplicationInfo>();
  info->uuid = proposed.uuid;
  info->createTime = proposed.edit.time_ms;
  info->createUser = proposed.edit.user;
  info->updateTime = proposed.edit.time_ms;
  info->updateUser = proposed.edit.user;
  info->revision = 1;
  info->descriptor = *proposed.descriptor;
  return make_application(interned::make(name), std::move(info), serial, proposed.strategy);
}

result<ref<application>> build_synced_application(const state& current, const sync_application& proposed,
                                                  std::uint64_t serial) {
  const auto* before = current.find_application(proposed.descriptor->name);
  if (before == nullptr) return unknown_application(proposed.descriptor->name);
  const auto& old_info = *before->info;
  auto info = std::make_shared<const IceGrid::ApplicationInfo>(IceGrid::ApplicationInfo{
      .uuid = old_info.uuid,
      .createTime = old_info.createTime,
      .createUser = old_info.createUser,
      .updateTime = proposed.edit.time_ms,
      .updateUser = proposed.edit.user,
      // Unsigned arithmetic avoids undefined behaviour if the revision ever overflows.
      .revision = static_cast<std::int32_t>(static_cast<std::uint32_t>(old_info.revision) + 1U),
      .descriptor = *proposed.descriptor});
  return make_application(before->name, std::move(info), before->row_key,
                          proposed.strategy ? proposed.strategy : before->strategy,
                          history_after(*before, proposed, serial));
}

result<ref<application>> build_rolled_application(const state& current, std::string_view name,
                                                  std::shared_ptr<const rollout> rolling) {
  const auto* before = current.find_application(name);
  if (before == nullptr) return unknown_application(name);
  return make_application(before->name, before->info, before->row_key, before->strategy, before->history,
                          std::move(rolling));
}

result<sync_application> as_sync_application(const state& current, const update_application& proposed,
                                             change_origin origin) {
  const auto* before = current.find_application(proposed.update->name);
  if (before == nullptr) return unknown_application(proposed.update->name);
  if (before->rollout) {
    return fail(errc::conflict,
                "application `{}' has an unfinished rollout; wait until it finishes, or if `muster status` shows it as "
                "interrupted, use `muster app resume` or `muster app undo`",
                before->id());
  }
  const auto merge = origin == change_origin::proposal ? descriptor::apply_update : descriptor::replay_update;
  auto after = merge(before->info->descriptor, *proposed.update);
  if (!after) return fail(after.error());
  return sync_application{proposed.edit, std::make_shared<const IceGrid::ApplicationDescriptor>(std::move(*after)),
                          proposed.begins_history};
}

result<void> store_application(state& current, const ref<application>& record, change_origin origin) {
  auto checked = check_application(current, *record);
  if (!checked && origin == change_origin::proposal) return checked;
  if (checked && current.disputed() == nullptr) {
    state_editor{current}.put_application(record);
    return {};
  }
  // Either a change from the replication log has failed the checks, or stored applications already have name clashes.
  // Let `put_applications` decide again who owns each name. Work on a copy, because a proposal may still be refused.
  state next = current;
  state_editor editor{next};
  editor.erase_application(record->id());
  auto applications = editor.take_applications();
  applications.push_back(record);
  editor.put_applications(std::move(applications));
  if (origin == change_origin::proposal) {
    // Refuse a proposal that loses a name. Say two applications define server S, and this one owns it. If the proposal
    // moves S into a template, the other application may get S, because templates rank last (ownership.hpp).
    // `check_application` misses this, but the loss appears in `owned->problems`, which makes `validate` fail.
    if (auto valid = descriptor::validate(*next.find_application(record->id())->owned); !valid) return valid;
  }
  current = std::move(next);
  return {};
}

result<std::uint64_t> drop_application(state& current, std::string_view name, change_origin origin) {
  const auto* existing = current.find_application(name);
  if (existing == nullptr) return unknown_application(name);
  const auto checked = check_groups_unused(current, *existing->owned, /*new_contents=*/{}, name, "remove");
  if (!checked && origin == change_origin::proposal) return fail(checked.error());
  const auto row_key = existing->row_key;
  state_editor editor{current};
  editor.erase_application(name);
  // Reinserting the other applications grants them the freed names, and detaches their adapters from removed groups.
  if (!checked || current.disputed() != nullptr) editor.put_applications(editor.take_applications());
  return row_key;
}

}  // namespace muster::grid::catalog
