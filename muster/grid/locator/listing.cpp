#include "muster/grid/locator/listing.hpp"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/key_order.hpp"

namespace muster::grid::locator {

namespace {

// An entry together with its identity, so that sorting need not read the identity from the proxy again and again.
struct keyed_object {
  catalog::identity_view id;
  object_entry entry;
};

// The order of Ice 3.7: first the objects of applications, by category and name; then the others, ordered by
// `key_less`.
bool comes_before(const keyed_object& left, const keyed_object& right) {
  const bool left_is_deployed = !left.entry.application.empty();
  const bool right_is_deployed = !right.entry.application.empty();
  if (left_is_deployed != right_is_deployed) return left_is_deployed;
  if (!left_is_deployed) return key_less(left.id, right.id);
  return std::tie(left.id.category, left.id.name) < std::tie(right.id.category, right.id.name);
}

std::vector<object_entry> sorted_entries(std::vector<keyed_object> objects) {
  std::sort(objects.begin(), objects.end(), comes_before);
  std::vector<object_entry> entries;
  entries.reserve(objects.size());
  for (const auto& object : objects) entries.push_back(object.entry);
  return entries;
}

// Whether Ice writes this text without escapes.
bool is_plain(std::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return c >= ' ' && c <= '~' && c != '/' && c != '\\' && c != '"' && c != '\''; });
}

// Writes the identity as text into `buffer`. Nearly all identities need no escapes, so this function joins category and
// name itself. Only the other identities go through Ice's slower conversion.
const std::string& text_of(catalog::identity_view id, std::string& buffer) {
  if (id.name.empty() || !is_plain(id.name) || !is_plain(id.category)) return buffer = catalog::to_text(id);
  buffer.assign(id.category);
  if (!id.category.empty()) buffer.push_back('/');
  return buffer.append(id.name);
}

object_entry entry_of(const catalog::object& object) { return {object.proxy(), object.type(), object.application()}; }

// Visits the registry's built-in objects that have `is_listed` set, and then the catalog objects in `stored`. Skips a
// catalog object if a built-in object has the same identity.
template <typename Stored, typename Visit>
void for_each_listed(const view& current, const Stored& stored, Visit&& visit) {
  for (const auto& builtin : current.builtins->objects()) {
    if (builtin.is_listed) {
      // The proxy is known to be well formed, so `trusted_identity` can read its identity.
      visit(keyed_object{catalog::trusted_identity(builtin.proxy.content()),
                         {builtin.proxy.content(), builtin.type, {}}});
    }
  }
  for (const auto& object : stored) {
    const auto id = object.identity();
    if (current.builtins->find(id) == nullptr) visit(keyed_object{id, entry_of(object)});
  }
}

adapter_entry entry_of(const catalog::adapter& adapter) {
  return {adapter.id(), adapter.proxy(), adapter.replica_group()};
}

adapter_entry entry_of(const view& current, const catalog::deployed_adapter& adapter) {
  const auto* active = current.activity.adapters.find(adapter.id());
  return {adapter.id(), active == nullptr ? byte_view{null_proxy} : active->proxy(), adapter.entry.replica_group};
}

}  // namespace

result<object_entry> find_object_entry(const view& current, catalog::identity_view id) {
  if (const builtin_object* builtin = current.builtins->find(id); builtin != nullptr) {
    return object_entry{builtin->proxy.content(), builtin->type, {}};
  }
  if (const auto* object = current.state.find_object(id); object != nullptr) return entry_of(*object);
  return fail(errc::not_found, "no object '{}' is registered", catalog::to_text(id));
}

std::vector<object_entry> list_objects_of_type(const view& current, std::string_view type) {
  std::vector<keyed_object> objects;
  static const catalog::object_map no_objects;
  const auto* stored = current.state.find_objects_of_type(type);
  for_each_listed(current, stored == nullptr ? no_objects : *stored, [&](const keyed_object& object) {
    if (object.entry.type == type) objects.push_back(object);
  });
  return sorted_entries(std::move(objects));
}

std::vector<object_entry> list_objects(const view& current, const pattern& id_pattern) {
  std::vector<keyed_object> objects;
  std::string buffer;
  for_each_listed(current, current.state.objects(), [&](const keyed_object& object) {
    if (id_pattern.matches_everything() || id_pattern.matches(text_of(object.id, buffer))) objects.push_back(object);
  });
  return sorted_entries(std::move(objects));
}

result<std::vector<adapter_entry>> find_adapter_entries(const view& current, std::string_view id) {
  if (const auto* adapter = current.state.find_adapter(id); adapter != nullptr) return std::vector{entry_of(*adapter)};
  if (const auto* adapter = current.state.find_deployed_adapter(id); adapter != nullptr) {
    return std::vector{entry_of(current, *adapter)};
  }
  const auto* group = current.state.find_replica_group(id);
  if (group == nullptr) return fail(errc::not_found, "no adapter or replica group '{}' is registered", id);
  std::vector<adapter_entry> entries;
  for (const auto& member : group->members) entries.push_back(entry_of(member));
  for (const auto& member : group->deployed_members) entries.push_back(entry_of(current, member));
  std::sort(entries.begin(), entries.end(),
            [](const auto& left, const auto& right) { return key_less(left.id, right.id); });
  return entries;
}

std::vector<std::string_view> list_adapter_ids(const view& current) {
  std::vector<std::string_view> deployed;
  std::vector<std::string_view> adapters;
  std::vector<std::string_view> groups;
  for (const auto& adapter : current.state.deployed_adapters()) deployed.push_back(adapter.id());
  for (const auto& group : current.state.replica_groups()) {
    const bool is_deployed = group.is_deployed() || !group.deployed_members.empty();
    (is_deployed ? deployed : groups).push_back(group.id());
  }
  for (const auto& adapter : current.state.adapters()) adapters.push_back(adapter.id());

  std::sort(deployed.begin(), deployed.end());
  std::sort(adapters.begin(), adapters.end(),
            [](std::string_view left, std::string_view right) { return key_less(left, right); });
  std::sort(groups.begin(), groups.end());
  deployed.append_range(adapters);
  deployed.append_range(groups);
  return deployed;
}

}  // namespace muster::grid::locator
