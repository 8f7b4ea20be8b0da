#include "muster/grid/ice/move/import_notes.hpp"

#include "muster/base/record_codec.hpp"
#include "muster/os/file.hpp"

namespace muster::ice {
namespace {

constexpr const char* import_notes_file = "icegrid-import";
constexpr std::uint8_t import_notes_format = 1;
constexpr std::size_t import_notes_bytes_max = std::size_t{1} << 30U;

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
  const auto file = database_directory / import_notes_file;
  const auto content = os::read_file(file, import_notes_bytes_max);
  if (!content) return fail(content.error());
  notes_reader in{*content};
  std::uint8_t format = 0;
  import_notes out;
  in.get(format);
  if (format != import_notes_format) return fail(errc::incompatible, "'{}' has an unknown format", file.string());
  in.get(out);
  return in.finish(file.string()).map([&] { return out; });
}

result<void> import_notes::save(const std::filesystem::path& database_directory) const {
  notes_writer out;
  out.put(import_notes_format);
  out.put(*this);
  return os::save_file(database_directory / import_notes_file, std::move(out).take());
}

void import_notes::remove(const std::filesystem::path& database_directory) {
  std::error_code ignored;
  std::filesystem::remove(database_directory / import_notes_file, ignored);
}

}  // namespace muster::ice
