#include "muster/grid/ice/migration/import_state.hpp"

#include "muster/base/record_codec.hpp"

namespace muster::grid::ice {
namespace {

constexpr const char* import_state_file = "icegrid-import";

struct notes_writer : record_writer<notes_writer> {};
struct notes_reader : record_reader<notes_reader> {
  using record_reader::record_reader;
};

}  // namespace

dynamic_entries dynamic_entries::of(const catalog::transfer::registry_data& data,
                                    const catalog::transfer::proxy_text_codec& proxies) {
  dynamic_entries out;
  for (const auto& adapter : data.adapters) out.adapters[adapter.id] = {adapter.proxy, adapter.replica_group};
  for (const auto& object : data.objects) {
    if (const auto proxy = proxies.read(object.proxy)) {
      out.objects[to_text(proxy->view().identity)] = {object.proxy, object.type};
    }
  }
  return out;
}

result<import_state> import_state::load(const std::filesystem::path& database_directory) {
  const node::processes::state_file file{database_directory / import_state_file};
  const auto stored = file.read();
  if (!stored) return fail(stored.error());
  notes_reader in{byte_view{stored->content}.subspan(stored->is_bare ? 1 : 0)};
  import_state out;
  in.get(out);
  return in.finish(file.path.string()).transform([&] { return out; });
}

result<void> import_state::save(const std::filesystem::path& database_directory) const {
  notes_writer out;
  out.put(*this);
  return node::processes::state_file{database_directory / import_state_file}.save(std::move(out).take());
}

void import_state::remove(const std::filesystem::path& database_directory) {
  node::processes::state_file{database_directory / import_state_file}.remove();
}

}  // namespace muster::grid::ice
