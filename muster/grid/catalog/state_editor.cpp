#include "muster/grid/catalog/state_editor.hpp"

#include <memory>
#include <utility>

#include "muster/grid/catalog/ownership.hpp"

namespace muster::grid::catalog {

namespace {

/// Returns the record with this key, which must exist, so that the caller can change it. If the record is shared, it is
/// first replaced in `map` by a copy.
template <typename Index>
[[nodiscard]] typename Index::record& editable(persistent_map<Index>& map, const typename Index::key& key) {
  if (auto* unshared = map.find_unshared(key)) return *unshared;
  auto* copy = new typename Index::record{*map.find(key)};
  map.set(ref<typename Index::record>{copy});
  return *copy;
}

[[nodiscard]] ref<object> make_deployed(const descriptor::object_entry& entry, std::string_view adapter_id,
                                        ref<interned> type, const ref<interned>& application_name) {
  const auto options = descriptor::parse_proxy_options(entry.proxy_options).value_or(proxy_options{});
  const auto proxy = encoded_proxy::indirect(view_of(entry.id), adapter_id, options);
  return object::make_deployed(std::move(type), proxy.content(), application_name);
}

/// Returns the replica group `id` for modification. Copies the group first if it is shared, and creates it if it is
/// missing.
[[nodiscard]] replica_group& editable_group(group_map& groups, std::string_view id) {
  if (auto* unshared = groups.find_unshared(id)) return *unshared;
  if (groups.find(id) == nullptr) groups.set(ref<replica_group>{new replica_group{id}});
  return editable(groups, id);
}

void erase_deployed_member(replica_group& group, std::string_view id) {
  if (const auto erased = group.deployed_members.erase(id)) {
    group.in_id_order.erase(erased.get());
    group.in_priority_order.erase(erased.get());
  }
}

void put_deployed_member(replica_group& group, const ref<deployed_adapter>& member) {
  erase_deployed_member(group, member->id());
  group.deployed_members.set(member);
  group.in_id_order.insert(member.get());
  group.in_priority_order.insert(member.get());
}

void drop_if_unused(group_map& groups, std::string_view id) {
  const auto* group = groups.find(id);
  if (group != nullptr && !group->is_deployed() && group->members.empty() && group->deployed_members.empty()) {
    groups.erase(id);
  }
}

}  // namespace

ref<interned> state_editor::intern_type(std::string_view type) const {
  const auto* existing = state_.types_.find(type);
  return existing != nullptr ? existing->type : interned::make(type);
}

ref<object> state_editor::put_object(const ref<object>& record) {
  auto replaced = state_.objects_.set(record);
  if (replaced != nullptr && replaced->type() != record->type()) drop_from_type(*replaced);
  if (auto* type = state_.types_.find_unshared(record->type())) {
    type->objects.set(record);
    return replaced;
  }
  if (state_.types_.find(record->type()) == nullptr) {
    state_.types_.set(ref<objects_of_type>{new objects_of_type{record->type_ref()}});
  }
  editable(state_.types_, record->type()).objects.set(record);
  return replaced;
}

void state_editor::erase_object(identity_view id) {
  if (const auto erased = state_.objects_.erase(id)) drop_from_type(*erased);
}

void state_editor::drop_from_type(const object& record) {
  auto& type = editable(state_.types_, record.type());
  type.objects.erase(record.identity());
  if (type.objects.empty()) state_.types_.erase(record.type());
}

ref<adapter> state_editor::put_adapter(const ref<adapter>& record) {
  auto replaced = state_.adapters_.set(record);
  if (replaced != nullptr && replaced->replica_group() != record->replica_group()) drop_from_group(*replaced);
  if (!record->replica_group().empty()) editable_group(state_.groups_, record->replica_group()).members.set(record);
  return replaced;
}

void state_editor::erase_adapter(std::string_view id) {
  if (const auto erased = state_.adapters_.erase(id)) drop_from_group(*erased);
}

void state_editor::drop_from_group(const adapter& record) {
  if (record.replica_group().empty()) return;
  editable(state_.groups_, record.replica_group()).members.erase(record.id());
  drop_if_unused(state_.groups_, record.replica_group());
}

void state_editor::put_application(const ref<application>& application) {
  if (const auto replaced = state_.applications_.set(application)) undeploy(*replaced);
  deploy(*application);
}

void state_editor::erase_application(std::string_view name) {
  if (const auto erased = state_.applications_.erase(name)) undeploy(*erased);
}

std::vector<ref<application>> state_editor::take_applications() {
  const auto applications = state_.applications_;  // a copy, because the loop changes the map
  std::vector<ref<application>> removed;
  for (const auto& record : applications) {
    undeploy(record);
    removed.push_back(state_.applications_.erase(record.id()));
  }
  state_.disputed_ = nullptr;
  return removed;
}

void state_editor::put_applications(std::vector<ref<application>> applications) {
  auto decision = decide_ownership(state_, std::move(applications));
  for (const auto& record : decision.applications) put_application(record);
  if (!decision.disputed.empty()) {
    state_.disputed_ = std::make_shared<const disputed_names>(std::move(decision.disputed));
  }
}

void state_editor::deploy(const application& application) {
  // Deploy only the entries in `owned`, which omits those whose names are taken, for example by another application.
  for (const auto& group : application.owned->replica_groups) {
    editable_group(state_.groups_, group.id).deployment =
        std::make_shared<const group_deployment>(group_deployment{group, application.name});
    deploy_objects(group.objects, group.id, application.name);
  }
  for (const auto& server : application.owned->servers) {
    state_.servers_.set(ref<deployed_server>{new deployed_server{server, application.name}});
  }
  for (const auto& entry : application.owned->adapters) {
    ref<deployed_adapter> adapter{new deployed_adapter{entry, application.name}};
    if (!entry.replica_group.empty()) put_deployed_member(editable_group(state_.groups_, entry.replica_group), adapter);
    state_.deployed_adapters_.set(std::move(adapter));
    deploy_objects(entry.objects, entry.id, application.name);
    for (const auto& allocatable : entry.allocatables) {
      state_.allocatables_.set(make_deployed(allocatable, entry.id, intern_type(allocatable.type), application.name));
    }
  }
}

void state_editor::deploy_objects(const std::vector<descriptor::object_entry>& objects, std::string_view adapter_id,
                                  const ref<interned>& application_name) {
  for (const auto& entry : objects) {
    put_object(make_deployed(entry, adapter_id, intern_type(entry.type), application_name));
  }
}

void state_editor::undeploy(const application& application) {
  const auto erase_objects = [this](const std::vector<descriptor::object_entry>& objects) {
    for (const auto& entry : objects) erase_object(view_of(entry.id));
  };
  for (const auto& entry : application.owned->adapters) {
    erase_objects(entry.objects);
    for (const auto& allocatable : entry.allocatables) state_.allocatables_.erase(view_of(allocatable.id));
    if (!entry.replica_group.empty() && state_.groups_.find(entry.replica_group) != nullptr) {
      erase_deployed_member(editable(state_.groups_, entry.replica_group), entry.id);
      drop_if_unused(state_.groups_, entry.replica_group);
    }
    state_.deployed_adapters_.erase(entry.id);
  }
  for (const auto& server : application.owned->servers) state_.servers_.erase(server.id);
  for (const auto& group : application.owned->replica_groups) {
    erase_objects(group.objects);
    if (state_.groups_.find(group.id) == nullptr) continue;
    editable(state_.groups_, group.id).deployment = nullptr;
    drop_if_unused(state_.groups_, group.id);
  }
}

}  // namespace muster::grid::catalog
