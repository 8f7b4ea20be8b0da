#include "muster/grid/catalog/apply.hpp"

#include <algorithm>
#include <utility>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/apply_services.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/state_editor.hpp"
#include "muster/grid/catalog/versions.hpp"

namespace muster::grid::catalog {

namespace {

/// Returns the error that rejects a direct change to an object, because an application defines that object.
[[nodiscard]] result<void> refuse_deployed(std::string_view verb, const object& existing) {
  return fail(errc::conflict,
              "{} object `{}' is not allowed: the object was added with the application descriptor `{}'", verb,
              to_text(existing.identity()), existing.application());
}

[[nodiscard]] result<void> refuse_unknown(identity_view id) {
  return fail(errc::not_found, "object `{}' is not registered", to_text(id));
}

/// Applies one change to a state. Each operator checks the whole change before it modifies anything.
class applier {
 public:
  applier(state& current, std::uint64_t serial, std::vector<row>& rows, change_origin origin) noexcept
      : current_{current}, editor_{current}, serial_{serial}, rows_{rows}, origin_{origin} {}

  [[nodiscard]] result<void> operator()(const add_object& proposed) {
    const auto id = trusted_identity(proposed.proxy.content());
    if (id.is_none()) return fail(errc::invalid_argument, "proxy is null");
    if (id.name.empty()) return fail(errc::invalid_argument, "the identity of an object needs a name");
    if (current_.find_object(id) != nullptr || current_.find_allocatable(id) != nullptr) {
      return fail(errc::already_exists, "object `{}' is already registered", to_text(id));
    }
    put(object::make(editor_.intern_type(proposed.type), proposed.proxy.content(), serial_));
    return {};
  }

  [[nodiscard]] result<void> operator()(const update_object& proposed) {
    const auto id = trusted_identity(proposed.proxy.content());
    if (id.is_none()) return fail(errc::invalid_argument, "proxy is null");
    const auto* existing = current_.find_object(id);
    if (existing == nullptr) return refuse_unknown(id);
    if (existing->is_deployed()) return refuse_deployed("updating", *existing);
    put(object::make(existing->type_ref(), proposed.proxy.content(), existing->row_key()));
    return {};
  }

  [[nodiscard]] result<void> operator()(const remove_object& proposed) {
    const auto* existing = current_.find_object(view_of(proposed.id));
    if (existing == nullptr) return refuse_unknown(view_of(proposed.id));
    if (existing->is_deployed()) return refuse_deployed("removing", *existing);
    rows_.push_back(erasure_row(table::objects, existing->row_key()));
    editor_.erase_object(view_of(proposed.id));
    return {};
  }

  [[nodiscard]] result<void> operator()(const set_adapter& proposed) {
    if (proposed.id.empty()) return fail(errc::invalid_argument, "the id of an adapter must not be empty");
    if (auto checked = check_adapter_is_dynamic(proposed.id); !checked) return checked;
    if (const auto application = deploying_application(proposed.replica_group); !application.empty()) {
      return fail(
          errc::conflict,
          "registering adapter `{}' with the replica group `{}' is not allowed: the replica group was added with the "
          "application descriptor `{}', and only adapters specified in an application descriptor can be members of it",
          proposed.id, proposed.replica_group, application);
    }
    const auto* existing = current_.find_adapter(proposed.id);
    put(adapter::make(proposed.id, proposed.replica_group, proposed.proxy.content(),
                      existing != nullptr ? existing->row_key() : serial_));
    return {};
  }

  [[nodiscard]] result<void> operator()(const unset_adapter& proposed) {
    if (auto checked = check_adapter_is_dynamic(proposed.id); !checked) return checked;
    if (const auto* existing = current_.find_adapter(proposed.id); existing != nullptr) erase(*existing);
    return {};
  }

  [[nodiscard]] result<void> operator()(const remove_adapter& proposed) {
    if (const auto application = deploying_application(proposed.id); !application.empty()) {
      return fail(errc::conflict,
                  "removing adapter `{}' is not allowed: the adapter was added with the application descriptor `{}'",
                  proposed.id, application);
    }
    if (const auto* existing = current_.find_adapter(proposed.id); existing != nullptr) {
      erase(*existing);
      return {};
    }
    const auto* group = current_.find_replica_group(proposed.id);
    if (group == nullptr) return fail(errc::not_found, "adapter `{}' does not exist", proposed.id);
    const auto members = group->members;  // a copy, because the loop changes the group
    for (const auto& member : members) put(adapter::make(member.id(), "", member.proxy(), member.row_key()));
    return {};
  }

  [[nodiscard]] result<void> operator()(const add_application& proposed) {
    return store(build_added_application(current_, proposed, serial_));
  }
  [[nodiscard]] result<void> operator()(const sync_application& proposed) {
    return store(build_synced_application(current_, proposed, serial_));
  }
  [[nodiscard]] result<void> operator()(const update_application& proposed) {
    const auto sync_change = as_sync_application(current_, proposed, origin_);
    if (!sync_change) return fail(sync_change.error());
    return (*this)(*sync_change);
  }

  [[nodiscard]] result<void> operator()(const remove_application& proposed) {
    const bool had_rollout = has_rollout(proposed.name);
    const auto history = history_of(proposed.name);
    const auto row_key = drop_application(current_, proposed.name, origin_);
    if (!row_key) return fail(row_key.error());
    rows_.push_back(erasure_row(table::applications, *row_key));
    if (had_rollout) rows_.push_back(erasure_row(table::rollouts, *row_key));
    append_history_rows(history, /*after=*/{}, rows_);
    erase_records(editor_.rollouts(), proposed.name, rows_);
    return {};
  }

  [[nodiscard]] result<void> operator()(const set_rollout& proposed) {
    auto stored = store(build_rolled_application(current_, proposed.rollout->target->name, proposed.rollout));
    if (stored && proposed.record) put_record(editor_.rollouts(), proposed.record, serial_, rows_);
    return stored;
  }
  [[nodiscard]] result<void> operator()(const record_rollout& proposed) {
    const auto& record = *proposed.record;
    if (!record.is_restart() && current_.rollouts().get(record.id) == nullptr) {
      return fail(errc::not_found, "the rollout's progress cannot be recorded, because the rollout has ended");
    }
    put_record(editor_.rollouts(), proposed.record, serial_, rows_);
    return {};
  }
  [[nodiscard]] result<void> operator()(const remove_rollout& proposed) {
    return store(build_rolled_application(current_, proposed.application, /*rolling=*/nullptr));
  }

  result<void> operator()(const change_services& proposed) {
    return apply_services(current_, proposed, origin_, serial_, rows_);
  }

  result<void> operator()(const put_token& proposed) { return apply_token(editor_.tokens(), proposed, serial_, rows_); }
  result<void> operator()(const remove_token& proposed) { return apply_token(editor_.tokens(), proposed, rows_); }

 private:
  [[nodiscard]] bool has_rollout(std::string_view name) const noexcept {
    const auto* found = current_.find_application(name);
    return found != nullptr && found->rollout;
  }

  [[nodiscard]] version_history history_of(std::string_view name) const {
    const auto* found = current_.find_application(name);
    return found != nullptr ? found->history : version_history{};
  }

  /// The application that deploys an adapter or a group with this id; empty if none does.
  [[nodiscard]] std::string_view deploying_application(std::string_view id) const noexcept {
    if (const auto* adapter = current_.find_deployed_adapter(id)) return adapter->application->text();
    const auto* group = current_.find_replica_group(id);
    return group != nullptr && group->is_deployed() ? group->deployment->application->text() : "";
  }

  [[nodiscard]] result<void> check_adapter_is_dynamic(std::string_view id) const {
    const auto application = deploying_application(id);
    if (application.empty()) return {};
    return fail(errc::already_exists,
                "registering adapter `{}' is not allowed: an adapter or replica group with this id was added with the "
                "application descriptor `{}'",
                id, application);
  }

  void put(const ref<object>& record) {
    rows_.push_back(row_of(*record));
    editor_.put_object(record);
  }
  void put(const ref<adapter>& record) {
    rows_.push_back(row_of(*record));
    end_withdrawal(current_, record->id(), rows_);
    editor_.put_adapter(record);
  }
  void erase(const adapter& record) {
    rows_.push_back(erasure_row(table::adapters, record.row_key()));
    end_withdrawal(current_, record.id(), rows_);
    editor_.erase_adapter(record.id());
  }
  [[nodiscard]] result<void> store(const result<ref<application>>& application) {
    if (!application) return fail(application.error());
    const auto& record = **application;
    const bool ends_rollout = !record.rollout && has_rollout(record.id());
    const auto history = history_of(record.id());
    const ref<catalog::application> before{current_.find_application(record.id())};
    if (auto stored = store_application(current_, *application, origin_); !stored) return stored;
    rows_.push_back(record.rollout ? rollout_row_of(record) : row_of(record));
    if (ends_rollout) {
      rows_.push_back(erasure_row(table::rollouts, record.row_key));
      end_record(editor_.rollouts(), *before, record, rows_);
    }
    append_history_rows(history, record.history, rows_);
    return {};
  }

  state& current_;
  state_editor editor_;
  std::uint64_t serial_;
  std::vector<row>& rows_;
  change_origin origin_;
};

struct no_op_visitor {
  const state& current;

  bool operator()(const update_object& proposed) const noexcept {
    const auto* existing = current.find_object(trusted_identity(proposed.proxy.content()));
    return existing != nullptr && !existing->is_deployed() &&
           std::ranges::equal(existing->proxy(), proposed.proxy.content());
  }
  bool operator()(const set_adapter& proposed) const noexcept {
    const auto* existing = current.find_adapter(proposed.id);
    return existing != nullptr && existing->replica_group() == proposed.replica_group &&
           current.services().withdrawals.find(proposed.id) == nullptr &&
           std::ranges::equal(existing->proxy(), proposed.proxy.content());
  }
  bool operator()(const unset_adapter& proposed) const noexcept {
    const auto* group = current.find_replica_group(proposed.id);
    return current.find_adapter(proposed.id) == nullptr && current.find_deployed_adapter(proposed.id) == nullptr &&
           (group == nullptr || !group->is_deployed());
  }
  bool operator()(const change_services& proposed) const { return repeats(current.services(), proposed.edit); }
  template <typename Other>
  bool operator()(const Other& /*proposed*/) const noexcept {
    return false;
  }
};

/// Checks whether a change may take or free a *disputed* name. If so, `state_editor::put_applications` must decide
/// again who owns each name. For example, a name is disputed if a stored application defines an adapter whose id is
/// already taken. Only an earlier version of Muster accepts such a clash; see ownership.hpp.
struct dispute_visitor {
  const state& current;
  const disputed_names& disputed;

  bool operator()(const add_object& proposed) const {
    return disputed.contains(trusted_identity(proposed.proxy.content()).name);
  }
  bool operator()(const remove_object& proposed) const { return disputed.contains(proposed.id.name); }
  bool operator()(const set_adapter& proposed) const {
    return affects_disputed_name(proposed.id) || disputed.contains(proposed.replica_group);
  }
  bool operator()(const unset_adapter& proposed) const { return affects_disputed_name(proposed.id); }
  bool operator()(const remove_adapter& proposed) const { return affects_disputed_name(proposed.id); }
  bool operator()(const change_services& proposed) const {
    const auto* judged = std::get_if<judge_adapter>(&proposed.edit);
    return judged != nullptr && affects_disputed_name(judged->id);
  }
  template <typename Other>
  bool operator()(const Other& /*proposed*/) const {
    return false;
  }

  [[nodiscard]] bool affects_disputed_name(std::string_view adapter_id) const {
    const auto* existing = current.find_adapter(adapter_id);
    return disputed.contains(adapter_id) || (existing != nullptr && disputed.contains(existing->replica_group()));
  }
};

[[nodiscard]] result<void> apply_with_origin(change_origin origin, state& current, const change& proposed,
                                             std::uint64_t serial, std::vector<row>& rows) {
  const auto* disputed = current.disputed();
  const bool may_change_owners = disputed != nullptr && std::visit(dispute_visitor{current, *disputed}, proposed);
  auto applied = std::visit(applier{current, serial, rows, origin}, proposed);
  if (applied && may_change_owners) {
    state_editor editor{current};
    editor.put_applications(editor.take_applications());  // reinsert the applications to resolve name clashes anew
  }
  return applied;
}

}  // namespace

result<void> apply(state& current, const change& proposed, std::uint64_t serial, std::vector<row>& rows) {
  return apply_with_origin(change_origin::proposal, current, proposed, serial, rows);
}

result<void> replay(state& current, const change& logged, std::uint64_t serial, std::vector<row>& rows) {
  auto applied = apply_with_origin(change_origin::log, current, logged, serial, rows);
  if (applied || !(std::holds_alternative<add_object>(logged) || std::holds_alternative<set_adapter>(logged))) {
    return applied;
  }
  // A master that runs an earlier Muster version does not expand templates. It may have accepted an object or adapter
  // although an application defines one with the same name through a template. The attempt above refuses such a change,
  // so retry without the applications. When they are put back, the new object or adapter keeps the name.
  state_editor editor{current};
  auto applications = editor.take_applications();
  applied = apply_with_origin(change_origin::log, current, logged, serial, rows);
  editor.put_applications(std::move(applications));
  return applied;
}

bool changes_nothing(const state& current, const change& proposed) noexcept {
  return std::visit(no_op_visitor{current}, proposed);
}

}  // namespace muster::grid::catalog
