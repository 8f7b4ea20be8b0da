#include "muster/grid/catalog/loader.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/catalog/state_editor.hpp"
#include "muster/grid/catalog/versions.hpp"

namespace muster::grid::catalog {

namespace {

[[nodiscard]] result<void> add_object_row(state& loaded, std::uint64_t key, byte_view value) {
  const auto parsed = read_object_row(value);
  if (!parsed) return fail(parsed.error());
  state_editor editor{loaded};
  const auto replaced = editor.put_object(object::make(editor.intern_type(parsed->type), parsed->proxy, key));
  if (replaced != nullptr) {
    return fail(errc::corrupt, "object `{}' already exists in another row, so the data is corrupt",
                to_text(replaced->identity()));
  }
  return {};
}

[[nodiscard]] result<void> add_adapter_row(state& loaded, std::uint64_t key, byte_view value) {
  const auto parsed = read_adapter_row(value);
  if (!parsed) return fail(parsed.error());
  const auto replaced =
      state_editor{loaded}.put_adapter(adapter::make(parsed->id, parsed->replica_group, parsed->proxy, key));
  if (replaced != nullptr) {
    return fail(errc::corrupt, "adapter `{}' already exists in another row, so the data is corrupt", parsed->id);
  }
  return {};
}

[[nodiscard]] result<void> add_instance_row(service_tables& loaded, std::uint64_t key, byte_view value) {
  auto parsed = decode_registration(value);
  if (!parsed) return fail(parsed.error());
  if (loaded.find_instance(parsed->instance.id) != nullptr) {
    return fail(errc::corrupt, "instance `{}' already exists in another row, so the data is corrupt",
                parsed->instance.id);
  }
  loaded.put({std::make_shared<const registration>(*std::move(parsed)), key});
  return {};
}

}  // namespace

result<void> loader::add_to(table target, std::uint64_t key, byte_view value) {
  auto& services = state_editor{state_}.services();
  switch (target) {
    case table::objects: return add_object_row(state_, key, value);
    case table::adapters: return add_adapter_row(state_, key, value);
    case table::applications:
      return read_application_row(value).transform([&](const auto& found) { applications_.emplace_back(key, found); });
    case table::rollouts:
      return decode_rollout(value).transform([&](const auto& rolling) { rollouts_[key] = rolling; });
    case table::instances: return add_instance_row(services, key, value);
    case table::withdrawals:
      return decode_withdrawal(value).transform(
          [&](const auto& found) { services.withdrawals.put(found.adapter, found); });
    case table::external_hosts:
      return decode_host(value).transform(
          [&](const auto& found) { services.external_hosts.put(found.host.name, {hosted_of(found), key}); });
    case table::tokens:
      return decode_token(value).transform(
          [&](const auto& found) { state_editor{state_}.tokens().put(found.hash, {found, key}); });
    case table::rollout_log:
      return decode_rollout_record(value).transform(
          [&](const auto& found) { state_editor{state_}.rollouts().put(found->id, {found, key}); });
    case table::versions:
      return read_version_row(key, value).transform([&](former_version found) {
        auto& history = histories_[found.application_key];
        history.push_back(std::make_shared<const former_version>(std::move(found)));
      });
  }
  return fail(errc::incompatible, "this version does not support that table of the database; upgrade Muster");
}

result<void> loader::add(std::uint8_t table_number, std::uint64_t key, byte_view value) {
  const auto added = add_to(static_cast<table>(table_number), key, value);
  if (!added) return fail(added.error().code, "table {}, key {}: {}", table_number, key, added.error().message);
  return {};
}

result<state> loader::finish() {
  // Applications are inserted last, because a dynamically registered adapter or object keeps its id even if an
  // application defines the same id.
  std::vector<ref<application>> expanded;
  std::set<std::string_view> names;
  for (const auto& [key, stored] : applications_) {
    const auto& [info, strategy] = stored;
    const auto& name = info->descriptor.name;
    if (!names.insert(name).second) {
      return fail(errc::corrupt,
                  "table {}, key {}: application `{}' already exists in another row, so the data is corrupt",
                  static_cast<int>(table::applications), key, name);
    }
    const auto& rolling = rollouts_[key];
    auto contents = std::make_shared<const descriptor::contents>(expand_during(info->descriptor, rolling.get()));
    auto& history = histories_[key];
    std::ranges::sort(history, {}, &former_version::number);
    expanded.emplace_back(
        new application{interned::make(name), info, std::move(contents), key, rolling, history, strategy});
  }
  state_editor{state_}.put_applications(std::move(expanded));
  applications_.clear();
  rollouts_.clear();
  histories_.clear();
  return std::exchange(state_, state{});
}

}  // namespace muster::grid::catalog
