#include "muster/grid/catalog/loader.hpp"

#include <memory>
#include <set>
#include <utility>

#include <IceGrid/Admin.h>

#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/state_editor.hpp"

namespace muster::catalog {

namespace {

[[nodiscard]] result<void> add_object_row(state& loaded, std::uint64_t key, byte_view value) {
  const auto parsed = read_object_row(value);
  if (!parsed) return fail(parsed.error());
  state_editor editor{loaded};
  const auto replaced = editor.put_object(object::make(editor.intern_type(parsed->type), parsed->proxy, key));
  if (replaced != nullptr) return fail(errc::corrupt, "object `{}' already exists", to_text(replaced->identity()));
  return {};
}

[[nodiscard]] result<void> add_adapter_row(state& loaded, std::uint64_t key, byte_view value) {
  const auto parsed = read_adapter_row(value);
  if (!parsed) return fail(parsed.error());
  const auto replaced =
      state_editor{loaded}.put_adapter(adapter::make(parsed->id, parsed->replica_group, parsed->proxy, key));
  if (replaced != nullptr) return fail(errc::corrupt, "adapter `{}' already exists", parsed->id);
  return {};
}

}  // namespace

result<void> loader::add(std::uint8_t table_number, std::uint64_t key, byte_view value) {
  result<void> added;
  switch (static_cast<table>(table_number)) {
    case table::objects: added = add_object_row(state_, key, value); break;
    case table::adapters: added = add_adapter_row(state_, key, value); break;
    case table::applications: {
      auto info = read_application_row(value);
      if (info) {
        applications_.push_back({key, std::move(*info)});
      } else {
        added = fail(info.error());
      }
      break;
    }
    default: added = fail(errc::incompatible, "this program does not know the table");
  }
  if (!added) return fail(added.error().code, "table {}, key {}: {}", table_number, key, added.error().message);
  return {};
}

result<state> loader::finish() {
  // Applications are inserted last, because a dynamically registered adapter or object keeps its id even if an
  // application defines the same id.
  std::vector<ref<application>> expanded;
  std::set<std::string_view> names;
  for (const auto& [key, info] : applications_) {
    const auto& name = info->descriptor.name;
    if (!names.insert(name).second) {
      return fail(errc::corrupt, "table {}, key {}: application `{}' already exists",
                  static_cast<int>(table::applications), key, name);
    }
    auto contents = std::make_shared<const descriptor::contents>(descriptor::expand_application(info->descriptor));
    expanded.emplace_back(new application{interned::make(name), info, std::move(contents), key});
  }
  state_editor{state_}.put_applications(std::move(expanded));
  applications_.clear();
  return std::exchange(state_, state{});
}

}  // namespace muster::catalog
