#include "muster/grid/replication/store/damaged_database.hpp"

#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/database_rewrite.hpp"

namespace muster::grid::replication {

result<std::filesystem::path> drop_harmless_damage(const data_directory& directory) {
  auto source = database_reader::open(directory.path());
  if (!source) return fail(std::move(source).error());
  auto kept = unused_file_name(directory.path(), "damaged");
  return find_sound_part(*source)
      .and_then([&](const intact_part& part) { return rewrite_database(*source, part, directory.path(), kept); })
      .transform([&] { return kept; });
}

result<std::optional<durable_meta>> verified_meta_of(const data_directory& directory) {
  const auto source = database_reader::open(directory.path());
  if (!source && source.error().code != errc::corrupt) return fail(source.error());
  const auto state = source && source->format() != 1 ? source->find_meta(database_format::state_key) : std::nullopt;
  if (!state) return std::nullopt;
  auto meta = source->is_copy() ? mark_restored(*state).and_then(decode_meta) : decode_meta(*state);
  return meta ? std::optional{*std::move(meta)} : std::nullopt;
}

result<std::filesystem::path> set_database_aside(const data_directory& directory,
                                                 const std::optional<durable_meta>& verified) {
  auto kept = unused_file_name(directory.path(), "damaged");
  const auto meta = after_loss(verified.value_or(durable_meta{}));
  return write_empty_database(directory.path(), encode(meta), kept).transform([&] { return kept; });
}

}  // namespace muster::grid::replication
