#include "muster/grid/ice/move/import_notes.hpp"

#include "muster/base/record_codec.hpp"

namespace muster::ice {
namespace {

constexpr const char* import_notes_file = "icegrid-import";

struct notes_writer : record_writer<notes_writer> {};
struct notes_reader : record_reader<notes_reader> {
  using record_reader::record_reader;
};

}  // namespace

dynamic_entries dynamic_entries::of(const transfer::registry_data& data, const transfer::proxy_text_codec& proxies) {
  dynamic_entries out;
  for (const auto& adapter : data.adapters) out.adapters[adapter.id] = {adapter.proxy, adapter.replica_group};
  for (const auto& object : data.objects) {
    if (const auto proxy = proxies.read(object.proxy)) {
      out.objects[to_text(proxy->view().identity)] = {object.proxy, object.type};
    }
  }
  return out;
}

result<import_notes> import_notes::load(const std::filesystem::path& database_directory) {
  const os::state_file file{database_directory / import_notes_file};
  const auto stored = file.read();
  if (!stored) return fail(stored.error());
  notes_reader in{byte_view{stored->content}.subspan(stored->is_bare ? 1 : 0)};
  import_notes out;
  in.get(out);
  return in.finish(file.path.string()).transform([&] { return out; });
}

result<void> import_notes::save(const std::filesystem::path& database_directory) const {
  notes_writer out;
  out.put(*this);
  return os::state_file{database_directory / import_notes_file}.save(std::move(out).take());
}

void import_notes::remove(const std::filesystem::path& database_directory) {
  os::state_file{database_directory / import_notes_file}.remove();
}

}  // namespace muster::ice
