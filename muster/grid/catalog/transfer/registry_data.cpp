#include "muster/grid/catalog/transfer/registry_data.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/service_codec.hpp"

namespace muster::grid::catalog::transfer {
namespace {

result<void> add_applications(std::vector<IceGrid::ApplicationInfo> applications, validated_data& out) {
  std::set<std::string> names;
  std::erase_if(applications, [&](const IceGrid::ApplicationInfo& info) {
    if (!info.descriptor.name.empty() && names.insert(info.descriptor.name).second) return false;
    out.skipped.push_back(fmt::format("application '{}': its name is empty or appears twice", info.descriptor.name));
    return true;
  });
  const auto report_if_invalid = [&](const IceGrid::ApplicationInfo& info) {
    // Use the problems of `owned`, because they also include ids that another application has taken.
    const auto& problems = out.state.find_application(info.descriptor.name)->owned->problems;
    if (problems.empty()) return false;
    out.skipped.push_back(fmt::format("application '{}': {}", info.descriptor.name, problems.front()));
    return true;
  };
  // Drop invalid applications until none is left. One pass is not enough: a dropped application may have defined a
  // replica group that another application needs.
  do {
    auto loaded = build_catalog(applications);
    if (!loaded) return fail(loaded.error());
    out.state = *std::move(loaded);
  } while (std::erase_if(applications, report_if_invalid) != 0);
  out.last_row_key = applications.size();
  return {};
}

result<void> add_entry(const catalog::change& change, validated_data& out) {
  std::vector<catalog::row> unused_rows;
  return apply(out.state, change, ++out.last_row_key, unused_rows);
}

result<void> add_external_host(const host_listing& listing, validated_data& out) {
  const auto add = [&](const std::optional<registration>& record) {
    register_external edit{listing.host, /*keeps_host=*/false, record};
    for (const auto& check : record ? record->checks : listing.host.checks) {
      edit.checks.push_back({record ? record->instance.id : "", check});
    }
    return add_entry(change_services{record ? record->since_ms : 0, std::move(edit)}, out);
  };
  auto added = add(std::nullopt);
  for (const auto& record : listing.instances) {
    if (added) added = add(record);
  }
  return added;
}

void export_table(catalog::table table, const catalog::state& state, const proxy_text_codec& codec,
                  registry_data& out) {
  switch (table) {
    case catalog::table::objects:
      for (const auto& object : state.objects()) {
        if (!object.is_deployed()) out.objects.push_back({codec.write(object.proxy()), std::string{object.type()}});
      }
      break;
    case catalog::table::adapters:
      for (const auto& adapter : state.adapters()) {
        out.adapters.push_back(
            {std::string{adapter.id()}, std::string{adapter.replica_group()}, codec.write(adapter.proxy())});
      }
      break;
    case catalog::table::applications:
      for (const auto& application : state.applications()) out.applications.push_back(*application.info);
      break;
    case catalog::table::instances:
      for (const auto& instance : state.services().instances) out.services.push_back(*instance.value.content);
      break;
    case catalog::table::external_hosts:
      for (const auto& host : state.services().external_hosts) {
        out.external_hosts.push_back(listing_of(host.value.content));
      }
      break;
    case catalog::table::tokens: out.tokens = list_of(state.tokens()); break;
    case catalog::table::versions:  // Earlier versions are not exported, so that every release can import the file.
    // The records of adapters that failed their health check are not exported, because the master checks the adapters
    // again after an import.
    case catalog::table::withdrawals:
    // Rollouts are not exported, because they describe running processes, which an import does not restore.
    // `muster db export` warns about an unfinished rollout.
    case catalog::table::rollouts:
    case catalog::table::rollout_log: break;
  }
}

}  // namespace

registry_data to_registry_data(const catalog::state& state, const proxy_text_codec& codec) {
  registry_data out;
  for (const auto table : tables) export_table(table, state, codec, out);
  std::ranges::sort(out.applications, {}, [](const IceGrid::ApplicationInfo& info) { return info.descriptor.name; });
  std::ranges::sort(out.objects, {}, &object_data::proxy);
  std::ranges::sort(out.adapters, {}, &adapter_data::id);
  std::ranges::sort(out.services, {}, [](const auto& service) -> const auto& { return service.instance.id; });
  std::ranges::sort(out.external_hosts, {}, [](const auto& listing) -> const auto& { return listing.host.name; });
  return out;
}

result<catalog::state> build_catalog(const std::vector<IceGrid::ApplicationInfo>& applications) {
  catalog::loader loader;
  std::uint64_t row_key = 0;
  for (const auto& application : applications) {
    const auto info = std::make_shared<const IceGrid::ApplicationInfo>(application);
    const auto row =
        row_of(catalog::application{interned::make(info->descriptor.name), info, /*in_expanded=*/nullptr, ++row_key});
    if (const auto added = loader.add(row.table, row.key, row.value.value_or(bytes{})); !added) {
      return fail(added.error());
    }
  }
  return loader.finish();
}

result<validated_data> validate(registry_data data, const proxy_text_codec& codec) {
  validated_data out;
  if (auto added = add_applications(std::move(data.applications), out); !added) return fail(added.error());
  for (const object_data& object : data.objects) {
    const auto proxy = codec.read(object.proxy);
    const auto added = proxy ? add_entry(add_object{object.type, *proxy}, out) : fail(proxy.error());
    if (!added) out.skipped.push_back(fmt::format("object '{}': {}", object.proxy, added.error().message));
  }
  for (const adapter_data& adapter : data.adapters) {
    const bool is_new = out.state.find_adapter(adapter.id) == nullptr;
    const auto proxy =
        is_new ? codec.read(adapter.proxy) : fail(errc::already_exists, "it appears twice in the imported data");
    const auto added =
        proxy ? add_entry(set_adapter{adapter.id, adapter.replica_group, *proxy}, out) : fail(proxy.error());
    if (!added) out.skipped.push_back(fmt::format("adapter '{}': {}", adapter.id, added.error().message));
  }
  for (const registration& service : data.services) {
    const auto& id = service.instance.id;
    const bool is_new = out.state.services().find_instance(id) == nullptr;
    const auto added = is_new ? add_entry(change_services{service.since_ms, register_instance{service}}, out)
                              : fail(errc::already_exists, "it appears twice in the imported data");
    if (!added) out.skipped.push_back(fmt::format("instance '{}': {}", id, added.error().message));
  }
  for (const host_listing& listing : data.external_hosts) {
    const auto added = add_external_host(listing, out);
    if (!added) out.skipped.push_back(fmt::format("node '{}': {}", listing.host.name, added.error().message));
  }
  for (const access_token& token : data.tokens) {
    const auto added = add_entry(put_token{token}, out);
    if (!added) out.skipped.push_back(fmt::format("token '{}': {}", token.name, added.error().message));
  }
  return out;
}

result<void> keep_tokens(const catalog::state& existing, validated_data& imported) {
  for (const auto& token : list_of(imported.state.tokens())) {
    if (auto removed = add_entry(remove_token{token.name}, imported); !removed) return removed;
  }
  for (const auto& token : list_of(existing.tokens())) {
    if (auto added = add_entry(put_token{token}, imported); !added) return added;
  }
  return {};
}

}  // namespace muster::grid::catalog::transfer
